"""Finds the reasons why a pod cannot run on the node of its controllers.

It knows node selectors and affinities, cordons, taints and volumes, but not the free memory or the
affinities between pods. An object that the user may not read is not an obstacle.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from ..finding import Finding
from ..kinds.nodes import Node, NodeTerm, Requirement
from ..kinds.pods import Pod, PodSpec
from ..kinds.taints import Taint
from ..programs.managers import source_of
from ..programs.program import Program, allocated_to, our_claims, programs
from ..state.cluster import ClusterState, once_per_state
from ..workloads import Workload

HOSTNAME = "kubernetes.io/hostname"
_OF_KUBERNETES = "node.kubernetes.io/"
_CORDON = Taint.parse({"key": f"{_OF_KUBERNETES}unschedulable", "effect": "NoSchedule"})
_UNHEARD = (f"{_OF_KUBERNETES}not-ready", f"{_OF_KUBERNETES}unreachable")


def possible_nodes(cluster: ClusterState, program: Program) -> list[str]:
    """Return the nodes with controllers to which the scheduler can send a workload's next pod."""
    # A pod that runs has a nodeName too, so only the nodeName of a pod template counts.
    if program.next_pod is not None and program.next_pod.spec.node_name:
        return []
    pod = program.model_pod
    nodes = sorted({controller.node for controller in cluster.controllers})
    return [node for node in nodes if not any(_obstacles(cluster, program, pod, node))]


def nodes_of(cluster: ClusterState, program: Program) -> set[str]:
    """Return the nodes on which a workload runs, or else the nodes on which it can start."""
    present = {pod.spec.node_name for pod in program.pods if pod.spec.node_name}
    # The web page reads no pods.
    present |= {controller.node for controller in allocated_to(cluster, program)}
    return present or set(possible_nodes(cluster, program))


@once_per_state
def neighbours(cluster: ClusterState, workload: Workload, node: str) -> list[Workload]:
    """Return the other workloads that run on a node, or wait for it, and have the same screen."""
    screen = cluster.screen_of(workload)
    return [
        other.workload
        for other in programs(cluster)
        if screen and cluster.screen_of(other.workload) == screen
        if other.workload != workload and other.replicas
        if any(our_claims(cluster, other.model_pod)) and node in nodes_of(cluster, other)
    ]


def hostname_of(cluster: ClusterState, node: str) -> str:
    """Return the value of a node's label kubernetes.io/hostname, or else the node's name."""
    labels = cluster.nodes[node].labels if node in cluster.nodes else {}
    return str(labels.get(HOSTNAME, node))


def command_to_keep(cluster: ClusterState, workload: Workload, node: str) -> str:
    """Return the command after which the pods of a workload run only on this node."""
    selector = {HOSTNAME: hostname_of(cluster, node)}
    return workload.patch_command({"spec": {"nodeSelector": selector}})


def bypass(cluster: ClusterState, program: Program, spec: PodSpec) -> Finding | None:
    """Return a problem if a pod names its node, so that the scheduler never allocates its claim.

    `spec` is the spec of a pod whose claim is not allocated, or of the workload's next pod.
    """
    node = spec.node_name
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


def obstacle_on_all(
    cluster: ClusterState, program: Program, pod: Pod, nodes: Collection[str]
) -> Finding | None:
    """Return why a pod cannot run on the first node, if it can run on none of them."""
    found = [next(_obstacles(cluster, program, pod, node), None) for node in nodes]
    return found[0] if found and all(found) else None


