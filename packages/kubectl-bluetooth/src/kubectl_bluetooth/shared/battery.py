"""The last known charge of a device, and its words."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import Any, Self

_UNITS = (("d", 86_400), ("h", 3600), ("min", 60))


def ago(seconds: float) -> str:
    """Return a text such as "3 h ago"; an empty one for less than a minute."""
    return next(
        (f"{seconds // size:.0f} {unit} ago" for unit, size in _UNITS if seconds >= size), ""
    )


@dataclass(frozen=True)
class Charge:
    """`at` is when the device last had it, in seconds since the epoch; None while it reports it."""

    percentage: int
    is_low: bool = False
    at: float | None = None

    @classmethod
    def of(cls, last: dict[str, Any] | None, present: int | None) -> Self | None:
        """Read `status.lastBattery`. Up to 0.2.0 the operator reports only the `present` charge."""
        if not last or "percentage" not in last:
            return None if present is None else cls(present)
        at = datetime.fromisoformat(last["time"]).timestamp() if "time" in last else None
        return cls(last["percentage"], last.get("low", False), at)

    def text(self, now: float) -> str:
        """Return a text such as "4 % (low, 3 h ago)"."""
        age = "" if self.at is None else ago(now - self.at)
        notes = ", ".join(filter(None, ("low" if self.is_low else "", age)))
        return f"{self.percentage} %{notes and f' ({notes})'}"
