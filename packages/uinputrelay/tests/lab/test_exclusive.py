"""With ``exclusive``, no other program on the host receives events of an input node."""

from __future__ import annotations

import os
import subprocess
from dataclasses import replace

import pytest
from uinputrelay import DesiredPeripheral
from uinputrelay._kernel import ioctls

from harness.waiting import wait_until

from .devices import (
    ADDRESS,
    BTN_SOUTH,
    KEY_A,
    KEY_B,
    SYN,
    Bench,
    Plug,
    Read,
    Source,
    axis,
    desired,
    gamepad,
    is_readable,
    key,
    keyboard_and_mouse,
    wait_typed,
)

pytestmark = pytest.mark.lab

NOTHING: frozenset[int] = frozenset()
ALONE = replace(desired(gamepad()), exclusive=True)
UNCLAIMED = replace(desired(gamepad(), types=NOTHING), exclusive=True)


@pytest.mark.ci
def test_only_the_mirror_receives_the_events(bench: Bench, plug: Plug, read: Read) -> None:
    source = plug(gamepad())
    host = read(source.path)
    bench.apply(ALONE)
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    source.frame(key(BTN_SOUTH, 1), axis(0, 9))
    bench.step_until_idle()
    assert (mirror.events(), host.events()) == ([key(BTN_SOUTH, 1), axis(0, 9), SYN], [])


def test_nobody_receives_events_of_an_unclaimed_device_and_the_relay_does_not_wake(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(UNCLAIMED)
    source = plug(gamepad())
    host = read(source.path)
    bench.wait_connected()
    bench.step_until_idle()
    for n in range(300):
        source.frame(key(BTN_SOUTH, n % 2), axis(0, n % 255))
    (mirrored,) = bench.engine._nodes.values()
    assert mirrored.source is not None
    assert not is_readable(mirrored.source.fd)
    assert host.events() == []
    assert bench.nodes()[0].events == 0


def test_input_nodes_that_the_client_does_not_know_yet_are_grabbed_too(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(DesiredPeripheral(ADDRESS, exclusive=True))
    source = plug(gamepad())
    host = read(source.path)
    bench.wait_connected()
    source.frame(key(BTN_SOUTH, 1))
    assert host.events() == []


def test_a_claim_starts_and_ends_without_an_event_for_the_host(
    bench: Bench, plug: Plug, read: Read
) -> None:
    source = plug(gamepad())
    host = read(source.path)
    bench.apply(UNCLAIMED)
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    source.frame(key(BTN_SOUTH, 1))
    bench.apply(ALONE)
    assert mirror.events() == [key(BTN_SOUTH, 1), SYN]
    bench.apply(UNCLAIMED)
    assert mirror.events() == [key(BTN_SOUTH, 0), SYN]
    assert host.events() == []


def test_a_device_that_is_left_to_the_host_is_heard_by_both(
    bench: Bench, plug: Plug, read: Read
) -> None:
    source = plug(gamepad())
    host = read(source.path)
    bench.apply(ALONE)
    bench.wait_connected()
    bench.apply(desired(gamepad()))
    source.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    assert host.events() == [key(BTN_SOUTH, 1), SYN]
    assert bench.nodes()[0].events == 2


@pytest.mark.parametrize("claimed", [True, False], ids=["claimed", "unclaimed"])
def test_the_host_learns_that_a_key_was_released_that_was_pressed_at_the_connection(
    bench: Bench, plug: Plug, read: Read, claimed: bool
) -> None:
    keyboard = keyboard_and_mouse()
    source = plug(keyboard)
    # Programs of the host open a node when udev announces it. Before that it is grabbed at once.
    subprocess.run(["udevadm", "settle"], check=True)
    host = read(source.path)
    source.frame(key(KEY_A, 1))
    bench.apply(replace(desired(keyboard, types=None if claimed else NOTHING), exclusive=True))
    bench.wait_connected()
    source.frame(key(KEY_A, 0))
    bench.until(lambda _: _is_grabbed(source.path), "the grab")
    source.frame(key(KEY_A, 1))
    assert host.events() == [key(KEY_A, 1), SYN, key(KEY_A, 0), SYN]


def test_the_grab_of_another_program_is_reported_and_retried(
    bench: Bench, plug: Plug, read: Read
) -> None:
    source = plug(gamepad())
    other = read(source.path)
    ioctls.set_grab(other.fd, True)
    bench.apply(ALONE)
    bench.until(lambda _: bench.nodes()[0].error != "", "the error")
    assert bench.nodes()[0].error == (
        f"{source.path}: [Errno 16] another process has grabbed it (EVIOCGRAB)"
    )
    ioctls.set_grab(other.fd, False)
    bench.until(lambda _: bench.nodes()[0].error == "", "the grab")
    source.frame(key(BTN_SOUTH, 1))
    assert other.events() == []


def _is_grabbed(path: str) -> bool:
    """Return whether a process has grabbed a node."""
    fd = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    try:
        ioctls.set_grab(fd, True)
    except OSError:
        return True
    finally:
        os.close(fd)
    return False


def _tap(device: Source, code: int) -> None:
    device.frame(key(code, 1))
    device.frame(key(code, 0))


@pytest.mark.qemu("the virtual console")
def test_an_unclaimed_keyboard_does_not_type_on_the_virtual_terminal(
    bench: Bench, plug: Plug, terminal: int
) -> None:
    keyboard = keyboard_and_mouse()
    unclaimed = desired(keyboard, types=NOTHING)
    bench.apply(replace(unclaimed, exclusive=True))
    remote = plug(keyboard)
    bench.wait_connected()
    _tap(remote, KEY_A)
    bench.apply(unclaimed)  # left to the host
    wait_until(lambda: not _is_grabbed(remote.path), "the end of the grab")
    _tap(remote, KEY_B)
    assert wait_typed(terminal, b"b") == b"b"
