"""Forwarding of events between two pipes, and the search for lost events in raw bytes."""

from __future__ import annotations

import errno
from collections.abc import Iterator

import pytest
from hypothesis import given
from hypothesis import strategies as st
from uinputrelay._forwarding.deadzones import DeadZones
from uinputrelay._forwarding.forwarder import Forwarder, last_report, lost_at
from uinputrelay._kernel.state import State

from .pipes import EVENT, MirrorPipe, NodePipe, raw

SYN, LOST, X0, KEY = (0, 0, 0), (0, 3, 0), (3, 0, 0), (1, 30, 1)
KERNEL_SYN, CONTACT = (0, 0, 1), (0, 2, 0)  # ended by the kernel; SYN_MT_REPORT


@pytest.mark.parametrize(
    ("events", "offset"),
    [
        ([], -1),
        ([KEY, SYN], -1),
        ([X0, SYN, X0, SYN], -1),
        ([LOST, SYN], 0),
        ([KEY, SYN, LOST, SYN, LOST], 48),
    ],
)
def test_a_loss_is_found(events: list[tuple[int, int, int]], offset: int) -> None:
    assert lost_at(raw(*events)) == offset


def test_other_events_with_the_same_bytes_are_not_mistaken_for_a_loss() -> None:
    early = raw((3, 0, 0), (3, 0, 0), (0, 0, 0), at=(0, 0))
    assert lost_at(early) == -1


@pytest.mark.parametrize(
    ("events", "end"),
    [([], 0), ([KEY], 0), ([KEY, SYN], 2), ([KEY, SYN, KEY], 2), ([SYN, KEY, SYN, X0, X0], 3)],
)
def test_the_end_of_the_last_whole_frame_is_found(
    events: list[tuple[int, int, int]], end: int
) -> None:
    assert last_report(raw(*events)) == end * EVENT.size


Stamped = list[tuple[tuple[int, int], tuple[int, int, int]]]
TIMES = st.tuples(st.integers(0, 1 << 33), st.integers(0, 999_999))
EVENTS = st.sampled_from(
    [
        SYN,
        KERNEL_SYN,
        LOST,
        CONTACT,
        X0,
        KEY,
        (3, 3, 0),
        (3, 0, 3),
        (2, 0, -1),
        (4, 4, 3),
        (3, 1, 256),
    ]
)


@given(st.lists(st.tuples(TIMES, EVENTS), max_size=20))
def test_a_loss_is_found_at_its_offset(
    stamped: Stamped,
) -> None:
    data = b"".join(raw(event, at=time) for time, event in stamped)
    listed = [event for _, event in stamped]
    assert lost_at(data) == (listed.index(LOST) * EVENT.size if LOST in listed else -1)


@pytest.fixture
def ends() -> Iterator[tuple[Forwarder, NodePipe, MirrorPipe]]:
    device, mirror = NodePipe(State(axes={0: 5})), MirrorPipe(State(axes={0: 5}))
    forwarder = Forwarder(mirror, {0: 5})  # type: ignore[arg-type]
    forwarder.start(device, None)
    yield forwarder, device, mirror
    device.close()
    mirror.close()


Ends = tuple[Forwarder, NodePipe, MirrorPipe]
OFF = (1, 30, 0)


def test_frames_are_forwarded_unchanged_and_counted(ends: Ends) -> None:
    forwarder, device, mirror = ends
    device.put(raw(KEY, SYN, OFF, SYN))
    forwarder.forward()
    assert mirror.written() == [KEY, SYN, OFF, SYN]
    assert (forwarder.counters.events, forwarder.losses, forwarder.counters.reads) == (4, 0, 1)


def test_an_unfinished_frame_waits_for_its_end(ends: Ends) -> None:
    forwarder, device, mirror = ends
    device.put(raw(*[KEY, SYN] * 31, KEY, X0, OFF, SYN))
    forwarder.forward()
    assert mirror.written() == [KEY, SYN] * 31
    forwarder.forward()
    assert mirror.written() == [KEY, X0, OFF, SYN]


def test_an_unfinished_frame_before_a_loss_is_dropped(ends: Ends) -> None:
    forwarder, device, mirror = ends
    device.put(raw(*[KEY, SYN] * 31, KEY, X0, LOST, SYN))
    device.current = State(keys=frozenset({48}), axes={0: 9})
    forwarder.forward()
    forwarder.forward()
    assert mirror.written() == [*[KEY, SYN] * 31, (1, 48, 1), (3, 0, 9), SYN]
    assert forwarder.losses == 1


def test_a_frame_longer_than_a_batch_is_forwarded_in_parts(ends: Ends) -> None:
    forwarder, device, mirror = ends
    device.put(raw(*[KEY] * 70, SYN))
    forwarder.forward()
    forwarder.forward()
    assert mirror.written() == [*[KEY] * 70, SYN]


