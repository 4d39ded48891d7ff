"""Regression tests for bugs that users of other DRA drivers reported.

The docstrings name the reports: k/k is kubernetes/kubernetes, NVIDIA is NVIDIA/k8s-dra-driver-gpu,
dranet is kubernetes-sigs/dranet. tests/api/test_slice_recovery.py has those that need an API server.
"""

from __future__ import annotations

import asyncio
import json
import logging
import shutil
from collections.abc import Awaitable, Callable
from unittest import mock

import pytest
from draplugin import ClaimRef, Device, Plugin, Prepared, Taint, Toleration, cdi
from draplugin.driver import _claimservice as claimservice
from draplugin.driver._environment import KUBELET_ROOT
from draplugin.driver._orphans import OrphanCollector
from draplugin.driver._sockets import MAX_PATH_BYTES, socket_paths
from draplugin.driver.slices._validate import sanitize
from draplugin.parameters import ParameterError, decode
from draplugin.testing import FakeKubelet, PrepareFailed, UnprepareFailed
from draplugin.testing._pluginclient import PluginClient

from .builders import DRIVER, NODE, claim_object, claim_path, ref
from .driver import Fortune, make
from .giving_up import give_up
from .scripted import ScriptedServer, json_reply, status
from .shared.waiting import until


async def test_cdi_file_is_written_again_after_reboot(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store
) -> None:
    """k/k #141433, #141966; NVIDIA #951: 'unresolvable CDI devices' after a node reboot."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    await kubelet.prepare(DRIVER, ref())
    before = store.path(ref().uid).read_bytes()
    shutil.rmtree(store.directory)
    await kubelet.restart()
    await kubelet.registered(DRIVER)
    await kubelet.prepare(DRIVER, ref())
    assert store.path(ref().uid).read_bytes() == before


async def test_unprepare_of_unknown_claim_succeeds_without_api_server(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """k/k #129402, #127188: pods stuck Terminating."""
    await kubelet.unprepare(DRIVER, ref(9))
    assert server.requests == []


