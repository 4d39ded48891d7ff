"""List the values of the Helm chart."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .listing import Item


def values(repository: Path) -> Iterator[Item]:
    """Yield each value of the Helm chart, with the types and choices that its schema accepts.

    Helm refuses anything that the schema does not accept.
    """
    schema = json.loads((repository / "charts/bluetooth-operator/values.schema.json").read_text())
    return _values("Values", schema, schema["definitions"])


def _values(path: str, schema: dict[str, Any], definitions: dict[str, Any]) -> Iterator[Item]:
    if "$ref" in schema:
        schema = definitions[schema["$ref"].removeprefix("#/definitions/")]
    types = schema.get("type", [])
    for type_ in [types] if isinstance(types, str) else types:
        yield Item("chart-value", path, type_)
    yield from (Item("choice", path, word) for word in schema.get("enum", ()))
    parts = {f".{name}": part for name, part in schema.get("properties", {}).items()}
    parts |= {"[]": schema.get("items"), ".*": schema.get("additionalProperties")}
    for suffix, part in parts.items():
        if isinstance(part, dict):
            yield from _values(path + suffix, part, definitions)
