"""The permissions of the service accounts of the operator and the relay."""

from __future__ import annotations

import re

import pytest

from harness.cluster.client import ApiClient
from harness.cluster.controlplane import ControlPlane
from harness.cluster.kubectl import KubectlError

pytestmark = [pytest.mark.api, pytest.mark.quick]

OPERATOR = "system:serviceaccount:bluetooth-system:bluetooth-operator"
RELAY = "system:serviceaccount:bluetooth-system:uinputrelay"
DEFAULT = "system:serviceaccount:bluetooth-system:default"
SYSTEM, ALL = "bluetooth-system", ""
DRA, BLUETOOTH = "resource.k8s.io", "bluetooth.liken.sh"
RBAC, ADMISSION = "rbac.authorization.k8s.io", "admissionregistration.k8s.io"
EXTENSIONS = "apiextensions.k8s.io"
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"

# Verbs, API group, resource with its subresource, object name or *, and namespace or ALL.
Permission = tuple[str, str, str, str, str]

ALLOWED: list[Permission] = [
    ("get list watch create update delete", DRA, "resourceslices", "*", ALL),
    ("get list watch", DRA, "resourceclaims", "*", ALL),
    ("patch", DRA, "resourceclaims/status", "*", ALL),
    ("associated-node:patch", DRA, "resourceclaims/driver", "bluetooth.liken.sh", ALL),
    ("get list watch", DRA, "deviceclasses", "*", ALL),
    ("list watch", DRA, "devicetaintrules", "*", ALL),
    ("get", "", "nodes", "*", ALL),
    ("get list watch create patch", BLUETOOTH, "adapters", "*", ALL),
    ("get list watch create patch", BLUETOOTH, "peripherals", "*", ALL),
    ("get list watch delete", BLUETOOTH, "pairingrequests", "*", ALL),
    ("patch", BLUETOOTH, "adapters/status", "*", ALL),
    ("patch", BLUETOOTH, "peripherals/status", "*", ALL),
    ("patch", BLUETOOTH, "pairingrequests/status", "*", ALL),
    ("get list watch create patch delete", "", "secrets", "*", SYSTEM),
    ("get list create patch", "coordination.k8s.io", "leases", "*", SYSTEM),
    ("get create patch", "events.k8s.io", "events", "*", ALL),
    ("get", EXTENSIONS, "customresourcedefinitions", "adapters.bluetooth.liken.sh", ALL),
    ("get", EXTENSIONS, "customresourcedefinitions", "pairingrequests.bluetooth.liken.sh", ALL),
    ("get", EXTENSIONS, "customresourcedefinitions", "peripherals.bluetooth.liken.sh", ALL),
    ("get", "", "namespaces", SYSTEM, SYSTEM),
]
DENIED: list[Permission] = [
    ("deletecollection", DRA, "resourceslices", "*", ALL),
    ("create update patch delete", DRA, "resourceclaims", "*", "default"),
    (
        "associated-node:update arbitrary-node:patch",
        DRA,
        "resourceclaims/driver",
        "bluetooth.liken.sh",
        ALL,
    ),
    ("update", DRA, "resourceclaims/status", "*", "default"),
    ("update patch", DRA, "resourceclaims/binding", "*", "default"),
    ("create update patch delete", DRA, "deviceclasses", "*", ALL),
    ("get list create", DRA, "resourceclaimtemplates", "*", "default"),
    ("create update", DRA, "devicetaintrules", "*", ALL),
    ("list watch update patch delete", "", "nodes", "*", ALL),
    ("delete deletecollection", BLUETOOTH, "adapters", "*", ALL),
    ("delete deletecollection", BLUETOOTH, "peripherals", "*", ALL),
    ("create update patch deletecollection", BLUETOOTH, "pairingrequests", "*", "default"),
    ("get list watch create update patch delete", "", "secrets", "*", "default"),
    ("get list watch", "", "secrets", "*", "kube-system"),
    ("get list watch", "", "secrets", "*", ALL),
    ("deletecollection", "", "secrets", "*", SYSTEM),
    ("get list watch", "", "configmaps", "*", SYSTEM),
    ("get list create delete", "", "pods", "*", SYSTEM),
    ("create", "", "pods/exec", "*", SYSTEM),
    ("create", "", "pods/eviction", "*", "default"),
    ("watch update delete", "coordination.k8s.io", "leases", "*", SYSTEM),
    ("list create patch", "coordination.k8s.io", "leases", "*", "kube-system"),
    ("create", "", "serviceaccounts/token", "*", SYSTEM),
    ("impersonate", "", "users", "*", ALL),
    ("create escalate bind", RBAC, "clusterroles", "*", ALL),
    ("create update", "apps", "daemonsets", "*", SYSTEM),
    ("update delete", ADMISSION, "validatingadmissionpolicies", "*", ALL),
    ("get update delete", EXTENSIONS, "customresourcedefinitions", "*", ALL),
    ("get", "", "namespaces", "default", "default"),
    ("list delete", "events.k8s.io", "events", "*", "default"),
]


