"""Determines why a device is not connected. Every function here is pure.

A lost connection is normal for a controller that sleeps and a fault for other devices.
`Connected=false` does not distinguish these cases. Since BlueZ 5.83 (commit 53db78000), the signal
`Device1.Disconnected` reports the reason that HCI gave.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum


class Reason(StrEnum):
    """Why a device is or is not connected; the reason of a Kubernetes condition `Connected`."""

    CONNECTED = "Connected"
    NEVER_CONNECTED = "NeverConnected"
    ASLEEP = "Asleep"
    LINK_LOST = "LinkLost"
    DISCONNECTED_BY_DEVICE = "DisconnectedByDevice"
    DISCONNECTED_BY_REQUEST = "DisconnectedByRequest"
    DISCONNECTED_BY_HOST = "DisconnectedByHost"
    AUTHENTICATION_FAILED = "AuthenticationFailed"
    HOST_SUSPENDED = "HostSuspended"
    ADAPTER_POWERED_OFF = "AdapterPoweredOff"
    ADAPTER_REMOVED = "AdapterRemoved"
    BOND_REMOVED = "BondRemoved"
    UNSPECIFIED = "Unspecified"
    BLUETOOTH_UNAVAILABLE = "BluetoothUnavailable"


class DisconnectCause(StrEnum):
    """The cause that the kernel reports for the end of one connection.

    The values are the names that the signal `Device1.Disconnected` reports.
    """

    TIMEOUT = "org.bluez.Reason.Timeout"
    LOCAL = "org.bluez.Reason.Local"
    REMOTE = "org.bluez.Reason.Remote"
    AUTHENTICATION = "org.bluez.Reason.Authentication"
    SUSPEND = "org.bluez.Reason.Suspend"
    UNKNOWN = "org.bluez.Reason.Unknown"

    @classmethod
    def from_name(cls, name: str) -> DisconnectCause:
        """Convert the first argument of the signal; a name that is not listed here is UNKNOWN."""
        return cls(name) if name in cls._value2member_map_ else cls.UNKNOWN

    @classmethod
    def from_mgmt(cls, code: int) -> DisconnectCause:
        """Convert the last byte of the mgmt event 0x000C (`doc/mgmt-api.txt`)."""
        return _MGMT_CAUSES.get(code, cls.UNKNOWN)


_MGMT_CAUSES = {
    1: DisconnectCause.TIMEOUT,
    2: DisconnectCause.LOCAL,
    3: DisconnectCause.REMOTE,
    4: DisconnectCause.AUTHENTICATION,
    5: DisconnectCause.SUSPEND,
}


class AdapterStatus(StrEnum):
    """The state of a device's adapter when the connection ended."""

    POWERED = "powered"
    OFF = "off"
    REMOVED = "removed"


@dataclass(frozen=True, slots=True, kw_only=True)
class Evidence:
    """What is known about the connection of one device. By default, the adapter works normally.

    `cause`: None if none was reported (BlueZ up to 5.82, or never connected).
    `requested`: this client requested the disconnection in the last 5 s.
    `sleeps`: the device disconnects to save power, see `classify.sleeps_when_idle`.
    `burst`: at least two connections of the adapter timed out within 2 s, so the likely cause is
    the adapter and not the device.
    """

    connected: bool = False
    cause: DisconnectCause | None = None
    ever_connected: bool = True
    daemon_available: bool = True
    adapter: AdapterStatus = AdapterStatus.POWERED
    bond_removed: bool = False
    requested: bool = False
    sleeps: bool = False
    burst: bool = False


def disconnect_reason(evidence: Evidence) -> Reason:
    """Return the most likely reason why a device is disconnected, or CONNECTED if it is not.

    The first of these that applies is returned: bluetoothd unavailable, adapter removed or off,
    connected, bond removed, host suspended, authentication failed, disconnection requested, never
    connected. Otherwise the reason depends on the cause.
    """
    for applies, reason in _overriding(evidence):
        if applies:
            return reason
    match evidence.cause:
        case DisconnectCause.TIMEOUT:
            asleep = evidence.sleeps and not evidence.burst
            return Reason.ASLEEP if asleep else Reason.LINK_LOST
        case DisconnectCause.REMOTE:
            return Reason.DISCONNECTED_BY_DEVICE
        case DisconnectCause.LOCAL:
            return Reason.DISCONNECTED_BY_HOST
        case _:
            return Reason.UNSPECIFIED


def _overriding(evidence: Evidence) -> tuple[tuple[bool, Reason], ...]:
    cause = evidence.cause
    requested = cause is DisconnectCause.LOCAL and evidence.requested
    return (
        (not evidence.daemon_available, Reason.BLUETOOTH_UNAVAILABLE),
        (evidence.adapter is AdapterStatus.REMOVED, Reason.ADAPTER_REMOVED),
        (evidence.adapter is AdapterStatus.OFF, Reason.ADAPTER_POWERED_OFF),
        (evidence.connected, Reason.CONNECTED),
        (evidence.bond_removed, Reason.BOND_REMOVED),
        (cause is DisconnectCause.SUSPEND, Reason.HOST_SUSPENDED),
        (cause is DisconnectCause.AUTHENTICATION, Reason.AUTHENTICATION_FAILED),
        (requested, Reason.DISCONNECTED_BY_REQUEST),
        (cause is None and not evidence.ever_connected, Reason.NEVER_CONNECTED),
    )


# Before they sleep, some controllers close the connection (Remote), others do not (Timeout).
_BENIGN = frozenset(
    {
        Reason.CONNECTED,
        Reason.NEVER_CONNECTED,
        Reason.ASLEEP,
        Reason.DISCONNECTED_BY_DEVICE,
        Reason.DISCONNECTED_BY_REQUEST,
        Reason.HOST_SUSPENDED,
    }
)


def is_benign(reason: Reason) -> bool:
    """Return whether the reason is part of normal use, such as a controller that sleeps."""
    return reason in _BENIGN


@dataclass(frozen=True, slots=True)
class Session:
    """One connection, from beginning to end; times are in seconds of one monotonic clock."""

    began: float
    ended: float
    cause: DisconnectCause | None = None


FLAP_SESSIONS = 3
FLAP_LENGTH = 10.0
FLAP_WINDOW = 60.0


def is_flapping(sessions: Sequence[Session], now: float) -> bool:
    """Return whether at least 3 connections shorter than 10 s ended in the last 60 s.

    Sessions that ended because the host suspended do not count (bluez #919).
    """
    short = [
        session
        for session in sessions
        if session.ended - session.began < FLAP_LENGTH
        and now - session.ended <= FLAP_WINDOW
        and session.cause is not DisconnectCause.SUSPEND
    ]
    return len(short) >= FLAP_SESSIONS
