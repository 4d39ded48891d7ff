"""A driver repairs slices that were deleted or changed. Users of other drivers reported these cases."""

from __future__ import annotations

import asyncio
from functools import partial

import pytest
from draplugin import Allocation, Claim, Device, Prepared, SlicePublisher
from draplugin.driver._status import StatusWriter
from draplugin.kube import NODES, RESOURCECLAIMS, RESOURCESLICES, Api
from draplugin.kube._resources import uid_of

from harness import waiting

from .slices import slices_of

until = partial(waiting.until, seconds=45)
pytestmark = pytest.mark.api


@pytest.mark.parametrize("after", [0.1, 10.0])
async def test_a_slice_deleted_soon_after_its_creation_is_created_again(
    client: Api, driver: str, node: str, after: float
) -> None:
    """k/k #132683: a slice deleted within a minute of its creation was never created again."""
    async with SlicePublisher(client, driver, node) as publisher:
        await publisher.publish([Device("a")])
        await asyncio.sleep(after)
        (slice_,) = await slices_of(client, driver)
        await client.delete(RESOURCESLICES, slice_["metadata"]["name"])

        async def recreated() -> bool:
            return [uid_of(s) for s in await slices_of(client, driver)] not in (
                [],
                [uid_of(slice_)],
            )

        await until(recreated)


async def test_a_complete_pool_is_published_after_all_slices_were_deleted(
    client: Api, driver: str, node: str
) -> None:
    """NVIDIA #330: a restart of the kubelet deleted the slices permanently."""
    devices = [Device(f"d-{n}") for n in range(100)]
    async with SlicePublisher(client, driver, node) as publisher:
        await publisher.publish(devices)
        gone = {uid_of(s) for s in await slices_of(client, driver)}
        for slice_ in await slices_of(client, driver):
            await client.delete(RESOURCESLICES, slice_["metadata"]["name"])

        async def complete() -> bool:
            slices = await slices_of(client, driver)
            pools = [s["spec"]["pool"] for s in slices]
            return (
                len(slices) == 2
                and not gone & {uid_of(s) for s in slices}
                and len({p["generation"] for p in pools}) == 1
                and all(p["resourceSliceCount"] == 2 for p in pools)
            )

        await until(complete)


async def test_a_restarted_driver_publishes_only_if_its_slices_were_deleted(
    client: Api, driver: str, node: str
) -> None:
    """k/k #141912: pods stuck after the driver was away for 30 s."""
    async with SlicePublisher(client, driver, node) as publisher:
        await publisher.publish([Device("a")])
    before = await slices_of(client, driver)
    async with SlicePublisher(client, driver, node) as publisher:
        await publisher.publish([Device("a")])
    assert await slices_of(client, driver) == before
    await client.delete(RESOURCESLICES, before[0]["metadata"]["name"])
    async with SlicePublisher(client, driver, node) as publisher:
        assert (await publisher.publish([Device("a")])).generation == 1


async def test_slices_get_a_replaced_node_as_their_new_owner(
    client: Api, driver: str, node: str
) -> None:
    """The garbage collector deletes each slice that is owned by the old node."""
    async with SlicePublisher(client, driver, node) as publisher:
        await publisher.publish([Device("a")])
        await client.delete(NODES, node)
        new = await client.create(NODES, {"metadata": {"name": node}})
        for slice_ in await slices_of(client, driver):
            await client.delete(RESOURCESLICES, slice_["metadata"]["name"])

        async def owned() -> bool:
            owners = [s["metadata"]["ownerReferences"] for s in await slices_of(client, driver)]
            return [o["uid"] for references in owners for o in references] == [uid_of(new)]

        await until(owned)


async def test_a_change_by_another_client_is_reverted(client: Api, driver: str, node: str) -> None:
    async with SlicePublisher(client, driver, node) as publisher:
        await publisher.publish([Device("a", {"x": 1})])
        (slice_,) = await slices_of(client, driver)
        slice_["spec"]["devices"] = [{"name": "b"}]
        await client.replace(RESOURCESLICES, slice_)

        async def restored() -> bool:
            (current,) = await slices_of(client, driver)
            return bool(
                current["spec"]["devices"] == [{"name": "a", "attributes": {"x": {"int": 1}}}]
            )

        await until(restored)


async def test_the_device_status_of_other_drivers_is_kept(
    client: Api, driver: str, namespace: str
) -> None:
    results = [
        {"request": "r", "driver": name, "pool": "p", "device": "d"}
        for name in (driver, "other.example.com")
    ]
    created = await client.create(
        RESOURCECLAIMS,
        {
            "metadata": {"name": "c", "namespace": namespace},
            "spec": {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "k"}}]}},
        },
    )
    created["status"] = {
        "allocation": {"devices": {"results": results}},
        "devices": [{"driver": "other.example.com", "pool": "p", "device": "d", "data": {"o": 1}}],
    }
    await client.replace(RESOURCECLAIMS, created, subresource="status")
    claim = Claim(namespace, "c", uid_of(created), (Allocation("r", driver, "p", "d"),))
    for value in (1, 2):
        prepared = [Prepared("d", "p", status={"data": {"letters": value}})]
        await StatusWriter(client, driver).write(claim, prepared)
    stored = await client.get(RESOURCECLAIMS, "c", namespace)
    assert {d["driver"]: d["data"] for d in stored["status"]["devices"]} == {
        driver: {"letters": 2},
        "other.example.com": {"o": 1},
    }
