"""Adapters, which represent the Bluetooth radios of the cluster."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Self

from ..names import GROUP
from ..text import readable
from .conditions import Condition
from .metadata import Object

ADAPTERS = f"adapters.{GROUP}"


@dataclass(frozen=True)
class Adapter:
    """A parsed Adapter object, which represents one Bluetooth radio of the cluster."""

    name: str
    node: str
    ready: Condition
    # The name to show: the alias, or else the name of the node, or else the name of the object.
    label: str = ""
    # Whether `spec.unused` excludes the radio from pairings.
    is_unused: bool = False

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse an Adapter object as the API server returns it."""
        name = item["metadata"]["name"]
        node = item.get("status", {}).get("node", "")
        spec = item.get("spec", {})
        alias = readable(spec.get("alias", ""))
        # Every radio with a Switch controller may be named "Nintendo", which tells none apart.
        label = readable(node or name) if alias in ("", "Nintendo") else alias
        return cls(name, node, Condition.of(item, "Ready"), label, spec.get("unused", False))

    @property
    def advice(self) -> str:
        """The operator's message about why the radio is not ready, or an empty string if it is."""
        return "" if self.ready.status == "True" else self.ready.message