def is_allowed(client: ApiClient, user: str, verb: str, permission: Permission) -> bool:
    """Ask the API server whether a user has a permission, as `kubectl auth can-i --as` does."""
    _, group, resource, name, namespace = permission
    resource, _, subresource = resource.partition("/")
    attributes = {
        "verb": verb,
        "group": group,
        "resource": resource,
        "subresource": subresource,
        "name": "" if name == "*" else name,
        "namespace": namespace,
    }
    review = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": attributes},
    }
    response = client.call("POST", REVIEWS, review, {"Impersonate-User": user})
    assert response.error is None
    return bool(response.body["status"]["allowed"])


def allowed_verbs(client: ApiClient, user: str, permission: Permission) -> list[str]:
    return [verb for verb in permission[0].split() if is_allowed(client, user, verb, permission)]


def _id(permission: Permission) -> str:
    verbs, _, resource, name, namespace = permission
    return f"{verbs} {resource} {name} in {namespace or 'every namespace'}"


@pytest.mark.parametrize("permission", ALLOWED, ids=_id)
def test_the_operator_has_the_permission(client: ApiClient, permission: Permission) -> None:
    assert allowed_verbs(client, OPERATOR, permission) == permission[0].split()


@pytest.mark.parametrize("permission", DENIED, ids=_id)
def test_the_operator_does_not_have_the_permission(
    client: ApiClient, permission: Permission
) -> None:
    assert allowed_verbs(client, OPERATOR, permission) == []


@pytest.mark.parametrize("permission", ALLOWED, ids=_id)
def test_the_relay_has_none_of_the_permissions_of_the_operator(
    client: ApiClient, permission: Permission
) -> None:
    assert allowed_verbs(client, RELAY, permission) == []


def permissions(cluster: ControlPlane, user: str, namespace: str) -> dict[str, str]:
    """Return the table of `kubectl auth can-i --list`: resource -> rest of the line."""
    text = cluster.kubectl("auth", "can-i", "--list", f"--as={user}", "-n", namespace)
    lines = [re.split(r"\s{2,}", line.strip(), maxsplit=1) for line in text.splitlines()[1:]]
    return {first: rest[0] if rest else "" for first, *rest in lines}


def test_the_operator_has_only_the_permissions_in_the_table(deployed: ControlPlane) -> None:
    common = permissions(deployed, DEFAULT, SYSTEM)
    resources = set(permissions(deployed, OPERATOR, SYSTEM)) - set(common)
    assert resources == {_kubectl_name(group, resource) for _, group, resource, _, _ in ALLOWED}


def _kubectl_name(group: str, resource: str) -> str:
    """Return a resource as kubectl prints it, with the group before the subresource."""
    resource, slash, subresource = resource.partition("/")
    return f"{resource}.{group}{slash}{subresource}" if group else f"{resource}{slash}{subresource}"


def test_the_relay_has_only_the_permissions_of_every_account(deployed: ControlPlane) -> None:
    assert permissions(deployed, RELAY, SYSTEM) == permissions(deployed, DEFAULT, SYSTEM)


def test_the_operator_can_read_secrets_and_leases_only_in_its_namespace(
    deployed: ControlPlane,
) -> None:
    default, system = (permissions(deployed, OPERATOR, name) for name in ("default", SYSTEM))
    assert set(system) - set(default) == {"namespaces", "secrets", "leases.coordination.k8s.io"}


@pytest.mark.parametrize(("namespace", "answer"), [(SYSTEM, "yes"), ("default", "no")])
def test_kubectl_auth_can_i_gives_the_same_answer(
    deployed: ControlPlane, namespace: str, answer: str
) -> None:
    question = ("auth", "can-i", "list", "secrets", f"--as={OPERATOR}", "-n", namespace)
    if answer == "yes":
        assert deployed.kubectl(*question).strip() == "yes"
        return
    # For "no", kubectl exits with status 1.
    with pytest.raises(KubectlError) as refused:
        deployed.kubectl(*question)
    assert refused.value.status == 1
