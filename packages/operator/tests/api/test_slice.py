"""The ResourceSlice on a real API server: attributes from the Assigned Numbers, and claimed devices.

The values are part of the interface: selectors of users contain them.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.api.slice_publication import QUIET
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluezclient import Address
from draplugin.kube import RESOURCESLICES, SECRETS, Object

from .conftest import NODE, PAD, RADIO, System
from .test_operator import HCI0, pair, prepare, reason, taints, taints_of

pytestmark = [pytest.mark.api, pytest.mark.quick]

SLICE = f"{NODE}-{names.DRIVER}"
BUS = f"{RADIO.dashes}-media"

# Major class -> its number and its minor classes from 1 on.
MINOR_CLASSES = {
    "computer": (1, "desktop server laptop handheld palm wearable tablet"),
    "phone": (2, "cellular cordless smartphone wired-modem isdn"),
    "wearable": (7, "wristwatch pager jacket helmet glasses"),
    "toy": (8, "robot vehicle doll controller game"),
    "health": (
        9,
        (
            "blood-pressure thermometer weighing-scale glucose pulse-oximeter heart-rate"
            " health-data-display"
        ),
    ),
}
# Minor class -> its number.
AUDIO_VIDEO = {
    "wearable-headset": 0x01,
    "hands-free": 0x02,
    "microphone": 0x04,
    "loudspeaker": 0x05,
    "headphones": 0x06,
    "portable-audio": 0x07,
    "car-audio": 0x08,
    "set-top-box": 0x09,
    "hifi-audio": 0x0A,
    "video-monitor": 0x0E,
    "video-display-loudspeaker": 0x0F,
    "gaming": 0x12,
}
PERIPHERAL = {
    "joystick": 0x01,
    "gamepad": 0x02,
    "remote-control": 0x03,
    "sensing-device": 0x04,
    "digitizer-tablet": 0x05,
    "card-reader": 0x06,
    "digital-pen": 0x07,
    "keyboard": 0x10,
    "pointing-device": 0x20,
    "keyboard-pointing": 0x30,
}
ONLY_MAJOR = {
    "miscellaneous": 0x00,
    "lan-access-point": 0x03,
    "imaging": 0x06,
    "uncategorized": 0x1F,
}
SERVICE_BITS = {
    "servicePositioning": 16,
    "serviceNetworking": 17,
    "serviceRendering": 18,
    "serviceCapturing": 19,
    "serviceObjectTransfer": 20,
    "serviceAudio": 21,
    "serviceTelephony": 22,
    "serviceInformation": 23,
}
PROFILES = {
    "audioSink": "110b",
    "audioSource": "110a",
    "avrcpTarget": "110c",
    "avrcpController": "110f",
    "handsfree": "111e",
    "headset": "1108",
    "input": "1124",
    "battery": "180f",
    "serialPort": "1101",
}

Attributes = Mapping[str, object]


def class_of_device(major: int, minor: int) -> int:
    return major << 8 | minor << 2


def classes() -> Iterator[tuple[int, Attributes]]:
    """Every class of device with a name, and its attributes."""
    for major, (number, words) in MINOR_CLASSES.items():
        for minor, word in enumerate(words.split(), 1):
            yield class_of_device(number, minor), {"majorClass": major, "minorClass": word}
    for word, minor in AUDIO_VIDEO.items():
        yield class_of_device(4, minor), {"majorClass": "audio-video", "minorClass": word}
    for word, minor in PERIPHERAL.items():
        yield class_of_device(5, minor), {"majorClass": "peripheral", "minorClass": word}
    for major, number in ONLY_MAJOR.items():
        yield class_of_device(number, 1), {"majorClass": major}


def expected_attributes() -> Mapping[Address, tuple[str, Attributes]]:
    """By address: the lines of the `info` file that bluetoothd writes, and the attributes of the device.

    A name is cut to 64 bytes. Bits 13 and 14, unassigned classes and other services have no attribute.
    """
    services = ";".join(f"0000{uuid}-0000-1000-8000-00805f9b34fb" for uuid in PROFILES.values())
    bits = sum(1 << bit for bit in SERVICE_BITS.values())
    rows = [
        (f"Class={value:#08x}", {"classOfDevice": value, **words}) for value, words in classes()
    ]
    rows += [
        (
            f"Class={bits | 0x1E00:#08x}",
            {"classOfDevice": bits | 0x1E00, **dict.fromkeys(SERVICE_BITS, True)},
        ),
        ("Class=0x007e00", {"classOfDevice": 0x7E00}),
        (f"Services={services};", dict.fromkeys(PROFILES, True)),
        ("Services=00001812-0000-1000-8000-00805f9b34fb;", {"input": True}),
        ("Services=0000fff0-0000-1000-8000-00805f9b34fb;", {}),
        (f"Name={'é' * 40}", {"name": "é" * 32}),
    ]
    return {Address(f"A0AB5100{number:04X}"): row for number, row in enumerate(rows)}


def own_attributes(device: Object) -> Attributes:
    """The attributes from the bond. The fake relay adds those of a DualSense, bluetoothd an icon."""
    of_dualsense = ("inputKind", "commonLayout", "joystick", "lights", "hidraw")
    others = ("address", "connected", "addressType", "icon", *of_dualsense)
    return {
        name: next(iter(value.values()))
        for name, value in device["attributes"].items()
        if name not in others
    }


async def test_names_and_flags_are_unpacked_from_the_class_of_device_and_the_services(
    system: System,
) -> None:
    rows = expected_attributes()
    for address, (line, _) in rows.items():
        info = f"[General]\n{line}\n\n[LinkKey]\nKey={'1' * 32}\nType=4\n"
        bond = StoredBond(RADIO, address, {"info": info.encode()})
        await system.api.apply(SECRETS, secret_manifest(bond, system.config.namespace))
    system.start()
    found = await system.wait_for(
        RESOURCESLICES, SLICE, lambda it: len(it["spec"].get("devices", [])) == len(rows) + 1
    )
    published = {
        device["name"]: own_attributes(device)
        for device in found["spec"]["devices"]
        if device["name"] != BUS
    }
    assert published == {address.dashes: dict(words) for address, (_, words) in rows.items()}
    # The slice is first. A Peripheral that is created during the cleanup would reach the next test.
    for address in rows:
        await system.wait_for(PERIPHERALS, address.dashes, lambda _: True)


async def test_a_blocked_controller_is_never_offered_without_a_taint(system: System) -> None:
    """A restarted operator does not know yet whether the API server stores taints."""

    def pad_in(found: Object) -> Object:
        return next(device for device in found["spec"]["devices"] if device["name"] == PAD.dashes)

    def is_settled(found: Object) -> bool:
        pad = pad_in(found)
        is_offered = "input" in pad["attributes"]
        return "unavailable" in pad["attributes"] and is_offered == ("taints" in pad)

    system.start()
    await pair(system)
    await system.api.patch(PERIPHERALS, PAD.dashes, {"spec": {"trusted": False}})
    await system.wait_for(RESOURCESLICES, SLICE, is_settled)
    await system.stop()
    await system.api.delete(RESOURCESLICES, SLICE)
    system.start()
    first = await system.wait_for(
        RESOURCESLICES, SLICE, lambda it: taints_of(it, PAD.dashes) is not None
    )
    assert "input" not in pad_in(first)["attributes"] or "taints" in pad_in(first)
    await system.wait_for(RESOURCESLICES, SLICE, is_settled)


@pytest.mark.newer_kubernetes("device taints")
async def test_a_media_bus_stays_in_the_slice_until_its_claim_is_released(system: System) -> None:
    """The operator forgets an unplugged radio when its Adapter is deleted."""
    system.start()
    await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: reason(it, "Ready") == "Powered")
    before = await system.wait_for(RESOURCESLICES, SLICE, lambda _: True)
    claim = await prepare(system, BUS)
    system.bluez.unplug(HCI0)
    await system.wait_for(
        RESOURCESLICES, SLICE, lambda it: taints_of(it, BUS) == [f"{names.DRIVER}/disconnected"]
    )
    await system.api.delete(ADAPTERS, RADIO.dashes)
    await system.gone(ADAPTERS, RADIO.dashes)
    await asyncio.sleep(2 * QUIET)  # by then the operator would have deleted the slice
    after = await system.api.get(RESOURCESLICES, SLICE)
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    await system.kubelet.unprepare(names.DRIVER, claim)
    await system.gone(RESOURCESLICES, SLICE)


@pytest.mark.newer_kubernetes("device taints")
async def test_a_controller_whose_radio_moved_stays_in_the_slice_until_its_claim_is_released(
    system: System,
) -> None:
    system.start()
    await pair(system)
    claim = await prepare(system)
    system.bluez.unplug(HCI0)
    adapter = (ADAPTERS, RADIO.dashes)
    await system.wait_for(*adapter, lambda it: reason(it, "Ready") == "AdapterRemoved")
    # The operator of another node writes this when the radio is plugged in there.
    await system.api.patch(*adapter, {"status": {"node": "other"}}, subresource="status")
    await taints(system, "disconnected", "no-input-node", "node-moved")
    await system.kubelet.unprepare(names.DRIVER, claim)
    await system.gone(RESOURCESLICES, SLICE)
