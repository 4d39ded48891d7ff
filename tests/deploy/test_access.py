"""Who may do what: each row of the table is tried on a real API server.

docs/how-it-works/threat-model.md explains the results. Creating an object that already exists counts as allowed,
because the API server reports that only after it has checked permissions and policies.
"""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator

import pytest

from harness.cluster.client import DRY_RUN, ApiClient, Object
from harness.cluster.controlplane import ControlPlane
from harness.waiting import wait_until
from tools.manifests import SAMPLES

pytestmark = [pytest.mark.api, pytest.mark.quick]

RADIO, PAD = "04-4a-69-66-92-27", "a0-ab-51-33-b7-12"
BOND = f"bluetooth-bond-{PAD}"
FORBIDDEN = "is forbidden: User"
QUOTA = "quota/bluetooth-objects"
LEVEL = "pod-security.kubernetes.io/enforce"
POLICY = "ValidatingAdmissionPolicy"
DRA, BLUETOOTH = "/apis/resource.k8s.io/v1", "/apis/bluetooth.liken.sh/v1alpha1"


def manifest(api_version: str, kind: str, name: str, **fields: object) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def bluetooth(kind: str, name: str, **spec: object) -> Object:
    return manifest("bluetooth.liken.sh/v1alpha1", kind, name, spec=spec)


def claim(device_class: str) -> Object:
    requests = [{"name": "device", "exactly": {"deviceClassName": device_class}}]
    spec = {"devices": {"requests": requests}}
    return manifest("resource.k8s.io/v1", "ResourceClaim", device_class, spec=spec)


def resource_slice(node: str) -> Object:
    pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": "bluetooth.liken.sh", "nodeName": node, "pool": pool}
    return manifest("resource.k8s.io/v1", "ResourceSlice", f"{node}-bluetooth.liken.sh", spec=spec)


# The objects in the cluster: the folder of their API path, and the manifest.
OBJECTS: dict[str, tuple[str, Object]] = {
    "radio": (f"{BLUETOOTH}/adapters", bluetooth("Adapter", RADIO)),
    "controller": (f"{BLUETOOTH}/peripherals", bluetooth("Peripheral", PAD)),
    "own pairing request": (
        f"{BLUETOOTH}/namespaces/play/pairingrequests",
        bluetooth("PairingRequest", "pad", adapter=RADIO),
    ),
    "other pairing request": (
        f"{BLUETOOTH}/namespaces/other/pairingrequests",
        bluetooth("PairingRequest", "pad", adapter=RADIO),
    ),
    "own claim": (f"{DRA}/namespaces/play/resourceclaims", claim("bluetooth-input")),
    "other claim": (f"{DRA}/namespaces/other/resourceclaims", claim("bluetooth-input")),
    "device class": (
        f"{DRA}/deviceclasses",
        manifest("resource.k8s.io/v1", "DeviceClass", "any", spec={}),
    ),
    "bond": (
        "/api/v1/namespaces/bluetooth-system/secrets",
        manifest("v1", "Secret", BOND, type="bluetooth.liken.sh/bond"),
    ),
    "other secret": (
        "/api/v1/namespaces/bluetooth-system/secrets",
        manifest("v1", "Secret", "registry", type="Opaque"),
    ),
    "secret of other namespace": (
        "/api/v1/namespaces/other/secrets",
        manifest("v1", "Secret", BOND, type="bluetooth.liken.sh/bond"),
    ),
    "slice of node here": (f"{DRA}/resourceslices", resource_slice("here")),
    "slice of node there": (f"{DRA}/resourceslices", resource_slice("there")),
}

TENANT = "a user with the permissions of samples/access"
NODE = "the operator's token of the node here"
HOLDER = "the account of a pod that uses the media bus"
ALL = "read list create change delete"

# Who, the verbs, the object, and a part of the error, or None if the verbs are allowed.
ROWS: list[tuple[str, str, str, str | None]] = [
    (TENANT, ALL, "own pairing request", None),
    (TENANT, ALL, "other pairing request", FORBIDDEN),
    (TENANT, "status", "own pairing request", FORBIDDEN),
    (TENANT, "read list", "radio", None),
    (TENANT, "create change delete status", "radio", FORBIDDEN),
    (TENANT, "read list", "controller", None),
    (TENANT, "create change replace delete status", "controller", FORBIDDEN),
    (TENANT, "read list", "device class", None),
    (TENANT, "read list", "slice of node here", None),
    (TENANT, ALL, "own claim", None),
    (TENANT, ALL, "other claim", FORBIDDEN),
    (TENANT, "create change delete", "device class", FORBIDDEN),
    (TENANT, ALL, "bond", FORBIDDEN),
    (TENANT, "create change delete", "slice of node here", FORBIDDEN),
    (NODE, "list create change delete", "bond", None),
    (NODE, "create change delete", "other secret", POLICY),
    (NODE, ALL, "secret of other namespace", FORBIDDEN),
    (NODE, "read list create replace delete", "slice of node here", None),
    (NODE, "create replace delete", "slice of node there", POLICY),
    (NODE, "list create change status", "radio", None),
    (NODE, "list create change status", "controller", None),
    (NODE, "delete", "radio", FORBIDDEN),
    (NODE, "delete", "controller", FORBIDDEN),
    (NODE, "list delete status", "other pairing request", None),
    (NODE, "create change", "other pairing request", FORBIDDEN),
    # A policy limits the status to its own devices: test_workloads.py.
    (NODE, "read list status", "other claim", None),
    (NODE, "create change delete", "other claim", FORBIDDEN),
    (NODE, "create change delete", "device class", FORBIDDEN),
    *((HOLDER, ALL, name, FORBIDDEN) for name in OBJECTS),
]


