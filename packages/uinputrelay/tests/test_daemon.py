"""The socket of the daemon: valid and invalid messages, and clients that connect and disconnect."""

from __future__ import annotations

import asyncio
import json
import os
import socket
import stat
import tempfile
import threading
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from uinputrelay import (
    Client,
    DesiredPeripheral,
    DesiredState,
    Observed,
    PeripheralState,
    SupersededError,
)
from uinputrelay import (
    _protocol as protocol,
)
from uinputrelay._daemon import Daemon, SocketInUseError, listen

FIRST = DesiredState((DesiredPeripheral("A0:AB:51:33:B7:12"),))
SECOND = DesiredState((DesiredPeripheral("A0:AB:51:33:B7:13"),))


class FakeEngine:
    """Answers each desired state with its digest, and records it. It can hang."""

    def __init__(self) -> None:
        self.pings = 0
        self._hangs = False
        self._unanswered: list[Callable[[], None]] = []
        self.submitted: list[DesiredState] = []
        self.closed = False
        self._publish: Callable[[Observed], None] = lambda _: None
        self._started, self._stopped = threading.Event(), threading.Event()

    def watch(self, on_change: Callable[[Observed], None]) -> None:
        self._publish = on_change

    def run(self) -> None:
        self._publish(_observed(DesiredState()))
        self._started.set()
        self._stopped.wait()

    def submit(self, desired: DesiredState) -> None:
        self.submitted.append(desired)
        self._publish(_observed(desired))

    def ping(self, respond: Callable[[], None]) -> None:
        self._started.wait()  # the real engine responds from its thread, after its first state
        self.pings += 1
        if self._hangs:
            self._unanswered.append(respond)
        else:
            respond()

    def hang(self) -> None:
        self._hangs = True

    def resume(self) -> None:
        self._hangs = False
        while self._unanswered:
            self._unanswered.pop()()

    def refresh(self) -> None:
        """Do nothing: there are no counters."""

    def stop(self) -> None:
        self._stopped.set()

    def close(self) -> None:
        self.closed = True


def _observed(desired: DesiredState) -> Observed:
    states = tuple(PeripheralState(peripheral.address) for peripheral in desired.peripherals)
    return Observed(states, desired_digest=desired.digest)


@asynccontextmanager
async def _served(path: Path, engine: FakeEngine | None = None) -> AsyncIterator[FakeEngine]:
    engine = engine or FakeEngine()
    ready = asyncio.Event()
    daemon = Daemon(engine, str(path))  # type: ignore[arg-type]
    task = asyncio.create_task(daemon.serve(ready))
    waiting = asyncio.create_task(ready.wait())
    await asyncio.wait({task, waiting}, return_when=asyncio.FIRST_COMPLETED)
    waiting.cancel()
    if task.done():
        task.result()
    try:
        yield engine
    finally:
        task.cancel()
        with suppress(asyncio.CancelledError):
            await task


@pytest.fixture
def path() -> Iterator[Path]:
    """A path of less than 108 bytes (unix(7)); the folders of pytest may be longer."""
    with tempfile.TemporaryDirectory(prefix="relay-", dir="/tmp") as folder:
        yield Path(folder, "relay.sock")


async def _wait_for_state(client: Client, desired: DesiredState) -> None:
    """Wait until the relay has applied a desired state."""
    if client.latest is not None and client.latest.desired_digest == desired.digest:
        return
    async for observed in client:
        if observed is not None and observed.desired_digest == desired.digest:
            return


async def _states_within(seconds: float, client: Client) -> list[Observed | None]:
    """Return the states that a client receives in this time."""
    states = []
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            async for observed in client:
                states.append(observed)  # noqa: PERF401
    return states


