"""Write a sample of every stored format with the code that the product uses to write it."""

from __future__ import annotations

from pathlib import Path

from . import (
    backup,
    claim_options,
    drivers,
    fleet,
    gamepad,
    hidraw_and_cable,
    identity,
    installer,
    keys,
    logins,
    players,
    workloads,
)
from .gamepad import BOND, MIRROR, OBSERVED, SNAPSHOT, world

__all__ = ["BOND", "MIRROR", "OBSERVED", "SNAPSHOT", "world", "write"]


def write(folder: Path) -> None:
    """Write all samples to a folder."""
    gamepad.write(folder)  # first, because it writes the key file
    others = (backup, claim_options, drivers, fleet, identity, installer, keys, logins, workloads)
    for module in (*others, hidraw_and_cable, players):
        module.write(folder)
