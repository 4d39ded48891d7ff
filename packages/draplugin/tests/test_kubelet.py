"""FakeKubelet behaves like the kubelet: timeouts, retries, errors and the deletion of slices."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from draplugin import ClaimRef, DeviceHealth
from draplugin.driver._wire import (
    DRA_SERVICES,
    PreparedDevice,
    PrepareResult,
    SocketServer,
    dra_service,
    health_service,
    registration_service,
)
from draplugin.testing import FakeKubelet, PrepareFailed, Timings, UnprepareFailed

from .builders import DRIVER, NODE, ref
from .shared.waiting import until

# The pauses are short. The timeouts are long, because the tests count calls, and a slow machine
# would add a retry.
QUICK = Timings(
    get_info=30, notify=30, retry_initial=0.05, retry_maximum=0.1, wipe=0.2, health_reconnect=0.05
)


class ScriptedPlugin:
    """A plugin that returns the results set by the test."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.services: Sequence[str] = tuple(DRA_SERVICES)
        self.info_calls = 0
        self.info_failures = 0
        self.registrations: list[tuple[bool, str]] = []
        self.results: Mapping[str, PrepareResult] = {}
        self.errors: Mapping[str, str] = {}
        self.prepared: list[str] = []
        self.gate: asyncio.Event | None = None
        self.reports: list[Sequence[DeviceHealth]] = []
        self.streams = 0

    def info(self) -> tuple[str, Path, Sequence[str]]:
        self.info_calls += 1
        if self.info_calls <= self.info_failures:
            raise RuntimeError("not yet")
        return DRIVER, self.root / "dra.sock", self.services

    def on_result(self, registered: bool, error: str) -> None:
        self.registrations.append((registered, error))

    async def prepare_claims(self, refs: Sequence[ClaimRef]) -> Mapping[str, PrepareResult]:
        self.prepared += [claim.name for claim in refs]
        if self.gate is not None:
            await self.gate.wait()
        return self.results

    async def unprepare_claims(self, refs: Sequence[ClaimRef]) -> Mapping[str, PrepareResult]:
        return {uid: PrepareResult(error=text) for uid, text in self.errors.items()}

    async def health(self) -> AsyncIterator[Sequence[DeviceHealth]]:
        self.streams += 1
        for report in self.reports:
            yield report

    @asynccontextmanager
    async def serving(self, name: str = f"{DRIVER}-reg.sock") -> AsyncIterator[None]:
        registry = self.root / "plugins_registry"
        registry.mkdir(exist_ok=True)
        dra = SocketServer(
            [
                *(
                    dra_service(service, self.prepare_claims, self.unprepare_claims)
                    for service in DRA_SERVICES
                ),
                health_service("v1alpha1.DRAResourceHealth", self.health),
            ]
        )
        registration = SocketServer([registration_service(self.info, self.on_result)])
        await dra.start(self.root / "dra.sock")
        await registration.start(registry / name)
        try:
            yield
        finally:
            await registration.stop(0)
            await dra.stop(0)


@pytest.fixture
def plugin(kubelet_root: Path) -> ScriptedPlugin:
    return ScriptedPlugin(kubelet_root)


async def test_a_failed_registration_is_retried(plugin: ScriptedPlugin, kubelet_root: Path) -> None:
    plugin.info_failures = 3
    async with FakeKubelet(kubelet_root, timings=QUICK) as kubelet, plugin.serving():
        await kubelet.registered(DRIVER)
        await until(lambda: plugin.registrations)
    failures = [line for line in kubelet.log if "failed" in line and "registration" in line]
    assert (plugin.info_calls, len(failures)) == (4, 3)
    assert plugin.registrations == [(True, "")]


async def test_get_info_has_a_timeout_of_one_second(kubelet_root: Path) -> None:
    assert Timings().get_info == 1.0
    registry = kubelet_root / "plugins_registry"
    registry.mkdir()
    timings = Timings(get_info=0.1, retry_initial=60)
    with socket.socket(socket.AF_UNIX) as mute:
        mute.bind(str(registry / "mute-reg.sock"))
        mute.listen()
        async with FakeKubelet(kubelet_root, timings=timings) as kubelet:
            await until(lambda: kubelet.log)
    assert kubelet.log[0].startswith("registration of mute-reg.sock failed: DEADLINE_EXCEEDED")


async def test_a_restarted_plugin_has_a_new_registration(
    plugin: ScriptedPlugin, kubelet_root: Path
) -> None:
    async with FakeKubelet(kubelet_root, timings=QUICK) as kubelet:
        async with plugin.serving():
            first = await kubelet.registered(DRIVER)
        async with plugin.serving():
            assert await kubelet.registered(DRIVER, after=first) is not first


