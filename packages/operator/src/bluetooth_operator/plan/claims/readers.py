"""Decides whose pods may read a controller, so that no key press reaches the wrong reader.

There are two rules. A device with letter keys that is shared with the node has no reader in any
pod, because that pod would read the passwords at the node's console. A reserved device has
readers only in one namespace.

An administrator reserves any device with `spec.reservedFor`. Without that field, the operator
reserves a keyboard for a prepared claim that asks for it, and records that in `status.reservation`.
Otherwise a waiting pod of another tenant would get the keyboard during a restart, while the person
goes on typing. Any tenant can ask, so this reservation lapses soon after the claim has ended.

A pod can already run when a rule begins to apply. The relay then forwards nothing from the device.
That also affects the permitted pods, because all claims of a device read the same mirrors. No pod
is evicted, so a mistyped namespace ends no game, and the input returns when the field is corrected.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bluezclient import Address

from ...kinds.conditions import rfc3339, seconds
from ...kinds.peripheral import Reservation
from ...world import World, derived
from ..controllers.controller import controllers
from ..controllers.descriptions import is_gamepad, types_letters
from ..controllers.trust import restrictions_of

# For how long a keyboard stays reserved after the last claim that asked for it has ended.
RESERVATION_SECONDS = 600


class PodWarning(NamedTuple):
    """A message for a running pod that gets no input. `pod` is its namespace/name."""

    pod: str
    uid: str
    note: str


@derived
def is_keyboard_of_node(world: World, address: Address, /) -> bool:
    """Return whether a device is shared with the node and can type letters.

    A device whose keys are not known yet does not count. That is safe, because the relay forwards
    only from the input nodes that the operator lists, and these are what decides here.
    """
    return restrictions_of(world, address).is_shared and _has_letters(world, address)


def _has_letters(world: World, address: Address) -> bool:
    found = (controller for controller in controllers(world) if controller.address == address)
    return any(types_letters(world, controller) for controller in found)


def reserved_for(world: World, address: Address) -> str:
    """Return the only namespace whose pods may read a device, or "" if it is not reserved."""
    own = reservation(world, address)
    return own.namespace if own else restrictions_of(world, address).reserved_for


@derived
def reservation(world: World, address: Address, /) -> Reservation | None:
    """Return the operator's own reservation of a keyboard, for `status.reservation`.

    There is none while a prepared claim of another namespace has the keyboard, because the input
    would then be withheld from both. The time runs from when the operator finds the claim gone, so
    a keyboard stays reserved over a reboot of any length.
    """
    if restrictions_of(world, address).reserved_for:
        return None
    claims = world.claims_on(address)
    asking = next((claimed.claim.namespace for claimed in claims if claimed.reserves), "")
    if asking and _has_letters(world, address) and not is_gamepad(world, address):
        found: Reservation | None = Reservation(asking)
    else:
        found = _remaining(world, address)
    if found is None or any(claimed.claim.namespace != found.namespace for claimed in claims):
        return None
    return found


def _remaining(world: World, address: Address) -> Reservation | None:
    """Return the reservation in a Peripheral's status with its end, or None if it has lapsed."""
    peripheral = world.objects.peripherals.get(address)
    known = peripheral.status.reservation if peripheral else None
    if known is None or not known.namespace:
        return None
    latest = world.now + RESERVATION_SECONDS
    # A stored end can be later than that if the node's clock was set back.
    end = min(seconds(known.until) or latest, latest)
    return None if world.has_reached(end) else Reservation(known.namespace, rfc3339(end))


def is_reservation_stored(world: World, address: Address) -> bool:
    """Return whether a device's reservation, if it has one, would outlast the claim that asks."""
    own = reservation(world, address)
    peripheral = world.objects.peripherals.get(address)
    return own is None or peripheral is None or peripheral.status.reservation == own


def is_unread(world: World, address: Address) -> bool:
    """Return whether a device may have a Peripheral that the operator has not read yet."""
    is_awaited = world.cluster is None or address in world.objects.unread
    return is_awaited and address not in world.objects.peripherals


def shared_message(address: Address) -> str:
    """Return why no pod may read a keyboard of the node, and how to change that."""
    return (
        f"Device {address} can type letters and is shared with the node, so no pod may read it. If"
        " you do not need it on the node's console or desktop, run: kubectl patch peripheral"
        f""" {address.dashes} --type merge -p '{{"spec": {{"sharedWithNode": false}}}}'"""
    )


def reserved_message(world: World, address: Address, namespace: str) -> str:
    """Return why a pod of `namespace` may not read a reserved device, and how to change that."""
    own = reservation(world, address)
    end = f" until {own.until}" if own and own.until else ""
    return (
        f"Device {address} is reserved for the namespace {reserved_for(world, address)}{end}. Claim"
        f" another device, or hand this one over with: {reservation_command(address, namespace)}"
    )


def reservation_command(address: Address, namespace: str) -> str:
    """Return the command that reserves a device for a namespace."""
    patch = f"""'{{"spec": {{"reservedFor": "{namespace}"}}}}'"""
    return f"kubectl patch peripheral {address.dashes} --type merge -p {patch}"


def why_withheld(world: World, address: Address) -> str:
    """Return why the running pods get no input from a device and what to do, or "" if they do."""
    if is_keyboard_of_node(world, address):
        return shared_message(address)
    owner = reserved_for(world, address)
    claims = (claimed.claim for claimed in world.claims_on(address))
    foreign = sorted(str(claim) for claim in claims if owner and claim.namespace != owner)
    if not foreign:
        return ""
    return (
        f"Device {address} is reserved for the namespace {owner}. No pod gets its input while these"
        f" claims have it: {', '.join(foreign)}. End their pods, or change spec.reservedFor of the"
        f" Peripheral {address.dashes}."
    )


def may_forward(world: World, address: Address) -> bool:
    """Return whether the relay may forward the input of a device to the pods that have it."""
    return not (is_unread(world, address) or why_withheld(world, address))


def pod_warnings(world: World) -> Iterator[PodWarning]:
    """Yield a warning for each running pod and each device whose input is withheld from it."""
    for claimed in world.prepared:
        if note := why_withheld(world, claimed.address):
            claims = (claim for claim in world.allocated or () if claim.ref == claimed.claim)
            for claim in claims:
                for pod, uid in zip(claim.pods, claim.pod_uids, strict=True):
                    yield PodWarning(pod, uid, note)
