"""Advertisements of strangers, of which anyone in range can send a thousand a second."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

import pytest
from bluezclient import Address, Client, SeenDevice
from bluezclient._connection.layered_map import MAX_CHANGES
from bluezclient._pairing.seen_devices import most_relevant
from bluezclient._properties import DEVICE, OBJECT_MANAGER, PROPERTIES
from bluezclient.testing import FakeBluez
from dbus_fast import Message, Variant

from .conftest import ADAPTER, PAD

pytestmark = pytest.mark.looptime

UNPAIRED = {"Paired": False, "Bonded": False, "Trusted": False}
STRANGER = {**UNPAIRED, "Name": "TV", "RSSI": -60}


def stranger(number: int) -> Address:
    return Address(f"02{number:010x}")


def known_device_is_heard(number: int) -> Message:
    """bluetoothd reports the signal strength of a device that it already knows."""
    path = f"/org/bluez/hci0/{stranger(number).path_segment}"
    body = [DEVICE, {"RSSI": Variant("n", -40)}, []]
    return Message.new_signal(path, PROPERTIES, "PropertiesChanged", "sa{sv}as", body)


def new_device_is_heard(number: int) -> Message:
    """bluetoothd adds a device; an attacker can use a new address for each advertisement."""
    address = stranger(1_000_000 + number)
    properties = {
        "Address": Variant("s", address.colons),
        "Adapter": Variant("o", "/org/bluez/hci0"),
        "RSSI": Variant("n", -60),
    }
    body = [f"/org/bluez/hci0/{address.path_segment}", {DEVICE: properties}]
    return Message.new_signal("/", OBJECT_MANAGER, "InterfacesAdded", "oa{sa{sv}}", body)


def count_instructions(client: Client, messages: list[Message]) -> int:
    """Return how many bytecode instructions the client executes to handle these messages.

    Unlike the time that it takes, this does not depend on the machine and its load.
    """
    count = 0

    def trace(frame: FrameType, event: str, _: Any) -> Any:
        nonlocal count
        frame.f_trace_opcodes, frame.f_trace_lines = True, False
        count += event == "opcode"
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        for message in messages:
            client._receive(message)
    finally:
        sys.settrace(before)
    return count


@pytest.mark.parametrize("advertisement", [known_device_is_heard, new_device_is_heard])
@pytest.mark.ci
async def test_an_advertisement_costs_the_same_however_many_devices_are_known(
    client: Client, fake_bluez: FakeBluez, hci0: str, advertisement: Callable[[int], Message]
) -> None:
    """During a pairing, while an application also follows the state."""
    costs = []
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        client.subscribe(lambda _: None)
        for known in (range(200), range(200, 2000)):
            for number in known:
                fake_bluez.add_device(hci0, stranger(number), **STRANGER)
            await asyncio.sleep(0.1)
            messages = [advertisement(number) for number in known[:MAX_CHANGES]]
            for message in messages:
                message.sender = client.owner or ""
            costs.append(count_instructions(client, messages))
        pairing.cancel()
    few, many = costs
    assert many == pytest.approx(few, rel=0.05)


# -- which devices a pairing window lists ----------------------------------------------------------


def seen(name: str, kind: str, rssi: int | None) -> SeenDevice:
    return SeenDevice(PAD, name, kind, rssi, 0.0)


@pytest.mark.parametrize(
    ("heard", "listed"),
    [
        pytest.param([], [], id="none"),
        pytest.param(
            [seen("TV", "video-monitor", -30), seen("pad", "gamepad", -80)],
            ["pad", "TV"],
            id="an input device comes before a stronger signal",
        ),
        pytest.param(
            [seen("far", "gamepad", -80), seen("near", "keyboard", -40)],
            ["near", "far"],
            id="the strongest signal first",
        ),
        pytest.param(
            [seen("left", "gamepad", None), seen("far", "gamepad", -90)],
            ["far", "left"],
            id="a device without a known signal strength last",
        ),
        pytest.param(
            [seen("earlier", "gamepad", -50), seen("later", "remote-control", -50)],
            ["later", "earlier"],
            id="of two equal devices, the one that was heard last",
        ),
        pytest.param(
            [seen(f"TV {number}", "", -30) for number in range(16)] + [seen("pad", "hid", -90)],
            ["pad", "TV 15", "TV 14"],
            id="sixteen strangers do not hide the gamepad",
        ),
        pytest.param(
            [seen("chosen", "", None), *(seen(f"{n}", "gamepad", -30) for n in range(16))],
            ["chosen", "15", "14"],
            id="the device to pair is always listed",
        ),
    ],
)
def test_the_most_relevant_devices_are_listed(heard: list[SeenDevice], listed: list[str]) -> None:
    chosen = next((device for device in heard if device.name == "chosen"), None)
    assert [device.name for device in most_relevant(heard, chosen, limit=3)] == listed


async def test_a_window_lists_at_most_64_devices_and_always_the_one_to_pair(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD, Name="speaker", Class=0x240404, RSSI=-90, **UNPAIRED)
    gamepad = {**UNPAIRED, "Name": "gamepad", "Class": 0x002508, "RSSI": -30}
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        for number in range(1000):
            fake_bluez.add_device(hci0, stranger(number), **gamepad)
        await asyncio.sleep(0.1)
        assert [device.name for device in window.seen] == ["speaker", *["gamepad"] * 63]
        pairing.cancel()
