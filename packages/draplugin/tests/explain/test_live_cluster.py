"""explain reads the DeviceTaintRules of a real cluster, and agrees with its scheduler.

Run it with `--kubernetes=1.34` too: only that release has rules with classes and CEL selectors.
"""

import json
from contextlib import contextmanager

import pytest
from draplugin._cli import main
from draplugin.testing._apiserver import LocalApiServer

from harness.cluster import controlplane
from harness.cluster.kubectl import Kubectl
from harness.cluster.plugin import binaries
from harness.waiting import wait_until

from .test_command import write
from .test_explain import ATTRIBUTES, CLASS, DRIVER, claim, device, selector, slice_of, taint_rule
from .test_placement import node, pod

pytestmark = pytest.mark.api
GROUP = "resource.k8s.io"
NAMESPACE = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "play"}}
ACCOUNT = {
    "apiVersion": "v1",
    "kind": "ServiceAccount",
    "metadata": {"name": "player", "namespace": "play"},
}
NODE = {**node(), "status": {"capacity": {"pods": "9", "cpu": "1"}}}
SLICE = slice_of("n1", device("a"))
TAINTED = "add a toleration for from-rule:NoSchedule"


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
        runtime_config={f"{GROUP}/{version_of_rules(release)}": True},
    ) as started:
        started.kubectl.apply(NAMESPACE, ACCOUNT, NODE, CLASS, SLICE)
        yield started


def version_of_rules(release):
    return "v1" if release >= (1, 37) else "v1beta2" if release == (1, 36) else "v1alpha3"


def rule_for(release, device_selector):
    rule = {**taint_rule("NoSchedule"), "apiVersion": f"{GROUP}/{version_of_rules(release)}"}
    rule["spec"]["deviceSelector"] = device_selector
    return rule


def player(cpu="0"):
    resources = {"claims": [{"name": "x"}], "requests": {"cpu": cpu}}
    return pod(
        containers=[{"name": "a", "image": "a", "resources": resources}],
        tolerations=[{"operator": "Exists"}],
        serviceAccountName="player",
    )


@contextmanager
def created(kubectl, *objects):
    kubectl.apply(*objects)
    try:
        yield
    finally:
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects[::-1]})
        kubectl("delete", "--force", "-f-", stdin=text)


def wait_for_scheduler(kubectl, is_placed):
    path = '-o=jsonpath={.status.conditions[?(@.type=="PodScheduled")].status}'
    wait_until(lambda: kubectl("get", "pod", "p", "-n", "play", path) == str(is_placed))


@pytest.fixture
def explained(capsys):
    def run(kubeconfig, *arguments):
        status = main(["explain", "--json", "-n", "play", f"--kubeconfig={kubeconfig}", *arguments])
        return status, json.loads(capsys.readouterr().out)

    return run


def test_a_pod_that_lacks_cpu_is_not_a_success(cluster, explained):
    with created(cluster.kubectl, claim(), player(cpu="2")):
        wait_for_scheduler(cluster.kubectl, is_placed=False)
        status, answer = explained(cluster.kubeconfig, "pod", "p")
    assert (status, answer["verdict"]) == (1, "waiting")
    assert "Insufficient cpu" in answer["change"]


# A rule's selector, and whether it selects the device.
RULES = {
    "driver": ({"driver": DRIVER}, True),
    "other device": ({"driver": DRIVER, "device": "b"}, False),
    "no selector": (None, "before 1.37"),
    "class": ({"deviceClassName": "gpu"}, True),
    "missing class": ({"deviceClassName": "missing"}, False),
    "true expression": (selector(f"{ATTRIBUTES}.model == 'a'"), True),
    "failing expression": (selector(f"{ATTRIBUTES}.missing"), False),
}


