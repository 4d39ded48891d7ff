"""Reads the Kubernetes objects that show whether workloads have received their controllers.

These are pods, workloads, nodes, ResourceClaims and their templates, DeviceClasses, ResourceSlices,
Peripherals, and for a pod that waits, the Events and DeviceTaintRules. `model.diagnosis` examines
them.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from ..model.objects import GROUP, PERIPHERALS
from ..model.ownership import RESERVATION_POLICY
from ..model.snapshot import Snapshot
from .kubectl import Kubectl, KubectlError, Object

CLAIMS, TEMPLATES, CLASSES, SLICES = (
    f"{plural}.resource.k8s.io"
    for plural in ("resourceclaims", "resourceclaimtemplates", "deviceclasses", "resourceslices")
)
OUR_SLICES = (SLICES, f"--field-selector=spec.driver={GROUP}")
_EVENTS = ("events", "--field-selector=involvedObject.kind=Pod")
# The field managers of a workload show which tool applies it.
WITH_MANAGERS = "--show-managed-fields"
_NEEDED = ("pods", CLAIMS, TEMPLATES, CLASSES, PERIPHERALS)
_OPTIONAL = ("deployments.apps", "statefulsets.apps", "daemonsets.apps", "nodes")


def read(kubectl: Kubectl, namespace: str = "") -> Snapshot:
    """Read the pods, workloads, claims and Bluetooth devices of the cluster for a diagnosis.

    Each kind is read from all namespaces or, if the user may not do that, only from `namespace`.
    Nodes and kinds of workload that the user may not list are left out, but all pods are still
    examined. Raises KubectlError if anything else cannot be read.
    """
    kubectl = kubectl.without_namespace()
    with ThreadPoolExecutor() as pool:
        slices = pool.submit(_items, kubectl, namespace, *OUR_SLICES)
        objects = _objects(kubectl, namespace)
        events: list[Object] = []
        rules: list[Object] = []
        if any(map(_waits_with_claim, (item for item in objects if item["kind"] == "Pod"))):
            reading = pool.submit(_taint_rules, kubectl)
            events = _items(kubectl, namespace, *_EVENTS)
            rules = reading.result()
    found = Snapshot.of([*objects, *slices.result(), *events, *rules])
    if any(known.reserved_for for known in found.peripherals.values()):
        return replace(found, has_reservation_policy=_has_reservation_policy(kubectl))
    return found


def _has_reservation_policy(kubectl: Kubectl) -> bool | None:
    """Return whether the admission policy for reservations is bound, or None if that is hidden."""
    try:
        kubectl.get("mutatingadmissionpolicybindings", RESERVATION_POLICY)
    except KubectlError as error:
        # kubectl gives no reason if the cluster lacks the kind.
        return None if error.reason == "Forbidden" else False
    return True


def _waits_with_claim(pod: Object) -> bool:
    return pod.get("status", {}).get("phase") == "Pending" and "resourceClaims" in pod["spec"]


def _taint_rules(kubectl: Kubectl) -> list[Object]:
    """List the DeviceTaintRules. Many clusters lack that kind, and many users may not read it."""
    try:
        return kubectl.items("devicetaintrules.resource.k8s.io")
    except KubectlError:
        return []


def _objects(kubectl: Kubectl, namespace: str) -> list[Object]:
    """List pods, workloads, ResourceClaims and their templates, DeviceClasses and Peripherals.

    One call of kubectl is enough if the user may list all of them in all namespaces. Otherwise each
    kind is listed separately, and nodes and workloads are left out if they are forbidden.
    """
    try:
        return kubectl.items(",".join((*_NEEDED, *_OPTIONAL)), "--all-namespaces", WITH_MANAGERS)
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise

    def of_kind(kind: str) -> list[Object]:
        try:
            return _items(kubectl, namespace, kind, WITH_MANAGERS)
        except KubectlError as error:
            if kind in _NEEDED or error.reason != "Forbidden":
                raise
            return []

    with ThreadPoolExecutor() as pool:
        return [item for found in pool.map(of_kind, (*_NEEDED, *_OPTIONAL)) for item in found]


def _items(kubectl: Kubectl, namespace: str, *arguments: str) -> list[Object]:
    """List objects in all namespaces or, if that is forbidden, in `namespace` if one is given."""
    try:
        return kubectl.items(*arguments, "--all-namespaces")
    except KubectlError as error:
        if not namespace or error.reason != "Forbidden":
            raise
        return kubectl.items(*arguments, f"--namespace={namespace}")


def read_if_used(kubectl: Kubectl) -> Snapshot:
    """Read the cluster's pods, workloads and claims if possible, or return an empty Snapshot.

    This is for commands that also work without these objects, such as `list` and `rename`. The
    result is empty if kubectl fails, for example because the user may not read them. It is also
    empty if the cluster contains no claims and no templates, which saves listing all pods.
    """
    try:
        names = ("get", f"{CLAIMS},{TEMPLATES}", "--all-namespaces", "--output=name")
        if not kubectl.run(*names).strip():
            return Snapshot()
    except KubectlError:
        pass  # the user may still be allowed to read one namespace
    try:
        return read(kubectl, kubectl.namespace)
    except KubectlError:
        return Snapshot()
