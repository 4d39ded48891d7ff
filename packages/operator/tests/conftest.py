"""Builders for the tests: a World with one gamepad (pad), one radio and one node."""

from __future__ import annotations

import base64
import json
import random
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from bluetooth_operator import names
from bluetooth_operator.claims.delivery import device_nodes
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import (
    PreparedController,
    prepared_controllers,
    record,
)
from bluetooth_operator.kinds.adapter import Adapter as AdapterObject
from bluetooth_operator.kinds.bond_secret import StoredBond, write_snapshots
from bluetooth_operator.kinds.json_conversion import RawObject, render
from bluetooth_operator.kinds.ledger import Ledger, PairingRecord
from bluetooth_operator.kinds.pairing_request import PairingRequest
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.world import Cluster, Uninstall, WindowState, World
from bluezclient import Adapter, Address, Availability, Device, Link, Reason, State
from bluezclient.testing import Peer
from draplugin import ClaimRef, Prepared, PreparedClaim
from draplugin.kube import Object
from uinputrelay import AbsInfo, NodeState, Observed, PeripheralState, Snapshot

from .simulation import Node, Server, connect_models
from .simulation.fleet import Fleet
from .simulation.story import Story

NOW = 1_800_000_000.0
RADIO = Address("04:4A:69:66:92:27")
PAD = Address("A0:AB:51:33:B7:12")
HID = "00001124-0000-1000-8000-00805f9b34fb"

EV_SYN, EV_KEY, EV_REL, EV_ABS = 0, 1, 2, 3
BTN_SOUTH = 0x130

# The pad's own node as hid-playstation makes it, cut down to what gives it its class.
PAD_NODE = Snapshot(
    name="DualSense Wireless Controller",
    bus=5,
    vendor=0x054C,
    product=0x0CE6,
    version=0x8100,
    types={EV_SYN: (), EV_KEY: (BTN_SOUTH, BTN_SOUTH + 1), EV_ABS: (0, 1, 3, 4)},
    absinfo={code: AbsInfo(128, 0, 255, 0, 0, 0) for code in (0, 1, 3, 4)},
)
REMOTE_NODE = Snapshot(
    name="Air Remote",
    bus=5,
    vendor=0x045E,
    product=1,
    version=1,
    types={EV_SYN: (), EV_KEY: (28, 103, 0x110), EV_REL: (0, 1)},
)
INFO = b"[General]\nName=DualSense Wireless Controller\nClass=0x002508\nServices=" + HID.encode()


def first_is_quick(values: Iterable[object]) -> list[object]:
    """Return values for `parametrize`. The first runs in `./dev test`, and the others in CI."""
    first, *others = values
    return [first, *(pytest.param(value, marks=pytest.mark.ci) for value in others)]


def pad(**changes: Any) -> Device:
    """The pad as bluetoothd shows it: bonded, trusted, connected, except for `changes`."""
    facts: dict[str, Any] = {
        "path": "/org/bluez/hci0/dev_A0_AB_51_33_B7_12",
        "adapter": "/org/bluez/hci0",
        "adapter_address": RADIO,
        "address": PAD,
        "name": "DualSense Wireless Controller",
        "alias": "DualSense Wireless Controller",
        "class_of_device": 0x2508,
        "icon": "input-gaming",
        "uuids": frozenset({HID}),
        "paired": True,
        "bonded": True,
        "trusted": True,
        "connected": True,
    }
    return Device(**{**facts, **changes})


def radio(**changes: Any) -> Adapter:
    facts: dict[str, Any] = {"path": "/org/bluez/hci0", "address": RADIO, "powered": True}
    return Adapter(**{**facts, **changes})


THE_RADIO = radio()


def mirror(snapshot: Snapshot = PAD_NODE, number: int = 7, **changes: Any) -> NodeState:
    facts: dict[str, Any] = {
        "path": f"/dev/input/event{number}",
        "major": 13,
        "minor": 64 + number,
        "connected": True,
    }
    return NodeState(snapshot, **{**facts, **changes})


def observed(*nodes: NodeState, address: Address = PAD) -> Observed:
    return Observed((PeripheralState(address.colons, nodes),))


def stored(
    *snapshots: Snapshot, files: Mapping[str, bytes] | None = None, **changes: Any
) -> StoredBond:
    """The pad's bond, made for the request called `pad`."""
    facts = {"namespace": "games", "request": "uid-pad", **changes}
    return StoredBond(RADIO, PAD, files or {"info": INFO}, snapshots, **facts)