def prepare(cluster, namespace):
    """Create and label a namespace, as the README of the sample says."""
    cluster.kubectl.apply(manifest("v1", "Namespace", namespace))
    cluster.kubectl("label", "namespace", namespace, f"{LEVEL}=baseline")


@pytest.fixture(scope="module")
def users(
    client: ApiClient, operator: ApiClient, deployed: ControlPlane
) -> Iterator[dict[str, ApiClient]]:
    """A client for each kind of user, in a cluster with all objects of the table."""
    prepare(deployed, "play")
    deployed.kubectl("apply", "-f", str(SAMPLES / "access"))
    deployed.kubectl("create", "namespace", "other")
    for namespace in ("play", "other"):
        deployed.kubectl("wait", "--for=create", "serviceaccount/default", "-n", namespace)
    # The CRDs are seconds old, so the quota would refuse each request. It has a test of its own.
    deployed.kubectl("delete", "-n", "play", QUOTA)
    for folder, body in OBJECTS.values():
        client.create(folder, body)
    tenant = ApiClient(deployed.user_kubeconfig("player", ["players"]))
    yield {TENANT: tenant, NODE: operator, HOLDER: client.as_account("play", "default")}
    for folder, body in OBJECTS.values():
        client.delete(f"{folder}/{body['metadata']['name']}")
    # The namespace play stays, because test_apply.py needs it, and cannot use it while it ends.
    deployed.kubectl("delete", "-n", "play", "roles,rolebindings,quota", "--all")
    for group in ("players", "kids", "crowd"):
        deployed.kubectl("delete", "--ignore-not-found", "-f-", stdin=sample_for(group, "play"))
    deployed.kubectl("delete", "namespace", "other", "--wait=false")


def attempt(user: ApiClient, verb: str, name: str) -> str | None:
    """Try one request without lasting effect, and return the error unless the user may do it."""
    folder, body = OBJECTS[name]
    path = f"{folder}/{body['metadata']['name']}"
    label = {"metadata": {"labels": {"changed": "yes"}}}
    merge = {"Content-Type": "application/merge-patch+json"}
    response = {
        "read": lambda: user.call("GET", path),
        "list": lambda: user.call("GET", folder),
        "create": lambda: user.call("POST", folder + DRY_RUN, body),
        "change": lambda: user.call("PATCH", path + DRY_RUN, label, merge),
        "replace": lambda: user.call("PUT", path + DRY_RUN, body),
        "status": lambda: user.call("PATCH", f"{path}/status{DRY_RUN}", {"status": {}}, merge),
        "delete": lambda: user.call("DELETE", f"{path}?dryRun=All"),
    }[verb]()
    return None if response.body.get("reason") == "AlreadyExists" else response.error


@pytest.mark.parametrize(("who", "verbs", "name", "error"), ROWS)
def test_who_may_do_what(
    users: dict[str, ApiClient], who: str, verbs: str, name: str, error: str | None
) -> None:
    errors = {verb: attempt(users[who], verb, name) for verb in verbs.split()}
    if error is None:
        assert not any(errors.values()), errors
    else:
        assert all(error in str(text) for text in errors.values()), errors


def sample_for(group, namespace):
    """Return the sample for other names, as the command in its README makes it."""
    script = re.search("sed '(.*)'", (SAMPLES / "access/README.md").read_text())[1]
    script = script.replace("kids", group).replace("den", namespace)
    return subprocess.check_output(["sed", script, SAMPLES / "access/access.yaml"], text=True)


@pytest.mark.parametrize(
    ("of_container", "of_pod", "is_allowed"),
    [
        ({}, {}, True),
        ({"securityContext": {"privileged": True}}, {}, False),
        ({}, {"volumes": [{"name": "input", "hostPath": {"path": "/dev/input"}}]}, False),
    ],
)
def test_a_player_can_only_start_a_pod_without_privileges(users, of_container, of_pod, is_allowed):
    spec = {"containers": [{"name": "game", "image": "game", **of_container}], **of_pod}
    pod = manifest("v1", "Pod", "game", spec=spec)
    error = users[TENANT].call("POST", f"/api/v1/namespaces/play/pods{DRY_RUN}", pod).error
    assert error is None if is_allowed else "violates PodSecurity" in str(error)


