"""The refusals and the notes of `kubectl bluetooth use --hidraw`."""

from __future__ import annotations

from collections.abc import Iterator

from ...model.claims.hidraw_parameters import HIDRAW, WARNINGS, WHICH_DEVICES
from ...model.claims.selection import Selection
from ...model.forecast.matching import can_get
from ...model.kinds.claims import DeviceClass, Template
from ...model.names import GROUP
from ...model.state.cluster import ClusterState
from ...problem import USAGE, Problem

_CONTRADICTIONS = {
    "reader": (
        "--hidraw lets a program drive the motors, and --preset reader only lets it read. Leave out"
        " one of them."
    ),
    "kiosk": (
        "--hidraw applies to the gamepads of a game, and --preset kiosk selects none. Leave out the"
        " preset, or add --players."
    ),
}
_NO_GAMEPAD = (
    "--hidraw applies to gamepads, and none of these devices is known as one. Name a DualSense or a"
    " DualShock 4 that has connected once, or add --players."
)


def refuse_without_effect(template: Template, preset: str) -> None:
    """Raise Problem if no request of a claim template for --hidraw asks for the hidraw device."""
    if not Selection.of(template).hidraw:
        raise Problem(_CONTRADICTIONS.get(preset, _NO_GAMEPAD), USAGE)


def notes(now: ClusterState, template: Template) -> Iterator[str]:
    """Yield what a user should know about the hidraw device, if a claim template asks for it."""
    if not Selection.of(template).hidraw:
        return
    yield from WARNINGS
    devices = template.devices
    if any(map(_sets_axes, now.classes_of(devices))):
        yield "The parameter axes of the DeviceClass does not apply, because hidraw has no filter."
    capable = (controller for controller in now.controllers if controller.attributes.get(HIDRAW))
    # There are no slices if the user may not read them.
    if now.slices and not any(can_get(now, devices, controller) for controller in capable):
        yield (
            "None of the selected controllers has the attribute hidraw, so the pod gets only their"
            f" device files in /dev/input. {WHICH_DEVICES}"
        )


def _sets_axes(device_class: DeviceClass) -> bool:
    ours = (block for block in device_class.config if block.driver == GROUP)
    return any(block.parameters.get("axes") for block in ours)