async def test_hidden_sockets_are_ignored(plugin: ScriptedPlugin, kubelet_root: Path) -> None:
    async with (
        FakeKubelet(kubelet_root, timings=QUICK) as kubelet,
        plugin.serving(".hidden-reg.sock"),
    ):
        await asyncio.sleep(QUICK.poll * 5)
        assert (kubelet.log, plugin.info_calls) == ([], 0)


@pytest.mark.parametrize(
    ("offered", "supported", "expected"),
    [
        (["v1.DRAPlugin", "v1beta1.DRAPlugin"], ["v1.DRAPlugin", "v1beta1.DRAPlugin"], "v1"),
        (["v1beta1.DRAPlugin", "v1.DRAPlugin"], ["v1.DRAPlugin", "v1beta1.DRAPlugin"], "v1beta1"),
        (["v9.DRAPlugin", "v1.DRAPlugin", "v1beta1.DRAPlugin"], ["v1beta1.DRAPlugin"], "v1beta1"),
    ],
)
async def test_the_first_supported_service_in_the_plugins_list_is_used(
    plugin: ScriptedPlugin,
    kubelet_root: Path,
    offered: list[str],
    supported: list[str],
    expected: str,
) -> None:
    plugin.services = offered
    async with (
        FakeKubelet(kubelet_root, supported=supported, timings=QUICK) as kubelet,
        plugin.serving(),
    ):
        assert (await kubelet.registered(DRIVER)).service == f"{expected}.DRAPlugin"


async def test_a_second_socket_for_one_endpoint_is_refused(
    plugin: ScriptedPlugin, kubelet_root: Path
) -> None:
    second = ScriptedPlugin(kubelet_root)
    async with FakeKubelet(kubelet_root, timings=QUICK) as kubelet, plugin.serving():
        await kubelet.registered(DRIVER)
        server = SocketServer([registration_service(second.info, second.on_result)])
        await server.start(kubelet.registry_dir / f"{DRIVER}-second-reg.sock")
        await until(lambda: second.registrations)
        await server.stop(0)
    assert second.registrations[0] == (
        False,
        f"endpoint {kubelet_root / 'dra.sock'} is already registered",
    )


GOOD = PrepareResult((PreparedDevice(("cookie",), NODE, "cookie-1", ("a/b=c",)),))


@pytest.mark.parametrize(
    ("results", "text"),
    [
        ({}, "NodePrepareResources skipped 1 ResourceClaims"),
        (
            {ref(2).uid: GOOD},
            f"NodePrepareResources returned result for unknown claim UID {ref(2).uid}",
        ),
        (
            {ref().uid: PrepareResult(error="stale")},
            "NodePrepareResources failed for ResourceClaim claim-1: stale",
        ),
    ],
    ids=["missing UID", "unknown UID", "an error"],
)
async def test_an_invalid_prepare_response_fails_with_the_kubelets_message(
    plugin: ScriptedPlugin, kubelet_root: Path, results: Any, text: str
) -> None:
    plugin.results = results
    async with FakeKubelet(kubelet_root, timings=QUICK) as kubelet, plugin.serving():
        await kubelet.registered(DRIVER)
        with pytest.raises(PrepareFailed) as failure:
            await kubelet.prepare(DRIVER, ref())
    assert str(failure.value) == text


@pytest.mark.parametrize(
    ("errors", "text"),
    [
        ({}, "NodeUnprepareResources skipped 1 ResourceClaims"),
        (
            {ref(2).uid: ""},
            f"NodeUnprepareResources returned result for unknown claim UID {ref(2).uid}",
        ),
        ({ref().uid: "stuck"}, "NodeUnprepareResources failed for ResourceClaim claim-1: stuck"),
    ],
    ids=["missing UID", "unknown UID", "an error"],
)
async def test_an_invalid_unprepare_response_fails_with_the_kubelets_message(
    plugin: ScriptedPlugin, kubelet_root: Path, errors: Any, text: str
) -> None:
    plugin.errors = errors
    async with FakeKubelet(kubelet_root, timings=QUICK) as kubelet, plugin.serving():
        await kubelet.registered(DRIVER)
        with pytest.raises(UnprepareFailed) as failure:
            await kubelet.unprepare(DRIVER, ref())
    assert str(failure.value) == text


