"""Peripherals, which represent the paired devices, and the last known charge of their batteries."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, Self

from ..names import GROUP, address_of
from ..text import folded, readable
from ..workloads import workload_of
from .conditions import CONNECTED_BY_CABLE, Condition, is_answered, words_for
from .metadata import Object

PERIPHERALS = f"peripherals.{GROUP}"
# kubectl finds this name without a search through all API groups.
PERIPHERALS_WITH_VERSION = f"peripherals.v1alpha1.{GROUP}"
# The annotation that asks the operator to disconnect a device. The operator removes the annotation
# when it is done.
DISCONNECT = f"{GROUP}/disconnect"
# The annotation that asks the operator to give a gamepad this player number. It is removed too.
PLAYER = f"{GROUP}/player"
NO_NAME = "Unnamed device"
# A command would take such a name for an option, or for the address of another device.
_MISLEADING_NAME = re.compile(r"^-|([0-9a-f]{2}[-:_]?){6}", re.IGNORECASE)
_UNITS = (("d", 86_400), ("h", 3600), ("min", 60))


def ago(seconds: float) -> str:
    """Format an age as a text such as "3 h ago". Less than a minute gives an empty string."""
    return next(
        (f"{seconds // size:.0f} {unit} ago" for unit, size in _UNITS if seconds >= size), ""
    )


@dataclass(frozen=True)
class Charge:
    """The last known battery charge of a device."""

    percentage: int
    is_low: bool = False
    # When the device last had this charge, in seconds since the epoch. None while the device is
    # reporting it.
    at: float | None = None

    @classmethod
    def of(cls, last: dict[str, Any] | None, present: int | None) -> Self | None:
        """Return the charge from the status of a Peripheral, or None if no charge is known.

        `last` is `status.lastBattery`. Without it the result is the current percentage, `present`,
        which is all that a status in the format of liken's Go operator contains.
        """
        if not last or "percentage" not in last:
            return None if present is None else cls(present)
        at = datetime.fromisoformat(last["time"]).timestamp() if "time" in last else None
        return cls(last["percentage"], last.get("low", False), at)

    def text(self, now: float) -> str:
        """Format the charge as a text such as "4 % (low, 3 h ago)"."""
        age = "" if self.at is None else ago(now - self.at)
        notes = ", ".join(filter(None, ("low" if self.is_low else "", age)))
        return f"{self.percentage} %{notes and f' ({notes})'}"


@dataclass(frozen=True)
class Peripheral:
    """A parsed Peripheral object, which represents one paired Bluetooth device."""

    name: str
    address: str
    # The name to show: the alias, or else the name that the device reports, or else `NO_NAME`.
    label: str
    ready: Condition
    connected: Condition
    bonded: bool = False
    # The current charge in percent.
    battery: int | None = None
    # The classes of input that the device provides, such as "joystick" and "key".
    inputs: tuple[str, ...] = ()
    # The ResourceClaims that use the device, each as namespace/name.
    claims: tuple[str, ...] = ()
    alias: str = ""
    # The address of the radio that the device is paired with.
    radio: str = ""
    node: str = ""
    # The pods that use the device, each as namespace/name.
    pods: tuple[str, ...] = ()
    is_blocked: bool = False
    is_deleted: bool = False
    # Whether the operator has written a status for the current spec.
    is_answered: bool = False
    # Whether the node itself uses the device too.
    is_shared: bool = False
    charge: Charge | None = None
    last_connected_at: str = ""
    input_kind: str = ""
    # The device's player number in the pod that uses it, if the claim numbers its controllers.
    player: int | None = None
    # The name that the device reports.
    own_name: str = ""
    # Whether `spec.useCable` lets pods get the input of the device over a USB cable.
    may_use_cable: bool = False
    # The condition Stable, which a gamepad has from a fault until it has worked for a minute.
    stable: Condition = field(default_factory=Condition)
    types_letters: bool = False
    # The only namespace whose pods may get the device. If it is empty, any namespace may.
    reserved_for: str = ""
    # The numbers that it can have without a restart, including `player`; empty if not known.
    possible_players: tuple[int, ...] = ()
    # Whether a request for a player number waits for the operator.
    has_player_request: bool = False
    # The condition Guest, and the claim and the pods to which the gamepad is lent, each as
    # namespace/name. `participation.part_of` interprets them.
    guest: Condition = field(default_factory=Condition)
    guest_claim: str = ""
    guest_pods: tuple[str, ...] = ()
    # Whether `reserved_for` is the operator's own reservation, which lapses by itself.
    reservation_lapses: bool = False
    raw: Object = field(default_factory=dict, repr=False, compare=False)
    # Whether no other Peripheral has the same `label`. Only `parse_all` can know that.
    has_unique_label: bool = field(default=False, compare=False)

    @classmethod
    def parse_all(cls, items: Iterable[Object]) -> list[Self]:
        """Parse all Peripheral objects of a cluster."""
        parsed = [cls.parse(item) for item in items]
        count = Counter(folded(known.label) for known in parsed)
        return [
            replace(known, has_unique_label=count[folded(known.label)] == 1) for known in parsed
        ]

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a Peripheral object as the API server returns it."""
        name = item["metadata"]["name"]
        status = item.get("status", {})
        # The status can also be in the format of liken's Go operator.
        reported = status.get("deviceName") or status.get("name")
        battery = status.get("battery")
        percentage = battery.get("percentage") if isinstance(battery, dict) else battery
        spec = item.get("spec", {})
        alias = readable(spec.get("alias", ""))
        conditions = Condition.all_of(item)
        connected = conditions.get("Connected", Condition())
        loan = status.get("guest") or {}
        by_operator = (status.get("reservation") or {}).get("namespace", "")
        return cls(
            name,
            address_of(name),
            alias or readable(reported or "") or NO_NAME,
            conditions.get("Ready", Condition()),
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
            is_answered(item),
            spec.get("sharedWithNode", False),
            Charge.of(status.get("lastBattery"), percentage),
            status.get("lastConnectedAt", ""),
            readable(status.get("inputKind", "")),
            status.get("player"),
            readable(reported or ""),
            spec.get("useCable", False),
            conditions.get("Stable", Condition()),
            status.get("typesLetters", False),
            spec.get("reservedFor") or by_operator,
            tuple(status.get("possiblePlayers", [])),
            PLAYER in (item["metadata"].get("annotations") or {}),
            conditions.get("Guest", Condition()),
            loan.get("claim", ""),
            tuple(loan.get("pods", [])),
            bool(by_operator) and not spec.get("reservedFor"),
            item,
        )

    def __str__(self) -> str:
        return f"{self.label} ({self.address})"

    @property
    def argument(self) -> str:
        """The text that names the device in a command, without quoting: its name or its address."""
        is_clear = self.label != NO_NAME and not _MISLEADING_NAME.search(self.label)
        return self.label if self.has_unique_label and is_clear else self.address

    @property
    def is_connected_by_cable(self) -> bool:
        """Whether pods get the input of the device over a USB cable of its node."""
        return self.connected.status == "True" and self.connected.reason == CONNECTED_BY_CABLE

    @property
    def choices_of_player(self) -> tuple[int, ...]:
        """The player numbers among which a user can choose now; empty if there is no choice."""
        is_playing = self.connected.status == "True" and not self.advice
        has_choice = any(number != self.player for number in self.possible_players)
        return self.possible_players if is_playing and has_choice else ()

    @property
    def is_gamepad(self) -> bool:
        """Whether the device is a gamepad, which games should get."""
        return self.input_kind == "gamepad"

    @property
    def is_keyboard(self) -> bool:
        """Whether a person types on the device. Some gamepads declare letters that they lack."""
        return self.types_letters and not self.is_gamepad

    @property
    def belongs_to_node(self) -> bool:
        """Whether no pod gets the device, because it could read what is typed on the node."""
        return self.is_shared and self.types_letters

    @property
    def shown(self) -> Condition:
        """The condition that is shown to the user as the state of the device.

        Normally this is the condition `Connected`. It is the condition `Ready` if `Ready` is not
        True, if the input is withheld from a running pod, or if the device is disconnected and is
        not an input device. If a user has unpaired or blocked the device, the result says so even
        before the operator has reported it.
        """
        expected_reason = (
            "Unpairing" if self.is_deleted else "NotTrusted" if self.is_blocked else ""
        )
        if expected_reason and self.ready.reason != expected_reason:
            return Condition("False", expected_reason)
        is_usable = self.ready.status == "True" and self.ready.reason != "InputWithheld"
        # A sensor is connected only while a program reads it.
        is_idle = not self.has_input and self.connected.status != "True"
        return self.connected if is_usable and not is_idle else self.ready

    @property
    def has_input(self) -> bool:
        """Whether this is an input device, as opposed to a sensor or a speaker, for example."""
        return self.ready.reason != "NotAnInputDevice"

    @property
    def state(self) -> str:
        """The state of the device in a few words, such as "asleep" or "key refused"."""
        return words_for(self.shown.reason).state

    @property
    def advice(self) -> str:
        """A message about what is wrong with the device and what to do; empty if all is well."""
        words = words_for(self.shown.reason)
        return "" if words.is_normal else words.sentence or self.shown.message

    @property
    def users(self) -> tuple[str, ...]:
        """The workloads that use the device, each as namespace/name.

        The names are derived from the names of the pods, so a pod of a StatefulSet keeps its
        number. Without pods, the entries are "claim
        namespace/name".
        """
        workloads = tuple(dict.fromkeys(map(workload_of, self.pods)))
        return workloads or tuple(f"claim {claim}" for claim in self.claims)
