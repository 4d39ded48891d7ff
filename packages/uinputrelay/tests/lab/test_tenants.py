"""A container that no longer has a controller cannot reach the next one through the old mirror."""

from __future__ import annotations

import os
import select
import stat
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest
from uinputrelay import ReservedNumber, Snapshot
from uinputrelay._kernel import ioctls
from uinputrelay._model import NodeState

from .devices import (
    ADDRESS,
    BTN_SOUTH,
    KEY_A,
    KEY_B,
    OTHER,
    SYN,
    TIMEOUT,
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
PAD = gamepad()
NOBODY = 65534
InContainer = Callable[[NodeState], str]


def _reserved(bench: Bench, snapshot: Snapshot = PAD) -> list[ReservedNumber]:
    (node,) = bench.nodes()
    return [ReservedNumber(node.major or 0, node.minor or 0, ADDRESS, snapshot.fingerprint)]


@pytest.fixture
def in_container() -> Iterator[InContainer]:
    """Create the node that a container gets for a mirror, and return its path."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)

        def create(mirror: NodeState) -> str:
            path = Path(folder, f"event{mirror.minor}")
            os.mknod(path, stat.S_IFCHR, os.makedev(mirror.major or 0, mirror.minor or 0))
            path.chmod(0o666)
            return str(path)

        yield create


@contextmanager
def _unprivileged() -> Iterator[None]:
    os.seteuid(NOBODY)
    yield
    os.seteuid(0)


def _wait_for_hang_up(fd: int) -> None:
    poll = select.poll()
    poll.register(fd, 0)
    assert poll.poll(TIMEOUT * 1000) == [(fd, select.POLLERR | select.POLLHUP)]


@pytest.mark.ci
def test_after_the_last_claim_a_new_mirror_replaces_the_old_one(
    bench: Bench, plug: Plug, read: Read, in_container: InContainer
) -> None:
    source = plug(PAD)
    bench.apply(desired(PAD))
    (used,) = bench.wait_connected()
    bench.apply(desired(PAD), reserved=_reserved(bench))
    assert bench.nodes()[0].reserved
    path = in_container(used)
    with _unprivileged():
        kept = read(path)
        useless = PAD.absinfo[0]._replace(fuzz=2**31 - 1, minimum=0, maximum=0)
        ioctls.set_absinfo(kept.fd, 0, useless)
    bench.apply(desired(PAD, types=frozenset()))
    (new,) = bench.nodes()
    assert new.minor != used.minor
    assert not new.reserved
    bench.apply(desired(PAD), reserved=_reserved(bench))
    reader = read(new.path or "")
    assert reader.absinfo(0)[1:] == PAD.absinfo[0][1:]
    source.frame(key(BTN_SOUTH, 1), axis(0, 9))
    bench.step_until_idle()
    assert reader.events() == [key(BTN_SOUTH, 1), axis(0, 9), SYN]
    _wait_for_hang_up(kept.fd)
    with pytest.raises(OSError, match="No such device"):
        os.read(kept.fd, 64 * 24)


def test_a_keyboard_works_for_the_next_claim_and_no_longer_for_the_last_one(
    bench: Bench, plug: Plug, read: Read
) -> None:
    keyboard = keyboard_and_mouse()
    source = plug(keyboard)
    bench.apply(desired(keyboard))
    for _ in range(3):
        bench.wait_connected()
        bench.apply(desired(keyboard), reserved=_reserved(bench, keyboard))
        last = read(bench.nodes()[0].path or "")
        bench.apply(desired(keyboard, types=frozenset()))
        _wait_for_hang_up(last.fd)
        bench.apply(desired(keyboard))
        reader = read(bench.nodes()[0].path or "")
        press = [key(KEY_A, 1), SYN, key(KEY_A, 0), SYN]
        source.emit(*press)
        bench.step_until_idle()
        assert reader.events() == press


@pytest.mark.qemu("the virtual console")
def test_a_container_cannot_type_on_the_virtual_terminal(
    bench: Bench, plug: Plug, read: Read, terminal: int, in_container: InContainer
) -> None:
    keyboard = keyboard_and_mouse()
    bench.apply(desired(keyboard))
    path = in_container(bench.nodes()[0])
    press = [key(KEY_A, 1), SYN, key(KEY_A, 0), SYN]
    with _unprivileged():
        other = read(path)
        fd = os.open(path, os.O_RDWR)
        os.write(fd, ioctls.encode(press))
        os.close(fd)
    assert other.events() == press
    wired = plug(keyboard, OTHER)
    wired.emit(key(KEY_B, 1), SYN, key(KEY_B, 0), SYN)
    assert wait_typed(terminal, b"b") == b"b"


def test_while_a_number_is_reserved_the_mirror_stays(bench: Bench, plug: Plug) -> None:
    plug(PAD)
    bench.apply(desired(PAD))
    (used,) = bench.wait_connected()
    reserved = _reserved(bench)
    bench.apply(desired(PAD), reserved=reserved)
    bench.apply(desired(PAD, types=frozenset()), reserved=reserved)
    assert bench.nodes()[0].path == used.path


def test_the_host_hears_nothing_while_the_mirror_is_replaced(
    bench: Bench, plug: Plug, read: Read
) -> None:
    alone = replace(desired(PAD), exclusive=True)
    source = plug(PAD)
    host = read(source.path)
    bench.apply(alone)
    bench.wait_connected()
    bench.apply(alone, reserved=_reserved(bench))
    source_fd = next(iter(bench.engine._nodes.values())).source
    bench.apply(alone)
    assert next(iter(bench.engine._nodes.values())).source is source_fd
    source.frame(key(BTN_SOUTH, 1))
    bench.step_until_idle()
    assert host.events() == []
    assert bench.nodes()[0].events == 2
