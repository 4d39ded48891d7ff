"""The refusal of `kubectl bluetooth use --keep-room`, and what `use` says about guests."""

from __future__ import annotations

from collections.abc import Iterator

from ...model.claims.selection import Selection
from ...model.kinds.claims import GUESTS, Template
from ...problem import USAGE, Problem


def refuse_without_effect(selection: Selection) -> None:
    """Raise Problem if a selection has --keep-room, and no later gamepad could take that room."""
    if selection.keep_room and selection.room_obstacle:
        raise Problem(f"--keep-room cannot work here, because {selection.room_obstacle}.", USAGE)


def notes(before: Template | None, wanted: Template) -> Iterator[str]:
    """Yield what becomes of a gamepad that the pod does not get when it starts.

    `before` is the claim template that the workload has now.
    """
    selection = Selection.of(wanted)
    took_guests = before is not None and GUESTS in before.claim_annotations
    if selection.keep_room:
        yield (
            f"The game sees all {selection.players} gamepads from the start. A free gamepad takes a"
            " vacant player at its first press."
        )
    elif GUESTS in wanted.claim_annotations:
        yield "A free gamepad can take the place of one that is off, without a restart."
    elif took_guests and selection.has_any_gamepads:
        cause = selection.guest_obstacle
        yield f"A free gamepad no longer joins the running game, because {cause}."
