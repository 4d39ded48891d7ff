"""Explains which parameters of a claim have no effect on a controller.

An example is rumble on a gamepad without motors. The pod starts anyway, because the parameters of
one DeviceClass have to work with every gamepad.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bluezclient import Address
from uinputrelay import NodeState, can_rumble, fitting_axes, shown_by

from .delivery import joysticks
from .hidraw import gets_hidraw
from .parameters import AXES, HIDRAW, RUMBLE, Lights, Parameters


def unmet(
    address: Address,
    asked: Parameters,
    mirrors: Sequence[NodeState],
    kind: str,
    *,
    admin_access: bool = False,
) -> Iterator[str]:
    """Yield a message for each of a claim's requests that a controller cannot meet.

    Only axes, joydev, hidraw, rumble and lights are checked. A message includes the remedy if there
    is one. `kind` is the input kind of the controller, such as "gamepad".
    """
    for gamepad in joysticks(mirrors, kind):
        yield from _too_large(address, asked, gamepad)
    if asked.has_joydev:
        yield from _joydev(address, joysticks(mirrors, kind))
    if HIDRAW in asked.discovery and not gets_hidraw(asked, mirrors):
        yield (
            f"Controller {address} has no hidraw device, because it is not a DualSense or a"
            " DualShock 4."
        )
    if admin_access:
        if asked.feedback or asked.lights != Lights():
            yield (
                "A claim with adminAccess cannot use the rumble or the lights of controller"
                f" {address}."
            )
        return
    if RUMBLE in asked.feedback and not any(mirror.rumble for mirror in mirrors):
        yield _without_rumble(address, mirrors)
    shown = {name for mirror in mirrors for name in shown_by(mirror.snapshot)}
    # With `order`, the player number is meant for whichever gamepads can show it. The preset "game"
    # of `kubectl bluetooth use` sets both for every gamepad, without being asked for lights.
    optional = {"player"} if asked.order else set()
    if lacking := [name for name in asked.lights.to_json() if name not in shown | optional]:
        yield f"Controller {address} has no lights for {' and '.join(lacking)}."


def _too_large(address: Address, asked: Parameters, gamepad: NodeState) -> Iterator[str]:
    """Yield a message if the relay ignores a fuzz or a flat, because it would silence its axis."""
    fitting = fitting_axes(gamepad.snapshot, asked.axes_by_code)
    ignored = []
    for name, axis in asked.axes.items():
        kept = fitting[AXES[name]]
        if kept.flat != axis.flat:
            ignored.append(f"flat {axis.flat} of {name}")
        if kept.fuzz != axis.fuzz:
            ignored.append(f"fuzz {axis.fuzz} of {name}")
    if ignored:
        yield (
            f"Controller {address} ignores {', '.join(ignored)}. A value has to be less than half"
            " of the range that the axis has on this model."
        )


def _joydev(address: Address, mirrors: Sequence[NodeState]) -> Iterator[str]:
    if not mirrors:
        yield f"Controller {address} is not a joystick, so it has no joydev device file."
    elif any(mirror.joystick is None for mirror in mirrors):
        yield (
            f'Controller {address} has no joydev device file. Run "modprobe joydev" on its node,'
            " and start the pod again."
        )


def _without_rumble(address: Address, mirrors: Sequence[NodeState]) -> str:
    """Return the message that tells a user why a claim that asks for rumble does not get it.

    Either the controller has no motors, the relay is too old, or a claim with admin access
    still has the mirrors of an earlier claim without rumble.
    """
    if not any(can_rumble(mirror.snapshot) for mirror in mirrors):
        return f"Controller {address} cannot rumble."
    if not any(mirror.can_rumble for mirror in mirrors):
        return (
            f"The relay does not support rumble for controller {address}. Update the relay, and"
            " start the pod again."
        )
    return (
        f"Controller {address} does not rumble, because a claim with adminAccess still has its"
        " device files without rumble. End that claim's pod, and start this one again."
    )
