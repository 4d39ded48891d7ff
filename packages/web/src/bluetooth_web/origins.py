"""Where a request comes from, and whether it was encrypted, also behind a proxy."""

from __future__ import annotations

from contextlib import suppress
from urllib.parse import SplitResult, urlsplit

from aiohttp import web

from .pages import Refusal
from .settings import Settings

_MARK = "tls"
_LOOPBACK = ("localhost", "127.0.0.1", "::1")  # kubectl port-forward encrypts by itself


def _split(url: str) -> SplitResult:
    with suppress(ValueError):
        return urlsplit(url)
    return urlsplit("")


def _forwarded(request: web.Request, name: str) -> str:
    """Each proxy can add a value. The first is that of the browser."""
    return request.headers.get(f"X-Forwarded-{name}", "").partition(",")[0].strip().lower()


def _origin(request: web.Request) -> SplitResult:
    return _split(request.headers.get("Origin", "").lower())


def _has_tls(request: web.Request) -> bool:
    return request.secure or _forwarded(request, "Proto") == "https"


def is_encrypted(request: web.Request) -> bool:
    """Whether the browser has sent this form with TLS."""
    return _has_tls(request) or _origin(request).scheme == "https"


def check_origin(request: web.Request, settings: Settings) -> None:
    """Raise Refusal unless a form is the page's own. No other site can set these headers."""
    origin = _origin(request)
    site = request.headers.get("Sec-Fetch-Site")
    hosts = {request.host.lower(), _forwarded(request, "Host"), _split(settings.url.lower()).netloc}
    schemes = ("https",) if _has_tls(request) else ("http", "https")
    # Browsers send Sec-Fetch-Site only with TLS or to localhost (Fetch Metadata, 3).
    if (
        site == "same-origin"
        if site
        else origin.scheme in schemes and origin.netloc in hosts - {""}
    ):
        return
    detail = (
        f"The header Origin is {request.headers.get('Origin', 'missing')}, and Host is"
        f" {request.host}. A proxy has to pass Origin on, and Host with its port; for nginx that is"
        " proxy_set_header Host $http_host. Or set web.url to the address in the browser."
    )
    text = "Open the page itself, and try again."
    raise Refusal(403, "This came from another site", text, "" if site else detail)


def encrypted_address(request: web.Request, settings: Settings) -> str:
    """Return where to send a request that has come without TLS, if the page has it; or nothing."""
    protocol = _forwarded(request, "Proto")
    url = _split(settings.url.lower())
    host = _split(f"//{_forwarded(request, 'Host') or request.host}").hostname
    is_direct = settings.has_own_tls and not protocol
    target = request.rel_url
    if request.method not in ("GET", "HEAD"):
        is_plain = _origin(request).scheme == "http"
        target = target.with_path("/")
    else:
        # The second of two proxies can say "http" about a request with TLS, which would then go
        # round in circles. A header of the browser shows that, or else a mark after one round.
        has_tls = "Sec-Fetch-Mode" in request.headers or _MARK in request.query
        is_plain = (is_direct or protocol == "http") and not has_tls
        target = target.update_query({_MARK: ""})
    if request.secure or host in _LOOPBACK or not is_plain:
        return ""
    if url.scheme == "https" and url.hostname == host:
        return f"https://{url.netloc}{target}"
    return f"https://{request.host}{target}" if is_direct else ""
