"""The custom resource Adapter, which represents one radio and is named by its address."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Self

from bluezclient import Address

from .. import names
from .conditions import Condition
from .json_conversion import RawObject, renamed, section, status_of
from .liken_status import LikenAdapter, split_adapter
from .metadata import Metadata, address_named, parse_metadata
from .reasons import Reason

NO_PRIVACY = "off"
_PRIVACY_MODES = (NO_PRIVACY, "network", "device", "limited-network", "limited-device")


@dataclass(frozen=True, slots=True)
class AdapterSpec:
    """The spec of an Adapter: the settings that a user chooses for one radio.

    `alias` and `privacy` are empty if the user has not set them.
    """

    alias: str = ""
    privacy: str = ""
    btmon: bool = False
    unused: bool = False


@dataclass(frozen=True, slots=True)
class AdapterStatus:
    """The status of an Adapter, which the operator writes.

    `node` is the node on which the radio was last seen.
    """

    address: str = ""
    node: str = ""
    powered: bool = False
    observed_generation: int = renamed("observedGeneration", 0)
    conditions: tuple[Condition, ...] = ()
    # The name that bluetoothd reports for the radio.
    alias: str = ""

    @property
    def is_free(self) -> bool:
        """Whether another node may take over the radio.

        It may if the status names no node, if the radio was unplugged from that node, or if the
        leader has found that the operator of that node is gone.
        """
        reasons = (Reason.ADAPTER_REMOVED, Reason.OPERATOR_GONE)
        return not self.node or any(known.reason in reasons for known in self.conditions)


@dataclass(frozen=True, slots=True)
class Adapter:
    """A parsed Adapter object, which represents one Bluetooth radio."""

    address: Address
    metadata: Metadata
    spec: AdapterSpec = AdapterSpec()
    status: AdapterStatus = AdapterStatus()
    # Which field of the spec is invalid. If one is, `spec` contains only default values.
    problem: str = ""
    # The names of the members of the status that have the wrong type.
    malformed: tuple[str, ...] = ()
    # The members of the status that only liken's Go operator defines; see `kinds.liken_status`.
    liken: LikenAdapter | None = None

    @classmethod
    def parse(cls, raw: RawObject) -> Self:
        """Parse an Adapter from the API server.

        Raises MalformedObject if its name is not a Bluetooth address.
        """
        metadata = parse_metadata(raw)
        spec, problem = section(AdapterSpec, raw, "spec")
        status, malformed = status_of(AdapterStatus, raw)
        liken = split_adapter(raw)
        return cls(address_named(metadata), metadata, spec, status, problem, malformed, liken)

    @property
    def adapter(self) -> Address:
        """The address of the radio, under the attribute name that the other kinds use for it."""
        return self.address

    @property
    def followed_privacy(self) -> str:
        """The privacy mode that this radio has adopted from the other radios of its node.

        It is read from an annotation, and is empty if that is missing or is not a valid mode.
        """
        mode = (self.metadata.annotations or {}).get(names.FOLLOWED_PRIVACY_ANNOTATION, "")
        # The value is written into bluetoothd's main.conf, and no schema checks an annotation.
        return mode if mode in _PRIVACY_MODES else ""

    @property
    def also_on(self) -> tuple[str, ...]:
        """The other nodes on which the leader has found a radio with the same address."""
        listed = (self.metadata.annotations or {}).get(names.ALSO_ON_ANNOTATION, "")
        return tuple(filter(None, listed.split(",")))
