"""The load for which the memory limits of the pods are set: 16 controllers and 3,000 advertisers.

tests/contract/pods/test_memory.py creates this load in the virtual machine, and the operator's benchmark
memory.py creates it with fakes. `add_nodes` adds the load of a large cluster.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager, suppress
from dataclasses import replace

from bluetooth_operator import names
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.lease import lease_manifest
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluezclient import Address
from draplugin.kube import LEASES, SECRETS, Api, Object, Resource
from uinputrelay import AbsInfo, Snapshot

from harness.scenario.system import NAMESPACE

CONTROLLERS = 16
ADVERTISERS = 3000
WINDOW_SECONDS = 900
FOREIGN = "f0-0f-"  # the start of each address on the nodes of `add_nodes`

# The three input nodes of a DualSense (linux, drivers/hid/hid-playstation.c).
_IDS = (5, 0x054C, 0x0CE6, 0x8100)
_NAME = "DualSense Wireless Controller"
INPUT_NODES = (
    Snapshot(
        _NAME,
        *_IDS,
        types={0: (), 1: tuple(range(0x130, 0x13F)), 3: (0, 1, 2, 3, 4, 5, 16, 17), 21: (80,)},
        absinfo={
            **{code: AbsInfo(128, 0, 255) for code in range(6)},
            **{code: AbsInfo(0, -1, 1) for code in (16, 17)},
        },
    ),
    Snapshot(
        f"{_NAME} Motion Sensors",
        *_IDS,
        props=(6,),
        types={0: (), 3: tuple(range(6)), 4: (5,)},
        absinfo={code: AbsInfo(0, -32768, 32767, 16, 0, 8192) for code in range(6)},
    ),
    Snapshot(
        f"{_NAME} Touchpad",
        *_IDS,
        props=(0, 2),
        types={0: (), 1: (0x110, 0x145, 0x14A, 0x14D), 3: (0, 1, 47, 53, 54, 57)},
        absinfo={
            **{code: AbsInfo(0, 0, 1919) for code in (0, 53)},
            **{code: AbsInfo(0, 0, 1079) for code in (1, 54)},
            47: AbsInfo(0, 0, 1),
            57: AbsInfo(0, 0, 65535),
        },
    ),
)


def controller(number: int) -> Address:
    """Return the Bluetooth address of the controller with this number."""
    return Address(f"A0AB5100{number:04x}")


def _service_record() -> bytes:
    """Return an SDP record of a HID device, with the size of a real device's record.

    The bytes are valid data elements (Core Specification, Vol 3 Part B, 3.3), because bluetoothd
    needs minutes for a malformed record.
    """
    descriptor = _element(0x36, b"\x08\x22" + _element(0x26, bytes(500)))
    handle = b"\x09\x00\x00\x0a\x00\x01\x00\x01"
    service = b"\x09\x00\x01\x35\x03\x19\x11\x24"
    return _element(0x36, handle + service + b"\x09\x02\x06" + _element(0x36, descriptor))


def _element(header: int, payload: bytes) -> bytes:
    return bytes([header]) + len(payload).to_bytes(2, "big") + payload


def bond(adapter: Address, number: int) -> StoredBond:
    """Return the bond of a controller, with the files that bluetoothd writes after a pairing."""
    info = f"""[General]
Name={_NAME}
Class=0x002508
SupportedTechnologies=BR/EDR;
Trusted=true
Blocked=false
Services=00001124-0000-1000-8000-00805f9b34fb;00001200-0000-1000-8000-00805f9b34fb;

[LinkKey]
Key={number:032X}
Type=4
PINLength=0

[DeviceID]
Source=2
Vendor=1356
Product=3302
Version=256
"""
    cache = f"[General]\nName={_NAME}\n\n[ServiceRecords]\n0x00010001={_service_record().hex()}\n"
    files = {"info": info.encode(), "cache": cache.encode()}
    return StoredBond(adapter, controller(number), files, INPUT_NODES, "games")


async def store_controllers(api: Api, adapter: Address, count: int = CONTROLLERS) -> None:
    """Store the bonds of controllers in Secrets, as if they had been paired earlier."""
    for number in range(count):
        await api.apply(SECRETS, secret_manifest(bond(adapter, number), NAMESPACE))


async def open_window(api: Api, adapter: Address, namespace: str) -> None:
    """Create a PairingRequest that lists the devices in range, and approves none."""
    spec = {"adapter": adapter.dashes, "windowSeconds": WINDOW_SECONDS}
    metadata = {"name": "load", "namespace": namespace}
    await api.apply(PAIRINGREQUESTS, {"metadata": metadata, "spec": spec})


async def add_nodes(api: Api, numbers: Iterable[int]) -> None:
    """Create the objects of other nodes, each with a radio and four controllers."""
    for number in numbers:
        node = f"kiosk-{number}"
        radio = Address(f"f00f00{number:04x}00")
        await api.apply(LEASES, _lease(node, radio))
        status: Object = {"address": radio.colons, "node": node, "powered": True}
        await _create(api, ADAPTERS, {"name": radio.dashes}, status, ["Ready"])
        pads = (Address(f"f00f01{number:04x}{pad:02x}") for pad in range(4))
        await asyncio.gather(*(_add_controller(api, node, radio, pad) for pad in pads))


async def _add_controller(api: Api, node: str, radio: Address, pad: Address) -> None:
    await api.apply(SECRETS, secret_manifest(replace(bond(radio, 0), device=pad), NAMESPACE))
    metadata = {"name": pad.dashes, "labels": {names.ADAPTER_LABEL: radio.dashes}}
    status = {"address": pad.colons, "deviceName": _NAME, "adapter": radio.dashes, "node": node}
    conditions = ["Ready", "Bonded", "BondStored", "InputReady", "Connected"]
    await _create(api, PERIPHERALS, metadata, status, conditions)


async def _create(
    api: Api, resource: Resource, metadata: Object, status: Object, conditions: list[str]
) -> None:
    true_condition = {
        "status": "True",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
        "message": "x" * 50,
    }
    status = {
        **status,
        "conditions": [{"type": name, "reason": name, **true_condition} for name in conditions],
    }
    await api.apply(resource, {"metadata": metadata, "spec": {}})
    await api.apply_status(resource, {"metadata": {"name": metadata["name"]}, "status": status})


def _lease(node: str, *radios: Address) -> Object:
    lease = lease_manifest({"name": node}, radios, NAMESPACE, time.time())
    del lease["metadata"]["ownerReferences"]
    return lease


@asynccontextmanager
async def another_leader(api: Api) -> AsyncIterator[None]:
    """Hold the leader's Lease while the block runs, as a fake node that does nothing else."""

    async def renew() -> None:
        while True:
            await api.apply(LEASES, _lease(names.LEADER_LEASE))
            await asyncio.sleep(1)

    await api.apply(LEASES, _lease(names.LEADER_LEASE))
    renewing = asyncio.create_task(renew())
    try:
        yield
    finally:
        renewing.cancel()
        with suppress(asyncio.CancelledError):
            await renewing
