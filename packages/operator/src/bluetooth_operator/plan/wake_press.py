"""Decides which controllers get a wake press: those that return after at least ten seconds asleep.

The relay sends the key press when the controller has returned (uinputrelay, `wakepress.py`). A
remote that lost its connection while awake returns within seconds and needs no wake press.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Reason

from ..world import World
from .keys.ownership import Controller, controllers
from .links import last_disconnection
from .preference import is_connected

SHORTEST_SLEEP = 10.0  # seconds


def is_awake(world: World, controller: Controller) -> bool | None:
    """True while connected, False when it has slept for long enough, None if neither is certain."""
    if is_connected(world, controller):
        return True
    reason, since = last_disconnection(world, controller)
    slept = reason is Reason.ASLEEP and world.now - since >= SHORTEST_SLEEP
    return False if slept else None


def instants(world: World) -> Iterator[float]:
    """When each sleep is long enough, in seconds since the epoch."""
    for controller in controllers(world):
        reason, since = last_disconnection(world, controller)
        if reason is Reason.ASLEEP:
            yield since + SHORTEST_SLEEP
