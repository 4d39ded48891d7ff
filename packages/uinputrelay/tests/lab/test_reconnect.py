"""A mirror stays while its device is disconnected, with all keys, contacts and axes released."""

from __future__ import annotations

import time
from dataclasses import replace

import pytest
from uinputrelay import AbsInfo

from .devices import (
    BTN_SOUTH,
    OTHER,
    SYN,
    Bench,
    Plug,
    Read,
    axis,
    desired,
    gamepad,
    key,
    touchpad,
)

pytestmark = pytest.mark.lab


def test_a_mirror_exists_before_its_device_connects(bench: Bench) -> None:
    (node,) = bench.apply(desired(gamepad())).peripherals[0].nodes
    assert (node.connected, node.error, node.differences) == (False, "", ())
    assert node.path == f"/dev/input/event{(node.minor or 0) - 64}"
    assert node.major == 13


def test_an_open_reader_gets_events_after_each_of_ten_reconnects(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad()))
    (before,) = bench.nodes()
    reader = read(before.path or "")
    for n in range(10):
        # Another device has taken the number of the gamepad, which now gets another one.
        source = plug(gamepad())
        (node,) = bench.wait_connected()
        assert (node.path, node.major, node.minor) == (before.path, before.major, before.minor)
        assert node.input_path == source.path
        source.frame(key(BTN_SOUTH, 1), axis(0, 200 + n))
        bench.step_until_idle()
        assert reader.events() == [key(BTN_SOUTH, 1), axis(0, 200 + n), SYN]
        source.unplug()
        bench.wait_disconnected()
        assert reader.events() == [key(BTN_SOUTH, 0), axis(0, 128), SYN]
        plug(gamepad(f"Other {n}"), OTHER)
        bench.step_until_idle()
        assert reader.events() == []


RUDDER, WHEEL = 7, 8


@pytest.mark.parametrize(
    ("codes", "expected"),
    [
        pytest.param((RUDDER,), 200, id="a dial keeps its position"),
        pytest.param((RUDDER, WHEEL), 128, id="a wheel and its rudder return to their centre"),
    ],
)
def test_only_axes_with_a_spring_move_when_the_device_disconnects(
    bench: Bench, plug: Plug, read: Read, codes: tuple[int, ...], expected: int
) -> None:
    ranges = dict.fromkeys(codes, AbsInfo(128, 0, 255))
    pad = replace(gamepad(), types={0: (), 1: (BTN_SOUTH,), 3: codes}, absinfo=ranges)
    bench.apply(desired(pad))
    source = plug(pad)
    (node,) = bench.wait_connected()
    source.frame(*(axis(code, 200) for code in codes))
    bench.step_until_idle()
    source.unplug()
    bench.wait_disconnected()
    assert read(node.path or "").state()[1] == dict.fromkeys(codes, expected)


def test_axes_return_to_the_positions_of_the_released_device_also_after_a_restart(
    bench: Bench, plug: Plug, read: Read
) -> None:
    """X Y Z RZ rest at 128, RX RY at 0; a thumb was on a stick when the device was first read."""
    sticks, triggers = (0, 1, 2, 5), (3, 4)
    first = {code: AbsInfo(255 if code in (2, 3) else 0, 0, 255) for code in (*sticks, *triggers)}
    pad = replace(gamepad(), types={0: (), 1: (BTN_SOUTH, 305), 3: tuple(first)}, absinfo=first)
    bench.apply(desired(pad))
    source = plug(pad)
    bench.wait_connected()
    source.frame(*(axis(code, 128) for code in sticks), *(axis(code, 0) for code in triggers))
    bench.step_until_idle()
    for later in (0.0, 20.0):
        bench.engine._look(time.monotonic() + later)
    source.frame(axis(0, 200), axis(3, 255))
    bench.step_until_idle()
    for later in (30.0, 90.0):  # the player holds them for longer
        bench.engine._look(time.monotonic() + later)
    source.unplug()
    bench.wait_disconnected()
    expected = dict.fromkeys(sticks, 128) | dict.fromkeys(triggers, 0)
    (node,) = bench.nodes()
    assert read(node.path or "").state()[1] == expected
    bench.restart()
    (node,) = bench.apply(desired(node.snapshot)).peripherals[0].nodes
    assert read(node.path or "").state()[1] == expected


def test_a_finger_and_a_button_are_released_once_when_the_device_disconnects(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(touchpad()))
    source = plug(touchpad())
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    down = [
        axis(0x2F, 1), axis(0x39, 7), axis(0x35, 300), axis(0x36, 400), key(330, 1),
        axis(0, 300), axis(1, 400), SYN,
    ]  # fmt: skip
    source.emit(*down)
    bench.step_until_idle()
    assert reader.events() == down
    source.unplug()
    bench.wait_disconnected()
    assert reader.events() == [axis(0x39, -1), key(330, 0), SYN]
    bench.step_until_idle()
    assert reader.events() == []
