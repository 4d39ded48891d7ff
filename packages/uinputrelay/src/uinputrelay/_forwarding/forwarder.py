"""Forward events from one input node to its mirror, as the unchanged bytes that the kernel returns.

Usually forward.c copies whole frames to the mirror (see ``thread.py``). A forwarder handles
everything else: lost events (SYN_DROPPED), and a frame that does not fit into the batch of 64
events. Events are changed only for a dead zone, and for the mirror of another model of gamepad.

    stopped --start()--> forwarding --SYN_DROPPED--> forwarding, after a synchronization
      ^                      |
      +-------- stop() ------+

A synchronization reads the state of both nodes and writes the difference to the mirror, in whole
frames. The same is done at the start and whenever the event types change.
"""

from __future__ import annotations

import ctypes
import errno
import os
import select
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import cache
from operator import or_
from typing import Protocol

from inputid import codes

from .._kernel import ioctls
from .._kernel.state import (
    REPORT,
    State,
    at_rest,
    difference,
    select_types,
    without_unreported_axes,
)
from .._mirrors.uinput import Mirror
from .deadzones import DeadZones
from .presses import Presses
from .translation import Translation
from .use import Uses

SIZE = ioctls.EVENT_SIZE
BATCH_BYTES = ioctls.BATCH * SIZE
# Offsets of the low bytes of an event's type and code. Types fit into one byte, and so do the codes
# of EV_SYN. Searching slices of these bytes takes a few loops in C.
_TYPES = slice(16, None, SIZE)
_CODES = slice(18, None, SIZE)
_REPEATED = 2
# Maximum number of reads while the state keeps changing. The next events synchronize such a device
# anyway, and during more reads its queue would overflow.
_ROUNDS = 4


class Readable(Protocol):
    """The part of an open input node that the forwarder uses."""

    fd: int

    def mask(self, types: frozenset[int] | None) -> None:
        """Receive only these event types; None for all."""

    def state(self) -> State:
        """Return the current state of the device."""


class Counters(ctypes.Structure):
    """Counts the read calls, and the events and frames that were written to the mirror.

    The layout equals `struct counters` of forward.c.
    """

    _fields_ = tuple((name, ctypes.c_ulonglong) for name in ("reads", "events", "frames"))


