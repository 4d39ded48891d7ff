"""Samples of a node with a claimed gamepad: its bond, objects, CDI files and messages."""

from __future__ import annotations

import json
import os
import socket
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryFile
from types import SimpleNamespace
from typing import Any, cast
from unittest import mock

from bluetooth_operator import names
from bluetooth_operator.bonds.encryption import Keyring
from bluetooth_operator.bonds.ledger_file import LedgerFile
from bluetooth_operator.claims.delivery import device_nodes
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import prepared_controllers, record
from bluetooth_operator.kinds.adapter import Adapter
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.json_conversion import RawObject, render
from bluetooth_operator.kinds.lease import lease_manifest
from bluetooth_operator.kinds.ledger import Ledger, PairingRecord, digests
from bluetooth_operator.kinds.pairing_request import PairingRequest
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.plan.actions import WriteStatus
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import Cluster, WindowState, World
from draplugin import Prepared, PreparedClaim, cdi
from draplugin.parameters import decode
from uinputrelay import DesiredState, NodeState, Observed, PeripheralState
from uinputrelay import _protocol as protocol
from uinputrelay._engine import kept
from uinputrelay._handover.store import DescriptorStore
from uinputrelay._inputs.addresses import HidDevices
from uinputrelay._model import MirrorId

from .. import values
from ..values import PAD, RADIO
from .files import write_json

SNAPSHOT = replace(values.GAMEPAD, rests={0: 128})
MIRROR = NodeState(
    *(SNAPSHOT, "/dev/input/event9", 13, 73),
    connected=True,
    events=12,
    losses=1,
    input_path="/dev/input/event4",
    reads=5,
    device="boot/input31",
)
BOND = StoredBond(RADIO, PAD, values.FILES, (SNAPSHOT,), values.CLAIM.namespace, "request-uid")
OBSERVED = Observed((PeripheralState(PAD.colons, (MIRROR,)),), (74,), "0123456789abcdef")


def _prepared() -> Prepared:
    annotations = record(PAD, decode(Parameters, values.PARAMETERS), [MIRROR])
    return Prepared(
        PAD.dashes, values.NODE, ("pad",), device_nodes([MIRROR]), annotations=annotations
    )


def world() -> World:
    """Return the `World` of a node with a claimed gamepad, and a keyboard that needs a passkey."""
    raws = values.api_objects()
    raws["PairingRequest"]["status"] = {"phase": "Open", "windowClosesAt": "2026-09-21T14:18:20Z"}
    objects = {kind: RawObject(raw) for kind, raw in raws.items()}
    cluster = Cluster(
        {RADIO: Adapter.parse(objects["Adapter"])},
        {PAD: Peripheral.parse(objects["Peripheral"])},
        (PairingRequest.parse(objects["PairingRequest"]),),
        {PAD: BOND},
    )
    return World(
        now=values.NOW,
        node=values.NODE,
        namespace=values.NAMESPACE,
        bluez=values.BLUEZ,
        relay=OBSERVED,
        cluster=cluster,
        ledger=Ledger().with_restored([BOND]),
        prepared=tuple(prepared_controllers([PreparedClaim(values.CLAIM, (_prepared(),))])),
        windows={"u": WindowState(approved=values.KEYBOARD, prompt=values.PASSKEY)},
        operators={values.NODE: frozenset({RADIO})},
    )


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    planned = plan(world())
    assert planned.relay is not None
    (folder / "keys").write_text(values.KEY_FILE)
    secret = secret_manifest(BOND, values.NAMESPACE)
    documents = {
        "secret": secret,
        "secret-encrypted": Keyring.read(folder / "keys").encrypt(BOND, secret),
        "lease": lease_manifest(values.NODE_REFERENCE, [RADIO], values.NAMESPACE, values.NOW),
        "handover": dict(_handover(planned.relay)),
    }
    for action in planned.actions:
        if isinstance(action, WriteStatus):
            kind = action.resource.kind
            documents[kind.lower()] = {
                **values.api_objects()[kind],
                "status": render(action.status),
            }
    for name, document in documents.items():
        write_json(folder, name, document)
    (folder / "snapshot.json").write_text(SNAPSHOT.to_json() + "\n")
    (folder / "capabilities.json").write_text(SNAPSHOT.capabilities.to_json() + "\n")
    (folder / "request.json").write_bytes(protocol.desired_line(planned.relay))
    (folder / "response.json").write_bytes(protocol.observed_line(OBSERVED))
    store = cdi.Store(folder / "cdi", names.CDI_KIND)
    for claim in (values.CLAIM, values.ENDING_CLAIM):
        store.write(claim, [_prepared()])
    store.begin_unprepare(values.ENDING_CLAIM.uid)
    pairing_record = PairingRecord(
        "u", values.NAMESPACE, 7, had_secret=True, before={PAD: digests(BOND.files)}
    )
    LedgerFile(folder).write(world().ledger.with_pairing_record((RADIO, PAD), pairing_record))
    _write_hid_record(folder / "hid-devices.json")


def _handover(desired: DesiredState) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield each packet that the relay sends to its parent, with its descriptor's content."""
    mirror_id = MirrorId(PAD.colons, SNAPSHOT.fingerprint)
    parent, child = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with parent, child, TemporaryFile() as device:
        store = DescriptorStore(child)
        # The records do not depend on a kernel, so the devices are empty files.
        mirror: Any = SimpleNamespace(device=MIRROR.device, owner=device.fileno(), minor=74)
        source = SimpleNamespace(fd=device.fileno(), is_exclusive=True)
        node: Any = SimpleNamespace(sysfs_path="/sys/devices/input8/event4", path="", identity=None)
        kept.keep_desired(store, desired)
        kept.KeptMirrors(store, "relay").keep(mirror, mirror_id, 1, SNAPSHOT)
        kept.KeptMirrors(store, "relay").keep_placeholder(mirror)
        with mock.patch.object(kept, "Source", return_value=source):
            kept.KeptInputs(store).open(node, mirror_id, SNAPSHOT)
        for kind in ("desired", "mirror", "placeholder", "input"):
            packet, (fd,), _, _ = socket.recv_fds(parent, 1 << 16, 1)
            yield kind, {"packet": packet.decode(), "content": os.pread(fd, 1 << 16, 0).decode()}
            os.close(fd)


def _write_hid_record(path: Path) -> None:
    event = {
        "ACTION": "add",
        "DEVPATH": "/devices",
        "HID_UNIQ": PAD.colons,
        "HID_PHYS": RADIO.colons,
    }
    devices = HidDevices(path)
    devices.handle(event)
    devices.close()
    content = cast("dict[str, object]", json.loads(path.read_text()))
    path.write_text(json.dumps({**content, "boot_id": "BOOT"}) + "\n")