async def test_a_call_fails_after_its_timeout(plugin: ScriptedPlugin, kubelet_root: Path) -> None:
    assert Timings().call == 45.0
    plugin.gate = asyncio.Event()
    async with (
        FakeKubelet(kubelet_root, timings=replace(QUICK, call=0.3)) as kubelet,
        plugin.serving(),
    ):
        await kubelet.registered(DRIVER)
        with pytest.raises(PrepareFailed, match="NodePrepareResources: DEADLINE_EXCEEDED"):
            await kubelet.prepare(DRIVER, ref())


async def remove_the_socket(kubelet: FakeKubelet) -> None:
    (kubelet.registry_dir / f"{DRIVER}-reg.sock").unlink()


@pytest.mark.parametrize("disconnect", [remove_the_socket, FakeKubelet.restart])
async def test_a_call_fails_if_its_plugin_is_unregistered_before_it_answers(
    plugin: ScriptedPlugin, kubelet_root: Path, disconnect: Callable[[FakeKubelet], Any]
) -> None:
    plugin.gate = asyncio.Event()
    async with FakeKubelet(kubelet_root, timings=QUICK) as kubelet, plugin.serving():
        await kubelet.registered(DRIVER)
        call = asyncio.ensure_future(kubelet.prepare(DRIVER, ref()))
        await until(lambda: plugin.prepared)
        await disconnect(kubelet)
        await asyncio.wait({call})
    assert not call.cancelled()
    with pytest.raises(PrepareFailed, match="NodePrepareResources: CANCELLED"):
        call.result()


async def test_a_prepared_claim_is_sent_again_only_after_a_restart(
    plugin: ScriptedPlugin, kubelet_root: Path
) -> None:
    plugin.results = {ref().uid: GOOD}
    async with FakeKubelet(kubelet_root) as kubelet, plugin.serving():
        await kubelet.registered(DRIVER)
        for _ in range(3):
            await kubelet.prepare(DRIVER, ref())
        assert plugin.prepared == ["claim-1"]
        await kubelet.restart()
        await kubelet.registered(DRIVER)
        await kubelet.prepare(DRIVER, ref())
    assert plugin.prepared == ["claim-1", "claim-1"]


async def test_slices_are_deleted_at_start_and_after_a_plugin_has_disconnected(
    plugin: ScriptedPlugin, kubelet_root: Path
) -> None:
    wiped: list[str | None] = []

    async def wipe(driver: str | None) -> None:
        wiped.append(driver)

    assert Timings().wipe == 30.0
    async with FakeKubelet(kubelet_root, timings=QUICK, wipe=wipe) as kubelet:
        assert wiped == [None]
        async with plugin.serving():
            await kubelet.registered(DRIVER)
        await until(lambda: wiped == [None, DRIVER])


async def test_a_plugin_that_reconnects_soon_keeps_its_slices(
    plugin: ScriptedPlugin, kubelet_root: Path
) -> None:
    wiped: list[str | None] = []

    async def wipe(driver: str | None) -> None:
        wiped.append(driver)

    # With the normal timings, so that a slow machine has enough time to restart the plugin.
    async with FakeKubelet(kubelet_root, timings=Timings(), wipe=wipe) as kubelet:
        for _ in range(2):
            async with plugin.serving():
                await kubelet.registered(DRIVER)
                await until(lambda: not kubelet._wiping)
            await kubelet.unregistered(DRIVER)
    assert wiped == [None]


async def test_an_ended_health_stream_is_reopened_and_its_reports_are_discarded(
    plugin: ScriptedPlugin, kubelet_root: Path
) -> None:
    assert Timings().health_reconnect == 5.0
    plugin.reports = [[DeviceHealth(NODE, "cookie-1", True)]]
    async with FakeKubelet(kubelet_root, timings=QUICK) as kubelet, plugin.serving():
        registered = await kubelet.registered(DRIVER)
        await until(lambda: plugin.streams >= 3)
        await until(lambda: "health stream ended" in kubelet.log and not registered.health)


@pytest.mark.parametrize(
    "call",
    [
        pytest.param(lambda kubelet: kubelet.prepare(DRIVER, ref()), id="prepare"),
        pytest.param(lambda kubelet: kubelet.unprepare(DRIVER, ref()), id="unprepare"),
    ],
)
async def test_the_error_names_a_driver_that_is_not_registered(
    kubelet_root: Path, call: Callable[[FakeKubelet], Any]
) -> None:
    async with FakeKubelet(kubelet_root) as kubelet:
        with pytest.raises((PrepareFailed, UnprepareFailed), match=f"{DRIVER} is not registered"):
            await call(kubelet)
