"""Whether the radios of this node use private addresses for LE: `Adapter.spec.privacy`.

bluetoothd has one setting for all radios, and reads it and their identity keys when it starts.
"""

from __future__ import annotations

from collections.abc import Iterator

from ..kinds.adapter import NO_PRIVACY
from ..kinds.conditions import Condition, condition
from ..kinds.reasons import Reason
from ..world import Privacy, World, derived
from .actions import SetPrivacy


@derived
def _modes(world: World) -> frozenset[str]:
    adapters = (world.objects.adapters.get(radio) for radio in world.radios())
    return frozenset(adapter.spec.privacy if adapter else NO_PRIVACY for adapter in adapters)


def desired(world: World) -> Privacy:
    """The mode that all radios ask for, or none: devices of the others would not find them."""
    if not world.radios() or world.unread_radios():
        return world.privacy
    mode, *others = _modes(world)
    return Privacy() if others or mode == NO_PRIVACY else Privacy(mode, frozenset(world.radios()))


def awaits_privacy(world: World) -> bool:
    """Whether bluetoothd has another setting or an unknown one, or lacks the key of a radio."""
    if world.privacy.problem:
        return True
    wanted = desired(world)
    return wanted.mode != world.privacy.mode or not wanted.radios <= world.privacy.radios


def privacy_problem(world: World) -> str:
    """Why the setting cannot be applied; empty unless that is known."""
    if world.privacy.problem:
        return world.privacy.problem
    return world.failures.get(SetPrivacy(Privacy()).target, "") if awaits_privacy(world) else ""


def conflict(world: World) -> Iterator[Condition]:
    """The condition for each radio of a node whose radios ask for different modes."""
    if len(_modes(world)) > 1:
        radios = ", ".join(radio.dashes for radio in sorted(world.radios()))
        message = (
            f"Privacy is off, because the radios of node {world.node} can only have it together."
            f" Give these Adapters the same spec.privacy: {radios}."
        )
        yield condition("PrivacyConflict", True, Reason.PRIVACY_CONFLICT, message)
