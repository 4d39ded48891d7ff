"""Reconciles the Peripheral of each bonded device: creates it, writes its status, applies its spec.

The module also unpairs a device, but only if its Peripheral has a deletionTimestamp. If a bond has
vanished, a radio was unplugged or a Secret cannot be read, the operator reports that in a condition
and deletes nothing.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bluezclient import Link, readable

from .. import names
from ..kinds.bond_secret import secret_name
from ..kinds.conditions import Condition, condition, rfc3339, settle
from ..kinds.peripheral import MAX_PODS, Peripheral, PeripheralStatus
from ..kinds.reasons import Reason
from ..kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from ..kinds.restrictions import Restrictions
from ..world import World
from .actions import (
    Action,
    Adopt,
    FinishUnpairing,
    Precondition,
    SetBlocked,
    SetDeviceAlias,
    SetTrusted,
    WriteStatus,
)
from .claims.eviction_after_device_change import HOW_TO_RESTART, reason_to_evict
from .claims.guest_status import guest_condition, guest_status
from .claims.input_ready import input_ready
from .claims.player_numbers import player_of, seats_by_player
from .claims.readers import reservation, reserved_for, why_withheld
from .claims.releases import released_at
from .claims.tolerations import has_expired
from .controllers.battery import battery, last_battery, recorded_battery
from .controllers.blocking import awaits_restart
from .controllers.connected_condition import connected_condition
from .controllers.controller import Controller, controllers, is_reachable, last_connected_at
from .controllers.descriptions import classes_of, input_kind_of, is_gamepad, types_letters
from .controllers.stability import stability
from .controllers.unpairing import is_being_unpaired, obstacle_of_unpairing, unpair
from .events import peripheral_events
from .keys.pairing_records import is_pairing, open_requests, pairing_record_of
from .radio_ownership import local_radios, owned_adapters
from .radios.faults import not_responding
from .radios.not_ready_reasons import radio_problem
from .radios.restart_pending_condition import waiting_reset, waiting_restart
from .storage.bonds_removed_by_others import missing_bond_message
from .storage.radio_readiness import is_starting, to_load
from .storage.saving_to_secrets import saving_problem
from .usage.devices_delaying_restart import devices_in_use
from .usage.le_repairs import has_failed


def peripherals(world: World) -> Iterator[Action]:
    """Yield the actions that create, update and unpair the Peripherals of this node's radios."""
    if world.cluster is None:
        return
    for controller in controllers(world):
        if controller.address not in world.objects.unread:
            yield from _served(world, controller)
    listed = {controller.address for controller in controllers(world)} | world.objects.unread
    for address, peripheral in world.objects.peripherals.items():
        if address in listed or peripheral.adapter not in owned_adapters(world):
            continue
        stored = world.objects.bonds.get(address)
        if stored is None:
            yield from _without_bond(world, peripheral)
        elif stored.adapter != peripheral.adapter:
            # The key belongs to another radio. If no node has that radio, as after the restore of
            # an old backup, only this operator can hand the Peripheral over to the leader.
            yield from _adopt(world, Controller(stored.adapter, address, None, stored), peripheral)


def _served(world: World, controller: Controller) -> Iterator[Action]:
    """Yield the actions that create, update or unpair the Peripheral of one controller."""
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is not None and peripheral.metadata.deleting:
        yield from _unpair(world, peripheral, controller)
    elif peripheral is None or peripheral.adapter != controller.adapter:
        yield from _adopt(world, controller, peripheral)
    else:
        yield from _update(world, peripheral, controller)


def _adopt(world: World, controller: Controller, peripheral: Peripheral | None) -> Iterator[Adopt]:
    """Yield the action that creates a controller's Peripheral, or assigns it to this radio.

    The action also sets the finalizer. If the device has a Secret, the Secret decides which radio
    the Peripheral belongs to. Without a Secret, a Peripheral is created only while the
    PairingRequest that paired the device is open.
    """
    stored = controller.stored
    precondition = None
    if stored is not None and stored.adapter != controller.adapter:
        return
    if stored is not None:
        precondition = Precondition.secret(stored)
    elif peripheral is None:
        pairing_record = pairing_record_of(world, (controller.adapter, controller.address))
        request = open_requests(world).get(pairing_record.request) if pairing_record else None
        if request is None:
            return
        precondition = Precondition.of(PAIRINGREQUESTS, request.metadata)
    name = controller.address.dashes
    labels = {names.ADAPTER_LABEL: controller.adapter.dashes}
    over = peripheral.metadata.version if peripheral else None
    restrictions = stored.restrictions if stored and not peripheral else Restrictions()
    yield Adopt(
        PERIPHERALS, name, names.PERIPHERAL_FINALIZER, labels, over, precondition, restrictions
    )


