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
NAME = "reservations.bluetooth.liken.sh"
CLASSES = "/apis/resource.k8s.io/v1/deviceclasses"
CLAIMS = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
OURS = 'device.driver == "bluetooth.liken.sh"'
ADDED = 'device.attributes["bluetooth.liken.sh"].?reservedFor.orValue("default") == "default"'
POD = {"apiVersion": "v1", "kind": "Pod", "name": "reader", "uid": "1"}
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


def admitted(client, manifest, owners=(POD,)):
    manifest["metadata"] = {"name": "probe", "ownerReferences": owners}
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
        deployed.kubectl("delete", "resourceclaimtemplates", "--all", "-n", "default")


def create_pod(client, **source):
    claims = [{"name": "keys", **source}]
    spec = {"containers": [{"name": "reader", "image": "reader"}], "resourceClaims": claims}
    client.create("/api/v1/namespaces/default/pods", body("Pod", "reader", spec))


def start_pod(scheduling, *requests):
    """Create a pod with a claim from a template, and return the name of that claim."""
    template = body("ResourceClaimTemplate", "keys", {"spec": claim(*requests)["spec"]})
    scheduling.kubectl.apply(template)
    create_pod(scheduling.client, resourceClaimTemplateName="keys")
    (created,) = wait_until(lambda: scheduling.client.get(CLAIMS)["items"], "the pod's claim")
    return created["metadata"]["name"]


def reserved(namespace):
    keyboard = remote()
    keyboard["attributes"]["reservedFor"] = {"string": namespace}
    return keyboard


def test_a_pod_waits_until_the_device_is_handed_over_to_its_namespace(scheduling):
    scheduling.publish(reserved("desk"))
    name = start_pod(scheduling, option())
    assert not scheduling.is_scheduled("reader")
    scheduling.publish(reserved("default"))
    scheduling.wait_until_scheduled("reader")
    assert scheduling.devices(name) == [REMOTE]


def test_a_pod_gets_the_next_device_and_those_of_other_drivers(scheduling):
    scheduling.publish(reserved("desk"), pad())
    scheduling.publish(device("card"), driver="gpu.example.com")
    name = start_pod(scheduling, [option()], option("pad-or-gpu"))
    scheduling.wait_until_scheduled("reader")
    assert scheduling.devices(name) == [PAD, "card"]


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


@pytest.mark.parametrize(
    "owners", [(), (POD | {"kind": "ConfigMap"},), (POD | {"apiVersion": "a.b/v1"},)]
)
def test_a_claim_that_no_pod_owns_stays_as_it_is(scheduling, client, owners):
    assert admitted(client, claim(option()), owners) == [[]]


def apply(scheduling, flags, name, version):
    manifest = claim(option(), [option("gpu"), option(), option("pad-or-gpu")], name=name)
    manifest["metadata"]["labels"] = {"version": version}
    scheduling.kubectl("apply", *flags, "-n", "default", "-f=-", stdin=json.dumps(manifest))
    return selectors(scheduling.client.get(f"{CLAIMS}/{name}"))


each_way_to_apply = pytest.mark.parametrize(
    "flags", [(), ("--server-side",)], ids=["client", "server"]
)


@each_way_to_apply
def test_a_written_claim_can_be_applied_with_and_without_the_policy(scheduling, client, flags):
    assert (
        apply(scheduling, flags, "keys", "1") == apply(scheduling, flags, "keys", "2") == [[]] * 4
    )
    set_policy(client, scheduling.kubectl, is_on=False)
    assert apply(scheduling, flags, "keys", "3") == [[]] * 4


@each_way_to_apply
def test_a_written_claim_that_an_earlier_policy_has_changed_can_be_applied(
    scheduling, client, flags
):
    def wait_for_written_claims(expected):
        wait_until(lambda: admitted(client, claim(option()), ()) == [expected], "the policy")

    # Without its condition about the owner, the policy changes each new claim, as in release 0.7.0.
    patch = (
        '--patch=[{"op": "replace", "path": "/spec/matchConditions/0/expression", "value": "true"}]'
    )
    scheduling.kubectl("patch", "mutatingadmissionpolicy", NAME, "--type=json", patch)
    wait_for_written_claims([ADDED])
    stored = apply(scheduling, flags, "keys", "1")
    scheduling.kubectl(*APPLY, "--force-conflicts", "-f", POLICY)
    wait_for_written_claims([])
    assert apply(scheduling, flags, "keys", "2") == stored == [[ADDED], [], [ADDED], [ADDED]]


@pytest.mark.parametrize("own", [(), (ADDED,)], ids=["without the selector", "with it"])
def test_a_claim_with_spaces_in_its_parameters_is_scheduled_and_deleted(scheduling, client, own):
    """Ansible sends such JSON, and the server stores parameters byte for byte."""
    manifest = claim(option("bluetooth-input", *own))
    opaque = {"driver": "bluetooth.liken.sh", "parameters": {"inputs": ["joystick"]}}
    manifest["spec"]["devices"]["config"] = [{"opaque": opaque}]
    set_policy(client, scheduling.kubectl, is_on=False)
    scheduling.kubectl("create", f"--raw={CLAIMS}", "-f=-", stdin=json.dumps(manifest))
    set_policy(client, scheduling.kubectl, is_on=True)
    scheduling.publish(pad())
    create_pod(client, resourceClaimName="keys")
    scheduling.wait_until_scheduled("reader")
    scheduling.kubectl("delete", "pod", "reader", "-n", "default", *nodes.FORCE)
    scheduling.kubectl("delete", "resourceclaim", "keys", "-n", "default", "--timeout=60s")


def test_the_policy_sees_new_classes_after_it_was_deleted_and_created_again(scheduling, client):
    """The parameters of a policy can go stale then (kubernetes #130887); see policy.yaml."""
    for is_on in (False, True):
        set_policy(client, scheduling.kubectl, is_on=is_on)
    add_class(client, "later", OURS)
    try:
        wait_until(lambda: admitted(client, claim(option("later"))) == [[ADDED]], "the new class")
    finally:
        client.delete(f"{CLASSES}/later")
