"""Gives a claim that keeps room a silent mirror for each player that has no gamepad.

A container cannot get a further device file after its start, and most programs would not notice
one. So a request for up to four gamepads that was allocated one gets three *vacant players*. To
the relay, each is a gamepad that never connects, under an invented address. Its mirror copies one
of the request's gamepads, its *model*, and is part of that gamepad's entry in the CDI file.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping
from dataclasses import replace

from bluezclient import Address
from draplugin import Claim
from uinputrelay import PLAYERS, Snapshot

from .. import names
from .guests import alternatives_of, named_requests
from .parameters import JS0, NAMES
from .players import layout_rank
from .prepared import PreparedController

# Each vacant player occupies device numbers of the node, so a tenant cannot ask for any number.
MAX_PLAYERS = 8


def with_vacant_players(
    claim: Claim, records: list[PreparedController], gamepads: Mapping[Address, Snapshot]
) -> list[PreparedController]:
    """Return the records of a claim's controllers, with each vacant player added to its model.

    `gamepads` has the input node with the buttons and sticks of each gamepad of the claim.
    """
    for request in named_requests(claim, names.KEEP_ROOM_ANNOTATION):
        hosts = [
            record
            for record in records
            if record.guest_options and record.group.partition("/")[0] == request
        ]
        if not hosts:
            continue
        model = min(hosts, key=lambda host: layout_rank([gamepads[host.address]]))
        with_room = replace(model, vacant=tuple(_vacant(claim, request, model, records)))
        records = [with_room if record is model else record for record in records]
    return records


def _vacant(
    claim: Claim, request: str, model: PreparedController, records: list[PreparedController]
) -> Iterator[PreparedController]:
    """Yield a request's players after its allocated ones, up to its largest count."""
    players = [player for record in records for player in (record, *record.vacant)]
    folders = {player.folder for player in players}
    next_js = sum(player.js_number is not None for player in players)
    allocated = sum(allocation.request == model.group for allocation in claim.allocations)
    most = min(max(spec.count for spec in alternatives_of(claim, request)), MAX_PLAYERS)
    parameters = model.parameters
    for place in range(allocated, most):
        folder = f"{request}-{place + 1}"
        lights = parameters.lights
        if lights.player is not None:
            number = (lights.player - 1 + place - (model.place or 0)) % PLAYERS + 1
            lights = replace(lights, player=number)
        yield PreparedController(
            claim.ref,
            _invented_address(claim, request, place),
            replace(parameters, lights=lights),
            nodes=(),
            folder=folder if NAMES in parameters.discovery and folder not in folders else "",
            place=place,
            group=model.group,
            js_number=next_js + place - allocated if JS0 in parameters.discovery else None,
            model=model.address,
        )


def _invented_address(claim: Claim, request: str, place: int) -> Address:
    """Return a locally administered address (IEEE 802, 8.2), which no manufacturer assigns."""
    digest = hashlib.sha256(f"{claim.uid}/{request}/{place}".encode()).digest()
    return Address((b"\x02" + digest[:5]).hex(":"))
