"""The events about an object, which `kubectl describe` shows as its history.

They are derived from the difference between the present status and the next one. So a restarted
operator repeats none. A controller that sleeps and wakes many times a day causes no events.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

import bluezclient
from bluezclient import is_benign, readable

from ..kinds.adapter import AdapterStatus
from ..kinds.conditions import Condition
from ..kinds.pairing_request import PairingRequestStatus
from ..kinds.peripheral import PeripheralStatus
from ..kinds.reasons import Reason

_NEVER = bluezclient.Reason.NEVER_CONNECTED
_NAPS = {reason for reason in bluezclient.Reason if is_benign(reason)} - {_NEVER}
# The reasons of a PairingRequest that makes progress.
PROGRESS = (
    Reason.WINDOW_OPEN,
    Reason.DEVICE_NOT_SEEN,
    Reason.DEVICE_CONNECTED,
    Reason.PAIRING,
    Reason.PASSKEY_SHOWN,
    Reason.PASSKEY_REQUIRED,
    Reason.CONFIRMATION_REQUIRED,
    Reason.SAVING_BOND,
)
# The other reasons of Ready are those of the other conditions.
_ONLY_IN_READY = (
    Reason.UNPAIRING,
    Reason.INVALID_SPEC,
    Reason.NOT_TRUSTED,
    Reason.CONNECTION_FAILED,
)
# Conditions of a Peripheral that are False for a while in normal use.
_EXPECTED = (
    Reason.SAVING_BOND,
    Reason.NO_INPUT_NODE,
    Reason.NOT_AN_INPUT_DEVICE,
    Reason.UNPAIRING,
    Reason.NOT_TRUSTED,
    bluezclient.Reason.DISCONNECTED_BY_HOST,  # ends the connection of each pairing
)


@dataclass(frozen=True, slots=True)
class Event:
    """One event. `reason` and `note` are those of a condition, if it belongs to one."""

    reason: str
    note: str
    warning: bool = False


NEW_IDENTITY_KEY = Event(
    "IdentityKeyCreated",
    "The operator has made a new identity key for the radio, because it found none. LE devices that"
    " were paired with this radio before have to be paired again, unless a backup contains the"
    " earlier key.",
    warning=True,
)


def request_events(before: PairingRequestStatus, after: PairingRequestStatus) -> Iterator[Event]:
    """The devices that were found, and each step of the pairing."""
    listed = {seen.address for seen in before.seen}
    for seen in after.seen:
        # Beacons and the like have no kind.
        if seen.kind and seen.address not in listed:
            note = f"Found {seen.kind} {seen.address} {readable(seen.name)}".rstrip()
            yield Event("DeviceFound", note)
    for _, new in _changes(before.conditions, after.conditions):
        if new.type == "Complete":
            yield Event(new.reason, new.message, new.reason not in (*PROGRESS, Reason.PAIRED))


def peripheral_events(before: PeripheralStatus, after: PeripheralStatus) -> Iterator[Event]:
    """Changes of the bond, the input nodes and the connection, and a low battery."""
    for old, new in _changes(before.conditions, after.conditions):
        if new.status != "Unknown" and _is_notable(old, new):
            is_fine = new.holds and new.reason != Reason.PARTLY_LOST
            yield Event(new.reason, new.message, not is_fine and new.reason not in _EXPECTED)
    was_low = before.last_battery is not None and before.last_battery.low
    if after.last_battery is not None and after.last_battery.low and not was_low:
        note = f"The battery is at {after.last_battery.percentage} %. Charge the device."
        yield Event("BatteryLow", note, True)


def adapter_events(before: AdapterStatus, after: AdapterStatus) -> Iterator[Event]:
    """Changes of the radio, and its move to another node."""
    if before.node not in ("", after.node):
        yield Event("NodeChanged", f"The radio moved from node {before.node} to {after.node}.")
    for _, new in _changes(before.conditions, after.conditions):
        yield Event(new.reason, new.message, new.type != "Ready" or not new.holds)


def _changes(
    before: Iterable[Condition], after: Iterable[Condition]
) -> Iterator[tuple[Condition | None, Condition]]:
    """The conditions with another status or reason, each with what it was."""
    known = {old.type: old for old in before}
    for new in after:
        old = known.get(new.type)
        if old is None or (old.status, old.reason) != (new.status, new.reason):
            yield old, new


def _is_notable(old: Condition | None, new: Condition) -> bool:
    if new.type == "Ready":
        return new.reason in _ONLY_IN_READY
    if new.type != "Connected":
        return True
    if new.holds:
        return old is None or old.reason not in _NAPS
    if new.reason == Reason.ON_USB_CABLE:
        return True
    return old is not None and old.holds and new.reason not in _NAPS
