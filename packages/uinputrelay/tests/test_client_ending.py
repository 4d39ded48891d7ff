"""A client ends at whatever moment its program is cancelled, as at SIGTERM."""

from __future__ import annotations

import asyncio
import tempfile

import pytest
from uinputrelay import Client

# The fake clock ends the wait for a client that hangs at once.
pytestmark = pytest.mark.looptime

# A client needs fewer iterations of the event loop than these to finish a lost connection.
ITERATIONS = range(12)


@pytest.fixture
def path():
    """A short path for a socket; those of pytest are too long."""
    with tempfile.TemporaryDirectory() as folder:
        yield f"{folder}/relay.sock"


async def iterate(iterations):
    for _ in range(iterations):
        await asyncio.sleep(0)


async def is_ended_by_cancelling(program):
    program.cancel()
    await asyncio.wait([program], timeout=60)
    return program.cancelled()


@pytest.mark.parametrize("iterations", ITERATIONS)
async def test_a_client_ends_while_it_loses_its_relay(path, iterations):
    connections = asyncio.Queue()

    async def follow():
        async with Client(path) as client:
            async for _ in client:
                pass

    async with await asyncio.start_unix_server(lambda _, peer: connections.put_nowait(peer), path):
        program = asyncio.create_task(follow())
        connection = await connections.get()
        await iterate(len(ITERATIONS))
        connection.close()
    await iterate(iterations)
    assert await is_ended_by_cancelling(program)


@pytest.mark.parametrize("iterations", ITERATIONS)
async def test_a_program_that_is_cancelled_while_its_client_closes_does_not_go_on(path, iterations):
    async def close_and_go_on():
        async with Client(path):
            pass
        await asyncio.Event().wait()

    program = asyncio.create_task(close_and_go_on())
    await iterate(iterations)
    assert await is_ended_by_cancelling(program)
