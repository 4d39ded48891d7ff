"""What reaches bluetoothd through the socket that media bus claims receive, with the real proxy and bus.

tests/e2e/test_media_bus.py plays sound through it, with the real bluetoothd.
"""

from __future__ import annotations

import asyncio
import os
import socket
import tempfile
from collections.abc import AsyncIterator, Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from dbus_fast import Message, MessageType
from dbus_fast.aio import MessageBus
from dbus_fast.auth import AuthExternal

from harness.bluetooth import media_calls
from harness.bluetooth.media_calls import (
    ADAPTER,
    ALLOWED,
    BLUEZ,
    BUS,
    DEVICE,
    REFUSED,
    TRANSPORT,
    Call,
)
from harness.bluetooth.radio import listens
from harness.containers.sandbox import BLUETOOTHD_CAPABILITIES, BUS_SOCKET, Pod, missing
from harness.vm import setpriv
from harness.vm.daemon import Daemon

REASON = missing("unshare", "setpriv", "gcc", "dbus-daemon", "dbus-send", "xdg-dbus-proxy")
pytestmark = pytest.mark.skipif(bool(REASON), reason=REASON)

# A pod chooses its user, while the bus only accepts root.
USERS = {
    "root": 0,
    "the first user of most nodes": 1000,
    "a user that the node has not": 4000000000,
}


class Bluetoothd:
    """A program that owns org.bluez and records the calls that reach it.

    It answers Acquire with one end of a socket pair, of which `stream` is the other, and all other
    calls with nothing.
    """

    def __init__(self, bus: MessageBus) -> None:
        self.bus = bus
        self.calls: list[str] = []
        self.stream, self._other = socket.socketpair()
        bus.add_message_handler(self.answer)

    def close(self) -> None:
        self.bus.disconnect()
        self.stream.close()
        self._other.close()

    def answer(self, message: Message) -> Message | None:
        if message.message_type != MessageType.METHOD_CALL:
            return None
        self.calls.append(f"{message.interface}.{message.member}")
        if message.member == "Acquire":
            descriptor = os.dup(self._other.fileno())
            return Message.new_method_return(message, "h", [0], [descriptor])
        return Message.new_method_return(message)


class Bus(Daemon):
    """The private bus of the operator's pod."""

    def __init__(self, pod: Pod, logs: Path) -> None:
        self.socket = pod.bus / BUS_SOCKET
        self.address = f"unix:path={self.socket}"
        # In the container a script is process 1; here it is sleep.
        start = "dbus-daemon --config-file=/etc/dbus-1/bluetooth.conf --fork && exec sleep inf"
        command = pod.command("sh", "-c", start, capabilities=BLUETOOTHD_CAPABILITIES)
        super().__init__("bus", command, logs)

    async def start(self) -> Bluetoothd:
        """Start the bus, and on it the program that stands for bluetoothd."""
        self.socket.unlink(
            missing_ok=True
        )  # a killed bus can still accept connections for a moment
        self.launch()
        await asyncio.to_thread(self.wait_until, lambda: listens(self.socket), "connection")
        bluetoothd = Bluetoothd(await MessageBus(self.address, negotiate_unix_fd=True).connect())
        await bluetoothd.bus.request_name(BLUEZ)
        return bluetoothd


class MediaBus(Daemon):
    """The container media-bus."""

    def __init__(self, pod: Pod, logs: Path) -> None:
        super().__init__("media-bus", pod.command("media-bus"), logs)
        self.address = f"unix:path={pod.media / BUS_SOCKET}"
        self._sockets = (pod.bus / "media_bus_login", pod.media / BUS_SOCKET)

    async def start(self) -> None:
        """Start the container and wait until it accepts connections."""
        for path in self._sockets:
            path.unlink(missing_ok=True)  # as for the bus
        self.launch()
        for path in self._sockets:
            await asyncio.to_thread(self.wait_until, partial(listens, path), path.name)


@pytest.fixture
def pod(tmp_path: Path) -> Iterator[Pod]:
    # Not tmp_path, which other users cannot enter.
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)
        yield Pod.create(Path(folder))


@pytest.fixture
async def bus(pod: Pod, tmp_path: Path) -> AsyncIterator[Bus]:
    daemon = Bus(pod, tmp_path)
    yield daemon
    daemon.kill()


@pytest.fixture
async def bluetoothd(bus: Bus) -> AsyncIterator[Bluetoothd]:
    with closing(await bus.start()) as bluetoothd:
        yield bluetoothd


@pytest.fixture
async def media_bus(pod: Pod, bus: Bus, tmp_path: Path) -> AsyncIterator[MediaBus]:
    container = MediaBus(pod, tmp_path)
    await container.start()
    yield container
    container.kill()


@pytest.fixture
def address(media_bus: MediaBus) -> str:
    """The D-Bus address that pods with a claim get."""
    return media_bus.address


async def send(address: str, call: Call, user: int = 0) -> str:
    """Make a call with dbus-send as this user. Return the name of the error, "" for a reply."""
    destination, path, method, arguments = call
    options = (f"--bus={address}", f"--dest={destination}", "--print-reply", "--reply-timeout=9000")
    process = await asyncio.create_subprocess_exec(
        *setpriv.as_user(user, user), "dbus-send", *options, path, method, *arguments,
        stderr=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.DEVNULL,
    )  # fmt: skip
    _, errors = await process.communicate()
    return errors.decode().removeprefix("Error ").partition(":")[0]


