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

    Changes of devices that are neither bonded, connected nor blocked are ignored too. But while
    `is_listening` returns a true value, a pairing window lists the devices in range, and so every
    change calls `changed`.
    """
    last: object = None

    def follow(state: State) -> None:
        nonlocal last
        current = None if is_listening() else _relevant_state(state)
        if current is None or current != last:
            last = current
            changed()

    return follow


def _relevant_state(state: State) -> object:
    """Return bluetoothd's state without the values that change with each advertisement.

    The result serves to detect changes that matter. It contains the radios, and only the devices
    that are bonded, connected or blocked, without their signal strength.
    """
    known = (
        device
        for device in state.devices.values()
        if device.has_bond or device.connected or device.blocked
    )
    devices = {
        device.path: (
            replace(device, rssi=None, tx_power=None, extra={}),
            state.links.get(device.key),
        )
        for device in known
    }
    return state.availability, state.detail, dict(state.adapters), devices
