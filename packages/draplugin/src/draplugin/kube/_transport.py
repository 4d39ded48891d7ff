"""HTTP requests to the API server.

Inside a pod, aiohttp and the files of the service account are all that this needs. What only a
kubeconfig needs is loaded when one is read.
"""

from __future__ import annotations

import copy
import json
import re
import ssl
import time
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field, replace
from email.utils import parsedate_to_datetime
from types import MappingProxyType
from typing import Any, Protocol

import aiohttp

from ._errors import NotConfigured, Unavailable, error_from
from ._lists import with_limited_depth

Query = Sequence[tuple[str, str]]
_JSON = "application/json"
# The number of connections is limited, because each TLS connection has a buffer of 256 KiB
# (asyncio/sslproto.py). Further requests wait for a free connection.
MAX_CONNECTIONS = 4
# How long an idle connection is kept for reuse, because a TLS handshake transfers more bytes than
# the renewal of a Lease. The server closes idle connections after 90 s (k8s.io/apiserver
# pkg/server/secure_serving.go, IdleTimeout).
_KEEP_OPEN = 30.0  # seconds
# The printable characters that Go's encoding/json writes as escapes.
_ESCAPED_BY_GO = re.compile("[<>&\u2028\u2029]")


@dataclass(frozen=True, slots=True)
class Endpoint:
    """The address of an API server, and the credentials for it.

    `server` is a URL that can have a path. `authorization` is the value of the HTTP header.
    `server_name` is the name in the server's certificate if it differs from the host name in the
    URL.
    """

    server: str
    authorization: str | None = field(default=None, repr=False)
    tls: ssl.SSLContext | None = None
    server_name: str | None = None
    proxy: str | None = field(default=None, repr=False)
    headers: tuple[tuple[str, str], ...] = ()


class Credentials(Protocol):
    """A source of the API server's address and credentials, which can change at any time."""

    async def endpoint(self, refused: Endpoint | None = None, /) -> Endpoint:
        """Return the current endpoint; it is called before each request.

        `refused` is an endpoint whose credentials the server has refused, so they must be renewed.
        Raises NotConfigured, or OSError if a file cannot be read.
        """
        ...


@dataclass(frozen=True)
class _Impersonation:
    own: Credentials
    user: str

    async def endpoint(self, refused: Endpoint | None = None, /) -> Endpoint:
        found = await self.own.endpoint()
        if refused is not None and refused.authorization == found.authorization:
            found = await self.own.endpoint(found)
        kept = (
            header for header in found.headers if not header[0].lower().startswith("impersonate-")
        )
        return replace(found, headers=(*kept, ("Impersonate-User", self.user)))


class Transport:
    """Sends HTTP requests to the API server with the current credentials.

    Create it in a running event loop. `proxy` is the URL of the endpoint's proxy. It is passed here
    because a SOCKS proxy must be known before the first connection.
    """

    def __init__(
        self, credentials: Credentials, user_agent: str = "draplugin", proxy: str | None = None
    ) -> None:
        self._credentials = credentials
        headers = {"User-Agent": user_agent, "Accept": _JSON}
        connector = _connector(proxy, limit=MAX_CONNECTIONS, keepalive_timeout=_KEEP_OPEN)
        self._session = aiohttp.ClientSession(connector=connector, headers=headers)
        # A watch occupies its connection for minutes.
        self._watches = aiohttp.ClientSession(connector=_connector(proxy), headers=headers)
        self.clock_offset = 0.0

    def impersonating(self, user: str) -> Transport:
        """Return a transport that shares these connections and impersonates `user`."""
        other = copy.copy(self)
        other._credentials = _Impersonation(self._credentials, user)
        return other

    async def request(
        self,
        method: str,
        path: str,
        *,
        query: Query = (),
        body: Any = None,
        content_type: str = _JSON,
        timeout: float = 30.0,
        parse: Callable[[bytes], Any] = json.loads,
    ) -> Any:
        """Send a request and return the JSON of a 2xx response, or raise an ApiError."""
        options: dict[str, Any] = {
            "params": query,
            "data": None if body is None else _encode(body),
            "headers": {"Content-Type": content_type},
            "timeout": aiohttp.ClientTimeout(total=timeout),
        }
        try:
            response = await self._send(self._session, method, path, **options)
            with suppress(ValueError, OverflowError):
                date = parsedate_to_datetime(response.headers.get("Date", ""))
                self.clock_offset = date.timestamp() - time.time()
            async with response:
                return parse(with_limited_depth(await _body(response) or b"{}"))
        except (aiohttp.ClientError, OSError, json.JSONDecodeError, UnicodeDecodeError) as error:
            raise _unavailable(method, path, error) from error

    @asynccontextmanager
    async def lines(
        self, path: str, *, query: Query, timeout: float
    ) -> AsyncIterator[AsyncIterator[bytes]]:
        """Send a GET request and yield the lines of the response as they arrive."""
        limits = aiohttp.ClientTimeout(total=timeout, sock_connect=15)
        try:
            response = await self._send(self._watches, "GET", path, params=query, timeout=limits)
        except (aiohttp.ClientError, OSError) as error:
            raise _unavailable("GET", path, error) from error
        try:
            if response.status != 200:
                await _body(response)
            yield _lines(response, path)
        finally:
            _abort(response)

    async def close(self) -> None:
        """Close all connections."""
        await self._session.close()
        await self._watches.close()

    async def _send(
        self,
        session: aiohttp.ClientSession,
        method: str,
        path: str,
        headers: Mapping[str, str] = MappingProxyType({}),
        **options: Any,
    ) -> aiohttp.ClientResponse:
        """Send a request, and once more if the server refuses credentials that can be renewed."""

        async def send(endpoint: Endpoint) -> aiohttp.ClientResponse:
            authorization = (
                [("Authorization", endpoint.authorization)] if endpoint.authorization else []
            )
            return await session.request(
                method,
                endpoint.server + path,
                headers=[*headers.items(), *endpoint.headers, *authorization],
                ssl=endpoint.tls or True,
                server_hostname=endpoint.server_name,
                proxy=None if _is_socks(endpoint.proxy) else endpoint.proxy,
                **options,
            )

        endpoint = await self._credentials.endpoint()
        response = await send(endpoint)
        if response.status == 401:
            renewed = await self._credentials.endpoint(endpoint)
            if renewed != endpoint:
                response.close()
                return await send(renewed)
        return response


