"""The conformance suite's rules for hardware, and correct drivers that it has to accept."""

from __future__ import annotations

import asyncio
import inspect
import shutil
from collections import defaultdict
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace

import pytest
from draplugin import (
    Capacity,
    Device,
    Plugin,
    Prepared,
    SlicePublisher,
    UndoLog,
    cdi,
    parameters_for,
)
from draplugin.conformance import test_conformance as suite
from draplugin.conformance._hardware import test_hardware as hardware_rules
from draplugin.conformance.harness import Harness, start_harness
from draplugin.kube import RESOURCECLAIMS
from draplugin.testing._apiserver import LocalApiServer

from harness.cluster.binaries import build

pytestmark = [pytest.mark.api, pytest.mark.asyncio(loop_scope="module")]
DRIVER = "lamps.example.com"
RULES = dict(inspect.getmembers(hardware_rules, inspect.iscoroutinefunction))
RULES = {name: rule for name, rule in RULES.items() if name.startswith("test_")}
# The lamps of each node.
COLOURS = defaultdict(lambda: {"desk": "white", "hall": "white"})


@dataclass
class Parameters:
    colour: str = "red"


class Lamps:
    """A correct driver."""

    def __init__(self, environment, store):
        self.colours = COLOURS[environment.node]
        self.store = store
        self.undo = UndoLog(environment, DRIVER)
        self.directory = environment.plugins_dir / DRIVER

    async def prepare(self, claim):
        for allocation in claim.allocations:
            colour = parameters_for(claim, allocation, Parameters).colour
            await self.switch(claim, allocation.device, colour)
        return [Prepared(allocation.device, allocation.pool) for allocation in claim.allocations]

    async def switch(self, claim, lamp, colour):
        await self.undo.record(claim, lamp, self.colours[lamp])
        self.colours[lamp] = colour

    async def unprepare(self, ref):
        self.colours |= self.undo.entries(ref)

    def forget(self, claim):
        (self.directory / f"{claim.uid}.undo.json").unlink(missing_ok=True)


class RecordsAgain(Lamps):
    async def prepare(self, claim):
        if self.store.devices(claim.uid):
            self.forget(claim)
        return await super().prepare(claim)


class ForgetsARefusedClaim(Lamps):
    async def prepare(self, claim):
        try:
            return await super().prepare(claim)
        except Exception:
            self.forget(claim)
            raise


class ActsBeforeItRecords(Lamps):
    async def switch(self, claim, lamp, colour):
        before = self.colours[lamp]
        self.colours[lamp] = colour
        await self.undo.record(claim, lamp, before)


class RecordsBesideTheCdiFiles(Lamps):
    def __init__(self, environment, store):
        super().__init__(environment, store)
        self.directory = environment.cdi_dir / "undo"
        self.undo = UndoLog(replace(environment, plugins=self.directory), DRIVER)

    async def unprepare(self, ref):
        await super().unprepare(ref)
        shutil.rmtree(self.directory, ignore_errors=True)


class UsesAnnotations(Lamps):
    """The usual mistake: the state is stored only in the CDI file, after prepare has returned."""

    async def prepare(self, claim):
        recorded = {device.device: device.annotations for device in self.store.devices(claim.uid)}
        prepared = []
        for allocation in claim.allocations:
            state = recorded.get(allocation.device, {"before": self.colours[allocation.device]})
            self.colours[allocation.device] = parameters_for(claim, allocation, Parameters).colour
            prepared.append(Prepared(allocation.device, allocation.pool, annotations=state))
        return prepared

    async def unprepare(self, ref):
        for device in self.store.devices(ref.uid):
            self.colours[device.device] = device.annotations["before"]


def driver(handler=Lamps, publish=None):
    @asynccontextmanager
    async def one_pool(environment):
        async with SlicePublisher(environment.api, DRIVER, environment.node) as slices:
            slices.set_devices([Device("desk"), Device("hall")])
            yield

    @asynccontextmanager
    async def make(environment):
        store = cdi.Store(environment.cdi_dir, f"{DRIVER}/lamp")
        plugin = Plugin(environment, DRIVER, handler(environment, store), store, events=False)
        async with plugin, (publish or one_pool)(environment):
            yield

    return make


REPEATED, REFUSED, KILL, REBOOT = (
    "test_unprepare_restores_the_hardware",
    "test_a_refused_claim_leaves_the_hardware_unchanged",
    "test_the_hardware_is_restored_after_a_kill_during_prepare",
    "test_the_hardware_is_restored_after_a_reboot",
)


@pytest.mark.parametrize(
    ("handler", "broken"),
    [
        (Lamps, set()),
        (RecordsAgain, {REPEATED}),
        (ForgetsARefusedClaim, {REFUSED}),
        (ActsBeforeItRecords, {KILL}),
        (RecordsBesideTheCdiFiles, {REBOOT}),
        (UsesAnnotations, {REFUSED, KILL, REBOOT}),
    ],
)
async def test_a_driver_fails_only_the_rules_that_it_breaks(api, kubelet_root, handler, broken):
    async def run(number, rule):
        async with start_harness(api, kubelet_root / str(number), driver(handler)) as harness:
            harness.hardware = lambda environment: COLOURS[environment.node]
            try:
                await rule(harness)
            except pytest.skip.Exception as skipped:
                raise RuntimeError(f"the rule was skipped: {skipped}") from None
            except AssertionError as error:
                return str(error)
            return None

    errors = await asyncio.gather(*map(run, range(len(RULES)), RULES.values()))
    failures = {name: error for name, error in zip(RULES, errors, strict=True) if error}
    assert failures.keys() == broken, failures


