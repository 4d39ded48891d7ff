"""The last known battery charge of a device, and how it is shown to the user."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import Any, Self

_UNITS = (("d", 86_400), ("h", 3600), ("min", 60))


def ago(seconds: float) -> str:
    """Format an age as a text such as "3 h ago". Less than a minute gives an empty string."""
    return next(
        (f"{seconds // size:.0f} {unit} ago" for unit, size in _UNITS if seconds >= size), ""
    )


@dataclass(frozen=True)
class Charge:
    """The last known battery charge of a device."""

    percentage: int
    is_low: bool = False
    # When the device last had this charge, in seconds since the epoch. None while the device is
    # reporting it.
    at: float | None = None

    @classmethod
    def of(cls, last: dict[str, Any] | None, present: int | None) -> Self | None:
        """Return the charge from the status of a Peripheral, or None if no charge is known.

        `last` is `status.lastBattery`. Without it the result is the current percentage, `present`,
        which is all that a status in the format of liken's Go operator contains.
        """
        if not last or "percentage" not in last:
            return None if present is None else cls(present)
        at = datetime.fromisoformat(last["time"]).timestamp() if "time" in last else None
        return cls(last["percentage"], last.get("low", False), at)

    def text(self, now: float) -> str:
        """Format the charge as a text such as "4 % (low, 3 h ago)"."""
        age = "" if self.at is None else ago(now - self.at)
        notes = ", ".join(filter(None, ("low" if self.is_low else "", age)))
        return f"{self.percentage} %{notes and f' ({notes})'}"
