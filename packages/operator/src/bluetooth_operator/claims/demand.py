"""Combines the parameters of all prepared claims on one controller."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

import inputid
from inputid.codes import EV_KEY, EV_MSC
from uinputrelay import Axis, Lights, ReservedNumber, Snapshot, largest
from uinputrelay.model import MAX_RESERVED

from .classes import node_classes
from .parameters import AXES, RUMBLE, Parameters
from .prepared import PreparedController

MSC_SCAN = 4  # linux/input-event-codes.h


def event_types(
    snapshot: Snapshot, all_parameters: Iterable[Parameters], kind: str
) -> frozenset[int] | None:
    """The event types of one input node that at least one of the claims receives.

    None means all events: a claim without `inputs` receives them, and so does one that names all
    classes of the node. If the result is empty, the relay does not read the input node. `kind` is
    the input kind of the device.
    """
    classes = node_classes(snapshot, kind)
    wanted: frozenset[str] = frozenset()
    for parameters in all_parameters:
        if parameters.inputs is None:
            return None
        wanted |= parameters.inputs & classes
    if wanted and wanted == classes:
        return None
    types = [inputid.event_types(name, snapshot.capabilities) for name in wanted]
    return frozenset().union(*types, _scan_codes(snapshot, types))


def _scan_codes(snapshot: Snapshot, types: Iterable[frozenset[int]]) -> frozenset[int]:
    """EV_MSC for a node that sends only the scan codes of its keys (MSC_SCAN) with it."""
    has_keys = any(EV_KEY in found for found in types)
    sends_scan_codes = tuple(snapshot.types.get(EV_MSC, ())) == (MSC_SCAN,)
    return frozenset({EV_MSC}) if has_keys and sends_scan_codes else frozenset()


def axes(all_parameters: Iterable[Parameters]) -> Mapping[int, Axis]:
    """The largest fuzz and the largest flat of each axis in any claim."""
    return largest(
        *(
            {AXES[name]: Axis(axis.fuzz, axis.flat) for name, axis in parameters.axes.items()}
            for parameters in all_parameters
        )
    )


def rumble(all_parameters: Iterable[Parameters]) -> bool:
    """Whether a claim asks for rumble."""
    return any(RUMBLE in parameters.feedback for parameters in all_parameters)


def lights(all_parameters: Iterable[Parameters]) -> Lights:
    """The lights of the one claim that can have any: that without admin access."""
    asked = (Lights(each.lights.player, each.lights.color) for each in all_parameters)
    return next((each for each in asked if each != Lights()), Lights())


def reserved_numbers(
    controllers: Iterable[PreparedController], *, joysticks: bool = False
) -> tuple[ReservedNumber, ...]:
    """The numbers of the event nodes or jsN of prepared claims, which no other mirror gets.

    The list is cut at the number that the relay accepts. That is several for each pod of a node.
    """
    numbers = {
        ReservedNumber(node.major, node.minor, controller.address.colons, node.fingerprint)
        for controller in controllers
        for node in (controller.joysticks if joysticks else controller.nodes)
    }
    return tuple(sorted(numbers))[:MAX_RESERVED]
