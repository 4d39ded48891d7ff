"""Lets the web page restart one workload, where a policy keeps it from changing anything else."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from functools import partial

from ..kubectl import Kubectl, KubectlError, Object
from ..shared.diagnosis.cluster import Workload
from ..shared.workloads import RESTART_POLICY, RESTARTER

PREFIX = "bluetooth-web-restarts."
_RBAC = "rbac.authorization.k8s.io"
_GUARDS = ("validatingadmissionpolicies", "validatingadmissionpolicybindings")
Step = tuple[str, Callable[[], object]]


def name_for(workload: Workload) -> str:
    """Return the name of its Role and its RoleBinding."""
    return PREFIX + workload.label


def guards(kubectl: Kubectl) -> list[Object]:
    """Return the policy and its binding; nothing unless the user sees that they are in force."""
    try:
        policy, binding = kubectl.items(",".join(_GUARDS), RESTART_POLICY)
    except KubectlError:
        return []
    return [policy, binding] if "Deny" in binding["spec"]["validationActions"] else []


def obstacle(kubectl: Kubectl, found: list[Object]) -> str:
    """Return why nothing can be granted with these guards, or an empty text."""
    if not found:
        return f"The admission policy {RESTART_POLICY} is missing, or you may not read it."
    if "restart" not in found[0]["spec"]["variables"][0]["expression"]:
        return "The page may restart nothing. Add restart to its setting web.allow."
    try:
        kubectl.run("auth", "can-i", "create", f"rolebindings.{_RBAC}", "--quiet")
    except KubectlError:
        return "You may not create a RoleBinding in this namespace."
    return ""


def objects(workload: Workload, policy: Object, binding: Object) -> list[Object]:
    """Each has one owner, so that it is deleted with either the policy or its binding."""
    name = name_for(workload)
    (*_, namespace, account) = RESTARTER.split(":")

    def made(kind: str, owner: Object, **content: object) -> Object:
        reference = {key: owner[key] for key in ("apiVersion", "kind")}
        reference |= {key: owner["metadata"][key] for key in ("name", "uid")}
        metadata = {"name": name, "namespace": workload.namespace, "ownerReferences": [reference]}
        return {"apiVersion": f"{_RBAC}/v1", "kind": kind, "metadata": metadata, **content}

    rule = {"apiGroups": ["apps"], "resources": [f"{workload.kind}s"], "verbs": ["get", "patch"]}
    return [
        made("Role", policy, rules=[{**rule, "resourceNames": [workload.name]}]),
        made(
            "RoleBinding",
            binding,
            roleRef={"apiGroup": _RBAC, "kind": "Role", "name": name},
            subjects=[{"kind": "ServiceAccount", "name": account, "namespace": namespace}],
        ),
    ]


def granting(kubectl: Kubectl, workload: Workload) -> Iterator[Step]:
    """Yield the step that is due, if the page may restart and the user may grant that."""
    found = guards(kubectl)
    if obstacle(kubectl, found):
        return
    wanted = objects(workload, *found)
    if [*map(_owners, _existing(kubectl, workload))] != [*map(_owners, wanted)]:
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": wanted})
        apply = partial(kubectl.run, "apply", "--server-side", "--filename=-", stdin=text)
        yield f"Let the web page restart {workload}", apply


def revoking(kubectl: Kubectl, workload: Workload) -> Iterator[Step]:
    """Yield the step that takes the right away, if it exists."""
    if _existing(kubectl, workload):
        delete = partial(kubectl.delete, "rolebindings,roles", name_for(workload))
        yield f"Stop the web page from restarting {workload}", delete


def _existing(kubectl: Kubectl, workload: Workload) -> list[Object]:
    try:
        return kubectl.items(
            "roles,rolebindings", f"--field-selector=metadata.name={name_for(workload)}"
        )
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return []


def _owners(item: Object) -> list[str]:
    return [owner["uid"] for owner in item["metadata"].get("ownerReferences", ())]
