"""The whole plan for one World: the actions, and the desired state of each declarative part."""

from __future__ import annotations

from dataclasses import dataclass, replace

from draplugin import Device
from uinputrelay import DesiredState

from ..kinds.reasons import Reason
from ..world import World
from . import leader, peripherals, status_repairs, uninstall
from .actions import Action, BluezCall, SwitchOff, TakeDown, Unpair, UpdateClaimNodes
from .claims import cdi_updates, evictions, relay, resource_slice, tolerations
from .controllers import (
    battery,
    connecting,
    le_kernel_entries,
    le_repairs,
    switching_off,
    wake_press,
)
from .controllers.le_kernel_entries import LeDevice
from .health import Health, health
from .keys import privacy
from .pairing import hints, phases, retention, window
from .pairing.window import DesiredWindow
from .radios import adapters, faults, node_problem
from .storage import ledger_and_receipts, loading_and_removal, removed_bonds, saving_to_secrets
from .storage.ledger_and_receipts import Storage


@dataclass(frozen=True, slots=True)
class Plan:
    """Actions and desired states.

    A desired state that is None stays as it is. Without any device the slice is deleted.
    `next_deadline` is the time at which the plan changes without any event, in seconds since the
    epoch. `problem` says why the node has no usable radio.
    """

    actions: tuple[Action, ...] = ()
    windows: tuple[DesiredWindow, ...] = ()
    devices: tuple[Device, ...] | None = None
    relay: DesiredState | None = None
    storage: Storage | None = None
    next_deadline: float | None = None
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
    deadlines = (
        *adapters.deadlines(world),
        *battery.deadlines(world),
        *connecting.deadlines(world),
        *hints.deadlines(world),
        *switching_off.deadlines(world),
        *le_repairs.deadlines(world),
        *phases.deadlines(world),
        *removed_bonds.deadlines(world),
        *retention.deadlines(world),
        *tolerations.deadlines(world),
        *wake_press.deadlines(world),
    )
    listed = resource_slice.devices(world)
    return Plan(
        actions=(
            *evictions.marks(world, listed),
            *uninstall.check(world),
            *status_repairs.repairs(world),
            *adapters.adapters(world),
            *privacy.records(world),
            *faults.resets(world),
            *loading_and_removal.local_bonds(world),
            *saving_to_secrets.secrets(world),
            *peripherals.peripherals(world),
            *connecting.connections(world),
            *switching_off.switching_off(world),
            *le_repairs.le_repairs(world),
            *phases.pairing_requests(world),
            *cdi_updates.claim_nodes(world),
            *leader.leader(world),
        ),
        windows=tuple(window.desired_windows(world)),
        devices=listed,
        relay=relay.desired_state(world),
        storage=ledger_and_receipts.storage(world) if world.bluez.available else None,
        receipts=ledger_and_receipts.receipts(world),
        next_deadline=min((at for at in deadlines if at > world.now), default=None),
        problem=node_problem.node_problem(world),
        le_devices=frozenset(le_kernel_entries.le_devices(world)),
        health=health(world),
    )
