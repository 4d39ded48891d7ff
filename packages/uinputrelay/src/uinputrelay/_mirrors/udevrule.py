"""The udev rule that keeps the programs of the host away from the devices of containers.

The host sees each mirror as one more input device. Without this rule, logind turns the host off
when KEY_POWER of a mirrored remote is pressed, and a desktop uses the mirrors like its own devices.
Some programs read Bluetooth controllers through hidraw, which EVIOCGRAB does not affect.

udevd looks for new rules when it handles an event, at most every three seconds (src/udev/udevd.c,
event_queue_start). ``install`` therefore creates probe devices until one has the property that the
rule sets. The rule stays when the relay ends, because the mirrors may outlive the process.
"""

from __future__ import annotations

import hashlib
import logging
import time
from collections.abc import Iterable
from contextlib import closing, suppress
from pathlib import Path

import pyudev

from .spec import PLACEHOLDER
from .uinput import Mirror

_log = logging.getLogger("uinputrelay")

PROPERTY = "UINPUTRELAY_RULE"
TIMEOUT = 10.0  # s, for udevd to use a new rule
PROBE_TIMEOUT = 1.0  # s, for udevd to handle one probe
INTERVAL = 0.02  # s
_ANY_UUID = "00000000-0000-0000-0000-000000000000"
_CONTROL = Path("/run/udev/control")

# 0005 is BUS_BLUETOOTH (linux/input.h). The tags are added by 70-power-switch.rules,
# 70-uaccess.rules and 71-seat.rules, and applied by 73-seat-late.rules. udevd does not tell logind
# that a device has lost its last tag (src/libsystemd/sd-device/, device_properties_prepare), so it
# gets another one.
#
# A game-streaming host also creates its virtual DualSense on that bus, and games have to find it.
# Only a device that comes from a radio has the radio's address as its phys: see bt_uhid_create in
# BlueZ's src/shared/uhid.c, and hidp_setup_hid in net/bluetooth/hidp/core.c. The exception is
# Sunshine with fixed addresses, which gives both phys and uniq the value 02:00:00:00:00:NN
# (Sunshine, pull request 4158).
_RULE = """\
# Written by uinputrelay. These devices belong to containers, not to this host.
ACTION=="remove", GOTO="uinputrelay_end"
SUBSYSTEM!="input|hidraw", GOTO="uinputrelay_end"
ATTRS{phys}=="PREFIX/*", GOTO="uinputrelay_hide"
ATTRS{uevent}=="*HID_PHYS=PREFIX/*", GOTO="uinputrelay_hide"
ENV{SYNTH_ARG_UINPUTRELAY}=="hide", GOTO="uinputrelay_hide"
SHARED
ATTRS{uevent}=="*HID_PHYS=02:00:00:00:00:???HID_UNIQ=02:00:00:00:00:*", GOTO="uinputrelay_end"
KERNELS=="0005:*", ATTRS{uevent}=="*HID_PHYS=??:??:??:??:??:??*", GOTO="uinputrelay_hide"
GOTO="uinputrelay_end"
LABEL="uinputrelay_hide"
TAG-="power-switch", TAG-="seat", TAG-="master-of-seat", TAG-="uaccess"
TAG+="uinputrelay"
ENV{LIBINPUT_IGNORE_DEVICE}="1", ENV{UINPUTRELAY_RULE}="DIGEST"
OWNER:="root", GROUP:="root", MODE:="0600"
LABEL="uinputrelay_end"
"""
_SHARED = 'KERNELS=="0005:*", ATTRS{uevent}=="*HID_UNIQ=ADDRESS*", GOTO="uinputrelay_end"'
# 0003 is BUS_USB. hid-playstation writes the address in lower case, and hid-nintendo in upper case.
# Only hid-playstation also writes it into the HID device, which is the parent of the hidraw node.
_WIRED = """\
ATTRS{id/bustype}=="0003", ATTRS{uniq}=="LOWER|UPPER", GOTO="uinputrelay_hide"
KERNELS=="0003:*", ATTRS{uevent}=="*HID_UNIQ=LOWER*", GOTO="uinputrelay_hide"\
"""