@pytest.mark.parametrize("user", USERS.values(), ids=USERS)
async def test_sound_is_allowed_and_everything_else_refused(
    bluetoothd: Bluetoothd, address: str, user: int
) -> None:
    answers = {media_calls.name(call): await send(address, call, user) for call in ALLOWED}
    assert answers == dict.fromkeys(answers, "")
    assert bluetoothd.calls == [method for _, _, method, _ in ALLOWED]

    answers = {media_calls.name(call): await send(address, call, user) for call in REFUSED}
    assert answers == dict.fromkeys(answers, "org.freedesktop.DBus.Error.AccessDenied")
    assert len(bluetoothd.calls) == len(ALLOWED)


async def test_a_trusted_sound_server_also_sets_properties_and_registers_profiles(
    bluetoothd, pod, tmp_path, monkeypatch
):
    monkeypatch.setenv("TRUSTED_SOUND_SERVER", "true")
    container = MediaBus(pod, tmp_path)
    await container.start()
    try:
        answers = {
            media_calls.name(call): await send(container.address, call, 1000) for call in REFUSED
        }
    finally:
        container.kill()
    assert {name for name, error in answers.items() if "AccessDenied" not in error} == {
        *(f"Properties.Set {name}" for name in ("Volume", "Trusted", "Powered")),
        "ProfileManager1.RegisterProfile",
    }
    assert len(bluetoothd.calls) == 4


async def test_only_root_can_use_the_bus_itself(bluetoothd: Bluetoothd, bus: Bus) -> None:
    assert await send(bus.address, ALLOWED[0]) == ""
    assert "Failed to register" in await send(bus.address, ALLOWED[0], user=1000)


@pytest.fixture
async def client(bluetoothd: Bluetoothd, address: str) -> AsyncIterator[MessageBus]:
    """A sound server in a pod with its own user namespace: it claims another user than it is."""
    bus = await MessageBus(address, auth=AuthExternal(uid=7), negotiate_unix_fd=True).connect()
    yield bus
    bus.disconnect()


async def test_refused_calls_cannot_be_disguised(
    client: MessageBus, bluetoothd: Bluetoothd
) -> None:
    unique = bluetoothd.bus.unique_name
    assert unique
    disguises = (
        Message(unique, DEVICE, "org.bluez.Device1", "Pair"),
        Message(BLUEZ, DEVICE, None, "Pair"),
        Message(BLUEZ, DEVICE, "org.bluez.Media1", "Pair"),
    )
    answers = [await client.call(message) for message in disguises]
    # The error can also say that the unique name is unknown.
    assert all(answer.message_type == MessageType.ERROR for answer in answers[:2])
    # bluetoothd looks for the method in the interface that the call names, and Media1 has no Pair.
    assert bluetoothd.calls == ["org.bluez.Media1.Pair"]


async def test_a_transport_passes_its_descriptor(
    client: MessageBus, bluetoothd: Bluetoothd
) -> None:
    reply = await client.call(Message(BLUEZ, TRANSPORT, "org.bluez.MediaTransport1", "Acquire"))
    with socket.socket(fileno=reply.unix_fds[0]) as transport:
        transport.sendall(b"sound")
        assert bluetoothd.stream.recv(5) == b"sound"


async def test_bluetoothd_calls_the_clients_endpoint_and_sends_signals(
    client: MessageBus, bluetoothd: Bluetoothd
) -> None:
    received: asyncio.Queue[tuple[Any, ...]] = asyncio.Queue()

    def answer(message: Message) -> Message | None:
        if message.path not in ("/endpoint", ADAPTER):
            return None
        received.put_nowait((message.member, *message.body))
        called = message.message_type == MessageType.METHOD_CALL
        return Message.new_method_return(message) if called else None

    client.add_message_handler(answer)
    rule = "type='signal',sender='org.bluez'"
    await client.call(Message(BUS, "/", BUS, "AddMatch", signature="s", body=[rule]))
    endpoint = ("/endpoint", "org.bluez.MediaEndpoint1", "ClearConfiguration")
    reply = await bluetoothd.bus.call(
        Message(client.unique_name, *endpoint, signature="o", body=[TRANSPORT])
    )
    assert reply.message_type == MessageType.METHOD_RETURN
    signal = Message.new_signal(ADAPTER, "org.freedesktop.DBus.Properties", "PropertiesChanged")
    await bluetoothd.bus.send(signal)
    assert await received.get() == ("ClearConfiguration", TRANSPORT)
    assert await received.get() == ("PropertiesChanged",)


async def test_the_socket_works_again_after_a_restart_of_bluetoothds_container(
    client: MessageBus, bus: Bus, address: str
) -> None:
    bus.kill()
    with pytest.raises((EOFError, ConnectionError)):
        await client.wait_for_disconnect()  # type: ignore[no-untyped-call]
    with closing(await bus.start()) as bluetoothd:
        assert await send(address, ALLOWED[0]) == ""
        assert len(bluetoothd.calls) == 1


async def test_the_socket_works_again_after_a_restart_of_media_bus(
    bluetoothd: Bluetoothd, media_bus: MediaBus
) -> None:
    media_bus.kill()
    await media_bus.start()
    assert await send(media_bus.address, ALLOWED[0]) == ""


async def test_media_bus_ends_when_the_kubelet_stops_it(pod: Pod, bluetoothd: Bluetoothd) -> None:
    """Process 1 ignores signals that it does not handle, and the kubelet would wait for 30 s."""
    stop = "(until [ -S /run/bluetooth.liken.sh/dbus/system_bus_socket ]; do :; done; kill 1) &"
    command = pod.command("sh", "-c", f"{stop} exec media-bus")
    process = await asyncio.create_subprocess_exec(*command)
    await asyncio.wait_for(process.wait(), 10)
