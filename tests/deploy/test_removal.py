"""Which requests the policies of deploy/crds/removal.yaml refuse. Each request is a dry run."""

import re

import pytest

from harness.cluster.client import DRY_RUN
from harness.pages import section
from harness.waiting import wait_until

pytestmark = [pytest.mark.api, pytest.mark.quick, pytest.mark.timeout(300)]

LABEL = "bluetooth.liken.sh/radio"
PERIPHERALS = "/apis/bluetooth.liken.sh/v1alpha1/peripherals"
PAD = "a0-ab-51-33-b7-77"
OURS = "namespaces/bluetooth-system"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
KINDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
NAMESPACE = f"/api/v1/{OURS}"
INSTALLATION = [
    f"/apis/apps/v1/{OURS}/daemonsets/uinputrelay",
    f"/apis/apps/v1/{OURS}/daemonsets/bluetooth-operator",
    f"/api/v1/{OURS}/serviceaccounts/bluetooth-operator",
    f"/api/v1/{OURS}/serviceaccounts/uinputrelay",
    f"{RBAC}/{OURS}/roles/bluetooth-operator",
    f"{RBAC}/{OURS}/rolebindings/bluetooth-operator",
    f"{RBAC}/clusterroles/bluetooth.liken.sh",
    f"{RBAC}/clusterrolebindings/bluetooth.liken.sh",
    f"{KINDS}/adapters.bluetooth.liken.sh",
    f"{KINDS}/pairingrequests.bluetooth.liken.sh",
    f"{KINDS}/peripherals.bluetooth.liken.sh",
]
IN_USE = {"node": "sofa", "operatorNamespace": "bluetooth-system", "claims": ["default/game"]}


def refusal(client, path):
    return client.call("DELETE", path + DRY_RUN).error


def relabel(client, node, labels):
    return client.patch(f"/api/v1/nodes/{node}{DRY_RUN}", {"metadata": {"labels": labels}}).error


def unlabel(client):
    return relabel(client, "sofa", {LABEL: None})


def report(client, **status):
    assert client.patch(f"{PERIPHERALS}/{PAD}/status", {"status": status}).error is None


@pytest.fixture(scope="module")
def objects(client):
    """Two nodes with a radio, one without, another namespace and a paired pad."""
    paths = []

    def create(folder, name, labels=None, **fields):
        client.create(folder, {"metadata": {"name": name, "labels": labels}, **fields})
        paths.append(f"{folder}/{name}")

    create("/api/v1/nodes", "sofa", {LABEL: "true"})
    create("/api/v1/nodes", "attic", {LABEL: "true"})
    create("/api/v1/nodes", "rack")
    create("/api/v1/namespaces", "neighbour")
    create(PERIPHERALS, PAD, apiVersion="bluetooth.liken.sh/v1alpha1", kind="Peripheral", spec={})
    yield
    for path in reversed(paths):
        client.delete(path)


@pytest.fixture(autouse=True)
def in_use(client, objects):
    """A pod on the node sofa has the pad. The policies find a new CRD within 30 seconds."""
    report(client, **IN_USE)
    wait_until(lambda: unlabel(client) and refusal(client, NAMESPACE), "refusals", seconds=90)


@pytest.mark.parametrize("path", INSTALLATION)
def test_the_installation_can_be_deleted_while_a_pod_has_a_controller(client, path):
    assert refusal(client, path) is None


@pytest.mark.parametrize("path", ["/api/v1/namespaces/neighbour", "/api/v1/nodes/sofa"])
def test_another_namespace_and_a_node_that_is_gone_can_be_deleted(client, path):
    assert refusal(client, path) is None


@pytest.mark.parametrize("value", [None, "false"])
def test_only_the_node_of_the_pod_has_to_keep_its_label(client, value):
    said = relabel(client, "sofa", {LABEL: value})
    assert f"claim default/game still has the controller {PAD}" in said
    assert relabel(client, "sofa", {"room": "living"}) is None
    assert relabel(client, "attic", {LABEL: value}) is None


def test_the_command_of_the_refusal_frees_the_label_without_an_operator(client, deployed):
    deployed.kubectl.shell(unlabel(client).partition("first run: ")[2])
    wait_until(lambda: unlabel(client) is None, "no refusal")


def test_the_namespace_stays_while_a_device_is_paired(client):
    report(client, claims=None)
    wait_until(lambda: unlabel(client) is None, "the end of the claim")
    heading, page = re.search(r'follow "(.+)" in (\S+)', refusal(client, NAMESPACE)).groups()
    assert "kubectl delete namespace bluetooth-system" in section(page, heading)


def test_after_a_move_only_the_new_namespace_is_protected(client):
    report(client, operatorNamespace="neighbour")
    wait_until(lambda: refusal(client, "/api/v1/namespaces/neighbour"), "a refusal")
    assert refusal(client, NAMESPACE) is None


def test_the_status_of_an_earlier_operator_refuses_nothing(client):
    report(client, operatorNamespace=None)
    wait_until(lambda: unlabel(client) is None, "no refusal")
    assert refusal(client, NAMESPACE) is None


def test_the_policy_is_not_evaluated_for_the_ordinary_updates_of_nodes(client, deployed):
    """An evaluation that admits a request has no metric, so a copy refuses all that it sees."""
    name = "uninstall.bluetooth.liken.sh"
    policy = deployed.kubectl.get("validatingadmissionpolicy", name)
    policy["metadata"] = {"name": "copy"}
    policy["spec"] |= {"matchConditions": [], "validations": [{"expression": "false"}]}
    bindings = deployed.kubectl.get("validatingadmissionpolicybindings")["items"]
    copies = [
        binding | {"metadata": {"name": f"copy-{number}"}}
        for number, binding in enumerate(bindings)
        if binding["spec"]["policyName"] == name
    ]
    for binding in copies:
        binding["spec"]["policyName"] = "copy"
    created = deployed.kubectl.apply(policy, *copies)
    try:
        wait_until(lambda: relabel(client, "attic", {"room": "top"}), "an evaluation")
        assert relabel(client, "rack", {"room": "cellar"}) is None
        heartbeat = {"status": {"phase": "Running"}}
        assert client.patch(f"/api/v1/nodes/sofa/status{DRY_RUN}", heartbeat).error is None
    finally:
        deployed.kubectl("delete", *re.findall(r"^\S+", created, re.MULTILINE))
        wait_until(lambda: relabel(client, "attic", {"room": "top"}) is None, "the copy's end")
