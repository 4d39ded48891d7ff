"""Adapter: one radio, named by its address."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Self

from bluezclient import Address

from .. import names
from .conditions import Condition
from .form import RawObject, renamed, section, status_of
from .liken_status import LikenAdapter, split_adapter
from .metadata import Metadata, address_named, parse_metadata
from .reasons import Reason

NO_PRIVACY = "off"
_PRIVACY_MODES = (NO_PRIVACY, "network", "device", "limited-network", "limited-device")


@dataclass(frozen=True, slots=True)
class AdapterSpec:
    """What a user sets. An empty alias or privacy is one that the user has not set."""

    alias: str = ""
    privacy: str = ""
    btmon: bool = False


@dataclass(frozen=True, slots=True)
class AdapterStatus:
    """What the operator reports; `node` is where the radio was last seen."""

    address: str = ""
    node: str = ""
    powered: bool = False
    observed_generation: int = renamed("observedGeneration", 0)
    conditions: tuple[Condition, ...] = ()

    @property
    def is_free(self) -> bool:
        """Whether the radio was unplugged from `node`, or the leader has found that node gone."""
        reasons = (Reason.ADAPTER_REMOVED, Reason.OPERATOR_GONE)
        return not self.node or any(known.reason in reasons for known in self.conditions)


@dataclass(frozen=True, slots=True)
class Adapter:
    """One Adapter.

    `problem` names the invalid field of its spec, which then has its default values. `malformed`
    names the members of its status that have the wrong type. `liken`: see `kinds.liken_status`.
    """

    address: Address
    metadata: Metadata
    spec: AdapterSpec = AdapterSpec()
    status: AdapterStatus = AdapterStatus()
    problem: str = ""
    malformed: tuple[str, ...] = ()
    liken: LikenAdapter | None = None

    @classmethod
    def parse(cls, raw: RawObject) -> Self:
        """Parse an object. Raises MalformedObject if its name is not an address."""
        metadata = parse_metadata(raw)
        spec, problem = section(AdapterSpec, raw, "spec")
        status, malformed = status_of(AdapterStatus, raw)
        liken = split_adapter(raw)
        return cls(address_named(metadata), metadata, spec, status, problem, malformed, liken)

    @property
    def adapter(self) -> Address:
        """The radio, under the name that it has in the other kinds."""
        return self.address

    @property
    def followed_privacy(self) -> str:
        """The mode that this radio has taken from the others of its node; empty if it has none."""
        mode = (self.metadata.annotations or {}).get(names.FOLLOWED_PRIVACY_ANNOTATION, "")
        # The value is written into bluetoothd's main.conf, and no schema checks an annotation.
        return mode if mode in _PRIVACY_MODES else ""

    @property
    def also_on(self) -> tuple[str, ...]:
        """The other nodes that have a radio with this address, as the leader has found."""
        listed = (self.metadata.annotations or {}).get(names.ALSO_ON_ANNOTATION, "")
        return tuple(filter(None, listed.split(",")))
