"""A driver changes the devices of a prepared claim while the kubelet prepares or unprepares it."""

from __future__ import annotations

import asyncio
import threading
from dataclasses import replace

import pytest
from aiohttp import web
from draplugin import Plugin, Prepared, cdi
from draplugin.testing import FakeKubelet, UnprepareFailed

from .builders import DRIVER, claim_object, claim_path, ref
from .driver import Fortune
from .scripted import ScriptedServer, json_reply
from .shared.waiting import until

UID = ref().uid


def new_fortune(device: Prepared) -> Prepared:
    return replace(device, env={"FORTUNE": "new"})


def fortunes(store: cdi.Store) -> list[str]:
    return [device.env["FORTUNE"] for claim in store.claims() for device in claim.devices]


class SlowChange:
    """A change that waits in its thread until the test continues it."""

    def __init__(self) -> None:
        self.started, self.may_end = threading.Event(), threading.Event()

    def __call__(self, device: Prepared) -> Prepared:
        self.started.set()
        assert self.may_end.wait(10)
        return new_fortune(device)


@pytest.fixture
async def prepared(plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer) -> Plugin:
    """The plugin, with one prepared claim."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    await kubelet.prepare(DRIVER, ref())
    return plugin


async def test_an_update_changes_the_file_only_if_a_device_differs(
    prepared: Plugin, store: cdi.Store
) -> None:
    assert await prepared.update_claim(UID, new_fortune)
    assert fortunes(store) == ["new"]
    assert not await prepared.update_claim(UID, new_fortune)


async def test_an_unprepare_during_an_update_is_not_undone(
    prepared: Plugin, kubelet: FakeKubelet, store: cdi.Store
) -> None:
    change = SlowChange()
    update = asyncio.create_task(prepared.update_claim(UID, change))
    await until(change.started.is_set)
    unprepare = asyncio.create_task(kubelet.unprepare(DRIVER, ref()))
    # Enough for a complete unprepare that does not wait for the update.
    await asyncio.wait([unprepare], timeout=0.2)
    change.may_end.set()
    await asyncio.gather(update, unprepare)
    assert list(store.prepared()) == []


async def test_a_claim_whose_release_failed_is_not_updated(
    prepared: Plugin, kubelet: FakeKubelet, store: cdi.Store, driver: Fortune
) -> None:
    driver.refuse_unprepare = "busy"
    with pytest.raises(UnprepareFailed):
        await kubelet.unprepare(DRIVER, ref())
    assert not await prepared.update_claim(UID, new_fortune)
    assert fortunes(store) == []
    assert [claim.ref for claim in store.prepared()] == [ref()]


async def test_an_update_during_prepare_applies_to_its_result(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store, driver: Fortune
) -> None:
    server.set_object(claim_path(ref()), claim_object(ref()))
    driver.gate = asyncio.Event()
    prepare = asyncio.create_task(kubelet.prepare(DRIVER, ref()))
    await until(lambda: driver.calls)
    update = asyncio.create_task(plugin.update_claim(UID, new_fortune))
    await asyncio.sleep(0)
    driver.gate.set()
    await asyncio.gather(prepare, update)
    assert fortunes(store) == ["new"]


async def test_an_unknown_claim_is_not_updated(plugin: Plugin, store: cdi.Store) -> None:
    assert not await plugin.update_claim(UID, new_fortune)
    assert list(store.prepared()) == []


async def test_a_stopped_plugin_does_not_change_files(prepared: Plugin, store: cdi.Store) -> None:
    """In a rolling update, they already belong to the next instance."""
    await prepared.stop()
    assert not await prepared.update_claim(UID, new_fortune)
    assert fortunes(store) == ["cookie-1"]


async def test_stop_waits_for_the_file_that_is_being_written(
    prepared: Plugin, store: cdi.Store
) -> None:
    """Otherwise the next instance could unprepare the claim before the file is written."""
    change = SlowChange()
    update = asyncio.create_task(prepared.update_claim(UID, change))
    await until(change.started.is_set)
    stop = asyncio.create_task(prepared.stop(grace=0))
    stopped, _ = await asyncio.wait([stop], timeout=0.2)
    assert not stopped
    change.may_end.set()
    await stop
    assert not await update
    assert fortunes(store) == ["new"]


async def test_a_cancelled_driver_does_not_wait_for_its_update(prepared: Plugin) -> None:
    change = SlowChange()
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.1):
            await prepared.update_claim(UID, change)
    change.may_end.set()


async def test_an_orphaned_claim_that_is_prepared_again_is_kept(
    prepared: Plugin,
    kubelet: FakeKubelet,
    server: ScriptedServer,
    store: cdi.Store,
    driver: Fortune,
) -> None:
    """A claim can be allocated again with the same UID after a pod was force-deleted."""
    deallocated, allocated = json_reply({"metadata": {"uid": UID}}), json_reply(claim_object(ref()))
    collector, registered = prepared._orphans(), await kubelet.registered(DRIVER)
    server.on("GET", claim_path(ref()), deallocated)
    assert await collector.collect() == []

    async def prepare_after_check(request: web.Request) -> web.StreamResponse:
        server.on("GET", claim_path(ref()), allocated)
        await registered.client.prepare("v1.DRAPlugin", [ref()])
        return await deallocated(request)

    server.on("GET", claim_path(ref()), prepare_after_check)
    assert await collector.collect() == []
    assert driver.calls == ["prepare claim-1", "prepare claim-1"]
    assert fortunes(store) == ["cookie-1"]
