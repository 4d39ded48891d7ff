"""PairingRequests, which show the progress of a pairing and the devices that were found."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Self

from ..names import GROUP
from ..text import readable
from .conditions import Condition, is_answered, words_for
from .metadata import Object

REQUESTS = f"pairingrequests.{GROUP}"
OPEN = "Open"
PAIRED = "Paired"


@dataclass(frozen=True)
class SeenDevice:
    """A device in pairing mode that the radio has found for a PairingRequest."""

    address: str
    name: str = ""
    # The type that the device reports, such as "gamepad".
    kind: str = ""
    # The best signal strength so far: "weak", "medium" or "strong".
    signal: str = ""
    # The node on which a pod is using the device through another radio, if there is one.
    used_on: str = ""


@dataclass(frozen=True)
class Request:
    """A parsed PairingRequest object, which shows the progress of one pairing."""

    name: str
    phase: str = ""
    reason: str = ""
    message: str = ""
    # The address of the device that the user has approved.
    device: str = ""
    seen: tuple[SeenDevice, ...] = ()
    # The passkey or PIN of the pairing.
    digits: str = ""
    # How many digits the user has typed on the device, if the device reports that.
    entered: int | None = None
    peripheral: str = ""
    # Whether the operator has written a status for the current spec.
    is_answered: bool = False
    adapter: str = ""
    # The time at which the radio stops listening for this request.
    closes_at: str = ""
    # The likely reason why the request is stuck, and the remedy.
    likely_cause: str = ""
    # Whether `spec.cancel` is set.
    is_canceled: bool = False
    # The condition Pairing, without which the operator does not touch the approved device.
    is_pairing: bool = False

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a PairingRequest object as the API server returns it."""
        status = item.get("status", {})
        passkey = status.get("passkey") or {}
        if not isinstance(passkey, dict):  # format 1 stores only the digits
            passkey = {"digits": str(passkey)}
        return cls(
            name=item["metadata"]["name"],
            phase=status.get("phase", ""),
            # All conditions of a request have the same reason.
            reason=Condition.of(item, "Complete").reason,
            message=readable(status.get("message", "")),
            device=item.get("spec", {}).get("device", ""),
            seen=tuple(_seen(device) for device in status.get("seen", [])),
            digits=readable(passkey.get("digits", "")),
            entered=passkey.get("entered"),
            peripheral=status.get("peripheral", ""),
            is_answered=is_answered(item),
            adapter=item.get("spec", {}).get("adapter", ""),
            likely_cause=readable(status.get("likelyCause", "")),
            closes_at=status.get("windowClosesAt", ""),
            is_canceled=item.get("spec", {}).get("cancel", False),
            is_pairing=Condition.of(item, "Pairing").status == "True",
        )

    @property
    def finished(self) -> bool:
        """Whether the request has ended, successfully or not."""
        return self.phase in (PAIRED, "Expired", "Failed")

    @property
    def may_be_too_late(self) -> bool:
        """Whether only the end of this cancelled request shows if the cancellation was in time.

        Ask this of the API server's answer to the write of `spec.cancel`. If it is False, the
        request can simply be deleted.
        """
        return self.is_canceled and (self.is_pairing or self.finished)

    @property
    def sentence(self) -> str:
        """The text about the progress of a pairing that the plugin and the web page show.

        It is the operator's status message, which can assume that the user writes YAML. So for some
        reasons of a finished request, such as PinRequired, a sentence from `words_for` replaces it.
        """
        return (self.finished and words_for(self.reason).sentence) or self.message


def _seen(device: Object) -> SeenDevice:
    texts = (readable(device.get(name, "")) for name in ("name", "kind", "signal", "usedOn"))
    return SeenDevice(device["address"], *texts)