def prepared_claim(
    uid: str = "c1", parameters: Parameters | None = None, nodes: Sequence[NodeState] = ()
) -> PreparedClaim:
    """A prepared claim on the pad, as its CDI file records it."""
    device = Prepared(
        device=PAD.dashes,
        pool="node-1",
        device_nodes=device_nodes(nodes),
        annotations=record(PAD, parameters or Parameters(), nodes),
    )
    return PreparedClaim(ClaimRef("games", f"claim-{uid}", uid), (device,))


def claim(
    uid: str = "c1", parameters: Parameters | None = None, nodes: Sequence[NodeState] = ()
) -> PreparedController:
    """The pad in a prepared claim."""
    (controller,) = prepared_controllers([prepared_claim(uid, parameters, nodes)])
    return controller


def adapter_object(**status: Any) -> Object:
    metadata: dict[str, Any] = {
        "name": RADIO.dashes,
        "generation": 1,
        "finalizers": [names.ADAPTER_FINALIZER],
        "annotations": dict(names.KEEP_ANNOTATIONS),
    }
    return {"metadata": metadata, "spec": {}, "status": {"node": "node-1", **status}}


def peripheral_object(deleting: bool = False, **spec: Any) -> Object:
    metadata: dict[str, Any] = {
        "name": PAD.dashes,
        "uid": "uid-peripheral",
        "generation": 1,
        "labels": {names.ADAPTER_LABEL: RADIO.dashes},
        "finalizers": [names.PERIPHERAL_FINALIZER],
        "annotations": dict(names.KEEP_ANNOTATIONS),
    }
    if deleting:
        metadata["deletionTimestamp"] = "2027-01-15T08:00:00Z"
    return {"metadata": metadata, "spec": {"trusted": True, **spec}}


def paired_peripheral() -> Object:
    """The pad's Peripheral once its status shows the pairing."""
    return peripheral_object() | {"status": {"pairedAt": "2027-01-15T08:00:00Z"}}


def request_object(
    device: str = "",
    adapter: str = RADIO.dashes,
    name: str = "pad",
    namespace: str = "games",
    **status: Any,
) -> Object:
    return {
        "metadata": {
            "name": name,
            "namespace": namespace,
            "uid": f"uid-{name}",
            "generation": 1,
            "creationTimestamp": "2027-01-15T07:59:00Z",
        },
        "spec": {
            "adapter": adapter,
            "device": device,
            "windowSeconds": 180,
            "ttlSecondsAfterFinished": 60,
        },
        **({"status": status} if status else {}),
    }


def recorded_approval(at: str = "2027-01-15T07:59:30Z") -> list[Object]:
    """The conditions of a request whose approval is recorded."""
    return [{"type": "Pairing", "status": "True", "reason": "Pairing", "lastTransitionTime": at}]


def cluster(
    *,
    adapters: Sequence[Object] | None = None,
    peripherals: Sequence[Object] | None = None,
    requests: Sequence[Object] = (),
    bonds: Sequence[StoredBond] = (),
) -> Cluster:
    """The objects of the API server; by default an Adapter for the radio and a Peripheral for the pad."""
    raw_adapters = [adapter_object()] if adapters is None else adapters
    raw_peripherals = [peripheral_object()] if peripherals is None else peripherals
    parsed_adapters = [AdapterObject.parse(RawObject(raw)) for raw in raw_adapters]
    parsed_peripherals = [Peripheral.parse(RawObject(raw)) for raw in raw_peripherals]
    return Cluster(
        adapters={adapter.address: adapter for adapter in parsed_adapters},
        peripherals={peripheral.address: peripheral for peripheral in parsed_peripherals},
        requests=tuple(PairingRequest.parse(RawObject(raw)) for raw in requests),
        bonds={bond.device: bond for bond in bonds},
    )


def with_status(known: Cluster, status: Any) -> Cluster:
    """The same objects, after this status was written to the one that it belongs to."""
    changed: dict[str, Any]
    for name in ("adapters", "peripherals"):
        objects = getattr(known, name)
        owner = next((key for key in objects if key.colons == status.address), None)
        if owner is not None and type(objects[owner].status) is type(status):
            changed = {name: {owner: replace(objects[owner], status=status)}}
            return replace(known, **changed)
    raise AssertionError(f"no object has this status: {status}")


def as_json(value: Any) -> Any:
    """A status as the API server sends it back."""
    return json.loads(json.dumps(render(value)))


