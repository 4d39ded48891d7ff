"""Rest positions of the axes of different devices."""

from __future__ import annotations

from dataclasses import replace
from itertools import product

import pytest
from uinputrelay import AbsInfo, Snapshot
from uinputrelay._kernel.restpositions import StillPeriods, rest_positions
from uinputrelay._kernel.state import State

X, Y, Z, RX, RY, RZ, RUDDER, GAS, BRAKE, HAT0X, PRESSURE = 0, 1, 2, 3, 4, 5, 7, 9, 10, 16, 24
THROTTLE, WHEEL, HAT0Y = 6, 8, 17
U8, U10, U16, S16 = (0, 255), (0, 1023), (0, 65535), (-32768, 32767)


def _pad(button: int = 304, **axes: tuple[int, tuple[int, int]]) -> Snapshot:
    """A gamepad whose axes are given as NAME=(reported value, range)."""
    info = {globals()[name]: AbsInfo(value, *limits) for name, (value, limits) in axes.items()}
    types = {0: (), 1: (button, button + 1), 3: tuple(info)}
    return Snapshot("Pad", 5, 1, 1, 1, types=types, absinfo=info)


# Gamepads, and the rest position of each of their axes.
PADS = {
    "DualSense: the triggers rest at 0, the sticks slightly off centre": (
        _pad(X=(129, U8), Y=(126, U8), Z=(0, U8), RX=(128, U8), RY=(127, U8), RZ=(0, U8)),
        {X: 129, Y: 126, Z: 0, RX: 128, RY: 127, RZ: 0},
    ),
    "DualSense before its first report": (
        _pad(X=(0, U8), Y=(0, U8), Z=(0, U8), RX=(0, U8), RY=(0, U8), RZ=(0, U8)),
        {X: 128, Y: 128, Z: 0, RX: 128, RY: 128, RZ: 0},
    ),
    "a pad whose right stick is Z and RZ (8BitDo, Switch clones)": (
        _pad(
            X=(128, U8),
            Y=(128, U8),
            Z=(128, U8),
            RZ=(127, U8),
            GAS=(0, U8),
            BRAKE=(0, U8),
        ),
        {X: 128, Y: 128, Z: 128, RZ: 127, GAS: 0, BRAKE: 0},
    ),
    "DualShock 4 without its driver: the right stick is Z and RZ, the triggers are RX and RY": (
        _pad(X=(128, U8), Y=(127, U8), Z=(129, U8), RZ=(128, U8), RX=(0, U8), RY=(0, U8)),
        {X: 128, Y: 127, Z: 129, RZ: 128, RX: 0, RY: 0},
    ),
    "the same before its first report": (
        _pad(X=(0, U8), Y=(0, U8), Z=(0, U8), RZ=(0, U8), GAS=(0, U8), BRAKE=(0, U8)),
        {X: 128, Y: 128, Z: 128, RZ: 128, GAS: 0, BRAKE: 0},
    ),
    "Xbox: signed sticks, triggers of ten bits": (
        _pad(
            X=(-300, S16),
            Y=(0, S16),
            RX=(0, S16),
            RY=(12, S16),
            Z=(0, U10),
            RZ=(0, U10),
        ),
        {X: -300, Y: 0, RX: 0, RY: 12, Z: 0, RZ: 0},
    ),
    "connected with the left stick deflected": (
        _pad(X=(255, U8), Y=(127, U8), RX=(128, U8), RY=(128, U8)),
        {X: 128, Y: 127, RX: 128, RY: 128},
    ),
    "connected with a trigger half pressed": (
        _pad(X=(128, U8), Y=(128, U8), RX=(128, U8), RY=(128, U8), Z=(60, U8), RZ=(0, U8)),
        {X: 128, Y: 128, RX: 128, RY: 128, Z: 0, RZ: 0},
    ),
    "a wheel whose pedals have reversed polarity": (
        _pad(288, X=(128, U8), Y=(128, U8), GAS=(65535, U16), BRAKE=(65535, U16)),
        {X: 128, Y: 128, GAS: 65535, BRAKE: 65535},
    ),
    "a gamepad that is connected with both triggers pulled": (
        _pad(X=(128, U8), Y=(128, U8), GAS=(1023, U10), BRAKE=(1023, U10)),
        {X: 128, Y: 128, GAS: 0, BRAKE: 0},
    ),
    "a joystick that can be twisted": (
        _pad(288, X=(128, U8), Y=(128, U8), RZ=(127, U8)),
        {X: 128, Y: 128, RZ: 127},
    ),
    "an empty Wii Balance Board weighs nothing": (
        _pad(HAT0X=(0, U16), HAT0Y=(0, U16)),
        {HAT0X: 0, HAT0Y: 0},
    ),
    "a rudder returns to its centre": (
        _pad(X=(0, U8), Y=(0, U8), RUDDER=(0, U8)),
        {X: 128, Y: 128, RUDDER: 128},
    ),
    "the dial of the Atari VCS Classic has no rest position": (
        _pad(RUDDER=(900, U10), HAT0X=(0, (-1, 1))),
        {HAT0X: 0},
    ),
    "rudder pedals without brakes or buttons return to their centre": (
        replace(_pad(RUDDER=(900, U10)), types={0: (), 3: (RUDDER,)}),
        {RUDDER: 512},
    ),
    "so does the rudder of a throttle": (
        _pad(288, THROTTLE=(0, U8), RUDDER=(0, U8)),
        {THROTTLE: 0, RUDDER: 128},
    ),
    "so do a wheel and its rudder": (
        _pad(288, WHEEL=(0, U8), RUDDER=(0, U8)),
        {WHEEL: 128, RUDDER: 128},
    ),
    "a hat returns to its centre, pressed or not": (
        _pad(X=(128, U8), Y=(128, U8), HAT0X=(1, (-1, 1))),
        {X: 128, Y: 128, HAT0X: 0},
    ),
}