class Forwarder:
    """Forwards events to one mirror. Only one thread at a time may call it.

    ``counters`` and ``losses``, which counts SYN_DROPPED, never decrease. ``before_next`` is called
    once, before the next events are forwarded. ``rests`` are the rest positions of the axes.
    ``keyboard`` is the second mirror of a node that has two. ``uses`` counts the forwarded events
    for idle detection. ``translation`` is set while the mirror is that of another model.

    ``presses`` counts the presses of a gamepad. After ``await_press``, the next press and all later
    events wait in ``held`` until ``admit``. The caller can choose another mirror meanwhile.
    """

    def __init__(
        self, mirror: Mirror, rests: Mapping[int, int], presses: Presses | None = None
    ) -> None:
        self.counters = Counters()
        self.losses = 0
        self.before_next: Callable[[], None] | None = None
        self._mirror = mirror
        self.keyboard: Mirror | None = None
        self._moved_keys: frozenset[int] = frozenset()
        self.rests = rests
        self._source: Readable | None = None
        self._types: frozenset[int] | None = frozenset()
        self.dead_zones: DeadZones | None = None
        self.uses: Uses | None = None
        self.translation: Translation | None = None
        self.presses = presses
        self.held = b""
        self._unfinished = b""  # the beginning of a frame whose end was not read yet

    @property
    def is_forwarding(self) -> bool:
        """Whether events of any type are being forwarded."""
        return self._source is not None and self._types != frozenset()

    def start(self, source: Readable, types: frozenset[int] | None) -> None:
        """Forward these event types from now on, and synchronize the mirror with the device.

        If EV_KEY is added, the mirror gets the pressed keys. If it is removed, they are released.
        """
        if source is self._source:
            if types == self._types:
                return
            if not self.is_forwarding:  # a ``Discarder`` may have left events
                source.mask(frozenset())
                self._empty_queue(source.fd, forward=False)
        else:
            self._source = source
            self._unfinished = b""
            self._restart_presses()
        source.mask(types)
        self._types = types
        self._synchronize(forward=True)

    def set_dead_zones(self, dead_zones: DeadZones | None) -> None:
        """Change the dead zones, and report the present position of each axis accordingly."""
        if dead_zones != self.dead_zones:
            self.dead_zones = dead_zones
            self._synchronize(forward=True)

    def set_keyboard(self, keyboard: Mirror | None, keys: frozenset[int]) -> None:
        """Forward ``keys`` to the second mirror ``keyboard``, or to no second mirror if it is None.

        Keys that are pressed on the previous second mirror are released.
        """
        try:
            if self.keyboard is not None:
                self._emit(State(keys=self.keyboard.state().keys), State())
        finally:  # the previous second mirror may be destroyed next
            self.keyboard = keyboard
            self._moved_keys = keys
        self._synchronize(forward=True)

    def stop(self) -> None:
        """Stop forwarding, and release all keys, contacts and axes of the mirror in one frame."""
        self._source = None
        self._unfinished = b""
        self._restart_presses()
        self._release()

    def _restart_presses(self) -> None:
        self.held = b""
        if self.presses is not None:
            self.presses.restart(self.rests)

    @property
    def awaits_press(self) -> bool:
        """Whether ``await_press`` was called, and ``admit`` was not called since."""
        return self.presses is not None and self.presses.is_awaited

    def await_press(self) -> None:
        """Keep the next press of a gamepad from the mirror, until ``admit`` is called."""
        if self.presses is not None:
            self.presses.set_awaited(True)

    def admit(self) -> None:
        """Forward the ``held`` events, and let all further presses pass."""
        held = self.held
        self.held = b""
        if self.presses is not None:
            self.presses.set_awaited(False)
        if held and self.is_forwarding:
            self._write_to_mirror(held)
        self._synchronize(forward=True)

    def leave_mirror(self) -> None:
        """Release what the device holds on the mirror. ``enter_mirror`` has to follow."""
        if self._source is not None:
            self._release()

    def enter_mirror(self, mirror: Mirror, translation: Translation | None) -> None:
        """Forward to this mirror from now on, and synchronize it with the device."""
        self._mirror = mirror
        self.translation = translation
        self._synchronize(forward=True)

    def _release(self) -> None:
        current = self.state()
        for frame in difference(current, self._centred(at_rest(current, self.rests))):
            self._write_to_mirror(ioctls.encode(frame))

    def press(self, code: int) -> None:
        """Press and release one key on the mirror: two frames, in one write.

        libinput and other readers compare the keys at the end of each frame. They would miss a
        press and a release within one frame (Linux bff5bf9db1c9, asus-wireless).
        """
        frames = [event for value in (1, 0) for event in ((codes.EV_KEY, code, value), REPORT)]
        self._write(ioctls.encode(frames))

    def forward_queue(self) -> bytes:
        """Forward all queued events, and return them."""
        if self._source is None:
            return b""
        read: list[bytes] = []
        if not self._empty_queue(self._source.fd, forward=True, read=read) and self.is_forwarding:
            self._synchronize(forward=False)
        return b"".join(read)

    @property
    def copy_target(self) -> int:
        """The descriptor to which whole frames can be copied, or -1 if ``forward`` is needed."""
        needs_python = self._unfinished or self.keyboard is not None
        return -1 if needs_python else self._mirror.fd

    def forward(self, data: bytes = b"") -> None:
        """Forward events that were read from the input node. Without any, read one batch.

        Raises BlockingIOError if nothing is queued, and OSError (ENODEV) if the device was removed.
        """
        if self._source is None:
            return
        data = data or os.read(self._source.fd, BATCH_BYTES)
        self.counters.reads += 1
        if self.dead_zones is not None:
            data = self.dead_zones.events(data)
        if self.before_next is not None:
            self._call_before_next()
        if (offset := lost_at(data)) >= 0:
            self._recover(data[:offset])
        else:
            self._write_whole_frames(self._unfinished + data)

    def _call_before_next(self) -> None:
        call = self.before_next
        self.before_next = None
        if call is not None:
            call()

    def _write(self, data: bytes) -> None:
        """Write events of the device to the mirror, unless they have to wait for ``admit``."""
        if self.presses is not None:
            self.presses.note(data)
            if self.presses.has_arrived:
                self.held += data
                return
            if self.presses.is_awaited:
                # A trigger's button comes before the press that its axis makes.
                data = self.presses.without_trigger_buttons(data)
        self._write_to_mirror(data)

    def _write_to_mirror(self, data: bytes) -> None:
        """Write events, at most one batch at a time: more would not fit into a reader's queue."""
        for start in range(0, len(data), BATCH_BYTES):
            batch = data[start : start + BATCH_BYTES]
            # The kernel drops the codes that a mirror lacks, and frames that are empty then.
            os.write(self._mirror.fd, self.translation.events(batch) if self.translation else batch)
            if self.keyboard is not None:
                os.write(self.keyboard.fd, only_keys(batch, self._moved_keys))
        if self.uses is not None:
            self.uses.note(data)
        self.counters.events += len(data) // SIZE
        # The type and the code of SYN_REPORT are both 0.
        self.counters.frames += bytes(map(or_, data[_TYPES], data[_CODES])).count(0)

    def _write_whole_frames(self, data: bytes) -> None:
        """Write the complete frames to the mirror, and buffer an unfinished frame at the end.

        The buffered frame is dropped if its end is lost.
        """
        end = last_report(data)
        if end == 0 and len(data) >= BATCH_BYTES:
            end = len(data)  # a frame that is longer than a batch cannot be kept whole
        if end:
            self._write(data[:end])
        self._unfinished = data[end:]

    def _recover(self, before: bytes) -> None:
        """Recover from SYN_DROPPED: forward the complete frames ``before`` it, then synchronize."""
        self._write_before_loss(before)
        self.losses += 1
        try:
            self._synchronize(forward=False)
        except OSError as error:
            if error.errno != errno.ENODEV:
                raise
            # The device was removed; the next call of ``forward`` raises this error again.

    def _write_before_loss(self, before: bytes) -> None:
        """Write the complete frames that precede a SYN_DROPPED, and drop the unfinished frame."""
        data = self._unfinished + before
        self._unfinished = b""
        if end := last_report(data):
            self._write(data[:end])

    def _synchronize(self, *, forward: bool) -> None:
        """Make the mirror's state match the device's state, by writing the difference as events.

        Queued events are forwarded first, or discarded without ``forward``, as after a loss.
        EVIOCGKEY discards queued key events, since the state that it returns includes them. If
        events are queued after the state was read, the state is outdated and is read again.
        """
        source = self._source
        if source is None or self.held:  # ``admit`` synchronizes
            return
        for _ in range(_ROUNDS):
            forward = self._empty_queue(source.fd, forward=forward)
            target = source.state()
            if not _has_events(source.fd):
                break
        current = self.state()
        idle = at_rest(current, self.rests)
        target = without_unreported_axes(target, current, self.rests)
        target = self._centred(select_types(target, idle, self._types))
        self._emit(current, target)
        if self.presses is not None and not self.held:
            for code, position in target.axes.items():
                self.presses.move(code, position)

    def state(self) -> State:
        """Return the state of the mirror, in the device's codes, with the second mirror's keys."""
        state = self._mirror.state()
        if self.translation is not None:
            state = self.translation.state_of_gamepad(state)
        if self.keyboard is None:
            return state
        return replace(state, keys=state.keys | self.keyboard.state().keys)

    def _centred(self, state: State) -> State:
        """Return the state with each axis that is inside its dead zone moved to the centre."""
        if self.dead_zones is None:
            return state
        return replace(state, axes=self.dead_zones.positions(state.axes))

    def _empty_queue(self, fd: int, *, forward: bool, read: list[bytes] | None = None) -> bool:
        """Read all queued events, forward them if ``forward``, and append them to ``read``.

        Return False after a loss; nothing that follows it is forwarded. Key repeats are not
        forwarded either: the mirror may not have received the press yet.
        """
        forward = forward and self.is_forwarding
        while (data := _read(fd)) is not None:
            self.counters.reads += 1
            if self.before_next is not None:
                self._call_before_next()
            if read is not None:
                read.append(data)
            if self.dead_zones is not None:
                data = self.dead_zones.events(data)
            if forward and (offset := lost_at(data)) >= 0:
                self._write_before_loss(without_repeats(data[:offset]))
                self.losses += 1
                forward = False
            elif forward:
                self._write_whole_frames(self._unfinished + without_repeats(data))
        return forward

    def _emit(self, current: State, target: State) -> None:
        for frame in difference(current, target):
            self._write(ioctls.encode(frame))


