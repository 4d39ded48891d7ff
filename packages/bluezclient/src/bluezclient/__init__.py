"""A client for bluetoothd over D-Bus and for its bonds on disk. The README has an example."""

from importlib import import_module
from typing import TYPE_CHECKING

from bluezclient._address import Address, AddressError
from bluezclient._battery import kernel_battery
from bluezclient._description import DeviceDescription
from bluezclient._errors import (
    AdapterBlocked,
    AdapterMissing,
    AdapterUnpowered,
    AuthenticationFailed,
    BluetoothdNotRunning,
    BluezError,
    BusLost,
    Busy,
    CallFailed,
    DeadlineExceeded,
    DeviceAmbiguous,
    DeviceGone,
    DeviceInitiatesConnection,
    DeviceUnknown,
    DeviceUnreachable,
    NotBonded,
    PairingCanceled,
    PairingRejected,
    PairingTimedOut,
    PermissionDenied,
    PinRequired,
    StaleKernelKey,
    Unavailable,
)
from bluezclient._host import HostProblem, host_problems
from bluezclient._model import Adapter, Availability, Battery, Device, Link, State
from bluezclient._pairing.seen_devices import SeenDevice
from bluezclient._readable import readable
from bluezclient._reasons import (
    AdapterStatus,
    DisconnectCause,
    Evidence,
    Reason,
    Session,
    disconnect_reason,
    is_benign,
    is_flapping,
)
from bluezclient.classify import sleeps_when_idle

if TYPE_CHECKING:
    from bluezclient._client import Client
    from bluezclient._pairing.agent import Capability, Prompt, PromptKind
    from bluezclient._pairing.agent_registration import AgentRegistration
    from bluezclient._pairing.pairing_window import PairingWindow
else:
    # These names need dbus-fast, which takes half of the time to import this package. Everything
    # else, `bluezclient.storage` for one, works without it.
    _MODULES = {
        "AgentRegistration": "_pairing.agent_registration",
        "Capability": "_pairing.agent",
        "Client": "_client",
        "PairingWindow": "_pairing.pairing_window",
        "Prompt": "_pairing.agent",
        "PromptKind": "_pairing.agent",
    }

    def __getattr__(name: str) -> object:
        """Import a name of `_MODULES` when it is first used."""
        if name not in _MODULES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(f"{__name__}.{_MODULES[name]}"), name)


__version__ = "0.8.0"

__all__ = [
    "Adapter",
    "AdapterBlocked",
    "AdapterMissing",
    "AdapterStatus",
    "AdapterUnpowered",
    "Address",
    "AddressError",
    "AgentRegistration",
    "AuthenticationFailed",
    "Availability",
    "Battery",
    "BluetoothdNotRunning",
    "BluezError",
    "BusLost",
    "Busy",
    "CallFailed",
    "Capability",
    "Client",
    "DeadlineExceeded",
    "Device",
    "DeviceAmbiguous",
    "DeviceDescription",
    "DeviceGone",
    "DeviceInitiatesConnection",
    "DeviceUnknown",
    "DeviceUnreachable",
    "DisconnectCause",
    "Evidence",
    "HostProblem",
    "Link",
    "NotBonded",
    "PairingCanceled",
    "PairingRejected",
    "PairingTimedOut",
    "PairingWindow",
    "PermissionDenied",
    "PinRequired",
    "Prompt",
    "PromptKind",
    "Reason",
    "SeenDevice",
    "Session",
    "StaleKernelKey",
    "State",
    "Unavailable",
    "disconnect_reason",
    "host_problems",
    "is_benign",
    "is_flapping",
    "kernel_battery",
    "readable",
    "sleeps_when_idle",
]