def _obstacles(cluster: ClusterState, program: Program, pod: Pod, name: str) -> Iterator[Finding]:
    """Yield the reasons why a pod cannot run on a node.

    If the user may not read the Node, only the label kubernetes.io/hostname counts. The kubelet
    sets it to the name of the node, unless a cloud provider names the node.
    """

    def problem(cause: str, command: str) -> Finding:
        text = f"It has to run where its controllers are, on node {name}, but {cause}"
        return Finding("problem", text, command)

    node = cluster.nodes.get(name)
    labels = {HOSTNAME: name} if node is None else node.labels
    for key, value in pod.spec.node_selector.items():
        if labels.get(key) != value and (node is not None or key == HOSTNAME):
            cause = (
                f"its nodeSelector asks for {key}={value}. Change the selector, or pair a"
                " controller with a node that has this label."
            )
            yield problem(cause, "kubectl get nodes --show-labels")
    if node is None:
        return
    if not _is_selected(node, pod.spec.node_affinity):
        yield problem("its nodeAffinity excludes that node.", "kubectl get nodes --show-labels")
    if node.is_cordoned and _repels(_CORDON, program, pod):
        text = f"It has to run where its controllers are, but node {name} is cordoned."
        yield Finding("problem", text, f"kubectl uncordon {name}")
    for taint in node.taints:
        if _repels(taint, program, pod):
            yield problem(_about(taint), f"kubectl describe node {name}")
    for claim in _volume_claims(program, pod):
        bound = cluster.volume_claims.get(f"{pod.namespace}/{claim}")
        volume = cluster.volumes.get(bound.volume) if bound is not None else None
        if volume is not None and not _is_selected(node, volume.node_affinity, by_labels=True):
            cause = (
                f"its volume {claim} is on another node. Move the volume, or pair a controller with"
                " that node."
            )
            yield problem(cause, f"kubectl describe persistentvolume {volume.name}")


def _repels(taint: Taint, program: Program, pod: Pod) -> bool:
    """Return whether a taint of a node keeps a pod, or the pods of a template, from that node."""
    if taint.effect not in ("NoSchedule", "NoExecute"):
        return False
    # A pod has more tolerations than its template. The API server adds these two to every pod, a
    # DaemonSet adds more, and a RuntimeClass can add any. The existing pods show further ones.
    is_own = taint.key.startswith(_OF_KUBERNETES)
    if taint.key in _UNHEARD:
        is_added = taint.effect == "NoExecute"
    else:
        is_added = program.workload.kind == "daemonset" if is_own else bool(pod.spec.runtime_class)
    if is_added and not pod.name:
        return False
    pods = [pod] if pod.name else [pod, *program.pods]
    return not any(
        toleration.tolerates(taint) or toleration.operator in ("Gt", "Lt")
        for known in pods
        for toleration in known.spec.tolerations
    )


def _about(taint: Taint) -> str:
    if taint.key in _UNHEARD:
        return "that node is not ready. Switch it on, or repair it."
    value = f"={taint.value}" if taint.value else ""
    return f"it does not tolerate that node's taint {taint.key}{value}:{taint.effect}."


def _volume_claims(program: Program, pod: Pod) -> list[str]:
    """Name the PersistentVolumeClaims of a pod, or of the first pod that a template leads to."""
    claims = {volume.name: volume.claim for volume in pod.spec.volumes}
    item = program.item
    if item is not None and not pod.name:
        for name in item.volume_templates:
            claims[name] = f"{name}-{item.name}-{item.first_ordinal}"
    return list(filter(None, claims.values()))


def _is_selected(node: Node, terms: Sequence[NodeTerm], *, by_labels: bool = False) -> bool:
    """Return whether a node meets one term of a required node affinity, if there are any terms.

    `by_labels` ignores `matchFields`, as the scheduler does for a volume (CheckNodeAffinity in
    k8s.io/component-helpers, storage/volume/helpers.go).
    """

    def meets(term: NodeTerm) -> bool:
        by_label = (_holds(wanted, node.labels.get(wanted.key)) for wanted in term.labels)
        by_name = (_holds(wanted, node.name) for wanted in term.fields)
        return any(term) and all(by_label) and (by_labels or all(by_name))

    return not terms or any(map(meets, terms))


def _holds(requirement: Requirement, value: str | None) -> bool:
    """Return whether the value of a label meets a requirement. None is a missing label."""
    match requirement.operator:
        case "In":
            return value in requirement.values
        case "NotIn":
            return value not in requirement.values
        case "DoesNotExist":
            return value is None
        case "Gt" | "Lt":
            try:
                difference = int(value or "") - int(requirement.values[0])
            except (ValueError, IndexError):
                return False
            return difference > 0 if requirement.operator == "Gt" else difference < 0
    return value is not None
