"""The kubelet's contract with DRA drivers, one rule per test."""

# ruff: noqa: D103 - the names of the tests describe the rules

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from draplugin.driver._model import ClaimRef
from draplugin.driver._wire import HEALTH_SERVICES
from draplugin.kube import NODES, RESOURCECLAIMS, RESOURCESLICES, ApiError, Object
from draplugin.kube._resources import uid_of
from draplugin.testing import FakeKubelet, PreparedDevice, PrepareFailed

from .harness import Harness, eventually

pytestmark = [pytest.mark.asyncio, pytest.mark.timeout(60)]
UNKNOWN_CLAIM = ClaimRef("default", "unknown", "00000000-0000-4000-8000-000000000000")


async def test_the_node_owns_the_slices(harness: Harness) -> None:
    async with harness.running():
        node = await harness.admin.get(NODES, harness.node)
        own = [item for item in await harness.published() if item["spec"].get("nodeName")]
        if not own:
            pytest.skip(
                "the driver has only pools for several nodes; the suite has one node, so it does"
                " not check that the driver leaves a device alone while another node uses it"
            )
        owners = [item["metadata"].get("ownerReferences") or [] for item in own]
        assert all([owner["uid"] for owner in refs] == [uid_of(node)] for refs in owners), owners


async def test_a_deleted_slice_is_created_again(harness: Harness) -> None:
    async with harness.running():
        before = await harness.published()
        for slice_ in before:
            await harness.admin.delete(RESOURCESLICES, slice_["metadata"]["name"])

        # The driver can publish further pools and devices in the meantime.
        async def recreated() -> bool:
            return _contents(await harness.slices()) >= _contents(before)

        await eventually(recreated, "the deleted slices were not created again")


async def test_the_slices_remain_when_the_driver_stops(harness: Harness) -> None:
    async with harness.running():
        await harness.published()
    assert await harness.slices()


async def test_the_sockets_are_deleted_when_the_driver_stops(harness: Harness) -> None:
    async with harness.running():
        pass
    left = [*harness.kubelet.registry_dir.iterdir(), *harness.kubelet.plugins_dir.glob("*/*.sock")]
    assert left == []


async def test_each_prepared_device_has_the_name_of_its_request(harness: Harness) -> None:
    async with harness.running() as driver:
        device = await _first_device(harness)
        claim = await harness.create_claim(driver, device)
        prepared = (await _prepare(harness, driver, claim))[claim.uid]
        assert [(d.pool, d.device) for d in prepared] == [device]
        assert prepared[0].requests in ((), ("device",))


async def test_a_device_of_a_subrequest_has_the_name_of_the_request(harness: Harness) -> None:
    async with harness.running() as driver:
        try:
            claim = await harness.create_claim(driver, request="device/large")
        except ApiError as error:
            if await harness.admin.dra_version() == "v1":
                raise
            pytest.skip(f"Kubernetes has subrequests by default only from 1.34 on: {error}")
        results = await _prepare(harness, driver, claim)
        names = [name for d in results[claim.uid] for name in d.requests]
        assert not [name for name in names if "/" in name], names


async def test_each_returned_cdi_id_exists_in_a_cdi_file(harness: Harness) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        results = await _prepare(harness, driver, claim)
        ids = {cdi_id for device in results[claim.uid] for cdi_id in device.cdi_ids}
        known = harness.cdi_edits()
        assert ids <= set(known), f"{ids - set(known)} is in no CDI file"
        assert all(known[name] for name in ids), "a CDI device without edits makes the file invalid"


async def test_two_claims_have_different_cdi_ids(harness: Harness) -> None:
    async with harness.running() as driver:
        devices = await eventually(harness.devices, "the driver published no device")
        if len(devices) < 2:
            pytest.skip("the driver publishes one device only")
        claims = [await harness.create_claim(driver, device) for device in devices[:2]]
        results = await _prepare(harness, driver, *claims)
        ids = [i for devices in results.values() for d in devices for i in d.cdi_ids]
        assert len(set(ids)) == len(ids)


async def test_preparing_a_claim_again_returns_the_same_devices(harness: Harness) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        first = await _prepare(harness, driver, claim)
        assert await _prepare(harness, driver, claim) == first


async def test_prepare_writes_the_cdi_files_again_after_a_reboot(harness: Harness) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        await _prepare(harness, driver, claim)
        before = harness.cdi_edits()
        harness.reboot()
        await _prepare(harness, driver, claim)
        assert harness.cdi_edits() == before


async def test_a_claim_with_another_uid_is_refused(harness: Harness) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        replaced = ClaimRef(claim.namespace, claim.name, UNKNOWN_CLAIM.uid)
        with pytest.raises(PrepareFailed):
            await harness.kubelet.prepare(driver, replaced)


async def test_a_missing_claim_does_not_affect_other_claims_of_the_call(harness: Harness) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        plugin = await harness.kubelet.registered(driver)
        results = await plugin.client.prepare(plugin.service, [UNKNOWN_CLAIM, claim], 10.0)
        assert results[UNKNOWN_CLAIM.uid].error
        assert not results[claim.uid].error


