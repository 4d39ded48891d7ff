"""Broken drivers: for each check of the conformance suite, one that must fail it.

Each is a correct driver with one bug that a patch adds. Real drivers have had these bugs.

The checks run at the same time and share the patches. So a patch must keep its state for each driver,
node or claim separately.
"""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest import mock

from draplugin import (
    Claim,
    ClaimRef,
    Device,
    NodeEnvironment,
    Plugin,
    Prepared,
    Refused,
    SlicePublisher,
    cdi,
)
from draplugin.driver import _claims as claims
from draplugin.driver import _claimservice as claimservice
from draplugin.driver import _overlap as overlap
from draplugin.driver import _plugin as plugin
from draplugin.driver import _wire as wire
from draplugin.driver._claimservice import ClaimService
from draplugin.driver._model import PreparedClaim
from draplugin.driver.slices._plan import Plan
from draplugin.driver.slices._publisher import PoolWriter
from draplugin.kube import RESOURCECLAIMS, NotFound

DRIVER = "fortune.example.com"
DriverFactory = Callable[[NodeEnvironment], AbstractAsyncContextManager[object]]
BROKEN: dict[str, Callable[[], AbstractAsyncContextManager[DriverFactory]]] = {}


class Fortune:
    """The handler of a correct driver."""

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        return [Prepared(a.device, a.pool, env={"F": a.device}) for a in claim.allocations]

    async def unprepare(self, ref: ClaimRef) -> None:
        pass


class OtherRequest(Fortune):
    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        return [replace(d, requests=("other",)) for d in await super().prepare(claim)]


class StrictUnprepare(Fortune):
    def __init__(self) -> None:
        self.known: set[str] = set()

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        self.known.add(claim.uid)
        return await super().prepare(claim)

    async def unprepare(self, ref: ClaimRef) -> None:
        # A restarted driver does not know earlier claims, so only the name of the suite's unknown
        # claim is refused.
        if ref.uid not in self.known and ref.name == "unknown":
            raise Refused("no such claim")


def driver(handler: Callable[[], Fortune] = Fortune) -> DriverFactory:
    """Return the `make` of a driver with this handler."""

    @asynccontextmanager
    async def make(environment: NodeEnvironment) -> AsyncIterator[object]:
        store = cdi.Store(environment.cdi_dir, f"{DRIVER}/cookie")
        running = Plugin(environment, DRIVER, handler(), store, events=False)
        async with running, SlicePublisher(environment.api, DRIVER, environment.node) as slices:
            slices.set_devices(Device(f"cookie-{n}") for n in (1, 2, 3))
            yield slices

    return make


def breaks(check: str) -> Callable[[Any], Any]:
    """Register a broken driver for the check that it must fail."""

    def register(factory: Any) -> Any:
        BROKEN[check] = asynccontextmanager(factory)
        return factory

    return register


@breaks("test_the_node_owns_the_slices")
async def publishes_without_owner() -> AsyncIterator[DriverFactory]:
    async def no_owner(_: PoolWriter) -> None:
        return None

    with mock.patch.object(PoolWriter, "_owner", no_owner):
        yield driver()


@breaks("test_a_deleted_slice_is_created_again")
async def writes_slices_only_once() -> AsyncIterator[DriverFactory]:
    original, written = PoolWriter._write, set[PoolWriter]()

    # A publisher that only ignored the event would still notice an early deletion, because it reads
    # the slices again after each write.
    async def once(self: PoolWriter, writes: Plan) -> None:
        if self not in written:
            await original(self, writes)
            written.add(self)

    with mock.patch.object(PoolWriter, "_write", once):
        yield driver()


@breaks("test_the_slices_remain_when_the_driver_stops")
async def deletes_slices_at_stop() -> AsyncIterator[DriverFactory]:
    make = driver()

    @asynccontextmanager
    async def retracting(environment: NodeEnvironment) -> AsyncIterator[object]:
        async with make(environment) as slices:
            yield slices
            assert isinstance(slices, SlicePublisher)
            await slices.publish(None)

    yield retracting


