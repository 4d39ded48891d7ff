"""Samples of what draplugin stores only for other drivers: an undo log, CDI edits and slices."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path
from unittest import mock

from draplugin import Allocation, Claim, Hook, NetDevice, NodeEnvironment, Prepared, UndoLog, cdi
from draplugin.driver.slices import _ownership
from draplugin.driver.slices._plan import Pool, slice_object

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
    (root / "slices.json").write_text(json.dumps(_slices(), indent=2) + "\n")


def _slices() -> dict[str, object]:
    """Return a slice of a named owner with the question whether it is in use, and with the answer."""
    pool = Pool(_DRIVER, "node-1", owner="usb")
    published = slice_object(pool, pool.slice_name(), [{"name": "desk"}], 1, 1, "node-uid")
    asked = _ownership.with_question(published)
    with mock.patch.object(_ownership, "_process_id", return_value="0a1b2c3d4e5f-7"):
        answered = _ownership.with_answer(asked, published["metadata"]["ownerReferences"])
    return {"asked": asked, "answered": answered}
