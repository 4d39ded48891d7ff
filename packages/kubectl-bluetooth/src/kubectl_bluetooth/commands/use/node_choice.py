"""Keeps a workload on one node, if the controllers of several nodes can serve its claim.

Otherwise the scheduler can move a game to another room at any restart. An annotation of the
workload records that `use` has set the nodeSelector, so that `use --undo` removes it.
"""

from __future__ import annotations

from ...cluster.kubectl import Object
from ...model.forecast.forecast import Forecast
from ...model.forecast.placement import HOSTNAME, command_to_keep, hostname_of
from ...model.kinds.workloads import WorkloadObject
from ...model.names import GROUP
from ...model.state.cluster import ClusterState
from ...terminal import Terminal

KEPT_ON = f"{GROUP}/kept-on-node"


def node_to_offer(found: Forecast) -> str:
    """Return the node on which a workload should be kept, or "" if it cannot move anyway."""
    nodes = _nodes(found)
    has_own_rule = bool(found.program.model_pod.spec.node_affinity)
    if len(nodes) < 2 or has_own_rule or found.program.replicas_when_started > 1:
        return ""
    current = (pod.spec.node_name for pod in found.program.pods)
    return next((node for node in current if node in nodes), nodes[0])


def ask(terminal: Terminal, found: Forecast, node: str) -> bool:
    """Say that the scheduler can move a workload, and return whether the user wants to keep it."""
    terminal.say(_warning(found))
    return terminal.confirm(f"Keep it on node {node}?", "")


def advice(now: ClusterState, found: Forecast, node: str) -> list[str]:
    """Return the lines that tell a user, who could not be asked, how to keep a workload."""
    return [
        f"{_warning(found)} To keep it on {node}, run:",
        f"    {command_to_keep(now, found.program.workload, node)}",
    ]


def keeping(now: ClusterState, node: str) -> Object:
    """Return the patch that keeps a workload on a node. It is empty if `node` is empty."""
    return _patch(hostname_of(now, node)) if node else {}


def releasing(item: WorkloadObject) -> Object:
    """Return the patch that undoes `keeping`. A selector that the user has changed stays."""
    recorded = item.annotations.get(KEPT_ON)
    if recorded is None:
        return {}
    if item.template.spec.node_selector.get(HOSTNAME) == recorded:
        return _patch(None)
    return {"metadata": {"annotations": {KEPT_ON: None}}}


def _patch(hostname: str | None) -> Object:
    return {
        "metadata": {"annotations": {KEPT_ON: hostname}},
        "spec": {"template": {"spec": {"nodeSelector": {HOSTNAME: hostname}}}},
    }


def _nodes(found: Forecast) -> list[str]:
    return list(dict.fromkeys((*found.alone.by_node, *found.best.by_node)))


def _warning(found: Forecast) -> str:
    return (
        f"Several nodes have controllers for it: {', '.join(_nodes(found))}. The scheduler can move"
        " it to any of them at each restart."
    )
