"""Write a sample of every stored format with the code that the product uses to write it."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory

from .. import layers
from . import (
    backup,
    claim_options,
    drivers,
    fleet,
    gamepad,
    guests,
    hidraw_and_cable,
    identity,
    in_use_file,
    installer,
    keys,
    logins,
    players,
    reservations,
    workloads,
)
from .gamepad import BOND, MIRROR, OBSERVED, SNAPSHOT, world

__all__ = ["BOND", "MIRROR", "OBSERVED", "SNAPSHOT", "world", "written"]


def written() -> dict[str, bytes]:
    """Return all samples as the code writes them, by name."""
    others = (backup, claim_options, drivers, fleet, identity, installer, keys, logins, workloads)
    with TemporaryDirectory() as name:
        folder = Path(name)
        gamepad.write(folder)  # first, because it writes the key file
        for module in (*others, guests, hidraw_and_cable, in_use_file, players, reservations):
            module.write(folder)
        return layers.read(folder)
