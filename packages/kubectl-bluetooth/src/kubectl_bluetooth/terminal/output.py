"""Prints results to stdout as JSON, YAML or names, like `kubectl get -o`."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any

from ..model.objects import Object

# Strings that mean the same with and without quotes in every version of YAML, unless they are among
# the reserved words below.
_PLAIN = re.compile(r"[A-Za-z][A-Za-z0-9_./-]*")
_NOT_TEXTS = {"true", "false", "null", "yes", "no", "on", "off", "y", "n"}


def write(found: Object, format_: str) -> None:
    """Print a Kubernetes object or list to stdout as "json" or "yaml", or else print only names."""
    if format_ == "json":
        print(json.dumps(found, indent=4, ensure_ascii=False))
    elif format_ == "yaml":
        print(to_yaml(found))
    else:
        for item in found.get("items", [found]):
            print(full_name(item))


def full_name(item: Object) -> str:
    """Return an object's kind and name as `kubectl get -o name` prints them.

    An example is peripheral.bluetooth.liken.sh/a0-ab-51-33-b7-12.
    """
    group, _, _ = item["apiVersion"].rpartition("/")
    kind = f"{item['kind']}.{group}" if group else item["kind"]
    return f"{kind.lower()}/{item['metadata']['name']}"


def to_yaml(value: Any) -> str:
    """Return a JSON value as YAML in block style."""
    return "\n".join(_lines(value))


def _lines(value: Any) -> Iterator[str]:
    """Yield the lines of a JSON value as YAML."""
    if isinstance(value, dict) and value:
        for key, member in value.items():
            indent = "  " if isinstance(member, dict) else ""
            yield from _member(f"{_scalar(key)}:", member, indent)
    elif isinstance(value, Sequence) and not isinstance(value, str) and value:
        for item in value:
            first, *others = _lines(item)
            yield f"- {first}"
            yield from (f"  {line}" for line in others)
    else:
        yield _scalar(value)


def _member(key: str, value: Any, indent: str) -> Iterator[str]:
    """Yield the YAML lines of one entry of a mapping. `key` already ends with its colon."""
    if isinstance(value, dict | list | tuple) and value:
        yield key
        yield from (f"{indent}{line}" for line in _lines(value))
    else:
        yield f"{key} {_scalar(value)}"


def _scalar(value: Any) -> str:
    """Return a scalar or an empty collection as YAML, with quotes where a string needs them."""
    if isinstance(value, str) and _PLAIN.fullmatch(value) and value.lower() not in _NOT_TEXTS:
        return value
    if isinstance(value, str) and '"' in value and "'" not in value and value.isprintable():
        return f"'{value}'"
    # JSON is a subset of YAML, except for some characters that YAML does not allow or changes.
    quoted = json.dumps(value, ensure_ascii=False)
    return "".join(char if char.isprintable() else f"\\U{ord(char):08x}" for char in quoted)
