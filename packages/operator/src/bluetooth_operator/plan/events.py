"""Derives the Kubernetes events about an object, which `kubectl describe` shows as its history.

The events follow from the difference between the object's current status and the status that is
about to be written. A restarted operator therefore does not repeat any event. A controller that
sleeps and wakes many times a day causes no events.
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
# The reasons for a disconnection in normal use, such as a controller that falls asleep.
_NORMAL_DISCONNECTIONS = {reason for reason in bluezclient.Reason if is_benign(reason)} - {_NEVER}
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
# The reasons for which a change of a Peripheral's condition Ready causes an event. Most other
# reasons of Ready are copied from another condition, which causes its own event.
_ONLY_IN_READY = (
    Reason.UNPAIRING,
    Reason.INVALID_SPEC,
    Reason.NOT_TRUSTED,
    Reason.CONNECTION_FAILED,
)
# The reasons with which a condition of a Peripheral is False for a while in normal use. Their
# events are not warnings.
_EXPECTED = (
    Reason.SAVING_BOND,
    Reason.NO_INPUT_NODE,
    Reason.NOT_AN_INPUT_DEVICE,
    Reason.UNPAIRING,
    Reason.NOT_TRUSTED,
    # The connection that is made for a pairing ends with this reason.
    bluezclient.Reason.DISCONNECTED_BY_HOST,
)


@dataclass(frozen=True, slots=True)
class Event:
    """A Kubernetes event that the operator creates about an object.

    If the event reports a changed condition, `reason` and `note` are the reason and the message of
    that condition. `warning` selects the event type Warning instead of Normal.
    """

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
    """Yield the events for a change of a PairingRequest's status.

    There is one event for each newly seen device of a known kind, and one for each step of the
    pairing. A step that is neither progress nor success is a warning.
    """
    listed = {seen.address for seen in before.seen}
    for seen in after.seen:
        # Beacons and similar devices have no known kind, and cause no event.
        if seen.kind and seen.address not in listed:
            note = f"Found {seen.kind} {seen.address} {readable(seen.name)}".rstrip()
            yield Event("DeviceFound", note)
    for _, new in _changes(before.conditions, after.conditions):
        if new.type == "Complete":
            yield Event(new.reason, new.message, new.reason not in (*PROGRESS, Reason.PAIRED))


def peripheral_events(before: PeripheralStatus, after: PeripheralStatus) -> Iterator[Event]:
    """Yield the events for a change of a Peripheral's status.

    They report changes of the bond, the input nodes and the connection, a new loan, and a battery
    that has become low. Ordinary sleeping and waking cause no event.
    """
    for old, new in _changes(before.conditions, after.conditions):
        if new.status != "Unknown" and _is_notable(old, new):
            is_fine = new.holds and new.reason != Reason.PARTLY_LOST
            yield Event(new.reason, new.message, not is_fine and new.reason not in _EXPECTED)
    if after.guest and after.guest.claim != (before.guest and before.guest.claim):
        pods = f" Its pods are: {', '.join(after.guest.pods)}." if after.guest.pods else ""
        yield Event("Lent", f"The gamepad is lent to claim {after.guest.claim} as a guest.{pods}")
    was_low = before.last_battery is not None and before.last_battery.low
    if after.last_battery is not None and after.last_battery.low and not was_low:
        note = f"The battery is at {after.last_battery.percentage} %. Charge the device."
        yield Event("BatteryLow", note, True)


def adapter_events(
    before: AdapterStatus, after: AdapterStatus, *, is_unused: bool = False
) -> Iterator[Event]:
    """Yield the events for an Adapter whose conditions changed or whose radio changed its node."""
    if before.node not in ("", after.node):
        yield Event("NodeChanged", f"The radio moved from node {before.node} to {after.node}.")
    for _, new in _changes(before.conditions, after.conditions):
        yield Event(new.reason, new.message, new.type != "Ready" or not (new.holds or is_unused))


def _changes(
    before: Iterable[Condition], after: Iterable[Condition]
) -> Iterator[tuple[Condition | None, Condition]]:
    """Yield (old, new) for each condition whose status or reason has changed.

    `old` is None if the condition did not exist before.
    """
    known = {old.type: old for old in before}
    for new in after:
        old = known.get(new.type)
        if old is None or (old.status, old.reason) != (new.status, new.reason):
            yield old, new


def _is_notable(old: Condition | None, new: Condition) -> bool:
    """Return whether the change of a Peripheral's condition deserves a Kubernetes event.

    Ordinary sleeping and waking do not, nor do most changes of Ready, which only repeat another
    condition. Guest changes all the time during a game. `old` is None if the condition is new.
    """
    if new.type == "Guest":
        return False
    if new.type == "Ready":
        return new.reason in _ONLY_IN_READY
    if new.type != "Connected":
        return True
    if new.holds:
        return old is None or old.reason not in _NORMAL_DISCONNECTIONS
    if new.reason == Reason.ON_USB_CABLE:
        return True
    return old is not None and old.holds and new.reason not in _NORMAL_DISCONNECTIONS