def _update(world: World, peripheral: Peripheral, controller: Controller) -> Iterator[Action]:
    """Yield the actions that update a Peripheral's metadata and status, and apply its spec."""
    if not peripheral.metadata.is_adopted(names.PERIPHERAL_FINALIZER):
        yield from _adopt(world, controller, peripheral)
    if not is_starting(world, controller.adapter):
        conditions = conditions_of(world, peripheral, controller)
        yield from write(world, peripheral, _base_status(world, peripheral, controller), conditions)
    if not peripheral.problem:
        yield from _spec(world, peripheral, controller)


def _unpair(world: World, peripheral: Peripheral, controller: Controller) -> Iterator[Action]:
    """Yield the status update of a deleted Peripheral, and the next step of its unpairing."""
    conditions = conditions_of(world, peripheral, controller)
    yield from write(world, peripheral, _base_status(world, peripheral, controller), conditions)
    starting = is_starting(world, controller.adapter)
    yield from unpair(world, peripheral, controller, radio_is_starting=starting)


def _unpairing(world: World, controller: Controller) -> str:
    """Return the message for a device that is being unpaired, with the cause of any delay."""
    claims = ", ".join(
        sorted(str(claimed.claim) for claimed in world.claims_on(controller.address))
    )
    if not claims:
        return f"The device is being unpaired. {obstacle_of_unpairing(world, controller)}".strip()
    message = f"The device is in use. The pods that use these claims have to end: {claims}."
    return message if world.taints_supported else f"{message} {HOW_TO_RESTART}"


def _spec(world: World, peripheral: Peripheral, controller: Controller) -> Iterator[Action]:
    """Yield the calls to bluetoothd that apply a Peripheral's `spec.trusted` and `spec.alias`.

    Nothing is applied to a device without a bond, so a device is never trusted before it is bonded.
    Unblocking waits while a pairing runs. If it needs a restart of bluetoothd, it also waits until
    no device is in use.
    """
    device = controller.device
    spec = peripheral.spec
    if device is None or not device.bonded:
        return
    has_to_wait = is_pairing(world) or (awaits_restart(world, controller) and devices_in_use(world))
    if device.blocked and spec.trusted and not has_to_wait:
        yield SetBlocked(controller.adapter, controller.address, False)
    if device.trusted != spec.trusted:
        yield SetTrusted(controller.adapter, controller.address, spec.trusted)
    # If no alias is set, bluetoothd reports the device's name as its alias. Setting the alias to ""
    # restores that default.
    alias = readable(spec.alias) or device.name
    if alias and alias != device.alias:
        yield SetDeviceAlias(controller.adapter, controller.address, readable(spec.alias))


def write(
    world: World,
    peripheral: Peripheral,
    status: PeripheralStatus,
    conditions: Sequence[Condition],
) -> Iterator[WriteStatus]:
    """Yield a write of this status and these conditions, unless the Peripheral already has them.

    The write includes the events about the change.
    """
    generation = peripheral.metadata.generation
    known = peripheral.status.conditions
    status = replace(
        status,
        operator_namespace=world.namespace,
        observed_generation=generation,
        conditions=settle(conditions, known, generation, world.now),
    )
    if status != peripheral.status:
        events = tuple(peripheral_events(peripheral.status, status))
        yield WriteStatus(PERIPHERALS, peripheral.metadata, status, events)


def _base_status(world: World, peripheral: Peripheral, controller: Controller) -> PeripheralStatus:
    """Return the desired status of a controller's Peripheral, without the conditions."""
    device = controller.device
    known = peripheral.status
    prepared = world.claims_on(controller.address)
    claims = tuple(sorted(str(claimed.claim) for claimed in prepared))
    paired_at, request = _pairing(world, controller, known)
    released = released_at(world, controller.address)
    # udev handles input nodes in any order. A gamepad's motion sensors alone have the kind "other".
    is_partial = world.relay_state(controller.address).waits_for_udev
    return PeripheralStatus(
        address=controller.address.colons,
        device_name=(device.name if device else None) or known.device_name,
        adapter=controller.adapter.dashes,
        node=world.node,
        connected=is_reachable(world, controller),
        bonded=bool(controller.bonded),
        battery=battery(world, controller),
        last_battery=last_battery(world, controller),
        inputs=known.inputs if is_partial else classes_of(world, controller),
        input_kind=known.input_kind if is_partial else input_kind_of(world, controller.address),
        types_letters=types_letters(world, controller) or None,
        claims=claims,
        pods=_pods(world, peripheral, claims),
        released_at=rfc3339(released) if released and is_gamepad(world, controller.address) else "",
        reservation=reservation(world, controller.address),
        guest=guest_status(world, peripheral),
        player=player_of(world, controller.address),
        possible_players=tuple(sorted(seats_by_player(world, controller.address))),
        last_connected_at=last_connected_at(world, controller),
        secret=secret_name(controller.address) if controller.stored else "",
        paired_at=paired_at,
        request=request,
    )


