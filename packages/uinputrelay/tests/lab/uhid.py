"""Emulated HID devices with uniq and phys, as bluetoothd creates them.

hid-tools (GPL, used in tests only) provides the reports of a DualSense. Since 6.16 the kernel sends
a request to the uhid device when a node is opened, and waits for the answer. A thread answers it.
"""

from __future__ import annotations

import os
import select
import struct
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from harness.bluetooth import inputs

# include/uapi/linux/uhid.h: type, name, phys, uniq, rd_size, bus, vendor, product, version, country
_CREATE2 = struct.Struct("<L128s64s64sHHLLLL4096s")
ADAPTER = "04:4A:69:66:92:27"

# A keyboard with eight modifiers and one key (HID 1.11, appendix B.1, shortened).
KEYBOARD = bytes.fromhex(
    "05010906a101050719e029e71500250175019508810295017508810395017508150025650507190029658100c0"
)


class Hid:
    """A uhid device, served by its own thread until ``unplug``."""

    def __init__(
        self, device: Any, uniq: str, adapter: str = ADAPTER, claims: str | None = None
    ) -> None:
        """Create the device. In its feature reports it has the address ``claims``, if given."""
        self.device = device
        device.uniq, device.phys = uniq.lower(), adapter.lower()
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._probed = False
        self._create()
        if claims is not None:
            device.uniq = claims.lower()
        self._identity = {f"HID_UNIQ={device.uniq}", f"HID_PHYS={device.phys}"}
        self._thread.start()

    def _create(self) -> None:
        """UHID_CREATE2. The function of hid-tools would run an event loop inside that of the test."""
        device = self.device
        descriptor = bytes(device.rdesc)
        texts = (text.encode() for text in (device.name, device.phys, device.uniq))
        numbers = (len(descriptor), int(device.bus), device.vid, device.pid, 0, 0)
        os.write(device.fd, _CREATE2.pack(11, *texts, *numbers, descriptor))
        device._ready = True

    def _serve(self) -> None:

        poll = select.poll()
        poll.register(self.device.fd, select.POLLIN)
        while not self._stop.is_set():
            if poll.poll(20):
                with self._lock, suppress(BlockingIOError):
                    self.device._process_one_event()

    def report(self, **changes: Any) -> None:
        """Send one input report."""
        self.raw(bytes(self.device.create_report(**changes)))

    def raw(self, data: bytes) -> None:
        """Send one input report as bytes. If the device has a node, the report is not lost."""
        if not self._probed:
            for path in self.nodes.values():
                inputs.wait_for_driver(Path(path))
                self._probed = True
        with self._lock:
            self.device.call_input_event(data)

    @property
    def nodes(self) -> Mapping[str, str]:
        """Return the paths of the evdev nodes by name."""
        return {
            (node.parent / "name").read_text().strip(): f"/dev/input/{node.name}"
            for folder in Path("/sys/bus/hid/devices").iterdir()
            if self._identity <= _properties(folder)
            for node in folder.glob("input/input*/event*")
        }

    def unplug(self) -> None:
        """Remove the device, if that was not done yet."""
        if not self._stop.is_set():
            self._stop.set()
            self._thread.join()
            self.device.destroy()


def _properties(device: Path) -> set[str]:
    """Return the properties of a HID device; none if it was removed, as mirrors are at any time."""
    try:
        return set((device / "uevent").read_text().splitlines())
    except OSError:
        return set()


Emulate = Callable[[Hid], Hid]


def dualsense(
    uniq: str,
    adapter: str = ADAPTER,
    claims: str | None = None,
    on_output: Callable[[bytes], None] = lambda _: None,
) -> Hid:
    """A DualSense that is connected by Bluetooth, for hid-playstation.

    The driver replaces the HID uniq with the address that the device ``claims`` in report 0x09.
    """
    from hidtools.device.sony_gamepad import PS5ControllerBluetooth

    device = PS5ControllerBluetooth()
    device._output_report = lambda data, size, _: on_output(bytes(data[:size]))
    return Hid(device, uniq, adapter, claims)


def keyboard(uniq: str, adapter: str = ADAPTER) -> Hid:
    """A keyboard with one key, for hid-generic."""
    from hidtools.uhid import UHIDDevice
    from hidtools.util import BusType

    device = UHIDDevice()
    device.name, device.info, device.rdesc = "Remote", (BusType.BLUETOOTH, 0x1234, 1), KEYBOARD
    return Hid(device, uniq, adapter)
