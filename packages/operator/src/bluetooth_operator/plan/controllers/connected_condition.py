"""Builds a Peripheral's condition Connected: why a device is not connected, and what to do."""

from __future__ import annotations

from bluezclient import Reason

from ...kinds.conditions import Condition, condition, seconds
from ...kinds.reasons import Reason as OwnReason
from ...world import SwitchedOff, World
from ..radio_ownership import local_radios
from .battery import last_battery
from .cable import usb_cable_message
from .controller import Controller, is_on_cable
from .stability import drop_message, flapping_advice, is_flapping

# For this many seconds after the operator has switched a device off, the node does not connect it
# again. Some devices look for their host for a while before they switch off.
PAUSE = 60.0
_MESSAGES = {
    Reason.CONNECTED: "The device is connected.",
    Reason.NEVER_CONNECTED: "The device has not connected yet. Switch it on.",
    Reason.ASLEEP: "The device is asleep. Press a button to wake it.",
    Reason.LINK_LOST: "The device is out of range, or its battery is empty.",
    Reason.DISCONNECTED_BY_DEVICE: "The device has disconnected. Press a button to connect it.",
    Reason.DISCONNECTED_BY_REQUEST: "The operator has disconnected the device.",
    Reason.DISCONNECTED_BY_HOST: "The node has disconnected the device.",
    Reason.AUTHENTICATION_FAILED: (
        "The device has refused its key. If this happens again, pair the device again."
    ),
    Reason.HOST_SUSPENDED: "The node was suspended. Press a button to connect the device.",
    Reason.ADAPTER_POWERED_OFF: "The radio is off. The operator is switching it on.",
    Reason.ADAPTER_REMOVED: "The radio is not plugged in. Plug it in.",
    Reason.BOND_REMOVED: "The device has no bond any more. Pair it again.",
    Reason.UNSPECIFIED: "The device is not connected. Press a button to connect it.",
}
_FLAPPING = " The connection has ended three times within a minute."
# Reasons that stay true until the device connects again, even if the operator restarts.
_LASTING = frozenset(
    {
        Reason.ASLEEP,
        Reason.LINK_LOST,
        Reason.DISCONNECTED_BY_DEVICE,
        Reason.DISCONNECTED_BY_REQUEST,
        Reason.DISCONNECTED_BY_HOST,
        Reason.AUTHENTICATION_FAILED,
        Reason.HOST_SUSPENDED,
        Reason.UNSPECIFIED,
    }
)

# With these reasons, the running operator has not seen how the last connection ended.
_NO_EVIDENCE = (Reason.NEVER_CONNECTED, Reason.BLUETOOTH_UNAVAILABLE)
# The reasons for a disconnection that an empty battery can have caused.
_LEFT_BY_ITSELF = (
    Reason.ASLEEP,
    Reason.LINK_LOST,
    Reason.DISCONNECTED_BY_DEVICE,
    Reason.UNSPECIFIED,
)
# A battery with at most this charge, in percent, is probably empty. This is the lowest value that
# Sony's gamepads report (drivers/hid/hid-playstation.c).
_EMPTY = 5
_RADIO_PROBLEMS = (Reason.ADAPTER_REMOVED, Reason.ADAPTER_POWERED_OFF)


def last_disconnection(world: World, controller: Controller) -> tuple[Reason, float]:
    """Return why a controller is disconnected, and since when, in seconds since the epoch.

    If the controller has not connected since the operator started, the answer is taken from the
    condition Connected of its Peripheral.
    """
    link = world.bluez.links.get((controller.adapter, controller.address))
    if link is not None and link.reason not in _NO_EVIDENCE:
        return link.reason, link.since
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral:
        for known in peripheral.status.conditions:
            if known.type == "Connected" and (
                known.holds or known.reason == OwnReason.ON_USB_CABLE
            ):
                return Reason.UNSPECIFIED, world.now  # it disconnected while no operator ran
            if known.type == "Connected" and known.reason in _LASTING:
                return Reason(known.reason), seconds(known.last_transition_time) or world.now
    return Reason.NEVER_CONNECTED, world.now


