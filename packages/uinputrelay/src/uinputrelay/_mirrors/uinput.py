"""A mirror: a virtual input device that replaces an input node for its readers."""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from inputid import codes, name_of

from .._kernel import ioctls
from .._kernel.state import UNKNOWN_SLOT, State
from .._kernel.statereader import StateReader
from .._limits import EFFECTS
from .spec import MirrorSpec

UINPUT = "/dev/uinput"
_VIRTUAL = Path("/sys/devices/virtual/input")
_BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
_REMEDIES = {
    **dict.fromkeys(
        (errno.ENOENT, errno.ENODEV, errno.ENXIO), 'Load the kernel module with "modprobe {module}"'
    ),
    # The device cgroup refuses with EPERM (security/device_cgroup.c), all others with EACCES.
    errno.EPERM: "The container may not use the device. Run the relay in a privileged container",
    errno.EACCES: (
        "Run the relay as root. If it already runs as root, check the file's owner and mode, and"
        " SELinux or AppArmor"
    ),
}


class Mirror:
    """A uinput device. It exists as long as any process has ``owner`` open.

    ``on_destroy`` is called before the device is destroyed. ``is_outdated`` means that an earlier
    release created the device differently, so that it should be replaced.
    """

    is_outdated = False

    def __init__(
        self, spec: MirrorSpec, phys: str, path: str = UINPUT, *, owner: int | None = None
    ) -> None:
        """Create the device, or use the one that another process has created with ``owner``.

        Raises an OSError that names the failed ioctl, or says that ``owner`` is another device. The
        device is destroyed in both cases.
        """
        self.on_destroy: Callable[[], None] = lambda: None
        self._query_fd = -1
        self._joystick: int | None = None
        self._reader = StateReader(spec.absinfo)
        self.owner = open_device(path) if owner is None else owner
        try:
            self.differences = spec.differences
            if owner is None:
                self.differences += self._create(spec, phys)
            self._folder = sysfs = self._sysfs()
            self.path, self.major, self.minor = node_of(sysfs)
            if owner is not None:
                self._continue(spec, phys)
        except BaseException:
            self.destroy()
            raise
        # The kernel does not reuse an inputN before it reboots.
        self.device = f"{_BOOT_ID.read_text().strip()}/{sysfs.name}"

    @property
    def fd(self) -> int:
        """The uinput descriptor, to which the relay writes events.

        Reading from it returns the events that programs have written to the mirror, such as LEDs.
        """
        return self.owner

    @property
    def reader(self) -> int:
        """The descriptor of the mirror's own evdev node, for reading its state. Raises OSError."""
        return self._query_node()

    @property
    def joystick(self) -> int | None:
        """The minor of the mirror's joystick node (jsN), or None if there is no such node.

        A device with axes gets that node once the kernel module joydev is loaded.
        """
        if self._joystick is None:
            self._joystick = next((int(node.name[2:]) for node in self._folder.glob("js*")), None)
        return self._joystick

    def _create(self, spec: MirrorSpec, phys: str) -> tuple[str, ...]:
        """Create the device. Return how it differs from ``spec``."""
        differences = _declare(self.owner, spec, phys)
        ioctls.ioctl(self.owner, ioctls.UI_DEV_CREATE, 0, "UI_DEV_CREATE")
        return differences

    def _sysfs(self) -> Path:
        """Return the folder ``inputN`` of the device in sysfs."""
        return _VIRTUAL / ioctls.sysname(self.owner)

    def _continue(self, spec: MirrorSpec, phys: str) -> None:
        """Check an inherited device, and record how it differs from ``spec``.

        Raises OSError unless the device has this ``phys``. An inherited mirror can have fewer
        axes. The mirror is marked as outdated if it has keys that belong on a second mirror.
        """
        node = self._query_node()
        if ioctls.phys(node) != phys:
            raise OSError(errno.ENODEV, f"{self.path} is not the expected mirror {phys}")
        found = ioctls.snapshot(node)
        moved = set(found.codes(codes.EV_KEY)).difference(spec.types.get(codes.EV_KEY, ()))
        self.is_outdated |= bool(moved) and not spec.is_hid
        axes = found.absinfo
        self._reader = StateReader(axes)
        lacking = (name_of(codes.EV_ABS, code) for code in spec.absinfo if code not in axes)
        self.differences += tuple(f"{name}: omitted by an earlier release" for name in lacking)

    def state(self) -> State:
        """Return the current state of the mirror. Raises OSError.

        Its slot is UNKNOWN_SLOT: the kernel returns the slot that it reported to readers last,
        which may not be the one that the next ABS_MT_* value changes.
        """
        return replace(self._reader.read(self._query_node()), slot=UNKNOWN_SLOT)

    def set_flat(self, flats: Mapping[int, int]) -> None:
        """Set the flat that readers of the mirror get for each axis. The kernel ignores it."""
        for code, flat in flats.items():
            current = ioctls.absinfo(self._query_node(), code)
            if current.flat != flat:
                ioctls.set_absinfo(self._query_node(), code, current._replace(flat=flat))

    def drain(self) -> None:
        """Discard events that readers wrote to LEDs and sounds. They are not forwarded.

        The event loop does not poll for them: the kernel keeps only the last 15 events and
        overwrites older ones (drivers/input/misc/uinput.c, uinput_dev_event). It also returns each
        EV_MSC event that the relay has written, so polling would double the cost of forwarding a
        frame.
        """
        with suppress(BlockingIOError):
            os.read(self.fd, ioctls.BATCH * ioctls.EVENT_SIZE)

    def destroy(self, *, wait: bool = True) -> None:
        """Destroy the device, even if other processes have its descriptor. Readers get ENODEV.

        With ``wait``, its number is free afterwards.
        """
        self.on_destroy()
        if wait:
            self._destroy()
        else:
            ioctls.in_background(self._destroy)

    def _destroy(self) -> None:
        with suppress(OSError):  # it was never created, or is destroyed already
            self._end()
        self.close()

    def _end(self) -> None:
        ioctls.ioctl(self.owner, ioctls.UI_DEV_DESTROY, 0, "UI_DEV_DESTROY")

    def close(self) -> None:
        """Close the descriptors. This destroys the device unless another process has one."""
        if self._query_fd >= 0:
            os.close(self._query_fd)
            self._query_fd = -1
        os.close(self.owner)

    def _query_node(self) -> int:
        """Return a descriptor of the mirror's own evdev node that receives no events.

        It stays open, since closing an evdev node waits for every processor (drivers/input/evdev.c,
        evdev_detach_client, synchronize_rcu). If it were closed after each recovery from lost
        events, the queue of the input node would overflow meanwhile and lose events again.
        """
        if self._query_fd < 0:
            fd = os.open(self.path, os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
            try:
                ioctls.set_mask(fd, frozenset())
            except BaseException:
                os.close(fd)
                raise
            self._query_fd = fd
        return self._query_fd


def open_device(path: str) -> int:
    """Open /dev/uinput or /dev/uhid. The OSError says what to do if the cause is known."""
    try:
        return os.open(path, os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError as error:
        if error.errno not in _REMEDIES:
            raise
        remedy = _REMEDIES[error.errno].format(module=Path(path).name)
        raise OSError(error.errno, f"{os.strerror(error.errno)}. {remedy}", path) from None


def uinput_problem(path: str = UINPUT) -> str:
    """Return why /dev/uinput cannot be opened and what to do, or "" if it can be opened."""
    try:
        os.close(open_device(path))
    except OSError as error:
        return f"No mirror can be created: {path}: {error.strerror}."
    return ""


def _declare(fd: int, spec: MirrorSpec, phys: str) -> tuple[str, ...]:
    """Declare the device to uinput. Return a text for each code that this kernel does not know.

    A snapshot may come from a newer kernel: switches have been added several times.
    """
    unknown = [
        f"event type {event_type:#x}"
        for event_type in spec.types
        if not _set_bit(fd, ioctls.UI_SET_EVBIT, event_type)
    ]
    unknown += [
        name_of(event_type, code)
        for event_type, event_codes in spec.types.items()
        if event_type in ioctls.UI_SET_CODE
        for code in event_codes
        if not _set_bit(fd, ioctls.UI_SET_CODE[event_type], code)
    ]
    unknown += [
        f"property {prop}" for prop in spec.props if not _set_bit(fd, ioctls.UI_SET_PROPBIT, prop)
    ]
    ioctls.ioctl(fd, ioctls.UI_SET_PHYS, phys.encode() + b"\0", "UI_SET_PHYS")
    ioctls.setup(fd, spec.ids, spec.name, EFFECTS if codes.EV_FF in spec.types else 0)
    for code, axis in spec.absinfo.items():
        ioctls.setup_axis(fd, code, axis)
    return tuple(f"{what}: unknown to this kernel" for what in unknown)


def _set_bit(fd: int, request: int, bit: int) -> bool:
    """Declare one bit. Return False if this kernel does not know it."""
    try:
        ioctls.ioctl(fd, request, bit, f"UI_SET_*BIT({bit:#x})")
    except OSError as error:
        if error.errno != errno.EINVAL:
            raise
        return False
    return True


def node_of(sysfs: Path) -> tuple[str, int, int]:
    """Return the path, major and minor of an input device's evdev node."""
    for node in sysfs.glob("event*"):
        major, minor = (node / "dev").read_text().split(":")
        return f"/dev/input/{node.name}", int(major), int(minor)
    raise FileNotFoundError(
        errno.ENOENT,
        f"{sysfs.name} has no evdev node. Either the kernel module evdev is not loaded, "
        "or all of its device numbers are in use",
    )
