"""Test a plugin on real sockets with a FakeKubelet."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from draplugin import Claim, Plugin, Prepared, cdi
from draplugin.kube import Forbidden
from draplugin.testing import FakeKubelet, PreparedDevice, PrepareFailed

from .builders import DRIVER, NODE, claim_object, claim_path, ref
from .driver import Fortune, make
from .giving_up import give_up
from .scripted import ScriptedServer, status
from .shared.waiting import until


async def test_prepare_returns_a_cdi_id_and_writes_the_file(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store
) -> None:
    claim = ref()
    server.set_object(claim_path(claim), claim_object(claim))

    devices = await kubelet.prepare(DRIVER, claim)

    device_id = f"{DRIVER}/cookie={claim.uid}-cookie-1"
    assert devices == {claim.uid: (PreparedDevice(("cookie",), NODE, "cookie-1", (device_id,)),)}
    spec = json.loads(store.path(claim.uid).read_text())
    assert spec["kind"] == f"{DRIVER}/cookie"
    assert spec["devices"][0]["containerEdits"] == {"env": ["FORTUNE=cookie-1"]}


async def test_unprepare_works_without_the_api_server_and_removes_the_file(
    plugin: Plugin,
    kubelet: FakeKubelet,
    server: ScriptedServer,
    store: cdi.Store,
    driver: Fortune,
) -> None:
    claim = ref()
    server.set_object(claim_path(claim), claim_object(claim))
    await kubelet.prepare(DRIVER, claim)
    server.on("GET", claim_path(claim), status(503, "ServiceUnavailable"))

    await kubelet.unprepare(DRIVER, claim)

    assert not store.path(claim.uid).exists()
    assert driver.calls == ["prepare claim-1", "unprepare claim-1"]


async def test_a_refused_claim_does_not_affect_other_claims(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    good, bad = ref(1), ref(2)
    server.set_object(claim_path(good), claim_object(good))
    registered = await kubelet.registered(DRIVER)

    results = await registered.client.prepare("v1.DRAPlugin", [good, bad])

    assert results[good.uid].error == ""
    assert results[bad.uid].error == "claim default/claim-2 does not exist"


async def test_the_kubelet_gets_the_message_of_a_refusal(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, driver: Fortune
) -> None:
    claim = ref()
    server.set_object(claim_path(claim), claim_object(claim))
    driver.refuse = "inputs: accepted: joystick, key"

    with pytest.raises(PrepareFailed) as failure:
        await kubelet.prepare(DRIVER, claim)

    assert str(failure.value) == (
        "NodePrepareResources failed for ResourceClaim claim-1: inputs: accepted: joystick, key"
    )


async def test_a_retry_after_the_timeout_waits_for_the_running_work(
    kubelet_root: Path,
    driver: Fortune,
    store: cdi.Store,
    server: ScriptedServer,
    arrivals: list[str],
) -> None:
    claim = ref()
    server.set_object(claim_path(claim), claim_object(claim))
    driver.gate = asyncio.Event()
    async with (
        FakeKubelet(kubelet_root) as kubelet,
        make(driver, store, server.api(), kubelet),
    ):
        await kubelet.registered(DRIVER)
        await give_up(kubelet.prepare(DRIVER, claim), arrivals)
        retry = asyncio.create_task(kubelet.prepare(DRIVER, claim))
        await until(lambda: arrivals == [claim.uid, claim.uid])
        driver.gate.set()
        devices = await retry

    assert [d.device for d in devices[claim.uid]] == ["cookie-1"]
    assert driver.calls == ["prepare claim-1"]


SHARES = ("s-1", "s-2")


def two_shares() -> dict[str, Any]:
    obj = claim_object(ref(), "cookie-1", "cookie-1")
    results = obj["status"]["allocation"]["devices"]["results"]
    for number, (result, share) in enumerate(zip(results, SHARES, strict=True), 1):
        result |= {"shareID": share, "request": f"bite-{number}"}
    return obj


@pytest.mark.parametrize(
    ("service", "share_ids"), [("v1.DRAPlugin", SHARES), ("v1beta1.DRAPlugin", (None, None))]
)
async def test_shares_of_one_device_are_separate_devices(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, service: str, share_ids: Any
) -> None:
    """v1beta1 has no share IDs; the CDI device IDs differ in both versions."""
    server.set_object(claim_path(ref()), two_shares())
    registered = await kubelet.registered(DRIVER)

    result = (await registered.client.prepare(service, [ref()]))[ref().uid]

    ids = [f"{DRIVER}/cookie={ref().uid}-cookie-1-{share}" for share in SHARES]
    assert result.devices == tuple(
        PreparedDevice((f"bite-{n}",), NODE, "cookie-1", (cdi_id,), share)
        for n, (cdi_id, share) in enumerate(zip(ids, share_ids, strict=True), 1)
    )


async def test_a_device_allocated_to_two_requests_is_returned_once(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """Two requests with admin access can get the same device."""
    obj = claim_object(ref(), "cookie-1", "cookie-1", adminAccess=True)
    obj["status"]["allocation"]["devices"]["results"][1]["request"] = "crumb"
    server.set_object(claim_path(ref()), obj)
    (device,) = (await kubelet.prepare(DRIVER, ref()))[ref().uid]
    assert device.requests == ("cookie", "crumb")


@pytest.mark.parametrize(
    ("reply", "text"),
    [
        (status(403, "Forbidden", "no rule"), "cannot read claim default/claim-1: no rule"),
        (status(503, "", "busy"), "cannot read claim default/claim-1: busy"),
    ],
)
async def test_the_error_explains_why_a_claim_cannot_be_read(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, reply: Any, text: str
) -> None:
    server.on("GET", claim_path(ref()), reply)
    with pytest.raises(PrepareFailed) as failure:
        await kubelet.prepare(DRIVER, ref())
    assert str(failure.value).endswith(f"ResourceClaim claim-1: {text}")


async def test_api_errors_of_the_driver_are_reported_as_its_own(
    store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    class ForbiddenDriver(Fortune):
        async def prepare(self, claim: Claim) -> Sequence[Prepared]:
            raise Forbidden("secrets: no rule")

    server.set_object(claim_path(ref()), claim_object(ref()))
    async with make(ForbiddenDriver(), store, server.api(), kubelet):
        await kubelet.registered(DRIVER)
        with pytest.raises(PrepareFailed, match="prepare failed: Forbidden: secrets: no rule"):
            await kubelet.prepare(DRIVER, ref())


async def test_a_cancelled_stop_removes_the_sockets(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    server.set_object(claim_path(ref()), claim_object(ref()))
    driver.gate = asyncio.Event()
    plugin = make(driver, store, server.api(), kubelet)
    await plugin.start()
    registered = await kubelet.registered(DRIVER)
    preparing = asyncio.create_task(registered.client.prepare("v1.DRAPlugin", [ref()]))
    await until(lambda: driver.calls)
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.1):
            await plugin.stop(grace=60)
    remaining = [*kubelet.registry_dir.iterdir(), *(kubelet.plugins_dir / DRIVER).iterdir()]
    driver.gate.set()
    await asyncio.gather(preparing, return_exceptions=True)
    assert remaining == []
    assert not plugin.listening


async def test_errors_of_background_tasks_are_only_logged(
    plugin: Plugin, caplog: pytest.LogCaptureFixture
) -> None:
    async def broken() -> None:
        raise ZeroDivisionError("no event")

    plugin._start_task(broken(), "event")
    await until(lambda: "event failed: ZeroDivisionError('no event')" in caplog.text)
    assert plugin.listening


async def test_a_missing_kubelet_directory_is_a_state_and_not_the_end(
    driver: Fortune,
    store: cdi.Store,
    kubelet_root: Path,
    server: ScriptedServer,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("draplugin.driver._plugin.RETRY_INTERVAL", 0.01)
    kubelet = FakeKubelet(kubelet_root)
    await asyncio.to_thread(kubelet.registry_dir.rmdir)
    async with make(driver, store, server.api(), kubelet) as plugin:
        assert plugin.registration.state.startswith("unavailable")
        assert "plugins_registry does not exist; kubelet_root" in plugin.registration.error
        assert not plugin.listening
        await asyncio.to_thread(kubelet.registry_dir.mkdir)
        async with kubelet:
            await until(lambda: plugin.registration.state == "registered")


async def test_a_plugin_without_kubelet_can_be_stopped(
    driver: Fortune, store: cdi.Store, kubelet_root: Path, server: ScriptedServer
) -> None:
    kubelet = FakeKubelet(kubelet_root)
    await asyncio.to_thread(kubelet.registry_dir.rmdir)
    plugin = make(driver, store, server.api(), kubelet)
    await plugin.start()
    await plugin.stop()
    assert plugin.registration.state == "stopped"
