"""Find the devices that are on a USB cable of this host, by their Bluetooth addresses.

hid-playstation and hid-sony write the address into the uniq of the HID device, even if they then
refuse it because the gamepad is connected by radio. hid-nintendo gives it only to its input nodes.
A USB device chooses that address itself, so it proves nothing. Its events are forwarded only for a
peripheral with ``cable``, only to mirrors that exist already, and never to a mirror that can type.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from .._model import DesiredPeripheral
from .._snapshot import Snapshot
from .addresses import HidDevice
from .discovery import InputNode

_HID_DEVICES = Path("/sys/bus/hid/devices")
_USB = "0003"  # BUS_USB of linux/input.h
# The ids of both revisions (drivers/hid/hid-ids.h). A common clone has one of them on the radio and
# the other on USB (GaryOderNichts/Bloopair, issue 97).
_DUALSHOCK_4 = {(0x054C, 0x05C4), (0x054C, 0x09CC)}


def addresses_on_usb(devices: Path = _HID_DEVICES) -> frozenset[str]:
    """Return the uniq of each USB device, in upper case."""
    return frozenset(uniq.upper() for device in devices.glob(f"{_USB}:*") for uniq in _of(device))


def is_on_usb(hid: HidDevice) -> bool:
    """Return whether a HID device is on USB."""
    return hid.name.startswith(f"{_USB}:")


def claiming(address: str, input_nodes: Iterable[InputNode]) -> list[InputNode]:
    """Return the input nodes of the first USB device that claims this address."""
    nodes = [
        node
        for node in input_nodes
        if node.hid and is_on_usb(node.hid) and node.uniq.upper() == address
    ]
    return [node for node in nodes if node.hid == nodes[0].hid]


def as_on_radio(wired: Snapshot, peripheral: DesiredPeripheral) -> Snapshot | None:
    """Return the listed snapshot that a node on USB may feed, or None.

    The two have to be equal except for the name, the bus, the version, and another product id of
    the same model. Any other node would get a new mirror, and the containers would lose theirs.
    """
    for node in peripheral.nodes:
        listed = node.snapshot
        renamed = replace(wired, name=listed.name, bus=listed.bus, version=listed.version)
        if {(wired.vendor, wired.product), (listed.vendor, listed.product)} <= _DUALSHOCK_4:
            renamed = replace(renamed, product=listed.product)
        if renamed.fingerprint == listed.fingerprint and not listed.can_type:
            return listed
    return None


def refused_devices(address: str, devices: Path = _HID_DEVICES) -> list[Path]:
    """Return the HID devices with this address that have no driver.

    hid-playstation refuses a gamepad's second device, on USB or Bluetooth, while the first one
    exists (ps_devices_list_add). The kernel does not try again when the first one is gone.
    """
    unbound = (device for device in devices.glob("*") if not (device / "driver").exists())
    return [device for device in unbound if address in map(str.upper, _of(device))]


def probe_again(device: Path) -> None:
    """Make the kernel look for the driver of a HID device. This waits for the device's answers."""
    with suppress(OSError):  # it was unplugged meanwhile
        (device.parent.parent / "drivers_probe").write_text(device.name)


def _of(device: Path) -> Iterator[str]:
    with suppress(OSError):  # it was unplugged meanwhile
        for line in (device / "uevent").read_text(errors="replace").splitlines():
            if line.startswith("HID_UNIQ="):
                yield line.removeprefix("HID_UNIQ=")
        for file in device.glob("input/input*/uniq"):
            yield file.read_text(errors="replace").strip()
