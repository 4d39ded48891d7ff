"""Decides whether a claim can get a controller's filtered hidraw device.

That device gives a program all input of a DualSense or DualShock 4, and lets it drive the motors.
So a claim whose other parameters promise less than that is refused.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bluezclient import Address
from uinputrelay import NodeState, has_hidraw

from .input_classes import input_classes
from .parameters import HIDRAW, RUMBLE, Parameters


def gets_hidraw(parameters: Parameters, mirrors: Sequence[NodeState]) -> bool:
    """Return whether a claim asks for a hidraw device, and the controller's model can have one."""
    return HIDRAW in parameters.discovery and any(has_hidraw(mirror.snapshot) for mirror in mirrors)


def hidden_twins(
    controllers: Mapping[Address, tuple[Parameters, Sequence[NodeState]]],
) -> Iterator[str]:
    """Yield a warning for each controller of a claim that SDL may not see.

    SDL ignores every event node with the ids of a gamepad that it uses through hidraw.
    """
    ids = {
        address: {(mirror.snapshot.vendor, mirror.snapshot.product) for mirror in mirrors}
        for address, (_, mirrors) in controllers.items()
    }
    with_hidraw = {address for address, asked in controllers.items() if gets_hidraw(*asked)}
    for address in sorted(controllers.keys() - with_hidraw):
        if any(ids[address] & ids[other] for other in with_hidraw):
            yield (
                f"SDL does not see controller {address} in a container that has the hidraw device"
                " of the same model. Add the word hidraw to its request too."
            )


def conflict(
    parameters: Parameters, mirrors: Sequence[NodeState], kind: str, *, admin_access: bool
) -> str:
    """Return why these parameters cannot apply to a hidraw device, and what to change, or "".

    `mirrors` are the controller's virtual input devices, and `kind` is its input kind.
    """
    classes = input_classes((mirror.snapshot for mirror in mirrors), kind)
    if admin_access:
        return "a claim with adminAccess only watches a controller. Remove the word hidraw"
    if parameters.inputs is not None and not parameters.inputs.issuperset(classes):
        return f"the hidraw device delivers all input. Set inputs to [{', '.join(classes)}]"
    if RUMBLE not in parameters.feedback:
        return "the hidraw device drives the motors. Set feedback to [rumble]"
    if parameters.axes:
        return "the hidraw device has no noise filter or dead zone. Set axes to {}"
    return ""
