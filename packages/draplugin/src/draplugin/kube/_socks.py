"""Connections through a SOCKS proxy, which aiohttp alone cannot make."""

from __future__ import annotations

from typing import Any

import aiohttp
from aiohttp_socks import ProxyConnectionError, ProxyConnector, ProxyError, ProxyTimeoutError

from ._errors import NotConfigured


class _Connector(ProxyConnector):
    async def connect(self, *arguments: Any, **options: Any) -> aiohttp.connector.Connection:
        try:
            return await super().connect(*arguments, **options)
        except (ProxyError, ProxyConnectionError, ProxyTimeoutError) as error:
            raise aiohttp.ClientConnectionError(f"the SOCKS proxy: {error}") from None


def connector(proxy: str, **options: Any) -> aiohttp.TCPConnector:
    """Return an aiohttp connector that connects through the SOCKS proxy at this URL.

    As with kubectl, the proxy resolves host names.
    """
    try:
        return _Connector.from_url(proxy.replace("socks5h:", "socks5:", 1), rdns=True, **options)
    except ValueError:
        raise NotConfigured("the URL of the SOCKS proxy needs a host and a port") from None
