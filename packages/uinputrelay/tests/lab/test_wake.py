"""The wake press on a real kernel (see wakepress.py).

Press and release are two frames: libinput would not notice them within one.
"""

from __future__ import annotations

import subprocess
from dataclasses import replace

import pytest
from inputid import codes
from uinputrelay import DesiredNode, DesiredPeripheral

from .devices import (
    ADDRESS,
    BTN_EAST,
    BTN_SOUTH,
    KEY_A,
    SYN,
    Bench,
    Plug,
    Read,
    desired,
    gamepad,
    key,
    keyboard_and_mouse,
)

pytestmark = pytest.mark.lab
REMOTE = keyboard_and_mouse()
PRESS = [key(codes.KEY_UNKNOWN, 1), SYN, key(codes.KEY_UNKNOWN, 0), SYN]


@pytest.mark.ci
def test_a_device_that_slept_gets_one_press_before_its_first_event(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(REMOTE, awake=False))
    reader = read(bench.nodes()[0].path or "")
    source = plug(REMOTE)
    device = read(source.path)
    source.frame(key(KEY_A, 1))  # the key that woke the device, before the relay reads it
    bench.wait_connected()
    bench.apply(desired(REMOTE, awake=True))
    bench.step_until_idle()
    assert reader.events() == [*PRESS, key(KEY_A, 1), SYN]
    assert device.events() == [key(KEY_A, 1), SYN]


def test_each_sleep_causes_one_press(bench: Bench, plug: Plug, read: Read) -> None:
    bench.apply(desired(REMOTE))
    reader = read(bench.nodes()[0].path or "")
    for awake, expected in ((None, []), (False, PRESS), (None, []), (False, PRESS)):
        bench.apply(desired(REMOTE, awake=awake))
        source = plug(REMOTE)
        bench.wait_connected()
        bench.apply(desired(REMOTE, awake=True))
        bench.step_until_idle()
        assert reader.events() == expected
        source.unplug()
        bench.wait_disconnected()


def test_a_restart_of_the_relay_does_not_lose_the_press(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(REMOTE, awake=False))
    bench.restart()
    bench.apply(desired(REMOTE, awake=False))
    reader = read(bench.nodes()[0].path or "")
    plug(REMOTE)
    bench.wait_connected()
    bench.step_until_idle()
    assert reader.events() == PRESS


# Some gamepads have a keyboard key, here KEY_RECORD.
RECORDING_PAD = replace(
    gamepad(), types={**gamepad().types, codes.EV_KEY: (codes.KEY_RECORD, BTN_SOUTH, BTN_EAST)}
)
NO_PRESS = {
    "a gamepad has no keyboard key": desired(gamepad(), awake=False),
    "a gamepad has a keyboard key": desired(RECORDING_PAD, awake=False),
    "its EV_KEY events are not forwarded": desired(
        REMOTE, types=frozenset({codes.EV_REL}), awake=False
    ),
}


@pytest.mark.parametrize("peripheral", NO_PRESS.values(), ids=NO_PRESS)
def test_no_press_if(bench: Bench, plug: Plug, read: Read, peripheral: DesiredPeripheral) -> None:
    bench.apply(peripheral)
    reader = read(bench.nodes()[0].path or "")
    plug(peripheral.nodes[0].snapshot)
    bench.wait_connected()
    bench.step_until_idle()
    assert reader.events() == []


def test_the_first_node_that_qualifies_gets_the_press_regardless_of_the_order(
    bench: Bench, plug: Plug, read: Read
) -> None:
    first, second = keyboard_and_mouse("First"), keyboard_and_mouse("Second")
    nodes = tuple(DesiredNode(snapshot, None) for snapshot in (gamepad(), first, second))
    bench.apply(DesiredPeripheral(ADDRESS, None, nodes, awake=False))
    readers = [read(node.path or "") for node in bench.nodes()]
    for snapshot in (second, gamepad(), first):
        plug(snapshot)
        bench.step_until_idle()
    bench.wait_connected()
    assert [reader.events() for reader in readers] == [[], PRESS, []]


def test_the_mirror_declares_key_unknown_but_not_its_snapshot(
    bench: Bench, plug: Plug, read: Read
) -> None:
    plug(REMOTE)
    bench.apply(DesiredPeripheral(ADDRESS))
    (node,) = bench.wait_connected()
    assert codes.KEY_UNKNOWN not in node.snapshot.codes(codes.EV_KEY)
    assert codes.KEY_UNKNOWN in read(node.path or "").snapshot().codes(codes.EV_KEY)


def test_an_existing_node_gets_the_press_when_the_device_is_awake_again(
    bench: Bench, plug: Plug, read: Read
) -> None:
    """bluetoothd keeps the uhid device of a keyboard while it is disconnected."""
    source = plug(REMOTE)
    subprocess.run(["udevadm", "settle"], check=True)
    bench.apply(desired(REMOTE, awake=False))  # the relay starts while the device sleeps
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    bench.apply(desired(REMOTE))  # the radio was switched off
    bench.step_until_idle()
    assert reader.events() == []
    bench.apply(desired(REMOTE, awake=True))
    source.frame(key(KEY_A, 1))
    bench.step_until_idle()
    assert reader.events() == [*PRESS, key(KEY_A, 1), SYN]


def test_an_existing_node_gets_the_press_before_its_next_event(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(REMOTE, awake=True))
    source = plug(REMOTE)
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    bench.apply(desired(REMOTE, awake=False))
    source.frame(key(KEY_A, 1))
    bench.step_until_idle()
    assert reader.events() == [*PRESS, key(KEY_A, 1), SYN]
    bench.apply(desired(REMOTE, awake=True))
    source.frame(key(KEY_A, 0))
    bench.step_until_idle()
    assert reader.events() == [key(KEY_A, 0), SYN]