class Build:
    """The builders and the fixed names of this file."""

    now = NOW
    radio_address = RADIO
    pad_address = PAD
    pad_node = PAD_NODE
    remote_node = REMOTE_NODE
    info = INFO
    pad = staticmethod(pad)
    radio = staticmethod(radio)
    mirror = staticmethod(mirror)
    observed = staticmethod(observed)
    stored = staticmethod(stored)
    claim = staticmethod(claim)
    prepared_claim = staticmethod(prepared_claim)
    adapter_object = staticmethod(adapter_object)
    peripheral_object = staticmethod(peripheral_object)
    paired_peripheral = staticmethod(paired_peripheral)
    request_object = staticmethod(request_object)
    recorded_approval = staticmethod(recorded_approval)
    cluster = staticmethod(cluster)
    with_status = staticmethod(with_status)
    as_json = staticmethod(as_json)

    def world(
        self,
        *,
        device: Device | None = None,
        adapter: Adapter | None = THE_RADIO,
        reason: Reason | None = None,
        since: float = NOW - 60,
        available: bool = True,
        has_paired: bool = False,
        **changes: Any,
    ) -> World:
        """A World on node-1 with one radio; it has the pad if `device` is given.

        bluetoothd was given each stored bond. If the window of the request called `pad` shows a
        pairing, or with `has_paired`, that request has a ticket.
        """
        key = (RADIO, PAD)
        links = {} if reason is None else {key: Link(connected=False, reason=reason, since=since)}
        state = State(
            availability=Availability.AVAILABLE if available else Availability.NOT_RUNNING,
            detail="" if available else "bluetoothd is not on the bus",
            adapters={adapter.path: adapter} if adapter and available else {},
            devices={device.path: device} if device and available else {},
            links=links,
        )
        facts: dict[str, Any] = {
            "cluster": cluster(),
            "relay": observed(mirror()),
            "uninstall": Uninstall(checked=frozenset({"uid-peripheral"})),
        }
        known, windows = changes.get("cluster") or facts["cluster"], changes.get("windows", {})
        facts["ledger"] = Ledger().with_restored(known.bonds.values())
        made = [w.bonding or w.paired for w in windows.values() if w.bonding or w.paired]
        is_saved = any(bond.request == "uid-pad" for bond in known.bonds.values())
        if (made or has_paired) and adapter and not is_saved:
            pairing_record = PairingRecord("uid-pad", "games", 7, had_secret=bool(known.bonds))
            facts["ledger"] = facts["ledger"].with_pairing_record(
                (adapter.address, [*made, PAD][0]), pairing_record
            )
        return World(
            now=NOW,
            node="node-1",
            namespace="bluetooth-system",
            bluez=state,
            **{**facts, **changes},
        )

    def at(self, world: World, now: float) -> World:
        """The same World at another time."""
        return replace(world, now=now)

    def secret(self, *snapshots: Snapshot, **data: bytes) -> Object:
        """The bond Secret as the API server holds it."""
        content = {"info": INFO, **data}
        if snapshots:
            content[names.NODES_KEY] = write_snapshots(snapshots)
        return {
            "metadata": {
                "name": f"bluetooth-bond-{PAD.dashes}",
                "labels": {names.ADAPTER_LABEL: RADIO.dashes},
                "resourceVersion": "5",
            },
            "type": names.SECRET_TYPE,
            "data": {key: base64.b64encode(value).decode() for key, value in content.items()},
        }

    def window(self, **state: Any) -> dict[str, WindowState]:
        """One running window, that of the request called `pad`."""
        return {"uid-pad": WindowState(**state)}


@pytest.fixture
def build() -> Build:
    """The builders."""
    return Build()


@pytest.fixture
def longest_waits(monkeypatch):
    """Each back-off chooses the longest of its random waits."""
    monkeypatch.setattr(random.Random, "uniform", lambda _, shortest, longest: longest)


@pytest.fixture
def models(monkeypatch: pytest.MonkeyPatch) -> None:
    """Operators reach the models of the simulation."""
    connect_models(monkeypatch)


@pytest.fixture
async def node(models: None, tmp_path: Path) -> AsyncIterator[Node]:
    """A node with a radio, and two controllers that are in pairing mode."""
    node = await Node.create("node-1", Server(), tmp_path)
    node.bluetoothd.plug_in(RADIO)
    node.bluetoothd.peers += [Peer(Address("A0:AB:51:33:B7:13")), Peer(PAD)]
    yield node
    await node.kill()
    await node.stop_bluetoothd()


@pytest.fixture
async def story(models, tmp_path):
    """Each test calls it, because a fixture runs on the real clock."""
    stories = []

    async def begin() -> Story:
        stories.append(Story(await Fleet.start(tmp_path, 3)))
        await stories[0].fleet.pair(stories[0].radio, stories[0].pad)
        return stories[0]

    yield begin
    for made in stories:
        await made.fleet.stop()
