"""Tells the user which controllers a workload loses when `kubectl bluetooth use` runs again.

Each call of `use` replaces the earlier choice of controllers. So this module also builds a command
that keeps both the old and the new controllers.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..kinds.peripherals import Peripheral
from ..names import address_of
from ..programs.program import Program, allocated_to
from ..state.cluster import ClusterState
from .selection import Selection
from .selector_mismatch import REMOTE, fits

# Kubernetes allows eight alternatives in a request, and each number of players is one.
_MOST_PLAYERS = 8
FIXED_PLAYER = "A gamepad that is named in use has a fixed player, which no guest can take."


def comparison(
    now: ClusterState, program: Program, before: Selection, after: Selection
) -> Iterator[str]:
    """Yield lines for the user that say which controllers a workload gets before and after `use`.

    If possible, they include a command that keeps both selections.
    """
    # The words about the controllers already show the loss of a preset that selects one.
    if before.preset and not (before.any_other or after.preset):
        yield f"It loses the parameters of --preset {before.preset}. To keep them, add that option."
    if str(before) == str(after):
        return
    yield f"Until now it gets: {before}. Afterwards it gets: {after}."
    both = combined(now, program, before, after)
    if both is not None and str(both) != str(after):
        yield "To keep both, run:"
        yield f"    {both.command(program.workload)}"
        yield from about_named(now, both)


def about_named(now: ClusterState, advised: Selection) -> Iterator[str]:
    """Yield `FIXED_PLAYER` if the `use` command of an advice names a gamepad."""
    if any(now.paired(_device(now, text)).is_gamepad for text in advised.named):
        yield FIXED_PLAYER


def combined(
    now: ClusterState, program: Program, before: Selection, after: Selection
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
        named.append(substitute.argument)
        any_other = ""
    # The preset "kiosk" of a request for any remote must not pass to the named gamepads.
    is_kiosk = any(found.named and found.preset == "kiosk" for found in (before, after))
    preset = "reader" if after.is_reader else "kiosk" if is_kiosk else any_other
    return replace(after, named=tuple(named), players=players, preset=preset)


def with_controller(now: ClusterState, program: Program, new: Peripheral) -> Selection | None:
    """Return the selection with which a workload of `use` would also get the controller `new`."""
    before = Selection.of(program.templates[0])
    if new.is_gamepad and before.players:
        return replace(before, players=min(before.players + 1, _MOST_PLAYERS))
    preset = "" if before.any_other == "kiosk" else before.preset
    after = replace(before, named=(new.argument,), players=0, preset=preset)
    return combined(now, program, before, after)


def _device(now: ClusterState, text: str) -> str:
    """Return the name in the ResourceSlice of the device whose address or display name is `text`.

    If there is no such device, the result is `text` itself.
    """
    found = (
        controller.name
        for controller in now.controllers
        if text
        in (address_of(controller.name), controller.attributes.get("name"), controller.argument)
    )
    return next(found, text)
