"""Leave out a fuzz or a flat that would silence an axis.

Both are in the units of the axis, and one setting can reach several models. A flat of 3300 is a
twentieth of an Xbox gamepad's stick, but more than the whole stick of a DualSense. The kernel drops
changes below half of the fuzz (drivers/input/input.c, input_defuzz_abs_event). Triggers and hats
have the same limit, because programs read the flat from the mirror and apply it themselves.
"""

from __future__ import annotations

from collections.abc import Mapping

from .._model import Axis
from .._snapshot import Snapshot


def fitting_axes(snapshot: Snapshot, axes: Mapping[int, Axis]) -> dict[int, Axis]:
    """Return the settings without each fuzz and flat that is at least half of its axis's range."""
    fitting = dict(axes)
    for code in axes.keys() & snapshot.absinfo.keys():
        reported = snapshot.absinfo[code]
        half = abs(reported.maximum - reported.minimum) // 2
        fitting[code] = Axis(_below(half, axes[code].fuzz), _below(half, axes[code].flat))
    return fitting


def _below(limit: int, amount: int | None) -> int | None:
    return None if amount and amount >= limit else amount
