"""The relay as a process. It or its clients are killed and restarted while mirrors are open."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import stat
import subprocess
import sys
from contextlib import suppress

import pytest
from uinputrelay import (
    Client,
    DesiredPeripheral,
    DesiredState,
    Observed,
    ReservedNumber,
)
from uinputrelay import (
    _protocol as protocol,
)

from .devices import (
    ADDRESS,
    OTHER,
    TIMEOUT,
    Read,
    Source,
    desired,
    gamepad,
)
from .relayprocess import (
    Relay,
    all_connected,
    devices,
    has_applied,
    keys,
    numbers,
    process_status,
    until,
)
from .uhid import Emulate, keyboard

pytestmark = [pytest.mark.lab, pytest.mark.asyncio]

TWO_PADS = DesiredState((desired(gamepad()), desired(gamepad(), address=OTHER)))

CLIENT = """
import asyncio, json, sys
from uinputrelay import Client, DesiredState
async def main():
    desired = DesiredState.from_mapping(json.loads(sys.argv[2]))
    async with Client(sys.argv[1]) as client:
        client.apply(desired)
        async for observed in client:
            if observed is not None and observed.desired_digest == desired.digest:
                print("applied", flush=True)
asyncio.run(main())
"""


def _client_process(relay: Relay, state: DesiredState) -> subprocess.Popen[bytes]:
    process = subprocess.Popen(
        [sys.executable, "-c", CLIENT, str(relay.path), json.dumps(state.to_mapping())],
        stdout=subprocess.PIPE,
    )
    assert process.stdout is not None
    assert process.stdout.readline() == b"applied\n"
    return process


async def test_no_device_number_changes_when_a_client_is_killed_and_restarted(relay: Relay) -> None:
    first = await asyncio.to_thread(_client_process, relay, TWO_PADS)
    first.kill()
    first.communicate()
    async with Client(str(relay.path)) as reader:
        before = await until(reader, has_applied(TWO_PADS))
    again = DesiredState(TWO_PADS.peripherals[::-1])  # has another digest than TWO_PADS
    second = await asyncio.to_thread(_client_process, relay, again)
    async with Client(str(relay.path)) as reader:
        after = await until(reader, has_applied(again))
    second.kill()
    second.communicate()
    assert after.peripherals == before.peripherals[::-1]
    assert all(node.path for peripheral in after.peripherals for node in peripheral.nodes)


async def test_a_relay_whose_container_was_killed_restores_the_device_numbers(
    relay: Relay,
) -> None:
    async with Client(str(relay.path)) as client:
        client.apply(TWO_PADS)
        before = await until(client, has_applied(TWO_PADS))
        reversed_pads = DesiredState(TWO_PADS.peripherals[::-1], _reserved(before))
        client.apply(reversed_pads)
        await until(client, has_applied(reversed_pads))
        relay.lose()
        relay.restart()
        after = await until(
            client,
            lambda o: has_applied(reversed_pads)(o) and not {*devices(o)} & {*devices(before)},
        )
    assert numbers(after) == numbers(before)


async def test_each_path_has_the_keys_of_its_device_after_a_restart_in_reverse_order(
    relay: Relay, read: Read, emulate: Emulate
) -> None:
    devices = {address: emulate(keyboard(address)) for address in (ADDRESS, OTHER)}
    async with Client(str(relay.path)) as client:
        client.apply(DesiredState(tuple(DesiredPeripheral(address) for address in devices)))
        found = await until(client, all_connected(2))
        stored = {p.address: desired(p.nodes[0].snapshot, address=p.address)
                  for p in found.peripherals}  # fmt: skip
        paths = {p.address: p.nodes[0].path or "" for p in found.peripherals}
        relay.lose()
        relay.restart()
        reversed_pads = DesiredState((stored[OTHER], stored[ADDRESS]), _reserved(found))
        client.apply(reversed_pads)
        await until(client, lambda o: has_applied(reversed_pads)(o) and all_connected(2)(o))
        readers = {address: read(path) for address, path in paths.items()}
        for address, device in devices.items():
            device.raw(bytes([0, 0, 4]))
            device.raw(bytes(3))
            assert await asyncio.to_thread(keys, readers[address], 2) == [(1, 30, 1), (1, 30, 0)]
            others = [reader.events() for a, reader in readers.items() if a != address]
            assert others == [[]]


def _reserved(observed: Observed) -> tuple[ReservedNumber, ...]:
    """Reserve the current number of each mirror."""
    return tuple(
        ReservedNumber(node.major or 0, node.minor or 0, p.address, node.snapshot.fingerprint)
        for p in observed.peripherals
        for node in p.nodes
    )


async def test_a_mirror_whose_number_was_taken_in_a_restart_gets_another_one(relay: Relay) -> None:
    async with Client(str(relay.path)) as client:
        only = DesiredState((desired(gamepad()),))
        client.apply(only)
        (node,) = (await until(client, has_applied(only))).peripherals[0].nodes
        reserved = ReservedNumber(13, node.minor or 0, ADDRESS, node.snapshot.fingerprint)
        state = DesiredState(only.peripherals, (reserved,))
        client.apply(state)
        await until(client, has_applied(state))
        relay.lose()
        other = Source(gamepad("Other"), "FF:FF")
        relay.restart()
        moved = await until(client, lambda o: has_applied(state)(o) and devices(o) != [node.device])
        other.unplug()
    assert numbers(moved)[ADDRESS] != [node.minor]


async def test_a_new_device_is_read_after_the_client_has_listed_it(
    relay: Relay, read: Read, emulate: Emulate
) -> None:
    """A client without snapshots lists the node that the relay has found."""
    async with Client(str(relay.path)) as client:
        client.apply(DesiredState((DesiredPeripheral(ADDRESS),)))
        device = emulate(keyboard(ADDRESS))
        found = await until(client, lambda o: bool(o.peripherals and o.peripherals[0].nodes))
        (node,) = found.peripherals[0].nodes
        stored = DesiredState((desired(node.snapshot),))
        client.apply(stored)
        (kept,) = (await until(client, has_applied(stored))).peripherals[0].nodes
        assert (kept.path, kept.connected) == (node.path, True)
        reader = read(kept.path or "")
        device.raw(bytes([0, 0, 4]))
        device.raw(bytes(3))
        assert await asyncio.to_thread(keys, reader, 2) == [(1, 30, 1), (1, 30, 0)]
        assert relay.end() == 0
        assert relay.path.name not in os.listdir(relay.path.parent)  # noqa: PTH208


async def test_without_a_client_a_returning_device_is_forwarded(
    relay: Relay, read: Read, emulate: Emulate
) -> None:
    device = emulate(keyboard(ADDRESS))
    async with Client(str(relay.path)) as client:
        client.apply(DesiredState((DesiredPeripheral(ADDRESS),)))
        (node,) = (await until(client, all_connected(1))).peripherals[0].nodes
        stored = DesiredState((desired(node.snapshot),))
        client.apply(stored)
        await until(client, has_applied(stored))
    device.unplug()
    async with Client(str(relay.path)) as observer:  # it sends no desired state
        await until(observer, lambda o: not o.peripherals[0].nodes[0].connected)
        device = emulate(keyboard(ADDRESS))
        await until(observer, all_connected(1))
    reader = read(node.path or "")
    device.raw(bytes([0, 0, 4]))
    device.raw(bytes(3))
    assert await asyncio.to_thread(keys, reader, 2) == [(1, 30, 1), (1, 30, 0)]


async def test_a_client_notices_a_stopped_relay_and_finds_the_same_mirrors_afterwards(
    relay: Relay,
) -> None:
    async with Client(str(relay.path)) as client:
        client.apply(TWO_PADS)
        before = await until(client, has_applied(TWO_PADS))
        os.kill(relay.pid, signal.SIGSTOP)
        async with asyncio.timeout(TIMEOUT):
            async for observed in client:
                if observed is None:
                    break
        os.kill(relay.pid, signal.SIGCONT)
        after = await until(client, has_applied(TWO_PADS))
    assert devices(after) == devices(before)


async def test_the_processes_create_mirrors_without_capabilities(relay: Relay) -> None:
    async with Client(str(relay.path)) as client:
        client.apply(TWO_PADS)
        observed = await until(client, has_applied(TWO_PADS))
    assert all(node.path for p in observed.peripherals for node in p.nodes)
    for pid in (relay.parent.pid, relay.pid):
        fields = process_status(pid)
        for name in ("CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb"):
            assert int(fields[name], 16) == 0, name
        assert fields["NoNewPrivs"] == "1"


async def test_invalid_messages_do_not_affect_the_mirrors(relay: Relay) -> None:
    async with Client(str(relay.path)) as client:
        client.apply(TWO_PADS)
        before = await until(client, has_applied(TWO_PADS))
        assert stat.S_IMODE(os.stat(relay.path).st_mode) == 0o600  # noqa: PTH116
        for data in (
            b"garbage\n",
            b'{"version": 9}\n',
            os.urandom(5000),
            b"x" * (protocol.LIMIT + 9),
        ):
            reader, writer = await asyncio.open_unix_connection(
                str(relay.path), limit=protocol.LIMIT
            )
            with suppress(OSError):
                writer.write(data)
                writer.write_eof()
                await writer.drain()
                await reader.read()
            writer.close()
        client.apply(DesiredState(TWO_PADS.peripherals[::-1]))
        after = await until(client, has_applied(DesiredState(TWO_PADS.peripherals[::-1])))
    assert devices(after) == devices(before)[::-1]
