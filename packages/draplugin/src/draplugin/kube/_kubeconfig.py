"""Read the server and the credentials from a kubeconfig, as kubectl does.

The loader of the package `kubernetes` merges files differently, ignores impersonation, and sends
requests without credentials when a plugin fails. This module therefore uses that loader only to
renew OpenID Connect tokens.
"""

from __future__ import annotations

import base64
import json
import os
import re
import ssl
import tempfile
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote

from . import _exec_plugin, _proxies
from ._config_files import Context, Section, paths, read_context
from ._errors import NotConfigured
from ._exec_plugin import Issued
from ._serviceaccount import tls_context
from ._transport import Endpoint

# The limit for a token, a key or certificates. All public authorities together take 200 KiB.
_MAX_FILE_BYTES = 4 * 2**20
_TOKEN_FILE_PERIOD = 60.0  # seconds, as in client-go's NewCachedFileTokenSource
_CONFLICTS = (
    *(
        (name, f"{name}-data")
        for name in ("certificate-authority", "client-certificate", "client-key")
    ),
    *(
        ("insecure-skip-tls-verify", name)
        for name in ("certificate-authority", "certificate-authority-data")
    ),
    *((token, basic) for token in ("token", "tokenFile") for basic in ("username", "password")),
    ("exec", "auth-provider"),
)


class Kubeconfig:
    """Provides the server and the credentials of one context of a kubeconfig.

    If `path` is None, the files that kubectl would use are read. The attribute `context` is the
    context that was read last. The kubeconfig is read again, and its credential plugin is run
    again, when the credentials expire or the server refuses them.
    """

    def __init__(self, path: str | Path | None, context: str | None = None) -> None:
        self._path = path
        self._name = context
        self._endpoint: Endpoint | None = None
        self._expires = 0.0
        self.context: Context | None = None

    async def endpoint(self, refused: Endpoint | None = None, /) -> Endpoint:
        """Return the server and the credentials, renewed if they have expired or are `refused`."""
        if self._endpoint is None or self._endpoint is refused or time.time() >= self._expires:
            # Keep using the context that was read first, even if the user has switched to another
            # cluster since.
            self.context = read_context(paths(self._path), self._name)
            self._name = self.context.name
            try:
                self._endpoint, self._expires = await _endpoint(self.context)
            except OSError as error:
                reason = (
                    "a certificate or key is invalid" if isinstance(error, ssl.SSLError) else error
                )
                raise NotConfigured(f"the kubeconfig cannot be used: {reason}") from None
            except (ValueError, KeyError, TypeError, AttributeError):
                # The original error is left out, because it may quote a key.
                raise NotConfigured(
                    f"the kubeconfig has an invalid value in context {self._name}"
                ) from None
        return self._endpoint


async def _endpoint(context: Context) -> tuple[Endpoint, float]:
    cluster = context.cluster
    user = context.user
    for first, second in _CONFLICTS:
        if {**cluster, **user}.get(first) and {**cluster, **user}.get(second):
            raise NotConfigured(
                f"context {context.name} of the kubeconfig has both {first} and {second}"
            )
    server = _server(context)
    proxy = cluster.get("proxy-url") or _proxies.from_environment(server, os.environ)
    if proxy and not re.match("(https?|socks5h?)://", proxy):
        raise NotConfigured("the proxy must be a URL with http, https or socks5")
    headers = tuple(_impersonation(user))
    if not server.startswith("https:"):  # kubectl sends no credentials without TLS
        return Endpoint(server, proxy=proxy, headers=headers), Issued().expires
    issued = await _credentials(context)
    if not issued.token.isprintable():
        raise NotConfigured("the token has a line break or another control character")
    basic = base64.b64encode(f"{user.get('username')}:{user.get('password', '')}".encode()).decode()
    authorization = (
        f"Bearer {issued.token}"
        if issued.token
        else f"Basic {basic}"
        if "username" in user
        else None
    )
    tls = _tls(cluster, issued.pair)
    return Endpoint(
        server, authorization, tls, cluster.get("tls-server-name"), proxy, headers
    ), issued.expires


def _server(context: Context) -> str:
    server = str(context.cluster.get("server", "")).rstrip("/")
    if not server:
        raise NotConfigured(f"the cluster of context {context.name} has no server")
    if "://" in server:
        return server
    # A server without a scheme is always http, because client-go checks for TLS settings before it
    # has copied them.
    return f"http://{server}"


async def _credentials(context: Context) -> Issued:
    user = context.user
    certificate = _content(user, "client-certificate")
    key = _content(user, "client-key")
    if certificate and b"PRIVATE KEY-----" not in key:
        raise NotConfigured(f"the user of context {context.name} has a certificate without a key")
    pair = certificate + b"\n" + key if certificate else b""
    if "tokenFile" in user:
        return Issued(_token_of_file(user), pair, time.time() + _TOKEN_FILE_PERIOD)
    if "auth-provider" in user and "token" not in user:
        return await _provided(user["auth-provider"], pair)
    if "exec" in user and not (pair or "token" in user or "username" in user):
        return await _exec_plugin.run(user["exec"], _for_plugin(context.cluster))
    return Issued(user.get("token", ""), pair)