class Peer:
    """A connection without the checks of a client."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer

    @classmethod
    async def connect(cls, path: Path) -> Peer:
        return cls(*await asyncio.open_unix_connection(str(path), limit=protocol.LIMIT))

    async def send(self, data: bytes) -> None:
        self.writer.write(data)
        with suppress(ConnectionError):
            await self.writer.drain()

    async def receive(self) -> dict[str, Any]:
        message = json.loads(await self.reader.readline())
        assert message.pop("version") == 1
        return dict(message)

    async def receive_error(self) -> str:
        while "error" not in (message := await self.receive()):
            pass
        return str(message["error"]["name"])

    async def wait_for(self, digest: str) -> None:
        while (await self.receive())["observed"]["desired_digest"] != digest:
            pass

    def close(self) -> None:
        self.writer.close()


async def test_the_socket_is_private_and_removed_when_the_daemon_stops(path: Path) -> None:
    async with _served(path) as engine:
        assert stat.S_IMODE(os.stat(path).st_mode) == 0o600  # noqa: PTH116
        assert not engine.closed
    assert engine.closed
    assert path.name not in os.listdir(path.parent)  # noqa: PTH208


async def test_a_client_receives_the_observed_state_for_its_desired_state(path: Path) -> None:
    async with _served(path) as engine, Client(str(path)) as client:
        client.apply(FIRST)
        async for observed in client:
            if observed is not None and observed.desired_digest == FIRST.digest:
                break
        assert observed is not None
        assert observed.peripherals == (PeripheralState("A0:AB:51:33:B7:12"),)
        assert engine.submitted == [FIRST]


INVALID: dict[str, tuple[bytes, str]] = {
    "no JSON": (b"hello\n", protocol.NOT_JSON),
    "broken UTF-8": (b'{"version": 1, "desired": "\xff"}\n', protocol.NOT_JSON),
    "nothing": (b"\n", protocol.NOT_JSON),
    "endless nesting": (b"[" * 100_000 + b"\n", protocol.NOT_JSON),
    "an endless number": (b'{"version": 1' + b"0" * 10_000 + b"}\n", protocol.NOT_JSON),
    "a list": (b"[]\n", protocol.INVALID),
    "no version": (b'{"desired": {}}\n', protocol.UNKNOWN_VERSION),
    "version 2": (b'{"version": 2, "desired": {}}\n', protocol.UNKNOWN_VERSION),
    "version true": (b'{"version": true, "desired": {}}\n', protocol.UNKNOWN_VERSION),
    "no desired state": (b'{"version": 1}\n', protocol.INVALID),
    "a number instead of a desired state": (b'{"version": 1, "desired": 7}\n', protocol.INVALID),
    "a bad address": (
        b'{"version":1,"desired":{"peripherals":[{"address":"x"}]}}\n',
        protocol.INVALID,
    ),
}


@pytest.mark.parametrize(("line", "name"), INVALID.values(), ids=INVALID)
async def test_an_invalid_line_gets_an_error_and_the_connection_stays_open(
    path: Path, line: bytes, name: str
) -> None:
    async with _served(path) as engine:
        peer = await Peer.connect(path)
        await peer.send(line)
        assert await peer.receive_error() == name
        await peer.send(protocol.desired_line(FIRST))
        await peer.wait_for(FIRST.digest)
        assert engine.submitted == [FIRST]
        peer.close()


async def test_a_line_that_is_too_long_gets_an_error_and_the_connection_is_closed(
    path: Path,
) -> None:
    async with _served(path) as engine:
        peer = await Peer.connect(path)
        sending = asyncio.create_task(peer.send(b"x" * (protocol.LIMIT + 70_000)))
        assert await peer.receive_error() == protocol.TOO_LARGE
        assert await peer.reader.read() == b""
        await sending
        other = await Peer.connect(path)
        await other.send(protocol.desired_line(FIRST))
        await other.wait_for(FIRST.digest)
        assert engine.submitted == [FIRST]
        peer.close()
        other.close()


async def test_an_unfinished_line_is_ignored(path: Path) -> None:
    async with _served(path) as engine:
        peer = await Peer.connect(path)
        await peer.send(protocol.desired_line(FIRST)[:-5])
        peer.close()
        other = await Peer.connect(path)
        await other.receive()
        assert engine.submitted == []
        other.close()


async def test_a_new_client_replaces_the_previous_one(path: Path) -> None:
    async with _served(path) as engine:
        async with Client(str(path)) as old, Client(str(path)) as new:
            old.apply(FIRST)
            async for observed in old:
                if observed is not None and observed.desired_digest == FIRST.digest:
                    break
            new.apply(SECOND)
            with pytest.raises(SupersededError):
                async for _ in old:
                    pass
            async for observed in new:
                if observed is not None and observed.desired_digest == SECOND.digest:
                    break
        assert engine.submitted == [FIRST, SECOND]


async def test_a_peer_that_only_reads_does_not_replace_the_client(path: Path) -> None:
    async with _served(path):
        client, reader = await Peer.connect(path), await Peer.connect(path)
        await client.send(protocol.desired_line(FIRST))
        await client.wait_for(FIRST.digest)
        await reader.wait_for(FIRST.digest)
        await client.send(protocol.desired_line(SECOND))
        await client.wait_for(SECOND.digest)
        client.close()
        reader.close()


async def test_a_client_reconnects_and_sends_its_state_again(path: Path) -> None:
    async with Client(str(path)) as client:
        states = aiter(client)
        assert await anext(states) is None
        client.apply(FIRST)
        for _ in range(2):
            async with _served(path) as engine:
                while (
                    observed := await anext(states)
                ) is None or observed.desired_digest != FIRST.digest:
                    pass
                assert engine.submitted == [FIRST]
            while await anext(states) is not None:
                pass


@pytest.mark.looptime
async def test_a_client_has_no_state_while_the_engine_hangs(path: Path) -> None:
    """The daemon still accepts connections, and knows the state from before."""
    clock = asyncio.get_running_loop().time
    async with _served(path) as engine, Client(str(path)) as client:
        client.apply(FIRST)
        await _wait_for_state(client, FIRST)
        engine.hang()
        start = clock()
        async for observed in client:
            if observed is None:
                break
        assert clock() - start <= protocol.TIMEOUT
        assert set(await _states_within(100, client)) <= {None}
        engine.resume()
        await _wait_for_state(client, FIRST)


@pytest.mark.looptime
async def test_a_connected_client_stays_connected_and_sends_one_small_message_every_two_seconds(
    path: Path,
) -> None:
    async with _served(path) as engine, Client(str(path)) as client:
        client.apply(FIRST)
        await _wait_for_state(client, FIRST)
        pings = engine.pings
        assert await _states_within(101, client) == []
        own_checks = 10
        assert engine.pings - pings == 50 + own_checks
        assert engine.submitted == [FIRST]
    assert len(protocol.ping_line()) < 30


@pytest.mark.looptime
async def test_the_daemon_is_not_alive_while_its_engine_hangs(path: Path) -> None:
    engine, calls = FakeEngine(), []
    daemon = Daemon(engine, str(path), on_alive=lambda: calls.append(1))  # type: ignore[arg-type]
    task = asyncio.create_task(daemon.serve())
    await asyncio.sleep(25)
    assert len(calls) == 3
    engine.hang()
    await asyncio.sleep(100)
    assert len(calls) == 3
    engine.resume()
    await asyncio.sleep(1)
    assert len(calls) == 4
    task.cancel()
    await asyncio.wait({task})


@pytest.mark.looptime
async def test_a_client_that_hangs_is_disconnected_and_its_state_stays(path: Path) -> None:
    clock = asyncio.get_running_loop().time
    async with _served(path) as engine:
        hanging = await Peer.connect(path)
        await hanging.send(protocol.desired_line(FIRST))
        await hanging.wait_for(FIRST.digest)
        await hanging.send(protocol.ping_line())
        start = clock()
        assert await hanging.reader.read() == protocol.pong_line()
        assert clock() - start == pytest.approx(protocol.TIMEOUT, abs=0.5)
        other = await Peer.connect(path)
        await other.wait_for(FIRST.digest)
        assert engine.submitted == [FIRST]
        hanging.close()
        other.close()


@pytest.mark.looptime
async def test_a_client_that_hangs_before_its_first_ping_is_disconnected(path: Path) -> None:
    clock = asyncio.get_running_loop().time
    async with _served(path):
        reader, writer = await asyncio.open_unix_connection(path)
        start = clock()
        writer.write(protocol.desired_line(FIRST))
        async with asyncio.timeout(2 * protocol.TIMEOUT):
            await reader.read()
        assert clock() - start == pytest.approx(protocol.TIMEOUT, abs=0.5)
        writer.close()


async def test_a_client_keeps_the_last_error(path: Path) -> None:
    async with _served(path), Client(str(path)) as client:
        bad = DesiredState((DesiredPeripheral("not an address"),))
        client.apply(bad)
        async for _ in client:
            if client.last_error is not None:
                break
        assert client.last_error is not None
        assert client.last_error.name == protocol.INVALID


async def test_another_user_may_not_connect(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("uinputrelay._daemon.peer_uid", lambda _: os.geteuid() + 1)
    async with _served(path) as engine:
        peer = await Peer.connect(path)
        await peer.send(protocol.desired_line(FIRST))
        assert await peer.receive_error() == protocol.NOT_PERMITTED
        assert engine.submitted == []
        peer.close()


async def test_a_second_daemon_cannot_listen_on_the_socket(path: Path) -> None:
    async with _served(path):
        with pytest.raises(SocketInUseError, match=r"relay\.sock"):
            async with _served(path):
                pass
        peer = await Peer.connect(path)
        await peer.receive()
        peer.close()


def test_the_socket_of_a_killed_daemon_is_replaced(path: Path) -> None:
    with socket.socket(socket.AF_UNIX) as old:
        old.bind(str(path))
    listen(path, os.geteuid()).close()


def test_a_file_that_is_not_a_socket_is_kept(path: Path) -> None:
    path.write_text("content")
    with pytest.raises(OSError, match="in use"):
        listen(path, os.geteuid())
    assert path.read_text() == "content"


@settings(
    max_examples=30,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.function_scoped_fixture],
)
@given(st.lists(st.binary(max_size=200), max_size=8))
def test_invalid_bytes_from_one_peer_do_not_affect_the_next(path: Path, sent: list[bytes]) -> None:
    async def talk() -> None:
        async with _served(path) as engine:
            peer = await Peer.connect(path)
            for data in sent:
                await peer.send(data)
            peer.close()
            other = await Peer.connect(path)
            await other.send(protocol.desired_line(FIRST))
            await other.wait_for(FIRST.digest)
            assert engine.submitted == [FIRST]
            other.close()

    asyncio.run(talk())
