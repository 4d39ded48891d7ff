"""The server and the credentials of a client of the package `kubernetes`."""

from __future__ import annotations

import asyncio
import inspect
import ssl
from pathlib import Path
from typing import Any

from ._errors import NotConfigured
from ._serviceaccount import tls_context
from ._transport import Endpoint


class ClientCredentials:
    """Takes the server and the credentials from a client of the package `kubernetes`.

    The client's `Configuration` is read for each request, because its refresh hook can change any
    field.
    """

    def __init__(self, client: Any) -> None:
        self._client = client
        self._config = getattr(client, "configuration", client)
        if not hasattr(self._config, "auth_settings"):
            kind = type(client).__name__
            raise NotConfigured(
                f"{kind} is not an ApiClient or a Configuration of the package kubernetes"
            )
        self._refreshing = asyncio.Lock()
        self._tls: tuple[object, ssl.SSLContext] | None = None

    async def endpoint(self, _: Endpoint | None = None, /) -> Endpoint:
        """Refresh the client's token, and return its current server and credentials."""
        config = self._config
        given = getattr(self._client, "default_headers", {})
        headers = {name.title(): value for name, value in given.items()}
        headers.pop("User-Agent", None)
        fallback = headers.pop("Authorization", None)
        authorization = await self._authorization() or fallback
        try:
            tls = self._context()
        except OSError as error:
            raise NotConfigured(f"the client's certificates cannot be used: {error}") from None
        server = config.host.rstrip("/")
        name = config.tls_server_name
        return Endpoint(server, authorization, tls, name, _proxy(config), tuple(headers.items()))

    async def _authorization(self) -> str | None:
        try:
            async with self._refreshing:
                # The hook of the synchronous client can run a credential plugin.
                settings = await asyncio.to_thread(self._config.auth_settings)
                settings = await settings if inspect.isawaitable(settings) else settings
        # The refresh hook can raise any exception, and its messages can quote tokens.
        except Exception as error:
            raise NotConfigured(f"refreshing the token failed: {type(error).__name__}") from None
        value: str | None = settings.get("BearerToken", {}).get("value")
        return value

    def _context(self) -> ssl.SSLContext:
        """Return the TLS context for the client's certificates.

        The same object is returned while the files and settings are unchanged, so that connections
        are reused.
        """
        config = self._config
        files = (config.ssl_ca_cert, config.cert_file, config.key_file)
        authority, *pair = (
            Path(name).read_text("ascii", "ignore") if name else "" for name in files
        )
        checks_name = bool(config.verify_ssl) and config.assert_hostname is not False
        state = (authority, pair, config.ca_cert_data, config.verify_ssl, checks_name)
        if self._tls is None or self._tls[0] != state:
            context = tls_context(authority or config.ca_cert_data)
            if authority and config.ca_cert_data:
                context.load_verify_locations(cadata=config.ca_cert_data)
            if config.cert_file:
                context.load_cert_chain(config.cert_file, config.key_file, password="")
            context.check_hostname = checks_name
            context.verify_mode = ssl.CERT_REQUIRED if config.verify_ssl else ssl.CERT_NONE
            self._tls = state, context
        return self._tls[1]


def _proxy(config: Any) -> str | None:
    from kubernetes.client.rest import should_bypass_proxies

    exceptions = getattr(config, "no_proxy", None) or ""
    return None if should_bypass_proxies(config.host, exceptions) else config.proxy or None
