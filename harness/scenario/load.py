"""The load for which the memory limits of the pods are set: 16 controllers and 3,000 advertisers.

tests/contract/test_memory.py has this load in the virtual machine; the operator's benchmark
memory.py has it with fakes.
"""

from __future__ import annotations

from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from bluezclient import Address
from draplugin.kube import SECRETS, Api
from uinputrelay import AbsInfo, Snapshot

from harness.scenario.system import NAMESPACE

CONTROLLERS = 16
ADVERTISERS = 3000
WINDOW_SECONDS = 900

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
    """Return the address of one of the controllers."""
    return Address(f"A0AB5100{number:04x}")


def _service_record() -> bytes:
    """Return an SDP record of a HID device, as large as that of a real one.

    The bytes are data elements (Core Specification, Vol 3 Part B, 3.3). bluetoothd needs minutes for a
    record that is malformed.
    """
    descriptor = _element(0x36, b"\x08\x22" + _element(0x26, bytes(500)))
    handle, service = b"\x09\x00\x00\x0a\x00\x01\x00\x01", b"\x09\x00\x01\x35\x03\x19\x11\x24"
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
