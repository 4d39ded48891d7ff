"""PoolPublisher with a real API server, and publishers in several processes."""

import asyncio
import contextlib
import itertools
import json
import sys

import pytest
from draplugin import Api, Device, Recorder, SlicePublisher
from draplugin.api.nodes import NodeSelectorRequirement, NodeSelectorTerm
from draplugin.driver.slices import DevicePool, PoolPublisher
from draplugin.kube import DEVICECLASSES, RESOURCESLICES

from harness.waiting import until

from .slices import hurry_cleanup, pool_uids, slices_of

pytestmark = pytest.mark.api
EVERYWHERE = DevicePool([Device("d")], all_nodes=True)
INSTANCE = """
import asyncio, json, sys
from draplugin import Api, Device, wait_for_termination
from draplugin.driver.slices import DevicePool, PoolPublisher, _ownership

async def main(kubeconfig, driver, scope, reach, names):
    _ownership.QUESTION_INTERVAL = (0.2, 0.2)
    async with await Api.connect(kubeconfig) as api, PoolPublisher(api, driver, **scope) as pools:
        await pools.publish({name: DevicePool([Device("d")], **reach) for name in names})
        print("published", flush=True)
        await wait_for_termination()

asyncio.run(main(*json.loads(sys.argv[1])))
"""


@pytest.fixture(autouse=True)
async def _clean(client, driver, monkeypatch, caplog):
    hurry_cleanup(monkeypatch)
    caplog.set_level("INFO")
    yield
    for slice_ in await slices_of(client, driver):
        await client.delete(RESOURCESLICES, slice_["metadata"]["name"])


@pytest.fixture
def instance(api, driver):
    """Run a PoolPublisher in another process, and kill it at the end of the block."""

    @contextlib.asynccontextmanager
    async def run(scope, reach, names):
        arguments = json.dumps([str(api), driver, scope, reach, names])
        process = await asyncio.create_subprocess_exec(
            sys.executable, "-c", INSTANCE, arguments, stdout=asyncio.subprocess.PIPE
        )
        try:
            assert await process.stdout.readline() == b"published\n"
            yield
        finally:
            process.kill()
            await process.communicate()

    return run


@pytest.fixture
async def counted(api, monkeypatch):
    """A client whose attribute `calls` lists the methods that were called for slices and nodes."""
    async with await Api.connect(api) as client:
        client.calls = []

        def counting(name, method):
            def call(*arguments, **keywords):
                client.calls.append(name)
                return method(*arguments, **keywords)

            return call

        for name in ("get", "list_with_version", "watch", "create", "replace", "delete"):
            monkeypatch.setattr(client, name, counting(name, getattr(client, name)))
        yield client


async def by_name(client, driver):
    return {it["metadata"]["name"]: it for it in await slices_of(client, driver)}


def questions(caplog, slice_name):
    return caplog.text.count(f"slice {slice_name}: asked")


async def test_a_pool_can_change_between_a_node_a_selector_and_all_nodes(client, driver, node):
    exists = NodeSelectorTerm((NodeSelectorRequirement("rack", "Exists"),))

    def selector(**requirement):
        return {"nodeSelector": {"nodeSelectorTerms": [{"matchExpressions": [requirement]}]}}

    table = [
        ({"all_nodes": True}, {"allNodes": True}),
        ({"node_selector": {"rack": "1"}}, selector(key="rack", operator="In", values=["1"])),
        ({"node_selector": exists}, selector(key="rack", operator="Exists")),
        ({"node": node}, {"nodeName": node}),
        ({"all_nodes": True}, {"allNodes": True}),
    ]
    async with PoolPublisher(client, driver, owner="central") as publisher:
        for reach, fields in table:
            await publisher.publish({"rack/a": DevicePool([Device("d")], **reach)})
            (stored,) = await slices_of(client, driver)
            spec, metadata = stored["spec"], stored["metadata"]
            assert {key: spec[key] for key in spec.keys() - {"driver", "pool", "devices"}} == fields
            assert metadata["name"] == f"rack.a-{driver}"
            assert metadata["labels"] == {f"{driver}/pool-owner": "central"}
            assert ("ownerReferences" in metadata) == ("node" in reach)


