"""What publishers do with the slices of other processes and owners, in simulated time."""

import asyncio
import itertools

import pytest
from draplugin import Device, DevicePool, PoolPublisher, SlicePublisher
from draplugin.driver.slices import _ownership as ownership

from .builders import DRIVER, NODE
from .slice_store import SliceStore

pytestmark = pytest.mark.looptime
DEVICES = [Device("d")]
LOCAL = DevicePool(DEVICES)
OWN_NAME = f"{NODE}-{DRIVER}"
NODE_REFERENCES = [{"kind": "Node", "uid": "node-uid"}]
MINUTE = 60
HOUR = 3600


@pytest.fixture
def api(monkeypatch):
    # Each answer seems to come from another process.
    numbers = itertools.count()
    monkeypatch.setattr(ownership, "_process_id", lambda: f"process-{next(numbers)}")
    return SliceStore()


def written_by_hand(name, pool, owner=""):
    spec = {
        "driver": DRIVER,
        "nodeName": NODE,
        "pool": {"name": pool, "generation": 7, "resourceSliceCount": 1},
    }
    slice_ = {"metadata": {"name": name, "ownerReferences": NODE_REFERENCES}, "spec": spec}
    return ownership.with_owner(slice_, owner) if owner else slice_


def publisher(api, owner=None):
    return PoolPublisher(api, DRIVER, node=NODE, owner=owner)


async def publish(publisher, desired):
    async with asyncio.timeout(4):  # before the first question
        return await publisher.publish(desired)


async def test_a_silent_slice_that_appears_after_the_start_is_asked_once_and_stays(api):
    async with publisher(api) as running:
        await publish(running, {})
        await asyncio.sleep(1)
        api.put(written_by_hand("late", "late"))
        await asyncio.sleep(HOUR)
    metadata = api.slices["late"]["metadata"]
    assert (metadata["resourceVersion"], metadata["ownerReferences"]) == ("2", NODE_REFERENCES)


async def test_a_slice_of_the_start_is_deleted_once_unless_it_has_a_label(api):
    api.put(written_by_hand("plain", "plain"))
    labelled = api.put(written_by_hand("labelled", "labelled", "manual"))
    async with publisher(api) as running:
        await publish(running, {})
        await asyncio.sleep(MINUTE)
        assert api.deleted == ["plain"]
        returned = api.put(ownership.with_answer(written_by_hand("plain", "plain"), []))
        await asyncio.sleep(HOUR)
    assert api.slices == {"labelled": labelled, "plain": returned}


@pytest.mark.parametrize(("lifetime", "deleted_within"), [(10, 2 * MINUTE), (HOUR, 11 * MINUTE)])
async def test_a_later_pool_that_has_answered_is_deleted_after_its_process(
    api, lifetime, deleted_within
):
    async with publisher(api) as first:
        await publish(first, {"a": LOCAL})
        async with publisher(api) as later:
            await publish(later, {"a": LOCAL, "b": LOCAL})
            await asyncio.sleep(lifetime)
        assert api.deleted == []
        await asyncio.sleep(deleted_within)
    assert api.deleted == [f"b-{DRIVER}"]


async def test_a_removed_pool_returns_while_another_instance_publishes_it(api):
    async with publisher(api) as first:
        async with publisher(api) as second:
            await publish(first, {"a": LOCAL})
            await publish(second, {"a": LOCAL})
            await publish(first, {})
            await asyncio.sleep(HOUR)
            assert list(api.slices) == api.deleted == [f"a-{DRIVER}"]
        await asyncio.sleep(11 * MINUTE)
    assert api.slices == {}


@pytest.mark.parametrize("owner", [None, "usb"])
@pytest.mark.parametrize("name", ["go-x7k2p", f"a-{DRIVER}"])
async def test_an_unlabelled_slice_of_the_pool_is_replaced(api, owner, name):
    api.put(written_by_hand(name, "a"))
    async with publisher(api, owner) as running:
        assert (await publish(running, {"a": LOCAL}))["a"].complete
    assert api.pools == {f"a-{DRIVER}": "a"}
    assert ownership.owner_of(api.slices[f"a-{DRIVER}"]) == (owner or "")


async def test_an_interrupted_adoption_is_finished(api):
    api.put(written_by_hand(f"a-{DRIVER}", "a", "usb"))
    api.put(written_by_hand(f"a-{DRIVER}-2", "a"))
    async with publisher(api, "usb") as running:
        await publish(running, {"a": LOCAL})
    assert api.pools == {f"a-{DRIVER}": "a"}


