"""The threads that forward events do not wait for the engine, and follow its decisions."""

from __future__ import annotations

import os
import threading
from collections.abc import Container, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace

import pytest
from inputid import codes
from uinputrelay import Axis, DesiredPeripheral, DesiredState
from uinputrelay._inputs.discovery import InputNode
from uinputrelay._inputs.ownership import Selection
from uinputrelay._kernel import ioctls

from harness.waiting import wait_until

from .devices import (
    ADDRESS,
    BTN_SOUTH,
    KEY_A,
    OTHER,
    SYN,
    TIMEOUT,
    Bench,
    Plug,
    Read,
    await_events,
    axis,
    desired,
    gamepad,
    key,
    keyboard_and_mouse,
    select_by_phys,
)

pytestmark = pytest.mark.lab

FRAMES = 300  # several times what the queue of the input node holds


@contextmanager
def _running(bench: Bench) -> Iterator[None]:
    """Run the engine in its own thread, as the daemon does."""
    thread = threading.Thread(target=bench.engine.run)
    thread.start()
    try:
        yield
    finally:
        bench.engine.stop()
        thread.join()


@pytest.mark.parametrize("axes", [{}, {0: Axis(flat=8)}], ids=["unchanged", "with a dead zone"])
def test_every_frame_arrives_while_the_engine_handles_another_controller(
    bench: Bench, plug: Plug, read: Read, axes: dict[int, Axis]
) -> None:
    is_busy, may_continue = threading.Event(), threading.Event()

    def select_slowly(
        peripheral: DesiredPeripheral, input_nodes: Sequence[InputNode], attached: Container[str]
    ) -> Selection:
        selection = select_by_phys(peripheral, input_nodes, attached)
        if peripheral.address == OTHER and selection.nodes:
            is_busy.set()
            may_continue.wait(2 * TIMEOUT)  # longer than the test waits for a frame
        return selection

    bench.engine._select = select_slowly
    bench.apply(desired(gamepad(), axes=axes), desired(gamepad(), address=OTHER))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    with _running(bench):
        plug(gamepad(), OTHER)
        assert is_busy.wait(TIMEOUT)
        for n in range(FRAMES):
            frame = [key(BTN_SOUTH, 1 - n % 2), axis(0, n % 100), SYN]
            source.emit(*frame)
            assert await_events(mirror, len(frame)) == frame
        may_continue.set()
    assert bench.nodes(ADDRESS)[0].losses == 0


def test_the_thread_of_a_gamepad_continues_while_other_controllers_come_and_go(
    bench: Bench, plug: Plug
) -> None:
    pad = replace(desired(gamepad(), axes={0: Axis(4, 8)}), exclusive=True)
    bench.apply(pad)
    plug(gamepad())
    bench.wait_connected()
    (node,) = bench.engine._nodes.values()
    with _running(bench):
        wait_until(lambda: node._thread is not None, "the thread")
        thread = node._thread
        bench.engine.submit(DesiredState((pad, desired(gamepad(), address=OTHER))))
        other = plug(gamepad(), OTHER)
        wait_until(lambda: _connected(bench) == 2, "the connection")
        other.unplug()
        wait_until(lambda: _connected(bench) == 1, "the disconnection")
        assert node._thread is thread


def _connected(bench: Bench) -> int:
    return sum(node.input_node is not None for node in list(bench.engine._nodes.values()))


def test_a_running_engine_follows_the_claim_and_restores_the_axes(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad()))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    claimed = DesiredState((desired(gamepad(), axes={0: Axis(2, 8)}),))
    with _running(bench):
        bench.engine.submit(claimed)
        wait_until(lambda: source.absinfo(0).fuzz == 2, "the fuzz of the claim")
        source.frame(axis(0, 20))
        assert await_events(mirror, 2) == [axis(0, 20), SYN]
        source.frame(axis(0, 125))
        assert await_events(mirror, 2) == [axis(0, 128), SYN]
        of_the_host = os.open(source.path, os.O_RDONLY)
        ioctls.set_absinfo(of_the_host, 0, source.absinfo(0)._replace(fuzz=99))
        os.close(of_the_host)
        bench.engine.submit(claimed)
        wait_until(lambda: source.absinfo(0).fuzz == 2, "the fuzz of the claim")


def test_a_gamepad_is_forwarded_again_after_no_thread_could_be_started(
    bench: Bench, plug: Plug, read: Read, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(_: threading.Thread) -> None:
        raise RuntimeError("can't start new thread")

    bench.apply(replace(desired(gamepad()), exclusive=True))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    with monkeypatch.context() as patched:
        patched.setattr(threading.Thread, "start", refuse)
        bench.until(lambda _: "new thread" in bench.nodes()[0].error, "the error")
    bench.until(lambda _: not bench.nodes()[0].error, "the retry")
    source.frame(key(BTN_SOUTH, 1))
    assert bench.collect(mirror, bool) == [key(BTN_SOUTH, 1), SYN]


def test_the_wake_press_precedes_an_event_that_arrives_while_a_claim_is_applied(
    bench: Bench, plug: Plug, read: Read, monkeypatch: pytest.MonkeyPatch
) -> None:
    remote = keyboard_and_mouse()
    bench.apply(desired(remote, types=frozenset()))
    source = plug(remote)
    (node,) = bench.wait_connected()
    mirror = read(node.path or "")
    update = bench.engine._wake_presses.update

    def press_and_update() -> None:
        source.frame(key(KEY_A, 1))
        update()

    monkeypatch.setattr(bench.engine._wake_presses, "update", press_and_update)
    with _running(bench):
        bench.engine.submit(DesiredState((desired(remote, awake=False),)))
        wake_press = [key(codes.KEY_UNKNOWN, 1), SYN, key(codes.KEY_UNKNOWN, 0), SYN]
        assert await_events(mirror, 6) == [*wake_press, key(KEY_A, 1), SYN]
