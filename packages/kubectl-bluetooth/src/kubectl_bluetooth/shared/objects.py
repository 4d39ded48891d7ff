"""The parts of the operator's objects that the commands show.

The objects can be older or newer than this program, so every field can be missing.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from typing import Self

from ..kubectl import Object

GROUP = "bluetooth.liken.sh"
ADAPTERS = f"adapters.{GROUP}"
PERIPHERALS = f"peripherals.{GROUP}"
REQUESTS = f"pairingrequests.{GROUP}"
OPEN, PAIRED = "Open", "Paired"


def readable(text: str) -> str:
    """Replace control characters. Any device in range can choose its name."""
    return "".join(
        character if character.isprintable() else "\N{REPLACEMENT CHARACTER}" for character in text
    )


def words(reason: str) -> str:
    """Return the reason of a condition in words: LinkLost is "link lost"."""
    return re.sub(r"(?<=[a-z])(?=[A-Z])", " ", reason).lower()


@dataclass(frozen=True)
class Condition:
    """One condition of an object. `status` is True, False, Unknown, or empty if it is missing."""

    status: str = ""
    reason: str = ""
    message: str = ""

    @classmethod
    def of(cls, item: Object, type_: str) -> Self:
        """Return the condition of this type."""
        for found in item.get("status", {}).get("conditions", []):
            if found["type"] == type_:
                return cls(
                    found["status"], found.get("reason", ""), readable(found.get("message", ""))
                )
        return cls()


@dataclass(frozen=True)
class Adapter:
    """A radio of the cluster."""

    name: str
    node: str
    ready: Condition

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse an Adapter."""
        node = item.get("status", {}).get("node", "")
        return cls(item["metadata"]["name"], node, Condition.of(item, "Ready"))


@dataclass(frozen=True)
class Peripheral:
    """A paired device. `claims` are the ResourceClaims that use it, as namespace/name."""

    name: str
    address: str
    label: str
    ready: Condition
    connected: Condition
    bonded: bool = False
    battery: int | None = None
    inputs: tuple[str, ...] = ()
    claims: tuple[str, ...] = ()
    has_alias: bool = False
    radio: str = ""
    node: str = ""

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a Peripheral."""
        name, status = item["metadata"]["name"], item.get("status", {})
        # The status can have the shape of liken's Go operator.
        reported, battery = status.get("deviceName") or status.get("name"), status.get("battery")
        label = item.get("spec", {}).get("alias") or reported or name
        connected = Condition.of(item, "Connected")
        return cls(
            name,
            address_of(name),
            readable(label),
            Condition.of(item, "Ready"),
            replace(connected, reason=status.get("linkReason") or connected.reason),
            status.get("bonded", status.get("bond", {}).get("bonded", False)),
            battery.get("percentage") if isinstance(battery, dict) else battery,
            tuple(status.get("inputs", [])),
            tuple(status.get("claims", [])),
            bool(item.get("spec", {}).get("alias")),
            address_of(status.get("adapter", "")),
            status.get("node", ""),
        )


def address_of(name: str) -> str:
    """Return the address in the name of an object: a0-ab-51-33-b7-12 is A0:AB:51:33:B7:12."""
    return name.upper().replace("-", ":")


def name_of(address: str) -> str:
    """Return the name of the object for an address in any spelling."""
    return address.lower().replace(":", "-")


def is_address(text: str) -> bool:
    """Whether a text is an address, with colons or dashes."""
    return re.fullmatch(r"([0-9a-f]{2}-){5}[0-9a-f]{2}", name_of(text)) is not None


@dataclass(frozen=True)
class SeenDevice:
    """A device in pairing mode that the radio has found. A pod on node `used_on` is using it."""

    address: str
    name: str = ""
    kind: str = ""
    signal: str = ""
    used_on: str = ""


@dataclass(frozen=True)
class Request:
    """The state of a PairingRequest.

    `digits` is the passkey or PIN of the pairing; `entered` counts those that were typed on the
    device, if the device reports it. `is_answered`: the operator has seen the present spec.
    """

    name: str
    phase: str = ""
    reason: str = ""
    message: str = ""
    device: str = ""
    seen: tuple[SeenDevice, ...] = ()
    digits: str = ""
    entered: int | None = None
    peripheral: str = ""
    is_answered: bool = False

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a PairingRequest."""
        status, generation = item.get("status", {}), item["metadata"].get("generation", 0)
        passkey = status.get("passkey") or {}
        if not isinstance(passkey, dict):  # format 1 has only the digits
            passkey = {"digits": str(passkey)}
        return cls(
            name=item["metadata"]["name"],
            phase=status.get("phase", ""),
            # All its conditions have the same reason.
            reason=Condition.of(item, "Complete").reason,
            message=readable(status.get("message", "")),
            device=item.get("spec", {}).get("device", ""),
            seen=tuple(_seen(device) for device in status.get("seen", [])),
            digits=readable(passkey.get("digits", "")),
            entered=passkey.get("entered"),
            peripheral=status.get("peripheral", ""),
            is_answered=bool(status) and status.get("observedGeneration", generation) >= generation,
        )

    @property
    def finished(self) -> bool:
        """Whether the request has ended, successfully or not."""
        return self.phase in (PAIRED, "Expired", "Failed")


def _seen(device: Object) -> SeenDevice:
    texts = (readable(device.get(field, "")) for field in ("name", "kind", "signal", "usedOn"))
    return SeenDevice(device["address"], *texts)
