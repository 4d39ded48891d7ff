"""Reads the operator's objects for the plugin and the page.

The objects can be older or newer than these programs, so every field can be missing.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from typing import Any, Self

from .battery import Charge
from .reasons import words_for
from .text import readable
from .workloads import workload_of

Object = dict[str, Any]  # an object of the API server
GROUP = "bluetooth.liken.sh"
ADAPTERS = f"adapters.{GROUP}"
PERIPHERALS = f"peripherals.{GROUP}"
REQUESTS = f"pairingrequests.{GROUP}"
OPEN = "Open"
PAIRED = "Paired"
# The annotation that asks the operator to disconnect a device. It removes it when it is done.
DISCONNECT = f"{GROUP}/disconnect"
NO_NAME = "Unnamed device"


@dataclass(frozen=True)
class Condition:
    """One condition of an object. `status` is True, False, Unknown, or empty if it is missing."""

    status: str = ""
    reason: str = ""
    message: str = ""
    since: str = field(default="", compare=False)

    @classmethod
    def of(cls, item: Object, type_: str) -> Self:
        """Return the condition of this type."""
        for found in item.get("status", {}).get("conditions", []):
            if found["type"] == type_:
                names = ("status", "reason", "message", "lastTransitionTime")
                return cls(*(readable(found.get(name, "")) for name in names))
        return cls()


@dataclass(frozen=True)
class Adapter:
    """A radio of the cluster. `label` is its alias, or the name of its node."""

    name: str
    node: str
    ready: Condition
    label: str = ""

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse an Adapter."""
        name = item["metadata"]["name"]
        node = item.get("status", {}).get("node", "")
        label = readable(item.get("spec", {}).get("alias") or node or name)
        return cls(name, node, Condition.of(item, "Ready"), label)

    @property
    def advice(self) -> str:
        """What is wrong with the radio, or an empty text."""
        return "" if self.ready.status == "True" else self.ready.message


@dataclass(frozen=True)
class Peripheral:
    """A paired device. `claims` and `pods` use it, each as namespace/name.

    `is_answered`: the operator has seen the present spec. `is_shared`: the node uses it too.
    `own_name` is the name that the device reports, and `label` its alias or else that name.
    """

    name: str
    address: str
    label: str
    ready: Condition
    connected: Condition
    bonded: bool = False
    battery: int | None = None
    inputs: tuple[str, ...] = ()
    claims: tuple[str, ...] = ()
    alias: str = ""
    radio: str = ""
    node: str = ""
    pods: tuple[str, ...] = ()
    is_blocked: bool = False
    is_deleted: bool = False
    is_answered: bool = False
    is_shared: bool = False
    charge: Charge | None = None
    last_connected_at: str = ""
    input_kind: str = ""
    player: int | None = None
    own_name: str = ""

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a Peripheral."""
        name = item["metadata"]["name"]
        status = item.get("status", {})
        # The status can have the shape of liken's Go operator.
        reported = status.get("deviceName") or status.get("name")
        battery = status.get("battery")
        percentage = battery.get("percentage") if isinstance(battery, dict) else battery
        spec = item.get("spec", {})
        alias = readable(spec.get("alias", ""))
        connected = Condition.of(item, "Connected")
        return cls(
            name,
            address_of(name),
            alias or readable(reported or "") or NO_NAME,
            Condition.of(item, "Ready"),
            replace(connected, reason=status.get("linkReason") or connected.reason),
            status.get("bonded", status.get("bond", {}).get("bonded", False)),
            percentage,
            tuple(status.get("inputs", [])),
            tuple(status.get("claims", [])),
            alias,
            address_of(status.get("adapter", "")),
            status.get("node", ""),
            tuple(status.get("pods", [])),
            spec.get("trusted") is False,
            "deletionTimestamp" in item["metadata"],
            _is_answered(item),
            spec.get("sharedWithNode", False),
            Charge.of(status.get("lastBattery"), percentage),
            status.get("lastConnectedAt", ""),
            readable(status.get("inputKind", "")),
            status.get("player"),
            readable(reported or ""),
        )

    @property
    def is_gamepad(self) -> bool:
        """Whether games should get the device. An operator of 0.3.0 reports only its classes."""
        return self.input_kind == "gamepad" if self.input_kind else "joystick" in self.inputs

    @property
    def shown(self) -> Condition:
        """Why no pod can claim the device, or else the state of its connection.

        A user's own change counts before the operator has reported it.
        """
        wished = "Unpairing" if self.is_deleted else "NotTrusted" if self.is_blocked else ""
        if wished and self.ready.reason != wished:
            return Condition("False", wished)
        is_usable = self.ready.status == "True"
        # A sensor is connected only while a program reads it.
        is_idle = not self.has_input and self.connected.status != "True"
        return self.connected if is_usable and not is_idle else self.ready

    @property
    def has_input(self) -> bool:
        """False for a device such as a sensor or a speaker."""
        return self.ready.reason != "NotAnInputDevice"

    @property
    def state(self) -> str:
        """One to three words, such as "asleep" or "key refused"."""
        return words_for(self.shown.reason).state

    @property
    def advice(self) -> str:
        """What is wrong and what to do, or an empty text."""
        words = words_for(self.shown.reason)
        return "" if words.is_normal else words.sentence or self.shown.message

    @property
    def users(self) -> tuple[str, ...]:
        """The workloads that use the device. Up to 0.2.0 the operator names only their claims."""
        workloads = tuple(dict.fromkeys(map(workload_of, self.pods)))
        return workloads or tuple(f"claim {claim}" for claim in self.claims)


def _is_answered(item: Object) -> bool:
    status = item.get("status", {})
    generation = item["metadata"].get("generation", 0)
    return bool(status) and status.get("observedGeneration", generation) >= generation


def address_of(name: str) -> str:
    """Return the address in the name of an object: a0-ab-51-33-b7-12 is A0:AB:51:33:B7:12."""
    return name.upper().replace("-", ":")


def name_of(address: str) -> str:
    """Return the name of the object for an address in any spelling."""
    return address.lower().replace(":", "-")


def parse_address(text: str) -> str:
    """Return an address that a user has typed in upper case with colons; empty for other texts.

    It may have colons, dashes, underscores as in BlueZ's logs, or no separators.
    """
    pattern = r"(?:dev_)?([0-9a-f]{2}([-:_]?[0-9a-f]{2}){5})"
    if not (found := re.fullmatch(pattern, text.strip(), re.IGNORECASE)):
        return ""
    return ":".join(re.findall("[0-9A-F]{2}", found[1].upper()))


def is_address(text: str) -> bool:
    """Whether a stored name is an address, with colons or dashes."""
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
    adapter: str = ""
    closes_at: str = ""
    likely_cause: str = ""

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a PairingRequest."""
        status = item.get("status", {})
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
            is_answered=_is_answered(item),
            adapter=item.get("spec", {}).get("adapter", ""),
            likely_cause=readable(status.get("likelyCause", "")),
            closes_at=status.get("windowClosesAt", ""),
        )

    @property
    def finished(self) -> bool:
        """Whether the request has ended, successfully or not."""
        return self.phase in (PAIRED, "Expired", "Failed")

    @property
    def sentence(self) -> str:
        """The message for a user who has written no request."""
        return (self.finished and words_for(self.reason).sentence) or self.message


def _seen(device: Object) -> SeenDevice:
    texts = (readable(device.get(name, "")) for name in ("name", "kind", "signal", "usedOn"))
    return SeenDevice(device["address"], *texts)