def _pods(world: World, peripheral: Peripheral, claims: tuple[str, ...]) -> tuple[str, ...]:
    """Return the pods that use these prepared claims, for `status.pods`.

    A pod that has ended stays listed until its claim has released the device, because
    deploy/base/successors.yaml lets the pod's successor wait for that moment. While the allocated
    claims are not known, the pods in the current status are kept, unless the claims have changed.
    """
    known = peripheral.status
    if world.allocated is None:
        return known.pods if claims == known.claims else ()
    pods = {
        pod
        for claim in world.allocated
        if any(allocation.device == peripheral.metadata.name for allocation in claim.allocations)
        for pod in claim.pods
        if str(claim.ref) in claims or pod in known.pods
    }
    return tuple(sorted(pods)[:MAX_PODS])


def _pairing(world: World, controller: Controller, known: PeripheralStatus) -> tuple[str, str]:
    """Return when the device was last paired, and the namespace/name of its PairingRequest.

    A first pairing is recorded as soon as its bond is saved, because the request can be deleted the
    moment it has finished. Without that request, the values of the current status are kept.
    """
    made_for = controller.stored.request if controller.stored else None
    for request in world.objects.requests:
        if request.metadata.uid == made_for:
            paired_at = request.status.finished_at or known.paired_at or rfc3339(world.now)
            return paired_at, request.metadata.key
    return known.paired_at, known.request


def conditions_of(
    world: World, peripheral: Peripheral, controller: Controller
) -> tuple[Condition, ...]:
    """Return the desired conditions of a Peripheral.

    Their order is Ready, Bonded, BondStored, InputReady, Connected, and after a fault Stable. Guest
    comes last.
    """
    link = world.bluez.links.get((controller.adapter, controller.address))
    needed = (
        _bonded(world, controller, link),
        _stored(world, controller),
        input_ready(world, controller),
    )
    connected = connected_condition(world, controller)
    optional = filter(
        None, [stability(world, controller), guest_condition(world, controller.address)]
    )
    return (_ready(world, peripheral, controller, needed), *needed, connected, *optional)


def _ready(
    world: World, peripheral: Peripheral, controller: Controller, needed: Sequence[Condition]
) -> Condition:
    """Return the condition Ready, which says whether a pod can claim the device, even if it sleeps.

    `needed` are the conditions that Ready depends on. Ready is False with the reason of the first
    of them that is not True, or with a reason of its own, such as an unpairing or a block. A device
    that is not an input device can be Ready without the condition InputReady.
    """
    if peripheral.metadata.deleting:
        return condition("Ready", False, Reason.UNPAIRING, _unpairing(world, controller))
    if not peripheral.spec.trusted:
        message = "The device is blocked, because spec.trusted is false. Set it to true to use it."
        return condition("Ready", False, Reason.NOT_TRUSTED, message)
    if awaits_restart(world, controller) and (waiting := waiting_restart(world)):
        return condition("Ready", False, Reason.DEVICES_IN_USE, waiting)
    if controller.device is not None and controller.device.blocked:
        return condition("Ready", False, Reason.NOT_TRUSTED, "The device is being unblocked.")
    missing = next((required for required in needed if not required.holds), None)
    if missing is not None and missing.reason != Reason.NOT_AN_INPUT_DEVICE:
        return condition("Ready", False, missing.reason, missing.message)
    if peripheral.problem:
        return condition(
            "Ready", False, Reason.INVALID_SPEC, f"{peripheral.problem}. Correct this field."
        )
    if missing is not None:
        return condition("Ready", True, Reason.NOT_AN_INPUT_DEVICE, missing.message)
    if why := reason_to_evict(world, controller.address):
        return condition("Ready", False, Reason.NODE_MOVED, why)
    if fault := _radio_fault(world, controller):
        return condition("Ready", False, *fault)
    # The device itself is usable, so a pod that may read it can claim it when it is free.
    if world.claims_on(controller.address) and (why := why_withheld(world, controller.address)):
        return condition("Ready", True, Reason.INPUT_WITHHELD, why)
    return condition("Ready", True, Reason.READY, _when_claimable(world, controller))


def _radio_fault(world: World, controller: Controller) -> tuple[Reason, str] | None:
    """Return why a button press would not connect the device although its radio is on, or None."""
    if problem := not_responding(world, controller.adapter):
        return problem
    if not has_failed(world, controller):
        return None
    if world.is_unused(controller.adapter):
        return Reason.CONNECTION_FAILED, (
            "A connection has failed, and the operator does not reset an unused radio. If this"
            " lasts, pair the device with another radio."
        )
    repairing = (
        "A connection has failed. Wait until the operator has repaired the fault, and then press a"
        " button."
    )
    return Reason.CONNECTION_FAILED, waiting_reset(world, controller.adapter) or repairing


