"""Tests of SlicePublisher with a real API server."""

from __future__ import annotations

import asyncio
from functools import partial

import pytest
from draplugin import Capacity, Device, Semver, SlicePublisher, Taint
from draplugin.kube import RESOURCESLICES, Api, NotFound

from harness import waiting

from .slices import hurry_cleanup, pool_uids, slices_of

until = partial(waiting.until, seconds=45)
pytestmark = [pytest.mark.api, pytest.mark.quick]


@pytest.mark.newer_kubernetes("device taints")
async def test_published_devices_are_in_a_slice_owned_by_the_node(
    client: Api, driver: str, node: str
) -> None:
    devices = [
        Device(
            "pad-1",
            {"address": "A0:AB", "connected": True, "code": 1 << 40, "version": Semver("1.2.3")},
            (Taint("example.com/asleep", "NoExecute"),),
            {"memory": "1024Mi"},
        ),
        Device("pad-2"),
    ]
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        publication = await publisher.publish(devices)

    assert (publication.devices, publication.slices, publication.generation) == (2, 1, 1)
    (stored,) = await slices_of(client, driver)
    assert stored["metadata"]["name"] == f"{node}-{driver}"
    assert stored["metadata"]["ownerReferences"][0]["kind"] == "Node"
    assert stored["spec"]["pool"] == {"name": node, "generation": 1, "resourceSliceCount": 1}
    first, second = stored["spec"]["devices"]
    assert first["attributes"] == {
        "address": {"string": "A0:AB"},
        "code": {"int": 1 << 40},
        "connected": {"bool": True},
        "version": {"version": "1.2.3"},
    }
    assert first["capacity"] == {"memory": {"value": "1Gi"}}
    assert first["taints"][0]["timeAdded"]
    assert second == {"name": "pad-2"}


async def test_publishing_the_same_devices_again_writes_nothing(
    client: Api, driver: str, node: str
) -> None:
    devices = [Device("a", capacity={"memory": "1024Mi"}, taints=(Taint("x/y", "NoSchedule"),))]
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        await publisher.publish(devices)
        (before,) = await slices_of(client, driver)
        await publisher.publish([])
        await publisher.publish(devices)
        (after,) = await slices_of(client, driver)
        await publisher.publish(list(devices))
        (last,) = await slices_of(client, driver)

    assert int(after["metadata"]["resourceVersion"]) > int(before["metadata"]["resourceVersion"])
    assert last == after


@pytest.mark.newer_kubernetes("device taints")
async def test_an_unchanged_taint_keeps_its_time(client: Api, driver: str, node: str) -> None:
    taint = Taint("example.com/asleep", "NoExecute")
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        await publisher.publish([Device("a", taints=(taint,))])
        (before,) = await slices_of(client, driver)
        await asyncio.sleep(1.1)
        await publisher.publish([Device("a", {"connected": False}, taints=(taint,))])
        (after,) = await slices_of(client, driver)

    times = [s["spec"]["devices"][0]["taints"][0]["timeAdded"] for s in (before, after)]
    assert times[0] == times[1]


@pytest.mark.parametrize("after", [0.0, 0.1, 2.0])
async def test_a_deleted_slice_is_created_again(
    client: Api, driver: str, node: str, after: float
) -> None:
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(15):
        await publisher.publish([Device("a")])
        (before,) = await slices_of(client, driver)
        await asyncio.sleep(after)
        await client.delete(RESOURCESLICES, before["metadata"]["name"])

        async def replaced() -> bool:
            current = await slices_of(client, driver)
            return bool(current) and current[0]["metadata"]["uid"] != before["metadata"]["uid"]

        await until(replaced)


async def test_more_than_64_devices_are_in_several_slices_of_one_pool(
    client: Api, driver: str, node: str
) -> None:
    devices = [Device(f"d-{n}") for n in range(130)]
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        publication = await publisher.publish(devices)
        stored = await slices_of(client, driver)
        assert publication.slices == 3
        assert sorted((s["metadata"]["name"], len(s["spec"]["devices"])) for s in stored) == [
            (f"{node}-{driver}", 64),
            (f"{node}-{driver}-2", 64),
            (f"{node}-{driver}-3", 2),
        ]
        assert {s["spec"]["pool"]["resourceSliceCount"] for s in stored} == {3}
        fewer = await publisher.publish(devices[:3])
        assert (fewer.slices, fewer.generation) == (1, 1)
        (left,) = await slices_of(client, driver)
        assert left["spec"]["pool"] == {"name": node, "generation": 1, "resourceSliceCount": 1}


async def test_the_generation_increases_if_more_than_one_slice_changes(
    client: Api, driver: str, node: str
) -> None:
    devices = [Device(f"d-{n}") for n in range(130)]
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        await publisher.publish(devices)
        one = [Device("d-0", {"x": True}), *devices[1:]]
        assert (await publisher.publish(one)).generation == 1
        two = [*one[:70], Device("d-70", {"x": True}), *one[71:-1], Device("d-129", {"x": True})]
        assert (await publisher.publish(two)).generation == 2
        stored = await slices_of(client, driver)
        assert {s["spec"]["pool"]["generation"] for s in stored} == {2}


@pytest.mark.newer_kubernetes("device taints")
async def test_the_next_instance_continues_to_use_the_slices(
    client: Api, driver: str, node: str
) -> None:
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        await publisher.publish([Device("a", taints=(Taint("x/y", "NoExecute"),))])
    (before,) = await slices_of(client, driver)

    async with SlicePublisher(client, driver, node) as successor, asyncio.timeout(45):
        await successor.publish([Device("a", taints=(Taint("x/y", "NoExecute"),))])
        (after,) = await slices_of(client, driver)
        assert after == before
        await successor.publish(None)

    assert await slices_of(client, driver) == []


