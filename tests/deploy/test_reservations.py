"""The policy that keeps other namespaces from occupying a reserved device, with the real scheduler."""

import json

import pytest

from harness.cluster import scheduling as nodes
from harness.cluster.client import DRY_RUN
from harness.cluster.scheduling import PAD, REMOTE, Scheduling, device, pad, remote
from harness.waiting import wait_until
from tools.manifests import DEPLOY, SAMPLES

from .conftest import APPLY

pytestmark = [
    pytest.mark.api,
    pytest.mark.quick,
    pytest.mark.newer_kubernetes("MutatingAdmissionPolicy"),
]

POLICY = str(DEPLOY / "reservations/policy.yaml")
CLASSES = "/apis/resource.k8s.io/v1/deviceclasses"
CLAIMS = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
OURS = 'device.driver == "bluetooth.liken.sh"'
ADDED = 'device.attributes["bluetooth.liken.sh"].?reservedFor.orValue("default") == "default"'
SELECTORS = {
    "gpu": 'device.driver == "gpu.example.com"',
    "pad-or-gpu": f'{OURS} || device.driver == "gpu.example.com"',
}


def body(kind, name, spec):
    version = "v1" if kind == "Pod" else "resource.k8s.io/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def option(device_class="bluetooth-input", *expressions):
    selectors = [{"cel": {"expression": expression}} for expression in expressions]
    return {"deviceClassName": device_class} | ({"selectors": selectors} if selectors else {})


def claim(*requests, name="keys"):
    """A list stands for a request with alternatives."""

    def request(options):
        if isinstance(options, dict):
            return {"exactly": options}
        return {"firstAvailable": [{"name": f"o{n}"} | each for n, each in enumerate(options)]}

    named = [{"name": f"r{n}"} | request(options) for n, options in enumerate(requests)]
    return body("ResourceClaim", name, {"devices": {"requests": named}})


def selectors(stored):
    requests = stored["spec"]["devices"].get("requests") or ()
    options = (each for it in requests for each in it.get("firstAvailable") or [it["exactly"]])
    return [[it["cel"]["expression"] for it in each.get("selectors", ())] for each in options]


def admitted(client, manifest):
    response = client.call("POST", CLAIMS + DRY_RUN, manifest)
    assert response.error is None, response.error
    return selectors(response.body)


def add_class(client, name, expression):
    spec = {"selectors": [{"cel": {"expression": expression}}]}
    client.create(CLASSES, body("DeviceClass", name, spec))


def set_policy(client, kubectl, *, is_on):
    kubectl(*(APPLY if is_on else ("delete", "--ignore-not-found")), "-f", POLICY)
    expected = [[ADDED] if is_on else []]
    wait_until(lambda: admitted(client, claim(option())) == expected, "the policy's change")


@pytest.fixture(scope="module")
def classes(client, deployed):
    deployed.kubectl("apply", "-f", str(SAMPLES / "bluetooth-input"))
    for name, expression in SELECTORS.items():
        add_class(client, name, expression)
    yield
    set_policy(client, deployed.kubectl, is_on=False)
    deployed.kubectl("delete", "deviceclass", "bluetooth-input", *SELECTORS)


@pytest.fixture
def scheduling(classes, client, deployed):
    set_policy(client, deployed.kubectl, is_on=True)
    with nodes.node(client):
        test = Scheduling(deployed, client)
        yield test
        test.clear()


def start_pod(scheduling, *requests):
    scheduling.client.create(CLAIMS, claim(*requests))
    claims = [{"name": "keys", "resourceClaimName": "keys"}]
    spec = {"containers": [{"name": "reader", "image": "reader"}], "resourceClaims": claims}
    scheduling.client.create("/api/v1/namespaces/default/pods", body("Pod", "reader", spec))


def reserved(namespace):
    keyboard = remote()
    keyboard["attributes"]["reservedFor"] = {"string": namespace}
    return keyboard


def test_a_pod_waits_until_the_device_is_handed_over_to_its_namespace(scheduling):
    scheduling.publish(reserved("desk"))
    start_pod(scheduling, option())
    assert not scheduling.is_scheduled("reader")
    scheduling.publish(reserved("default"))
    scheduling.wait_until_scheduled("reader")
    assert scheduling.devices("keys") == [REMOTE]


def test_a_pod_gets_the_next_device_and_those_of_other_drivers(scheduling):
    scheduling.publish(reserved("desk"), pad())
    scheduling.publish(device("card"), driver="gpu.example.com")
    start_pod(scheduling, [option()], option("pad-or-gpu"))
    scheduling.wait_until_scheduled("reader")
    assert scheduling.devices("keys") == [PAD, "card"]


def test_only_the_requests_for_classes_of_this_driver_get_the_selector(scheduling, client):
    requests = (
        option("gpu"),
        option("bluetooth-input", "true"),
        [option("gpu", "true"), option(), option("pad-or-gpu")],
        option("missing"),
        option("bluetooth-input", ADDED),
    )
    expected = [[], ["true", ADDED], ["true"], [ADDED], [ADDED], [], [ADDED]]
    assert admitted(client, claim(*requests)) == expected
    assert admitted(client, claim(option("gpu", *["true"] * 32))) == [["true"] * 32]
    assert admitted(client, claim()) == []


def test_the_largest_claim_does_not_escape_through_the_cost_limit(scheduling, client):
    largest = claim(*[[option("bluetooth-input", *["true"] * 31)] * 8] * 32)
    assert [found[-1] for found in admitted(client, largest)] == [ADDED] * 256


@pytest.mark.parametrize("flags", [(), ("--server-side",)], ids=["client", "server"])
def test_a_claim_can_be_applied_again_whether_or_not_it_is_older(scheduling, flags, tmp_path):
    def apply(name, version):
        manifest = claim(option(), [option("gpu"), option()], name=name)
        manifest["metadata"]["labels"] = {"version": version}
        (tmp_path / "claim.json").write_text(json.dumps(manifest))
        scheduling.kubectl("apply", *flags, "-n", "default", "-f", str(tmp_path / "claim.json"))
        return selectors(scheduling.client.get(f"{CLAIMS}/{name}"))

    set_policy(scheduling.client, scheduling.kubectl, is_on=False)
    apply("older", "1")
    set_policy(scheduling.client, scheduling.kubectl, is_on=True)
    assert apply("older", "2") == [[], [], []]
    assert apply("newer", "1") == apply("newer", "2") == [[ADDED], [], [ADDED]]


def test_the_policy_sees_new_classes_after_it_was_deleted_and_created_again(scheduling, client):
    """The parameters of a policy can go stale then (kubernetes #130887)."""
    for is_on in (False, True):
        set_policy(client, scheduling.kubectl, is_on=is_on)
    add_class(client, "later", OURS)
    try:
        wait_until(lambda: admitted(client, claim(option("later"))) == [[ADDED]], "the new class")
    finally:
        client.delete(f"{CLASSES}/later")