async def test_a_device_is_not_prepared_for_two_claims_at_once(harness: Harness) -> None:
    async with harness.running() as driver:
        device = await _first_device(harness)
        first = await harness.create_claim(driver, device)
        (prepared, *_) = (await _prepare(harness, driver, first))[first.uid]
        if prepared.share_id:
            pytest.skip("the driver's first device is shared")
        second = await harness.create_claim(driver, device)
        with pytest.raises(PrepareFailed) as refusal:
            await harness.kubelet.prepare(driver, second)
        assert "DEADLINE_EXCEEDED" not in str(refusal.value), "the driver did not answer"
        await harness.kubelet.unprepare(driver, first)
        await harness.admin.delete(RESOURCECLAIMS, first.name, first.namespace)
        await harness.kubelet.prepare(driver, second)


async def test_unprepare_removes_the_cdi_devices(harness: Harness) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        await harness.kubelet.prepare(driver, claim)
        await harness.kubelet.unprepare(driver, claim)
        assert [name for name in harness.cdi_edits() if claim.uid in name] == []


async def test_unprepare_of_an_unknown_claim_succeeds(harness: Harness) -> None:
    async with harness.running() as driver:
        await harness.kubelet.unprepare(driver, UNKNOWN_CLAIM)


async def test_unprepare_works_without_the_api_server(harness: Harness) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        await harness.kubelet.prepare(driver, claim)
        # The server is available again before the driver stops, which is not part of this rule.
        with harness.credentials.blocked():
            await harness.kubelet.unprepare(driver, claim)


async def test_a_restarted_driver_unprepares_claims_of_the_previous_instance(
    harness: Harness,
) -> None:
    async with harness.running() as driver:
        claim = await harness.create_claim(driver)
        await harness.kubelet.prepare(driver, claim)
        names = harness.cdi_edits()
    assert harness.cdi_edits() == names, "the CDI files of running pods were deleted at stop"
    async with harness.running() as driver:
        await harness.kubelet.unprepare(driver, claim)
        assert [name for name in harness.cdi_edits() if claim.uid in name] == []


async def test_a_restarted_kubelet_registers_the_driver_again(harness: Harness) -> None:
    async with harness.running() as driver:
        await harness.kubelet.restart()
        await harness.kubelet.registered(driver, timeout=10)


async def test_a_kubelet_that_supports_only_v1beta1_can_prepare_claims(harness: Harness) -> None:
    root = Path(harness.kubelet.root)
    await harness.kubelet.stop()
    async with (
        FakeKubelet(root, supported=["v1beta1.DRAPlugin"]) as old,
        harness.make(harness.environment),
    ):
        slices = await harness.published()
        driver = slices[0]["spec"]["driver"]
        plugin = await old.registered(driver, timeout=10)
        assert plugin.service == "v1beta1.DRAPlugin"
        claim = await harness.create_claim(driver)
        await old.prepare(driver, claim)


async def test_v1_is_offered_before_v1beta1(harness: Harness) -> None:
    async with harness.running() as driver:
        plugin = await harness.kubelet.registered(driver)
        versions = [name for name in plugin.info.services if name.endswith(".DRAPlugin")]
        assert versions[0] == "v1.DRAPlugin"


async def test_a_health_stream_is_accepted(harness: Harness) -> None:
    async with harness.running() as driver:
        plugin = await harness.kubelet.registered(driver)
        stream = plugin.client.watch_health(HEALTH_SERVICES[-1])
        try:
            async with asyncio.timeout(1.0):
                await anext(stream)
        except TimeoutError:
            pass  # The stream is open. A driver without health reports sends nothing.
        finally:
            await stream.aclose()


def _contents(slices: list[Object]) -> set[tuple[str, ...]]:
    """Return the name of each pool in the slices, and the pool and the name of each device."""
    contents: set[tuple[str, ...]] = set()
    for slice_ in slices:
        pool = slice_["spec"]["pool"]["name"]
        contents.add((pool,))
        # Kubernetes 1.34 returns null for the devices of a slice that has only counters.
        contents.update((pool, device["name"]) for device in slice_["spec"].get("devices") or ())
    return contents


async def _first_device(harness: Harness) -> tuple[str, str]:
    # A driver can publish an empty pool before it has found its devices.
    return (await eventually(harness.devices, "the driver published no device"))[0]


async def _prepare(
    harness: Harness, driver: str, *claims: ClaimRef
) -> dict[str, tuple[PreparedDevice, ...]]:
    """Call the plugin directly: the kubelet does not send claims that are already prepared."""
    plugin = await harness.kubelet.registered(driver)
    results = await plugin.client.prepare(plugin.service, claims, 10.0)
    assert {uid: result.error for uid, result in results.items() if result.error} == {}
    return {uid: result.devices for uid, result in results.items()}
