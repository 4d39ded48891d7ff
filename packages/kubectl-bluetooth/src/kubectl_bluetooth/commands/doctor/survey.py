"""Reads the objects that the checks of `doctor` share, and finds the namespaces that concern them.

A workload can need attention although its namespace has no claim: it mounts the node's /dev/input,
or its annotation is misspelt. The pod template of a workload shows that, so the only pods that are
read from all namespaces are those without such a template.
"""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import urlencode

from ...cluster.kubectl import Kubectl, Object
from ...cluster.lists import Kind, Lists, list_as_stored
from ...cluster.read_cluster import (
    DAEMONSET,
    DEPLOYMENT,
    POD,
    STATEFULSET,
    read_namespaces,
    read_overview,
)
from ...model.diagnosis.annotation_mistakes import misplaced, mistakes
from ...model.diagnosis.mount_collisions import reads_input_of_node
from ...model.kinds.pods import Pod
from ...model.kinds.workloads import WorkloadObject
from ...model.names import GROUP
from ...model.state.cluster import ClusterState
from ...model.workloads import CLAIM_ANNOTATION, OWN_CLAIM
from .host_bus import asks_bus

_ADMISSION = "v1.admissionregistration.k8s.io"
ADAPTER = Kind("Adapter", f"adapters.v1alpha1.{GROUP}")
PAIRING_REQUEST = Kind("PairingRequest", f"pairingrequests.v1alpha1.{GROUP}")
POLICY = Kind("ValidatingAdmissionPolicy", f"validatingadmissionpolicies.{_ADMISSION}")
POLICY_BINDING = Kind(
    "ValidatingAdmissionPolicyBinding", f"validatingadmissionpolicybindings.{_ADMISSION}"
)
ROLE_BINDING = Kind("RoleBinding", "rolebindings.v1.rbac.authorization.k8s.io")
_WORKLOADS = (DEPLOYMENT, STATEFULSET, DAEMONSET)
# Kubernetes gives the first label to the pods of a Deployment, and the second to the pods of a
# StatefulSet or a DaemonSet.
_WITHOUT_TEMPLATE = "!pod-template-hash,!controller-revision-hash"
_NOT_ENDED = "status.phase!=Succeeded,status.phase!=Failed"


def survey(kubectl: Kubectl) -> Lists:
    """List the overview of `read_cluster`, the installation, the workloads and the other pods."""
    more = (ADAPTER, PAIRING_REQUEST, POLICY, POLICY_BINDING, ROLE_BINDING, STATEFULSET, DAEMONSET)
    found = read_overview(kubectl, *more)
    found |= list_as_stored(kubectl, DEPLOYMENT, "/apis/apps/v1/deployments")
    query = {"fieldSelector": _NOT_ENDED}
    if found.errors.keys().isdisjoint(_WORKLOADS):
        query["labelSelector"] = _WITHOUT_TEMPLATE
    return found | list_as_stored(kubectl, POD, f"/api/v1/pods?{urlencode(query)}")


def read_workloads(kubectl: Kubectl, found: Lists) -> ClusterState:
    """Complete a survey with the pods of the namespaces that concern doctor.

    Raises KubectlError if the user may not list all pods, and has not named a namespace.
    """
    refusal = found.errors.get(POD)
    if refusal is not None and not (kubectl.namespace and refusal.reason == "Forbidden"):
        raise refusal
    return read_namespaces(kubectl, found, kubectl.namespace, _notable_namespaces(found))


def _notable_namespaces(found: Lists) -> set[str]:
    """Return the namespaces with a workload or a pod that can get a finding without a claim."""
    names = {pod.namespace for pod in map(Pod.parse, _readable(found, POD)) if _is_notable(pod)}
    for item in map(WorkloadObject.parse, _readable(found, *_WORKLOADS)):
        if any(misplaced(item)) or _is_notable(item.template):
            names.add(item.namespace)
    return names


def _readable(found: Lists, *kinds: Kind) -> Iterator[Object]:
    return (item for kind in kinds if kind not in found.errors for item in found.items(kind))


def _is_notable(pod: Pod) -> bool:
    """Return whether a pod or a pod template tries to get a controller in any way."""
    return (
        pod.spec.claim(OWN_CLAIM) is not None
        or CLAIM_ANNOTATION in pod.annotations
        or any(mistakes(pod))
        or reads_input_of_node(pod.spec)
        or asks_bus(pod)
    )