def _when_claimable(world: World, controller: Controller) -> str:
    """Return the message for a Ready device, which says when a pod can claim it."""
    if withheld := why_withheld(world, controller.address):
        return withheld
    owner = reserved_for(world, controller.address)
    pod = f"A pod of the namespace {owner}" if owner else "A pod"
    if is_reachable(world, controller) or not world.taints_supported:
        return f"{pod} can claim the device."
    if has_expired(world, controller.address.dashes):
        return f"{pod} can claim the device when it is connected. A claim's toleration has run out."
    return (
        f"{pod} can claim the device when it is connected, or with a claim that tolerates"
        f" {names.TAINT_DISCONNECTED}."
    )


def _bonded(world: World, controller: Controller, link: Link | None) -> Condition:
    """Return the condition Bonded: whether bluetoothd has a working key for the device."""
    problem = radio_problem(world, controller.adapter)
    # While a radio is being unplugged, bluetoothd shows it switched off and without its devices
    # (src/adapter.c, adapter_remove). That says nothing about their bonds.
    is_shown = controller.device is not None and controller.adapter in local_radios(world)
    if problem is not None and not is_shown:
        return condition("Bonded", None, *problem)
    if controller.bonded and link is not None and link.key_missing:
        message = (
            "The device refuses its key. It was probably paired with another host. Pair it again."
        )
        return condition("Bonded", False, Reason.KEY_MISSING, message)
    if controller.bonded:
        return condition("Bonded", True, Reason.BONDED, "bluetoothd has the keys of the device.")
    if controller.stored is not None and controller.stored.refusal:
        message = f"bluetoothd cannot load the stored bond: {controller.stored.refusal}."
        return condition("Bonded", False, Reason.BOND_INVALID, message)
    if controller.stored in to_load(world) and (waiting := waiting_restart(world)):
        return condition("Bonded", False, Reason.DEVICES_IN_USE, waiting)
    message = missing_bond_message(world, controller.stored)
    return condition("Bonded", False, Reason.BOND_MISSING, message)


def _stored(world: World, controller: Controller) -> Condition:
    """Return the condition BondStored, which says whether the bond is saved in a usable Secret."""
    stored = controller.stored
    name = secret_name(controller.address)
    problem = saving_problem(world, controller.adapter, controller.address)
    if problem and not (stored and stored.problem):
        message = f"The bond cannot be saved, and is lost with the operator's pod: {problem}."
        return condition("BondStored", False, Reason.BOND_NOT_SAVED, message)
    if stored is None or stored.adapter != controller.adapter:
        message = "The bond is being saved. This takes a few seconds after the pairing."
        return condition("BondStored", False, Reason.SAVING_BOND, message)
    if stored.problem:
        message = f"Secret {name} cannot be read: {stored.problem}. {stored.remedy}"
        return condition("BondStored", False, Reason.SECRET_UNREADABLE, message)
    if stored.refusal:
        message = f"The bond in Secret {name} cannot be restored: {stored.refusal}."
        return condition("BondStored", False, Reason.BOND_INVALID, message)
    on_disk = world.bond_files.get((controller.adapter, controller.address), stored.files)
    if lost := ", ".join(sorted(stored.files.keys() - on_disk.keys())):
        message = (
            f"The bond is in Secret {name}. bluetoothd has lost a part of it: {lost}. Restart the"
            " operator's pod to restore it."
        )
        return condition("BondStored", True, Reason.PARTLY_LOST, message)
    return condition("BondStored", True, Reason.STORED, f"The bond is in Secret {name}.")


def _without_bond(world: World, peripheral: Peripheral) -> Iterator[Action]:
    """Yield the actions for a Peripheral whose device has neither a bond nor a Secret.

    If a user has deleted the Peripheral, the action completes that deletion. Otherwise all its
    conditions become False with the reason BondRemoved.
    """
    if peripheral.metadata.deleting:
        if is_being_unpaired(world, peripheral.address):
            yield FinishUnpairing(peripheral.metadata)
        return
    message = (
        "The operator has no key of the device. Restore a backup, or pair it again. First run"
        ' "kubectl bluetooth doctor", which finds keys in other namespaces. If the Go operator has'
        ' paired it, run "kubectl bluetooth migrate" instead.'
    )
    conditions = [
        condition(type_, False, Reason.BOND_REMOVED, message)
        for type_ in ("Ready", "Bonded", "BondStored", "InputReady", "Connected")
    ]
    known = peripheral.status
    status = PeripheralStatus(
        address=peripheral.address.colons,
        device_name=known.device_name,
        adapter=known.adapter,
        node=known.node,
        last_battery=recorded_battery(known, world.now),
        paired_at=known.paired_at,
        request=known.request,
    )
    yield from write(world, peripheral, status, conditions)
