"""Builds a Peripheral's condition InputReady: whether pods can receive the device's events."""

from __future__ import annotations

from collections.abc import Sequence

from bluezclient import Address, DeviceDescription, classify
from inputid.codes import EV_ABS, EV_KEY, EV_REL, EV_SW
from uinputrelay import MAX_PERIPHERALS, NodeState

from ...kinds.conditions import Condition, condition
from ...kinds.reasons import Reason
from ...world import World
from ..controllers.cable import usb_cable_message
from ..controllers.controller import Controller, is_connected
from ..controllers.descriptions import description_of
from ..controllers.missing_input_node import lacks_input_node, lacks_service_records
from ..controllers.stability import stability
from .device_limit import relayed_devices
from .eviction_after_device_change import reason_to_evict

# The maximum number of differences between a device and its mirrors in one message.
MAX_DIFFERENCES = 8


def input_ready(world: World, controller: Controller) -> Condition:
    """Return a controller's condition InputReady: whether pods can receive its events."""
    if _is_not_an_input_device(world, controller):
        message = "The device is paired. It has no keys or buttons that a pod could claim."
        return condition("InputReady", False, Reason.NOT_AN_INPUT_DEVICE, message)
    if controller.address not in relayed_devices(world):
        message = (
            f"Node {world.node} has more than {MAX_PERIPHERALS} devices, which is the most that a"
            " relay serves. Unpair another one, or pair this one on another node."
        )
        return condition("InputReady", False, Reason.TOO_MANY_DEVICES, message)
    if world.relay is None:
        message = (
            f"The relay on node {world.node} does not answer. If this lasts, look at the pods of"
            " the DaemonSet uinputrelay."
        )
        return condition("InputReady", False, Reason.RELAY_UNAVAILABLE, message)
    # The mirrors of an earlier pairing can still exist, but no event will reach them.
    if lacks_service_records(world, controller):
        message = "The pairing ended before the services of the device were read. Pair it again."
        return condition("InputReady", False, Reason.PAIRING_INCOMPLETE, message)
    if lacks_input_node(world, controller.address):
        if world.relay_state(controller.address).on_usb:
            message = usb_cable_message(world, controller)
            return condition("InputReady", False, Reason.ON_USB_CABLE, message)
        fault = stability(world, controller)
        message = (
            "The device is connected, but has no device file yet. If none appears, the operator"
            " ends the connection; if the device stays off then, press a button. "
        )
        dmesg = f'If this lasts, run "dmesg" on node {world.node} to see why.'
        message += fault.message if fault else dmesg
        return condition("InputReady", False, Reason.INPUT_NODE_MISSING, message)
    if sends_nothing(world.mirrors(controller.address)):
        message = (
            "The device sends no events, because its HID descriptor is missing. Pair it again."
        )
        return condition("InputReady", False, Reason.NO_EVENTS, message)
    paths = [node.path for node in world.mirrors(controller.address) if node.path]
    relayed = world.relay_state(controller.address)
    mirror_errors = [node.error for node in world.mirrors(controller.address) if node.error]
    if paths and not mirror_errors:
        error = f"{relayed.error}." if relayed.error else ""
        sentences = (
            f"Pods receive {', '.join(paths)}.",
            _differences(world.mirrors(controller.address)),
            reason_to_evict(world, controller.address),
            error,
        )
        message = " ".join(filter(None, sentences))
        return condition("InputReady", True, Reason.MIRRORS_READY, message)
    if message := relay_error(world, controller.address):
        return condition("InputReady", False, Reason.RELAY_ERROR, message)
    return condition("InputReady", False, Reason.NO_INPUT_NODE, _why_no_node(world, controller))


def _why_no_node(world: World, controller: Controller) -> str:
    """Return the message that says why no input node of a controller is known, and what to do."""
    if fault := stability(world, controller):
        return fault.message
    if is_connected(world, controller):
        return "The device has no device files yet. They appear a few seconds after the pairing."
    return "The buttons of the device are not known yet. Press a button to connect it."


def relay_error(world: World, address: Address) -> str:
    """Return a sentence with the first error that the relay reports for a device, or "" if none."""
    relayed = world.relay_state(address)
    errors = (*(node.error for node in world.mirrors(address)), relayed.error)
    first = next(filter(None, (*errors, *(node.error for node in relayed.nodes))), "")
    return first and f"The relay on node {world.node} reports an error: {first}."


def _is_not_an_input_device(world: World, controller: Controller) -> bool:
    """Return whether a device is known not to be an input device, such as a sensor or a speaker.

    The answer is True only after the bond is stored, because an advertisement lists only some
    services of a device, whereas the bond lists all of them.
    """
    stored = controller.stored
    if stored is None or stored.snapshots or world.relay_state(controller.address).nodes:
        return False
    bond = DeviceDescription.from_bond(stored.files.get("info", b""))
    return bool(bond.uuids) and not any(
        classify.is_input_device(known.class_of_device, known.appearance, known.uuids)
        for known in (bond, description_of(controller))
    )


def sends_nothing(mirrors: Sequence[NodeState]) -> bool:
    """Return whether a device has virtual input devices, but none with a key, an axis or a switch.

    That is the case for a device with an empty HID descriptor.
    """
    kinds = (EV_KEY, EV_REL, EV_ABS, EV_SW)
    return bool(mirrors) and not any(
        mirror.snapshot.codes(kind) for mirror in mirrors for kind in kinds
    )


def _differences(mirrors: Sequence[NodeState]) -> str:
    """Return a sentence on how the virtual input devices differ from the real device, or ""."""
    texts = list(dict.fromkeys(text for node in mirrors for text in node.differences))
    more = f"; and {len(texts) - MAX_DIFFERENCES} more" if len(texts) > MAX_DIFFERENCES else ""
    listed = "; ".join(texts[:MAX_DIFFERENCES])
    return f"These device files differ from the device as follows: {listed}{more}." if texts else ""