async def test_a_slice_with_another_name_is_replaced(client: Api, driver: str, node: str) -> None:
    old = {
        "metadata": {"name": f"00000-{driver}"},
        "spec": {
            "driver": driver,
            "nodeName": node,
            "pool": {"name": node, "generation": 7, "resourceSliceCount": 1},
            "devices": [{"name": "a"}],
        },
    }
    await client.create(RESOURCESLICES, old)
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        await publisher.publish([Device("a")])
    assert [s["metadata"]["name"] for s in await slices_of(client, driver)] == [f"{node}-{driver}"]


async def test_a_slice_of_another_driver_is_reported_and_not_changed(
    client: Api, driver: str, node: str
) -> None:
    foreign = {
        "metadata": {"name": f"{node}-{driver}"},
        "spec": {
            "driver": "other.example.com",
            "nodeName": node,
            "pool": {"name": node, "generation": 1, "resourceSliceCount": 1},
        },
    }
    await client.create(RESOURCESLICES, foreign)
    async with SlicePublisher(client, driver, node) as publisher:
        publisher.set_devices([Device("a")])

        async def problem() -> str:
            return publisher.publication.problem

        assert "other.example.com" in await until(problem)
    assert await slices_of(client, driver) == []


async def test_a_rejected_attribute_affects_only_its_device(
    client: Api, driver: str, node: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The check is disabled, to simulate a rule of a newer server that the checks do not know.
    monkeypatch.setattr("draplugin.driver.slices._validate.attribute_problem", lambda value: "")
    devices = [Device("good", {"x": "y"}), Device("bad", {"x": "y", "long": "z" * 65})]
    async with SlicePublisher(client, driver, node) as publisher, asyncio.timeout(45):
        publication = await publisher.publish(devices)
    (stored,) = await slices_of(client, driver)
    assert [d["attributes"] for d in stored["spec"]["devices"]] == [{"x": {"string": "y"}}] * 2
    assert [str(omission) for omission in publication.omissions] == [
        "device bad: attribute long: rejected by the API server"
    ]


async def test_a_missing_object_raises_not_found(client: Api) -> None:
    with pytest.raises(NotFound):
        await client.get(RESOURCESLICES, "missing")


async def test_two_instances_do_not_overwrite_each_other_without_a_pause(client, driver, node):
    async with (
        SlicePublisher(client, driver, node) as old,
        SlicePublisher(client, driver, node) as new,
    ):
        await old.publish([Device("a", {"version": 1})])
        await new.publish([Device("a", {"version": 2})])
        await until(lambda: not old.publication.complete, "the old instance waits")
        (stored,) = await slices_of(client, driver)
        assert stored["metadata"]["generation"] == 4, "each has published, and corrected once"
        assert stored["spec"]["devices"][0]["attributes"] == {"version": {"int": 2}}
        await new.stop()
        assert (await old.publish([Device("a", taints=(Taint("x/y", "NoExecute"),))])).complete


async def test_a_renamed_pool_replaces_the_old_one_and_two_pools_with_one_prefix_are_reported(
    client, driver, node
):
    async with SlicePublisher(client, driver, node, "old") as old, asyncio.timeout(45):
        await old.publish([Device("a")])
        async with SlicePublisher(client, driver, node, "new") as new:
            await new.publish([Device("a")])
            await until(lambda: "its own prefix" in old.publication.problem)
            assert [it["spec"]["pool"]["name"] for it in await slices_of(client, driver)] == ["new"]


async def test_a_new_version_deletes_the_pools_that_it_does_not_publish(
    client, driver, node, monkeypatch
):
    hurry_cleanup(monkeypatch)

    def publisher(name):
        return SlicePublisher(client, driver, node, name, f"{node}-{name}")

    async def uids_after_publishing(*names):
        async with publisher(names[0]) as first, publisher(names[1]) as second:
            await first.publish([Device("a")])
            await second.publish([Device("b")])
            return await until(lambda: pool_uids(client, driver), accept=lambda it: len(it) == 2)

    before = await uids_after_publishing("old", "kept")
    after = await uids_after_publishing("new", "kept")
    assert after.keys() == {"new", "kept"}
    assert after["kept"] == before["kept"]


async def test_a_pool_with_the_name_of_another_pools_second_slice_deletes_nothing(
    client, driver, node
):
    async with (
        SlicePublisher(client, driver, node, "first", node, max_devices=1) as first,
        SlicePublisher(client, driver, node, "second", f"{node}-2") as second,
    ):
        await first.publish([Device("a"), Device("b")])
        second.set_devices([Device("c")])
        await until(lambda: "followed by a number" in second.publication.problem)
        pools = [it["spec"]["pool"]["name"] for it in await slices_of(client, driver)]
        assert pools == ["first", "first"]


@pytest.mark.newer_kubernetes("consumable capacity")
async def test_what_the_server_does_not_take_is_named_with_its_reason(client, driver, node):
    devices = [
        Device("list", {"bauds": [1]}),
        Device("policy", capacity={"vfs": Capacity("9", default="1")}),
        Device("bound", binding_conditions=["Ready"]),
    ]
    async with SlicePublisher(client, driver, node) as publisher:
        reasons = {
            (it.device, it.item): it.reason for it in (await publisher.publish(devices)).omissions
        }
    assert "DRAListTypeAttributes" in reasons["list", "attribute bauds"]
    assert "allowMultipleAllocations" in reasons["policy", "device"]
    assert "bindingFailureConditions" in reasons["bound", "device"]
