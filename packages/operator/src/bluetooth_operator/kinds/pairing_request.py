"""The custom resource PairingRequest, which opens a pairing window and approves one device."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any, Literal, Self, cast

from bluezclient import Address

from .conditions import Condition, seconds
from .json_conversion import RawObject, renamed, section, status_of
from .metadata import Metadata, parse_address, parse_metadata

Phase = Literal["Pending", "Open", "Paired", "Expired", "Failed"]
DEFAULT_TTL = 86400  # seconds
FINISHED: tuple[Phase, ...] = ("Paired", "Expired", "Failed")
_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


@dataclass(frozen=True, slots=True)
class PairingRequestSpec:
    """The spec of a PairingRequest: the radio to pair on, the approved device, and time limits.

    `adapter` and `device` are Bluetooth addresses in any notation. `confirm` is the user's answer
    when the pairing needs a number to be compared or entered. `cancel` asks the operator to end
    the request, which it does without removing a key.
    """

    adapter: str = ""
    device: str = ""
    confirm: str = ""
    window_seconds: int = renamed("windowSeconds", 180)
    ttl_seconds_after_finished: int = renamed("ttlSecondsAfterFinished", DEFAULT_TTL)
    cancel: bool = False

    def __post_init__(self) -> None:
        if not 15 <= self.window_seconds <= 900:
            raise ValueError("windowSeconds must be from 15 to 900")
        if not 0 <= self.ttl_seconds_after_finished < 2**31:
            raise ValueError("ttlSecondsAfterFinished must be from 0 to 2147483647")


@dataclass(frozen=True, slots=True)
class ListedDevice:
    """A device that was discovered in a pairing window, as `status.seen` of a request lists it."""

    address: str = ""
    # The name that the device reports.
    name: str = ""
    first_seen: str = renamed("firstSeen", "")
    kind: str = ""
    # The strongest signal so far: strong, medium, weak, or empty if it is not known.
    signal: str = ""
    # If the device is connected to another radio and a pod uses it now, the node of that radio.
    used_on: str = renamed("usedOn", "")


@dataclass(frozen=True, slots=True)
class Passkey:
    """The passkey or PIN to show to the user, and how many of its digits were typed, if known."""

    digits: str = ""
    entered: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class PairingRequestStatus:
    """The status of a PairingRequest, which the operator writes. Times are RFC 3339 strings."""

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
        """The time at which the pairing window closes, in seconds since the epoch.

        It is None until the window has been opened.
        """
        return seconds(self.window_closes_at)

    def since(self, type_: str) -> str:
        """Return when the condition of this type became True, as an RFC 3339 time.

        The result is empty if the condition is missing or is not True.
        """
        times = (
            condition.last_transition_time
            for condition in self.conditions
            if condition.type == type_ and condition.holds
        )
        return next(times, "")

    def holds(self, type_: str) -> bool:
        """Return whether the status contains a condition of this type that is True."""
        return any(known.type == type_ and known.holds for known in self.conditions)


@dataclass(frozen=True, slots=True)
class PairingRequest:
    """A parsed PairingRequest object, with which a user asks to pair a device on a radio."""

    # The metadata without labels, annotations and finalizers. A tenant can make these so large that
    # a few hundred requests would exhaust the operator's memory.
    metadata: Metadata
    # The address in `spec.adapter`; None if that is not a valid address.
    adapter: Address | None = None
    # The address in `spec.device`; None if that is not a valid address.
    device: Address | None = None
    spec: PairingRequestSpec = PairingRequestSpec()
    status: PairingRequestStatus = PairingRequestStatus()
    # Which field of the spec is invalid. If one is, `spec` contains only default values.
    problem: str = ""
    # The names of the members of the status that have the wrong type.
    malformed: tuple[str, ...] = ()
    # Whether a GitOps tool manages the request, and would create it again after its deletion.
    is_managed_by_gitops: bool = False
    # Whether the manifest that `kubectl apply` has last applied sets `spec.device`.
    was_applied_with_device: bool = False

    @classmethod
    def parse(cls, raw: RawObject) -> Self:
        """Parse a PairingRequest from the API server. Raises MalformedObject if it has no name."""
        metadata = parse_metadata(raw)
        spec, problem = section(PairingRequestSpec, raw, "spec")
        status, malformed = status_of(PairingRequestStatus, raw)
        status = _recovered(status, malformed, raw)
        adapter = parse_address(spec.adapter)
        device = parse_address(spec.device)
        applied = (metadata.annotations or {}).get(_LAST_APPLIED, "")
        return cls(
            replace(metadata, labels=None, annotations=None, finalizers=None),
            adapter,
            device,
            spec,
            status,
            problem,
            malformed,
            is_managed_by_gitops=metadata.is_managed_by_gitops,
            was_applied_with_device='"device":' in applied,
        )

    @property
    def finished(self) -> bool:
        """Whether the request is Paired, Expired or Failed."""
        return self.status.phase in FINISHED


def _recovered(
    status: PairingRequestStatus, malformed: tuple[str, ...], raw: RawObject
) -> PairingRequestStatus:
    """Return a request's status with a malformed `passkey` or `phase` recovered where possible.

    A passkey that is a plain string is converted. A finished request with a malformed phase becomes
    Paired or Failed.
    """
    if "passkey" in malformed and isinstance(text := cast("Any", raw)["status"]["passkey"], str):
        # In format 1, the passkey is a plain string.
        status = replace(status, passkey=Passkey(text))
    if "phase" in malformed and status.finished_at:
        # The default, Pending, would open the window again.
        status = replace(status, phase="Paired" if status.peripheral else "Failed")
    return status
