"""Functions of IP addresses, networks and URLs.

Rules: k8s.io/apiserver/pkg/cel/library, ip.go, cidr.go and urls.go.
"""

from __future__ import annotations

import re
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_interface
from urllib.parse import SplitResult, parse_qs, unquote, urlsplit

from .._errors import EvaluationError
from .._values import Address, Map, Network, Url
from .conversions import is_valid
from .library import Library

_PREFIX = re.compile(r"(?:0|[1-9][0-9]{0,2})\Z", re.ASCII)
_SCHEME = re.compile(r"[A-Za-z][A-Za-z0-9+.-]*:", re.ASCII)
_INVALID_ESCAPE = re.compile(r"%(?![0-9a-fA-F]{2})")
_HOST_PORT = re.compile(r"(?:\[[^\[\]]*\]|[^:\[\]]*)(?::[0-9]*)?\Z", re.ASCII)
_LINK_LOCAL_MULTICAST = (range(0xE0000000, 0xE0000100), 0xFF02)


def _address(text: str) -> Address:
    try:
        address = ip_address(text)
    except ValueError:
        raise EvaluationError(f"{text!r} is not an IP address") from None
    if isinstance(address, IPv6Address) and (address.scope_id or address.ipv4_mapped):
        raise EvaluationError(f"{text!r}: zones and IPv4-mapped IPv6 addresses are not allowed")
    return address


def _network(text: str) -> Network:
    host, _, prefix = text.rpartition("/")
    address = _address(host)
    if not _PREFIX.match(prefix) or int(prefix) > address.max_prefixlen:
        raise EvaluationError(f"{text!r} is not a network in CIDR notation")
    return ip_interface(f"{address}/{prefix}")


def _is_link_local_multicast(address: Address) -> bool:
    number = int(address)
    if isinstance(address, IPv4Address):
        return number in _LINK_LOCAL_MULTICAST[0]
    # ff02::/16 with any flags: Go checks only the scope.
    return number >> 120 == 0xFF and (number >> 112) & 0x0F == 2


def _is_global_unicast(address: Address) -> bool:
    special = address.is_unspecified or address.is_loopback or address.is_multicast
    return not (special or address.is_link_local or int(address) == 2**32 - 1)


def _contains_ip(network: Network, other: Address | str) -> bool:
    address = _address(other) if isinstance(other, str) else other
    return address.version == network.version and address in network.network


def _contains_cidr(network: Network, other: Network | str) -> bool:
    inner = _network(other) if isinstance(other, str) else other
    is_smaller = inner.network.prefixlen >= network.network.prefixlen
    return is_smaller and _contains_ip(network, inner.ip)


def parse_url(text: str) -> Url:
    """Parse an absolute URL or an absolute path, like Go's ParseRequestURI."""
    has_invalid_character = not text or any(ord(char) < 0x21 or ord(char) == 0x7F for char in text)
    if has_invalid_character or not (text.startswith("/") or _SCHEME.match(text)):
        raise EvaluationError(f"{text!r} is not an absolute URL")
    if _INVALID_ESCAPE.search(text):
        raise EvaluationError(f"{text!r} has an invalid % escape")
    try:
        parts = urlsplit(text)
    except ValueError:
        raise EvaluationError(f"{text!r} is not a URL") from None
    _check_host(text, parts)
    return Url(parts)


def _check_host(text: str, parts: SplitResult) -> None:
    rest = text.partition(":")[2] if _SCHEME.match(text) else text
    if not rest.startswith("/"):
        raise EvaluationError(f"{text!r} is not an absolute URL")
    host = parts.netloc.rpartition("@")[2]
    if not _HOST_PORT.match(host):
        raise EvaluationError(f"{text!r} has an invalid host or port")


def _host(url: Url) -> str:
    return unquote(url.parts.netloc.rpartition("@")[2])


def _hostname(url: Url) -> str:
    host = _host(url)
    if host.startswith("["):
        return host[1:].partition("]")[0]
    return host.partition(":")[0]


def _port(url: Url) -> str:
    host = _host(url)
    return host.rpartition("]")[2].rpartition(":")[2] if ":" in host.rpartition("]")[2] else ""


def _query(url: Url) -> Map:
    # Like Go, ignore pairs with a semicolon.
    pairs = (pair for pair in url.parts.query.split("&") if ";" not in pair)
    parameters = parse_qs("&".join(pairs), keep_blank_values=True)
    return Map((name, tuple(values)) for name, values in parameters.items())


FUNCTIONS: Library = {
    "ip(string) IP": _address,
    "isIP(string) bool": is_valid(_address),
    "ip.isCanonical(string) bool": lambda text: str(_address(text)) == text,
    "IP.family() int": lambda value: value.version,
    "IP.isUnspecified() bool": lambda value: value.is_unspecified,
    "IP.isLoopback() bool": lambda value: value.is_loopback,
    "IP.isLinkLocalMulticast() bool": _is_link_local_multicast,
    "IP.isLinkLocalUnicast() bool": lambda value: value.is_link_local,
    "IP.isGlobalUnicast() bool": _is_global_unicast,
    "cidr(string) CIDR": _network,
    "isCIDR(string) bool": is_valid(_network),
    "CIDR.ip() IP": lambda network: network.ip,
    "CIDR.prefixLength() int": lambda network: network.network.prefixlen,
    "CIDR.masked() CIDR": lambda network: ip_interface(network.network),
    **{f"CIDR.containsIP({kind}) bool": _contains_ip for kind in ("string", "IP")},
    **{f"CIDR.containsCIDR({kind}) bool": _contains_cidr for kind in ("string", "CIDR")},
    "url(string) URL": parse_url,
    "isURL(string) bool": is_valid(parse_url),
    "URL.getScheme() string": lambda url: url.parts.scheme,
    "URL.getHost() string": _host,
    "URL.getHostname() string": _hostname,
    "URL.getPort() string": _port,
    "URL.getEscapedPath() string": lambda url: url.parts.path,
    "URL.getQuery() map(string, list(string))": _query,
}
