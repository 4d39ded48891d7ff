"""Grants or revokes the web page's rights to restart one workload, and to stop and start it.

RBAC cannot limit what a patch changes. With a Role alone, the page could replace the workload's
image, or ask for a thousand replicas. So each right is granted only while its admission policy is
in force. The two rights have separate Roles and policies.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from ..model.workloads import PLAY_POLICY, RESTART_POLICY, RESTARTER, Workload
from ..terminal.steps import Step
from .kubectl import Kubectl, KubectlError, Object

_RBAC = "rbac.authorization.k8s.io"
_GUARDS = ("validatingadmissionpolicies", "validatingadmissionpolicybindings")
# With resourceNames, these verbs allow only a request whose field selector has that name.
_WATCH = ("list", "watch")


class Right(NamedTuple):
    """Something that the web page can be allowed to do to a workload."""

    # The word in the setting web.allow.
    word: str
    policy: str
    # The start of the names of its Roles and RoleBindings.
    prefix: str
    # What the page does, in two forms for messages.
    verb: str
    gerund: str
    # What the page could do if the policy were missing.
    danger: str

    def name_for(self, workload: Workload) -> str:
        """Return the name of the Role and the RoleBinding that grant this right."""
        return self.prefix + workload.label


RESTART = Right(
    "restart", RESTART_POLICY, "bluetooth-web-restarts.", "restart", "restarting", "run any image"
)
PLAY = Right(
    "play",
    PLAY_POLICY,
    "bluetooth-web-plays.",
    "stop and start",
    "stopping and starting",
    "start any number of pods",
)
RIGHTS = (RESTART, PLAY)


def guards(kubectl: Kubectl, right: Right) -> list[Object]:
    """Fetch the admission policy that limits a right, and its binding.

    The result is empty if either is missing or cannot be read, or if the binding does not deny
    requests.
    """
    try:
        policy, binding = kubectl.items(",".join(_GUARDS), right.policy)
    except KubectlError:
        return []
    return [policy, binding] if "Deny" in binding["spec"]["validationActions"] else []


def obstacle(kubectl: Kubectl) -> str:
    """Return a message that says why the web page can get no right; empty if it can get one."""
    found = {right: guards(kubectl, right) for right in RIGHTS}
    if not any(found.values()):
        return f"The admission policy {RESTART_POLICY} is missing, or you may not read it."
    if not any(_is_allowed(right, found[right]) for right in RIGHTS):
        return (
            "The page is not allowed to restart workloads. Add restart or play to its setting"
            " web.allow."
        )
    return "" if _may_bind(kubectl) else "You may not create a RoleBinding in this namespace."


def objects(right: Right, workload: Workload, policy: Object, binding: Object) -> list[Object]:
    """Return the Role and the RoleBinding that give the web page a right over a workload.

    The admission policy owns the Role, and the policy's binding owns the RoleBinding. So Kubernetes
    removes the right as soon as either the policy or its binding is deleted.
    """
    name = right.name_for(workload)
    (*_, namespace, account) = RESTARTER.split(":")

    def made(kind: str, owner: Object, **content: object) -> Object:
        reference = {key: owner[key] for key in ("apiVersion", "kind")}
        reference |= {key: owner["metadata"][key] for key in ("name", "uid")}
        metadata = {"name": name, "namespace": workload.namespace, "ownerReferences": [reference]}
        return {"apiVersion": f"{_RBAC}/v1", "kind": kind, "metadata": metadata, **content}

    return [
        made("Role", policy, rules=_rules(right, workload)),
        made(
            "RoleBinding",
            binding,
            roleRef={"apiGroup": _RBAC, "kind": "Role", "name": name},
            subjects=[{"kind": "ServiceAccount", "name": account, "namespace": namespace}],
        ),
    ]


def steps_to_grant(kubectl: Kubectl, workload: Workload) -> Iterator[Step]:
    """Yield a step for each right over a workload that the web page is allowed to have, and lacks.

    Nothing is yielded for a right whose admission policy is missing, or if the user may not grant
    rights.
    """
    for right in RIGHTS:
        found = guards(kubectl, right)
        if not _is_allowed(right, found) or not _may_bind(kubectl):
            continue
        wanted = objects(right, workload, *found)
        if [*map(_content, _existing(kubectl, right, workload))] != [*map(_content, wanted)]:
            text = json.dumps({"apiVersion": "v1", "kind": "List", "items": wanted})
            options = ("--server-side", "--force-conflicts", "--filename=-")
            apply = partial(kubectl.run, "apply", *options, stdin=text)
            yield f"Let the web page {right.verb} {workload}", apply


def steps_to_revoke(kubectl: Kubectl, workload: Workload) -> Iterator[Step]:
    """Yield a step for each right that the web page has over a workload, which revokes the right.

    Nothing is yielded if the user may not read the Role and the RoleBinding.
    """
    for right in RIGHTS:
        if _existing(kubectl, right, workload):
            delete = partial(kubectl.delete, "rolebindings,roles", right.name_for(workload))
            yield f"Stop the web page from {right.gerund} {workload}", delete


def _rules(right: Right, workload: Workload) -> list[Object]:
    def rule(resource: str, *verbs: str) -> Object:
        scope = {"apiGroups": ["apps"], "resources": [resource]}
        return {**scope, "verbs": list(verbs), "resourceNames": [workload.name]}

    plural = f"{workload.kind}s"
    if right is RESTART:
        return [rule(plural, "get", "patch", *_WATCH)]
    # A Peripheral forgets its pod before Kubernetes releases the claim. Without the claims, the
    # page would start a game too early, and the game would get only some of the gamepads.
    claims = {"apiGroups": ["resource.k8s.io"], "resources": ["resourceclaims"], "verbs": [*_WATCH]}
    return [rule(plural, "get", *_WATCH), rule(f"{plural}/scale", "patch"), claims]


def _is_allowed(right: Right, found: list[Object]) -> bool:
    """Return whether the administrator has allowed a right. `found` is the result of `guards`."""
    return bool(found) and right.word in found[0]["spec"]["variables"][0]["expression"]


def _may_bind(kubectl: Kubectl) -> bool:
    try:
        kubectl.run("auth", "can-i", "create", f"rolebindings.{_RBAC}", "--quiet")
    except KubectlError:
        return False
    return True


def _existing(kubectl: Kubectl, right: Right, workload: Workload) -> list[Object]:
    """Fetch the Role and the RoleBinding of a right; empty if reading them is forbidden."""
    try:
        return kubectl.items(
            "roles,rolebindings", f"--field-selector=metadata.name={right.name_for(workload)}"
        )
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return []


def _content(item: Object) -> tuple[list[str], list[Object]]:
    """Return the owners and the rules, in which a Role or a RoleBinding can be out of date."""
    owners = [owner["uid"] for owner in item["metadata"].get("ownerReferences", ())]
    return owners, item.get("rules", [])
