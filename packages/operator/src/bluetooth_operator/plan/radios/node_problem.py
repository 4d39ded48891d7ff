"""Explains why this node has no usable radio.

A node without a radio has no Adapter whose conditions could explain that. The operator therefore
reports the result in its log and as an event.
"""

from __future__ import annotations

from ...kinds.liken_takeover import unmigrated_message
from ...kinds.reasons import Reason
from ...world import World
from ..radio_ownership import owned_adapters, unread_radios
from .faults import not_set_up
from .not_ready_reasons import radio_problem


def node_problem(world: World) -> tuple[Reason, str] | None:
    """Return the first problem of this node's radios as a reason and a message, or None.

    Examples are that bluetoothd is unavailable, or that the node has no radio. The message tells
    the user what to do.
    """
    if not world.bluez.available:
        return Reason.BLUETOOTH_UNAVAILABLE, world.bluetoothd_problem
    if unmigrated := world.objects.unmigrated & unread_radios(world):
        return Reason.NOT_MIGRATED, unmigrated_message(min(unmigrated))
    if not world.bluez.adapters and (failed := not_set_up(world)):
        return Reason.ADAPTER_SETUP_FAILED, failed
    if not world.bluez.adapters and not owned_adapters(world):
        return Reason.NO_ADAPTER, (
            f"Node {world.node} has no Bluetooth radio. Plug one in, or run"
            f' "kubectl label node {world.node} bluetooth.liken.sh/radio-". If it has one, run'
            ' "kubectl bluetooth doctor", which looks for a setting that switches it off.'
        )
    used = (address for address in sorted(owned_adapters(world)) if not world.is_unused(address))
    problems = (radio_problem(world, address) for address in used)
    return next((problem for problem in problems if problem is not None), None)