def test_events_during_a_state_query_are_part_of_the_state(ends: Ends) -> None:
    forwarder, device, mirror = ends
    device.during_state = [raw(OFF, SYN), raw(KEY, SYN)]
    device.current = State(keys=frozenset({30}), axes={0: 5})
    device.put(raw(LOST, SYN))
    forwarder.forward()
    assert mirror.written() == [KEY, SYN]
    with pytest.raises(BlockingIOError):
        forwarder.forward()


def test_removed_event_types_are_released_and_added_ones_pressed(ends: Ends) -> None:
    forwarder, device, mirror = ends
    device.current = mirror.current = State(keys=frozenset({30}), axes={0: 9})
    forwarder.start(device, frozenset({1}))
    assert mirror.written() == [(3, 0, 5), SYN]
    mirror.current = State(keys=frozenset({30}), axes={0: 5})
    forwarder.start(device, None)
    assert mirror.written() == [(3, 0, 9), SYN]
    forwarder.start(device, None)
    assert device.masks == [None, frozenset({1}), None]


def test_a_repeat_is_not_forwarded_before_its_press(ends: Ends) -> None:
    forwarder, device, mirror = ends
    repeat = (1, 30, 2)
    device.current = State(keys=frozenset({30}), axes={0: 5})
    device.put(raw(repeat, KERNEL_SYN, (2, 0, 4), repeat, SYN, repeat, KERNEL_SYN))
    forwarder.start(device, frozenset({1, 2}))
    assert mirror.written() == [(2, 0, 4), SYN, KEY, SYN]
    device.put(raw(repeat, KERNEL_SYN))
    forwarder.forward()
    assert mirror.written() == [repeat, KERNEL_SYN]


def test_a_press_and_its_release_are_two_frames(ends: Ends) -> None:
    forwarder, _, mirror = ends
    forwarder.press(240)
    assert mirror.written() == [(1, 240, 1), SYN, (1, 240, 0), SYN]


def test_a_device_may_disconnect_while_the_state_is_read_after_a_loss(
    ends: Ends, monkeypatch: pytest.MonkeyPatch
) -> None:
    forwarder, device, _ = ends

    def gone() -> State:
        raise OSError(errno.ENODEV, "EVIOCGKEY: No such device")

    monkeypatch.setattr(device, "state", gone)
    device.put(raw(KEY, SYN, LOST, SYN))
    forwarder.forward()
    assert forwarder.losses == 1


def test_stopping_releases_everything_in_one_frame(ends: Ends) -> None:
    forwarder, _, mirror = ends
    mirror.current = State(keys=frozenset({30, 48}), axes={0: 200})
    forwarder.stop()
    assert mirror.written() == [(1, 30, 0), (1, 48, 0), (3, 0, 5), SYN]


@pytest.mark.parametrize(
    ("of_device", "of_mirror", "written"),
    [
        pytest.param({0: 0, 1: 0}, {0: 5, 1: 5}, [], id="no report yet"),
        pytest.param({0: 0, 1: 0}, {0: 9, 1: 5}, [(3, 0, 5), SYN], id="nor after a relay's crash"),
        pytest.param({0: 0, 1: 5}, {0: 5, 1: 5}, [(3, 0, 0), SYN], id="held to the left"),
        pytest.param({0: 0, 1: 0}, {0: 0, 1: 0}, [], id="events have led into the corner"),
    ],
)
def test_the_axes_rest_until_the_device_has_reported_them(ends, of_device, of_mirror, written):
    forwarder, device, mirror = ends
    forwarder.stop()
    mirror.written()
    forwarder.rests = {0: 5, 1: 5}
    device.current = State(axes=of_device)
    mirror.current = State(axes=of_mirror)
    forwarder.start(device, None)
    assert mirror.written() == written


def test_a_dead_zone_applies_to_the_present_position_to_events_and_to_the_rest(ends: Ends) -> None:
    forwarder, device, mirror = ends
    device.current = mirror.current = State(axes={0: 5})
    forwarder.set_dead_zones(DeadZones({0: (2, 6)}))
    assert mirror.written() == [(3, 0, 6), SYN]
    device.put(raw((3, 0, 8), SYN, (3, 0, 9), SYN, (3, 0, 7), SYN))
    forwarder.forward()
    assert mirror.written() == [(3, 0, 6), SYN, (3, 0, 9), SYN, (3, 0, 6), SYN]
    mirror.current = State(axes={0: 9})
    forwarder.stop()
    assert mirror.written() == [(3, 0, 6), SYN]


def test_without_a_dead_zone_the_present_position_is_reported_again(ends: Ends) -> None:
    forwarder, device, mirror = ends
    forwarder.set_dead_zones(DeadZones({0: (2, 6)}))
    mirror.written()
    mirror.current = State(axes={0: 6})
    forwarder.set_dead_zones(None)
    assert mirror.written() == [(3, 0, 5), SYN]
    device.put(raw((3, 0, 7), SYN))
    forwarder.forward()
    assert mirror.written() == [(3, 0, 7), SYN]
