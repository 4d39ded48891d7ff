"""Formats of names and values in the Kubernetes API.

Each pattern matches a complete text but does not limit its length; the functions also check that.
The rules for names are from k8s.io/apimachinery/pkg/util/validation.
"""

from __future__ import annotations

import re

_LABEL = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?"
#: One part of a DNS name, such as `node-1`.
DNS_LABEL = re.compile(rf"{_LABEL}\Z")
#: A lower-case DNS name, such as `fortune.example.com`.
DNS_SUBDOMAIN = re.compile(rf"{_LABEL}(\.{_LABEL})*\Z")
#: The name of an attribute or capacity without its domain.
C_IDENTIFIER = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")
#: The value of a label, or its key without the domain.
LABEL_VALUE = re.compile(r"([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]\Z")
_IDENTIFIER = r"(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*)"
#: A version as in semver.org 2.0.0, such as `1.2.0-rc.1`.
SEMVER = re.compile(
    r"(?P<major>0|[1-9]\d*)\.(?P<minor>0|[1-9]\d*)\.(?P<patch>0|[1-9]\d*)"
    rf"(-(?P<pre>{_IDENTIFIER}(\.{_IDENTIFIER})*))?"
    r"(\+[0-9a-zA-Z-]+(\.[0-9a-zA-Z-]+)*)?\Z",
    re.ASCII,
)
#: The effects of device taints and tolerations.
TAINT_EFFECTS = ("NoExecute", "NoSchedule", "None")
_ENDS = "and start and end with a letter or digit"
_LABEL_RULE = f"must consist of lower-case letters, digits and '-', {_ENDS}"
_SUBDOMAIN_RULE = f"each part between dots {_LABEL_RULE}"
_KEY_RULE = f"must consist of letters, digits, '-', '_' and '.', {_ENDS}"


def cut(text: str, limit: int, end: str = "") -> str:
    """Cut text at a character boundary to `limit` bytes of UTF-8, and append `end` if it was cut.

    Lone surrogates, which UTF-8 cannot encode, become question marks.
    """
    data = text.encode(errors="replace")
    if len(data) <= limit:
        return data.decode()
    return data[: limit - len(end.encode())].decode(errors="ignore") + end


def _too_long(text: str, most: int) -> list[str]:
    count = byte_count(text)
    return [f"must be at most {most} bytes, has {count}"] if count > most else []


def label_problems(text: str) -> list[str]:
    """Return the reasons why a text is not a valid DNS label."""
    too_long = _too_long(text, 63)
    return too_long if DNS_LABEL.match(text) else [*too_long, _LABEL_RULE]


def subdomain_problems(text: str) -> list[str]:
    """Return the reasons why a text is not a valid lower-case DNS subdomain."""
    too_long = _too_long(text, 253)
    return too_long if DNS_SUBDOMAIN.match(text) else [*too_long, _SUBDOMAIN_RULE]


def key_problems(text: str) -> list[str]:
    """Return the reasons why a text is not a valid label key, such as `example.com/name`."""
    parts = text.split("/")
    if len(parts) > 2:
        return ["must have at most one '/'"]
    problems = []
    if len(parts) == 2:
        if parts[0]:
            problems += subdomain_problems(parts[0])
        else:
            problems.append("the part before '/' must not be empty")
    name = parts[-1]
    if not name:
        return [*problems, "the name must not be empty"]
    if byte_count(name) > 63:
        problems.append("the name must be at most 63 bytes")
    return problems if LABEL_VALUE.match(name) else [*problems, _KEY_RULE]


def value_problems(text: str) -> list[str]:
    """Return the reasons why a text is not a valid label value, which can be empty."""
    too_long = _too_long(text, 63)
    return too_long if not text or LABEL_VALUE.match(text) else [*too_long, _KEY_RULE]


def byte_count(text: str) -> int:
    """Return the length of a text in UTF-8; lone surrogates count as one byte."""
    return len(text.encode(errors="replace"))
