"""The settings that keep a device from pods: its block, its sharing and its reservation.

A user sets them in the Peripheral, and the operator repeats them in annotations of the bond's
Secret. A key can outlast its Peripheral, for example if the CRDs are deleted. Without the
annotations, a keyboard on which somebody types passwords would then be free for any pod.

The operator's own reservation, `status.reservation`, is not among them. The annotations become the
spec of a new Peripheral, so a tenant's claim would otherwise get a reservation that never lapses.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Self

from .. import names


@dataclass(frozen=True, slots=True)
class Restrictions:
    """Whether a device is blocked or shared with the node, and for whom it is reserved."""

    is_blocked: bool = False
    is_shared: bool = False
    # The only namespace whose pods may get the device. If it is empty, any namespace may.
    reserved_for: str = ""

    @classmethod
    def parse(cls, annotations: Mapping[str, str]) -> Self:
        """Return the restrictions in the annotations of a bond's Secret."""
        return cls(
            annotations.get(names.BLOCKED_ANNOTATION) == "true",
            annotations.get(names.SHARED_ANNOTATION) == "true",
            annotations.get(names.RESERVED_ANNOTATION, ""),
        )

    def annotations(self) -> dict[str, str]:
        """Return the annotations of a bond's Secret for the restrictions that apply."""
        annotations = {
            names.BLOCKED_ANNOTATION: "true" if self.is_blocked else "",
            names.SHARED_ANNOTATION: "true" if self.is_shared else "",
            names.RESERVED_ANNOTATION: self.reserved_for,
        }
        return {name: text for name, text in annotations.items() if text}

    def spec(self) -> dict[str, object]:
        """Return the fields of a Peripheral's spec for the restrictions that apply."""
        fields = {"sharedWithNode": self.is_shared, "reservedFor": self.reserved_for}
        block = {"trusted": False} if self.is_blocked else {}
        return block | {name: value for name, value in fields.items() if value}

    def __or__(self, later: Restrictions) -> Restrictions:
        """Return the restrictions of both. Of two reservations, the one in `later` counts."""
        return Restrictions(
            self.is_blocked or later.is_blocked,
            self.is_shared or later.is_shared,
            later.reserved_for or self.reserved_for,
        )