@pytest.mark.parametrize(("device_selector", "selects"), RULES.values(), ids=RULES)
def test_a_rule_has_the_same_effect_as_in_the_scheduler(
    device_selector, selects, cluster, release, explained, tmp_path
):
    if release > (1, 34) and {"deviceClassName", "selectors"} & set(device_selector or ()):
        pytest.skip("Kubernetes 1.35 has removed this field")
    is_tainted = release < (1, 37) if selects == "before 1.37" else selects
    with created(cluster.kubectl, rule_for(release, device_selector)):
        status, answer = explained(cluster.kubeconfig, "-f", write(tmp_path / "f", claim()))
        assert (status, TAINTED in answer["change"]) == (int(is_tainted), is_tainted)
        with created(cluster.kubectl, claim(), player()):
            wait_for_scheduler(cluster.kubectl, is_placed=not is_tainted)
            status, answer = explained(cluster.kubeconfig, "pod", "p")
        assert (status, TAINTED in answer["change"]) == (int(is_tainted), is_tainted)


@pytest.mark.newer_kubernetes("devices that several claims share")
@pytest.mark.parametrize(
    ("published", "requested", "since"),
    [
        ("vfs", ["vfs"], 36),
        ("vfs", [f"{DRIVER}/vfs"], 38),
        (f"{DRIVER}/vfs", ["vfs"], 38),
        ("other.example.com/vfs", ["vfs"], 99),
        ("vfs", ["vfs", f"{DRIVER}/vfs"], 99),
    ],
)
def test_a_capacity_is_found_by_the_names_that_the_scheduler_accepts(
    published, requested, since, cluster, release, explained, tmp_path
):
    shared = device("b") | {
        "allowMultipleAllocations": True,
        "capacity": {published: {"value": "9"}},
    }
    asking = claim()
    (request,) = asking["spec"]["devices"]["requests"]
    request["exactly"]["capacity"] = {"requests": dict.fromkeys(requested, "1")}
    other = slice_of("n1", shared)
    other["metadata"]["name"] = other["spec"]["pool"]["name"] = "shared"
    is_possible = release[1] >= since
    with created(cluster.kubectl, other):
        _, answer = explained(cluster.kubeconfig, "-f", write(tmp_path / "f", asking))
        assert (answer["verdict"] == "possible") is is_possible
        with created(cluster.kubectl, asking, player()):
            wait_for_scheduler(cluster.kubectl, is_placed=is_possible)


def test_a_user_who_may_not_list_the_rules_is_told_so(cluster, explained, tmp_path):
    resources = "deviceclasses,resourceslices,resourceclaims,resourceclaimtemplates,pods,nodes"
    cluster.kubectl("create", "clusterrole", "reader", "--verb=list", f"--resource={resources}")
    cluster.kubectl("create", "clusterrolebinding", "reader", "--clusterrole=reader", "--user=ann")
    wait_until(lambda: "pods" in cluster.kubectl("auth", "can-i", "--list", "--as=ann"))
    _, answer = explained(cluster.user_kubeconfig("ann"), "-f", write(tmp_path / "f", claim()))
    (note,) = answer["notes"]
    assert "may be incomplete, because you may not list DeviceTaintRules" in note


@pytest.mark.newer_kubernetes("emulating the releases 1.35 and 1.36")
@pytest.mark.parametrize("emulated", [(1, 35), (1, 36)], ids=["v1alpha3", "v1beta2"])
def test_rules_are_found_in_an_older_version_than_claims(
    emulated, pytestconfig, explained, tmp_path
):
    flags = [
        "--emulated-version={}.{}".format(*emulated),
        "--feature-gates=DRADeviceTaints=true,DRADeviceTaintRules=true",
        f"--runtime-config={GROUP}/{version_of_rules(emulated)}=true",
    ]
    with LocalApiServer(binaries(pytestconfig), flags) as server:
        kubectl = Kubectl(binaries(pytestconfig) / "kubectl", server.kubeconfig)
        kubectl.apply(CLASS, SLICE, rule_for(emulated, {"driver": DRIVER}))
        status, answer = explained(server.kubeconfig, "-f", write(tmp_path / "f", claim()))
    assert (status, TAINTED in answer["change"]) == (1, True)
