"""Sound through the media bus, with the image's programs, the real bluetoothd and headphones."""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any

import pytest
from dbus_fast import Message, MessageType, Variant
from dbus_fast.aio import MessageBus
from dbus_fast.auth import AuthExternal

from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import Headphones
from harness.bluetooth.radio import Bluetoothd, VirtualRadios
from harness.containers.sandbox import Pod
from harness.scenario import media_bus

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]

AUDIO_SOURCE, AUDIO_SINK = (f"0000{uuid}-0000-1000-8000-00805f9b34fb" for uuid in ("110a", "110b"))
SBC, SBC_CAPABILITIES = 0, b"\xff\xff\x02\x35"
# 44.1 kHz, joint stereo, 16 blocks, 8 subbands, loudness, bitpool 2 to 53 (A2DP 1.3, 4.3.2).
SBC_CONFIGURATION = b"\x21\x15\x02\x35"
RTP_HEADER = bytes.fromhex("80600001 00000000 00000001")


class SoundServer:
    """What PipeWire does to play sound: it registers an endpoint, and bluetoothd configures it."""

    def __init__(self, bus: MessageBus) -> None:
        self._bus = bus
        self.transport: asyncio.Future[str] = asyncio.get_running_loop().create_future()
        bus.add_message_handler(self._answer)

    def _answer(self, message: Message) -> Message | None:
        if message.message_type != MessageType.METHOD_CALL or message.path != "/endpoint":
            return None
        if message.member == "SelectConfiguration":
            return Message.new_method_return(message, "ay", [SBC_CONFIGURATION])
        if message.member == "SetConfiguration":
            self.transport.set_result(message.body[0])
        return Message.new_method_return(message)

    async def call(self, path: str, member: str, signature: str = "", *body: Any) -> Message:
        """Call a method of bluetoothd and return the reply, which may be an error."""
        interface, _, method = f"org.bluez.{member}".rpartition(".")
        return await self._bus.call(
            Message("org.bluez", path, interface, method, signature=signature, body=list(body))
        )


@pytest.fixture
def pod(tmp_path: Path) -> Pod:
    return Pod.create(tmp_path)


@pytest.fixture
def bluetoothd(pod: Pod, logs: Path, virtual_radios: VirtualRadios) -> Iterator[Bluetoothd]:
    """The container bluetoothd."""
    with media_bus.bluetoothd(pod, logs) as daemon:
        yield daemon


@pytest.fixture
async def sound_server(pod: Pod, bluetoothd: Bluetoothd, logs: Path) -> AsyncIterator[SoundServer]:
    """A sound server in a pod with a claim on the media bus, which runs as user 1000."""
    with media_bus.proxy(pod, logs) as socket:
        login = AuthExternal(uid=1000)
        bus = await MessageBus(f"unix:path={socket}", auth=login, negotiate_unix_fd=True).connect()
        yield SoundServer(bus)
        bus.disconnect()


async def services(bluetoothctl: Bluetoothctl) -> list[str]:
    """Return the services that the radio offers to other devices."""
    get = ("org.freedesktop.DBus.Properties.Get", "ss", "org.bluez.Adapter1", "UUIDs")
    (uuids,) = await bluetoothctl.call(bluetoothctl.adapter, *get)
    return list(uuids.value)


async def test_a_pod_plays_sound_and_cannot_unpair(
    bluetoothd: Bluetoothd, sound_server: SoundServer, logs: Path
) -> None:
    async with Bluetoothctl(node=bluetoothd.node) as operator, Headphones(logs) as headphones:
        await headphones.advertise()
        await operator.pair(headphones.address)
        adapter, device = operator.adapter, operator.path(headphones.address)

        codec = {"Codec": Variant("y", SBC), "Capabilities": Variant("ay", SBC_CAPABILITIES)}
        endpoint = ("/endpoint", {"UUID": Variant("s", AUDIO_SOURCE), **codec})
        assert AUDIO_SOURCE not in await services(operator), "A2DP without an endpoint"
        reply = await sound_server.call(adapter, "Media1.RegisterEndpoint", "oa{sv}", *endpoint)
        assert reply.message_type == MessageType.METHOD_RETURN, reply.body
        assert AUDIO_SOURCE in await services(operator)
        reply = await sound_server.call(device, "Device1.ConnectProfile", "s", AUDIO_SINK)
        assert reply.message_type == MessageType.METHOD_RETURN, reply.body
        transport = await sound_server.transport
        reply = await sound_server.call(transport, "MediaTransport1.Acquire")
        assert reply.message_type == MessageType.METHOD_RETURN, reply.body
        os.write(reply.unix_fds[0], RTP_HEADER + b"sound")
        await headphones.wait_sound(b"sound")
        os.close(reply.unix_fds[0])

        for path, member, arguments in (
            (device, "Device1.Pair", ()),
            (device, "Device1.Disconnect", ()),
            (adapter, "Adapter1.RemoveDevice", ("o", device)),
        ):
            reply = await sound_server.call(path, member, *arguments)
            assert reply.error_name == "org.freedesktop.DBus.Error.AccessDenied"
        assert (await operator.device(headphones.address))["Bonded"]
