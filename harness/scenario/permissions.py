"""Compare the permissions of the operator with the requests in the API server's audit log."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

import yaml

from harness.cluster import audit
from harness.cluster.audit import Request
from harness.cluster.node.runner import AUDIT
from harness.scenario.installation import PRODUCT
from harness.scenario.system import ACCOUNT, NAMESPACE

_DROP_CACHES = Path("/proc/sys/vm/drop_caches")

# API group, resource with its subresource, and verb.
Permission = tuple[str, str, str]


def requests() -> list[Request]:
    """Return the operator's requests so far from the audit log. Call this in the guest."""
    # The guest caches the host's files and does not notice that the log has grown.
    _DROP_CACHES.write_text("2")
    user = f"system:serviceaccount:{NAMESPACE}:{ACCOUNT}"
    return [request for request in audit.read(Path(AUDIT)) if request.user == user]


def granted() -> set[Permission]:
    """Return the permissions that the Roles and ClusterRoles in install.yaml grant."""
    objects = yaml.safe_load_all(PRODUCT.read_text())
    return {
        (group, resource, verb)
        for item in objects
        if item["kind"] in ("Role", "ClusterRole")
        for rule in item["rules"]
        for group in rule["apiGroups"]
        for resource in rule["resources"]
        for verb in rule["verbs"]
    }


def used(made: Iterable[Request]) -> set[Permission]:
    """Return the permissions that these requests needed."""
    return {permission for request in made for permission in _needed(request)}


def _needed(request: Request) -> set[Permission]:
    target = (request.group, request.resource)
    # Server-side apply of an object that does not exist is logged as a patch, and also needs
    # create.
    creates = request.verb == "patch" and request.code == 201
    return {(*target, request.verb), *([(*target, "create")] if creates else [])}


def refused(made: Iterable[Request], expected: Mapping[int, str]) -> list[Request]:
    """Return the requests that failed, unless their status code is a key of `expected`."""
    # If a pod ends during a request, the API server logs the status 504 with this message
    # (k8s.io/apiserver, pkg/endpoints/handlers/finisher). Nothing was refused then.
    answered = (request for request in made if not request.message.endswith("context canceled"))
    return [request for request in answered if request.code >= 400 and request.code not in expected]
