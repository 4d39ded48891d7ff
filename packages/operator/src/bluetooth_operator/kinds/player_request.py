"""Parses the annotation of a Peripheral by which a user chooses the gamepad's player number."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .. import names
from .conditions import seconds
from .json_conversion import RawObject
from .metadata import Metadata


@dataclass(frozen=True, slots=True)
class PlayerRequest:
    """A user's request to give a gamepad another player number."""

    # None if the value of the annotation is not a player number.
    player: int | None
    # When the annotation was written, in seconds since the epoch by the API server's clock; 0 if
    # that is not known.
    written_at: float


def parse_player_request(raw: RawObject, metadata: Metadata) -> PlayerRequest | None:
    """Return the request in a Peripheral's annotation, or None if it lacks the annotation.

    The time comes from `metadata.managedFields`, where the API server records when each client has
    last changed its fields. So it does not depend on the clock of the user's computer.
    """
    value = (metadata.annotations or {}).get(names.PLAYER_ANNOTATION)
    if value is None:
        return None
    entries = _member(raw, "metadata", "managedFields")
    path = ("fieldsV1", "f:metadata", "f:annotations", f"f:{names.PLAYER_ANNOTATION}")
    times = [
        seconds(str(entry.get("time"))) or 0.0
        for entry in (entries if isinstance(entries, list) else ())
        if _member(entry, *path) is not None
    ]
    player = int(value) if re.fullmatch("[1-9][0-9]?", value) else None
    return PlayerRequest(player, min(times, default=0.0))


def _member(value: object, *path: str) -> Any:
    for name in path:
        value = value.get(name) if isinstance(value, Mapping) else None
    return value
