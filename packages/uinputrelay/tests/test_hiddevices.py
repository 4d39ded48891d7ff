"""The addresses that HID devices had before their drivers could replace them."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
from uinputrelay._inputs.addresses import HidDevices, read_event

ADDRESS, CLAIMED, ADAPTER = "a0:ab:51:33:b7:12", "a0:ab:51:33:b7:13", "04:4a:69:66:92:27"
ORIGINAL = {"HID_UNIQ": ADDRESS, "HID_PHYS": ADAPTER}
REPLACED = {"HID_UNIQ": CLAIMED, "HID_PHYS": ADAPTER}


class Kernel:
    """A folder that stands in for /sys, and the HID devices of a relay that reads it."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self.record = folder / "record"
        self.devices = self._start()

    def _start(self) -> HidDevices:
        return HidDevices(self.record, self._folder / "sys")

    def restart_relay(self) -> None:
        self.devices.close()
        self.devices = self._start()

    def bind(self, driver: str, name: str = "1") -> None:
        """Create a device in sysfs that has a driver."""
        device = self._folder / "sys" / "hid" / name
        device.mkdir(parents=True)
        (device / "driver").symlink_to(f"../../../bus/hid/drivers/{driver}")

    def send(self, action: str, properties: dict[str, str], name: str = "1") -> None:
        self.devices.handle({"ACTION": action, "DEVPATH": f"/hid/{name}", **properties})

    def address(self, current: dict[str, str], name: str = "1") -> tuple[str, bool]:
        """Return the uniq of a device with these properties, and whether it is confirmed."""
        device = self.devices.identify(str(self._folder / "sys" / "hid" / name), current)
        assert (device.phys, device.name) == (ADAPTER, name)
        return device.uniq, device.confirmed


@pytest.fixture
def kernel(tmp_path: Path) -> Iterator[Kernel]:
    new_kernel = Kernel(tmp_path)
    yield new_kernel
    new_kernel.devices.close()


SYNTHETIC = {**REPLACED, "SYNTH_UUID": "0"}
# The driver, the events of the device, its current properties, and the result.
RULES: dict[str, tuple[str, list[tuple[str, dict[str, str]]], dict[str, str], tuple[str, bool]]] = {
    "the add event counts, not what the driver wrote later": (
        "playstation", [("add", ORIGINAL)], REPLACED, (ADDRESS, True),
    ),
    "other events do not count": (
        "playstation", [("add", ORIGINAL), ("bind", REPLACED), ("change", REPLACED)], REPLACED,
        (ADDRESS, True),
    ),
    "an add event that udevadm trigger repeats does not count": (
        "playstation", [("add", ORIGINAL), ("add", SYNTHETIC)], REPLACED, (ADDRESS, True),
    ),
    "a repeated add event alone confirms nothing": (
        "playstation", [("add", SYNTHETIC)], REPLACED, (CLAIMED, False),
    ),
    "a removed device is forgotten": (
        "playstation", [("add", ORIGINAL), ("remove", REPLACED)], REPLACED, (CLAIMED, False),
    ),
    "without an event, a driver that replaces the address is not trusted": (
        "playstation", [], REPLACED, (CLAIMED, False),
    ),
    "a device cannot name another driver": (
        "playstation", [], {**REPLACED, "DRIVER": "hid-generic"}, (CLAIMED, False),
    ),
    "without an event, other drivers are trusted": ("hid-generic", [], ORIGINAL, (ADDRESS, True)),
}  # fmt: skip


@pytest.mark.parametrize(("driver", "events", "current", "expected"), RULES.values(), ids=RULES)
def test_the_address_of_a_hid_device(
    kernel: Kernel,
    driver: str,
    events: list[tuple[str, dict[str, str]]],
    current: dict[str, str],
    expected: tuple[str, bool],
) -> None:
    kernel.bind(driver)
    for action, properties in events:
        kernel.send(action, properties)
    assert kernel.address(current) == expected


def test_the_first_trusted_address_is_kept(kernel: Kernel) -> None:
    """Another driver can be bound later, when its module has been loaded."""
    assert kernel.address(ORIGINAL) == (ADDRESS, True)
    kernel.bind("playstation")
    assert kernel.address(REPLACED) == (ADDRESS, True)


def test_a_restarted_relay_remembers_the_devices_that_are_still_connected(kernel: Kernel) -> None:
    kernel.bind("playstation", "connected")
    for name in ("connected", "removed"):
        kernel.send("add", ORIGINAL, name)
    kernel.restart_relay()
    kernel.bind("playstation", "removed")
    assert kernel.address(REPLACED, "connected") == (ADDRESS, True)
    assert kernel.address(REPLACED, "removed") == (CLAIMED, False)


def test_the_record_of_another_boot_is_ignored(kernel: Kernel) -> None:
    """The kernel numbers HID devices from one after each boot."""
    kernel.bind("playstation")
    kernel.send("add", ORIGINAL)
    content = json.loads(kernel.record.read_text())
    kernel.record.write_text(json.dumps({**content, "boot_id": "another"}))
    kernel.restart_relay()
    assert kernel.address(REPLACED) == (CLAIMED, False)


@pytest.mark.parametrize("content", ["", "[]", "{}", '{"boot_id": 1}', "\0"])
def test_an_invalid_record_is_ignored(kernel: Kernel, content: str) -> None:
    kernel.record.write_text(content)
    kernel.restart_relay()
    assert kernel.address(ORIGINAL) == (ADDRESS, True)


def test_a_record_that_cannot_be_written_does_not_stop_the_relay(kernel: Kernel) -> None:
    kernel.record.mkdir()
    kernel.send("add", ORIGINAL)
    assert kernel.address(REPLACED) == (ADDRESS, True)


def test_a_message_of_the_kernel_is_read() -> None:
    """The event of a DualSense, as Linux 7.2 sent it, with another name."""
    event = (
        b"add@/devices/virtual/misc/uhid/0005:054C:0CE6.0001\0ACTION=add\0"
        b"DEVPATH=/devices/virtual/misc/uhid/0005:054C:0CE6.0001\0SUBSYSTEM=hid\0"
        b"HID_ID=0005:0000054C:00000CE6\0HID_NAME=A=B \xff\0HID_PHYS=04:4a:69:66:92:27\0"
        b"HID_UNIQ=a0:ab:51:33:b7:13\0SEQNUM=851\0"
    )
    assert read_event(event) == {
        "ACTION": "add",
        "DEVPATH": "/devices/virtual/misc/uhid/0005:054C:0CE6.0001",
        "SUBSYSTEM": "hid",
        "HID_ID": "0005:0000054C:00000CE6",
        "HID_NAME": "A=B \ufffd",
        "HID_PHYS": "04:4a:69:66:92:27",
        "HID_UNIQ": "a0:ab:51:33:b7:13",
        "SEQNUM": "851",
    }
