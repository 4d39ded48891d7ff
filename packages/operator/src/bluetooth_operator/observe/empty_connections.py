"""Notices when a Bluetooth Classic input device connects and drops without giving input.

Linux refuses a waking device's HID channel if the request overtakes the radio's report of the
encryption (net/bluetooth/l2cap_core.c, l2cap_connect). The device then hangs up, or the kernel ends
the unused link after four seconds. Such a connection is called empty here.

A gamepad has given input if it got an input node. A keyboard keeps its node while it sleeps, so
only the end of its connection tells: it came at once, or the kernel has caused it.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace

from bluezclient import Address, Device, Link, Reason, State
from uinputrelay import Observed, PeripheralState

from ..kinds.ledger import BondKey
from ..names import HID
from ..world import EmptyConnection
from .missing_nodes import needs_input_node

# A longer connection without an input node means that the kernel's driver has failed.
_SHORT = 10.0  # seconds
# A refused Logitech K380 hangs up after 0.2 s (BlueZ issue 1259).
_AT_ONCE = 2.0  # seconds
# The other reasons, such as a refused key, have their own advice.
_UNEXPLAINED = (
    Reason.DISCONNECTED_BY_HOST,
    Reason.DISCONNECTED_BY_DEVICE,
    Reason.ASLEEP,
    Reason.LINK_LOST,
    Reason.UNSPECIFIED,
)


@dataclass(frozen=True, kw_only=True)
class _Record:
    # The value of `Link.ended` at the previous observation.
    ended: float | None
    # The monotonic time at which the present connection began; None without a connection.
    began: float | None = None
    # Whether the device had an input node before or during the present connection.
    had_node_before: bool = False
    has_had_node: bool = False
    # Whether the present connection was not observed from its beginning.
    is_exempt: bool = False
    empty: EmptyConnection | None = None


class EmptyConnections:
    """Remembers for each classic input device its last connection that ended without input."""

    def __init__(self) -> None:
        self._records: Mapping[BondKey, _Record] = {}

    def observe(
        self, bluez: State, relay: Observed | None, steady: float
    ) -> Mapping[Address, EmptyConnection]:
        """Return the last empty connection of each device that had one.

        `steady` is the monotonic time. A connection that has begun before the device was paired,
        or while the relay did not watch it, does not count.
        """
        relayed = {state.address: state for state in (relay.peripherals if relay else ())}
        records = {}
        for key, link in bluez.links.items():
            device = bluez.device(key[1], key[0])
            state = relayed.get(key[1].colons)
            if device and state and _should_give_input(device, state):
                first = _Record(ended=link.ended, is_exempt=bool(link.connected))
                records[key] = _updated(self._records.get(key, first), link, state, steady)
        self._records = records
        return {key[1]: record.empty for key, record in records.items() if record.empty}


def _should_give_input(device: Device, state: PeripheralState) -> bool:
    is_allowed = device.trusted and not device.blocked
    is_classic_input = HID in device.uuids and needs_input_node(device)
    return is_allowed and is_classic_input and not (state.error or state.on_usb)


def _updated(record: _Record, link: Link, state: PeripheralState, steady: float) -> _Record:
    """Return the record of a device after a new observation of its link and its input nodes."""
    has_node = state.waits_for_udev or any(node.connected for node in state.nodes)
    if link.ended is not None and link.ended != record.ended:
        is_empty = _was_empty(record, link.reason, steady)
        empty = EmptyConnection(link.ended) if is_empty else _superseded(record.empty)
        record = _Record(ended=link.ended, empty=empty)
    if not link.connected:
        return replace(record, had_node_before=has_node)
    return replace(
        record,
        began=steady if record.began is None else record.began,
        has_had_node=record.has_had_node or has_node,
        empty=_superseded(record.empty) if has_node else record.empty,
    )


def _was_empty(record: _Record, reason: Reason, steady: float) -> bool:
    """Return whether the connection that has just ended for this reason gave no input."""
    length = 0.0 if record.began is None else steady - record.began
    if record.is_exempt or reason not in _UNEXPLAINED or length >= _SHORT:
        return False
    if record.had_node_before:
        return length < _AT_ONCE or reason is Reason.DISCONNECTED_BY_HOST
    return not record.has_had_node


def _superseded(empty: EmptyConnection | None) -> EmptyConnection | None:
    return replace(empty, is_latest=False) if empty else None
