"""Decides which imported devices, such as keyboards and mice, go on working on the node."""

from __future__ import annotations

from collections.abc import Sequence

from ...model.names import name_of
from ...terminal import Terminal
from . import import_plan
from .bluez_folder import Bond


def devices_to_share(
    terminal: Terminal, bonds: Sequence[Bond], share: Sequence[str], asks: bool
) -> set[str]:
    """Return the addresses of the imported devices whose input the node itself keeps receiving.

    The input of the other devices reaches only pods.

    `share` lists the devices if it is not empty. By default they are the keyboards, mice and
    unidentified input devices that are not blocked. With `asks`, the user can decline each of them.
    """
    if share:
        return set(map(name_of, share))
    return {
        bond.device
        for bond in bonds
        if bond.kind in import_plan.USED_BY_NODE
        and not bond.is_blocked
        and not (asks and _is_declined(terminal, bond))
    }


def _is_declined(terminal: Terminal, bond: Bond) -> bool:
    """Ask whether a device should keep working on the node, and return True if the user says no."""
    question = (
        f"Should {bond.label} go on working on the node? If it can type letters, no pod gets it"
        " then. [Y/n]"
    )
    return terminal.ask(question).lower() in ("n", "no")
