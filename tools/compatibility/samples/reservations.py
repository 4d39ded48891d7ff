"""Samples of a device with letter keys that is reserved for one namespace."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from bluetooth_operator import names
from bluetooth_operator.claims.entry import entry
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import PreparedController
from bluetooth_operator.kinds.json_conversion import RawObject, render
from bluetooth_operator.kinds.peripheral import Peripheral, Reservation
from bluetooth_operator.plan.actions import WriteStatus
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import World
from draplugin import Prepared, cdi
from inputid.codes import EV_KEY, KEY_A

from ..values import CLAIM, NODE, PAD, api_objects
from . import gamepad
from .files import write_json

UNTIL = "2027-01-15T08:10:00Z"
_KEYS = (KEY_A, *gamepad.SNAPSHOT.codes(EV_KEY))
_SNAPSHOT = replace(gamepad.SNAPSHOT, types={**gamepad.SNAPSHOT.types, EV_KEY: _KEYS})


def _peripheral() -> dict[str, Any]:
    peripheral: dict[str, Any] = api_objects()["Peripheral"]
    peripheral["spec"] |= {"reservedFor": CLAIM.namespace}
    return peripheral


def world() -> World:
    """Return the `World` of a node whose gamepad has a letter key and is reserved."""
    plain = gamepad.world()
    peripherals = {PAD: Peripheral.parse(RawObject(_peripheral()))}
    bonds = {PAD: replace(gamepad.BOND, snapshots=(gamepad.SNAPSHOT, _SNAPSHOT))}
    return replace(plain, cluster=replace(plain.objects, peripherals=peripherals, bonds=bonds))


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    peripheral = _peripheral()
    for action in plan(world()).actions:
        if isinstance(action, WriteStatus) and action.resource.kind == "Peripheral":
            peripheral["status"] = render(action.status)
    write_json(folder, "peripheral-reserved", peripheral)

    del peripheral["spec"]["reservedFor"]
    peripheral["status"]["reservation"] = render(Reservation(CLAIM.namespace, UNTIL))
    write_json(folder, "peripheral-reserved-by-claim", peripheral)

    claimed = PreparedController(CLAIM, PAD, Parameters(), (), reserves=True)
    given, annotations = entry(claimed, "keyboard", [gamepad.MIRROR], {})
    prepared = Prepared(PAD.dashes, NODE, ("keys",), given.device_nodes, annotations=annotations)
    cdi.Store(folder / "cdi-reserve", names.CDI_KIND).write(CLAIM, [prepared])