class Discarder:
    """Counts the events of an input node for idle detection, and forwards none of them.

    It replaces the ``Forwarder`` of a node that is watched while no event type is desired.
    """

    def __init__(self, fd: int, uses: Uses) -> None:
        self._fd = fd
        self.uses: Uses | None = uses
        self.counters = Counters()
        self.before_next: Callable[[], None] | None = None
        self.dead_zones: DeadZones | None = None
        self.translation: Translation | None = None
        self.presses: Presses | None = None
        self.held = b""
        self.copy_target = _null_device()

    def forward(self, data: bytes = b"") -> None:
        """Count the events in ``data`` for idle detection. Without any, read and count one batch.

        Raises the same errors as ``Forwarder.forward``.
        """
        data = data or os.read(self._fd, BATCH_BYTES)
        if self.uses is not None:
            self.uses.note(data)


@cache
def _null_device() -> int:
    return os.open(os.devnull, os.O_WRONLY | os.O_CLOEXEC)


def lost_at(data: bytes) -> int:
    """Return the offset of the first SYN_DROPPED event, or -1 without one."""
    types = data[_TYPES]
    event_codes = data[_CODES]
    index = event_codes.find(codes.SYN_DROPPED)
    while index >= 0 and types[index] != codes.EV_SYN:
        index = event_codes.find(codes.SYN_DROPPED, index + 1)
    return index * SIZE if index >= 0 else -1


