"""Neither a controller nor a program that reads its mirror can exhaust the relay."""

from __future__ import annotations

import os
import threading
import time
from pathlib import Path

import pytest
from uinputrelay import DesiredNode, DesiredPeripheral
from uinputrelay._engine import plan
from uinputrelay._kernel import ioctls
from uinputrelay._model import MAX_NODES

from harness.bluetooth import inputs
from harness.waiting import wait_until

from .devices import (
    ADDRESS,
    BTN_SOUTH,
    SYN,
    Bench,
    Plug,
    Read,
    axis,
    desired,
    gamepad,
    is_readable,
    key,
)

pytestmark = pytest.mark.lab


def _open_files() -> int:
    return len(list(Path("/proc/self/fd").iterdir()))


def _mirrors() -> int:
    return sum(node.phys.startswith(f"lab.test/{ADDRESS}/") for node in inputs.nodes())


def _list_present_nodes(bench: Bench) -> None:
    """Update the desired state as the operator does: without the nodes that were replaced."""
    listed = tuple(DesiredNode(node.snapshot, None) for node in bench.nodes() if not node.replaced)
    bench.apply(DesiredPeripheral(ADDRESS, None, listed))


def test_a_device_that_is_another_one_at_each_connection_has_one_mirror(
    bench: Bench, plug: Plug, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(plan, "RECONNECT_TIMEOUT", 0.0)
    bench.apply(DesiredPeripheral(ADDRESS))
    for n in range(MAX_NODES + 8):
        source = plug(gamepad(f"Pad {n}"))
        bench.until(lambda _: any(node.connected for node in bench.nodes()), "the connection")
        _list_present_nodes(bench)
        source.unplug()
        bench.wait_disconnected()
        assert _mirrors() == 1
    assert bench.engine.observe().peripherals[0].error == ""


def test_a_client_that_never_lists_them_gets_a_limited_number_of_mirrors(
    bench: Bench, plug: Plug, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(plan, "RECONNECT_TIMEOUT", 0.0)
    bench.apply(DesiredPeripheral(ADDRESS))
    for n in range(MAX_NODES + 2):
        source = plug(gamepad(f"Pad {n}"))
        bench.until(
            lambda observed: (
                bool(observed.peripherals[0].error) or any(node.connected for node in bench.nodes())
            ),
            "the connection",
        )
        source.unplug()
        bench.wait_disconnected()
    assert _mirrors() == MAX_NODES


@pytest.mark.parametrize(
    "reconnects",
    [
        200,
        pytest.param(2000, marks=(pytest.mark.release("large-numbers"), pytest.mark.timeout(1800))),
    ],
)
def test_many_reconnects_leave_no_open_file_and_no_thread(
    bench: Bench, plug: Plug, reconnects: int
) -> None:
    threads = threading.active_count()
    bench.apply(desired(gamepad()))
    opened = []
    for _ in range(reconnects):
        source = plug(gamepad())
        bench.wait_connected()
        source.unplug()
        bench.wait_disconnected()
        opened.append(_open_files())
    wait_until(lambda: _open_files() <= opened[0], "the relay to close its files")
    wait_until(lambda: threading.active_count() <= threads, "the end of the relay's threads")


def test_a_program_that_writes_at_full_speed_does_not_wake_the_relay(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad()))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    bench.step_until_idle()
    writer = os.open(node.path or "", os.O_WRONLY | os.O_NONBLOCK)
    end = time.monotonic() + 0.5
    n = 0
    while time.monotonic() < end:
        n += 1
        os.write(writer, ioctls.encode([axis(0, n % 256), key(BTN_SOUTH, n % 2), SYN]))
    os.close(writer)
    (mirrored,) = bench.engine._nodes.values()
    assert mirrored.source is not None
    assert not is_readable(mirrored.source.fd)
    assert bench.nodes()[0].reads == 0
    reader = read(node.path or "")
    source.frame(axis(1, 7))
    bench.step_until_idle()
    assert reader.events() == [axis(1, 7), SYN]
