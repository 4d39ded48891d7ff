"""Reads the Kubernetes objects that show whether workloads have received their controllers.

The overview consists of the kinds without a namespace, and the claims and templates of all
namespaces. One more kubectl process for each namespace with a claim or a template for this driver
reads its pods, workloads and related objects, including its claims on the devices of other drivers.
So the pods of other namespaces cost nothing.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial

from ..model.devices.ownership import RESERVATION_POLICY
from ..model.kinds.claims import DeviceClass
from ..model.kinds.peripherals import PERIPHERALS_WITH_VERSION
from ..model.kinds.pods import Pod
from ..model.names import GROUP
from ..model.state.cluster import ClusterState
from .kubectl import Kubectl, KubectlError, Object
from .lists import Kind, Lists, is_missing, list_as_stored, list_kinds

CLAIMS, TEMPLATES, CLASSES, SLICES = (
    f"{plural}.resource.k8s.io"
    for plural in ("resourceclaims", "resourceclaimtemplates", "deviceclasses", "resourceslices")
)
_API = "/apis/resource.k8s.io/v1"
_OURS = f"spec.driver={GROUP}"
OUR_SLICES = (SLICES, f"--field-selector={_OURS}")
APP_LABEL = "app.kubernetes.io/name"
OPERATOR = "bluetooth-operator"
RELAY = "uinputrelay"

POD = Kind("Pod", "pods.v1.")
NODE = Kind("Node", "nodes.v1.")
CLAIM = Kind("ResourceClaim", "resourceclaims.v1.resource.k8s.io")
TEMPLATE = Kind("ResourceClaimTemplate", "resourceclaimtemplates.v1.resource.k8s.io")
CLASS = Kind("DeviceClass", "deviceclasses.v1.resource.k8s.io")
SLICE = Kind("ResourceSlice", "resourceslices.v1.resource.k8s.io")
PERIPHERAL = Kind("Peripheral", PERIPHERALS_WITH_VERSION)
DEPLOYMENT = Kind("Deployment", "deployments.v1.apps")
STATEFULSET = Kind("StatefulSet", "statefulsets.v1.apps")
DAEMONSET = Kind("DaemonSet", "daemonsets.v1.apps")
_WITHOUT_NAMESPACE = (
    CLASS,
    SLICE,
    PERIPHERAL,
    NODE,
    # The version of this kind differs between the releases of Kubernetes.
    Kind("DeviceTaintRule", "devicetaintrules.resource.k8s.io"),
    Kind("PersistentVolume", "persistentvolumes.v1."),
)
# kubectl lists the kinds in this order. The claims are read again after the pods, so that a pod is
# never newer than its claim.
_IN_NAMESPACE = (
    POD,
    CLAIM,
    TEMPLATE,
    DEPLOYMENT,
    STATEFULSET,
    DAEMONSET,
    Kind("Event", "events.v1."),
    Kind("ResourceQuota", "resourcequotas.v1."),
    Kind("PersistentVolumeClaim", "persistentvolumeclaims.v1."),
)
_NEEDED = (POD, CLAIM, TEMPLATE, CLASS, SLICE, PERIPHERAL)


def read(kubectl: Kubectl, namespace: str = "") -> ClusterState:
    """Read the Bluetooth devices, and the workloads of `namespace` and of all that claim devices.

    If `namespace` is given, the user needs no rights in other namespaces. Raises KubectlError if
    its pods, claims or templates cannot be read, or the classes, slices or Peripherals. Any other
    kind may be forbidden or missing.
    """
    return read_namespaces(kubectl, read_overview(kubectl), namespace)


def read_if_used(kubectl: Kubectl) -> ClusterState:
    """Read the cluster's pods, workloads and claims if possible, or return an empty ClusterState.

    This is for commands that also work without these objects, such as `list` and `rename`. The
    result is empty if kubectl fails, for example because the user may not read them.
    """
    try:
        return read(kubectl, kubectl.namespace)
    except KubectlError:
        return ClusterState()


def read_overview(kubectl: Kubectl, *more: Kind) -> Lists:
    """List all claims and templates, the kinds without a namespace, and the kinds in `more`."""
    kinds = [kind for kind in (TEMPLATE, *_WITHOUT_NAMESPACE, *more) if kind != SLICE]
    found = list_kinds(kubectl, kinds, "--all-namespaces")
    classes = (DeviceClass.parse(item) for item in found.objects if item["kind"] == CLASS.name)
    if all(device_class.is_ours for device_class in classes):
        return found | list_kinds(kubectl, (CLAIM, SLICE), "--all-namespaces")
    # Another driver can have thousands of devices and claims, which kubectl must not decode.
    found |= list_as_stored(kubectl, CLAIM, f"{_API}/resourceclaims")
    return found | list_as_stored(kubectl, SLICE, f"{_API}/resourceslices?fieldSelector={_OURS}")


def read_namespaces(
    kubectl: Kubectl, overview: Lists, namespace: str, more: Collection[str] = ()
) -> ClusterState:
    """Complete an overview as `read` does. `more` names further namespaces to read."""
    found = _of_kinds(overview, _WITHOUT_NAMESPACE)
    unreadable = _forbidden(overview, _WITHOUT_NAMESPACE)
    try:
        claiming = _claiming_namespaces(overview)
    except KubectlError as error:
        if not namespace or error.reason != "Forbidden":
            raise
        claiming = set()
    names = sorted({namespace, *claiming, *more} - {""})
    with ThreadPoolExecutor() as pool:
        answers = list(pool.map(partial(_read_namespace, kubectl), names))
    for name, lists in zip(names, answers, strict=True):
        try:
            found += _of_kinds(lists, _IN_NAMESPACE)
            unreadable |= _forbidden(lists, _IN_NAMESPACE)
        except KubectlError as error:
            if namespace in ("", name) or error.reason != "Forbidden":
                raise
    state = ClusterState.of(found, unreadable)
    if any(known.reserved_for for known in state.peripherals.values()):
        return replace(state, has_reservation_policy=_has_reservation_policy(kubectl))
    return state


def running_pods(kubectl: Kubectl, *apps: str) -> list[Pod] | None:
    """Return the running pods of `OPERATOR` or `RELAY`, or None if the user may not list them."""
    selector = f"--selector={APP_LABEL} in ({','.join(apps)})"
    running = "--field-selector=status.phase=Running"
    try:
        return [*map(Pod.parse, kubectl.items("pods", "--all-namespaces", selector, running))]
    except KubectlError:
        return None


def with_operators(kubectl: Kubectl, state: ClusterState) -> ClusterState:
    """Return a copy of a ClusterState that also contains the running pods of the operator."""
    operators = {pod.key: pod for pod in running_pods(kubectl, OPERATOR) or ()}
    return replace(state, pods={**operators, **state.pods})


def _read_namespace(kubectl: Kubectl, name: str) -> Lists:
    return list_kinds(kubectl, _IN_NAMESPACE, f"--namespace={name}")


def _claiming_namespaces(overview: Lists) -> set[str]:
    """Return the namespaces that contain a claim or a template for this driver's devices."""
    known = ClusterState.of(_of_kinds(overview, (CLASS, CLAIM, TEMPLATE)))
    holding = (claim for claim in known.claims.values() if claim.results)
    asking = (
        item
        for items in (known.claims, known.templates)
        for item in items.values()
        if known.is_ours(item.devices)
    )
    return {item.namespace for item in (*holding, *asking)}


def _of_kinds(lists: Lists, kinds: Iterable[Kind]) -> list[Object]:
    """Return the objects of these kinds, without the ResourceSlices of other drivers.

    Raises the error of a kind, unless the kind is not needed, and is forbidden or missing.
    """
    found: list[Object] = []
    for kind in kinds:
        try:
            items = lists.items(kind)
        except KubectlError as error:
            if kind in _NEEDED or not (error.reason == "Forbidden" or is_missing(error)):
                raise
            continue
        found += (item for item in items if kind != SLICE or item["spec"]["driver"] == GROUP)
    return found


def _forbidden(lists: Lists, kinds: Collection[Kind]) -> set[str]:
    errors = lists.errors.items()
    return {kind.name for kind, error in errors if kind in kinds and error.reason == "Forbidden"}


def _has_reservation_policy(kubectl: Kubectl) -> bool | None:
    """Return whether the admission policy for reservations is bound, or None if that is hidden."""
    try:
        kubectl.get("mutatingadmissionpolicybindings", RESERVATION_POLICY)
    except KubectlError as error:
        # kubectl gives no reason if the cluster lacks the kind.
        return None if error.reason == "Forbidden" else False
    return True
