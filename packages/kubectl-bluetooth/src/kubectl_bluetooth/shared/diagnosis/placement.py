"""Finds the simplest reasons why a pod cannot run on the node of its controllers.

This is not a scheduler. It knows nothing of affinities, taints or resources.
"""

from __future__ import annotations

from ..finding import Finding
from ..objects import Object
from .cluster import Cluster


def obstacle(cluster: Cluster, spec: Object, node: str) -> Finding | None:
    """Return a finding if a pod's nodeSelector excludes a node, or if the node is cordoned.

    `spec` is the spec of the pod. The result is None if the user may not read the Node.
    """
    if node not in cluster.nodes:
        return None
    labels = cluster.nodes[node]["metadata"].get("labels", {})
    for key, value in spec.get("nodeSelector", {}).items():
        if labels.get(key) != value:
            text = (
                f"It has to run where its controllers are, on node {node}, but its nodeSelector"
                f" asks for {key}={value}. Change the selector, or pair a controller with a node"
                " that has this label."
            )
            return Finding("problem", text, "kubectl get nodes --show-labels")
    if cluster.nodes[node].get("spec", {}).get("unschedulable") and not _tolerates_cordon(spec):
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
