"""Write a Kubernetes Dynamic Resource Allocation (DRA) driver in Python.

    async with NodeEnvironment.from_environment() as environment:
        store = cdi.Store(environment.cdi_dir, "fortune.example.com/cookie")
        plugin = Plugin(environment, "fortune.example.com", handler, store)
        slices = SlicePublisher(environment.api, "fortune.example.com", environment.node)
        async with plugin, slices:
            await slices.publish([Device("cookie-1")])

`handler` implements the two methods of `Handler`. This module has the names that a driver needs,
from `draplugin.driver` and `draplugin.kube`. Each is imported when it is first used, so that the
command `draplugin` needs neither the time nor the memory for gRPC.
"""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from . import kube, parameters
    from .driver import cdi
    from .driver._environment import NodeEnvironment, wait_for_termination
    from .driver._files import write_atomically
    from .driver._health import HealthHandler
    from .driver._metrics import PrometheusRecorder, Recorder
    from .driver._model import (
        Allocation,
        AttributeValue,
        Capacity,
        Claim,
        ClaimRef,
        Device,
        DeviceNode,
        Handler,
        Hook,
        HookName,
        Mount,
        NetDevice,
        OpaqueConfig,
        Prepared,
        PreparedClaim,
        Refused,
        Semver,
        Taint,
        Toleration,
    )
    from .driver._plugin import Plugin, Registration
    from .driver._undo import UndoLog
    from .driver._wire import DeviceHealth
    from .driver.slices import (
        DevicePool,
        Omission,
        PoolPublisher,
        Publication,
        SlicePublisher,
        cut_string,
    )
    from .kube import Api, Reflector
    from .parameters import parameters_for
else:
    _NAMES = {
        "driver._undo": ("UndoLog",),
        "driver._environment": ("NodeEnvironment", "wait_for_termination"),
        "driver._files": ("write_atomically",),
        "driver._health": ("HealthHandler",),
        "driver._metrics": ("PrometheusRecorder", "Recorder"),
        "driver._model": (
            *("Allocation", "AttributeValue", "Claim", "ClaimRef", "Device", "DeviceNode"),
            *("Handler", "Mount", "OpaqueConfig", "Prepared", "PreparedClaim", "Refused"),
            *("Capacity", "Semver", "Taint", "Toleration", "Hook", "HookName", "NetDevice"),
        ),
        "driver._plugin": ("Plugin", "Registration"),
        "driver.slices": (
            *("Omission", "Publication", "SlicePublisher", "cut_string"),
            *("DevicePool", "PoolPublisher"),
        ),
        "driver._wire": ("DeviceHealth",),
        "kube": ("Api", "Reflector"),
        "parameters": ("parameters_for",),
    }
    _MODULE_OF = {name: module for module, names in _NAMES.items() for name in names}
    _MODULES = {"api": "api", "cdi": "driver.cdi", "kube": "kube", "parameters": "parameters"}

    def __getattr__(name: str) -> object:
        """Import a public name or a module when it is first used."""
        if name in _MODULES:
            return import_module(f"{__name__}.{_MODULES[name]}")
        if name not in _MODULE_OF:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(f"{__name__}.{_MODULE_OF[name]}"), name)


__version__ = "0.8.0"

__all__ = [
    "Allocation",
    "Api",
    "AttributeValue",
    "Capacity",
    "Claim",
    "ClaimRef",
    "Device",
    "DeviceHealth",
    "DeviceNode",
    "DevicePool",
    "Handler",
    "HealthHandler",
    "Hook",
    "HookName",
    "Mount",
    "NetDevice",
    "NodeEnvironment",
    "Omission",
    "OpaqueConfig",
    "Plugin",
    "PoolPublisher",
    "Prepared",
    "PreparedClaim",
    "PrometheusRecorder",
    "Publication",
    "Recorder",
    "Reflector",
    "Refused",
    "Registration",
    "Semver",
    "SlicePublisher",
    "Taint",
    "Toleration",
    "UndoLog",
    "cdi",
    "cut_string",
    "kube",
    "parameters",
    "parameters_for",
    "wait_for_termination",
    "write_atomically",
]
