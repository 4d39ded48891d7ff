"""Samples of a DualSense on its USB cable, whose claim has a filtered hidraw device."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from bluetooth_operator import names
from bluetooth_operator.claims.device_files_and_udev import delivery
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import prepared_controllers, record
from bluetooth_operator.kinds.bond_secret import secret_manifest
from bluetooth_operator.kinds.json_conversion import RawObject, render
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.plan.actions import WriteStatus
from bluetooth_operator.plan.plan import plan
from draplugin import Prepared, cdi
from draplugin.parameters import decode
from kubectl_bluetooth.keys import backup
from kubectl_bluetooth.keys.stored import Objects
from uinputrelay import HidrawState, PeripheralState, protocol

from ..values import CLAIM, NAMESPACE, NODE, PAD, api_objects
from . import gamepad
from .files import write_json

SNAPSHOT = replace(gamepad.SNAPSHOT, vendor=0x054C, product=0x0CE6, features={5: b"\x05\xab\xcd"})
MIRROR = replace(gamepad.MIRROR, snapshot=SNAPSHOT)
BOND = replace(gamepad.BOND, snapshots=(SNAPSHOT,))
HIDRAW = HidrawState("/dev/hidraw32", 241, 32, "boot/hid7", reserved=True)
_STATE = PeripheralState(PAD.colons, (MIRROR,), on_usb=True, on_cable=True, hidraw=HIDRAW)
OBSERVED = replace(gamepad.OBSERVED, peripherals=(_STATE,))


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    store = cdi.Store(folder / "cdi-hidraw", names.CDI_KIND)
    store.write(CLAIM, [_prepared()])
    peripheral: dict[str, Any] = api_objects()["Peripheral"]
    peripheral["spec"] |= {"useCable": True}
    world = gamepad.world()
    peripherals = {PAD: Peripheral.parse(RawObject(peripheral))}
    cluster = replace(world.objects, peripherals=peripherals, bonds={PAD: BOND})
    prepared = tuple(prepared_controllers(store.claims()))
    planned = plan(replace(world, cluster=cluster, relay=OBSERVED, prepared=prepared))
    assert planned.relay is not None
    (folder / "request-hidraw.json").write_bytes(protocol.desired_line(planned.relay))
    (folder / "response-hidraw.json").write_bytes(protocol.observed_line(OBSERVED))
    for action in planned.actions:
        if isinstance(action, WriteStatus) and action.resource.kind == "Peripheral":
            peripheral["status"] = render(action.status)
    write_json(folder, "peripheral-cable", peripheral)
    secret = secret_manifest(BOND, NAMESPACE)
    write_json(folder, "secret-features", secret)
    write_json(folder, "backup-cable", backup.contents(Objects({}, {PAD.dashes: peripheral}, {})))


def _prepared() -> Prepared:
    parameters = decode(Parameters, {"discovery": ["hidraw"], "feedback": ["rumble"]})
    nodes = delivery([MIRROR], parameters, "gamepad", hidraw=HIDRAW).device_nodes
    annotations = record(PAD, parameters, [MIRROR], hidraw=HIDRAW)
    return Prepared(PAD.dashes, NODE, ("pad",), nodes, annotations=annotations)
