"""Keeps Bluetooth advertisements from waking the operator's loop while no pairing window is open.

If bluetoothd is on the node's system bus, another program such as Home Assistant can scan all day.
Each advertisement then changes the state of bluetoothd, although no plan depends on it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from bluezclient import State


def without_adverts(
    changed: Callable[[], None], is_listening: Callable[[], object]
) -> Callable[[State], None]:
    """Return a subscriber to bluetoothd's state that calls `changed`, except for advertisements.

    While `is_listening` returns a true value, a pairing window lists the devices in range, and so
    every change calls `changed`.
    """
    last: object = None

    def follow(state: State) -> None:
        nonlocal last
        now = None if is_listening() else _essence(state)
        if now is None or now != last:
            last = now
            changed()

    return follow


def _essence(state: State) -> object:
    """Return the part of bluetoothd's state that plans use while no pairing window is open."""
    known = (d for d in state.devices.values() if d.has_bond or d.connected or d.blocked)
    devices = {
        d.path: (replace(d, rssi=None, tx_power=None, extra={}), state.links.get(d.key))
        for d in known
    }
    return state.availability, state.detail, dict(state.adapters), devices
