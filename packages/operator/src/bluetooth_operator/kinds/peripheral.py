"""Peripheral: one bonded device, named by its address."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Self

from bluezclient import Address

from .. import names
from .conditions import Condition
from .form import RawObject, renamed, section, status_of
from .liken_status import LikenPeripheral, split_peripheral
from .metadata import Metadata, address_named, parse_address, parse_metadata


@dataclass(frozen=True, slots=True)
class PeripheralSpec:
    """What a user sets. An empty alias leaves the name to the device.

    `idle_timeout_seconds` None is the default of the installation. An empty `input_kind` leaves
    the kind to the operator.
    """

    alias: str = ""
    trusted: bool = True
    shared_with_node: bool = renamed("sharedWithNode", False)
    idle_timeout_seconds: int | None = renamed("idleTimeoutSeconds", None)
    input_kind: str = renamed("inputKind", "")


@dataclass(frozen=True, slots=True)
class LastBattery:
    """The last known charge. `time` is when the device last had it; empty while it reports it."""

    percentage: int = 0
    low: bool = False
    time: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class PeripheralStatus:
    """What the operator reports. `battery` is a percentage; times are RFC 3339 strings."""

    address: str = ""
    device_name: str = renamed("deviceName", "")
    adapter: str = ""
    node: str = ""
    connected: bool = False
    bonded: bool = False
    battery: int | None = None
    last_battery: LastBattery | None = field(default=None, metadata={"json": "lastBattery"})
    inputs: tuple[str, ...] = ()
    input_kind: str = renamed("inputKind", "")
    claims: tuple[str, ...] = ()
    pods: tuple[str, ...] = ()
    player: int | None = None
    last_connected_at: str = renamed("lastConnectedAt", "")
    secret: str = ""
    paired_at: str = renamed("pairedAt", "")
    request: str = ""
    observed_generation: int = renamed("observedGeneration", 0)
    conditions: tuple[Condition, ...] = ()


@dataclass(frozen=True, slots=True)
class Peripheral:
    """One Peripheral. `adapter` is the radio in its label, None without a valid label.

    `problem` names the invalid field of its spec, which then has its default values. `malformed`
    names the members of its status that have the wrong type. `liken`: see `kinds.liken_status`.
    """

    address: Address
    adapter: Address | None
    metadata: Metadata
    spec: PeripheralSpec = PeripheralSpec()
    status: PeripheralStatus = PeripheralStatus()
    problem: str = ""
    malformed: tuple[str, ...] = ()
    liken: LikenPeripheral | None = None

    @classmethod
    def parse(cls, raw: RawObject) -> Self:
        """Parse an object. Raises MalformedObject if its name is not an address."""
        metadata = parse_metadata(raw)
        adapter = parse_address(metadata.label(names.ADAPTER_LABEL))
        spec, problem = section(PeripheralSpec, raw, "spec")
        own, liken = split_peripheral(raw)
        status, malformed = status_of(PeripheralStatus, own)
        return cls(
            address_named(metadata), adapter, metadata, spec, status, problem, malformed, liken
        )
