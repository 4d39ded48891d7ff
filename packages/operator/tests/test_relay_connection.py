"""The connection to the relay over a real socket: reconnection and other clients."""

from __future__ import annotations

import asyncio
import tempfile
import threading
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
from pathlib import Path

import pytest
from bluetooth_operator.act import relay_connection
from bluetooth_operator.act.relay_connection import RelayConnection
from uinputrelay import Client, DesiredPeripheral, DesiredState, Observed, PeripheralState
from uinputrelay._daemon import Daemon

PAD = DesiredState((DesiredPeripheral("A0:AB:51:33:B7:12"),))


class FakeEngine:
    """Reports a peripheral without nodes for each desired one."""

    def __init__(self) -> None:
        self._publish: Callable[[Observed], None] = lambda _: None
        self._stopped = threading.Event()

    def watch(self, on_change: Callable[[Observed], None]) -> None:
        self._publish = on_change

    def run(self) -> None:
        self.submit(DesiredState())
        self._stopped.wait()

    def submit(self, desired: DesiredState) -> None:
        states = tuple(PeripheralState(wanted.address) for wanted in desired.peripherals)
        self._publish(Observed(states, desired_digest=desired.digest))

    def ping(self, respond: Callable[[], None]) -> None:
        respond()

    def refresh(self) -> None:
        """Do nothing: there are no counters."""

    def stop(self) -> None:
        self._stopped.set()

    def close(self) -> None:
        """Do nothing: there are no devices."""


@pytest.fixture
async def socket() -> AsyncIterator[str]:
    """The socket of a relay that runs."""
    with tempfile.TemporaryDirectory(prefix="relay-", dir="/tmp") as folder:
        path, ready = str(Path(folder, "relay.sock")), asyncio.Event()
        serving = asyncio.create_task(Daemon(FakeEngine(), path).serve(ready))  # type: ignore[arg-type]
        await ready.wait()
        yield path
        serving.cancel()
        with suppress(asyncio.CancelledError):
            await serving


class Connected:
    """A RelayConnection that runs, and a wait for what it observes."""

    def __init__(self, path: str) -> None:
        self._changed = asyncio.Event()
        self.connection = RelayConnection(path, self._changed.set)

    async def __aenter__(self) -> Connected:
        self._task = asyncio.create_task(self.connection.run())
        return self

    async def __aexit__(self, *_: object) -> None:
        self._task.cancel()
        await asyncio.wait({self._task})

    async def until(self, expected: Callable[[Observed | None], bool]) -> None:
        async with asyncio.timeout(20):
            while not expected(self.connection.observed):
                await self._changed.wait()
                self._changed.clear()


def mirrors_pad(observed: Observed | None) -> bool:
    return observed is not None and observed.desired_digest == PAD.digest


async def test_a_desired_state_from_before_the_connection_is_applied(socket: str) -> None:
    connected = Connected(socket)
    connected.connection.apply(PAD)
    async with connected:
        await connected.until(mirrors_pad)


async def test_without_a_relay_there_is_no_observed_state(tmp_path: Path) -> None:
    async with Connected(str(tmp_path / "none")) as connected:
        await connected.until(lambda observed: observed is None)


async def test_the_first_state_is_waited_for_but_not_for_ever(socket: str, tmp_path: Path) -> None:
    async with Connected(socket) as connected:
        await connected.connection.wait_for_first_state(20)
        assert connected.connection.observed is not None
    async with Connected(str(tmp_path / "none")) as connected:
        await connected.connection.wait_for_first_state(0.01)
        assert connected.connection.observed is None


async def test_the_operator_takes_the_relay_back_from_another_client(
    socket: str, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(relay_connection, "TAKE_BACK_AFTER", 0.01)
    async with Connected(socket) as connected:
        connected.connection.apply(PAD)
        await connected.until(mirrors_pad)
        async with Client(socket) as other:
            other.apply(DesiredState())
            await connected.until(lambda observed: observed is None)
            await connected.until(mirrors_pad)
    assert "another client took over the relay" in caplog.text