async def test_unprepare_of_unknown_claim_does_not_wait(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """Each sleep and timeout of asyncio sets a timer, so the test counts the timers."""
    plugin = make(driver, store, server.api(), kubelet)
    await kubelet.stop()  # the kubelet polls with a timer of its own
    loop = asyncio.get_running_loop()
    with mock.patch.object(loop, "call_at", wraps=loop.call_at) as set_timer:
        results = await plugin._claims.unprepare_claims([ref(9)])
    assert not results[ref(9).uid].error
    assert set_timer.call_args_list == []


async def test_unprepare_needs_no_api_server_after_restart(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """NVIDIA #340, #342."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    async with make(driver, store, server.api(), kubelet):
        await kubelet.registered(DRIVER)
        await kubelet.prepare(DRIVER, ref())
    await kubelet.unregistered(DRIVER)
    request_count = len(server.requests)
    async with make(driver, store, server.api(), kubelet):
        await kubelet.registered(DRIVER)
        await kubelet.unprepare(DRIVER, ref())
    assert len(server.requests) == request_count
    assert list(store.directory.iterdir()) == []


async def test_repeated_prepare_does_not_change_response_or_cdi_file(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store
) -> None:
    """NVIDIA #729: a second Prepare reverted the checkpoint to an earlier state."""
    server.set_object(claim_path(ref()), claim_object(ref(), "cookie-1", "cookie-2"))
    registered = await kubelet.registered(DRIVER)
    results = set()
    for _ in range(5):
        response = await registered.client.prepare("v1.DRAPlugin", [ref()])
        results.add((str(response), store.path(ref().uid).read_bytes()))
    assert len(results) == 1


@pytest.mark.parametrize(
    ("reply", "released"),
    [
        pytest.param(status(404, "NotFound"), True, id="deleted"),
        pytest.param(json_reply(claim_object(ref(2, "claim-1"))), True, id="replaced"),
        pytest.param(json_reply({"metadata": {"uid": ref().uid}}), True, id="deallocated"),
        pytest.param(json_reply(claim_object(ref())), False, id="in use"),
        pytest.param(status(503, "ServiceUnavailable"), False, id="server unavailable"),
        pytest.param(status(403, "Forbidden"), False, id="forbidden"),
        pytest.param(json_reply("not here", 404), False, id="404 from a proxy"),
    ],
)
async def test_claim_is_released_only_if_server_confirms_that_it_is_gone(
    store: cdi.Store, server: ScriptedServer, reply: object, released: bool
) -> None:
    """NVIDIA #840, #1278: claims that no longer exist kept their devices forever."""
    store.write(ref(), [Prepared("cookie-1", NODE)])
    server.on("GET", claim_path(ref()), reply)  # type: ignore[arg-type]
    released_claims: list[str] = []

    async def release(condition: Callable[[ClaimRef], Awaitable[bool]], claim: ClaimRef) -> bool:
        released_claims.append(str(claim))
        return await condition(claim)

    collector = OrphanCollector(
        server.api(),
        prepared=lambda: [c.ref for c in store.prepared()],
        busy=lambda _: False,
        unprepare=release,
    )
    # Only the second run releases the claim: containers of a force-deleted pod can still be running.
    assert await collector.collect() == []
    await collector.collect()
    assert released_claims == (["default/claim-1"] if released else [])


@pytest.mark.looptime
async def test_orphan_collection_is_retried_after_disk_error(
    caplog: pytest.LogCaptureFixture,
) -> None:
    attempts: list[str] = []

    def prepared() -> list[ClaimRef]:
        attempts.append("attempt")
        raise PermissionError("the disk")

    async def release(*_: object) -> bool:
        return True

    api = ScriptedServer().api()
    collector = OrphanCollector(api, prepared=prepared, busy=lambda _: False, unprepare=release)
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(1500):
            await collector.run()
    await api.close()
    assert len(attempts) == 3
    assert caplog.text.count("PermissionError: the disk") == 3


async def test_device_is_not_prepared_for_second_claim(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """k/k #141471, #131617; NVIDIA #817: force-deleted pods."""
    for claim in (ref(1), ref(2)):
        server.set_object(claim_path(claim), claim_object(claim))
    server.set_object(claim_path(ref(3)), claim_object(ref(3), adminAccess=True))
    await kubelet.prepare(DRIVER, ref(1))
    with pytest.raises(PrepareFailed, match="still prepared for claim default/claim-1"):
        await kubelet.prepare(DRIVER, ref(2))
    await kubelet.prepare(DRIVER, ref(3))
    await kubelet.unprepare(DRIVER, ref(1))
    await kubelet.prepare(DRIVER, ref(2))


async def test_a_claim_waits_for_its_device_and_holds_up_no_other_call(
    plugin, kubelet, server, driver, monkeypatch
):
    """k/k #131513: after a forced deletion, the new pod's prepare comes before the unprepare."""
    monkeypatch.setattr(claimservice, "_OVERLAP_PATIENCE", 1000.0)
    monkeypatch.setattr(claimservice, "_OVERLAP_INTERVAL", 1000.0)
    for claim in (ref(1), ref(2)):
        server.set_object(claim_path(claim), claim_object(claim))
    server.set_object(claim_path(ref(3)), claim_object(ref(3), adminAccess=True))
    await kubelet.prepare(DRIVER, ref(1))
    refused = asyncio.Event()
    monkeypatch.setattr(claimservice._StillInUseError, "__init__", lambda _: refused.set())
    waiting = asyncio.create_task(kubelet.prepare(DRIVER, ref(2)))
    await refused.wait()
    await kubelet.prepare(DRIVER, ref(3))
    assert not waiting.done()
    await kubelet.unprepare(DRIVER, ref(1))
    await waiting
    assert driver.calls[-2:] == ["unprepare claim-1", "prepare claim-2"]


async def test_device_is_prepared_for_only_one_of_two_concurrent_claims(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, driver: Fortune
) -> None:
    for claim in (ref(1), ref(2)):
        server.set_object(claim_path(claim), claim_object(claim))
    registered = await kubelet.registered(DRIVER)
    responses = await registered.client.prepare("v1.DRAPlugin", [ref(1), ref(2)])
    assert sorted(bool(response.error) for response in responses.values()) == [False, True]


@pytest.mark.parametrize(
    "reply",
    [
        pytest.param(status(404, "NotFound"), id="gone"),
        pytest.param(
            json_reply({"metadata": {"name": "claim-1", "uid": ref().uid}}), id="deallocated"
        ),
        pytest.param(
            json_reply({**claim_object(ref()), "status": {"allocation": {}}}), id="unreserved"
        ),
    ],
)
async def test_late_prepare_after_unprepare_fails(
    plugin: Plugin,
    kubelet: FakeKubelet,
    server: ScriptedServer,
    store: cdi.Store,
    driver: Fortune,
    reply: object,
) -> None:
    """NVIDIA #1188, #1205: a stale retry arriving after Unprepare."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    await kubelet.prepare(DRIVER, ref())
    await kubelet.unprepare(DRIVER, ref())
    server.on("GET", claim_path(ref()), reply)  # type: ignore[arg-type]
    with pytest.raises(PrepareFailed):
        await kubelet.prepare(DRIVER, ref())
    assert list(store.claims()) == []
    assert driver.calls == ["prepare claim-1", "unprepare claim-1"]


async def test_device_stays_reserved_if_its_release_fails(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store, driver: Fortune
) -> None:
    """dra-driver-cpu #178, #180: the device was released before its CDI file was deleted."""
    for claim in (ref(1), ref(2)):
        server.set_object(claim_path(claim), claim_object(claim))
    await kubelet.prepare(DRIVER, ref(1))
    driver.refuse_unprepare = "the device does not answer"
    with pytest.raises(UnprepareFailed, match="the device does not answer"):
        await kubelet.unprepare(DRIVER, ref(1))
    assert not store.path(ref(1).uid).exists()
    with pytest.raises(PrepareFailed, match="still prepared"):
        await kubelet.prepare(DRIVER, ref(2))
    driver.refuse_unprepare = None
    await kubelet.unprepare(DRIVER, ref(1))
    await kubelet.prepare(DRIVER, ref(2))


async def test_kubelet_can_reconnect(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """k/k #133920: kubelets of 1.34.0 hang after 30 minutes, so liveness must not depend on them."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    registered = await kubelet.registered(DRIVER)
    for _ in range(3):
        async with PluginClient(registered.info.endpoint) as client:
            assert not (await client.prepare("v1.DRAPlugin", [ref()]))[ref().uid].error
    assert plugin.listening


async def test_stop_removes_both_sockets(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """k/k #128696, #132660."""
    plugin = make(driver, store, server.api(), kubelet)
    async with plugin:
        await kubelet.registered(DRIVER)
    assert list(kubelet.registry_dir.iterdir()) == []
    assert list((kubelet.plugins_dir / DRIVER).iterdir()) == []
    assert not plugin.listening
    assert plugin.registration.state == "stopped"


async def test_stop_keeps_sockets_of_successor_with_same_paths(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    first, second = (make(driver, store, server.api(), kubelet) for _ in range(2))
    await first.start()
    await second.start()
    await first.stop()
    assert second.listening
    await kubelet.registered(DRIVER)
    await second.stop()


async def test_two_pods_of_one_driver_can_serve_at_the_same_time(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """A rolling update with maxSurge 1: the kubelet uses the newer pod; both can unprepare."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    old = make(driver, store, server.api(), kubelet, pod_uid=ref(100).uid)
    new = make(driver, store, server.api(), kubelet, pod_uid=ref(101).uid)
    async with new:
        async with old:
            await until(lambda: len(kubelet.instances(DRIVER)) == 2)
            await kubelet.prepare(DRIVER, ref())
        await until(lambda: len(kubelet.instances(DRIVER)) == 1)
        await kubelet.unprepare(DRIVER, ref())
    assert list(store.prepared()) == []


async def test_plugin_keeps_serving_while_not_registered(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    """dranet #19: the driver exits when not registered within 30 s."""
    await kubelet.stop()
    async with make(driver, store, server.api(), kubelet) as plugin:
        assert plugin.registration.state == "waiting"
        assert plugin.listening
        await kubelet.start()
        await kubelet.registered(DRIVER)
        await until(lambda: plugin.registration.state == "registered")


@pytest.mark.parametrize("length", range(1, 64))
def test_socket_paths_are_short_enough_for_every_driver_name(length: int) -> None:
    """k/k #139166, #139623, #141815, #142002."""
    driver = "d" * length
    names = socket_paths(
        driver, KUBELET_ROOT / "plugins" / driver, KUBELET_ROOT / "plugins_registry", ref().uid
    )
    assert len(str(names.registration)) <= MAX_PATH_BYTES
    assert len(str(names.dra)) <= MAX_PATH_BYTES


async def test_health_service_is_not_announced_without_health_checks(
    kubelet_root: object, plugin: Plugin, kubelet: FakeKubelet
) -> None:
    """NVIDIA #1423: UNIMPLEMENTED makes the kubelet redial every five seconds."""
    registered = await kubelet.registered(DRIVER)
    assert registered.info.services == ("v1.DRAPlugin", "v1beta1.DRAPlugin")
    await asyncio.sleep(0.3)
    assert not [line for line in kubelet.log if "health" in line]


def test_invalid_value_removes_only_its_attribute() -> None:
    """dranet #198, #300, #313; dra-driver-cpu #156, #217."""
    devices = [Device("good", {"x": 1}), Device("bad", {"numa-1": 1, "long": "x" * 65, "y": 2})]
    kept, _ = sanitize(devices, DRIVER)
    assert kept == (Device("good", {"x": 1}), Device("bad", {"y": 2}))


def test_device_with_too_many_taints_stays_in_slice() -> None:
    """google/dranet #97, #99, #141: the device of a running pod left the slice."""
    taints = tuple(Taint(f"example.com/t{n}", "NoExecute") for n in range(20))
    kept, omissions = sanitize([Device("a", taints=taints)], DRIVER)
    assert [device.name for device in kept] == ["a"]
    assert len(kept[0].taints) == 16
    assert len(omissions) == 4


async def test_driver_receives_tolerations_of_claim(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, driver: Fortune
) -> None:
    """k/k #134434, #134479, #141290."""
    toleration = {"key": "example.com/asleep", "operator": "Exists", "effect": "NoExecute"}
    server.set_object(claim_path(ref()), claim_object(ref(), tolerations=[toleration]))
    await kubelet.prepare(DRIVER, ref())
    (allocation,) = driver.claims[0].allocations
    assert allocation.tolerations == (Toleration("example.com/asleep", "Exists", "", "NoExecute"),)
    assert allocation.tolerates(Taint("example.com/asleep", "NoExecute"))
    assert not allocation.tolerates(Taint("example.com/gone", "NoExecute"))


async def test_forbidden_device_status_is_logged_once_with_missing_permission(
    plugin: Plugin,
    kubelet: FakeKubelet,
    server: ScriptedServer,
    driver: Fortune,
    caplog: pytest.LogCaptureFixture,
) -> None:
    """k/k #138149: since 1.36 the device status needs separate permissions."""
    driver.status = {"data": {"letters": 53}}
    for claim in (ref(1), ref(2)):
        server.set_object(claim_path(claim), claim_object(claim, f"cookie-{claim.name[-1]}"))
        server.on("PATCH", f"{claim_path(claim)}/status", status(403, "Forbidden"))
    await kubelet.prepare(DRIVER, ref(1))
    await until(lambda: "device status" in caplog.text)
    await kubelet.prepare(DRIVER, ref(2))
    assert caplog.text.count("resourceclaims/driver") == 1
    assert "associated-node:update" in caplog.text
    (request,) = server.requests_to("PATCH", f"{claim_path(ref(1))}/status")
    assert request.query["fieldManager"] == DRIVER
    body = server.bodies[server.requests.index(request)]
    assert body["status"]["devices"] == [
        {"driver": DRIVER, "pool": NODE, "device": "cookie-1", "data": {"letters": 53}}
    ]


def test_unknown_fields_are_refused_unless_lenient() -> None:
    """NVIDIA #578, #579, #584, #587."""
    from .test_parameters import Parameters

    with pytest.raises(ParameterError, match="future: unknown field"):
        decode(Parameters, {"future": 1})
    assert decode(Parameters, {"future": 1}, lenient=True) == Parameters()


async def test_retry_waits_for_prepare_in_progress(
    kubelet_root: object,
    driver: Fortune,
    store: cdi.Store,
    server: ScriptedServer,
    kubelet: FakeKubelet,
    arrivals: list[str],
) -> None:
    """k/k #119414, #117146."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    driver.gate = asyncio.Event()
    async with make(driver, store, server.api(), kubelet):
        await kubelet.registered(DRIVER)
        for _ in range(3):
            await give_up(kubelet.prepare(DRIVER, ref()), arrivals)
        before = len(arrivals)
        last = asyncio.create_task(kubelet.prepare(DRIVER, ref()))
        await until(lambda: len(arrivals) > before)
        driver.gate.set()
        await last
    assert driver.calls == ["prepare claim-1"]


async def test_damaged_cdi_file_prevents_prepare_but_not_unprepare(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store
) -> None:
    """example-driver #248, #249, #253: a corrupt checkpoint was replaced by an empty one."""
    for claim in (ref(1), ref(2)):
        server.set_object(claim_path(claim), claim_object(claim, f"cookie-{claim.name[-1]}"))
    await kubelet.prepare(DRIVER, ref(1))
    store.path(ref(1).uid).write_text("{")
    with pytest.raises(PrepareFailed, match=r"is corrupt, so the devices of claim"):
        await kubelet.prepare(DRIVER, ref(2))
    await kubelet.unprepare(DRIVER, ref(1))
    await kubelet.prepare(DRIVER, ref(2))


async def test_a_file_of_the_driver_in_go_keeps_only_its_own_device(plugin, kubelet, server, store):
    for claim in (ref(1), ref(2)):
        server.set_object(claim_path(claim), claim_object(claim, f"cookie-{claim.name[-1]}"))
    store.directory.mkdir(exist_ok=True)
    store.path(ref(3).uid).write_text(json.dumps({"devices": [{"name": f"{ref(3).uid}-cookie-1"}]}))
    await kubelet.prepare(DRIVER, ref(2))
    with pytest.raises(PrepareFailed, match="another driver has prepared device cookie-1"):
        await kubelet.prepare(DRIVER, ref(1))
    await kubelet.unprepare(DRIVER, ref(3))
    await kubelet.prepare(DRIVER, ref(1))


async def test_damaged_cdi_file_is_kept_until_its_claim_is_unprepared(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store
) -> None:
    server.set_object(claim_path(ref()), claim_object(ref()))
    await kubelet.prepare(DRIVER, ref())
    store.path(ref().uid).write_text("{")
    await kubelet.restart()
    await kubelet.registered(DRIVER)
    with pytest.raises(PrepareFailed, match="delete that claim's pod"):
        await kubelet.prepare(DRIVER, ref())
    assert store.path(ref().uid).read_text() == "{"
    await kubelet.unprepare(DRIVER, ref())
    await kubelet.prepare(DRIVER, ref())
    assert json.loads(store.path(ref().uid).read_text())["kind"] == f"{DRIVER}/cookie"
    assert store.corrupt_files() == {}


async def test_prepare_and_unprepare_of_one_claim_are_serialized(
    plugin: Plugin, kubelet: FakeKubelet, server: ScriptedServer, store: cdi.Store, driver: Fortune
) -> None:
    """k/k #131513, #140212, #140527: races in the kubelet itself."""
    server.set_object(claim_path(ref()), claim_object(ref()))
    driver.gate = asyncio.Event()
    registered = await kubelet.registered(DRIVER)
    preparing = asyncio.create_task(registered.client.prepare("v1.DRAPlugin", [ref()]))
    await until(lambda: driver.calls)
    unpreparing = asyncio.create_task(registered.client.unprepare("v1.DRAPlugin", [ref()]))
    await asyncio.sleep(0.1)
    assert driver.calls == ["prepare claim-1"]
    driver.gate.set()
    await asyncio.gather(preparing, unpreparing)
    assert driver.calls == ["prepare claim-1", "unprepare claim-1"]
    assert list(store.prepared()) == []


async def test_registration_error_of_kubelet_is_logged(
    driver: Fortune,
    store: cdi.Store,
    kubelet: FakeKubelet,
    server: ScriptedServer,
    caplog: pytest.LogCaptureFixture,
) -> None:
    """k/k #124962: 'no handler registered for plugin type: DRAPlugin'."""
    caplog.set_level(logging.INFO)
    kubelet.supported = ("v1alpha3.Node",)
    async with make(driver, store, server.api(), kubelet) as plugin:
        await until(lambda: plugin.registration.state == "refused")
        text = "none of the services v1.DRAPlugin, v1beta1.DRAPlugin is supported"
        assert plugin.registration.error == text
        assert text in caplog.text
        assert plugin.listening
