"""Only the desired event types are forwarded. A change of the types loses no key press."""

from __future__ import annotations

from pathlib import Path

import pytest
from inputid import codes
from uinputrelay import DesiredNode, DesiredPeripheral

from .devices import (
    ADDRESS,
    KEY_A,
    SYN,
    Bench,
    Plug,
    Read,
    desired,
    gamepad,
    key,
    keyboard_and_mouse,
    motion,
)

pytestmark = pytest.mark.lab
KEYS = frozenset({codes.EV_KEY})
REMOTE = keyboard_and_mouse()


@pytest.mark.ci
def test_a_node_with_only_keys_desired_forwards_no_motion(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(REMOTE, types=KEYS))
    source = plug(REMOTE)
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    source.frame(key(KEY_A, 1), motion(0, 5))
    source.frame(motion(0, 5), motion(1, -5))
    source.frame(key(KEY_A, 0), motion(1, 1))
    bench.step_until_idle()
    assert reader.events() == [key(KEY_A, 1), SYN, key(KEY_A, 0), SYN]


def test_motion_that_is_not_desired_does_not_wake_the_relay(bench: Bench, plug: Plug) -> None:
    bench.apply(desired(REMOTE, types=KEYS))
    source = plug(REMOTE)
    bench.wait_connected()
    bench.step_until_idle()
    before = bench.nodes()[0].reads
    for _ in range(300):
        source.frame(motion(0, 1))
    bench.step_until_idle()
    assert bench.nodes()[0].reads == before


def test_a_node_without_desired_event_types_is_not_opened(bench: Bench, plug: Plug) -> None:
    bench.apply(desired(gamepad(), types=frozenset()))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    assert source.path not in _open_files()
    for _ in range(300):
        source.frame(key(304, 1))
        source.frame(key(304, 0))
    bench.step_until_idle()
    (after,) = bench.nodes()
    assert (after.reads, after.events) == (0, 0)
    source.unplug()
    bench.wait_disconnected()
    assert node.connected


def _open_files() -> list[str]:
    paths = []
    for entry in Path("/proc/self/fd").iterdir():
        try:
            paths.append(str(entry.readlink()))
        except FileNotFoundError:
            continue
    return paths


def test_adding_keys_while_one_is_pressed_forwards_the_press(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(REMOTE, types=frozenset({codes.EV_REL})))
    source = plug(REMOTE)
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    source.frame(key(KEY_A, 1), motion(0, 5))
    bench.step_until_idle()
    assert reader.events() == [motion(0, 5), SYN]
    bench.apply(desired(REMOTE, types=KEYS))
    assert reader.events() == [key(KEY_A, 1), SYN]
    source.frame(key(KEY_A, 0))
    bench.step_until_idle()
    assert reader.events() == [key(KEY_A, 0), SYN]


@pytest.mark.parametrize("types", [frozenset({codes.EV_REL}), frozenset[int]()])
def test_removing_keys_while_one_is_pressed_releases_it(
    bench: Bench, plug: Plug, read: Read, types: frozenset[int]
) -> None:
    bench.apply(desired(REMOTE))
    source = plug(REMOTE)
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    source.frame(key(KEY_A, 1))
    bench.step_until_idle()
    bench.apply(desired(REMOTE, types=types))
    assert reader.events() == [key(KEY_A, 1), SYN, key(KEY_A, 0), SYN]


def test_events_that_were_queued_before_adding_types_are_forwarded_first_and_once(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(REMOTE, types=frozenset({codes.EV_REL})))
    source = plug(REMOTE)
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    source.frame(motion(0, 1))
    source.frame(key(KEY_A, 1))
    source.frame(motion(0, 2))
    bench.apply(desired(REMOTE))
    bench.step_until_idle()
    assert reader.events() == [motion(0, 1), SYN, motion(0, 2), SYN, key(KEY_A, 1), SYN]


def test_a_key_that_was_pressed_before_the_relay_started_is_pressed_on_the_mirror(
    bench: Bench, plug: Plug, read: Read
) -> None:
    source = plug(REMOTE)
    holder = read(source.path)
    source.frame(key(KEY_A, 1))
    bench.apply(desired(REMOTE))
    (node,) = bench.wait_connected()
    assert read(node.path or "").state()[0] == {KEY_A}
    assert holder.events() == [key(KEY_A, 1), SYN]


def test_a_new_node_gets_a_mirror_and_is_read_once_it_is_listed(
    bench: Bench, plug: Plug, read: Read
) -> None:
    source = plug(gamepad())
    bench.apply(DesiredPeripheral(ADDRESS))
    (node,) = bench.wait_connected()
    assert node.snapshot == gamepad()
    reader = read(node.path or "")
    source.frame(key(304, 1))
    bench.step_until_idle()
    assert reader.events() == []
    bench.apply(DesiredPeripheral(ADDRESS, None, (DesiredNode(node.snapshot, None),)))
    (listed,) = bench.nodes()
    assert (listed.path, listed.minor) == (node.path, node.minor)
    assert reader.events() == [key(304, 1), SYN]
