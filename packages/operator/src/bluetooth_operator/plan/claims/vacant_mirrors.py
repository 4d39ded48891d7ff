"""Derives the relay's configuration for the vacant players, which `claims.vacant` describes."""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address
from uinputrelay import DesiredNode, DesiredPeripheral, main_part

from ...claims import combined_parameters
from ...claims.input_classes import node_classes
from ...claims.inputs_filter import event_types
from ...world import World
from ..controllers.controller import controllers
from ..controllers.descriptions import input_kind_of
from ..controllers.snapshots import snapshots_of

# With this radio, the relay regards no input node as that of a vacant player.
_NO_RADIO = Address("FF:FF:FF:FF:FF:FF")


def vacant_peripherals(world: World) -> Iterator[DesiredPeripheral]:
    """Yield a gamepad that never connects for each vacant player."""
    known = {controller.address: controller for controller in controllers(world)}
    for player in world.vacant:
        # A device can choose its address, and the relay refuses an address that is listed twice.
        if player.model is None or player.model not in known or player.address in known:
            continue
        kind = input_kind_of(world, player.model)
        nodes = [
            DesiredNode(snapshot, event_types(snapshot, [player.parameters], kind))
            for snapshot in snapshots_of(world, known[player.model])
            if "joystick" in node_classes(main_part(snapshot), kind)
        ]
        yield DesiredPeripheral(
            address=player.address.colons,
            adapter=_NO_RADIO.colons,
            nodes=tuple(nodes[:1]),
            rumble=combined_parameters.rumble([player.parameters]),
            lights=combined_parameters.lights([player.parameters]),
            wake_press=False,
        )