@breaks("test_the_sockets_are_deleted_when_the_driver_stops")
async def leaves_sockets() -> AsyncIterator[DriverFactory]:
    with mock.patch.object(wire.SocketServer, "unlink", return_value=None):
        yield driver()


@breaks("test_each_prepared_device_has_the_name_of_its_request")
async def returns_another_request() -> AsyncIterator[DriverFactory]:
    yield driver(OtherRequest)


@breaks("test_a_device_of_a_subrequest_has_the_name_of_the_request")
async def returns_subrequest_names() -> AsyncIterator[DriverFactory]:
    def kept(device: Prepared, requests: Sequence[str]) -> Prepared:
        return replace(device, requests=tuple(requests))

    with mock.patch.object(claimservice, "with_requests", kept):
        yield driver()


@breaks("test_each_returned_cdi_id_exists_in_a_cdi_file")
async def returns_unknown_cdi_ids() -> AsyncIterator[DriverFactory]:
    def wrong(_: cdi.Store, uid: str, device: Prepared) -> tuple[str, ...]:
        return (f"{DRIVER}/cookie={uid}-{device.device}-x",)

    with mock.patch.object(cdi.Store, "ids", wrong):
        yield driver()


@breaks("test_two_claims_have_different_cdi_ids")
async def returns_a_common_cdi_id() -> AsyncIterator[DriverFactory]:
    original = cdi.Store.ids
    common = f"{DRIVER}/common=all"

    def shared(self: cdi.Store, uid: str, device: Prepared) -> tuple[str, ...]:
        edits = {"name": "all", "containerEdits": {"env": ["COMMON=1"]}}
        spec = {"cdiVersion": "0.6.0", "kind": f"{DRIVER}/common", "devices": [edits]}
        Path(self.directory / "common.json").write_text(json.dumps(spec))
        return (*original(self, uid, device), common)

    with mock.patch.object(cdi.Store, "ids", shared):
        yield driver()


@breaks("test_preparing_a_claim_again_returns_the_same_devices")
async def returns_devices_only_once() -> AsyncIterator[DriverFactory]:
    original, seen = ClaimService._prepare, set[str]()

    async def once(self, ref, **options):
        result = await original(self, ref, **options)
        if ref.uid in seen:
            return ()
        seen.add(ref.uid)
        return result

    with mock.patch.object(ClaimService, "_prepare", once):
        yield driver()


@breaks("test_prepare_writes_the_cdi_files_again_after_a_reboot")
async def returns_cached_results() -> AsyncIterator[DriverFactory]:
    original, cache = ClaimService._prepare, dict[str, tuple[wire.PreparedDevice, ...]]()

    async def cached(self, ref, **options):
        if ref.uid not in cache:
            cache[ref.uid] = await original(self, ref, **options)
        return cache[ref.uid]

    with mock.patch.object(ClaimService, "_prepare", cached):
        yield driver()


@breaks("test_a_claim_with_another_uid_is_refused")
async def accepts_any_uid() -> AsyncIterator[DriverFactory]:
    with mock.patch.object(claims, "check", return_value=None):
        yield driver()


@breaks("test_a_missing_claim_does_not_affect_other_claims_of_the_call")
async def fails_all_claims_of_a_call() -> AsyncIterator[DriverFactory]:
    original = ClaimService.prepare_claims

    async def batch(self: ClaimService, refs: Sequence[ClaimRef]) -> Any:
        results = await original(self, refs)
        for result in results.values():
            if result.error:
                return dict.fromkeys(results, result)
        return results

    with mock.patch.object(ClaimService, "prepare_claims", batch):
        yield driver()


@breaks("test_a_device_is_not_prepared_for_two_claims_at_once")
async def prepares_devices_twice() -> AsyncIterator[DriverFactory]:
    with mock.patch.object(overlap, "refuse_overlap", return_value=None):
        yield driver()


