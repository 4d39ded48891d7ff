"""The refusal of `kubectl bluetooth use --keep-room`, and what `use` says and asks about guests."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...model.claims.selection import Selection
from ...model.forecast.guests import LostGuest
from ...model.kinds.claims import GUESTS, Template
from ...problem import UNFINISHED, USAGE, Problem
from ...terminal import Terminal


def refuse_without_effect(selection: Selection) -> None:
    """Raise Problem if a selection has --keep-room, and no later gamepad could take that room."""
    if selection.keep_room and selection.room_obstacle:
        raise Problem(f"--keep-room cannot work here, because {selection.room_obstacle}.", USAGE)


def notes(before: Template | None, wanted: Template, obstacle: str = "") -> Iterator[str]:
    """Yield what becomes of a gamepad that the pod does not get when it starts.

    `before` is the claim template that the workload has now. `obstacle` says what keeps guests away
    on its node.
    """
    selection = Selection.of(wanted)
    took_guests = before is not None and GUESTS in before.claim_annotations
    if selection.keep_room:
        joining = obstacle or "A free gamepad takes a vacant player at its first press."
        yield f"The game sees all {selection.players} gamepads from the start. {joining}"
    elif GUESTS in wanted.claim_annotations:
        yield obstacle or "A free gamepad can take the place of one that is off, without a restart."
    elif took_guests and selection.has_any_gamepads:
        cause = selection.guest_obstacle
        yield f"A free gamepad no longer joins the running game, because {cause}."


def confirm_loss(terminal: Terminal, lost: Sequence[LostGuest]) -> None:
    """Ask a user at a terminal before running games lose guests. Raises Problem after a no.

    A script is not refused, because any pod that starts can take a guest away.
    """
    if not (lost and terminal.interactive):
        return
    losses = (f"{guest.controller} out of {', '.join(guest.hosts)}" for guest in lost)
    if not terminal.confirm(f"This takes {' and '.join(losses)}. Go on?", ""):
        raise Problem("Nothing was changed.", UNFINISHED)
