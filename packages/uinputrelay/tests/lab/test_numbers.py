"""Device numbers on a real kernel. A reserved number is only assigned to its own mirror."""

from __future__ import annotations

import ctypes
import os
import subprocess
from dataclasses import replace

import pytest
from uinputrelay import DesiredNode, DesiredPeripheral, ReservedNumber

from .devices import (
    ADDRESS,
    BTN_SOUTH,
    OTHER,
    SYN,
    Bench,
    Plug,
    Read,
    Reader,
    desired,
    gamepad,
    key,
)

pytestmark = pytest.mark.lab
PAD = gamepad()
FIRST, SECOND = desired(PAD), desired(PAD, address=OTHER)


def _reserved(bench: Bench) -> list[ReservedNumber]:
    """Reserve the current number of each mirror."""
    return [
        ReservedNumber(node.major or 0, node.minor or 0, p.address, node.snapshot.fingerprint)
        for p in bench.engine.observe().peripherals
        for node in p.nodes
    ]


def _numbers(bench: Bench) -> dict[str, int]:
    return {number.address: number.minor for number in _reserved(bench)}


@pytest.mark.ci
def test_each_gamepad_has_its_number_after_a_restart_in_another_order(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(FIRST, SECOND)
    reserved, before = _reserved(bench), _numbers(bench)
    bench.restart()
    bench.apply(SECOND, FIRST, reserved=reserved)
    assert _numbers(bench) == before
    pads = {address: plug(PAD, address) for address in (ADDRESS, OTHER)}
    for address in pads:
        bench.wait_connected(address)
    readers = {n.address: read(f"/dev/input/event{n.minor - 64}") for n in reserved}
    for address, source in pads.items():
        source.frame(key(BTN_SOUTH, 1))
        bench.step_until_idle()
        seen = {a: reader.events() for a, reader in readers.items()}
        assert seen == {a: [key(BTN_SOUTH, 1), SYN] if a == address else [] for a in readers}


def test_a_mirror_whose_number_was_taken_in_a_restart_gets_another_one(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(FIRST)
    (old,) = _reserved(bench)
    bench.restart(before=lambda: plug(gamepad("Other"), "FF:FF"))
    bench.apply(FIRST, reserved=[old])
    (node,) = bench.nodes()
    assert node.minor != old.minor
    source = plug(PAD)
    bench.wait_connected()
    reader = read(node.path or "")
    source.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    assert reader.events() == [key(BTN_SOUTH, 1), SYN]


def test_a_reserved_number_is_not_used_for_another_gamepad(bench: Bench, plug: Plug) -> None:
    bench.apply(FIRST)
    (old,) = _reserved(bench)
    bench.restart()
    observed = bench.apply(SECOND, reserved=[old])
    assert observed.placeholders == (old.minor,)
    assert _numbers(bench)[OTHER] != old.minor
    assert plug(PAD, "FF:FF").minor != old.minor
    assert bench.apply(FIRST, SECOND, reserved=[old]).placeholders == ()
    assert _numbers(bench)[ADDRESS] == old.minor
    assert bench.apply(SECOND, reserved=[old]).placeholders == (old.minor,)
    assert bench.apply(SECOND).placeholders == ()


def test_another_device_with_the_number_of_the_input_node_is_not_opened(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(FIRST)
    source = plug(PAD)
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    taken = source.minor
    source.unplug()
    bench.wait_disconnected()
    other = plug(PAD, "FF:FF")
    assert other.minor == taken
    opens = _Opens(other.path)
    other.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    back = plug(PAD)
    assert back.minor != taken
    bench.wait_connected()
    bench.step_until_idle()
    assert opens.count() == 0
    assert reader.events() == []
    back.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    assert reader.events() == [key(BTN_SOUTH, 1), SYN]


class _Opens:
    """Counts how often a node is opened (inotify IN_OPEN) after udev has processed it."""

    def __init__(self, path: str) -> None:
        subprocess.run(["udevadm", "settle"], check=True)
        libc = ctypes.CDLL(None, use_errno=True)
        self._fd = libc.inotify_init1(os.O_NONBLOCK)
        assert libc.inotify_add_watch(self._fd, path.encode(), 0x20) >= 0

    def count(self) -> int:
        try:
            return len(os.read(self._fd, 4096)) // 16
        except BlockingIOError:
            return 0
        finally:
            os.close(self._fd)


def test_applying_an_equal_state_again_changes_nothing(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(FIRST, SECOND)
    source = plug(PAD)
    bench.wait_connected()
    reader = read(bench.nodes(ADDRESS)[0].path or "")
    source.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    before = bench.engine.observe()
    assert bench.apply(FIRST, SECOND) == before
    assert bench.apply(SECOND, FIRST).peripherals == before.peripherals[::-1]
    assert reader.events() == [key(BTN_SOUTH, 1), SYN]


def test_an_additional_node_gets_a_mirror_and_the_others_keep_theirs(
    bench: Bench, plug: Plug
) -> None:
    bench.apply(FIRST)
    before = bench.nodes()[0].path
    plug(PAD)
    plug(gamepad("Motion Sensors"))
    bench.until(lambda _: len(bench.nodes()) == 2, "the mirror of the additional node")
    bench.wait_connected()
    nodes = bench.nodes()
    assert nodes[0].path == before
    assert [node.snapshot.name for node in nodes] == ["Test Pad", "Motion Sensors"]


def test_a_node_that_changed_gets_a_new_mirror_and_replaces_the_old_one(
    bench: Bench, plug: Plug
) -> None:
    """A firmware update changes the version, which is part of SDL's GUID."""
    bench.apply(FIRST)
    newer = replace(PAD, version=0x8200)
    plug(newer)
    bench.until(lambda _: len(bench.nodes()) == 2, "the mirror of the changed node")
    old, new = bench.nodes()
    assert (old.connected, new.connected) == (False, True)
    assert (old.replaced, new.replaced) == (True, False)
    assert new.snapshot == newer
    bench.apply(DesiredPeripheral(ADDRESS, None, (DesiredNode(newer, None),)))
    (only,) = bench.nodes()
    assert only.path == new.path


def test_an_additional_node_that_appears_first_replaces_nothing(bench: Bench, plug: Plug) -> None:
    bench.apply(FIRST)
    plug(gamepad("Motion Sensors"))
    bench.step_until_idle()
    plug(PAD)
    bench.until(lambda _: len(bench.nodes()) == 2, "the mirror of the additional node")
    bench.wait_connected()
    assert [node.replaced for node in bench.nodes()] == [False, False]


def test_a_node_that_returns_is_no_longer_replaced(bench: Bench, plug: Plug) -> None:
    bench.apply(FIRST)
    other_mode = plug(gamepad("Pad in another mode"))
    bench.until(lambda _: bench.nodes()[0].replaced, "the replacement")
    other_mode.unplug()
    plug(PAD)
    bench.until(lambda _: bench.nodes()[0].connected, "the return")
    assert not bench.nodes()[0].replaced


def test_identical_nodes_keep_their_mirrors_by_their_order(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(PAD, PAD))
    readers: list[Reader] = [read(node.path or "") for node in bench.nodes()]
    for _ in range(2):
        nodes = [plug(PAD), plug(PAD)]
        bench.wait_connected()
        for node, reader in zip(nodes, readers, strict=True):
            node.frame(key(BTN_SOUTH, 1))
            bench.step_until_idle()
            assert reader.events() == [key(BTN_SOUTH, 1), SYN]
        for node in nodes:
            node.unplug()
        bench.wait_disconnected()
        for reader in readers:
            assert reader.events() == [key(BTN_SOUTH, 0), SYN]


def test_a_new_node_with_the_path_of_the_previous_one_is_recognized(
    bench: Bench, plug: Plug, read: Read
) -> None:
    """The device reconnects before the relay has noticed the disconnection."""
    bench.apply(FIRST)
    source = plug(PAD)
    (node,) = bench.wait_connected()
    reader, state_reader = read(node.path or ""), read(node.path or "")
    source.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    source.unplug()
    again = plug(PAD)
    assert again.path == source.path
    bench.until(lambda _: state_reader.state()[0] == frozenset(), "the release")
    bench.wait_connected()
    again.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    press, release = key(BTN_SOUTH, 1), key(BTN_SOUTH, 0)
    assert reader.events() == [press, SYN, release, SYN, press, SYN]
