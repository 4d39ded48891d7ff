"""Find the input nodes of the kernel through udev.

Each notification leads to a scan of the whole /sys/class/input, so a lost netlink message only
delays the result until the next one. No device node is opened: if a device number has been reused
for another device, its sysfs attributes show that.

A connecting controller waits for the scan, so udev is queried only once for each node. Later scans
only read a directory and one link for each node.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pyudev

from .._handover.store import DescriptorStore
from .addresses import HidDevice, HidDevices
from .source import Identity

_UDEV_CONTROL = Path("/run/udev/control")
_INPUTS = Path("/sys/class/input")
_NUMBER = re.compile(r"\d+$")


@dataclass(frozen=True)
class InputNode:
    """An evdev node of the kernel.

    ``sysfs_path`` is unique: the kernel does not reuse an ``inputN`` before it reboots. ``order``
    is the order in which the driver registered the nodes. ``settled`` means that udev has applied
    its rules, or that udev is not running. ``hid`` is the parent HID device, if there is one.
    ``uniq`` and ``phys`` are what the driver has chosen: hid-playstation gives its input devices no
    phys (drivers/hid/hid-playstation.c, ps_allocate_input_dev).
    """

    sysfs_path: str
    path: str
    minor: int
    name: str
    uniq: str
    phys: str
    order: int
    settled: bool
    hid: HidDevice | None = None

    @property
    def identity(self) -> Identity:
        """The uniq and phys that the open node must report."""
        return Identity(self.uniq, self.phys)


class Discovery:
    """Lists input nodes. Poll ``fds`` and call ``drain`` to learn when to scan again."""

    def __init__(
        self,
        own_prefix: str,
        inputs: Path = _INPUTS,
        hid_record: Path | None = None,
        store: DescriptorStore | None = None,
    ) -> None:
        """Start listening for the notifications of the kernel and of udevd.

        Nodes whose phys starts with ``own_prefix`` are mirrors and are never listed. ``hid_record``
        and ``store`` are explained in ``HidDevices``.
        """
        self._own = own_prefix
        self._inputs = inputs
        self._known: dict[str, InputNode] = {}
        self._announced: set[str] = set()
        self._entries: dict[int, tuple[str, str]] = {}  # device number -> udev's time, sysfs path
        self._context = udev_context()
        self._monitors = [self._monitor(source) for source in ("kernel", "udev")]
        self._hid_devices = HidDevices(hid_record, store=store)

    def _monitor(self, source: str) -> pyudev.Monitor:
        """Listen to the kernel or to udevd: a container may receive only one of them."""
        monitor = pyudev.Monitor.from_netlink(self._context, source=source)
        monitor.filter_by("input")
        monitor.start()
        return monitor

    @property
    def fds(self) -> tuple[int, ...]:
        """Descriptors that become readable when a device is added, changed or removed."""
        return (*(monitor.fileno() for monitor in self._monitors), self._hid_devices.fd)

    def drain(self) -> bool:
        """Read all notifications, and return whether one is about a new evdev node.

        The caller then scans once for all of them.
        """
        self._hid_devices.receive()
        is_added = False
        for monitor in self._monitors:
            try:
                while (device := monitor.poll(timeout=0)) is not None:
                    if device.action in ("add", "change"):
                        self._announced.add(device.sys_path)
                    is_added |= device.action == "add" and device.sys_name.startswith("event")
            except OSError:  # ENOBUFS: notifications were lost, but a scan follows anyway
                pass
        return is_added

    def take_announced(self) -> set[str]:
        """Return the sysfs paths that were announced as added or changed since the last call.

        udev has applied its rules to these devices, or is about to.
        """
        announced = self._announced
        self._announced = set()
        return announced

    def probing(self) -> set[HidDevice]:
        """Return the HID devices whose drivers may still create input nodes."""
        self._hid_devices.receive()
        return self._hid_devices.probing()

    def scan(self) -> list[InputNode]:
        """List every evdev node that is not a mirror, in order of registration."""
        names = _event_nodes(self._inputs)
        self._hid_devices.receive()
        queried = {link: self._known.get(link) or self._query(name) for link, name in names.items()}
        nodes = {link: node for link, node in queried.items() if node is not None}
        # The link contains the inputN, which the kernel does not reuse.
        self._known = {link: node for link, node in nodes.items() if node.settled}
        inputs = (
            node for node in nodes.values() if not (self._own and node.phys.startswith(self._own))
        )
        return sorted(inputs, key=lambda node: node.order)

    def _query(self, name: str) -> InputNode | None:
        """Query udev for a node. Return None if it was removed or has no device file yet."""
        try:
            device = pyudev.Devices.from_sys_path(self._context, str(self._inputs / name))
        except pyudev.DeviceNotFoundAtPathError:
            return None
        parent = device.parent
        numbered = _NUMBER.search(parent.sys_name) if parent is not None else None
        if numbered is None or not device.device_node:
            return None
        hid = device.find_parent("hid")
        return InputNode(
            sysfs_path=device.sys_path,
            path=device.device_node,
            minor=os.minor(device.device_number),
            name=_attribute(parent, "name"),
            uniq=_attribute(parent, "uniq"),
            phys=_attribute(parent, "phys"),
            order=int(numbered.group()),
            settled=self._has_own_entry(device) or not _UDEV_CONTROL.exists(),
            hid=None if hid is None else self._hid_devices.identify(hid.sys_path, hid.properties),
        )

    def _has_own_entry(self, device: pyudev.Device) -> bool:
        """Return whether udev's database entry is for this device, and not for a removed device.

        The entries are named by device number (/run/udev/data/c13:64), which the kernel can reuse
        before udevd has handled the removal. A node that is read then can be incomplete:
        hid-microsoft adds EV_FF after it has registered the node (ms_probe).
        """
        made_at = device.properties.get("USEC_INITIALIZED")
        if not made_at:
            return bool(device.is_initialized)
        if self._entries.get(device.device_number, ("", ""))[0] != made_at:
            self._entries[device.device_number] = (made_at, device.sys_path)
        return self._entries[device.device_number] == (made_at, device.sys_path)

    def close(self) -> None:
        """Stop listening."""
        self._monitors.clear()
        self._hid_devices.close()


@cache
def udev_context() -> pyudev.Context:
    """Return the context of libudev. Its first creation starts programs that find the library."""
    return pyudev.Context()


def _event_nodes(inputs: Path) -> dict[str, str]:
    """Map the target of each ``eventN`` link in the folder ``inputs`` to the link's name."""
    names: dict[str, str] = {}
    # Without pathlib, which needs several times as long as the system calls.
    if inputs.is_dir():
        for name in os.listdir(inputs):  # noqa: PTH208
            if name.startswith("event"):
                with suppress(FileNotFoundError):  # it was removed during the scan
                    names[os.readlink(f"{inputs}/{name}")] = name  # noqa: PTH115
    return names


def _attribute(device: pyudev.Device, name: str) -> str:
    value: bytes | None = device.attributes.get(name)
    return (value or b"").decode("utf-8", "surrogateescape").rstrip("\n")