@pytest.mark.parametrize(("snapshot", "expected"), PADS.values(), ids=PADS)
def test_rest_positions(snapshot: Snapshot, expected: dict[int, int]) -> None:
    assert rest_positions(snapshot) == expected


# States of a pad that was first read before it reported anything, with the seconds between them.
# RX and RY, which are its triggers, are then assumed to be a stick.
UNREAD = _pad(X=(0, U8), Y=(0, U8), Z=(0, U8), RZ=(0, U8), RX=(0, U8), RY=(0, U8))
RELEASED = {X: 128, Y: 128, Z: 128, RZ: 128, RX: 0, RY: 0}
PULLED = {**RELEASED, RX: 255}
NOISY = {**RELEASED, X: 131, RY: 2}
A_KEY = frozenset({304})
HELD = {
    "released for ten seconds": ([(RELEASED, 0), (NOISY, 5), (RELEASED, 10)], RELEASED),
    "released for a shorter time": ([(RELEASED, 0), (RELEASED, 9)], {}),
    "released for less time than a trigger was pulled": (
        [(PULLED, 0), (PULLED, 20), (RELEASED, 21), (RELEASED, 35), (PULLED, 36), (PULLED, 70)],
        RELEASED,
    ),
    "a stick is held forward": ([({**RELEASED, Y: 0}, now) for now in (0, 15)], {}),
    "a trigger is pulled all the time, but a stick moves": (
        [(PULLED, 0), ({**PULLED, X: 60}, 9), (PULLED, 18), ({**PULLED, X: 200}, 27)],
        {},
    ),
}


@pytest.mark.parametrize(("states", "rests"), HELD.values(), ids=HELD)
def test_rest_positions_are_found_while_the_device_is_released(
    states: list[tuple[dict[int, int], float]], rests: dict[int, int]
) -> None:
    periods = StillPeriods(UNREAD)
    for axes, now in states:
        periods.observe(State(axes=axes), now)
    assert periods.new_rests() == rests
    assert rest_positions(replace(UNREAD, rests=rests)) == (rests or rest_positions(UNREAD))


STICKS, TRIGGERS = (X, Y, RX, RY), (Z, RZ)
DUALSENSE = _pad(X=(128, U8), Y=(128, U8), RX=(128, U8), RY=(128, U8), Z=(0, U8), RZ=(0, U8))
AT_REST = dict.fromkeys(STICKS, 128) | dict.fromkeys(TRIGGERS, 0)


@pytest.mark.parametrize(
    "positions", [(0, 128, 255), pytest.param((0, 100, 128, 255), marks=pytest.mark.ci)], ids=str
)
def test_nothing_that_a_player_holds_becomes_a_rest_position(positions) -> None:
    """Neither at the first reading, nor for a long time, nor if an earlier release has stored it."""
    for values in product(positions, repeat=len(AT_REST)):
        held = dict(zip(AT_REST, values, strict=True))
        if held[RX] == held[RY] == 0:
            continue  # a stick moves within a circle
        first = {code: AbsInfo(value, *U8) for code, value in held.items()}
        assert rest_positions(replace(DUALSENSE, absinfo=first)) == AT_REST, held
        assert rest_positions(replace(DUALSENSE, rests=held)) == AT_REST, held
        periods = StillPeriods(DUALSENSE)
        for now in (0, 60):
            periods.observe(State(axes=held), now)
        assert periods.new_rests() == {}, held


def test_wrong_rest_positions_that_are_stored_are_replaced() -> None:
    periods = StillPeriods(replace(DUALSENSE, rests={**AT_REST, Y: 0}))
    for now in (0, 10):
        periods.observe(State(axes=AT_REST), now)
    assert periods.new_rests() == AT_REST


def test_a_device_with_a_pressed_key_is_not_still() -> None:
    periods = StillPeriods(UNREAD)
    for now in (0, 20, 40):
        periods.observe(State(axes=RELEASED, keys=A_KEY), now)
    assert periods.new_rests() == {}


def test_rest_positions_that_are_known_already_are_not_found_again() -> None:
    periods = StillPeriods(replace(UNREAD, rests=RELEASED))
    for now in (0, 20):
        periods.observe(State(axes=NOISY), now)
    assert periods.new_rests() == {}


def test_a_motion_sensor_measures_nothing_however_it_was_held() -> None:
    axes = {X: AbsInfo(12, *S16), Y: AbsInfo(8192, *S16), Z: AbsInfo(-40, *S16)}
    sensor = Snapshot("Motion", 5, 1, 1, 1, props=(6,), types={0: (), 3: tuple(axes)}, absinfo=axes)
    assert rest_positions(sensor) == {X: 0, Y: 0, Z: 0}


def test_a_lifted_finger_keeps_its_position_and_loses_its_pressure() -> None:
    axes = {
        X: AbsInfo(700, 0, 1919), Y: AbsInfo(300, 0, 1079), PRESSURE: AbsInfo(40, 0, 255),
        0x2F: AbsInfo(0, 0, 1), 0x35: AbsInfo(0, 0, 1919), 0x36: AbsInfo(0, 0, 1079),
    }  # fmt: skip
    types = {0: (), 1: (272, 325, 330), 3: tuple(axes)}
    pad = Snapshot("Touchpad", 5, 1, 1, 1, props=(0,), types=types, absinfo=axes)
    assert rest_positions(pad) == {PRESSURE: 0}
