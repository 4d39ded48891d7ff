"""Taints and tolerations, which have the same fields for nodes and for devices."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple, Self

from .metadata import Object


@dataclass(frozen=True)
class Taint:
    """A taint of a node or of a device."""

    key: str
    value: str
    effect: str
    # The name of the DeviceTaintRule that adds the taint. Empty for any other taint.
    rule: str

    @classmethod
    def parse(cls, taint: Object, rule: str = "") -> Self:
        """Parse one entry of `taints`, or the taint of the DeviceTaintRule with the name `rule`."""
        return cls(taint.get("key", ""), taint.get("value", ""), taint.get("effect", ""), rule)


class Toleration(NamedTuple):
    """A toleration of a pod, or of a request for devices."""

    key: str
    operator: str
    value: str
    effect: str
    seconds: int | None

    @classmethod
    def parse(cls, toleration: Object) -> Toleration:
        """Parse one entry of `tolerations`."""
        return cls(
            key=toleration.get("key") or "",
            operator=toleration.get("operator") or "Equal",
            value=toleration.get("value") or "",
            effect=toleration.get("effect") or "",
            seconds=toleration.get("tolerationSeconds"),
        )

    def tolerates(self, taint: Taint) -> bool:
        """Return whether this toleration applies to a taint. An empty key or effect matches all."""
        applies = self.key in ("", taint.key) and self.effect in ("", taint.effect)
        return applies and (self.operator == "Exists" or self.value == taint.value)
