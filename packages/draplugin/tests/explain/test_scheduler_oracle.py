"""Compare `explain` with the real scheduler for random scenarios.

All scenarios are in one cluster at the same time. Its two nodes have no kubelet, but the scheduler
binds pods to them, and no more is needed. A taint can make Kubernetes delete a pod again; therefore
the first allocation that a claim had is compared, not the last.

One difference is allowed: if a claim fits on both nodes, the scheduler chooses one by score. The
allocated devices must then be those that `explain` expects on that node.
"""

from __future__ import annotations

import itertools
import json
import os
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from http import HTTPStatus

import pytest
from draplugin.api import ResourceClaim, read
from draplugin.explain._allocator import allocate
from draplugin.explain._cluster import ClusterState, read_cluster
from draplugin.explain._eviction import evictions
from draplugin.explain._matching import AllocatedDevice, DeviceId
from draplugin.explain._report import Explanation, explain

from harness.waiting import wait_until

from ..api_values.server import ApiClient
from . import generate
from .generate import NAMESPACE, NODES, Object, Scenario

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
_SEED = 20_260_804
_COUNT = 100
_INCOMPLETE_COUNT = 20
_SCHEDULING_TIMEOUT = 120.0
# The scheduler can try a pod before its cache has the slices, and then tries it again.
_RETRY_TIMEOUT = 15.0
_PLURALS = {
    "DeviceClass": "/apis/resource.k8s.io/v1/deviceclasses",
    "ResourceSlice": "/apis/resource.k8s.io/v1/resourceslices",
    "DeviceTaintRule": "/apis/resource.k8s.io/v1/devicetaintrules",
    "ResourceClaim": f"/apis/resource.k8s.io/v1/namespaces/{NAMESPACE}/resourceclaims",
    "Pod": f"/api/v1/namespaces/{NAMESPACE}/pods",
    "Node": "/api/v1/nodes",
}
Print = Callable[[str], None]


@pytest.fixture(scope="module")
def server() -> Iterator[ApiClient]:
    """Start a separate cluster: nodes without a kubelet would disturb other tests."""
    from harness.cluster import controlplane

    with controlplane.start() as running, ApiClient(running.kubeconfig) as client:
        for name in NODES:
            _create(client, generate.node(name))
        yield client


@pytest.fixture
def report(capsys: pytest.CaptureFixture[str]) -> Print:
    def printed(text: str) -> None:
        with capsys.disabled():
            print(f"\n{text}")

    return printed


def _create(server: ApiClient, obj: Object) -> Object:
    status, body = server.call("POST", _PLURALS[obj["kind"]], json.dumps(obj))
    assert status == HTTPStatus.CREATED, body
    return body


def _allocate(server: ApiClient, claim: Object, allocation: Object) -> None:
    path = f"{_PLURALS['ResourceClaim']}/{claim['metadata']['name']}/status"
    body = json.dumps({**claim, "status": {"allocation": allocation}})
    status, response = server.call("PUT", path, body)
    assert status == HTTPStatus.OK, response


def _set_up(server: ApiClient, scenarios: list[Scenario]) -> str:
    """Create all objects, the pods last; return the resourceVersion before the first pod."""
    pods = []
    for scenario in scenarios:
        for obj in scenario.objects:
            if obj["kind"] == "Pod":
                pods.append(obj)
                continue
            created = _create(server, obj)
            if created["metadata"]["name"] in scenario.allocations:
                _allocate(server, created, scenario.allocations[created["metadata"]["name"]])
    since = server.call("GET", _PLURALS["Pod"])[1]["metadata"]["resourceVersion"]
    for pod in pods:
        _create(server, pod)
    return str(since)


@dataclass(frozen=True)
class Observation:
    """The last state of a scenario's pod, and its claim when it was first allocated."""

    pod: Object
    claim: ResourceClaim | None
    deleted: bool


def _is_tried(pod: Object) -> bool:
    if pod["spec"].get("nodeName"):
        return True
    conditions = pod.get("status", {}).get("conditions") or []
    return any(c["type"] == "PodScheduled" and c["status"] == "False" for c in conditions)


def _observe(server: ApiClient, scenarios: list[Scenario], since: str) -> dict[str, Observation]:
    """Wait until the scheduler has tried every pod; return the results by scenario."""
    names = {scenario.name for scenario in scenarios}
    remaining = wait_until(
        lambda: server.call("GET", _PLURALS["Pod"])[1]["items"],
        "the scheduler has tried every pod",
        accept=lambda pods: all(_is_tried(pod) for pod in pods if pod["metadata"]["name"] in names),
        seconds=_SCHEDULING_TIMEOUT,
        interval=0.2,
    )
    pods = _last(server, "Pod", since, lambda pod: True)
    claims = _last(server, "ResourceClaim", since, lambda obj: "allocation" in obj["status"])
    remaining_names = {pod["metadata"]["name"] for pod in remaining}
    return {
        name: Observation(pods[name], _value(claims.get(name)), name not in remaining_names)
        for name in names
    }


def _last(
    server: ApiClient, kind: str, since: str, is_relevant: Callable[[Object], bool]
) -> dict[str, Object]:
    """Return the last relevant state of each object, by name."""
    changes = server.changes(_PLURALS[kind], since)
    assert all(change["type"] != "ERROR" for change in changes), changes[-1]
    objects = [change["object"] for change in changes if change["type"] != "BOOKMARK"]
    return {obj["metadata"]["name"]: obj for obj in objects if is_relevant({"status": {}, **obj})}


