"""Decides whether a claim can get a controller's filtered hidraw device.

That device gives a program all input of a DualSense or DualShock 4, and lets it drive the motors.
So a claim whose other parameters promise less than that is refused.
"""

from __future__ import annotations

from collections.abc import Sequence

from uinputrelay import NodeState, has_hidraw

from .input_classes import input_classes
from .parameters import HIDRAW, RUMBLE, Parameters


def gets_hidraw(parameters: Parameters, mirrors: Sequence[NodeState]) -> bool:
    """Return whether a claim asks for a hidraw device, and the controller's model can have one."""
    return HIDRAW in parameters.discovery and any(has_hidraw(mirror.snapshot) for mirror in mirrors)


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