async def test_the_rules_for_hardware_are_skipped_if_prepare_changes_nothing(api, kubelet_root):
    async with start_harness(api, kubelet_root, driver()) as harness:
        harness.hardware = lambda environment: COLOURS[environment.node]
        harness.parameters = {"colour": "white"}
        with pytest.raises(pytest.skip.Exception, match="needs --driver-parameters"):
            await RULES[REBOOT](harness)


async def test_a_pool_can_appear_while_the_suite_deletes_the_slices(api, kubelet_root, monkeypatch):
    late = []

    @asynccontextmanager
    async def two_pools(environment):
        first, second = (
            SlicePublisher(environment.api, DRIVER, environment.node, name, name)
            for name in (f"{environment.node}-a", f"{environment.node}-b")
        )
        async with first, second:
            late.append(second)
            await first.publish([Device("desk")])
            yield

    async with start_harness(api, kubelet_root, driver(publish=two_pools)) as harness:
        delete = harness.admin.delete

        async def publish_and_delete(*arguments, **options):
            if late:
                await late.pop().publish([Device("hall")])
            return await delete(*arguments, **options)

        monkeypatch.setattr(harness.admin, "delete", publish_and_delete)
        await suite.test_a_deleted_slice_is_created_again(harness)
        assert not late


async def test_a_driver_can_publish_an_empty_pool_first(api, kubelet_root, monkeypatch):
    publishers = []
    devices = Harness.devices

    @asynccontextmanager
    async def empty_pool(environment):
        async with SlicePublisher(environment.api, DRIVER, environment.node) as slices:
            publishers.append(slices)
            await slices.publish([])
            yield

    async def look_and_plug_in(harness):
        found = await devices(harness)
        publishers[0].set_devices([Device("desk")])
        return found

    monkeypatch.setattr(Harness, "devices", look_and_plug_in)
    async with start_harness(api, kubelet_root, driver(publish=empty_pool)) as harness:
        await suite.test_each_prepared_device_has_the_name_of_its_request(harness)


async def test_a_driver_with_counters_passes_on_kubernetes_1_34(kubelet_root):
    """This release returns null for the devices of the slice that holds the counters."""

    @asynccontextmanager
    async def with_counters(environment):
        async with SlicePublisher(environment.api, DRIVER, environment.node) as slices:
            desk = Device("desk", consumes_counters={"fuse": {"watts": "40"}})
            slices.set_devices([desk], counters={"fuse": {"watts": "100"}})
            yield

    # The first call downloads the programs, and runs an event loop of its own for that.
    binaries = await asyncio.to_thread(build.packaged_binaries)
    with LocalApiServer(binaries) as server:
        make = driver(publish=with_counters)
        async with start_harness(server.kubeconfig, kubelet_root, make) as harness:
            await suite.test_a_deleted_slice_is_created_again(harness)


@pytest.mark.parametrize(
    ("options", "colours"),
    [
        ({"device": "hall"}, {"desk": "white", "hall": "red"}),
        ({"devices": ["desk", "hall"]}, {"desk": "red", "hall": "red"}),
        ({"parameters": {"colour": "blue"}}, {"desk": "blue", "hall": "white"}),
        (
            {"devices": ["hall", "desk"], "parameters": [{"colour": "blue"}, None]},
            {"desk": "red", "hall": "blue"},
        ),
    ],
)
async def test_a_claim_of_the_harness_can_have_several_devices_and_parameters(
    api, kubelet_root, options, colours
):
    async with start_harness(api, kubelet_root, driver()) as harness, harness.running():
        claim = await harness.create_claim(DRIVER, **options)
        await harness.kubelet.prepare(DRIVER, claim)
        assert COLOURS[harness.node] == colours
        stored = await harness.admin.get(RESOURCECLAIMS, claim.name, claim.namespace)
        assert ("config" in stored["spec"]["devices"]) == ("parameters" in options)


async def test_a_list_of_parameters_needs_an_item_for_each_device(api, kubelet_root):
    async with start_harness(api, kubelet_root, driver()) as harness, harness.running():
        with pytest.raises(ValueError, match="has 2 devices, but the list of parameters has 1"):
            await harness.create_claim(DRIVER, devices=["desk", "hall"], parameters=[{}])


@pytest.mark.newer_kubernetes("shared devices")
async def test_the_kit_makes_shared_claims_and_claims_with_admin_access(api, kubelet_root):
    allocations = []

    class Recording(Lamps):
        async def prepare(self, claim):
            allocations.extend(claim.allocations)
            return [Prepared(it.device, it.pool) for it in claim.allocations]

    @asynccontextmanager
    async def publish(environment):
        capacity = {"watts": Capacity("60", default="20")}
        shared = Device("hall", capacity=capacity, allow_multiple_allocations=True)
        async with SlicePublisher(environment.api, DRIVER, environment.node) as slices:
            slices.set_devices([Device("desk"), shared])
            yield

    harness = start_harness(api, kubelet_root, driver(Recording, publish))
    async with harness as node, node.running():
        for lamp, is_admin in (("hall", False), ("hall", False), ("desk", False), ("desk", True)):
            claim = await node.create_claim(DRIVER, lamp, admin_access=is_admin)
            await node.kubelet.prepare(DRIVER, claim)
    first, second, owner, watcher = allocations
    assert len({first.share_id, second.share_id, None}) == 3
    assert first.consumed_capacity == {"watts": "20"}
    assert (owner.admin_access, watcher.admin_access) == (None, True)