async def test_a_named_owner_looks_again_before_it_restores_a_slice(api):
    async with publisher(api, "usb") as running:
        await publish(running, {"a": LOCAL})
        api.put(written_by_hand("go-x7k2p", "a"))
        api.put(api.slices[f"a-{DRIVER}"], "DELETED")
        await asyncio.sleep(1)
    assert api.pools == {f"a-{DRIVER}": "a"}


async def test_the_pools_of_a_named_owner_share_their_lists(api):
    async with publisher(api, "usb") as running:
        await publish(running, {f"pool-{number}": LOCAL for number in range(50)})
        await asyncio.sleep(HOUR)
    assert api.lists <= 2


@pytest.mark.parametrize("owner", [None, "other"])
@pytest.mark.parametrize("prefix", [None, "another-prefix"])
async def test_a_pool_of_another_named_owner_is_reported_and_not_changed(api, owner, prefix):
    async with publisher(api, "usb") as usb, publisher(api, owner) as other:
        await publish(usb, {"a": LOCAL})
        before = dict(api.slices)
        other.set_pools({"a": DevicePool([], prefix=prefix)})
        await asyncio.sleep(HOUR)
        assert not other.publications["a"].complete
        assert "the owner usb" in other.publications["a"].problem
        other.set_pools({})
        await asyncio.sleep(HOUR)
    assert api.slices == before


async def test_a_new_owner_adopts_only_the_pools_that_it_publishes(api):
    async with publisher(api) as unnamed:
        await publish(unnamed, {"a": LOCAL, "b": LOCAL})
        async with publisher(api, "usb") as usb:
            await publish(usb, {"a": LOCAL})
            await asyncio.sleep(MINUTE)
            assert "the owner usb" in unnamed.publications["a"].problem
            await unnamed.stop()
            await asyncio.sleep(HOUR)
    assert [ownership.owner_of(slice_) for slice_ in api.slices.values()] == ["usb", ""]
    assert api.deleted == []


async def test_a_renamed_pool_takes_its_slice_name_from_a_running_instance(api):
    async with SlicePublisher(api, DRIVER, NODE, "old") as old:
        await publish(old, DEVICES)
        async with SlicePublisher(api, DRIVER, NODE, "new") as new:
            await publish(new, DEVICES)
            await asyncio.sleep(HOUR)
            assert (api.pools, api.deleted) == ({OWN_NAME: "new"}, [OWN_NAME])
            assert "belongs to pool new" in old.publication.problem
        await asyncio.sleep(12 * MINUTE)
    assert api.pools == {OWN_NAME: "old"}


async def test_a_name_is_taken_over_even_if_the_old_slice_is_created_again_first(api, monkeypatch):
    api.put(written_by_hand(OWN_NAME, "old"))
    delete = api.delete

    async def delete_and_lose_the_race(*arguments, **keywords):
        monkeypatch.setattr(api, "delete", delete)
        await delete(*arguments, **keywords)
        api.put(written_by_hand(OWN_NAME, "old"))

    monkeypatch.setattr(api, "delete", delete_and_lose_the_race)
    async with SlicePublisher(api, DRIVER, NODE, "new") as new:
        await publish(new, DEVICES)
    assert api.pools == {OWN_NAME: "new"}


async def test_a_name_is_taken_over_only_once_for_each_start(api):
    api.put(written_by_hand(OWN_NAME, "old"))
    async with SlicePublisher(api, DRIVER, NODE, "new") as new:
        await publish(new, DEVICES)
        async with SlicePublisher(api, DRIVER, NODE, "old") as rolled_back:
            await publish(rolled_back, DEVICES)
            new.relist()
            await asyncio.sleep(HOUR)
    assert (api.pools, api.deleted) == ({OWN_NAME: "old"}, [OWN_NAME] * 2)


async def test_a_name_is_not_taken_from_another_owner(api):
    labelled = api.put(written_by_hand(OWN_NAME, "old", "usb"))
    async with SlicePublisher(api, DRIVER, NODE, "new") as new:
        new.set_devices(DEVICES)
        await asyncio.sleep(HOUR)
        assert "belongs to pool old" in new.publication.problem
    assert api.slices == {OWN_NAME: labelled}