def last_report(data: bytes) -> int:
    """Return the offset after the last SYN_REPORT event, or 0 without one."""
    types = data[_TYPES]
    event_codes = data[_CODES]
    index = types.rfind(codes.EV_SYN)
    while index >= 0 and event_codes[index] != codes.SYN_REPORT:
        index = types.rfind(codes.EV_SYN, 0, index)
    return (index + 1) * SIZE


def without_repeats(data: bytes) -> bytes:
    """Return the events without key repeats (value 2) and without frames of key repeats only."""
    kept: list[bytes] = []
    frame: list[bytes] = []
    removed = False
    for start in range(0, len(data), SIZE):
        event = data[start : start + SIZE]
        _, _, event_type, code, value = ioctls.EVENT.unpack(event)
        if event_type == codes.EV_KEY and value == _REPEATED:
            removed = True
            continue
        frame.append(event)
        if (event_type, code) == (codes.EV_SYN, codes.SYN_REPORT):
            if not removed or len(frame) > 1:
                kept += frame
            frame = []
            removed = False
    return b"".join(kept + frame)


def only_keys(data: bytes, keys: frozenset[int]) -> bytes:
    """Return the events of these keys with the scan code before each, and the ends of frames."""
    kept = []
    scan = b""
    for start in range(0, len(data), SIZE):
        event = data[start : start + SIZE]
        _, _, event_type, code, _ = ioctls.EVENT.unpack(event)
        if event_type == codes.EV_KEY and code in keys:
            kept += [scan, event]
        elif event_type == codes.EV_SYN:
            kept.append(event)
        scan = event if (event_type, code) == (codes.EV_MSC, codes.MSC_SCAN) else b""
    return b"".join(kept)


def _read(fd: int) -> bytes | None:
    """Read one batch. Return None if nothing is queued or the device was removed."""
    try:
        return os.read(fd, BATCH_BYTES)
    except BlockingIOError:
        return None
    except OSError as error:
        if error.errno == errno.ENODEV:
            return None
        raise


def _has_events(fd: int) -> bool:
    poll = select.poll()
    poll.register(fd, select.POLLIN)
    return any(mask & select.POLLIN for _, mask in poll.poll(0))
