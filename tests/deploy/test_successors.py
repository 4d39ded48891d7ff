"""The successor of a deleted pod gets the same controllers (deploy/base/successors.yaml)."""

import json

import pytest

from harness.cluster import standin
from harness.cluster.client import DRY_RUN
from harness.cluster.plugin import new_namespace
from harness.cluster.scheduling import SLICES
from harness.waiting import wait_until

from .test_workloads import DRIVER, NAMES, Home, nodes, workload  # noqa: F401

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]

PERIPHERALS = f"/apis/{DRIVER}/v1alpha1/peripherals"
LABELS = {f"{DRIVER}/single-replica": "true"}
REFUSAL = "the previous pod still has its controllers"
OLD, NEW = "game-5d9f7c8b64-x7k2p", "game-5d9f7c8b64-bq9zt"


@pytest.fixture
def home(nodes, client, kubectl, plugin):  # noqa: F811
    """A home whose pods end only when the test says so."""
    kind = {"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral"}
    client.create(PERIPHERALS, {**kind, "metadata": {"name": NAMES["hand"]}, "spec": {}})
    with new_namespace(kubectl.kubeconfig) as name, standin.kubelets(client, name, 3600):
        home = Home(client, kubectl, name, plugin)
        yield home
        home.kubectl("delete", "deployments,statefulsets", "--all")
        home.kubectl("delete", "pods,resourceclaims", "--all", "--force", "--wait=false")
    client.delete(f"{PERIPHERALS}/{NAMES['hand']}")
    client.delete(f"{SLICES}/den")


def report(home, *pods):
    """Do what the operator does: list the pods that have the gamepad."""
    path = f"{PERIPHERALS}/{NAMES['hand']}/status"
    assert home.client.patch(path, {"status": {"pods": pods}}).error is None


def refusal(home, pod, labels, pad="drawer"):
    """Try to allocate a gamepad to a new claim of a pod, as the scheduler would."""
    claims = f"/apis/resource.k8s.io/v1/namespaces/{home.namespace}/resourceclaims"
    owner = {"apiVersion": "v1", "kind": "Pod", "name": pod}
    # The garbage collector would delete a claim whose owner does not exist.
    owners = [{**owner, "uid": pod_uid(home, pod)}]
    metadata = {"generateName": "probe-", "labels": labels, "ownerReferences": owners}
    request = {"name": "pad", "exactly": {"deviceClassName": "bluetooth-input"}}
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": metadata}
    created = home.client.call(
        "POST", claims, claim | {"spec": {"devices": {"requests": [request]}}}
    )
    result = {"request": "pad", "driver": DRIVER, "pool": "den", "device": NAMES[pad]}
    status = {"status": {"allocation": {"devices": {"results": [result]}}}}
    name = created.body["metadata"]["name"]
    return home.client.patch(f"{claims}/{name}/status{DRY_RUN}", status).error


def pod_uid(home, name):
    """Return the UID of a pod that is never scheduled, and create the pod if necessary."""
    spec = {"containers": [{"name": "main", "image": "x"}], "schedulerName": "none"}
    home.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
    return json.loads(home.kubectl("get", "pod", name, "-o=json"))["metadata"]["uid"]


def test_only_a_labelled_claim_waits_and_only_for_a_pod_of_its_own_replica_set(home):
    report(home, f"{home.namespace}/{OLD}", "elsewhere/kodi-5d9f7c8b64-x7k2p")
    assert REFUSAL in wait_until(lambda: refusal(home, NEW, LABELS), "a refusal", seconds=90)
    allowed = {
        "a claim without the label": (NEW, {}),
        "the pod that has the gamepad": (OLD, LABELS),
        "the same gamepad, which is free by then": (NEW, LABELS, "hand"),
        "the next revision": ("game-7c8b645d9f-bq9zt", LABELS),
        "a namesake of another namespace": ("kodi-5d9f7c8b64-bq9zt", LABELS),
    }
    for case, arguments in allowed.items():
        assert refusal(home, *arguments) is None, case


def deleted_pod(home):
    """Let a game play with the gamepad that is on, delete its pod, and return the pod's name."""
    game = workload(containers=[{"name": "main", "image": "x"}])
    game["spec"]["replicas"] = 0
    home.apply(game)
    home.publish(on="hand", off="drawer")
    home.plugin("use", "game")
    home.kubectl("scale", "deployment/game", "--replicas=1")
    home.wait_for("hand")
    (pod,) = (pod["metadata"]["name"] for pod in home.items("pods"))
    report(home, f"{home.namespace}/{pod}")
    wait_until(lambda: refusal(home, pod[:-5] + "probe", LABELS), "a refusal", seconds=90)
    home.kubectl("delete", "pod", pod, "--wait=false")
    wait_until(lambda: REFUSAL in home.kubectl("get", "events"), "the scheduler's attempt")
    assert home.held() == ["hand"]
    return pod


@pytest.mark.parametrize(("kind", "replicas"), [("Deployment", 2), ("StatefulSet", 1)])
def test_the_pods_of_other_workloads_wait_for_nobody(home, kind, replicas):
    game = workload(kind=kind, containers=[{"name": "main", "image": "x"}], schedulerName="none")
    game["spec"]["replicas"] = replicas
    home.apply(game)
    home.publish(on="hand drawer")
    printed = home.plugin("use", f"{kind.lower()}/game", "-o=yaml")
    assert "kind: ResourceClaimTemplate" in printed
    assert "single-replica" not in printed


def test_the_successor_of_a_deleted_pod_gets_the_gamepad_that_is_on(home):
    pod = deleted_pod(home)
    home.kubectl("delete", "pod", pod, "--force")

    def phases():
        return [pod["status"]["phase"] for pod in home.items("pods") if pod["spec"].get("nodeName")]

    wait_until(phases, "the successor", accept=["Running"].__eq__, seconds=90)
    assert home.held() == ["hand"]


def test_a_pod_that_never_ends_holds_its_successor_back_only_for_a_while(home):
    deleted_pod(home)
    home.wait_for("hand", "drawer")
