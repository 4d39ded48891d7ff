"""Keeps advertisements from waking the loop, unless a pairing window lists their senders.

On the node's bus another program, such as Home Assistant, can scan all day.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from bluezclient import State


def without_adverts(
    changed: Callable[[], None], is_listening: Callable[[], object]
) -> Callable[[State], None]:
    """A subscriber of bluetoothd that calls `changed` for each change that a plan can depend on."""
    last: object = None

    def follow(state: State) -> None:
        nonlocal last
        now = None if is_listening() else _essence(state)
        if now is None or now != last:
            last = now
            changed()

    return follow


def _essence(state: State) -> object:
    known = (d for d in state.devices.values() if d.has_bond or d.connected or d.blocked)
    devices = {
        d.path: (replace(d, rssi=None, tx_power=None, extra={}), state.links.get(d.key))
        for d in known
    }
    return state.availability, state.detail, dict(state.adapters), devices