def connected_condition(world: World, controller: Controller) -> Condition:
    """Return the condition Connected of a controller's Peripheral.

    The reason is a `bluezclient.Reason`, OnUsbCable or ConnectedByCable. The status is Unknown
    while bluetoothd is unavailable, unless the controller is on its cable or known to be asleep.
    """
    if is_on_cable(world, controller):
        message = f"The device is connected through a USB cable of node {world.node}."
        return condition("Connected", True, OwnReason.CONNECTED_BY_CABLE, message)
    # Keep the reason Asleep even if bluetoothd starts late after a reboot, because the wake press
    # depends on it.
    if not world.bluez.available and last_disconnection(world, controller)[0] is not Reason.ASLEEP:
        reason = Reason.BLUETOOTH_UNAVAILABLE
        message = world.bluetoothd_problem
        return condition("Connected", None, reason, message)
    device = controller.device
    flapping = ""
    if is_flapping(world, controller):
        flapping = f"{_FLAPPING} {flapping_advice(world, controller)}"
    if device is not None and device.connected:
        message = f"{_MESSAGES[Reason.CONNECTED]}{flapping}"
        return condition("Connected", True, Reason.CONNECTED, message)
    if world.relay_state(controller.address).on_usb:
        message = usb_cable_message(world, controller)
        return condition("Connected", False, OwnReason.ON_USB_CABLE, message)
    reason, _ = last_disconnection(world, controller)
    radio = local_radios(world).get(controller.adapter)
    if reason in _RADIO_PROBLEMS and radio is not None and radio.powered:
        reason = Reason.UNSPECIFIED  # the radio works again, and the device has not connected since
    if reason not in _MESSAGES or reason is Reason.CONNECTED:
        reason = Reason.UNSPECIFIED
    dropped = "" if reason in _RADIO_PROBLEMS else drop_message(world, controller)
    cause = (
        dropped
        or _switched_off(world, controller)
        or _empty_battery_message(world, controller, reason)
    )
    message = cause or _MESSAGES[reason]
    return condition("Connected", False, reason, f"{message}{flapping}")


def _empty_battery_message(world: World, controller: Controller, reason: Reason) -> str:
    """Return the message for a device that disconnected with an almost empty battery, or ""."""
    last = last_battery(world, controller)
    if reason not in _LEFT_BY_ITSELF or last is None or not last.low or last.percentage > _EMPTY:
        return ""
    return (
        f"The battery is probably empty: it was at {last.percentage} % when the device"
        " disconnected. Charge the device, and then press a button."
    )


def _switched_off(world: World, controller: Controller) -> str:
    """Return the message for a device that was disconnected as idle or on request, or ""."""
    switched_off = _last_switch_off(world, controller)
    device = controller.device
    if switched_off is None or device is None:
        return ""
    cause = (
        f"after {switched_off.idle_seconds} s without use"
        if switched_off.idle_seconds
        else "on request"
    )
    needs_node = device.reconnect_mode == "host" or device.class_of_device is None
    press = (
        "In a minute, press" if needs_node and was_just_switched_off(world, controller) else "Press"
    )
    return f"The operator has disconnected the device {cause}. {press} a button to connect it."


def was_just_switched_off(world: World, controller: Controller) -> bool:
    """Return whether the operator has disconnected a controller within the last `PAUSE` seconds."""
    switched_off = world.switched_off.get(controller.address)
    return (
        switched_off is not None
        and world.has_reached(switched_off.at)
        and not world.has_reached(switched_off.at + PAUSE)
    )


def _last_switch_off(world: World, controller: Controller) -> SwitchedOff | None:
    """Return when and why the operator disconnected a controller as idle or on a user's request.

    The result is None if the controller's last connection ended in any other way.
    """
    switched_off = world.switched_off.get(controller.address)
    link = world.bluez.links.get((controller.adapter, controller.address))
    if switched_off is None or link is None or link.reason is not Reason.DISCONNECTED_BY_REQUEST:
        return None
    return switched_off if abs(link.since - switched_off.at) < PAUSE else None
