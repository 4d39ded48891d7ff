"""Programs that have opened a mirror once keep reading while any process of the relay is replaced."""

from __future__ import annotations

import asyncio
import os
import signal
from collections.abc import Callable
from dataclasses import replace

import pytest
from inputid import codes
from uinputrelay import Client, DesiredPeripheral, DesiredState

from harness.waiting import wait_until

from .devices import ADDRESS, KEY_A, Event, Read, Reader, desired, key
from .relayprocess import Relay, all_connected, devices, has_applied, keys, until
from .uhid import Emulate, Hid, keyboard

pytestmark = [pytest.mark.lab, pytest.mark.asyncio]

PRESS, RELEASE = bytes([0, 0, 4]), bytes(3)
TAP = [key(KEY_A, 1), key(KEY_A, 0)]
# s; the kernel keeps the events of ten taps for a relay that does not read them yet
INTERVAL = 0.1


def _tap(device: Hid) -> None:
    device.raw(PRESS)
    device.raw(RELEASE)


async def _open_mirror(
    relay: Relay, read: Read, *, exclusive: bool = False
) -> tuple[Reader, list[str]]:
    """Let the relay forward the events of the keyboard. The client ends afterwards."""
    async with Client(str(relay.path)) as client:
        client.apply(DesiredState((DesiredPeripheral(ADDRESS),)))
        observed = await until(client, all_connected(1))
        (node,) = observed.peripherals[0].nodes
        stored = DesiredState((replace(desired(node.snapshot), exclusive=exclusive),))
        client.apply(stored)
        await until(client, has_applied(stored))
    return read(node.path or ""), devices(observed)


async def _devices(relay: Relay) -> list[str]:
    async with Client(str(relay.path)) as client:
        return devices(await until(client, all_connected(1)))


async def _tap_until(
    done: asyncio.Task[list[str]], device: Hid, reader: Reader
) -> tuple[int, list[Event]]:
    """Tap the key again and again. Return how often, and what the reader has received so far."""
    count = 0
    seen: list[Event] = []
    while not done.done():
        await asyncio.to_thread(_tap, device)
        count += 1
        await asyncio.sleep(INTERVAL)
        seen += [event for event in reader.events() if event[0] == codes.EV_KEY]
    return count, seen


async def test_a_reader_misses_nothing_while_the_relay_is_killed(
    relay: Relay, read: Read, emulate: Emulate
) -> None:
    device = emulate(keyboard(ADDRESS))
    reader, before = await _open_mirror(relay, read)
    for _ in range(2):
        killed = relay.pid
        relay.kill()
        _tap(device)  # no process reads it yet
        assert await asyncio.to_thread(keys, reader, 2) == TAP
        assert relay.pid != killed
    assert await _devices(relay) == before


async def test_the_host_receives_nothing_while_the_relay_is_killed(
    relay: Relay, read: Read, emulate: Emulate
) -> None:
    device = emulate(keyboard(ADDRESS))
    reader, _ = await _open_mirror(relay, read, exclusive=True)
    host = read(device.nodes["Remote"])
    relay.kill()
    _tap(device)
    assert await asyncio.to_thread(keys, reader, 2) == TAP
    _tap(device)
    assert await asyncio.to_thread(keys, reader, 2) == TAP
    assert host.events() == []


@pytest.mark.ci
async def test_a_reader_misses_nothing_while_another_relay_takes_over(
    relay: Relay, start_relay: Callable[[], Relay], read: Read, emulate: Emulate
) -> None:
    device = emulate(keyboard(ADDRESS))
    reader, before = await _open_mirror(relay, read)
    newer = start_relay()
    taken_over = asyncio.create_task(_devices_after_take_over(relay, newer))
    count, seen = await _tap_until(taken_over, device, reader)
    seen += await asyncio.to_thread(keys, reader, 2 * count - len(seen))
    assert seen == TAP * count
    assert relay.end() == 0
    _tap(device)
    assert await asyncio.to_thread(keys, reader, 2) == TAP
    assert await taken_over == before


async def _devices_after_take_over(relay: Relay, newer: Relay) -> list[str]:
    await asyncio.to_thread(wait_until, lambda: not relay.has_child, "the end of the older relay")
    return await _devices(newer)


async def test_the_older_relay_continues_if_the_newer_one_is_lost(
    relay: Relay, start_relay: Callable[[], Relay], read: Read, emulate: Emulate
) -> None:
    device = emulate(keyboard(ADDRESS))
    reader, before = await _open_mirror(relay, read)
    newer = start_relay()
    assert await _devices_after_take_over(relay, newer) == before
    newer.lose()
    _tap(device)
    assert await asyncio.to_thread(keys, reader, 2) == TAP
    assert await _devices(relay) == before


async def test_a_key_stays_pressed_until_its_device_has_disconnected(
    relay: Relay, read: Read, emulate: Emulate
) -> None:
    device = emulate(keyboard(ADDRESS))
    reader, _ = await _open_mirror(relay, read)
    device.raw(PRESS)
    pressed: list[Event] = await asyncio.to_thread(keys, reader, 1)
    relay.kill()
    await _devices(relay)
    assert pressed == [key(KEY_A, 1)]
    assert key(KEY_A, 0) not in reader.events()
    os.kill(relay.parent.pid, signal.SIGSTOP)  # no relay is started while the device disconnects
    relay.kill()
    device.unplug()
    os.kill(relay.parent.pid, signal.SIGCONT)
    assert await asyncio.to_thread(keys, reader, 1) == [key(KEY_A, 0)]
