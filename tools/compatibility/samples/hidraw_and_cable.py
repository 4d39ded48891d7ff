"""Samples of a DualSense on its USB cable, whose claim has a filtered hidraw device."""

from __future__ import annotations

import os
import socket
import struct
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

from bluetooth_operator import names
from bluetooth_operator.claims.delivery import delivery
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import prepared_controllers, record
from bluetooth_operator.kinds.bond_secret import secret_manifest
from bluetooth_operator.kinds.json_conversion import RawObject, render
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.plan.actions import WriteStatus
from bluetooth_operator.plan.plan import plan
from draplugin import Prepared, cdi
from draplugin.parameters import decode
from kubectl_bluetooth.cluster.stored_keys import Objects
from kubectl_bluetooth.commands.keys import backup
from uinputrelay import HidrawState, PeripheralState
from uinputrelay import _protocol as protocol
from uinputrelay._engine import hidraw
from uinputrelay._handover.store import DescriptorStore
from uinputrelay._hidraw import device, report_filter
from uinputrelay._hidraw import requests as _requests
from uinputrelay._hidraw.mirror import HidrawMirror

from ..values import CLAIM, NAMESPACE, NODE, NOW, PAD, api_objects
from . import gamepad
from .files import write_json

SNAPSHOT = replace(gamepad.SNAPSHOT, vendor=0x054C, product=0x0CE6, features={5: b"\x05\xab\xcd"})
MIRROR = replace(gamepad.MIRROR, snapshot=SNAPSHOT)
BOND = replace(gamepad.BOND, snapshots=(SNAPSHOT,))
HIDRAW = HidrawState("/dev/hidraw32", 241, 32, "boot/hid7", reserved=True)
_STATE = PeripheralState(PAD.colons, (MIRROR,), on_usb=True, on_cable=True, hidraw=HIDRAW)
OBSERVED = replace(gamepad.OBSERVED, peripherals=(_STATE,))
# A game has set the motors, the right trigger and the light bar. The rows are the flags, the motors,
# the right trigger, the left trigger and the lights.
EFFECTS = bytes.fromhex(
    "07 04"
    "40 c0 00 00 00 00 00 00"
    "25 01 02 03 04 05 06 07 08 09 0a"
    "00 00 00 00 00 00 00 00 00 00 00"
    "00 00 00 00 00 00 00 00 00 00 00 00 ff 80 10"
)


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
    with mock.patch("time.gmtime", return_value=time.gmtime(NOW)):
        saved = backup.contents(Objects({}, {PAD.dashes: peripheral}, {}))
    write_json(folder, "backup-cable", saved)
    write_json(folder, "handover-hidraw", dict(_handover()))


def _prepared() -> Prepared:
    parameters = decode(Parameters, {"discovery": ["hidraw"], "feedback": ["rumble"]})
    nodes = delivery([MIRROR], parameters, "gamepad", hidraw=HIDRAW).device_nodes
    annotations = record(PAD, parameters, [MIRROR], hidraw=HIDRAW)
    return Prepared(PAD.dashes, NODE, ("pad",), nodes, annotations=annotations)


def hidraw_devices(store: DescriptorStore) -> hidraw.HidrawDevices:
    """Return the hidraw devices of a relay that has no gamepad and reads no kernel log."""
    with mock.patch.object(hidraw, "KernelLog", return_value=SimpleNamespace(fd=None)):
        return hidraw.HidrawDevices("relay", {}, store, mock.Mock(), mock.Mock())


def _handover() -> Iterator[tuple[str, dict[str, str]]]:
    """Yield each handover packet for an open hidraw device, with its file's content in hex."""
    node: Any = SimpleNamespace(snapshot=SNAPSHOT)
    parent, child = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with parent, child:
        devices = hidraw_devices(DescriptorStore(child))
        # The records do not depend on a kernel, so the device and the log are only descriptors.
        devices._kernel_log.fd = os.open(os.devnull, os.O_RDONLY)
        created = os.eventfd(0), replace(HIDRAW, reserved=False)
        with (
            mock.patch.object(device, "create", return_value=created),
            mock.patch.object(HidrawMirror, "_run"),
            mock.patch.object(_requests.Requests, "_run"),
        ):
            error = devices._create(PAD.colons, node, set())
        assert not error
        requests = devices._served[PAD.colons].mirror._requests
        report = report_filter.output_report(report_filter.DUALSENSE, EFFECTS, on_usb=False)
        for kind in (_requests._OPEN, _requests._OUTPUT):
            # struct uhid_output_req of include/uapi/linux/uhid.h, after the type of the event.
            requests._handle(struct.pack("<I4096sH", kind, report, len(report)))
        devices.close()
        child.close()
        while (received := socket.recv_fds(parent, 1 << 16, 1))[0]:
            packet = received[0].decode()
            (fd,) = received[1]
            size = os.fstat(fd).st_size
            content = os.pread(fd, size, 0) if size else b""
            os.close(fd)
            yield packet.split()[0], {"packet": packet, "hex": content.hex()}