def _value(obj: Object | None) -> ResourceClaim | None:
    return None if obj is None else read(obj)


def _cluster_state(scenarios: list[Scenario]) -> ClusterState:
    objects = [generate.node(name) for name in NODES]
    for scenario in scenarios:
        for obj in scenario.objects:
            allocation = scenario.allocations.get(obj["metadata"]["name"])
            objects.append({**obj, "status": {"allocation": allocation}} if allocation else obj)
    return read_cluster(objects)


def _explain(scenarios: list[Scenario], cluster: ClusterState) -> dict[str, Explanation]:
    explanations = {}
    for scenario in scenarios:
        claim = cluster.claim(NAMESPACE, scenario.name)
        assert claim is not None
        explanations[scenario.name] = explain(cluster, claim)
    return explanations


def _devices(devices: Iterable[AllocatedDevice]) -> list[tuple[str, DeviceId]]:
    return [(device.request, DeviceId.of(device)) for device in devices]


def _difference(cluster: ClusterState, explanation: Explanation, observation: Observation) -> str:
    """Describe how explanation and observation differ; empty if they agree."""
    node, claim = observation.pod["spec"].get("nodeName"), observation.claim
    if not node or claim is None:
        conditions = observation.pod["status"]["conditions"]
        condition = next(c for c in conditions if c["type"] == "PodScheduled")
        expected = "error" if condition["reason"] == "SchedulerError" else "waiting"
        return "" if explanation.verdict == expected else f"not allocated ({condition})"
    pending = cluster.claim(NAMESPACE, claim.metadata.name)
    place = next(candidate for candidate in cluster.nodes if candidate.name == node)
    assert pending is not None
    devices = allocate(cluster, pending, place).devices or ()
    assert claim.status.allocation is not None
    explained, allocated = _devices(devices), _devices(claim.status.allocation.devices.results)
    if explanation.verdict != "possible" or explained != allocated:
        return f"allocated on {node}: {allocated}, explained {explained}"
    # Pods with a longer toleration still exist.
    evicted = any(not e.seconds for e in evictions(cluster, devices))
    if evicted != observation.deleted:
        state = "deleted" if observation.deleted else "still there"
        return f"the pod is {state}, explained {explanation.evictions}"
    return _config_difference(explanation, claim) if explanation.node == node else ""


def _config_difference(explanation: Explanation, claim: ResourceClaim) -> str:
    assert claim.status.allocation is not None
    recorded, explained = claim.status.allocation.devices.config, explanation.configuration
    return "" if explained == recorded else f"configuration {recorded}, explained {explained}"


def _differences(server: ApiClient, scenarios: list[Scenario], report: Print) -> dict[str, str]:
    """Run scenarios; return the differences by scenario."""
    since, cluster = _set_up(server, scenarios), _cluster_state(scenarios)
    explanations = _explain(scenarios, cluster)
    verdicts = [explanation.verdict for explanation in explanations.values()]
    evicted = sum(bool(explanation.evictions) for explanation in explanations.values())
    counts = ", ".join(f"{verdicts.count(v)} {v}" for v in sorted(set(verdicts)))
    report(f"{len(scenarios)} claims: {counts}; {evicted} with evictions")
    deadline = time.monotonic() + _RETRY_TIMEOUT
    while True:
        observations = _observe(server, scenarios, since)
        differences = {}
        for scenario in scenarios:
            explanation = explanations[scenario.name]
            difference = _difference(cluster, explanation, observations[scenario.name])
            if difference:
                differences[scenario.name] = f"{difference} ({explanation.summary})"
        if not differences or time.monotonic() > deadline:
            return differences
        time.sleep(0.5)


_names = itertools.count()


def _shrink(
    server: ApiClient, scenario: Scenario, difference: str, report: Print
) -> tuple[Scenario, str]:
    """Return the smallest scenario that still differs, and how."""
    while True:
        smaller = [other.named(f"x{next(_names):04}") for other in scenario.smaller()]
        differences = _differences(server, smaller, report) if smaller else {}
        if not differences:
            return scenario, difference
        scenario = next(other for other in smaller if other.name in differences)
        difference = differences[scenario.name]


def _compare(
    server: ApiClient, scenarios: list[Scenario], report: Print
) -> list[tuple[list[Object], str]]:
    differences = _differences(server, scenarios, report)
    first = [scenario for scenario in scenarios if scenario.name in differences][:3]
    shrunk = [_shrink(server, scenario, differences[scenario.name], report) for scenario in first]
    for scenario, difference in shrunk:
        report(f"{json.dumps(scenario.objects)}\n{json.dumps(scenario.allocations)}\n{difference}")
    return [(scenario.objects, difference) for scenario, difference in shrunk]


def test_explain_agrees_with_the_scheduler(server: ApiClient, report: Print) -> None:
    seed = int(os.environ.get("DRAPLUGIN_SEED", _SEED))
    report(f"seed {seed}")
    assert _compare(server, generate.scenarios(seed, _COUNT), report) == [], f"seed {seed}"


def test_explain_agrees_with_the_scheduler_on_incomplete_pools(
    server: ApiClient, report: Print
) -> None:
    # Must be the last test: one incomplete pool makes every request for all devices fail.
    seed = int(os.environ.get("DRAPLUGIN_SEED", _SEED))
    report(f"seed {seed}")
    scenarios = generate.scenarios(seed, _INCOMPLETE_COUNT, broken_pools=True)
    assert _compare(server, scenarios, report) == [], f"seed {seed}"