def digest(prefix: str) -> str:
    """Return the value of PROPERTY, which identifies the rule but not its exceptions."""
    return hashlib.sha256(f"{_RULE}{_SHARED}{prefix}".encode()).hexdigest()[:16]


def rule(prefix: str, shared: Iterable[str] = (), wired: Iterable[str] = ()) -> str:
    """Return the text of the rule.

    It applies to the mirrors, whose phys starts with ``prefix``, and to the HID devices that a
    Bluetooth radio connects, except those with the addresses ``shared``, which the host uses too.
    It also applies to the input nodes of USB devices that claim one of the addresses ``wired``.
    """
    exceptions = [_SHARED.replace("ADDRESS", address.lower()) for address in sorted(shared)]
    exceptions += (
        _WIRED.replace("LOWER", address.lower()).replace("UPPER", address)
        for address in sorted(wired)
    )
    return (
        _RULE.replace("SHARED\n", "".join(f"{line}\n" for line in exceptions))
        .replace("PREFIX", prefix)
        .replace("DIGEST", digest(prefix))
    )


def hide_now(hid: Path) -> None:
    """Make udevd apply the rule to the input and hidraw nodes of the HID device with this path.

    The hidraw node of a USB device appears before its driver knows the address, so the rule cannot
    recognise it. The kernel passes the argument on (Documentation/ABI/testing/sysfs-uevent).
    """
    for pattern in ("hidraw/*/uevent", "input/*/*/uevent"):
        for file in hid.glob(pattern):
            with suppress(OSError):  # the device was unplugged
                file.write_text(f"change {_ANY_UUID} UINPUTRELAY=hide")


class UdevRule:
    """Writes the udev rule that hides devices from the host's programs to the file ``path``.

    Nothing is done on a host without udev.
    """

    def __init__(self, path: Path, prefix: str, control: Path = _CONTROL) -> None:
        self._path = path
        self._prefix = prefix
        self._control = control

    def install(self) -> None:
        """Write the rule, and wait until udevd uses it. A failure is logged.

        If an earlier relay has written the same rule, its file is kept, because it contains the
        exceptions for shared devices.
        """
        if not self._control.exists():
            return
        if digest(self._prefix) not in self._read():
            self.set_shared(())
        end = time.monotonic() + TIMEOUT
        try:
            while not self._applies_to_probe():
                if time.monotonic() > end:
                    raise TimeoutError("udevd does not use it")
        except OSError as error:
            _log.warning(
                "programs of the host may use the mirrors, because the udev rule %s is not in"
                " effect: %s",
                self._path,
                error,
            )

    def set_shared(self, addresses: Iterable[str], wired: Iterable[str] = ()) -> None:
        """Rewrite the rule so that it does not hide the devices with these addresses from the host.

        It hides the USB devices that claim one of the addresses ``wired``. The change applies to
        devices that connect afterwards.
        """
        text = rule(self._prefix, addresses, wired)
        if not self._control.exists() or text == self._read():
            return
        temporary = self._path.with_suffix(".new")  # udevd ignores this suffix
        try:
            self._path.parent.mkdir(exist_ok=True)
            temporary.write_text(text)
            temporary.replace(self._path)
        except OSError as error:
            _log.warning("cannot write the udev rule: %s", error)

    def _read(self) -> str:
        try:
            return self._path.read_text()
        except OSError:
            return ""

    def _applies_to_probe(self) -> bool:
        """Create a device, and return whether udevd applies the rule to it."""
        context = pyudev.Context()
        with closing(Mirror(PLACEHOLDER, f"{self._prefix}/probe")) as probe:
            end = time.monotonic() + PROBE_TIMEOUT
            while time.monotonic() < end:
                device = pyudev.Devices.from_name(context, "input", Path(probe.path).name)
                if device.is_initialized:
                    return bool(device.properties.get(PROPERTY) == digest(self._prefix))
                time.sleep(INTERVAL)
        return False
