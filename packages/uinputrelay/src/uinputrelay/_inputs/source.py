"""An open input node: its identity, event mask, axis settings and state.

The kernel may have reused a path for another device before the relay opens it. The relay therefore
reads uniq and phys from the open descriptor, and only uses the node if they are as expected.
"""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from inputid import codes

from .._handover.store import Kept
from .._kernel import ioctls
from .._kernel.state import State
from .._kernel.statereader import StateReader
from .._limits import EV_CNT
from .._model import Axis
from .._snapshot import AbsInfo, Snapshot

_ALL_TYPES = frozenset(range(EV_CNT))
# The most attempts to correct an axis value that keeps changing. After that, the device's next
# report corrects it.
_ROUNDS = 8


class WrongDeviceError(Exception):
    """The node at a path belongs to another device than expected."""


@dataclass(frozen=True)
class Identity:
    """The results of EVIOCGUNIQ and EVIOCGPHYS for an input node."""

    uniq: str
    phys: str


def check_identity(fd: int, path: str, expected: Identity) -> None:
    """Raise WrongDeviceError unless the open input node has the expected uniq and phys.

    ``path`` is only used in the message. Raises OSError if the node cannot be queried.
    """
    identity = Identity(ioctls.uniq(fd), ioctls.phys(fd))
    if identity != expected:
        raise WrongDeviceError(
            f"{path} is now another device: uniq {identity.uniq!r}, phys {identity.phys!r}"
        )


def open_checked(path: str, expected: Identity, access: int = os.O_RDONLY) -> int:
    """Open an input node. Raises OSError or WrongDeviceError."""
    fd = os.open(path, access | os.O_NONBLOCK | os.O_CLOEXEC)
    try:
        check_identity(fd, path, expected)
    except BaseException:
        os.close(fd)
        raise
    return fd


def _kept_fd(kept: Kept | None, expected: Identity) -> int | None:
    """Return an earlier relay's descriptor if it belongs to the expected device, or else None.

    A descriptor of another device, or of a device that has disconnected, is closed.
    """
    if kept is None:
        return None
    with suppress(OSError):  # ENODEV: the device has disconnected
        if Identity(ioctls.uniq(kept.fd), ioctls.phys(kept.fd)) == expected:
            return kept.fd
    os.close(kept.fd)
    return None


def snapshot_of(path: str, expected: Identity) -> Snapshot:
    """Read the snapshot of an input node. Raises OSError or WrongDeviceError."""
    fd = open_checked(path, expected)
    try:
        return ioctls.snapshot(fd)
    finally:
        ioctls.in_background(partial(os.close, fd))


class Source:
    """An open input node. ``fd`` is read by the forwarder.

    ``is_continued`` means that the descriptor was inherited from an earlier relay. ``on_close`` is
    called before the descriptor is closed, and ``on_exclusive`` when ``is_exclusive`` has changed.
    """

    def __init__(
        self, path: str, expected: Identity, snapshot: Snapshot, kept: Kept | None = None
    ) -> None:
        """Open the node, or use the descriptor of an earlier relay with its queued events.

        Raises OSError or WrongDeviceError.
        """
        self.path = path
        self.on_close: Callable[[], None] = lambda: None
        self.on_exclusive: Callable[[], None] = lambda: None
        fd = _kept_fd(kept, expected)
        self.is_continued = fd is not None
        self.fd = open_checked(path, expected) if fd is None else fd
        self._first_reported = snapshot.absinfo
        self._reader = StateReader(snapshot.absinfo)
        self.is_exclusive: bool | None = None  # unknown until it is set
        try:
            ioctls.set_monotonic(self.fd)
        except BaseException:
            os.close(self.fd)
            raise

    def mask(self, types: frozenset[int] | None) -> None:
        """Receive only these event types; None for all.

        EV_FF is always filtered out. The kernel echoes each event that starts an effect to the
        node's readers (drivers/input/input.c, input_get_disposition). On the mirror, such an event
        would look as if a program had started an effect.
        """
        ioctls.set_mask(self.fd, (_ALL_TYPES if types is None else types) - {codes.EV_FF})

    def set_exclusive(self, exclusive: bool) -> None:
        """Grab the input node so that no other program receives its events, or end the grab.

        Raises OSError.
        """
        if exclusive == self.is_exclusive:
            return
        with suppress(OSError):  # EINVAL: this descriptor has not grabbed the node
            ioctls.set_grab(self.fd, False)
        try:
            if exclusive:
                ioctls.set_grab(self.fd, True)
        except OSError as error:
            if error.errno != errno.EBUSY:
                raise
            raise OSError(errno.EBUSY, "another process has grabbed it (EVIOCGRAB)") from None
        self.is_exclusive = exclusive
        self.on_exclusive()

    def keys(self) -> frozenset[int]:
        """Return the pressed keys, and discard the queued key events."""
        return ioctls.keys(self.fd)

    def state(self) -> State:
        """Return the current state of the device."""
        return self._reader.read(self.fd)

    def set_axes(self, desired: Mapping[int, Axis], empty_queue: Callable[[], bytes]) -> None:
        """Set fuzz and flat of all axes. Without a desired value, restore the first reported one.

        ``empty_queue`` reads all queued events and returns them. EVIOCSABS also writes the value of
        the axis, which may be outdated by then. It is therefore only called if fuzz or flat
        changes, and the value is corrected afterwards. Otherwise the kernel would drop the next
        report of the device if it equalled the outdated value.
        """
        for code, info in self._changed_axes(desired):
            ioctls.set_absinfo(self.fd, code, info)
            self._correct_value(code, empty_queue)

    def has_axes(self, desired: Mapping[int, Axis]) -> bool:
        """Return whether all axes already have the fuzz and flat that ``set_axes`` would set."""
        return not any(self._changed_axes(desired))

    def _changed_axes(self, desired: Mapping[int, Axis]) -> Iterator[tuple[int, AbsInfo]]:
        """Yield each axis whose fuzz or flat has to change, with its present value."""
        for code, first in self._first_reported.items():
            if code == codes.ABS_MT_SLOT:
                continue
            axis = desired.get(code, Axis())
            fuzz = first.fuzz if axis.fuzz is None else axis.fuzz
            flat = first.flat if axis.flat is None else axis.flat
            current = ioctls.absinfo(self.fd, code)
            if (current.fuzz, current.flat) != (fuzz, flat):
                yield code, current._replace(fuzz=fuzz, flat=flat)

    def _correct_value(self, code: int, empty_queue: Callable[[], bytes]) -> None:
        """Set an axis to the value of its last queued event, and repeat while newer ones arrive."""
        for _ in range(_ROUNDS):
            last = last_value(empty_queue(), code)
            current = ioctls.absinfo(self.fd, code)
            if last is None or last == current.value:
                return
            ioctls.set_absinfo(self.fd, code, current._replace(value=last))

    def discard(self) -> bytes:
        """Read and return all queued events without forwarding them."""
        data = b""
        with suppress(BlockingIOError):
            while True:
                data += os.read(self.fd, ioctls.BATCH * ioctls.EVENT_SIZE)
        return data

    def close(self) -> None:
        """Close the descriptor."""
        self.on_close()
        ioctls.in_background(partial(os.close, self.fd))


def last_value(data: bytes, code: int) -> int | None:
    """Return the last value of an axis in raw events, or None without one."""
    axis = (codes.EV_ABS, code)
    values = [value for *event, value in ioctls.decode(data) if tuple(event) == axis]
    return values[-1] if values else None
