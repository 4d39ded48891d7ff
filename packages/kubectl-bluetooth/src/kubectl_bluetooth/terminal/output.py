"""Prints results to stdout as JSON, YAML or names, like `kubectl get -o`."""

from __future__ import annotations

import json
import re
from typing import Any

from ..model.kinds.metadata import Object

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


def to_yaml(value: Object) -> str:
    """Return a JSON object as YAML in block style."""
    import yaml  # only now, because the import takes time and most commands print no YAML

    class Dumper(yaml.SafeDumper):
        def represent_data(self, data: Any) -> Any:
            if isinstance(data, str):
                return self.represent_scalar("tag:yaml.org,2002:str", data, _quote(data))
            return super().represent_data(data)

    # JSON has no shared values, for which PyYAML would write aliases.
    plain = json.loads(json.dumps(value))
    text = yaml.dump(plain, Dumper=Dumper, sort_keys=False, allow_unicode=True, width=2**30)
    # PyYAML leaves some invisible characters as they are, such as those that reverse a line.
    escaped = (c if c.isprintable() or c == "\n" else f"\\U{ord(c):08x}" for c in text)
    return "".join(escaped).removesuffix("\n")


def _quote(text: str) -> str | None:
    """Return the quotation mark for a string, or None if the string needs none.

    PyYAML alone would leave `y` and `1e3` without quotes, which kubectl reads as other types.
    """
    if _PLAIN.fullmatch(text) and text.lower() not in _NOT_TEXTS:
        return None
    return "'" if '"' in text and "'" not in text and text.isprintable() else '"'