def _encode(body: Any) -> bytes:
    """Return the JSON of a request's body, spelled as the API server itself would spell it.

    The server stores the opaque parameters of a claim byte for byte, and encodes them again during
    a patch. If their bytes then differ, it takes the allocation for changed, and refuses every
    patch of the claim's status.
    """
    # This turns all keys into strings. Keys of different types could not be sorted.
    plain = json.loads(json.dumps(body))
    text = json.dumps(plain, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
    text = _ESCAPED_BY_GO.sub(lambda found: f"\\u{ord(found[0]):04x}", text)
    # UTF-8 has no bytes for a lone surrogate, and this handler writes its JSON escape.
    return text.encode(errors="backslashreplace")


def _is_socks(proxy: str | None) -> bool:
    return (proxy or "").startswith("socks")


def _connector(proxy: str | None, **options: Any) -> aiohttp.TCPConnector:
    if proxy is None or not _is_socks(proxy):
        return aiohttp.TCPConnector(**options)
    try:
        from ._socks import connector
    except ModuleNotFoundError as error:
        raise NotConfigured(f"a SOCKS proxy needs the package {error.name}") from None
    return connector(proxy, **options)


async def _body(response: aiohttp.ClientResponse) -> bytes:
    """Read the whole body. Raises an ApiError for all status codes except 2xx."""
    data = await response.read()
    if not 200 <= response.status < 300:
        raise error_from(response.status, data, response.headers.get("Retry-After"))
    return data


async def _lines(response: aiohttp.ClientResponse, path: str) -> AsyncIterator[bytes]:
    # StreamReader.readline fails for lines that exceed its buffer. An object of 1.5 MiB (etcd's
    # default request limit) or more must not break the watch permanently.
    pieces: list[bytes] = []
    try:
        async for chunk in response.content.iter_any():
            first, *rest = chunk.split(b"\n")
            pieces.append(first)
            for piece in rest:
                if line := b"".join(pieces):
                    yield line
                pieces = [piece]
    except (aiohttp.ClientError, OSError) as error:
        raise _unavailable("GET", path, error) from error
    if line := b"".join(pieces):
        yield line


def _abort(response: aiohttp.ClientResponse) -> None:
    # Closing a TLS connection waits up to 30 s for the peer's close_notify, which the server does
    # not send during a watch. The socket would remain open after the session is closed.
    connection = response.connection
    if connection is not None and connection.transport is not None:
        connection.transport.abort()
    response.close()


def _unavailable(method: str, path: str, error: BaseException) -> Unavailable:
    # The URL of a proxy can have a password.
    text = re.sub(r"//[^/@\s]*@", "//", str(error)) or type(error).__name__
    return Unavailable(f"{method} {path}: {text}", reason=type(error).__name__)
