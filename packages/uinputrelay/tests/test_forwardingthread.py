"""The thread that forwards the events of one input node, with and without the compiled function."""

from __future__ import annotations

import ctypes
import errno
import os
import select
from collections.abc import Iterator
from itertools import permutations
from pathlib import Path
from queue import SimpleQueue

import pytest
from uinputrelay import AbsInfo, Snapshot
from uinputrelay._forwarding.deadzones import DeadZones
from uinputrelay._forwarding.forwarder import Forwarder
from uinputrelay._forwarding.presses import Presses
from uinputrelay._forwarding.thread import LIBRARY, ForwardingThread
from uinputrelay._forwarding.translation import translation
from uinputrelay._forwarding.use import Uses
from uinputrelay._kernel.ioctls import decode
from uinputrelay._kernel.restpositions import rest_positions
from uinputrelay._kernel.state import State

from .gamepads import DUALSENSE, XBOX, XBOX_ONE
from .pipes import MirrorPipe, NodePipe, raw

Event = tuple[int, int, int]
KEY, SYN, LOST, CONTACT = (1, 304, 1), (0, 0, 0), (0, 3, 0), (0, 2, 0)
X, LAST_AXIS, INT32_MAX = 0, 0x3F, 2**31 - 1
TIMEOUT = 30  # s


class WatchedForwarder(Forwarder):
    """Counts the batches that it reads or receives, which the compiled function has not copied."""

    interpreted = 0

    def forward(self, data: bytes = b"") -> None:
        super().forward(data)
        self.interpreted += 1


class Pad:
    """An input node with its mirror. ``ended`` has the arguments of ``on_end``."""

    def __init__(self, library: ctypes.CDLL | None) -> None:
        self.library = library
        self.device, self.mirror = NodePipe(State()), MirrorPipe(State())
        self.forwarder = WatchedForwarder(self.mirror, {})  # type: ignore[arg-type]
        self.forwarder.start(self.device, None)
        self.ended: SimpleQueue[OSError | None] = SimpleQueue()

    def start(self) -> ForwardingThread:
        return ForwardingThread(self.device.fd, self.forwarder, self.ended.put, self.library)

    def receive(self, count: int) -> list[Event]:
        """Wait until the mirror has received this many events."""
        received: list[Event] = []
        while len(received) < count:
            assert select.select([self.mirror._out], [], [], TIMEOUT)[0], received
            received += self.mirror.written()
        return received

    def forward(self, events: list[Event], count: int) -> list[Event]:
        """Queue events, and run a thread until the mirror has received ``count``."""
        self.device.put(raw(*events))
        thread = self.start()
        received = self.receive(count)
        thread.stop()
        return received + self.mirror.written()

    def run_to_end(self) -> OSError | None:
        """Run a thread until it ends by itself, and return the argument of ``on_end``."""
        thread = self.start()
        ended = self.ended.get(timeout=TIMEOUT)
        thread.stop()
        return ended


@pytest.fixture(params=[LIBRARY, None], ids=["compiled", "interpreted"])
def pad(request: pytest.FixtureRequest) -> Iterator[Pad]:
    assert LIBRARY, "HATCH_BUILD_HOOK_ENABLE_CUSTOM was not set when the wheel was built"
    new = Pad(request.param)
    yield new
    new.device.close()
    new.mirror.close()
    assert new.ended.empty()


# The queued events, and the number of reads that they need.
WHOLE = {
    "a frame": ([KEY, SYN], 1),
    "several frames": ([KEY, SYN, KEY, SYN], 1),
    "the end of a contact": ([CONTACT, SYN], 1),
    "more than two batches": ([KEY, SYN] * 65, 3),
}


@pytest.mark.parametrize(("events", "reads"), WHOLE.values(), ids=WHOLE)
def test_whole_frames_are_copied_and_counted(pad: Pad, events: list[Event], reads: int) -> None:
    assert pad.forward(events, len(events)) == events
    assert (pad.forwarder.counters.reads, pad.forwarder.counters.events) == (reads, len(events))
    assert pad.forwarder.interpreted == (0 if pad.library else reads)


