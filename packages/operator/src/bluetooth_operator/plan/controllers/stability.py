"""Builds the condition Stable, which remembers a gamepad's fault between its connections.

A gamepad that connects and disconnects in a loop, or whose kernel driver fails, looks like a
sleeping gamepad most of the time. So the condition stays False until the gamepad has been
connected, with its input nodes, for a minute. It exists only while it is False, and taints nothing.

Any classic input device also has the condition after a connection that ended without input. That
fault depends on milliseconds, so it ends as soon as a connection works.
"""

from __future__ import annotations

import re

from ...kinds.conditions import Condition, condition
from ...kinds.reasons import Reason
from ...world import World
from .controller import Controller
from .descriptions import is_gamepad
from .missing_input_node import has_failed_driver, lacks_input_node, lacks_service_records
from .radio_name import name_hint

STABLE = "Stable"
_PROVEN_AFTER = 60.0  # seconds
# The seconds within which `bluezclient.Link.flapping` counts the short connections.
_FLAPPING_WINDOW = 60.0
# The kernel's bug 220061, which Linux 6.15 has repaired (commit c82b6357a546).
_DROPPED = (
    "The device has connected and disconnected without giving input. Probably Linux has refused it"
    " because it was faster than the radio. Switch it on again. If this happens often, install"
    " Linux 6.15 or newer on the node, or use another radio."
)
# The vendor IDs in a modalias, and the names. A clone copies both.
_XBOX = re.compile("v045E|Xbox", re.IGNORECASE)
_SWITCH = re.compile("v057Ep200[679]|Pro Controller|Joy-Con", re.IGNORECASE)
# xpadneo issue 308, Batocera issue 3512.
_FOR_XBOX = (
    "Xbox controllers with old firmware do that. Update its firmware with the app Xbox Accessories,"
    " on Windows or on an Xbox, and pair it again."
)
# DanielOgorchock/linux, issues 10, 45 and 51.
_FOR_CLONE = (
    "Many gamepads of other makers do not work with Linux in their Switch mode. Choose another mode"
    " on the gamepad, such as X-input or Android, and pair it again."
)


def stability(world: World, controller: Controller) -> Condition | None:
    """Return the condition Stable of a device with a fault, or None if it has no fault."""
    # After an interrupted pairing, each connection ends at once. The cure is another pairing.
    if lacks_service_records(world, controller):
        return None
    fault = _lasting_fault(world, controller)
    if fault is not None and fault.reason == Reason.DRIVER_FAILED:
        return fault
    if message := drop_message(world, controller):
        return condition(STABLE, False, Reason.DROPS_WITHOUT_INPUT, message)
    return fault


def drop_message(world: World, controller: Controller) -> str:
    """Return the likely cause and the cures if the last connection gave no input, or else ""."""
    empty = world.empty_connections.get(controller.address)
    if empty is None or not empty.is_latest:
        return ""
    return f"{_DROPPED} {_advice_for_model(world, controller)}".strip()


def is_flapping(world: World, controller: Controller) -> bool:
    """Return whether a device had three short connections, and none that ended without input."""
    link = world.bluez.links.get((controller.adapter, controller.address))
    if link is None or not link.flapping:
        return False
    empty = world.empty_connections.get(controller.address)
    return empty is None or empty.ended + _FLAPPING_WINDOW < (link.ended or world.now)


def _lasting_fault(world: World, controller: Controller) -> Condition | None:
    """Return the fault that stays in a gamepad's status until it has worked for a minute."""
    # Remotes make short connections on purpose.
    if not is_gamepad(world, controller.address) or _has_proven_itself(world, controller):
        return None
    is_on_usb = world.relay_state(controller.address).on_usb
    if has_failed_driver(world, controller.address) and not is_on_usb:
        message = f"The kernel's driver has failed for it. {_driver_advice(world, controller)}"
        return condition(STABLE, False, Reason.DRIVER_FAILED, message)
    peripheral = world.objects.peripherals.get(controller.address)
    outdated = {Reason.DROPS_WITHOUT_INPUT}
    if lacks_input_node(world, controller.address):  # the driver has not failed in this connection
        outdated.add(Reason.DRIVER_FAILED)
    for known in peripheral.status.conditions if peripheral else ():
        if known.type == STABLE and known.reason not in outdated:
            return known
    if is_flapping(world, controller) and not is_on_usb:
        advice = flapping_advice(world, controller)
        message = f"It connects and disconnects again and again. {advice}"
        return condition(STABLE, False, Reason.KEEPS_DISCONNECTING, message)
    return None


def flapping_advice(world: World, controller: Controller) -> str:
    """Return the sentences that say what helps a device whose connections end at once."""
    return _advice_for_model(world, controller) or "Charge the device, or move it closer."


def _advice_for_model(world: World, controller: Controller) -> str:
    model = _model_of(controller)
    if _XBOX.search(model):
        return _FOR_XBOX
    if _SWITCH.search(model):
        return name_hint(world, controller.adapter).strip() or _FOR_CLONE
    return ""


def _driver_advice(world: World, controller: Controller) -> str:
    if _SWITCH.search(_model_of(controller)):
        return _FOR_CLONE
    return (
        "If the gamepad has other modes, choose one and pair it again. Otherwise run"
        f' "dmesg" on node {world.node} to see why.'
    )


def _model_of(controller: Controller) -> str:
    device = controller.device
    return f"{device.modalias} {device.name}" if device is not None else ""


def _has_proven_itself(world: World, controller: Controller) -> bool:
    link = world.bluez.links.get((controller.adapter, controller.address))
    has_nodes = any(node.connected for node in world.relay_state(controller.address).nodes)
    if link is None or not (link.connected and has_nodes):
        return False
    return world.has_reached(link.since + _PROVEN_AFTER)
