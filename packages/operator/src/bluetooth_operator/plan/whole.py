"""The whole plan for one World: the actions, and the desired state of each declarative part."""

from __future__ import annotations

from dataclasses import dataclass, replace

from draplugin import Device
from uinputrelay import DesiredState

from ..kinds.reasons import Reason
from ..world import World
from . import (
    adapters,
    battery,
    claim_nodes,
    connections,
    devices,
    evictions,
    le_devices,
    le_repairs,
    leader,
    node_problem,
    pairing_hints,
    pairing_requests,
    pairing_window,
    peripherals,
    radio_faults,
    relay,
    repairs,
    retention,
    switching_off,
    tolerations,
    uninstall,
    wake_press,
)
from .actions import Action, BluezCall, SwitchOff, TakeDown, Unpair, UpdateClaimNodes
from .health import Health, health
from .keys import privacy, records, removed_bonds, saving, steps
from .keys.records import Storage
from .le_devices import LeDevice
from .pairing_window import DesiredWindow


@dataclass(frozen=True, slots=True)
class Plan:
    """Actions and desired states.

    A desired state that is None stays as it is. Without any device the slice is deleted.
    `next_instant` is the time at which the plan changes without any event, in seconds since the
    epoch. `problem` says why the node has no usable radio.
    """

    actions: tuple[Action, ...] = ()
    windows: tuple[DesiredWindow, ...] = ()
    devices: tuple[Device, ...] | None = None
    relay: DesiredState | None = None
    storage: Storage | None = None
    next_instant: float | None = None
    problem: tuple[Reason, str] | None = None
    le_devices: frozenset[LeDevice] = frozenset()
    receipts: frozenset[str] | None = None
    health: Health | None = None


def plan(world: World) -> Plan:
    """Make the whole plan; it is empty until all objects have been listed once.

    Before that, the operator knows neither the stored bonds nor the Peripherals, and its desired
    state would remove every mirror from the relay.
    """
    if world.cluster is None or world.is_loading:
        return Plan()
    whole = _plan(world)
    return _without_writes(whole) if world.is_stale else whole


def _without_writes(whole: Plan) -> Plan:
    """What a node does with objects that may be outdated: its controllers go on working."""
    kinds = BluezCall | UpdateClaimNodes | SwitchOff | TakeDown
    local = (action for action in whole.actions if isinstance(action, kinds))
    actions = tuple(action for action in local if not isinstance(action, Unpair))
    return replace(whole, actions=actions, devices=None, storage=None, receipts=None)


def _plan(world: World) -> Plan:
    if world.uninstall.active:
        return Plan(tuple(uninstall.uninstall(world)))
    instants = (
        *adapters.instants(world),
        *battery.instants(world),
        *connections.instants(world),
        *pairing_hints.instants(world),
        *switching_off.instants(world),
        *le_repairs.instants(world),
        *pairing_requests.instants(world),
        *removed_bonds.instants(world),
        *retention.instants(world),
        *tolerations.instants(world),
        *wake_press.instants(world),
    )
    listed = devices.devices(world)
    return Plan(
        actions=(
            *evictions.marks(world, listed),
            *uninstall.check(world),
            *repairs.repairs(world),
            *adapters.adapters(world),
            *privacy.records(world),
            *radio_faults.resets(world),
            *steps.local_bonds(world),
            *saving.secrets(world),
            *peripherals.peripherals(world),
            *connections.connections(world),
            *switching_off.switching_off(world),
            *le_repairs.le_repairs(world),
            *pairing_requests.pairing_requests(world),
            *claim_nodes.claim_nodes(world),
            *leader.leader(world),
        ),
        windows=tuple(pairing_window.desired_windows(world)),
        devices=listed,
        relay=relay.desired_state(world),
        storage=records.storage(world) if world.bluez.available else None,
        receipts=records.receipts(world),
        next_instant=min((at for at in instants if at > world.now), default=None),
        problem=node_problem.node_problem(world),
        le_devices=frozenset(le_devices.le_devices(world)),
        health=health(world),
    )
