"""Refuses to prepare a claim whose controller a pod could not use, and tells the user why."""

from __future__ import annotations

from bluezclient import Address, AddressError
from draplugin import Allocation, Claim, Refused

from ... import names
from ...claims.hidraw import conflict, gets_hidraw
from ...claims.input_classes import input_classes
from ...claims.parameters import Parameters
from ...claims.players import parameters_of
from ...kinds.reasons import Reason
from ...plan.claims.eviction_after_device_change import HOW_TO_RESTART
from ...plan.claims.input_ready import relay_error, sends_nothing
from ...plan.claims.readers import (
    is_keyboard_of_node,
    is_unread,
    reserved_for,
    reserved_message,
    shared_message,
)
from ...plan.claims.resource_slice import devices
from ...plan.controllers.controller import controllers
from ...plan.controllers.descriptions import input_kind_of
from ...plan.controllers.trust import is_untrusted
from ...plan.controllers.unpairing import is_being_unpaired
from ...plan.radio_ownership import unread_radios
from ...world import World

_CHOOSE_AGAIN = f"The next pod gets another controller. {HOW_TO_RESTART}"


def refuse_unusable(world: World, claim: Claim, allocation: Allocation) -> None:
    """Raise Refused if a pod could get no input from the controller that a claim was allocated.

    For example, the controller is blocked, or the relay has no virtual input device for it.
    """
    address = address_of(allocation)
    parameters = parameters_of(claim, allocation)
    mirrors = world.mirrors(address)
    if is_being_unpaired(world, address):
        message = f"Controller {address} is being unpaired. {_CHOOSE_AGAIN}"
        raise Refused(message, Reason.UNPAIRING)
    if is_untrusted(world, address) and not world.claims_on(address):
        message = f"Controller {address} is blocked. Set spec.trusted of its Peripheral to true."
        raise Refused(message, Reason.NOT_TRUSTED)
    _refuse_wrong_reader(world, claim, address)
    if world.relay is None:
        message = "The relay on this node does not answer. Its pod is probably starting."
        raise Refused(message, Reason.RELAY_UNAVAILABLE)
    if not mirrors and (error := relay_error(world, address)):
        raise Refused(error, Reason.RELAY_ERROR)
    if not mirrors and _is_gone(world, address):
        message = (
            f"Controller {address} is no longer paired with node {world.node}. {_CHOOSE_AGAIN}"
        )
        raise Refused(message, Reason.NO_INPUT_NODE)
    if not mirrors:
        raise Refused(
            f"Controller {address} has no device file on node {world.node} yet. Switch it on once"
            " while the operator runs, or claim another controller.",
            Reason.NO_INPUT_NODE,
        )
    _refuse_silent(world, address, parameters)
    if gets_hidraw(parameters, mirrors):
        kind = input_kind_of(world, address)
        if why := conflict(parameters, mirrors, kind, admin_access=bool(allocation.admin_access)):
            message = f"discovery: controller {address} cannot get hidraw, because {why}."
            raise Refused(message, "InvalidParameters")
    if not world.taints_supported:
        _refuse_untolerated(world, allocation)


def _refuse_wrong_reader(world: World, claim: Claim, address: Address) -> None:
    """Raise Refused if the pods of a claim may not read a controller, even with admin access."""
    if is_unread(world, address):
        message = f"The operator has not read the Peripheral of {address} yet. It is starting."
        raise Refused(message, "ApiUnavailable")
    if is_keyboard_of_node(world, address):
        message = f"A new pod can get another controller. {shared_message(address)}"
        raise Refused(message, "SharedWithNode")
    if reserved_for(world, address) not in ("", claim.namespace):
        raise Refused(reserved_message(world, address, claim.namespace), "Reserved")


def _is_gone(world: World, address: Address) -> bool:
    """Return whether a controller was unpaired or has moved, as opposed to not being read yet."""
    is_known = world.cluster is not None and address not in world.objects.unread
    has_started = is_known and world.bluez.available and not unread_radios(world)
    return has_started and all(controller.address != address for controller in controllers(world))


def address_of(allocation: Allocation) -> Address:
    """Return the address in the name of an allocated device. Raises Refused for another name."""
    try:
        return Address(allocation.device)
    except AddressError:
        raise Refused(
            f"{allocation.device!r} is not a device of this driver.", "UnknownDevice"
        ) from None


def _refuse_silent(world: World, address: Address, parameters: Parameters) -> None:
    """Raise Refused if a claim would never receive an input event from this controller.

    That is the case if the controller's HID descriptor is missing, or if the controller offers none
    of the classes in the claim's parameter `inputs`.
    """
    mirrors = world.mirrors(address)
    if sends_nothing(mirrors):
        raise Refused(
            f"Controller {address} sends no events, because its HID descriptor is missing. Pair it"
            " again.",
            Reason.NO_EVENTS,
        )
    present = input_classes((mirror.snapshot for mirror in mirrors), input_kind_of(world, address))
    if parameters.inputs is not None and parameters.inputs.isdisjoint(present):
        wanted = ", ".join(sorted(parameters.inputs))
        raise Refused(
            f"inputs: controller {address} has none of these classes: {wanted}. It has:"
            f" {', '.join(present) or 'none'}.",
            "NoMatchingInput",
        )


def _refuse_untolerated(world: World, allocation: Allocation) -> None:
    """Raise Refused if the allocated device has a taint that the claim does not tolerate.

    The scheduler normally checks that. It cannot if the API server drops taints, as Kubernetes 1.33
    to 1.35 do by default. 1.35 then drops tolerations too (kubernetes #132927), so the taint of a
    disconnected controller is always accepted here.
    """
    device = next((listed for listed in devices(world) if listed.name == allocation.device), None)
    if device:
        for taint in device.taints:
            if taint.key != names.TAINT_DISCONNECTED and not allocation.tolerates(taint):
                raise Refused(
                    f"{allocation.device} is tainted {taint.key}:{taint.effect}. Run"
                    f' "kubectl describe peripheral {allocation.device}" to see why.',
                    "TaintNotTolerated",
                )
