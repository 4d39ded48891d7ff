"""A cancelled wait for the cluster ends, so that nothing delays the page's end at SIGTERM."""

import asyncio

import pytest
from bluetooth_web.cluster import ADAPTERS, Cluster

from .conftest import DEN, SETTINGS

pytestmark = pytest.mark.looptime


@pytest.mark.parametrize("iterations", range(10))
async def test_a_wait_ends_if_it_is_cancelled_while_an_object_changes(api, iterations):
    cluster = Cluster(api, SETTINGS)

    async def follow():
        while True:
            await cluster.changed(1)

    async with cluster.running():
        following = asyncio.create_task(follow())
        await asyncio.sleep(0.5)
        api.put(ADAPTERS, {"metadata": {"name": DEN}, "spec": {"alias": "den"}})
        for _ in range(iterations):
            await asyncio.sleep(0)
        following.cancel()
        await asyncio.wait([following], timeout=60)
        assert following.cancelled()
