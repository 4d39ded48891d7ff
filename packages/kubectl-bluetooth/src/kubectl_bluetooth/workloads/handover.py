"""Decides which workloads have to stop, so that another workload gets its controllers.

For example, Kodi has the only gamepad that is on, and a game asks for up to two gamepads. The game
then needs that gamepad, even if a sleeping one is free, so Kodi has to stop. A third workload that
waits for the same gamepad has to stop too, because it would take the gamepad first.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ..kubectl import Object
from ..shared.diagnosis import placement
from ..shared.diagnosis.cluster import Cluster, Controller, Workload, claims_of, options, requests
from ..shared.diagnosis.programs import Program, our_claims, programs
from ..shared.diagnosis.shortage import can_get, matching, untolerated


class Handover(NamedTuple):
    """The controllers that a workload is to get, and the other workloads that are in its way."""

    controllers: Sequence[Controller]
    # The workloads that use some of these controllers, each with the controllers that it uses.
    holders: Mapping[Workload, Sequence[Controller]]
    # The workloads whose pods wait for one of these controllers.
    waiting: Sequence[Workload]


class _Choice(NamedTuple):
    """The controllers that a workload can get on one node."""

    # For each request, the index of the alternative that these controllers satisfy.
    alternatives: list[int]
    controllers: list[Controller]


def plan(cluster: Cluster, program: Program, claims: Sequence[Object]) -> Handover | None:
    """Return how a workload gets the best controllers, or None if stopping others cannot help.

    `claims` are the `devices` fields of the claims of its next pod. Only Deployments and
    StatefulSets can be stopped.
    """
    holders = {
        controller.name: found
        for controller in cluster.controllers
        if (found := _holders(cluster, program, controller)) is not None
    }
    spec = program.next_pod["spec"] if program.next_pod else {}
    nodes = sorted({controller.node for controller in cluster.controllers})
    choices = [
        choice
        for node in nodes
        if placement.obstacle(cluster, spec, node) is None
        and (choice := _choice(cluster, claims, node, holders)) is not None
    ]
    if not choices:
        return None

    def used_by_others(choice: _Choice) -> dict[Workload, list[Controller]]:
        used: dict[Workload, list[Controller]] = {}
        for controller in choice.controllers:
            for holder in holders[controller.name]:
                used.setdefault(holder, []).append(controller)
        return used

    best = min(choices, key=lambda choice: (choice.alternatives, len(used_by_others(choice))))
    used = used_by_others(best)
    waiting = [
        workload
        for workload in _waiting(cluster, best.controllers)
        if workload != program.workload and workload not in used
    ]
    return Handover(best.controllers, used, waiting)


def capacity(cluster: Cluster, program: Program, devices: Object) -> dict[str, int]:
    """Return how many pods of a workload can get controllers on each node, if no other one stops.

    `devices` is the `devices` field of each pod's claim. As in the scheduler, each pod takes its
    best alternative, so one pod for four players can leave no gamepad for a second pod.
    """
    free: dict[str, list[Workload]] = {
        controller.name: []
        for controller in cluster.controllers
        if _holders(cluster, program, controller) == []
    }
    counts: Counter[str] = Counter()
    for node in sorted({controller.node for controller in cluster.controllers}):
        while (choice := _choice(cluster, [devices], node, free)) and choice.controllers:
            counts[node] += 1
            for controller in choice.controllers:
                del free[controller.name]
    return counts


def _holders(cluster: Cluster, program: Program, controller: Controller) -> list[Workload] | None:
    """Return the workloads that have to stop before a program can get a controller.

    The result is None if the controller is unusable, or if its users are unknown or cannot be
    stopped.
    """
    if cluster.fault_of(controller):
        return None
    shared = {key for _, key in claims_of(program.next_pod)} if program.next_pod else set()
    if not controller.claim or controller.claim in shared:
        return []
    if controller.claim not in cluster.claims:
        return None
    users = sorted({Workload.of(pod) for pod in cluster.users(controller.claim)})
    others = [user for user in users if user != program.workload]
    return others if all(_can_be_stopped(cluster, user) for user in others) else None


def _can_be_stopped(cluster: Cluster, workload: Workload) -> bool:
    return bool(workload.use) and workload in cluster.workloads


def _choice(
    cluster: Cluster, claims: Sequence[Object], node: str, holders: Mapping[str, Sequence[Workload]]
) -> _Choice | None:
    """Choose the controllers of one node for all requests, or return None if there are too few.

    `holders` lists the workloads that would have to stop, for each controller that can be had.
    """
    choice = _Choice([], [])
    ours = (
        request
        for devices in claims
        for request in requests(devices)
        if cluster.is_ours({"requests": [request]})
    )
    for request in ours:
        for index, option in enumerate(options(request)):
            if option.get("adminAccess"):  # such a request takes a controller from nobody
                break
            candidates = [
                controller
                for controller in matching(cluster, option)
                if controller.node == node and controller.name in holders
                if controller not in choice.controllers and not untolerated(controller, option)
            ]
            candidates.sort(key=lambda found: (not found.is_on, len(holders[found.name])))
            takes_all = option.get("allocationMode") == "All"
            count = len(candidates) if takes_all else option.get("count", 1)
            if 0 < count <= len(candidates):
                choice.alternatives.append(index)
                choice.controllers.extend(candidates[:count])
                break
        else:
            return None
    return choice


def _waiting(cluster: Cluster, controllers: Sequence[Controller]) -> Iterator[Workload]:
    """Yield the Deployments and StatefulSets with a pod that waits for one of these controllers."""
    for program in programs(cluster):
        claims = (claim for pod in program.pods for claim in our_claims(cluster, pod))
        wants_one = any(
            can_get(cluster, claim.devices, controller)
            for claim in claims
            if not claim.is_allocated
            for controller in controllers
        )
        if not wants_one or not _can_be_stopped(cluster, program.workload):
            continue
        if placement.obstacle(cluster, program.pods[0]["spec"], controllers[0].node) is None:
            yield program.workload
