"""Finds the reasons for which a restart helps a running workload, even if no other one stops."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..claims.selection import SWITCHED_ON
from ..devices.participation import Part, Role
from ..finding import Status
from ..programs.program import Program, allocated_to
from ..state.cluster import ClusterState, Controller
from .demand import Demand, taken
from .guests import guests_of, joined, parts_of_free

_BY_RESTART = "A restart lets that controller play"


class Gain(NamedTuple):
    """A reason to restart a running workload."""

    # The controllers that the restart would release, add, or give another player.
    controllers: Sequence[Controller]
    status: Status
    # The reason, without its last full stop.
    text: str
    # Whether the user cannot play with any controller that is on, or not as player 1.
    is_for_sleep: bool = False
    # Whether it needs the guest of another game. Only a user who wants to play then gets a restart.
    takes_guest: bool = False


def losses(cluster: ClusterState, has: Sequence[Controller]) -> Iterator[Gain]:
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
    cluster: ClusterState, program: Program, demand: Demand, free: Sequence[str]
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
        yield from _more_controllers(cluster, program, has, taken(*pods))
        for pod in pods[:1]:
            for request, controllers in zip(demand.requests, pod, strict=True):
                kept = [controller for controller in controllers if controller in has]
                yield from _first_player(cluster, request.order, kept)


def playable(cluster: ClusterState, controllers: Sequence[Controller]) -> list[Controller]:
    """Return the controllers that are on, and have no fault."""
    return [found for found in controllers if found.is_on and not cluster.fault_of(found)]


def _more_controllers(
    cluster: ClusterState, program: Program, has: Sequence[Controller], gets: Sequence[Controller]
) -> Iterator[Gain]:
    """Yield a reason to restart if more people could play with `gets` than can play now."""
    # Nobody wants a restart for the keyboard with which they type on the node.
    wanted = [
        controller
        for controller in playable(cluster, gets)
        if controller in has or not cluster.paired(controller.name).is_shared
    ]
    parts = parts_of_free(cluster)
    guests = [guest for guest in joined(cluster, program) if guest.node == has[0].node]
    pending = [found for found in wanted if parts.get(found.name, Part()).role is Role.PENDING]
    playing = [*playable(cluster, has), *guests, *pending]
    if len(wanted) <= len(playing):
        return
    new = [controller for controller in wanted if controller not in playing]
    elsewhere = [found for found in new if parts.get(found.name, Part()).needs_no_restart]
    takes_guest = len(wanted) - len(elsewhere) <= len(playing)
    concerned = new if takes_guest else [found for found in new if found not in elsewhere]
    first = concerned[0]
    part = parts.get(first.name, Part())
    off = [controller for controller in has if not controller.is_on and controller not in gets]
    if part.role is Role.WAITING and first in guests_of(cluster, program):
        text = f"{first} waits for a player, because the game has started with fewer gamepads."
    elif off:
        text = f"It has {off[0]}, which is off, while {first} is on and free."
    else:
        text = f"{first} is on and free, and the program has room for it."
    sentences = " ".join(filter(None, (text, part.message, _BY_RESTART)))
    yield Gain(concerned, "problem", sentences, not playing, takes_guest)


def _first_player(
    cluster: ClusterState, order: str, controllers: Sequence[Controller]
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
