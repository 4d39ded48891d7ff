"""Read the kernel's list of input devices."""

from __future__ import annotations

import errno
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from harness.waiting import wait_until


@dataclass(frozen=True)
class Node:
    """An evdev input node, as /proc/bus/input/devices lists it."""

    name: str
    uniq: str
    phys: str
    path: Path


def nodes(text: str | None = None) -> list[Node]:
    """Parse /proc/bus/input/devices, or `text` in that format, and return the evdev nodes."""
    if text is None:
        text = Path("/proc/bus/input/devices").read_text()
    return [node for block in text.split("\n\n") if (node := _node(block))]


def of(address: str) -> list[Node]:
    """Return the input nodes of the peripheral with this Bluetooth address."""
    return [node for node in nodes() if is_of(node, address)]


def is_of(node: Node, address: str) -> bool:
    """Return whether `node` is an input node of the peripheral with this address.

    The mirror of a keyboard carries the same uniq, so mirrors are recognised by their phys.
    """
    return node.uniq.upper() == address.upper() and f"/{address.upper()}/" not in node.phys


def wait_for(address: str, count: int, seconds: float = 60.0) -> list[Node]:
    """Wait until `count` input nodes of the peripheral receive its reports, and return them."""

    def look() -> list[Node]:
        # hid-generic has a device until udev has loaded the module of its own driver, which then
        # replaces the nodes (__hid_bus_driver_added in drivers/hid/hid-core.c).
        if count and len(of(address)) == count:
            subprocess.run(["udevadm", "settle"], check=True)
        return of(address)

    found = wait_until(
        look,
        f"{count} nodes of {address}",
        accept=lambda found: len(found) == count,
        seconds=seconds,
        error=lambda text: AssertionError(f"{text}\nthe kernel has {nodes()}"),
    )
    for node in found:
        wait_for_driver(node.path)
    return found


def wait_for_driver(node: Path) -> None:
    """Wait until the HID driver that has created this node accepts reports, or the node is gone.

    A driver creates its nodes during its probe, and the kernel drops every report until the probe
    has ended (driver_input_lock in drivers/hid/hid-core.c). A request to bind the device again
    waits for the probe and then fails with EBUSY (device_driver_attach in drivers/base/dd.c).
    """
    device = Path("/sys/class/input", node.name, "device/device").resolve()
    # A module that is being loaded probes its devices before it has this file (bus_add_driver).
    wait_until(
        lambda: (device / "driver/bind").exists() or not (device / "driver").exists(),
        "the registration of the driver",
    )
    try:
        (device / "driver/bind").write_text(device.name)
    except OSError as error:
        if error.errno not in (errno.EBUSY, errno.ENODEV, errno.ENOENT):
            raise


def _node(block: str) -> Node | None:
    event = re.search(r"\bevent\d+", block)
    if not event:
        return None
    return Node(
        _field(block, "Name"),
        _field(block, "Uniq") or _uniq_of_parent(block),
        _field(block, "Phys"),
        Path("/dev/input", event[0]),
    )


def _uniq_of_parent(block: str) -> str:
    """Return the uniq of an input node's HID device. hid-wiimote sets none on its input nodes."""
    try:
        properties = Path(f"/sys{_field(block, 'Sysfs')}/device/uevent").read_text()
    except OSError:
        return ""
    return _field(properties, "HID_UNIQ")


def _field(block: str, name: str) -> str:
    match = re.search(rf'{name}="?(.*?)"?$', block, re.MULTILINE)
    return match[1] if match else ""
