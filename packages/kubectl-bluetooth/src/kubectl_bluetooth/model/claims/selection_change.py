"""Tells the user which controllers a workload loses when `kubectl bluetooth use` runs again.

Each call of `use` replaces the earlier choice of controllers. So this module also builds a command
that keeps both the old and the new controllers.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..objects import address_of
from ..programs import Program, allocated_to
from ..snapshot import Snapshot
from .selection import Selection
from .selector_mismatch import REMOTE, fits


def comparison(
    now: Snapshot, program: Program, before: Selection, after: Selection
) -> Iterator[str]:
    """Yield lines for the user that say which controllers a workload gets before and after `use`.

    If possible, they include a command that keeps both selections. The lines also name each earlier
    option that the new command lacks.
    """
    if before.hidraw and not after.hidraw:
        yield "The workload has the hidraw device. Without --hidraw it loses that device."
    for option, values in before.settings.items():
        # The words about the controllers already show the loss of a preset that selects one.
        is_told = option == "--hidraw" or (option == "--preset" and before.any_other)
        if option not in after.settings and not is_told:
            yield f"It loses the earlier option {' '.join((option, *values))}. To keep it, add it."
    if str(before) == str(after):
        return
    yield f"Until now it gets: {before}. Afterwards it gets: {after}."
    both = combined(now, program, before, after)
    if both is not None and str(both) != str(after):
        yield "To keep both, run:"
        yield f"    {both.command(program.workload)}"


def combined(
    now: Snapshot, program: Program, before: Selection, after: Selection
) -> Selection | None:
    """Merge a workload's earlier and new choice of controllers, so that it would get both.

    The result is None if no single `kubectl bluetooth use` command can express that.
    """
    named = [*before.named]
    known = {_device(now, text) for text in named}
    named += (text for text in after.named if _device(now, text) not in known)
    any_other = after.any_other or before.any_other
    players = after.players or before.players
    # `use` accepts "any remote" only without named controllers, and "any controller" only alone. So
    # a specific matching controller has to replace such a request.
    if any_other and (named or (any_other == "reader" and players)):
        taken = {_device(now, text) for text in named}
        candidates = (
            controller
            for controller in (*allocated_to(now, program), *now.controllers)
            if controller.name not in taken and "input" in controller.attributes
            if fits([REMOTE] if any_other == "kiosk" else [], controller.attributes)
        )
        if (substitute := next(candidates, None)) is None:
            return None
        named.append(address_of(substitute.name))
        any_other = ""
    return replace(
        after,
        named=tuple(named),
        players=players,
        any_other=any_other,
        is_kiosk=before.is_kiosk or after.is_kiosk,
    )


def _device(now: Snapshot, text: str) -> str:
    """Return the name in the ResourceSlice of the device whose address or display name is `text`.

    If there is no such device, the result is `text` itself.
    """
    found = (
        controller.name
        for controller in now.controllers
        if text in (address_of(controller.name), controller.attributes.get("name"))
    )
    return next(found, text)
