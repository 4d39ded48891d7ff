"""The real scheduler confirms the table of selectors and taint rules, which all parts agree on.

Run it with `--kubernetes=1.34` too: only that release has rules with classes and CEL selectors.
"""

import json
from pathlib import Path

import pytest
from draplugin.kube import RESOURCECLAIMS, Api
from kubectl_bluetooth.cluster.kubectl import Kubectl
from kubectl_bluetooth.model.state.cluster import ClusterState

from harness.cluster import controlplane
from harness.cluster.plugin import binaries
from harness.waiting import wait_until

from ..repository.test_selectors import (
    CLASS_OBJECTS,
    SELECTORS,
    SLICE,
    rule_object,
    rules_of,
    with_cel,
)

pytestmark = pytest.mark.api
# With admin access, all claims can have the one device at the same time.
LABELS = {"resource.kubernetes.io/admin-access": "true"}
BASICS = [
    {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "play", "labels": LABELS}},
    {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "a", "namespace": "play"}},
    {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": "den"},
        "status": {"capacity": {"pods": "99", "cpu": "1"}},
    },
]


@pytest.fixture(scope="module")
def release(pytestconfig):
    return controlplane.version(binaries(pytestconfig))[:2]


@pytest.fixture(scope="module")
def cluster(pytestconfig, release):
    """A separate cluster with the rules switched on, because a rule can taint every device."""
    gates = {"DRADeviceTaints": True} | ({"DRADeviceTaintRules": True} if release > (1, 34) else {})
    with controlplane.start(
        binaries=binaries(pytestconfig),
        feature_gates=gates,
        runtime_config={rule_object(release, None)["apiVersion"]: True},
    ) as started:
        started.kubectl.apply(*BASICS, *CLASS_OBJECTS)
        yield started


def claim(name, config=(), **fields):
    request = {"name": "pad", "exactly": {"deviceClassName": "pads", "adminAccess": True, **fields}}
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": name, "namespace": "play"},
        "spec": {"devices": {"requests": [request], "config": [*config]}},
    }


def pod(name):
    spec = {
        "containers": [{"name": "a", "image": "a"}],
        "resourceClaims": [{"name": "pad", "resourceClaimName": name}],
        "tolerations": [{"operator": "Exists"}],
        "serviceAccountName": "a",
    }
    metadata = {"name": name, "namespace": "play"}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def verdict_of(pod):
    """Return what the scheduler has said about the device in the claim of a pod, or None."""
    if pod["spec"].get("nodeName"):
        return "matches"
    said = json.dumps(pod["status"].get("conditions", []))
    if "CEL runtime error" in said:
        return "fails"
    return "excludes" if "cannot allocate all claims" in said else None


def test_the_scheduler_gives_the_verdicts_of_the_table(cluster, release):
    kubectl = cluster.kubectl
    rules = {f"rule-{number}": row for number, row in enumerate(rules_of(release).values())}
    kubectl.apply(*(rule_object(release, row.given, name) for name, row in rules.items()))
    kubectl.apply(SLICE)
    claims, expected = [], {}
    for number, row in enumerate(SELECTORS.values()):
        name = f"selector-{number}"
        claims.append(claim(name, tolerations=[{"operator": "Exists"}], **with_cel(row.given)))
        expected[name] = row.verdict
    # The claim for a rule tolerates the taints of all other rules.
    for name, row in rules.items():
        others = [{"key": other, "operator": "Exists"} for other in rules if other != name]
        claims.append(claim(name, tolerations=others))
        expected[name] = "excludes" if row.verdict == "matches" else "matches"
    kubectl.apply(*claims)
    kubectl.apply(*map(pod, expected))

    def verdicts():
        pods = json.loads(kubectl("get", "pods", "-n", "play", "-o=json"))["items"]
        return {found["metadata"]["name"]: verdict_of(found) for found in pods}

    wait_until(lambda: None not in verdicts().values())
    assert verdicts() == expected

    # The plugin tells the old rules by the API version in which kubectl lists them.
    listed = json.loads(kubectl("get", "devicetaintrules,deviceclasses,resourceslices", "-o=json"))
    (controller,) = ClusterState.of(listed["items"]).controllers
    tainting = {name for name, row in rules.items() if row.verdict == "matches"}
    assert {taint.rule for taint in controller.taints} == tainting


async def test_deeply_nested_parameters_break_no_list_of_claims(cluster, monkeypatch):
    monkeypatch.setenv("PATH", str(Path(cluster.kubectl.program).parent), prepend=":")
    block = {"opaque": {"driver": "gpu.example.com", "parameters": {"a": "DEEP"}}}
    text = json.dumps(claim("deep", [block])).replace('"DEEP"', "[" * 1500 + "]" * 1500)
    cluster.kubectl("create", "-f-", stdin=text)
    async with await Api.connect(cluster.kubeconfig) as api:
        assert "deep" in [found["metadata"]["name"] for found in await api.list(RESOURCECLAIMS)]
    plugin = Kubectl(f"--kubeconfig={cluster.kubeconfig}")
    assert "play/deep" in ClusterState.of(plugin.items("resourceclaims", "-A")).claims
