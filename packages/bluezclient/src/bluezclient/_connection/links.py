"""Records the connections of each device, to determine the reason for each disconnection.

`Device1.Disconnected` precedes `Connected=false` (BlueZ 5.83, 53db78000). Its cause is therefore
kept until the device is disconnected, and discarded if the device connects again. The cause from
the management socket can arrive before or after the D-Bus signals. Records are kept when bluetoothd
restarts. Object paths can change then, so the key of a record is (adapter address, device address).
All functions receive the current time as an argument.

Most changes are advertisements of devices that have no record. They cost nothing here: the reasons
are determined again only after a change of a record or an adapter, or when one of the time limits
below expires.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace

from bluezclient._address import Address
from bluezclient._model import Adapter, Device, Link
from bluezclient._reasons import (
    FLAP_LENGTH,
    FLAP_WINDOW,
    AdapterStatus,
    DisconnectCause,
    Evidence,
    Reason,
    Session,
    disconnect_reason,
    is_flapping,
)
from bluezclient.classify import sleeps_when_idle

Key = tuple[Address, Address]

# A disconnection counts as requested if it follows a request within this time, in seconds.
REQUEST_WINDOW = 5.0
# A device counts as removed on request if it vanishes within this many seconds after the request.
# Removal takes longer: bluetoothd first disconnects an HID device and waits until it is
# disconnected.
REMOVAL_WINDOW = 30.0
# Connections that end within this many seconds are assumed to have ended for the same reason.
BURST_WINDOW = 2.0
# When an adapter is unplugged or bluetoothd stops, the objects of the devices vanish before the
# adapter's object (measured with BlueZ 5.66). Only after this many seconds does a missing device
# mean that its bond may have been removed.
REMOVAL_DELAY = 2.0
KEY_MISSING_AFTER = 3  # authentication failures in a row


@dataclass(slots=True)
class _Record:
    evidence: Evidence
    device: Device
    reason: Reason = Reason.UNSPECIFIED
    # The last published reason, and the wall-clock time at which it was first published.
    published: Reason | None = None
    since: float = 0.0
    began: float = 0.0
    ended: float = float("-inf")
    ended_on_wall: float | None = None
    next_cause: DisconnectCause | None = None
    had_bond: bool = False
    vanished: float | None = None
    disconnect_requested: float = float("-inf")
    removal_requested: float = float("-inf")
    auth_failures: int = 0
    sessions: deque[Session] = field(default_factory=lambda: deque(maxlen=16))


class LinkTracker:
    """Keeps one record for each device that has been bonded or connected.

    `bond_exists(adapter, device)` returns whether the bond is still on disk, or None if that is
    unknown.
    """

    def __init__(
        self, bond_exists: Callable[[Address, Address], bool | None] = lambda *_: None
    ) -> None:
        self._records: dict[Key, _Record] = {}
        # The object paths of the devices that have a record and are present.
        self._paths: dict[str, Key] = {}
        self._adapters: Mapping[str, Adapter] | None = None
        self._links: Mapping[Key, Link] = {}
        self._changed = False
        self._bond_exists = bond_exists
        # The time at which a link can change without an event, or None.
        self.next_check: float | None = None

    def disconnect_requested(self, key: Key, now: float) -> None:
        """Record that this client is about to disconnect the device."""
        if key in self._records:
            self._records[key].disconnect_requested = now

    def removal_requested(self, key: Key, now: float) -> None:
        """Record that this client is about to remove the device."""
        if key in self._records:
            self._records[key].disconnect_requested = now
            self._records[key].removal_requested = now

    def cause_reported(self, key: Key, cause: DisconnectCause, now: float) -> None:
        """Record the cause of a disconnection, reported shortly before or after it happened."""
        record = self._records.get(key)
        if record is None:
            return
        if record.evidence.connected:
            record.next_cause = cause
        elif record.evidence.cause is None and now - record.ended <= BURST_WINDOW:
            self._set_cause(key, record, cause, now)

    def cause_reported_at(self, path: str, cause: DisconnectCause, now: float) -> None:
        """Record the cause of a disconnection for the device at an object path."""
        if path in self._paths:
            self.cause_reported(self._paths[path], cause, now)

    def observe(
        self,
        adapters: Mapping[str, Adapter] | None,
        changed: Mapping[str, Device | None],
        now: float,
        wall: float,
    ) -> Mapping[Key, Link]:
        """Update the records, and return the `Link` of each device that has a record.

        If no link has changed, the result is the same mapping object as in the last call.

        `adapters`: all adapters, or None while bluetoothd is unavailable.
        `changed`: the devices that have changed since the last call, or None for a removed device,
        by object path. After bluetoothd was unavailable, it contains all devices.
        `now` is the monotonic time, and `wall` is the time since the epoch; both are in seconds.
        """
        for path, device in changed.items():
            self._device_changed(path, device, now)
        expired = self.next_check is not None and now >= self.next_check
        if self._changed or expired or adapters is not self._adapters:
            self._adapters = adapters
            if adapters is None:
                self._daemon_lost(now)
            else:
                self._devices_absent(now)
                self._update_reasons(adapters.values(), now)
            self.next_check = None if adapters is None else self._next_check(now)
            self._update_links(now, wall)
            self._changed = False
        return self._links

    def _update_links(self, now: float, wall: float) -> None:
        links = {
            key: self._link(record, self._adapters is not None, now, wall)
            for key, record in sorted(self._records.items())
        }
        if links != self._links:
            self._links = links

    def _next_check(self, now: float) -> float | None:
        deadlines = [
            record.vanished + REMOVAL_DELAY
            for record in self._records.values()
            if record.vanished is not None
        ]
        deadlines += [
            session.ended + FLAP_WINDOW + 0.001
            for record in self._records.values()
            for session in record.sessions
            if session.ended + FLAP_WINDOW >= now
        ]
        return min(deadlines, default=None)

    def _device_changed(self, path: str, device: Device | None, now: float) -> None:
        old = self._paths.pop(path, None)
        if device is None:
            self._changed |= old is not None
            return
        if old is not None and old != device.key and old in self._records:
            # An LE device has revealed its identity address, and keeps its record.
            self._records[device.key] = self._records.pop(old)
            self._changed = True
        if device.key in self._records or device.has_bond or device.connected:
            self._paths[path] = device.key
            self._device_present(device, now)

    def _device_present(self, device: Device, now: float) -> None:
        record = self._records.get(device.key)
        if record is None:
            record = _Record(evidence=Evidence(ever_connected=False), device=device)
            self._records[device.key] = record
            self._changed = True
        other = record.device
        if other.path != device.path and other.path in self._paths and other.connected:
            return  # the object from before a reset of the device; see `State.device`
        before = (record.evidence, record.vanished)
        record.device = device
        record.vanished = None
        if device.has_bond:
            record.had_bond = True
            if record.evidence.bond_removed:
                record.auth_failures = 0  # those failures were caused by the old key
        removed = record.evidence.bond_removed or (record.had_bond and not device.paired)
        record.evidence = replace(record.evidence, bond_removed=removed and not device.has_bond)
        if device.connected and not before[0].connected:
            self._connected(record, now)
        elif before[0].connected and not device.connected:
            self._disconnected(device.key, record, now)
        self._changed |= before != (record.evidence, record.vanished)

    def _connected(self, record: _Record, now: float) -> None:
        record.began = now
        record.next_cause = None
        record.evidence = Evidence(
            connected=True, ever_connected=True, bond_removed=record.evidence.bond_removed
        )

    def _disconnected(self, key: Key, record: _Record, now: float) -> None:
        cause = record.next_cause
        record.next_cause = None
        record.ended = now
        record.sessions.append(Session(record.began, now, cause))
        self._set_cause(key, record, cause, now)

    def _set_cause(
        self, key: Key, record: _Record, cause: DisconnectCause | None, now: float
    ) -> None:
        self._changed = True
        # A device that has deleted its key alternately fails authentication and disconnects.
        hung_up = cause is DisconnectCause.REMOTE and now - record.began < FLAP_LENGTH
        if cause is DisconnectCause.AUTHENTICATION or (hung_up and record.auth_failures):
            record.auth_failures += 1
        else:
            record.auth_failures = 0
        if record.sessions:
            record.sessions[-1] = replace(record.sessions[-1], cause=cause)
        record.evidence = replace(
            record.evidence,
            connected=False,
            cause=cause,
            requested=now - record.disconnect_requested <= REQUEST_WINDOW,
            sleeps=sleeps_when_idle(record.device),
        )
        if cause is DisconnectCause.TIMEOUT:
            self._mark_burst(key[0], now)

    def _mark_burst(self, adapter: Address, now: float) -> None:
        timed_out = [
            record
            for (owner, _), record in self._records.items()
            if owner == adapter
            and record.evidence.cause is DisconnectCause.TIMEOUT
            and not record.evidence.connected
            and now - record.ended <= BURST_WINDOW
        ]
        if len(timed_out) >= 2:
            for record in timed_out:
                record.evidence = replace(record.evidence, burst=True)

    def _devices_absent(self, now: float) -> None:
        for key in self._records.keys() - self._paths.values():
            record = self._records[key]
            if record.evidence.connected:
                self._disconnected(key, record, now)
            if record.evidence.bond_removed:
                continue
            if now - record.removal_requested <= REMOVAL_WINDOW:
                self._bond_removed(record)
            elif record.vanished is None:
                record.vanished = now

    def _bond_removed(self, record: _Record) -> None:
        record.vanished = None
        record.had_bond = False
        record.removal_requested = float("-inf")
        record.evidence = replace(record.evidence, bond_removed=True)

    def _update_reasons(self, adapters: Iterable[Adapter], now: float) -> None:
        powered = {adapter.address: adapter.powered for adapter in adapters}
        for key, record in list(self._records.items()):
            status = _adapter_status(powered.get(key[0]))
            if status is not AdapterStatus.POWERED:
                record.vanished = None
                if self._ended_with_adapter(record, now):
                    record.evidence = replace(record.evidence, adapter=status)
            elif record.vanished is not None and now - record.vanished >= REMOVAL_DELAY:
                self._check_bond(key, record)
            record.reason = _reason(record.evidence, status)

    @staticmethod
    def _ended_with_adapter(record: _Record, now: float) -> bool:
        """Return whether the connection ended because the adapter was turned off or removed.

        When the kernel turns an adapter off, it ends the connections itself. It reports Local or,
        when its cleanup runs first, the reason that it sent to the device: 0x15, which mgmt calls
        Remote (Linux 7.2 with BlueZ 5.87, both seen with btmon). bluetoothd can also end the
        connections, and then the kernel reports no reason.
        """
        cause = record.evidence.cause
        possible = cause in (None, DisconnectCause.UNKNOWN, DisconnectCause.REMOTE) or (
            cause is DisconnectCause.LOCAL and not record.evidence.requested
        )
        return possible and now - record.ended <= BURST_WINDOW

    def _check_bond(self, key: Key, record: _Record) -> None:
        """Update the record of a device that has been missing for `REMOVAL_DELAY`.

        Without a bond, the record is deleted. Otherwise the bond counts as removed, unless it is
        still on disk.
        """
        record.vanished = None
        if not record.had_bond:
            del self._records[key]
        elif not self._bond_exists(*key):
            self._bond_removed(record)

    def _daemon_lost(self, now: float) -> None:
        for key, record in self._records.items():
            if record.evidence.connected:
                record.next_cause = None
                self._disconnected(key, record, now)
            # bluetoothd turns the adapters off when it stops. In that case, the adapter is not the
            # reason.
            adapter_failed = record.evidence.adapter is not AdapterStatus.POWERED
            if adapter_failed and now - record.ended <= BURST_WINDOW:
                record.evidence = replace(
                    record.evidence, adapter=AdapterStatus.POWERED, cause=None
                )
            record.vanished = None
            record.reason = Reason.BLUETOOTH_UNAVAILABLE
        self._paths = {}

    @staticmethod
    def _link(record: _Record, available: bool, now: float, wall: float) -> Link:
        if record.ended == now:
            record.ended_on_wall = wall
        if record.published is not record.reason:
            record.published = record.reason
            record.since = wall
        return Link(
            connected=record.reason is Reason.CONNECTED if available else None,
            reason=record.reason,
            since=record.since,
            flapping=is_flapping(record.sessions, now),
            key_missing=record.auth_failures >= KEY_MISSING_AFTER,
            ended=record.ended_on_wall,
        )


def _adapter_status(powered: bool | None) -> AdapterStatus:
    if powered is None:
        return AdapterStatus.REMOVED
    return AdapterStatus.POWERED if powered else AdapterStatus.OFF


def _reason(evidence: Evidence, status: AdapterStatus) -> Reason:
    """Return the current reason; a missing or unpowered adapter overrides the recorded one."""
    if status is AdapterStatus.POWERED:
        return disconnect_reason(evidence)
    return disconnect_reason(replace(evidence, adapter=status))
