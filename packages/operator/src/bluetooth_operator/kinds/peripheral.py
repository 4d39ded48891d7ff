"""The custom resource Peripheral, which represents a bonded device and is named by its address."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Self

from bluezclient import Address

from .. import names
from .conditions import Condition
from .json_conversion import RawObject, renamed, section, status_of
from .liken_status import LikenPeripheral, split_peripheral
from .metadata import Metadata, address_named, parse_address, parse_metadata
from .player_request import PlayerRequest, parse_player_request

MAX_PODS = 256  # in a list of the status, as in the CRD


@dataclass(frozen=True, slots=True)
class PeripheralSpec:
    """The spec of a Peripheral: the settings that a user chooses for one device."""

    # The user's name for the device. If it is empty, the device's own name is used.
    alias: str = ""
    trusted: bool = True
    shared_with_node: bool = renamed("sharedWithNode", False)
    # The only namespace whose pods may get the device. If it is empty, any namespace may.
    reserved_for: str = renamed("reservedFor", "")
    # After how many seconds without use the device is disconnected; 0 for never. None selects the
    # default of the installation.
    idle_timeout_seconds: int | None = renamed("idleTimeoutSeconds", None)
    # If this is empty, the operator determines the kind of the device.
    input_kind: str = renamed("inputKind", "")
    # Whether pods get the device's input while it is on a USB cable of its node.
    use_cable: bool = renamed("useCable", False)


@dataclass(frozen=True, slots=True)
class LastBattery:
    """The last known battery charge of a device, as in `status.lastBattery` of its Peripheral."""

    percentage: int = 0
    low: bool = False
    # When the device last had this charge; empty while the device is still reporting its charge.
    time: str = ""


@dataclass(frozen=True, slots=True)
class GuestStatus:
    """The claim to which a gamepad is lent and its pods, each as namespace/name."""

    claim: str = ""
    pods: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Reservation:
    """The namespace for which the operator has reserved a keyboard at the request of a claim."""

    namespace: str = ""
    # When the reservation lapses; empty while such a claim has the keyboard.
    until: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class PeripheralStatus:
    """The status of a Peripheral, which the operator writes.

    `battery` is a percentage, and times are RFC 3339 strings.
    """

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
    # True if the device has a letter key, and None otherwise.
    types_letters: bool | None = renamed("typesLetters", None)
    claims: tuple[str, ...] = ()
    pods: tuple[str, ...] = ()
    released_at: str = renamed("releasedAt", "")
    reservation: Reservation | None = None
    guest: GuestStatus | None = None
    player: int | None = None
    possible_players: tuple[int, ...] = renamed("possiblePlayers", ())
    last_connected_at: str = renamed("lastConnectedAt", "")
    secret: str = ""
    # A policy in deploy/crds/removal.yaml refuses to delete this namespace.
    operator_namespace: str = renamed("operatorNamespace", "")
    paired_at: str = renamed("pairedAt", "")
    request: str = ""
    observed_generation: int = renamed("observedGeneration", 0)
    conditions: tuple[Condition, ...] = ()


@dataclass(frozen=True, slots=True)
class Peripheral:
    """A parsed Peripheral object, which represents one bonded Bluetooth device."""

    address: Address
    # The radio that the object's label names; None without a valid label.
    adapter: Address | None
    metadata: Metadata
    spec: PeripheralSpec = PeripheralSpec()
    status: PeripheralStatus = PeripheralStatus()
    # Which field of the spec is invalid. If one is, `spec` contains only default values.
    problem: str = ""
    # The names of the members of the status that have the wrong type.
    malformed: tuple[str, ...] = ()
    # The members of the status that only liken's Go operator defines; see `kinds.liken_status`.
    liken: LikenPeripheral | None = None
    player_request: PlayerRequest | None = None

    @classmethod
    def parse(cls, raw: RawObject) -> Self:
        """Parse a Peripheral from the API server.

        Raises MalformedObject if its name is not a Bluetooth address.
        """
        metadata = parse_metadata(raw)
        adapter = parse_address(metadata.label(names.ADAPTER_LABEL))
        spec, problem = section(PeripheralSpec, raw, "spec")
        own, liken = split_peripheral(raw)
        status, malformed = status_of(PeripheralStatus, own)
        address = address_named(metadata)
        request = parse_player_request(raw, metadata)
        return cls(address, adapter, metadata, spec, status, problem, malformed, liken, request)

    @property
    def last_node(self) -> str:
        """The node on which the radio in the Peripheral's label was last seen; empty if unknown.

        After the label has changed, `status.node` is still the node of the previous radio.
        """
        is_of_this_radio = parse_address(self.status.adapter) in (None, self.adapter)
        return self.status.node if is_of_this_radio else ""
