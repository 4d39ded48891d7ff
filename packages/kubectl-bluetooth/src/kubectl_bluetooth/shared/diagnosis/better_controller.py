"""Finds out whether a running pod would get more or better controllers if it were restarted."""

from __future__ import annotations

from ..finding import Finding
from ..objects import Object
from .cluster import Cluster, Controller, Workload, devices_of, key_of, options, requests, results
from .shortage import matching, untolerated


def better_controller(
    cluster: Cluster, pod: Object, entry: Object, claim: Object
) -> Finding | None:
    """Return a finding if a connected, free controller would serve a pod's claim better.

    That is the case if the claim has received fewer controllers than it allows, or a controller
    that is off. The finding names the free controller and says how to get it, usually by a restart.
    `entry` is the item of the pod's resourceClaims that refers to `claim`.
    """
    users = cluster.users(key_of(claim))
    pods = [user for user in users if Workload.of(user) == Workload.of(pod)] or [pod]
    for request in requests(devices_of(claim)):
        own = {
            result["device"]
            for result in results(claim)
            if result["request"].split("/")[0] == request["name"]
        }
        allocated = [controller for controller in cluster.controllers if controller.name in own]
        first = options(request)[0]
        free = [
            controller
            for controller in matching(cluster, first)
            if _is_waiting(cluster, controller, first)
        ]
        off = [controller for controller in allocated if not controller.is_on]
        on_same_node = [
            controller for controller in free if allocated and controller.node == allocated[0].node
        ]
        if on_same_node and (
            len(allocated) < first.get("count", 1) or first.get("allocationMode") == "All"
        ):
            return _restart(
                pods, entry, f"{on_same_node[0]} is on and free, and the claim has room for it."
            )
        if on_same_node and off:
            return _restart(
                pods,
                entry,
                f"It has {off[0]}, which is off, while {on_same_node[0]} is on and free.",
            )
        if free and off and off == allocated:
            text = (
                f"It has {off[0]}, which is off. {free[0]} is on and free on node {free[0].node}."
            )
            return Finding("warning", f"{text} A nodeSelector makes it run there.")
    return None


def _is_waiting(cluster: Cluster, controller: Controller, option: Object) -> bool:
    """Return whether a controller is connected and available to the device request `option`.

    That requires that no claim uses it, that it is not shared with the node, and that the request
    tolerates its taints.
    """
    is_taken = controller.claim or cluster.paired(controller.name).is_shared
    return controller.is_on and not (is_taken or untolerated(controller, option))


def _restart(pods: list[Object], entry: Object, why: str) -> Finding:
    """Return a problem that advises restarting these pods so that they get other controllers.

    `why` is the first sentence of the message. For a Deployment or a StatefulSet, the finding
    includes the command. `entry` is the item of the pods' resourceClaims that requests the
    controllers.
    """
    workload = Workload.of(pods[0])
    text = f"{why} A pod gets its controllers when it starts"
    if not workload.use:
        return Finding("problem", f"{text}, so delete it and create it again.")
    if "resourceClaimTemplateName" in entry:
        return Finding("problem", f"{text}:", f"kubectl rollout restart {workload.arguments}")
    # A claim that is not generated from a template keeps its devices for as long as any pod uses
    # it. So all pods have to end before the next one starts.
    scale = f"kubectl scale {workload.arguments} --replicas="
    names = " ".join(f"pod/{pod['metadata']['name']}" for pod in pods)
    wait = f"kubectl wait --for=delete {names} -n {workload.namespace} --timeout=5m"
    return Finding("problem", f"{text}:", f"{scale}0 && {wait}; {scale}{len(pods)}")