def _token_of_file(user: Section) -> str:
    """Return the token in the user's `tokenFile`, or `token` if the file is empty or unreadable."""
    try:
        token = _read(user["tokenFile"]).decode().strip()
    except OSError:
        if "token" not in user:
            raise
        token = ""
    if not (token := token or user.get("token", "")):
        raise NotConfigured(f"the token file {user['tokenFile']} is empty")
    return token


async def _provided(provider: Section, pair: bytes) -> Issued:
    if provider.get("name") != "oidc":
        raise NotConfigured(
            f"kubectl has no auth-provider {provider.get('name')}; use a credential plugin"
        )
    token = (provider.get("config") or {}).get("id-token") or ""
    if _expiry(token) <= time.time():
        token = await _renewed(provider)
    return Issued(token, pair, _expiry(token))


def _expiry(token: str) -> float:
    with suppress(ValueError, LookupError, TypeError):
        return float(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["exp"]) - 10
    return 0.0


async def _renewed(provider: Section) -> str:
    try:
        from kubernetes.aio.client.configuration import Configuration
        from kubernetes.aio.config import load_kube_config_from_dict
    except ModuleNotFoundError as error:
        raise NotConfigured(f"renewing the id-token needs the package {error.name}") from None
    config = {
        "current-context": "only",
        "contexts": [{"name": "only", "context": {"cluster": "only", "user": "only"}}],
        "clusters": [{"name": "only", "cluster": {"server": "https://localhost"}}],
        "users": [{"name": "only", "user": {"auth-provider": provider}}],
    }
    result = Configuration()
    # The loader can raise any exception, and its messages quote tokens.
    with suppress(Exception):
        await load_kube_config_from_dict(config, client_configuration=result)  # type: ignore[no-untyped-call]
    token = str(result.api_key.get("BearerToken", "")).removeprefix("Bearer ")
    if _expiry(token) <= time.time():
        raise NotConfigured(
            "the id-token of the kubeconfig has expired, and cannot be renewed; log in again"
        )
    return token


def _for_plugin(cluster: Section) -> Section:
    names = (
        "server",
        "tls-server-name",
        "insecure-skip-tls-verify",
        "proxy-url",
        "disable-compression",
    )
    extensions = {item["name"]: item["extension"] for item in cluster.get("extensions") or ()}
    authority = base64.b64encode(_content(cluster, "certificate-authority")).decode()
    members = {
        **{name: cluster.get(name) for name in names},
        "certificate-authority-data": authority,
    }
    config = extensions.get("client.authentication.k8s.io/exec")
    return {**{name: value for name, value in members.items() if value}, "config": config}


def _impersonation(user: Section) -> Iterator[tuple[str, str]]:
    headers = [("Impersonate-Uid", user["as-uid"])] if "as-uid" in user else []
    headers += [("Impersonate-Group", group) for group in user.get("as-groups", ())]
    for key, values in user.get("as-user-extra", {}).items():
        headers += [(f"Impersonate-Extra-{quote(key, safe='')}", value) for value in values]
    if headers and "as" not in user:
        raise NotConfigured("the kubeconfig impersonates a group or a UID, but no user (as)")
    if "as" not in user:
        return
    for name, value in [("Impersonate-User", user["as"]), *headers]:
        if not value.isprintable():
            raise ValueError(name)
        yield name, value


def _content(section: Section, name: str) -> bytes:
    if f"{name}-data" in section:
        return base64.b64decode(re.sub("[\r\n]", "", section[f"{name}-data"]), validate=True)
    return _read(section[name]) if name in section else b""


def _read(path: str) -> bytes:
    """Return the content of a file that the kubeconfig names. Raises OSError or NotConfigured."""
    with Path(path).open("rb") as file:
        data = file.read(_MAX_FILE_BYTES + 1)
    if len(data) > _MAX_FILE_BYTES:
        size = f"{_MAX_FILE_BYTES >> 20} MiB"
        raise NotConfigured(f"the kubeconfig cannot be used: {path} has more than {size}")
    return data


def _tls(cluster: Section, pair: bytes) -> ssl.SSLContext:
    authority = _content(cluster, "certificate-authority").decode("ascii", "ignore")
    context = tls_context(authority or None)
    if pair:
        # The module ssl reads a key only from a file. Only this user can open the folder.
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "pair").write_bytes(pair)
            context.load_cert_chain(Path(folder, "pair"), password="")
    if cluster.get("insecure-skip-tls-verify"):
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context
