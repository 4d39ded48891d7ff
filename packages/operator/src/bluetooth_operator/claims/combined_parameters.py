"""Merges the parameters of all claims on one controller into one set of settings for the relay.

The settings are the axis filters, rumble and lights. The module also lists the device numbers that
pods already use, which the relay must not give to another device.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from uinputrelay import MAX_RESERVED, Axis, Lights, NodeState, ReservedNumber, fitting_axes, largest

from .parameters import RUMBLE, Parameters
from .prepared import PreparedController


def axes(all_parameters: Iterable[Parameters], gamepads: Iterable[NodeState]) -> Mapping[int, Axis]:
    """Return the noise filter (fuzz) and the dead zone (flat) of each axis that a claim sets.

    The keys are evdev axis codes. If several claims configure an axis, the largest values apply.
    A value that is too large for the controller's joystick mirrors, `gamepads`, is left out first,
    so that it does not hide the value of another claim.
    """
    settings = [parameters.axes_by_code for parameters in all_parameters]
    for gamepad in gamepads:
        settings = [fitting_axes(gamepad.snapshot, asked) for asked in settings]
    return largest(*settings)


def rumble(all_parameters: Iterable[Parameters]) -> bool:
    """Return whether any of the claims with these parameters requests rumble."""
    return any(RUMBLE in parameters.feedback for parameters in all_parameters)


def lights(all_parameters: Iterable[Parameters]) -> Lights:
    """Return the player number and the colour that the claims on a controller request.

    Only the one claim without admin access can set lights, so the first that sets any is used.
    """
    asked = (
        Lights(parameters.lights.player, parameters.lights.color) for parameters in all_parameters
    )
    return next((requested for requested in asked if requested != Lights()), Lights())


def reserved_numbers(
    controllers: Iterable[PreparedController], *, joysticks: bool = False
) -> tuple[ReservedNumber, ...]:
    """Return the major and minor numbers of the device files that prepared claims have received.

    The relay must not give these numbers to another virtual input device, because a pod could then
    read that device.

    These are the numbers of the event nodes, or with `joysticks` the numbers of the nodes jsN. The
    list is cut to the length that the relay accepts, which allows several for each pod of a node.
    """
    numbers = {
        ReservedNumber(node.major, node.minor, controller.address.colons, node.fingerprint)
        for controller in controllers
        for node in (controller.joysticks if joysticks else controller.nodes)
    }
    return tuple(sorted(numbers))[:MAX_RESERVED]
