"""Decides which gamepads of a claim with `order: switchedOn` may take each other's players.

The relay exchanges only the input node with the buttons and the sticks. A program that also reads
other devices of a gamepad would combine the buttons of one gamepad with the motion of another.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bluezclient import Address
from uinputrelay import NodeState, Snapshot, can_exchange, has_common_layout

from .delivery import joysticks
from .input_classes import node_classes
from .inputs_filter import event_types
from .parameters import HIDRAW, SWITCHED_ON, Parameters

_FURTHER_INPUTS = frozenset({"accelerometer", "touchpad"})


def takes_part(parameters: Parameters, mirrors: Sequence[NodeState], kind: str) -> bool:
    """Return whether a claim lets a controller of the input kind `kind` change its player."""
    return parameters.order == SWITCHED_ON and not why_fixed(parameters, mirrors, kind)


def fixed_players(
    parameters: Parameters, controllers: Mapping[Address, tuple[Sequence[NodeState], str]]
) -> Iterator[str]:
    """Yield a message for each controller of one request that keeps its player despite `order`.

    `controllers` maps each address to the controller's mirrors and its input kind.
    """
    if parameters.order != SWITCHED_ON or len(controllers) < 2:
        return
    gamepads: dict[Address, Snapshot] = {}
    for address, (mirrors, kind) in controllers.items():
        if obstacle := why_fixed(parameters, mirrors, kind):
            yield f"Controller {address} keeps its player number, because {obstacle}."
        else:
            gamepads[address] = joysticks(mirrors, kind)[0].snapshot
    for address, gamepad in gamepads.items():
        has_stranger = not all(can_exchange(gamepad, other) for other in gamepads.values())
        if has_stranger and not has_common_layout(gamepad):
            yield (
                f"Controller {address} changes players only with gamepads of its own model, because"
                " its buttons cannot be translated."
            )


def why_fixed(parameters: Parameters, mirrors: Sequence[NodeState], kind: str) -> str:
    """Return why a controller cannot change its player, as the end of a sentence, or ""."""
    if not joysticks(mirrors, kind):
        return "it is not a gamepad"
    if HIDRAW in parameters.discovery:
        return "the claim asks for hidraw"
    for mirror in mirrors:
        is_delivered = event_types(mirror.snapshot, [parameters], kind) != frozenset()
        if is_delivered and node_classes(mirror.snapshot, kind) & _FURTHER_INPUTS:
            return "the claim gets its motion sensors or its touchpad. Set inputs to [joystick]"
    return ""
