"""The operator has the permissions that its code uses, and no others.

The calls are found in the source: each one names the resource as a constant, such as
`api.get(NODES, name)` or `Delete(SECRETS, ...)`. A new way to call the API server must be added to
VERBS, otherwise a test fails.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import bluetooth_operator
import draplugin
from bluetooth_operator.kinds import resources
from draplugin import kube
from draplugin.kube import Resource

from tools import manifests
from tools.manifests import INSTALL

# The function or class that is called with a resource, and the verbs that the API server checks for
# it. Server-side apply needs both verbs, because it creates missing objects.
VERBS = {
    "get": "get",
    "list": "list",
    "list_with_version": "list",
    "create": "create",
    "replace": "update",
    "patch": "patch",
    "delete": "delete",
    "apply": "create patch",
    "apply_status": "patch",
    "Reflector": "list watch",
    "Selection": "list watch",
    "on_node": "list watch",
    "_get": "get",
    "_remove_finalizer": "patch",
    # Actions of bluetooth_operator.plan, which act.action_handler executes.
    "Adopt": "create patch",
    "Annotate": "patch",
    "Delete": "delete",
    "RemoveFinalizer": "patch",
    "WriteStatus": "patch",
    # The constructors of Precondition.
    "of": "get",
    "cls": "get",
    # draplugin.driver._claims only parses the objects, and the operator only names them in events.
    "_read": "",
    "regarding": "",
    "_object_key": "",
}
# These write the status, which is a resource of its own for permissions.
STATUS = {"WriteStatus", "apply_status"}

OPERATOR = Path(bluetooth_operator.__file__).parent
DRAPLUGIN = Path(draplugin.__file__).parent
# Parts of draplugin that the operator does not run. _status.py is for drivers that write the status of
# their devices to claims.
UNUSED = ("_cli", "conformance", "explain", "testing", "driver/_status.py")

CONSTANTS = {
    name: value
    for module in (kube, resources)
    for name, value in vars(module).items()
    if isinstance(value, Resource)
}

# API group, resource with its subresource, and verb.
Permission = tuple[str, str, str]


def sources() -> list[Path]:
    """Return the source files that run in the operator."""
    library = [
        path
        for path in DRAPLUGIN.rglob("*.py")
        if not str(path.relative_to(DRAPLUGIN)).startswith(UNUSED)
    ]
    return sorted([*OPERATOR.rglob("*.py"), *library])


def calls(path: Path) -> Iterator[tuple[str, Resource]]:
    """Yield the name of each function that is called with a resource, and the resource."""
    for node in ast.walk(ast.parse(path.read_text())):
        if not isinstance(node, ast.Call):
            continue
        name = node.func.attr if isinstance(node.func, ast.Attribute) else ast.unparse(node.func)
        for argument in node.args:
            if isinstance(argument, ast.Name) and argument.id in CONSTANTS:
                yield name, CONSTANTS[argument.id]


def used() -> set[Permission]:
    return {
        (resource.group, resource.plural + "/status" * (name in STATUS), verb)
        for path in sources()
        for name, resource in calls(path)
        for verb in VERBS[name].split()
    }


def granted() -> set[Permission]:
    roles = [
        manifests.find(INSTALL, "ClusterRole", "bluetooth.liken.sh"),
        manifests.find(INSTALL, "Role", "bluetooth-operator"),
    ]
    return {
        (group, resource, verb)
        for role in roles
        for rule in role["rules"]
        for group in rule["apiGroups"]
        for resource in rule["resources"]
        for verb in rule["verbs"]
    }


def test_the_verbs_of_every_call_are_known() -> None:
    assert {name for path in sources() for name, _ in calls(path)} - set(VERBS) == set()


def test_every_permission_that_the_code_needs_is_granted() -> None:
    assert used() - granted() == set()


def test_every_granted_permission_is_used() -> None:
    # The API server asks for it when a driver writes the status of its devices (kubernetes #138149).
    for_status = "resource.k8s.io", "resourceclaims/driver", "associated-node:patch"
    assert granted() - used() == {for_status}
