"""The whole plan for one World: the actions, and the desired state of each declarative part."""

from __future__ import annotations

from dataclasses import dataclass

from draplugin import Device
from uinputrelay import DesiredState

from ..kinds.reasons import Reason
from ..world import World
from . import (
    absent_radios,
    adapters,
    claim_nodes,
    devices,
    node_problem,
    pairing_requests,
    pairing_window,
    peripherals,
    relay,
    repairs,
    secrets,
    uninstall,
    wake_press,
)
from .absent_radios import AbsentRadio
from .actions import Action
from .pairing_window import DesiredWindow


@dataclass(frozen=True, slots=True)
class Plan:
    """Actions and desired states.

    If `devices`, `relay` or `absent_radios` is None, the slice, the relay or the files of bonds
    stay as they are. Without any device the slice is deleted. `next_instant` is the time at which
    the plan changes without any event, in seconds since the epoch. `problem` says why the node has
    no usable radio.
    """

    actions: tuple[Action, ...] = ()
    windows: tuple[DesiredWindow, ...] = ()
    devices: tuple[Device, ...] | None = None
    relay: DesiredState | None = None
    absent_radios: tuple[AbsentRadio, ...] | None = None
    next_instant: float | None = None
    problem: tuple[Reason, str] | None = None


def plan(world: World) -> Plan:
    """Make the whole plan; it is empty until all objects have been listed once.

    Before that, the operator knows neither the stored bonds nor the Peripherals, and its desired
    state would remove every mirror from the relay.
    """
    if world.cluster is None:
        return Plan()
    if world.uninstall.active:
        return Plan(tuple(uninstall.uninstall(world)))
    instants = (
        *adapters.instants(world),
        *pairing_requests.instants(world),
        *wake_press.instants(world),
    )
    return Plan(
        actions=(
            *uninstall.check(world),
            *repairs.repairs(world),
            *adapters.adapters(world),
            *secrets.secrets(world),
            *peripherals.peripherals(world),
            *pairing_requests.pairing_requests(world),
            *claim_nodes.claim_nodes(world),
        ),
        windows=tuple(pairing_window.desired_windows(world)),
        devices=devices.devices(world),
        relay=relay.desired_state(world),
        absent_radios=tuple(absent_radios.absent_radios(world)) if world.bluez.available else None,
        next_instant=min((at for at in instants if at > world.now), default=None),
        problem=node_problem.node_problem(world),
    )
