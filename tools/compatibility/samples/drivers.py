"""Samples of what draplugin stores only for other drivers: an undo log, and rare CDI edits."""

from __future__ import annotations

import asyncio
from pathlib import Path
from unittest import mock

from draplugin import Allocation, Claim, Hook, NetDevice, NodeEnvironment, Prepared, UndoLog, cdi

_DRIVER = "lamps.example.com"


def write(folder: Path) -> None:
    """Write the samples to the subfolder `drivers`, which stands for the kubelet's directory."""
    root = folder / "drivers"
    desk = Allocation(request="lamp", driver=_DRIVER, pool="node-1", device="desk")
    claim = Claim("games", "lamp", "claim-uid", (desk,))
    undo = UndoLog(NodeEnvironment(mock.Mock(), "node-1", root), _DRIVER)
    asyncio.run(undo.record(claim, "colour", "white"))
    asyncio.run(undo.record(claim, "dimmer", {"level": 3, "timer": None}))
    prepared = Prepared(
        "desk",
        "node-1",
        hooks=(Hook("createContainer", "/opt/setup", ("setup", "desk"), {"LEVEL": "3"}, 5),),
        additional_gids=(20,),
        net_devices=(NetDevice("can0", "bus"),),
    )
    cdi.Store(root / "cdi", f"{_DRIVER}/lamp").write(claim.ref, [prepared])