# The queued events, what the mirror receives, and the losses.
OTHERS = {
    "a loss at the end": ([KEY, SYN, LOST, SYN], [KEY, SYN], 1),
    "a loss at the beginning": ([LOST, SYN, KEY, SYN], [], 1),
    "an unfinished frame": ([KEY, SYN, KEY], [KEY, SYN], 0),
    "only a contact": ([KEY, CONTACT], [], 0),
    "a frame across two batches": ([KEY, KEY, SYN] * 22, [KEY, KEY, SYN] * 22, 0),
}


@pytest.mark.parametrize(("events", "received", "losses"), OTHERS.values(), ids=OTHERS)
def test_other_events_are_left_to_the_forwarder(
    pad: Pad, events: list[Event], received: list[Event], losses: int
) -> None:
    assert pad.forward(events, len(received)) == received
    assert pad.forwarder.losses == losses


def test_the_next_thread_completes_an_unfinished_frame(pad: Pad) -> None:
    assert pad.forward([KEY], 0) == []
    assert pad.forward([CONTACT, SYN], 3) == [KEY, CONTACT, SYN]


def test_events_are_forwarded_as_they_arrive(pad: Pad) -> None:
    thread = pad.start()
    for _ in range(3):
        pad.device.put(raw(KEY, SYN))
        assert pad.receive(2) == [KEY, SYN]
    thread.stop()


@pytest.mark.parametrize(
    "zones",
    [{X: (8, 128)}, {X: (8, -3), LAST_AXIS: (1, 136)}, {X: (INT32_MAX, 128)}],
    ids=["a stick", "two axes", "the largest flat"],
)
def test_dead_zones_are_applied_as_the_forwarder_applies_them(
    pad: Pad, zones: dict[int, tuple[int, int]]
) -> None:
    dead_zones = DeadZones(zones)
    pad.forwarder.set_dead_zones(dead_zones)
    values = (-INT32_MAX, -12, -11, 0, 5, 6, 119, 120, 136, 137, INT32_MAX)
    axes = [(3, code, value) for code in (X, 1, LAST_AXIS) for value in values]
    expected = [(3, code, dead_zones.position(code, value)) for _, code, value in axes]
    others = [(2, X, 120), SYN]  # REL_X has the same code as ABS_X
    assert pad.forward([*axes, *others], len(axes) + 2) == [*expected, *others]
    assert pad.forwarder.interpreted == (0 if pad.library else 1)


def test_a_node_that_cannot_be_read_ends_the_thread(pad: Pad) -> None:
    os.dup2(pad.mirror.fd, pad.device.fd)  # not open for reading
    os.dup2(pad.device._in, pad.mirror._out)  # a pipe without a reader is reported by epoll
    error = pad.run_to_end()
    assert error is not None
    assert error.errno == errno.EBADF


def test_a_mirror_that_cannot_be_written_ends_the_thread(pad: Pad) -> None:
    os.dup2(pad.device.fd, pad.mirror.fd)  # not open for writing
    pad.device.put(raw(KEY, SYN))
    error = pad.run_to_end()
    assert error is not None
    assert error.errno == errno.EBADF


