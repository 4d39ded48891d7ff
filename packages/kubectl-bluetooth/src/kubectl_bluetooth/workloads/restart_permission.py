"""Grants or revokes the web page's right to restart one workload.

A restart is a patch, and RBAC cannot limit which fields a patch changes. With the Role alone, the
page could also replace the workload's image. So the right is granted only while an admission policy
that allows nothing but the restart is in force.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import partial

from ..kubectl import Kubectl, KubectlError, Object
from ..shared.diagnosis.cluster import Workload
from ..shared.workloads import RESTART_POLICY, RESTARTER
from .steps import Step

PREFIX = "bluetooth-web-restarts."
_RBAC = "rbac.authorization.k8s.io"
_GUARDS = ("validatingadmissionpolicies", "validatingadmissionpolicybindings")


def name_for(workload: Workload) -> str:
    """Return the name of the Role and the RoleBinding that let the web page restart a workload."""
    return PREFIX + workload.label


def guards(kubectl: Kubectl) -> list[Object]:
    """Fetch the admission policy that lets the web page only restart workloads, and its binding.

    The result is empty if either is missing or cannot be read, or if the binding does not deny
    requests.
    """
    try:
        policy, binding = kubectl.items(",".join(_GUARDS), RESTART_POLICY)
    except KubectlError:
        return []
    return [policy, binding] if "Deny" in binding["spec"]["validationActions"] else []


def obstacle(kubectl: Kubectl, found: list[Object]) -> str:
    """Return a message that says why the web page cannot be allowed to restart a workload.

    The result is empty if nothing prevents it. `found` is the result of `guards`: the admission
    policy for restarts and its binding.
    """
    if not found:
        return f"The admission policy {RESTART_POLICY} is missing, or you may not read it."
    if "restart" not in found[0]["spec"]["variables"][0]["expression"]:
        return "The page is not allowed to restart workloads. Add restart to its setting web.allow."
    try:
        kubectl.run("auth", "can-i", "create", f"rolebindings.{_RBAC}", "--quiet")
    except KubectlError:
        return "You may not create a RoleBinding in this namespace."
    return ""


def objects(workload: Workload, policy: Object, binding: Object) -> list[Object]:
    """Return the Role and the RoleBinding that let the web page restart a workload.

    The admission policy owns the Role, and the policy's binding owns the RoleBinding. So Kubernetes
    removes the right as soon as either the policy or its binding is deleted.
    """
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


def steps_to_grant(kubectl: Kubectl, workload: Workload) -> Iterator[Step]:
    """Yield a description and a function that grant the web page the right to restart a workload.

    The function applies a Role and a RoleBinding. Nothing is yielded if the right exists already,
    if the page's admission policy is missing or allows no restarts, or if the user may not grant
    the right.
    """
    found = guards(kubectl)
    if obstacle(kubectl, found):
        return
    wanted = objects(workload, *found)
    if [*map(_owners, _existing(kubectl, workload))] != [*map(_owners, wanted)]:
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": wanted})
        apply = partial(kubectl.run, "apply", "--server-side", "--filename=-", stdin=text)
        yield f"Let the web page restart {workload}", apply


def steps_to_revoke(kubectl: Kubectl, workload: Workload) -> Iterator[Step]:
    """Yield a description and a function that revoke the web page's right to restart a workload.

    The function deletes the Role and the RoleBinding. Nothing is yielded if neither exists, or if
    the user may not read them.
    """
    if _existing(kubectl, workload):
        delete = partial(kubectl.delete, "rolebindings,roles", name_for(workload))
        yield f"Stop the web page from restarting {workload}", delete


def _existing(kubectl: Kubectl, workload: Workload) -> list[Object]:
    """Fetch the Role and RoleBinding for restarts of a workload; empty if reading is forbidden."""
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
