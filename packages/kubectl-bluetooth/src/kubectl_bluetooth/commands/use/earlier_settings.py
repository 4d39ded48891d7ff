"""Keeps the settings of a workload's earlier `use` that the new command does not name.

For example, `use --players 3` after `use --players 2 --class den` keeps the class. Without it, a
quota could refuse the next pod. The controllers themselves are always chosen anew.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import replace

from ...model.claims.selection import RESET, Selection
from ...model.claims.template import template
from ...model.kinds.claims import Template
from ...model.kinds.peripherals import Peripheral
from ...model.programs.program import Program
from .options import Options

# The settings that `use` refuses if the claim has no gamepad to which they apply.
_FOR_GAMEPADS = ("hidraw", "js0")


def kept(
    program: Program, before: Selection, options: Options, controllers: Sequence[Peripheral]
) -> tuple[Selection, list[str]]:
    """Return the selection of `options` with the settings that stay, and what to tell the user.

    `before` is the earlier selection, and `controllers` are the Peripherals of the new selection.
    """
    unnamed = [name for name in before.settings if name not in options.named_settings]
    if not unnamed:
        return options.selection, []
    if options.reset_options:
        return options.selection, [f"It drops the earlier options: {_text(before, unnamed)}."]
    merged = replace(options.selection, **{name: getattr(before, name) for name in unnamed})
    effective = Selection.of(
        Template.parse(template(program.workload, merged, controllers))
    ).settings
    useless = [name for name in unnamed if name in _FOR_GAMEPADS and name not in effective]
    staying = [name for name in unnamed if name not in useless]
    lines = []
    if "keep_room" in staying and merged.room_obstacle:
        staying.remove("keep_room")
        lines.append(f"It drops the earlier option --keep-room, because {merged.room_obstacle}.")
    if staying and options.output:
        # A file in a repository has to depend only on the command that has printed it.
        lines.append(
            f"This output lacks the options that the workload has now: {_text(before, staying)}."
            " To keep them, add them to the command."
        )
    elif staying:
        lines.append(f"It keeps the earlier options: {_text(before, staying)}. {RESET} drops them.")
    if useless:
        text = _text(before, useless)
        lines.append(f"It drops the earlier options that fit none of these controllers: {text}.")
    if options.output:
        return options.selection, lines
    return replace(options.selection, **{name: getattr(before, name) for name in staying}), lines


def _text(selection: Selection, settings: Sequence[str]) -> str:
    return shlex.join(selection.words_for(settings))
