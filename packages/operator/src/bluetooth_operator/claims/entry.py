"""Builds one controller's entry in a claim's CDI file: its device files, and the record of them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bluezclient import Address
from uinputrelay import HidrawState, NodeState

from .delivery import Delivery, delivery, joysticks
from .prepared import (
    RESERVE,
    PreparedController,
    discovery_record,
    guest_record,
    place_record,
    record,
    vacant_record,
)


def entry(
    claimed: PreparedController,
    kind: str,
    mirrors: Sequence[NodeState],
    vacant_mirrors: Mapping[Address, Sequence[NodeState]],
    hidraw: HidrawState | None = None,
    *,
    may_write: bool = False,
) -> tuple[Delivery, dict[str, str]]:
    """Return what a claim's next container gets for a controller, and the annotations for that.

    `mirrors` are the controller's present virtual input devices, and `vacant_mirrors` those of each
    of its vacant players. The device files that `claimed` lists stay in the record, because a
    running container may have them. `delivery` explains the other arguments.
    """
    given = delivery(
        mirrors,
        claimed.parameters,
        kind,
        claimed.folder,
        claimed.numbered_folder,
        hidraw=hidraw,
        js_number=claimed.js_number,
        may_write=may_write,
    )
    annotations = {
        **record(claimed.address, claimed.parameters, mirrors, claimed.nodes, hidraw),
        **discovery_record(given, mirrors, claimed.folder, claimed.joysticks),
        **place_record(claimed.place, claimed.numbered_folder, claimed.group, claimed.js_number),
        **guest_record(claimed.guest_options),
    }
    if claimed.reserves:
        annotations[RESERVE] = "true"
    records = {}
    for player in claimed.vacant:
        gamepad = joysticks(vacant_mirrors.get(player.address, ()), kind)
        further, records[player.address] = entry(player, kind, gamepad, {}, may_write=may_write)
        given = replace(
            given,
            device_nodes=(*given.device_nodes, *further.device_nodes),
            entries={**given.entries, **further.entries},
        )
    return given, annotations | vacant_record(records)