@pytest.mark.parametrize("namespace", ["play", "second"])
def test_a_second_group_does_not_replace_the_first(users, deployed, namespace):
    prepare(deployed, namespace)
    deployed.kubectl("apply", "-f", "-", stdin=sample_for("kids", namespace))
    deployed.kubectl("delete", "-n", namespace, QUOTA)
    for kind in ("rolebindings", "clusterrolebindings"):
        bindings = deployed.kubectl.get(kind, "-A")["items"]
        names = [subject["name"] for item in bindings for subject in item.get("subjects", ())]
        assert names.count("players") == (2 if kind == "rolebindings" else 1)
        assert "kids" in names


def test_the_sample_needs_a_pod_security_level_and_its_deletion_keeps_the_users_data(
    client, deployed
):
    kubectl, sample = deployed.kubectl, sample_for("guests", "saves")
    kubectl("create", "namespace", "saves")
    kubectl("create", "configmap", "level-9", "-n", "saves")
    kubectl("wait", "--for=create", "serviceaccount/default", "-n", "saves")
    kubectl("apply", "-f-", stdin=sample)
    guest = ApiClient(deployed.user_kubeconfig("guest", ["guests"]))
    container = {"name": "game", "image": "game", "securityContext": {"privileged": True}}
    pod = manifest("v1", "Pod", "game", spec={"containers": [container]})
    path = f"/api/v1/namespaces/saves/pods{DRY_RUN}"
    guest.post_until(lambda error: "Ask an administrator" in str(error), path, pod)
    kubectl(*guest.call("POST", path, pod).error.split("run: kubectl ")[1].split())
    guest.post_until(lambda error: "violates PodSecurity" in str(error), path, pod)

    kubectl("delete", "-f-", stdin=sample)
    guest.post_until(lambda error: FORBIDDEN in str(error), path, pod)
    assert kubectl.get("namespace", "saves")["status"]["phase"] == "Active"
    assert kubectl.get("configmap", "level-9", "-n", "saves")


@pytest.mark.ci
@pytest.mark.timeout(300)
def test_the_sample_limits_the_pairing_requests_of_a_namespace(client, deployed):
    prepare(deployed, "crowded")
    sample = sample_for("crowd", "crowded")

    def counts_requests():
        """The controller of quotas looks for new CRDs every 30 seconds."""
        deployed.kubectl("delete", "-n", "crowded", "--ignore-not-found", QUOTA)
        deployed.kubectl("apply", "-f", "-", stdin=sample)
        deployed.kubectl("wait", "--for=jsonpath={.status.used}", "-n", "crowded", QUOTA)
        return "pairingrequests" in str(
            deployed.kubectl.get("-n", "crowded", QUOTA)["status"]["used"]
        )

    wait_until(counts_requests, seconds=120, interval=2)
    folder = f"{BLUETOOTH}/namespaces/crowded/pairingrequests"
    requests = (bluetooth("PairingRequest", f"pad-{n}", adapter=RADIO) for n in range(101))
    *accepted, refused = (client.call("POST", folder, body).error for body in requests)
    client.call("DELETE", folder)
    deployed.kubectl("delete", "namespace", "crowded", "--wait=false")
    assert not any(accepted)
    assert "exceeded quota" in refused


def test_the_operator_cannot_create_a_token_that_never_expires(operator: ApiClient) -> None:
    annotations = {"kubernetes.io/service-account.name": "bluetooth-operator"}
    secret = manifest("v1", "Secret", f"{BOND}-2", type="kubernetes.io/service-account-token")
    secret["metadata"]["annotations"] = annotations
    response = operator.call("POST", OBJECTS["bond"][0] + DRY_RUN, secret)
    assert "only write Secrets of the type bluetooth.liken.sh/bond" in str(response.error)


@pytest.mark.parametrize("is_alternative", [False, True])
def test_only_the_operators_namespace_can_claim_a_radio(client, users, is_alternative):
    body = claim("bluetooth-adapter")
    if is_alternative:
        options = [{"name": name, "deviceClassName": name} for name in ("any", "bluetooth-adapter")]
        body["spec"]["devices"]["requests"] = [{"name": "device", "firstAvailable": options}]
    refused = users[TENANT].call("POST", f"{DRA}/namespaces/play/resourceclaims{DRY_RUN}", body)
    assert "only the Bluetooth operator can use the class" in str(refused.error)
    path = f"{DRA}/namespaces/bluetooth-system/resourceclaims{DRY_RUN}"
    assert client.call("POST", path, body).error is None


def test_likens_go_operator_can_claim_a_radio(client, deployed):
    kubectl, name = deployed.kubectl, "go-operator"
    kubectl("create", "namespace", name)
    rule = ("--verb=update", "--resource=adapters.bluetooth.liken.sh/status")
    kubectl("create", "clusterrole", name, *rule)
    account = f"--serviceaccount={name}:bluetooth-operator"
    kubectl("create", "clusterrolebinding", name, f"--clusterrole={name}", account)
    path = f"{DRA}/namespaces/{name}/resourceclaims{DRY_RUN}"
    client.post_until(lambda error: error is None, path, claim("bluetooth-adapter"))
    kubectl("delete", "clusterrolebinding,clusterrole,namespace", name, "--wait=false")
