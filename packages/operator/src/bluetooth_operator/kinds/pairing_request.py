"""PairingRequest: one pairing window, and the approval of one device in it."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any, Literal, Self, cast

from bluezclient import Address

from .conditions import Condition, seconds
from .form import RawObject, renamed, section, status_of
from .metadata import Metadata, parse_address, parse_metadata

Phase = Literal["Pending", "Open", "Paired", "Expired", "Failed"]
DEFAULT_TTL = 86400  # seconds
FINISHED: tuple[Phase, ...] = ("Paired", "Expired", "Failed")


@dataclass(frozen=True, slots=True)
class PairingRequestSpec:
    """What a user sets; `adapter` and `device` are addresses in any spelling.

    `confirm` is the answer to a number that has to be compared or entered.
    """

    adapter: str = ""
    device: str = ""
    confirm: str = ""
    window_seconds: int = renamed("windowSeconds", 180)
    ttl_seconds_after_finished: int = renamed("ttlSecondsAfterFinished", DEFAULT_TTL)

    def __post_init__(self) -> None:
        if not 15 <= self.window_seconds <= 900:
            raise ValueError("windowSeconds must be from 15 to 900")
        if not 0 <= self.ttl_seconds_after_finished < 2**31:
            raise ValueError("ttlSecondsAfterFinished must be from 0 to 2147483647")


@dataclass(frozen=True, slots=True)
class ListedDevice:
    """One device in `status.seen`; `name` is the name that the device reports.

    `signal` is the strongest so far: strong, medium, weak, or empty if it is not known.
    `used_on` is the node on whose other radio a pod uses the device now.
    """

    address: str = ""
    name: str = ""
    first_seen: str = renamed("firstSeen", "")
    kind: str = ""
    signal: str = ""
    used_on: str = renamed("usedOn", "")


@dataclass(frozen=True, slots=True)
class Passkey:
    """The passkey or PIN to show to the user, and how many of its digits were typed, if known."""

    digits: str = ""
    entered: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class PairingRequestStatus:
    """What the operator reports; times are RFC 3339 strings."""

    phase: Phase = "Pending"
    window_closes_at: str = renamed("windowClosesAt", "")
    seen: tuple[ListedDevice, ...] = ()
    peripheral: str = ""
    passkey: Passkey | None = None
    finished_at: str = renamed("finishedAt", "")
    message: str = ""
    likely_cause: str = renamed("likelyCause", "")
    observed_generation: int = renamed("observedGeneration", 0)
    conditions: tuple[Condition, ...] = ()

    @property
    def closes_at(self) -> float | None:
        """When the window closes, in seconds since the epoch; None before it was opened."""
        return seconds(self.window_closes_at)

    def since(self, type_: str) -> str:
        """The time at which the condition of this type became True; empty if it is not True."""
        times = (
            condition.last_transition_time
            for condition in self.conditions
            if condition.type == type_ and condition.holds
        )
        return next(times, "")

    def holds(self, type_: str) -> bool:
        """Whether the condition of this type is True."""
        return any(known.type == type_ and known.holds for known in self.conditions)


@dataclass(frozen=True, slots=True)
class PairingRequest:
    """One PairingRequest. `adapter` and `device` are None if the spec has no valid address.

    `problem` names the invalid field of its spec, which then has its default values. `malformed`
    names the members of its status that have the wrong type.
    """

    metadata: Metadata
    adapter: Address | None = None
    device: Address | None = None
    spec: PairingRequestSpec = PairingRequestSpec()
    status: PairingRequestStatus = PairingRequestStatus()
    problem: str = ""
    malformed: tuple[str, ...] = ()

    @classmethod
    def parse(cls, raw: RawObject) -> Self:
        """Parse an object. Raises MalformedObject if it has no name."""
        metadata = parse_metadata(raw)
        spec, problem = section(PairingRequestSpec, raw, "spec")
        status, malformed = status_of(PairingRequestStatus, raw)
        status = _recovered(status, malformed, raw)
        adapter = parse_address(spec.adapter)
        device = parse_address(spec.device)
        return cls(metadata, adapter, device, spec, status, problem, malformed)

    @property
    def finished(self) -> bool:
        """Whether the request is Paired, Expired or Failed."""
        return self.status.phase in FINISHED


def _recovered(
    status: PairingRequestStatus, malformed: tuple[str, ...], raw: RawObject
) -> PairingRequestStatus:
    """The status with what its malformed members still show."""
    if "passkey" in malformed and isinstance(text := cast("Any", raw)["status"]["passkey"], str):
        status = replace(status, passkey=Passkey(text))  # format 1
    if "phase" in malformed and status.finished_at:
        # The default, Pending, would open the window again.
        status = replace(status, phase="Paired" if status.peripheral else "Failed")
    return status
