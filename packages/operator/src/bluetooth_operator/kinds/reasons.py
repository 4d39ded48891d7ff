"""The reasons in the conditions of the operator's objects. Users' scripts can depend on them.

The condition Connected of a Peripheral uses the values of `bluezclient.Reason` instead.
"""

from __future__ import annotations

from enum import StrEnum


class Reason(StrEnum):
    """The values of `reason` in the conditions of Adapters, Peripherals and PairingRequests."""

    # Adapter, and objects that depend on one
    POWERED = "Powered"
    BLUETOOTH_UNAVAILABLE = "BluetoothUnavailable"
    NO_ADAPTER = "NoAdapter"
    ADAPTER_REMOVED = "AdapterRemoved"
    ADAPTER_BLOCKED = "AdapterBlocked"
    ADAPTER_POWERED_OFF = "AdapterPoweredOff"
    ADAPTER_NOT_RESPONDING = "AdapterNotResponding"
    ADAPTER_SETUP_FAILED = "AdapterSetupFailed"
    ADAPTER_UNUSED = "AdapterUnused"
    ADAPTER_PRESENT = "AdapterPresent"
    DEVICES_BLOCKED = "DevicesBlocked"
    KEYS_IN_DOUBT = "KeysInDoubt"
    SERVER_WENT_BACK = "ServerWentBack"
    ADDRESS_IN_USE = "AddressInUse"
    PRIVACY_CONFLICT = "PrivacyConflict"
    BONDS_NOT_LOADED = "BondsNotLoaded"
    DEVICES_IN_USE = "DevicesInUse"
    LINES_LEFT_OUT = "LinesLeftOut"
    OPERATOR_GONE = "OperatorGone"
    NOT_MIGRATED = "NotMigrated"
    BTMON_IGNORED = "BtmonIgnored"

    # Any object
    INVALID_SPEC = "InvalidSpec"

    # Peripheral
    READY = "Ready"
    BONDED = "Bonded"
    KEY_MISSING = "KeyMissing"
    BOND_MISSING = "BondMissing"
    BOND_REMOVED = "BondRemoved"
    BOND_INVALID = "BondInvalid"
    SAVING_BOND = "SavingBond"
    BOND_NOT_SAVED = "BondNotSaved"
    STORED = "Stored"
    PARTLY_LOST = "PartlyLost"
    SECRET_UNREADABLE = "SecretUnreadable"  # noqa: S105 - a reason
    MIRRORS_READY = "MirrorsReady"
    NO_INPUT_NODE = "NoInputNode"
    NOT_AN_INPUT_DEVICE = "NotAnInputDevice"
    INPUT_NODE_MISSING = "InputNodeMissing"
    DRIVER_FAILED = "DriverFailed"
    DROPS_WITHOUT_INPUT = "DropsWithoutInput"
    KEEPS_DISCONNECTING = "KeepsDisconnecting"
    ON_USB_CABLE = "OnUsbCable"
    CONNECTED_BY_CABLE = "ConnectedByCable"
    PAIRING_INCOMPLETE = "PairingIncomplete"
    NO_EVENTS = "NoEvents"
    RELAY_UNAVAILABLE = "RelayUnavailable"
    RELAY_ERROR = "RelayError"
    TOO_MANY_DEVICES = "TooManyDevices"
    NODE_MOVED = "NodeMoved"
    INPUT_WITHHELD = "InputWithheld"
    CONNECTION_FAILED = "ConnectionFailed"
    NOT_TRUSTED = "NotTrusted"
    UNPAIRING = "Unpairing"

    # The condition Guest of a Peripheral, which also uses READY
    PLAYING = "Playing"
    WAITING = "Waiting"
    PENDING = "Pending"
    DISABLED = "Disabled"
    NOT_SELECTED = "NotSelected"
    TAINTED = "Tainted"
    RESERVED = "Reserved"
    SEVERAL_CLAIMS = "SeveralClaims"
    SEVERAL_NAMESPACES = "SeveralNamespaces"
    OTHER_MODEL = "OtherModel"
    RECENTLY_CLAIMED = "RecentlyClaimed"
    UNAVAILABLE = "Unavailable"

    # PairingRequest that is pending or open
    ADAPTER_UNKNOWN = "AdapterUnknown"
    TOO_MANY_REQUESTS = "TooManyRequests"
    WINDOW_OPEN = "WindowOpen"
    DISCOVERY_FAILED = "DiscoveryFailed"
    DEVICE_NOT_SEEN = "DeviceNotSeen"
    DEVICE_CONNECTED = "DeviceConnected"
    PAIRING = "Pairing"
    PASSKEY_SHOWN = "PasskeyShown"
    PASSKEY_REQUIRED = "PasskeyRequired"
    CONFIRMATION_REQUIRED = "ConfirmationRequired"

    # PairingRequest that has ended
    PAIRED = "Paired"
    NOT_APPROVED = "NotApproved"
    CANCELED_BY_USER = "CanceledByUser"
    CANCELED_TOO_LATE = "CanceledTooLate"
    DEVICE_NOT_OWNED = "DeviceNotOwned"
    DEVICE_NEVER_SEEN = "DeviceNeverSeen"
    WINDOW_CLOSED = "WindowClosed"
    DEVICE_UNREACHABLE = "DeviceUnreachable"
    PAIRING_TIMED_OUT = "PairingTimedOut"
    PAIRING_REJECTED = "PairingRejected"
    PAIRING_CANCELED = "PairingCanceled"
    AUTHENTICATION_FAILED = "AuthenticationFailed"
    PIN_REQUIRED = "PinRequired"
    NOT_BONDED = "NotBonded"
    STALE_KERNEL_KEY = "StaleKernelKey"
    PAIRING_FAILED = "PairingFailed"
