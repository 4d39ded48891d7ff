"""After lost events, readers see only whole frames and the current state of the device."""

from __future__ import annotations

import random
from itertools import cycle, groupby

import pytest
from inputid import codes
from uinputrelay._kernel import ioctls

from .devices import (
    BTN_SOUTH,
    KEY_A,
    SYN,
    Bench,
    Event,
    Plug,
    Read,
    axis,
    desired,
    gamepad,
    key,
    keyboard_and_mouse,
    touchpad,
)

pytestmark = pytest.mark.lab


def _frames(events: list[Event]) -> list[list[Event]]:
    groups = groupby(events, key=lambda event: event == SYN)
    return [list(group) for is_end, group in groups if not is_end]


@pytest.mark.ci
def test_after_an_overflow_the_mirror_has_the_state_of_the_device(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad()))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    device, mirror = read(source.path), read(node.path or "")
    for n in range(2000):
        source.frame(axis(0, n % 256), axis(1, n % 256), key(BTN_SOUTH, n % 2))
    source.frame(axis(3, 9), key(BTN_SOUTH, 1))
    bench.step_until_idle()
    assert mirror.state() == device.state()
    assert bench.nodes()[0].losses == 1
    source.frame(key(BTN_SOUTH, 0))
    bench.step_until_idle()
    assert mirror.state() == device.state()


def test_readers_never_see_a_part_of_a_frame(bench: Bench, plug: Plug, read: Read) -> None:
    """All axes have the same value in every frame, so different values mean a partial frame."""
    seed = random.randrange(1 << 32)
    print(f"seed {seed}")
    generator = random.Random(seed)
    bench.apply(desired(gamepad()))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    # The reader does not read during a step, and its queue holds 127 events, as the relay's does.
    # One step can forward more: a full queue, and the beginning of a frame from the step before.
    # So each frame has a key event, which takes room in the relay's queue but not in the reader's.
    ioctls.set_mask(mirror.fd, frozenset({codes.EV_ABS}))
    presses = cycle((key(BTN_SOUTH, 1), key(BTN_SOUTH, 0)))
    position = {0: 128, 1: 128, 3: 128, 4: 128}
    value = 0
    for _ in range(150):
        for _ in range(generator.choice((1, 3, 15, 17, 40))):
            value = (value + generator.randrange(1, 200)) % 256
            source.frame(next(presses), *(axis(code, value) for code in position))
        bench.engine.step(0)
        for frame in _frames(mirror.events()):
            position.update({code: new for _, code, new in frame})
            assert len(set(position.values())) == 1, frame
    bench.step_until_idle()
    mirror.events()
    assert bench.nodes()[0].losses > 0
    assert {mirror.state()[1][code] for code in position} == {value}


def test_contacts_are_synchronized_after_a_loss(bench: Bench, plug: Plug, read: Read) -> None:
    bench.apply(desired(touchpad()))
    source = plug(touchpad())
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    source.frame(axis(0x2F, 1), axis(0x39, 5), axis(0x35, 100), axis(0x36, 100), key(330, 1))
    bench.step_until_idle()
    reader.events()
    for n in range(2000):
        source.frame(
            axis(0x2F, 1), axis(0x35, n % 1000), axis(0x2F, 3), axis(0x39, n), axis(0x36, n % 900)
        )
    source.frame(axis(0x2F, 1), axis(0x39, -1))
    source.frame(axis(0x2F, 2), axis(0x39, 9), axis(0x35, 55))
    bench.step_until_idle()
    assert bench.nodes()[0].losses >= 1
    device = read(source.path)
    for code in (0x35, 0x36, 0x39):
        assert ioctls.slots(reader.fd, code, 5) == ioctls.slots(device.fd, code, 5)
    assert ioctls.slots(reader.fd, 0x39, 5) == (-1, -1, 9, 1999, -1)
    reader.events()
    source.frame(axis(0x35, 56))
    bench.step_until_idle()
    assert reader.events() == [axis(0x2F, 2), axis(0x35, 56), SYN]


def test_key_repeats_are_forwarded_once(bench: Bench, plug: Plug, read: Read) -> None:
    """The kernel repeats keys of the input node; a mirror with EV_REP would repeat them again."""
    remote = keyboard_and_mouse(repeats=True)
    bench.apply(desired(remote))
    source = plug(remote)
    (node,) = bench.wait_connected()
    device, mirror = read(source.path), read(node.path or "")
    source.frame(key(KEY_A, 1))
    sent: list[Event] = []
    seen: list[Event] = []
    while sent.count(key(KEY_A, 2)) <= 10:
        bench.engine.step(0.05)
        sent, seen = sent + device.events(), seen + mirror.events()
    source.frame(key(KEY_A, 0))
    bench.step_until_idle()
    sent, seen = sent + device.events(), seen + mirror.events()
    repeats = [event for event in sent if event == key(KEY_A, 2)]
    assert len(repeats) > 10
    assert [event for event in seen if event[0] == 1] == [event for event in sent if event[0] == 1]
