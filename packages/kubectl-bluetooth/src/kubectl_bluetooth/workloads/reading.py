"""Reads the objects that a diagnosis needs from the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from ..kubectl import Kubectl, KubectlError, Object
from ..shared.diagnosis.cluster import Cluster, Workload, key_of
from ..shared.objects import GROUP, PERIPHERALS

CLAIMS, TEMPLATES, CLASSES, SLICES = (
    f"{plural}.resource.k8s.io"
    for plural in ("resourceclaims", "resourceclaimtemplates", "deviceclasses", "resourceslices")
)
OUR_SLICES = (SLICES, f"--field-selector=spec.driver={GROUP}")
# A field of `Cluster` -> the arguments of `kubectl get` for its objects.
_QUERIES = {
    "pods": ("pods",),
    "claims": (CLAIMS,),
    "templates": (TEMPLATES,),
    "classes": (CLASSES,),
    "slices": OUR_SLICES,
    "peripherals": (PERIPHERALS,),
    "events": ("events", "--field-selector=reason=FailedPrepareDynamicResources"),
}
_WORKLOADS = ("deployments.apps", "statefulsets.apps", "daemonsets.apps")


def read(kubectl: Kubectl, namespace: str = "") -> Cluster:
    """Read all namespaces or, if that is not allowed, only `namespace`. Raises KubectlError.

    A kind of workload that the user may not list is left out. Its pods are still examined.
    """
    kubectl = kubectl.without_namespace()

    def items(arguments: Sequence[str]) -> list[Object]:
        try:
            return kubectl.items(*arguments, "--all-namespaces")
        except KubectlError as error:
            if not namespace or error.reason != "Forbidden":
                raise
            return kubectl.items(*arguments, f"--namespace={namespace}")

    def workloads(kind: str) -> list[Object]:
        try:
            return items([kind])
        except KubectlError as error:
            if error.reason != "Forbidden":
                raise
            return []

    with ThreadPoolExecutor(len(_QUERIES) + len(_WORKLOADS)) as pool:
        answers = pool.map(items, _QUERIES.values())
        kinds = pool.map(workloads, _WORKLOADS)
        objects = {
            field: {key_of(item): item for item in found}
            for field, found in zip(_QUERIES, answers, strict=True)
        }
        by_workload = {Workload.of(item): item for found in kinds for item in found}
    return Cluster(
        objects["pods"],
        by_workload,
        objects["claims"],
        objects["templates"],
        objects["classes"],
        objects["slices"],
        objects["peripherals"],
        objects["events"],
    )


def read_if_used(kubectl: Kubectl) -> Cluster:
    """Return the cluster for a command that also works without it, such as `list` or `rename`.

    The result is empty if the user may not read it. It is also empty if the cluster has no claims
    and no templates, which saves listing all pods.
    """
    try:
        names = ("get", f"{CLAIMS},{TEMPLATES}", "--all-namespaces", "--output=name")
        if not kubectl.run(*names).strip():
            return Cluster()
    except KubectlError:
        pass  # the user may still be allowed to read one namespace
    try:
        return read(kubectl, kubectl.namespace)
    except KubectlError:
        return Cluster()
