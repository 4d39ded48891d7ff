"""Finds the simplest reasons why a pod cannot run on the node of its controllers.

This is not a scheduler. It knows nothing of affinities, taints or resources.
"""

from __future__ import annotations

from collections.abc import Collection

from ..finding import Finding
from ..managers import source_of
from ..objects import Object
from ..programs import Program
from ..snapshot import Snapshot
from ..workloads import Workload

HOSTNAME = "kubernetes.io/hostname"


def possible_nodes(cluster: Snapshot, program: Program) -> list[str]:
    """Return the nodes with controllers to which the scheduler can send a workload's next pod."""
    # A pod that runs has a nodeName too, so only the nodeName of a pod template counts.
    if program.next_pod is not None and program.next_pod["spec"].get("nodeName"):
        return []
    spec = program.model_pod["spec"]
    nodes = sorted({controller.node for controller in cluster.controllers})
    return [node for node in nodes if obstacle(cluster, spec, node) is None]


def hostname_of(cluster: Snapshot, node: str) -> str:
    """Return the value of a node's label kubernetes.io/hostname, or else the node's name."""
    labels = cluster.nodes[node].labels if node in cluster.nodes else {}
    return str(labels.get(HOSTNAME, node))


def command_to_keep(cluster: Snapshot, workload: Workload, node: str) -> str:
    """Return the command after which the pods of a workload run only on this node."""
    selector = {HOSTNAME: hostname_of(cluster, node)}
    return workload.patch_command({"spec": {"nodeSelector": selector}})


def bypass(cluster: Snapshot, program: Program, spec: Object) -> Finding | None:
    """Return a problem if a pod names its node, so that the scheduler never allocates its claim.

    `spec` is the spec of a pod whose claim is not allocated, or of the workload's next pod.
    """
    node = spec.get("nodeName")
    if not node:
        return None
    hostname = hostname_of(cluster, node)
    source = source_of(program.item) if program.item is not None else ""
    text = (
        "Its pod sets nodeName, which bypasses the scheduler, and only the scheduler gives a pod"
        f" its controllers. Replace nodeName with the nodeSelector {HOSTNAME}={hostname} in"
        f" {source or 'your manifest'}"
    )
    change = {"spec": {"nodeName": None, "nodeSelector": {HOSTNAME: hostname}}}
    command = "" if source else program.workload.patch_command(change)
    return Finding("problem", f"{text}, and with this command:" if command else f"{text}.", command)


def obstacle_on_all(cluster: Snapshot, spec: Object, nodes: Collection[str]) -> Finding | None:
    """Return the first node's `obstacle` if each of these nodes has one, and otherwise None."""
    found = [obstacle(cluster, spec, node) for node in nodes]
    return found[0] if found and all(found) else None


def obstacle(cluster: Snapshot, spec: Object, node: str) -> Finding | None:
    """Return a finding if a pod's nodeSelector excludes a node, or if the node is cordoned.

    `spec` is the spec of the pod. For a user who may not read the Node, such as the web page, only
    the label kubernetes.io/hostname counts. The kubelet sets it to the name of the node, unless a
    cloud provider names the node.
    """
    known: Object = cluster.nodes.get(node, {})
    labels = known["metadata"].get("labels", {}) if known else {HOSTNAME: node}
    for key, value in spec.get("nodeSelector", {}).items():
        if labels.get(key) != value and (known or key == HOSTNAME):
            text = (
                f"It has to run where its controllers are, on node {node}, but its nodeSelector"
                f" asks for {key}={value}. Change the selector, or pair a controller with a node"
                " that has this label."
            )
            return Finding("problem", text, "kubectl get nodes --show-labels")
    if known.get("spec", {}).get("unschedulable") and not _tolerates_cordon(spec):
        text = f"It has to run where its controllers are, but node {node} is cordoned."
        return Finding("problem", text, f"kubectl uncordon {node}")
    return None


def _tolerates_cordon(spec: Object) -> bool:
    """Return whether a pod may be scheduled to a cordoned node, as the pods of a DaemonSet may."""
    return any(
        toleration.get("key", "") in ("", "node.kubernetes.io/unschedulable")
        and toleration.get("effect", "") in ("", "NoSchedule")
        for toleration in spec.get("tolerations", ())
    )
