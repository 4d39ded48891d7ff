"""The proxy for a server, from the environment as Go reads it (golang.org/x/net/http/httpproxy)."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from ipaddress import ip_address, ip_network
from urllib.parse import urlsplit


def from_environment(server: str, environment: Mapping[str, str]) -> str | None:
    """Return the URL of the proxy, or None for a direct connection."""

    def variable(name: str) -> str:
        return environment.get(name.upper()) or environment.get(name) or ""

    url = urlsplit(server)
    host = url.hostname or ""
    port = url.port or (443 if url.scheme == "https" else 80)
    proxy = variable(f"{url.scheme}_proxy")
    exceptions = ("127.0.0.0/8", "::1", *variable("no_proxy").lower().split(","))
    if (
        not proxy
        or host == "localhost"
        or any(_covers(entry.strip(), host, port) for entry in exceptions)
    ):
        return None
    return proxy if "://" in proxy else f"http://{proxy}"


def _covers(entry: str, host: str, port: int) -> bool:
    with suppress(ValueError):
        return ip_address(host) in ip_network(entry, strict=False)
    name, colon, number = entry.rpartition(":")
    if colon and number != str(port):
        return False
    name = name.strip("[]") if colon else entry
    if name == "*" or name.startswith(("*.", ".")):
        return host.endswith(name.removeprefix("*"))
    return bool(name) and (host == name or host.endswith(f".{name}"))
