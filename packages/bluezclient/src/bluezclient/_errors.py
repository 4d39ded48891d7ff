"""The errors of this package. Errors that a caller handles differently have different classes.

`reason` is a CamelCase word that can be used in a Kubernetes condition. Unknown D-Bus errors become
`CallFailed`. BlueZ defines its error names in `src/error.c`, `src/error.h`, and `src/device.c`
`bonding_request_reply` (5.87).
"""

# These names are also the reasons of conditions, which have no suffix "Error".
# ruff: noqa: N818

from __future__ import annotations

from typing import ClassVar


class BluezError(Exception):
    """The base class of all errors of this package.

    `text` is the message. `name` is the D-Bus error name, or "" if the error is not from D-Bus.
    `bond_removed` is true if `PairingWindow.pair` had already removed the device's old bond when it
    failed.
    """

    reason: ClassVar[str] = "BluetoothError"
    bond_removed = False

    def __init__(self, text: str = "", *, name: str = "") -> None:
        super().__init__(text or name or self.reason)
        self.name = name
        self.text = text


class Unavailable(BluezError):
    """bluetoothd is unavailable; wait for `state.available` and try again."""

    reason = "BluetoothUnavailable"


class BluetoothdNotRunning(Unavailable):
    """bluetoothd is not running or stopped during the call: no process owns `org.bluez`."""


class BusLost(Unavailable):
    """The message bus is not running or has closed the connection."""


class PermissionDenied(Unavailable):
    """The message bus or its policy denies access: run as root or install a D-Bus policy file."""

    reason = "PermissionDenied"


class DeadlineExceeded(BluezError):
    """A state or a reply did not arrive in time."""

    reason = "DeadlineExceeded"


class AdapterMissing(BluezError):
    """There is no adapter with that address."""

    reason = "AdapterMissing"


class AdapterUnpowered(BluezError):
    """The adapter is turned off; turn it on and try again."""

    reason = "AdapterPoweredOff"


class AdapterBlocked(BluezError):
    """The radio is blocked by rfkill; run `rfkill unblock bluetooth` on the host."""

    reason = "AdapterBlocked"


class DeviceUnknown(BluezError):
    """bluetoothd knows no device with that address."""

    reason = "DeviceUnknown"


class DeviceAmbiguous(BluezError):
    """Two adapters know a device with that address; name the adapter as well."""

    reason = "DeviceAmbiguous"


class DeviceGone(BluezError):
    """The device's D-Bus object was removed during the operation."""

    reason = "DeviceGone"


class DeviceUnreachable(BluezError):
    """The device did not answer; press a button on it and try again."""

    reason = "DeviceUnreachable"


class PairingTimedOut(BluezError):
    """The pairing did not finish before its deadline, or the device stopped answering."""

    reason = "PairingTimedOut"


class PairingRejected(BluezError):
    """The device or the pairing agent rejected the pairing."""

    reason = "PairingRejected"


class PairingCanceled(BluezError):
    """The pairing was canceled, or the device disconnected during it."""

    reason = "PairingCanceled"


class AuthenticationFailed(BluezError):
    """The keys or the passkey did not match; put the device in pairing mode again."""

    reason = "AuthenticationFailed"


class PinRequired(BluezError):
    """The device requires a PIN or passkey, and none was entered."""

    reason = "PinRequired"


class NotBonded(BluezError):
    """The device has no bond, so it cannot reconnect after it disconnects."""

    reason = "NotBonded"


class StaleKernelKey(BluezError):
    """The kernel has a key that bluetoothd does not know, and removing the device did not help."""

    reason = "StaleKernelKey"


class Busy(BluezError):
    """Another operation on the same object is running, started by this or another client."""

    reason = "Busy"


class DeviceInitiatesConnection(BluezError):
    """The device reconnects by itself, and `Connect` would interfere (bluez #1765)."""

    reason = "DeviceInitiatesConnection"


class CallFailed(BluezError):
    """The call failed with an error for which there is no other class; see `name` and `text`."""

    reason = "CallFailed"


_BY_NAME: dict[str, type[BluezError]] = {
    "org.bluez.Error.ConnectionAttemptFailed": DeviceUnreachable,
    "org.bluez.Error.AuthenticationTimeout": PairingTimedOut,
    "org.bluez.Error.AuthenticationRejected": PairingRejected,
    "org.bluez.Error.AuthenticationCanceled": PairingCanceled,
    "org.bluez.Error.AuthenticationFailed": AuthenticationFailed,
    "org.bluez.Error.Rejected": PairingRejected,
    "org.bluez.Error.Canceled": PairingCanceled,
    "org.bluez.Error.InProgress": Busy,
    "org.bluez.Error.Busy": Busy,
    "org.bluez.Error.NotReady": AdapterUnpowered,
    "org.bluez.Error.Blocked": AdapterBlocked,
    "org.bluez.Error.NoSuchAdapter": AdapterMissing,
    "org.bluez.Error.DoesNotExist": DeviceUnknown,
    "org.freedesktop.DBus.Error.UnknownObject": DeviceGone,
    "org.freedesktop.DBus.Error.ServiceUnknown": BluetoothdNotRunning,
    "org.freedesktop.DBus.Error.NameHasNoOwner": BluetoothdNotRunning,
    "org.freedesktop.DBus.Error.NoReply": BluetoothdNotRunning,
    "org.freedesktop.DBus.Error.Disconnected": BusLost,
    "org.freedesktop.DBus.Error.AccessDenied": PermissionDenied,
}

# `Connect()` fails with `Failed` and one of these stable texts (src/error.h). The spelling differs
# between BR/EDR and LE (`aborted-by-remote`, `abort-by-remote`), so complete texts are compared.
_FAILED_TEXTS: dict[str, type[BluezError]] = {
    **dict.fromkeys(
        (
            "br-connection-page-timeout",
            "br-connection-timeout",
            "br-connection-create-socket",
            "br-connection-refused",
            "br-connection-aborted-by-remote",
            "le-connection-create-socket",
            "le-connection-refused",
            "le-connection-abort-by-remote",
            "Host is down",
            "Page Timeout",
        ),
        DeviceUnreachable,
    ),
    **dict.fromkeys(
        ("br-connection-busy", "le-connection-busy", "Operation already in progress"), Busy
    ),
    **dict.fromkeys(
        ("br-connection-key-missing", "le-connection-key-missing"), AuthenticationFailed
    ),
    **dict.fromkeys(
        ("br-connection-adapter-not-powered", "le-connection-adapter-not-powered"),
        AdapterUnpowered,
    ),
    **dict.fromkeys(
        (
            "br-connection-canceled",
            "br-connection-aborted-by-local",
            "le-connection-abort-by-local",
        ),
        PairingCanceled,
    ),
}


def error_from_dbus(name: str, text: str) -> BluezError:
    """Convert a D-Bus error; an unknown one becomes a `CallFailed`."""
    kind = _BY_NAME.get(name)
    if kind is None and name == "org.bluez.Error.Failed":
        kind = _FAILED_TEXTS.get(text)
    return (kind or CallFailed)(text, name=name)
