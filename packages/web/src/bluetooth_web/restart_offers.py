"""Decides which programs the page offers to restart, so that they get a free controller."""

from __future__ import annotations

from collections.abc import Iterable

from .programs import Program
from .views import Controller


def next_steps(
    programs: Iterable[Program], controller: Controller
) -> tuple[list[Program], list[Program]]:
    """Return two lists of the workloads that could take a free controller after a restart.

    The page offers to restart the workloads in the first list, whose claims match the controller.
    The workloads in the second list have room for it, but the page cannot restart them. Both lists
    are empty if the controller is not free.
    """
    known = list(programs) if controller.is_free else []
    offered = [program for program in known if program.may_restart and program.wants(controller)]
    others = [
        program for program in known if not program.may_restart and program.has_room_for(controller)
    ]
    return offered, others
