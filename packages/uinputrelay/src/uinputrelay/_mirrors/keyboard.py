"""Create the mirror of a keyboard so that the host's text console does not receive its keys.

When an input device appears, the kernel connects it with its console, SysRq and Ctrl-Alt-Del if it
has a keyboard key (drivers/input/input.c, input_attach_handler). The kernel never repeats this
check. The keys of a uinput device cannot be changed later, but a HID device has a keymap. Such a
mirror is therefore a HID device without keyboard keys, which gets them afterwards. Events are
written to its evdev node, so that readers receive them unchanged.
"""

from __future__ import annotations

import errno
import os
import secrets
import struct
import time
from pathlib import Path

from inputid import codes

from .._kernel import ioctls
from .hiddescriptor import report_descriptor
from .spec import MirrorSpec
from .uinput import UINPUT, Mirror, node_of

UHID = "/dev/uhid"
TIMEOUT = 2.0  # s, until the kernel has created the input device; it takes milliseconds
INTERVAL = 0.001  # s
_DEVICES = Path("/sys/devices/virtual/misc/uhid")
_INPUTS = Path("/sys/class/input")
# include/uapi/linux/uhid.h: struct uhid_create2_req, which follows the type of the event.
_DESTROY = 1
_CREATE2 = 11
_EVENT = struct.Struct("<I128s64s64sHHIIII")
# On BUS_BLUETOOTH, a driver for this product could use the mirror and expect answers from it.
_BUS_VIRTUAL = 0x06
_UHID_MINOR = 239  # include/linux/miscdevice.h


class HidMirror(Mirror):
    """The mirror of a keyboard: a HID device (uhid) with the keys and axes of a ``spec``.

    Its bus is virtual, and it has no LEDs: the kernel would log a warning for each event that a
    reader writes to them.
    """

    def __init__(
        self,
        spec: MirrorSpec,
        phys: str,
        path: str = UHID,
        *,
        owner: int | None = None,
        sysname: str = "",
    ) -> None:
        """Create the HID device, or use the device that another process has created with ``owner``.

        With ``owner``, ``sysname`` has to be the name of its input device, ``inputN``. ``Mirror``
        describes the errors.
        """
        self._sysname = sysname
        self.is_outdated = not spec.is_hid
        super().__init__(spec, phys, path, owner=owner)

    @property
    def fd(self) -> int:
        """The descriptor to which the relay writes events, which is the mirror's own evdev node."""
        return self._query_node()

    def _create(self, spec: MirrorSpec, phys: str) -> tuple[str, ...]:
        keys = spec.types[codes.EV_KEY]
        relative, absolute = (spec.types.get(kind, ()) for kind in (codes.EV_REL, codes.EV_ABS))
        # The random mark identifies this device in sysfs. A mirror and its replacement exist
        # together for some time, and differ in nothing else.
        descriptor = report_descriptor(len(keys), relative, absolute, secrets.randbits(31))
        _, vendor, product, version = spec.ids
        identity = (spec.name, phys.encode(), _uniq(phys).encode(), len(descriptor))
        event = _EVENT.pack(_CREATE2, *identity, _BUS_VIRTUAL, vendor, product, version, 0)
        os.write(self.owner, event + descriptor)
        self._sysname = _wait_for_input(descriptor)
        path, *_ = node_of(self._sysfs())
        node = os.open(path, os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
        try:
            for index, code in enumerate(keys):
                ioctls.set_keycode(node, index, code)
            for code, axis in spec.absinfo.items():
                ioctls.set_absinfo(node, code, axis)
        finally:
            os.close(node)
        return ()

    def _continue(self, spec: MirrorSpec, phys: str) -> None:
        """Check an inherited mirror, and mark it as outdated if its uniq is not its address.

        An inherited mirror can have a random uniq.
        """
        super()._continue(spec, phys)
        self.is_outdated |= ioctls.uniq(self.reader) != _uniq(phys)

    def _sysfs(self) -> Path:
        return _INPUTS / self._sysname

    def _end(self) -> None:
        os.write(self.owner, struct.pack("<I", _DESTROY))


def _uniq(phys: str) -> str:
    """Return the uniq for a mirror: the device's address from the mirror's phys, in lower case.

    The input node has the same uniq, and programs store it.
    """
    return phys.rpartition("/")[0].rpartition("/")[2].lower()


def _wait_for_input(descriptor: bytes) -> str:
    """Return the name of the new input device, which the kernel creates in the background.

    The file ``country`` appears last (drivers/hid/hid-core.c, hid_connect). With keys that are
    assigned before that, the kernel could still connect the device with its console.
    """
    end = time.monotonic() + TIMEOUT
    while time.monotonic() < end:
        for hid in _DEVICES.glob(f"{_BUS_VIRTUAL:04X}:*"):
            if _read(hid / "report_descriptor") == descriptor and (hid / "country").exists():
                for device in hid.glob("input/input*"):
                    return device.name
        time.sleep(INTERVAL)
    raise FileNotFoundError(
        errno.ENOENT,
        "the kernel has created no input device for a HID device. Load the kernel module with "
        '"modprobe hid-generic"',
    )


def _read(file: Path) -> bytes:
    try:
        return file.read_bytes()
    except OSError:  # the device was destroyed meanwhile
        return b""


def create_mirror(spec: MirrorSpec, phys: str, uinput: str = UINPUT) -> Mirror:
    """Create the mirror that a spec requires. Raises OSError."""
    return HidMirror(spec, phys) if spec.is_hid else Mirror(spec, phys, uinput)


def continue_mirror(spec: MirrorSpec, phys: str, owner: int, sysname: str) -> Mirror:
    """Return a ``Mirror`` for the device that another process has created with ``owner``.

    ``sysname`` is the name of its input device, ``inputN``. The descriptor decides the class, and
    not ``spec``, because an inherited keyboard can be a uinput device. Raises OSError.
    """
    if os.minor(os.fstat(owner).st_rdev) == _UHID_MINOR:
        return HidMirror(spec, phys, owner=owner, sysname=sysname)
    return Mirror(spec, phys, owner=owner)
