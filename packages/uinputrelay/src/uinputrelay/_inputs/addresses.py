"""The Bluetooth addresses of HID devices, as they were before a driver could replace them.

The uniq of a HID device is the address of its connection: bluetoothd sets it in UHID_CREATE2, the
kernel's HIDP in net/bluetooth/hidp/core.c. A driver may replace it with an address that the device
claims about itself. The kernel sends the ``add`` event of a HID device before it looks for a driver
(drivers/base/core.c, device_add), so the relay uses the uniq and phys of that event. It reads the
event itself: libudev replaces the properties of an event with the current ones in sysfs (seen with
systemd 262).

A HID device without a recorded event was connected before the relay started, or its event was lost.
The relay then uses the current uniq, unless the driver of the device is in REPLACES_UNIQ. In that
case the address is unconfirmed until the device reconnects.
"""

from __future__ import annotations

import errno
import json
import logging
import socket
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from .. import _formats
from .._handover.store import DescriptorStore

_log = logging.getLogger("uinputrelay")

# The only driver that writes an address into the uniq of a Bluetooth device, from feature report
# 0x09 (drivers/hid/hid-playstation.c, dualsense_create; all of drivers/hid read in Linux 6.1.194
# and 6.12.117). hid-sony does so for USB devices only; other drivers write serial numbers.
REPLACES_UNIQ = frozenset({"playstation"})
# include/uapi/linux/netlink.h; group 1 carries the kernel's events, and group 2 udevd's events
_NETLINK_KOBJECT_UEVENT = 15
_KERNEL_GROUP = 1
# The default receive buffer is full after about a hundred events, and creating one mirror causes
# several.
_RECEIVE_BUFFER = 8 << 20  # bytes
_SO_RCVBUFFORCE = 33  # include/uapi/asm-generic/socket.h
_MAX_EVENT = 8192  # bytes; the kernel's limit for the properties is 2048
_SOCKET = "HID events"  # its name in the descriptor store
_SYSFS = Path("/sys")
_BOOT_ID = Path("/proc/sys/kernel/random/boot_id")


class HidDevice(NamedTuple):
    """A HID device with the address of its connection (uniq) and of its adapter (phys).

    ``sysfs_path`` is unique: the kernel numbers HID devices and does not reuse a number before it
    reboots (drivers/hid/hid-core.c, hid_add_device). If the address is not ``confirmed``, the
    device itself may have chosen it.
    """

    sysfs_path: str
    uniq: str
    phys: str
    confirmed: bool = True

    @property
    def name(self) -> str:
        """The kernel's name of the device, such as 0005:054C:0CE6.0001."""
        return self.sysfs_path.rpartition("/")[2]


