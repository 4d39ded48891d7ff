"""Metrics, and events about refused claims."""

from __future__ import annotations

import asyncio
import subprocess
import sys
from functools import partial
from typing import Any

import pytest
from draplugin import PrometheusRecorder, cdi
from draplugin.testing import FakeKubelet, PrepareFailed
from prometheus_client import CollectorRegistry

from .builders import DRIVER, claim_object, claim_path, ref
from .driver import Fortune, make
from .scripted import ScriptedServer, json_reply
from .shared.waiting import until

EVENTS = "/apis/events.k8s.io/v1/namespaces/default/events"


def has_events(server: ScriptedServer, count: int) -> bool:
    return len(server.requests_to("POST", EVENTS)) == count


def sample(registry: CollectorRegistry, name: str, **labels: str) -> float | None:
    return registry.get_sample_value(f"draplugin_{name}", {"driver": DRIVER, **labels})


def test_counters_exist_with_value_zero_from_the_start() -> None:
    registry = CollectorRegistry()
    PrometheusRecorder(DRIVER, registry)
    for operation in ("prepare", "unprepare"):
        for result in ("ok", "error"):
            found = sample(registry, "claim_requests_total", operation=operation, result=result)
            assert found == 0
        assert sample(registry, "claim_duration_seconds_count", operation=operation) == 0
    assert sample(registry, "registered") == 0


async def test_claims_and_registration_are_counted(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    registry = CollectorRegistry()
    recorder = PrometheusRecorder(DRIVER, registry)
    server.set_object(claim_path(ref(1)), claim_object(ref(1)))
    async with make(driver, store, server.api(), kubelet, recorder=recorder):
        await kubelet.registered(DRIVER)
        await until(lambda: sample(registry, "registered") == 1)
        await kubelet.prepare(DRIVER, ref(1))
        with pytest.raises(PrepareFailed):
            await kubelet.prepare(DRIVER, ref(2))
        await kubelet.unprepare(DRIVER, ref(1))
    counts = {
        (operation, result): sample(
            registry, "claim_requests_total", operation=operation, result=result
        )
        for operation in ("prepare", "unprepare")
        for result in ("ok", "error")
    }
    assert counts == {
        ("prepare", "ok"): 1,
        ("prepare", "error"): 1,
        ("unprepare", "ok"): 1,
        ("unprepare", "error"): 0,
    }
    reason = {"operation": "prepare", "reason": "ClaimNotFound"}
    assert sample(registry, "claim_refusals_total", **reason) == 1
    assert sample(registry, "registered") == 0


@pytest.mark.parametrize(
    ("call", "expected"),
    [
        (lambda r: r.published(5, 2), {"published_devices": 5, "published_slices": 2}),
        (lambda r: r.omitted(3), {"omitted_items": 3}),
    ],
)
def test_published_slices_and_omitted_items_are_exported(
    call: Any, expected: dict[str, float]
) -> None:
    registry = CollectorRegistry()
    call(PrometheusRecorder(DRIVER, registry))
    assert {name: sample(registry, name) for name in expected} == expected


def test_failed_attempts_to_publish_are_counted_by_cause() -> None:
    registry = CollectorRegistry()
    recorder = PrometheusRecorder(DRIVER, registry)
    recorder.publish_failed("Forbidden")
    recorder.publish_failed("Forbidden")
    assert sample(registry, "publish_failures_total", cause="Forbidden") == 2


def test_prometheus_client_is_not_imported_without_metrics() -> None:
    code = "import sys, draplugin; sys.exit('prometheus_client' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0


async def test_repeated_refusals_create_one_event(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    server.set_object(claim_path(ref()), claim_object(ref()))
    server.on("POST", EVENTS, json_reply({}, 201))
    driver.refuse = "inputs: accepted: joystick, key"
    async with make(driver, store, server.api(), kubelet, events=True):
        await kubelet.registered(DRIVER)
        for _ in range(5):
            with pytest.raises(PrepareFailed):
                await kubelet.prepare(DRIVER, ref())
        await until(lambda: server.requests_to("POST", EVENTS))
        await asyncio.sleep(0)
    (request,) = server.requests_to("POST", EVENTS)
    body = server.bodies[server.requests.index(request)]
    assert (body["reason"], body["note"]) == ("ClaimPrepareFailed", driver.refuse)
    assert body["regarding"]["uid"] == ref().uid
    assert body["regarding"]["kind"] == "ResourceClaim"


async def test_a_refusal_with_another_message_creates_another_event(
    driver: Fortune, store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    server.set_object(claim_path(ref()), claim_object(ref()))
    server.on("POST", EVENTS, json_reply({}, 201))
    async with make(driver, store, server.api(), kubelet, events=True):
        await kubelet.registered(DRIVER)
        for count, text in enumerate(("one", "two"), 1):
            driver.refuse = text
            with pytest.raises(PrepareFailed):
                await kubelet.prepare(DRIVER, ref())
            await until(partial(has_events, server, count))