async def test_all_pools_share_one_watch_and_a_restart_writes_nothing(
    counted, driver, node, monkeypatch
):
    monkeypatch.setattr("draplugin.driver.slices._scope._WATCH_DELAY", 30)
    pools = {name: DevicePool([Device("d")]) for name in "abc"}
    for writes in (["create"] * 3, []):
        counted.calls.clear()
        async with PoolPublisher(counted, driver, node=node) as publisher:
            await publisher.publish(pools)
        assert sorted(counted.calls) == [*writes, "get", "list_with_version", "watch"]


async def test_it_takes_over_the_slice_of_a_slice_publisher_unchanged(client, driver, node):
    async with SlicePublisher(client, driver, node) as publisher:
        await publisher.publish([Device("d")])
    (before,) = await slices_of(client, driver)
    assert not before["metadata"].keys() & {"labels", "annotations"}
    async with PoolPublisher(client, driver, node=node) as publisher:
        await publisher.publish({node: DevicePool([Device("d")])})
    assert await slices_of(client, driver) == [before]


async def test_a_removed_pool_is_deleted_and_a_deleted_slice_is_restored(client, driver):
    class Totals(Recorder):
        def published(self, devices, slices):
            self.last = (devices, slices)

    totals = Totals()
    async with PoolPublisher(client, driver, owner="central", recorder=totals) as publisher:
        for names in ("abc", "ab", "", "bc"):
            publications = await publisher.publish(dict.fromkeys(names, EVERYWHERE))
            assert publications.keys() == (await pool_uids(client, driver)).keys() == set(names)
            assert totals.last == (len(names), len(names))
        await client.delete(RESOURCESLICES, f"b-{driver}")
        await until(lambda: pool_uids(client, driver), accept=lambda pools: "b" in pools)


async def test_a_pool_that_fails_does_not_hold_up_the_others(client, driver):
    async with PoolPublisher(client, driver, owner="central") as publisher:
        publisher.set_pools({"a": DevicePool([], node="missing"), "b": EVERYWHERE})
        await until(lambda: publisher.publications["b"].complete)
        assert '"missing" not found' in publisher.publications["a"].problem


async def test_kubernetes_deletes_the_pools_together_with_their_object(client, driver):
    await client.create(DEVICECLASSES, {"metadata": {"name": driver}, "spec": {}})
    parent = (DEVICECLASSES, driver)
    async with PoolPublisher(client, driver, owner="central", deleted_with=parent) as publisher:
        await publisher.publish({"a": EVERYWHERE})
        await client.delete(*parent)
        await until(lambda: "not found" in publisher.publications["a"].problem, seconds=60)
        assert await slices_of(client, driver) == []


async def test_a_named_owner_adopts_its_unmarked_pool_and_reports_that_of_another_owner(
    client, driver, node
):
    async with SlicePublisher(client, driver, node, max_devices=1) as unnamed:
        await unnamed.publish([Device("d"), Device("e")])
    before = await by_name(client, driver)
    pools = {node: DevicePool([Device("d")])}
    async with PoolPublisher(client, driver, node=node, owner="first") as first:
        await first.publish(pools)
    (adopted,) = await slices_of(client, driver)
    assert adopted["metadata"]["uid"] == before[f"{node}-{driver}"]["metadata"]["uid"]
    async with PoolPublisher(client, driver, node=node, owner="second") as second:
        second.set_pools(pools)
        await until(lambda: "the owner first" in second.publications[node].problem)
    assert await slices_of(client, driver) == [adopted]


async def test_a_named_owner_replaces_the_slice_of_a_go_controller_and_keeps_out_a_second_owner(
    client, driver
):
    pool = {"name": "lobby", "generation": 7, "resourceSliceCount": 1}
    spec = {"driver": driver, "allNodes": True, "pool": pool}
    await client.create(RESOURCESLICES, {"metadata": {"generateName": "go-"}, "spec": spec})
    async with PoolPublisher(client, driver, owner="first") as first:
        await first.publish({"lobby": EVERYWHERE})
    async with PoolPublisher(client, driver, owner="second") as second:
        second.set_pools({"lobby": DevicePool([], all_nodes=True, prefix=f"other-{driver}")})
        await until(lambda: "the owner first" in second.publications["lobby"].problem)
    assert list(await by_name(client, driver)) == [f"lobby-{driver}"]


