"""Many writes that the API server is slow to answer, and what must not wait for them."""

import asyncio
from contextlib import AsyncExitStack
from unittest.mock import AsyncMock, Mock

import pytest
from aiohttp import test_utils, web
from bluetooth_operator.act.api.write_limiter import WriteLimiter
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.plan.actions import Delete, IfAbandoned, MarkClaim, SetPowered
from bluezclient import Address
from draplugin.kube import LEASES, Api, Conflict, Unavailable
from draplugin.kube._transport import Endpoint, Transport

from .wiring import action_handler

RADIO = Address("04:4A:69:66:92:27")
WRITE = Delete(PERIPHERALS, "pad")


@pytest.mark.parametrize("write", [WRITE, IfAbandoned(WRITE, RADIO, "", False)], ids=type)
async def test_the_lease_is_read_while_sixty_writes_wait_for_the_server(write):
    begun, may_answer, methods = asyncio.Event(), asyncio.Event(), []

    async def serve(request):
        methods.append(request.method)
        if "/leases/" in request.path:
            return web.json_response({"kind": "Lease"})
        begun.set()
        await may_answer.wait()
        return web.json_response({}, status=404)

    async with test_utils.RawTestServer(serve) as server:
        endpoint = AsyncMock(return_value=Endpoint(f"http://{server.host}:{server.port}"))
        async with Api(Transport(Mock(endpoint=endpoint))) as api:
            handler = action_handler(api, None, None, None, AsyncMock(), "system")
            writes = asyncio.gather(*(handler.execute(write) for _ in range(60)))
            await begun.wait()
            try:
                assert await api.get(LEASES, "desk", "system") == {"kind": "Lease"}
            finally:
                may_answer.set()
            await writes
    assert methods.count("DELETE") == 60


async def take_all(turns, stack):
    for _ in range(3):
        await stack.enter_async_context(turns.of(WRITE))


async def gets_its_turn(turns, action):
    try:
        async with turns.of(action):
            return True
    except Unavailable:
        return False


@pytest.mark.looptime
@pytest.mark.asyncio
@pytest.mark.parametrize(
    ("action", "runs"),
    [(WRITE, False), (MarkClaim(Mock(), frozenset()), True), (SetPowered(RADIO, True), True)],
)
async def test_behind_writes_that_never_end_only_another_write_is_given_up(action, runs):
    turns = WriteLimiter()
    async with AsyncExitStack() as stack:
        await take_all(turns, stack)
        assert await gets_its_turn(turns, action) is runs


@pytest.mark.looptime
@pytest.mark.asyncio
async def test_writes_that_fail_pass_their_turns_on():
    turns = WriteLimiter()

    async def fail():
        async with AsyncExitStack() as stack:
            await take_all(turns, stack)
            raise Conflict("changed")

    with pytest.raises(Conflict):
        await fail()
    assert await gets_its_turn(turns, WRITE)