def test_an_unexpected_error_is_logged_and_reported(
    pad: Pad, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(pad.forwarder, "forward", lambda _: 1 / 0)
    pad.device.put(raw(LOST, SYN))
    assert str(pad.run_to_end()) == "[Errno 5] unexpected error: division by zero"
    assert "ZeroDivisionError" in caplog.text


def test_events_that_follow_a_call_stay_queued_for_the_engine(pad: Pad) -> None:
    pad.forwarder.before_next = lambda: None
    pad.start().stop()
    assert pad.ended.empty()
    pad.device.put(raw(KEY, SYN))
    assert pad.run_to_end() is None
    assert os.read(pad.device.fd, 1024) == raw(KEY, SYN)


def test_a_thread_leaves_no_open_file(pad: Pad) -> None:
    before = set(Path("/proc/self/fd").iterdir())
    pad.start().stop()
    assert set(Path("/proc/self/fd").iterdir()) <= before


@pytest.mark.parametrize(
    ("events", "count"),
    [([(3, X, 16), (3, X, -16), (3, 0x28, 99), (4, 4, 7)], 0), ([(3, X, 10), (3, X, 17), (3, X, 30)], 1), ([KEY, (2, X, 1)], 2)],
    ids=["noise and counters", "a slow movement", "a key and a pointer"],
)  # fmt: skip
def test_only_events_beyond_the_noise_count_as_use(
    pad: Pad, events: list[Event], count: int
) -> None:
    axes = {X: AbsInfo(0, -128, 128), 0x28: AbsInfo(0, 0, 255)}
    pad.forwarder.uses = Uses.of(Snapshot("Pad", 5, 1, 2, 3, types={3: tuple(axes)}, absinfo=axes))
    assert pad.forward([*events, SYN], len(events) + 1) == [*events, SYN]
    assert pad.forwarder.uses.count == count


@pytest.mark.parametrize(("gamepad", "mirror"), list(permutations((DUALSENSE, XBOX, XBOX_ONE), 2)))
def test_the_compiled_function_translates_as_python_does(pad, gamepad, mirror):
    pad.forwarder.translation = between = translation(gamepad, mirror)
    values = (-INT32_MAX, -1, 0, 1, 127, 128, 511, 512, 32768, INT32_MAX)
    controls = [(kind, code) for kind in (1, 3) for code in gamepad.codes(kind)]
    events = [event for value in values for it in controls for event in ((*it, value), SYN)]
    expected = decode(between.events(raw(*events)))
    assert pad.forward(events, len(expected)) == expected
    assert (pad.forwarder.interpreted == 0) is bool(pad.library)


def count_presses(pad):
    presses = pad.forwarder.presses = Presses(DUALSENSE.absinfo)
    presses.restart(rest_positions(DUALSENSE))
    return presses


def moves(code, *positions):
    return [event for position in positions for event in ((3, code, position), SYN)]


LEFT_TRIGGER, ITS_BUTTON, HAT = 2, (1, 312, 1), 16
PRESSES = {
    "a button": ([KEY, SYN], 1),
    "a release and a repeat": ([(1, 304, 0), (1, 304, 2), SYN], 0),
    "a stick that drifts": (moves(X, 128, 131, 180, 150), 0),
    "a stick that is pushed twice": (moves(X, 128, 255, 250, 128, 0), 2),
    "a stick that is stuck": (moves(X, 250, 251), 0),
    "a stick that trembles at the limit": (moves(X, 190, 193, 190, 193), 0),
    "a trigger on a cushion": ([*moves(LEFT_TRIGGER, 0, 20), ITS_BUTTON, SYN], 0),
    "a trigger that rests at the other end": (moves(LEFT_TRIGGER, 255, 254), 0),
    "a trigger that is pulled": (moves(LEFT_TRIGGER, 0, 128), 1),
    "the direction pad": (moves(HAT, 0, -1), 1),
    "an axis without a rest position": (moves(LAST_AXIS, 0, INT32_MAX), 0),
}


@pytest.mark.parametrize(("events", "count"), PRESSES.values(), ids=PRESSES)
def test_only_what_a_person_does_on_purpose_is_a_press(pad, events, count):
    presses = count_presses(pad)
    assert pad.forward(events, len(events)) == events
    assert presses.counter.count == count


def test_a_resting_gamepad_needs_no_interpreter(pad):
    count_presses(pad)
    pad.forwarder.await_press()
    noise = moves(X, 128, 130)
    assert pad.forward(noise, 4) == noise
    assert (pad.forwarder.interpreted == 0) is bool(pad.library)


@pytest.mark.parametrize("press", [[KEY, SYN], moves(X, 128, 255)], ids=["button", "stick"])
def test_the_first_press_waits_for_the_engine_and_is_not_lost(pad, press):
    presses = count_presses(pad)
    pad.forwarder.await_press()
    pad.device.put(raw(*press))
    assert pad.run_to_end() is None
    assert (presses.take(), pad.mirror.written()) == (True, [])
    pad.forwarder.admit()
    assert pad.mirror.written() == press
    assert pad.forward(press, len(press)) == press


def test_the_button_of_a_trigger_waits_for_the_first_press(pad):
    count_presses(pad)
    pad.forwarder.await_press()
    assert pad.forward([ITS_BUTTON, SYN], 1) == [SYN]
    pad.device.current = State(keys=frozenset({312}))
    pad.forwarder.admit()
    assert pad.mirror.written() == [ITS_BUTTON, SYN]
