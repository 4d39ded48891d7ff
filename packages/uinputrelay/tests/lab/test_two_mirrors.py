"""A gamepad with keys that type: one mirror is the gamepad, and the other has these keys."""

from __future__ import annotations

import os
from contextlib import closing
from dataclasses import replace

import pytest
from uinputrelay import ReservedNumber
from uinputrelay._mirrors.keyboard import HidMirror, continue_mirror
from uinputrelay._mirrors.spec import mirror_spec

from .devices import (
    ADDRESS,
    BTN_EAST,
    BTN_SOUTH,
    KEY_A,
    KEY_B,
    OTHER,
    SYN,
    Bench,
    Plug,
    Read,
    axis,
    desired,
    gamepad,
    key,
    keyboard_and_mouse,
    wait_typed,
)

pytestmark = pytest.mark.lab
HAT0X = 16
ELITE = replace(gamepad(), types={**gamepad().types, 1: (*range(1, 128), BTN_SOUTH, BTN_EAST)})


@pytest.mark.qemu("the virtual console")
def test_each_event_arrives_on_one_mirror_and_none_on_the_console(
    bench: Bench, plug: Plug, read: Read, terminal: int
) -> None:
    bench.apply(replace(desired(ELITE), exclusive=True))
    source = plug(ELITE)
    pad, keyboard = (read(node.path or "") for node in bench.wait_connected())
    assert pad.snapshot() == replace(ELITE, types={**ELITE.types, 1: (240, BTN_SOUTH, BTN_EAST)})
    source.frame(key(BTN_SOUTH, 1), key(KEY_A, 1), axis(HAT0X, -1))
    source.frame(axis(2, 200))
    bench.step_until_idle()
    assert pad.events() == [key(BTN_SOUTH, 1), axis(HAT0X, -1), SYN, axis(2, 200), SYN]
    assert keyboard.events() == [key(KEY_A, 1), SYN]
    source.unplug()
    bench.wait_disconnected()
    assert pad.events() == [key(BTN_SOUTH, 0), axis(2, 0), axis(HAT0X, 0), SYN]
    assert keyboard.events() == [key(KEY_A, 0), SYN]
    plug(keyboard_and_mouse(), OTHER).emit(key(KEY_B, 1), SYN, key(KEY_B, 0), SYN)
    assert wait_typed(terminal, b"b") == b"b"


def test_both_mirrors_are_replaced_after_their_use_and_get_the_keys_that_are_held(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(ELITE))
    source = plug(ELITE)
    used = bench.wait_connected()
    both = desired(*(node.snapshot for node in used))
    numbers = [ReservedNumber(13, n.minor, ADDRESS, n.snapshot.fingerprint) for n in used]
    bench.apply(both, reserved=numbers)
    source.frame(key(BTN_SOUTH, 1), key(KEY_A, 1))
    bench.step_until_idle()
    bench.apply(both)
    new = bench.wait_connected()
    assert not {node.device for node in new} & {node.device for node in used}
    assert [read(node.path or "").state()[0] for node in new] == [{BTN_SOUTH}, {KEY_A}]


def test_the_keyboard_that_an_earlier_release_made_of_it_is_continued_and_outdated() -> None:
    spec = mirror_spec(keyboard_and_mouse())
    with closing(HidMirror(spec, "lab.test/pad")) as earlier:
        sysname = earlier.device.rpartition("/")[2]
        mirror = continue_mirror(mirror_spec(ELITE), "lab.test/pad", os.dup(earlier.owner), sysname)
        assert mirror.is_outdated
        assert "ABS_HAT0X: omitted by an earlier release" in mirror.differences
        assert mirror.state().axes == {}
        mirror.destroy()
