"""Finds the reasons for which a restart helps a running workload, even if no other one stops."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..claims.selection import SWITCHED_ON
from ..finding import Status
from ..programs import Program, allocated_to
from ..snapshot import Controller, Snapshot
from .demand import Demand, taken

_AT_START = "A pod gets its controllers when it starts"


class Gain(NamedTuple):
    """A reason to restart a running workload."""

    # The controllers that the restart would release, add, or give another player.
    controllers: Sequence[Controller]
    status: Status
    # The reason, without its last full stop.
    text: str
    # Whether the user cannot play with any controller that is on, or not as player 1.
    is_for_sleep: bool = False


def losses(cluster: Snapshot, has: Sequence[Controller]) -> Iterator[Gain]:
    """Yield a reason to restart for each controller that its pod cannot keep."""
    for controller in has:
        known = cluster.paired(controller.name)
        if known.is_deleted:
            text = f"{controller} is being unpaired, so its pod has to end"
        elif controller.attributes.get("unavailable") == "gone":
            text = f"{controller} is no longer paired with its node, so its pod has to start again"
        elif known.ready.reason == "NodeMoved":
            text = f"The device files of {controller} have changed, so its pod has to start again"
        else:
            continue
        yield Gain([controller], "problem", text)


def improvements(
    cluster: Snapshot, program: Program, demand: Demand, free: Sequence[str]
) -> Iterator[Gain]:
    """Yield the reasons why new pods on the same nodes would have better controllers.

    `free` names the controllers that no other workload has.
    """
    held = allocated_to(cluster, program)
    # A running pod stays on a node that is cordoned, but its successor cannot go there.
    for node in sorted({controller.node for controller in held} & set(demand.nodes)):
        has = [controller for controller in held if controller.node == node]
        replicas = sum(pod.spec.node_name == node for pod in program.pods)
        pods = demand.pods(node, free, max(replicas, 1), stays_on_node=True)
        if any(found.is_kept_from(program.workload.namespace) for found in taken(*pods)):
            continue  # the new pods would not start
        yield from _more_controllers(cluster, has, taken(*pods))
        for pod in pods[:1]:
            for request, controllers in zip(demand.requests, pod, strict=True):
                kept = [controller for controller in controllers if controller in has]
                yield from _first_player(cluster, request.order, kept)


def playable(cluster: Snapshot, controllers: Sequence[Controller]) -> list[Controller]:
    """Return the controllers that are on, and have no fault."""
    return [found for found in controllers if found.is_on and not cluster.fault_of(found)]


def _more_controllers(
    cluster: Snapshot, has: Sequence[Controller], gets: Sequence[Controller]
) -> Iterator[Gain]:
    # Nobody wants a restart for the keyboard with which they type on the node.
    wanted = [
        controller
        for controller in playable(cluster, gets)
        if controller in has or not cluster.paired(controller.name).is_shared
    ]
    new = [controller for controller in wanted if controller not in has]
    if len(wanted) <= len(playable(cluster, has)):
        return
    text = f"{new[0]} is on and free, and the claim has room for it."
    if off := [controller for controller in has if not controller.is_on and controller not in gets]:
        text = f"It has {off[0]}, which is off, while {new[0]} is on and free."
    yield Gain(new, "problem", f"{text} {_AT_START}", not playable(cluster, has))


def _first_player(
    cluster: Snapshot, order: str, controllers: Sequence[Controller]
) -> Iterator[Gain]:
    """Yield a warning if player 1 is off, and only a restart makes another gamepad player 1."""
    if order not in ("connected", "paired", SWITCHED_ON):
        return
    on = playable(cluster, controllers)
    for first in controllers:
        if cluster.paired(first.name).player != 1 or first.is_on or not on:
            continue
        if not any(1 in cluster.paired(other.name).possible_players for other in on):
            text = f"Player 1 is {first}, which is off. A restart makes {on[0]} player 1"
            yield Gain(on, "warning", text, is_for_sleep=True)