async def test_the_pools_of_other_owners_are_not_even_asked_about(client, driver, node):
    scopes = {
        "usb": {"node": node, "owner": "usb"},
        "central": {"owner": "central"},
        "unnamed": {"node": node},
    }
    local = DevicePool([Device("d")], node=node)
    for name, scope in scopes.items():
        async with PoolPublisher(client, driver, **scope) as publisher:
            await publisher.publish({name: local, f"{name}-old": local})
    before = await by_name(client, driver)
    for name, scope in reversed(scopes.items()):
        del before[f"{name}-old-{driver}"]
        async with PoolPublisher(client, driver, **scope) as publisher:
            await publisher.publish({name: local})
            await until(lambda: by_name(client, driver), accept=before.__eq__)


@pytest.mark.parametrize("is_central", [False, True])
async def test_in_a_rolling_update_a_pool_stays_until_its_process_ends(
    client, driver, node, instance, caplog, is_central
):
    scope = {"owner": "central"} if is_central else {"node": node}
    reach = {"all_nodes": is_central}
    async with contextlib.AsyncExitStack() as stack:
        async with instance(scope, reach, ["a", "b"]):
            before = await by_name(client, driver)
            new = await stack.enter_async_context(PoolPublisher(client, driver, **scope))
            await new.publish({name: DevicePool([Device("d")], **reach) for name in "ac"})
            uids = await pool_uids(client, driver)
            assert uids["b"] == before[f"b-{driver}"]["metadata"]["uid"]

            async def c_has_answered():
                stored = await client.get(RESOURCESLICES, f"c-{driver}")
                return set(stored["metadata"].get("annotations", {}).values()) - {"asked"}

            await until(c_has_answered)
            await until(lambda: questions(caplog, f"b-{driver}") >= 3)
            assert await pool_uids(client, driver) == uids
        del uids["b"]
        await until(lambda: pool_uids(client, driver), accept=uids.__eq__)
    assert (await by_name(client, driver))[f"a-{driver}"] == before[f"a-{driver}"]


async def test_a_slice_publisher_keeps_the_pool_of_another_process(
    client, driver, node, instance, caplog
):
    async with instance({"node": node}, {}, ["b"]):
        before = await pool_uids(client, driver)
        async with SlicePublisher(client, driver, node) as publisher:
            await publisher.publish([Device("d")])
            await until(lambda: questions(caplog, f"b-{driver}") >= 3)
        assert (await pool_uids(client, driver))["b"] == before["b"]


async def test_slice_publishers_of_one_process_need_no_order(client, driver, node, caplog):
    def publisher(name):
        return SlicePublisher(client, driver, node, name, f"{node}-{name}")

    for name in ("late", "gone"):
        async with publisher(name) as earlier:
            await earlier.publish([Device("d")])
    late_uid = (await pool_uids(client, driver))["late"]
    async with publisher("first") as first:
        await first.publish([Device("d")])
        await until(lambda: questions(caplog, f"{node}-late"))
        async with publisher("late"):
            pools = await until(
                lambda: pool_uids(client, driver), accept=lambda it: "gone" not in it
            )
    assert pools["late"] == late_uid
    assert questions(caplog, f"{node}-late") == 1, "an answer of this process ends the questions"
    assert questions(caplog, f"{node}-first") == 0, "a publisher without devices asks nothing"


async def test_two_instances_that_disagree_about_the_node_pause(client, driver, node):
    async with (
        PoolPublisher(client, driver, owner="central") as old,
        PoolPublisher(client, driver, owner="central") as new,
    ):
        await old.publish({"a": DevicePool([Device("d")], node=node)})
        await new.publish({"a": EVERYWHERE})

        def waits():
            results = itertools.chain(old.publications.values(), new.publications.values())
            return any(not result.complete and not result.problem for result in results)

        await until(waits, "an instance waits for its next correction")
