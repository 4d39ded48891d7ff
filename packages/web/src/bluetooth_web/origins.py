"""Refuses forms from other sites (CSRF), and decides when to redirect plain HTTP to HTTPS.

For both, it determines the origin of a request and whether it used TLS, even behind a proxy.
"""

from __future__ import annotations

from contextlib import suppress
from urllib.parse import SplitResult, urlsplit

from aiohttp import web

from .pages import Refusal
from .settings import Settings

# The query parameter that marks a request as already redirected to HTTPS.
_MARK = "tls"
_LOOPBACK = ("localhost", "127.0.0.1", "::1")  # kubectl port-forward encrypts by itself


def _split(url: str) -> SplitResult:
    """Parse a URL, and return empty parts if it is not valid."""
    with suppress(ValueError):
        return urlsplit(url)
    return urlsplit("")


def _forwarded(request: web.Request, name: str) -> str:
    """Return the first value of the header X-Forwarded-`name` in lower case; empty without it.

    Each proxy can append a value. The first value describes the browser's own request.
    """
    return request.headers.get(f"X-Forwarded-{name}", "").partition(",")[0].strip().lower()


def _origin(request: web.Request) -> SplitResult:
    return _split(request.headers.get("Origin", "").lower())


def _has_tls(request: web.Request) -> bool:
    """Return whether a request used TLS, either directly or according to a proxy."""
    return request.secure or _forwarded(request, "Proto") == "https"


def is_encrypted(request: web.Request) -> bool:
    """Return whether the browser submitted this form over HTTPS, directly or through a proxy."""
    return _has_tls(request) or _origin(request).scheme == "https"


def check_origin(request: web.Request, settings: Settings) -> None:
    """Raise Refusal unless a form was submitted from the page itself, to prevent CSRF.

    The check uses the header Sec-Fetch-Site, or else Origin. Another site cannot set these headers.
    """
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
    """Return the HTTPS URL to which a plain HTTP request should be redirected.

    The result is empty if the request is already encrypted, if it goes to localhost, or if the page
    is not known to be available over HTTPS at that host. A form is redirected to the start page.
    """
    protocol = _forwarded(request, "Proto")
    url = _split(settings.url.lower())
    host = _split(f"//{_forwarded(request, 'Host') or request.host}").hostname
    is_direct = settings.has_own_tls and not protocol
    target = request.rel_url
    if request.method not in ("GET", "HEAD"):
        is_plain = _origin(request).scheme == "http"
        target = target.with_path("/")
    else:
        # The second of two proxies can report "http" for a request that used TLS, which would cause
        # a redirect loop. The header Sec-Fetch-Mode reveals that the browser used TLS. Without that
        # header, the query parameter `_MARK` stops the loop after one redirect.
        has_tls = "Sec-Fetch-Mode" in request.headers or _MARK in request.query
        is_plain = (is_direct or protocol == "http") and not has_tls
        target = target.update_query({_MARK: ""})
    if request.secure or host in _LOOPBACK or not is_plain:
        return ""
    if url.scheme == "https" and url.hostname == host:
        return f"https://{url.netloc}{target}"
    return f"https://{request.host}{target}" if is_direct else ""