@breaks("test_unprepare_removes_the_cdi_devices")
async def leaves_cdi_files() -> AsyncIterator[DriverFactory]:
    # The file remains until the driver starts again, with another store.
    written_by: dict[str, cdi.Store] = {}
    write, begin, finish = cdi.Store.write, cdi.Store.begin_unprepare, cdi.Store.finish_unprepare

    def recorded(self: cdi.Store, claim: ClaimRef, devices: Sequence[Prepared]) -> PreparedClaim:
        written_by[claim.uid] = self
        return write(self, claim, devices)

    def kept(original: Any) -> Any:
        return lambda self, uid: None if written_by.get(uid) is self else original(self, uid)

    with (
        mock.patch.object(cdi.Store, "write", recorded),
        mock.patch.object(cdi.Store, "begin_unprepare", kept(begin)),
        mock.patch.object(cdi.Store, "finish_unprepare", kept(finish)),
        mock.patch.object(overlap, "refuse_overlap", _refuse_without_files()),
    ):
        yield driver()


def _refuse_without_files() -> Callable[..., None]:
    claims_by_device: dict[tuple[str, str], str] = {}

    def refuse(claim: Claim, _: object) -> None:
        for allocation in claim.allocations:
            key = (allocation.pool, allocation.device)
            if claims_by_device.setdefault(key, claim.uid) != claim.uid:
                other, claims_by_device[key] = claims_by_device[key], claim.uid
                raise Refused(f"in use by {other}")

    return refuse


@breaks("test_unprepare_of_an_unknown_claim_succeeds")
async def refuses_unknown_claims() -> AsyncIterator[DriverFactory]:
    yield driver(StrictUnprepare)


@breaks("test_unprepare_works_without_the_api_server")
async def reads_the_claim_before_unprepare() -> AsyncIterator[DriverFactory]:
    original = ClaimService._unprepare

    async def reading(self: ClaimService, ref: ClaimRef) -> None:
        with suppress(NotFound):
            await self._api.get(RESOURCECLAIMS, ref.name, ref.namespace)
        await original(self, ref)

    with mock.patch.object(ClaimService, "_unprepare", reading):
        yield driver()


@breaks("test_a_restarted_driver_unprepares_claims_of_the_previous_instance")
async def deletes_cdi_files_at_stop() -> AsyncIterator[DriverFactory]:
    original = Plugin.stop

    async def cleaning(self: Plugin, grace: float = 10.0) -> None:
        await original(self, grace)
        for claim in list(self.store.claims()):
            self.store.finish_unprepare(claim.ref.uid)

    with mock.patch.object(Plugin, "stop", cleaning):
        yield driver()


@breaks("test_a_restarted_kubelet_registers_the_driver_again")
async def registers_only_once() -> AsyncIterator[DriverFactory]:
    registered = set[Plugin]()

    # The kubelet reads the services when it registers the plugin.
    def once(self: Plugin) -> Any:
        if self in registered:
            raise RuntimeError("already registered")
        registered.add(self)
        return tuple(wire.DRA_SERVICES)

    with mock.patch.object(Plugin, "services", property(once)):
        yield driver()


@breaks("test_a_kubelet_that_supports_only_v1beta1_can_prepare_claims")
async def supports_only_v1() -> AsyncIterator[DriverFactory]:
    services = {"v1.DRAPlugin": wire.DRA_SERVICES["v1.DRAPlugin"]}
    with mock.patch.object(plugin, "DRA_SERVICES", services):
        yield driver()


@breaks("test_v1_is_offered_before_v1beta1")
async def offers_v1beta1_first() -> AsyncIterator[DriverFactory]:
    services = dict(reversed(list(wire.DRA_SERVICES.items())))
    with mock.patch.object(plugin, "DRA_SERVICES", services):
        yield driver()


@breaks("test_a_health_stream_is_accepted")
async def has_no_health_service() -> AsyncIterator[DriverFactory]:
    with mock.patch.object(plugin, "HEALTH_SERVICES", ()):
        yield driver()