class HidDevices:
    """Records the ``add`` events of HID devices. Poll ``fd`` and call ``receive``.

    With a ``record``, the addresses of connected devices are also written to that file, so that
    they outlive the process. They are valid until the next boot. The socket is kept in the
    ``store``, so that the next process receives the events that arrive before it has started.
    """

    def __init__(
        self,
        record: Path | None = None,
        sysfs: Path = _SYSFS,
        store: DescriptorStore | None = None,
    ) -> None:
        self._socket = (store or DescriptorStore()).socket(_SOCKET, _listen)
        self._sysfs = sysfs
        self._record = record
        self._added = _read(record) if record is not None else {}
        self._probing: set[str] = set()

    @property
    def fd(self) -> int:
        """A descriptor that becomes readable when a device is added, changed or removed."""
        return self._socket.fileno()

    def receive(self) -> None:
        """Record all events that have arrived.

        An input node exists only after the event of its HID device has been sent. Therefore the
        events of all nodes that were listed before this call are recorded afterwards.
        """
        while True:
            try:
                event, (sender, _) = self._socket.recvfrom(_MAX_EVENT)
            except BlockingIOError:
                return
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                _log.warning("events of HID devices may have been lost")
                continue
            if sender == 0 and b"\0SUBSYSTEM=hid\0" in event:  # 0 is the kernel
                self.handle(read_event(event))

    def handle(self, event: Mapping[str, str]) -> None:
        """Record an event of a HID device, given its properties.

        ``udevadm trigger`` repeats events with the current properties. The kernel marks those with
        SYNTH_UUID (lib/kobject_uevent.c, kobject_synth_uevent).
        """
        if "SYNTH_UUID" in event:
            return
        sysfs_path = f"{self._sysfs}{event['DEVPATH']}"
        if event["ACTION"] in ("add", "unbind"):
            self._probing.add(sysfs_path)
        elif event["ACTION"] in ("bind", "remove"):
            self._probing.discard(sysfs_path)
        if event["ACTION"] == "add":
            self._add(sysfs_path, _addresses(event))
        elif event["ACTION"] == "remove" and self._added.pop(sysfs_path, None) is not None:
            self._save()

    def probing(self) -> set[HidDevice]:
        """Return the HID devices that have no driver yet, or whose driver is still in its probe.

        A driver creates the input nodes during its probe, and the kernel drops reports until the
        probe ends (drivers/hid/hid-core.c, hid_device_probe). The event ``bind`` follows that.
        """
        return {HidDevice(path, *self._added[path]) for path in self._probing & self._added.keys()}

    def identify(self, sysfs_path: str, properties: Mapping[str, str]) -> HidDevice:
        """Return a HID device with the addresses that were recorded when it was added.

        Without a record, the addresses come from ``properties``, the current properties in sysfs.
        They are unconfirmed if the device's driver replaces the address. The driver's name is read
        after the properties, so that a driver that replaces them meanwhile is noticed. The property
        DRIVER is not used: a device can have a name with a newline and "DRIVER=".
        """
        if sysfs_path not in self._added:
            addresses = _addresses(properties)
            if _driver(sysfs_path) in REPLACES_UNIQ:
                return HidDevice(sysfs_path, *addresses, confirmed=False)
            self._add(sysfs_path, addresses)
        return HidDevice(sysfs_path, *self._added[sysfs_path])

    def close(self) -> None:
        """Stop listening."""
        self._socket.close()

    def _add(self, sysfs_path: str, addresses: tuple[str, str]) -> None:
        self._added[sysfs_path] = addresses
        self._save()

    def _save(self) -> None:
        if self._record is None:
            return
        new = self._record.with_name(f"{self._record.name}.new")
        try:
            content = {"boot_id": _BOOT_ID.read_text().strip(), "devices": self._added}
            new.write_text(json.dumps(content | _formats.MARKER))
            new.replace(self._record)
        except OSError as error:
            _log.warning("cannot record the addresses of connected devices: %s", error)


def read_event(event: bytes) -> dict[str, str]:
    """Return the properties of a message of the kernel: ``add@/devices/...``, then KEY=VALUE."""
    _, *properties = event.decode("utf-8", "replace").split("\0")
    return dict(text.split("=", 1) for text in properties if "=" in text)


def listen_early(store: DescriptorStore) -> None:
    """Open the socket of ``HidDevices`` while the process may still enlarge its buffer."""
    store.open_early(_SOCKET, lambda: _listen().detach())


def _listen() -> socket.socket:
    listener = socket.socket(
        socket.AF_NETLINK, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, _NETLINK_KOBJECT_UEVENT
    )
    with suppress(PermissionError):  # without CAP_NET_ADMIN the default size stays
        listener.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, _RECEIVE_BUFFER)
    listener.bind((0, _KERNEL_GROUP))
    return listener


def _addresses(properties: Mapping[str, str]) -> tuple[str, str]:
    return properties.get("HID_UNIQ", ""), properties.get("HID_PHYS", "")


def _driver(sysfs_path: str) -> str:
    """Return the name of a device's driver, or an empty text without one."""
    try:
        return Path(sysfs_path, "driver").readlink().name
    except FileNotFoundError:
        return ""


def _read(record: Path) -> dict[str, tuple[str, str]]:
    """Read the addresses of the devices that are still connected."""
    try:
        content: dict[str, Any] = _formats.members(json.loads(record.read_bytes()), "record")
        if content["boot_id"] != _BOOT_ID.read_text().strip():
            return {}
        devices = {
            str(path): (str(uniq), str(phys)) for path, (uniq, phys) in content["devices"].items()
        }
    except FileNotFoundError:
        return {}
    except (OSError, ValueError, LookupError, TypeError, AttributeError) as error:
        _log.warning("%s: ignored, since it is not valid: %s", record, error)
        return {}
    return {path: addresses for path, addresses in devices.items() if Path(path).exists()}
