"""Converts Adapters, Peripherals and PairingRequests into the values that the templates show.

The functions do no I/O.
"""

from __future__ import annotations

import shlex
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime

from draplugin.kube import Object
from kubectl_bluetooth.model.devices.participation import Part, Role, part_of, vacancies
from kubectl_bluetooth.model.kinds.adapters import Adapter
from kubectl_bluetooth.model.kinds.conditions import CONNECTED_BY_CABLE, ON_USB_CABLE, Condition
from kubectl_bluetooth.model.kinds.pairing_requests import Request, SeenDevice
from kubectl_bluetooth.model.kinds.peripherals import Peripheral, ago
from kubectl_bluetooth.model.names import name_of
from kubectl_bluetooth.model.text import folded

from .words import (
    BEING_SET_UP,
    JUST_PAIRED,
    NO_BUTTONS,
    NOT_JOINED,
    problem_of_controller,
    problem_of_radio,
    problem_of_waiting,
    problem_on_cable,
    state_of_pairing,
)

# The picture for each input class. It is used if the input kind that the operator reports is
# missing or has no picture. The first class in this table that a device has decides.
_PICTURES = {
    "joystick": "gamepad",
    "keyboard": "keyboard",
    "key": "remote",
    "mouse": "mouse",
    "touchpad": "mouse",
}
# The picture for a discovered device, by a word in the kind that the device announces.
_KINDS = {
    **dict.fromkeys(("gamepad", "joystick"), "gamepad"),
    **{word: word for word in ("keyboard", "remote", "mouse", "speaker")},
    "pointing": "mouse",
    **dict.fromkeys(("head", "audio", "hands"), "speaker"),
}
# The kinds of input devices that have no picture.
_OTHER_INPUT = ("hid", "input", "peripheral", "barcode-scanner", "card-reader", "digit")
# The step that the page shows for each reason of an open PairingRequest. For any other reason, the
# page shows the sentence from `words.state_of_pairing`.
_STEPS = {
    "WindowOpen": "choose",
    "Pairing": "pairing",
    "PasskeyShown": "type",
    "ConfirmationRequired": "compare",
    "PasskeyRequired": "number",
    "PinRequired": "pin",
}
# The seconds for which the page asks for patience while a device gets its input nodes or its loan.
SET_UP_WITHIN = 15.0


@dataclass(frozen=True)
class Radio:
    """A Bluetooth radio (an Adapter) as the web page shows it."""

    name: str
    # The Adapter's alias, or else the name of its node.
    label: str
    # What is wrong with the radio, or empty if it is ready or unused.
    problem: str
    is_unused: bool = False

    @classmethod
    def of(cls, item: Object) -> Radio:
        """Convert an Adapter into the name, label and problem text that the web page shows."""
        known = Adapter.parse(item)
        problem = (
            problem_of_radio(known.ready.reason) if known.advice and not known.is_unused else ""
        )
        return cls(known.name, known.label, problem, known.is_unused)


@dataclass(frozen=True)
class Controller:
    """A paired device (a Peripheral) as the web page shows it."""

    # The name of the Peripheral.
    name: str
    # The name to show: the alias, or else the name that the device reports.
    label: str
    alias: str
    address: str
    picture: str
    # A few words, such as "connected" or "asleep".
    state: str
    # The CSS class: connected, quiet or attention.
    look: str
    # The last known charge, in percent.
    battery: int | None
    # The name of the Adapter.
    radio: str
    # The workloads that use the device, or its claims if the operator reports no pods.
    users: tuple[str, ...]
    problem: str
    # The charge as a text, such as "4 % (low, 3 h ago)".
    charge: str = ""
    is_low: bool = False
    last_seen: str = ""
    pods: tuple[str, ...] = ()
    # The name that the device reports.
    own_name: str = ""
    player: int | None = None
    # Whether it is an input device without a claim and without a problem. A guest is free too.
    is_free: bool = False
    can_switch_off: bool = False
    # Whether another device goes by this device's alias.
    is_name_taken: bool = False
    is_connected_by_cable: bool = False
    # Whether it is a keyboard of the node, which no program gets.
    belongs_to_node: bool = False
    reserved_for: str = ""
    # The player numbers that the page offers, including the present number.
    players: tuple[int, ...] = ()
    # Whether the relay reports `player`. Otherwise it is only the number of the pod's start.
    is_player_confirmed: bool = False
    # Why a controller with a player number cannot take another now; empty if it can.
    why_player_stays: str = ""
    # Whether player 1 of its game is off, and this controller can take that number.
    can_replace_first_player: bool = False
    # How it takes part in a running program.
    part: Part = field(default_factory=Part)
    # The game in which it is a guest, in the form of `users`.
    hosts: tuple[str, ...] = ()
    # Whether it was paired only seconds ago.
    is_new: bool = False
    # The word that names it in a shell command.
    argument: str = ""

    @property
    def about_part(self) -> str:
        """What a user should know about a guest, or about a gamepad that lacks a player."""
        return self.part.sentence(self.users or self.hosts)

    @property
    def is_in_use(self) -> bool:
        """Whether a claim has it, or it plays as a guest."""
        return bool(self.users) or self.part.role is Role.PLAYING

    @classmethod
    def all_of(
        cls, items: Iterable[Object], now: float, has_radio: Callable[[str], bool] = lambda _: True
    ) -> list[Controller]:
        """Return the values to show for all Peripherals, and mark each alias that is not unique.

        Names are compared across all radios, because a claim selects by name on all radios. A
        problem names other controllers only if `has_radio` is true for their radio.
        """
        parsed = Peripheral.parse_all(items)
        known = [cls._of_parsed(device, now) for device in parsed]
        on_page = [device for device in parsed if has_radio(name_of(device.radio))]
        candidates = {
            candidate.name for vacancy in vacancies(parsed) for candidate in vacancy.candidates
        }
        count = Counter(folded(controller.label) for controller in known)
        return [
            replace(
                controller,
                is_name_taken=count[folded(controller.alias)] > 1,
                can_replace_first_player=controller.name in candidates,
                problem=_waiting(device, on_page) or controller.problem,
            )
            for controller, device in zip(known, parsed, strict=True)
        ]

    @classmethod
    def of(cls, item: Object, now: float | None = None) -> Controller:
        """Convert a Peripheral into what the web page shows, such as its state and charge."""
        return cls._of_parsed(Peripheral.parse(item), time.time() if now is None else now)

    @classmethod
    def _of_parsed(cls, known: Peripheral, now: float) -> Controller:
        is_on = known.connected.status == "True"
        seen = known.last_connected_at
        look = "attention" if known.advice or known.is_deleted else "quiet"
        part = part_of(known)
        if part.role is Role.PENDING and _has_lasted(known.guest, now):
            part = Part(Role.REFUSED, message=NOT_JOINED)
        if part.role is Role.WAITING and not is_on:
            part = Part()  # a spare gamepad in the drawer waits for nothing
        workloads = tuple(user.partition("/")[2] for user in part.programs)
        names = workloads if known.pods or known.guest_pods else part.claims
        is_unavailable = known.advice or known.is_deleted or known.belongs_to_node
        problem = _problem(known, now)
        created = known.raw["metadata"].get("creationTimestamp")
        is_new = bool(created) and now - _seconds(created) < SET_UP_WITHIN
        if is_new and problem == problem_of_controller("NoInputNode"):
            problem = JUST_PAIRED
        state = "waiting" if known.shown.reason == "DevicesInUse" else known.state
        if problem in (JUST_PAIRED, BEING_SET_UP):
            state = "being set up"
            look = "quiet"
        return cls(
            name=known.name,
            label=known.label,
            alias=known.alias,
            address=known.address,
            picture=_picture(known),
            state=state,
            look="connected" if known.shown.reason in ("Connected", CONNECTED_BY_CABLE) else look,
            battery=known.charge.percentage if known.charge else None,
            charge=known.charge.text(now) if known.charge else "",
            is_low=known.charge is not None and known.charge.is_low,
            radio=name_of(known.radio),
            users=() if part.is_guest else names,
            problem=problem,
            last_seen="" if is_on or not seen else ago(now - _seconds(seen)) or "just now",
            pods=known.pods,
            own_name=known.own_name,
            player=known.player,
            is_free=bool(known.inputs) and not (known.claims or is_unavailable),
            can_switch_off=_can_switch_off(known),
            is_connected_by_cable=known.is_connected_by_cable,
            belongs_to_node=known.belongs_to_node,
            reserved_for=known.reserved_for,
            players=known.choices_of_player,
            is_player_confirmed=known.player in known.possible_players,
            why_player_stays=_why_player_stays(known),
            part=part,
            hosts=names if part.is_guest else (),
            is_new=is_new,
            argument=shlex.quote(known.argument),
        )


def _why_player_stays(known: Peripheral) -> str:
    if known.choices_of_player:
        return ""
    if not (known.player or known.possible_players):
        return "No game uses this controller as a numbered player."
    if known.possible_players == (known.player,):
        return (
            "This controller keeps its number until the game restarts. The administrator can find"
            f" out why with “kubectl bluetooth player {shlex.quote(known.argument)} NUMBER”."
        )
    if known.advice:
        return "The number can be changed when the controller works again."
    return "To change its number, switch the controller on."


def _has_lasted(condition: Condition, now: float) -> bool:
    """Return whether a condition has had its status for longer than `SET_UP_WITHIN`."""
    return bool(condition.since) and now - _seconds(condition.since) >= SET_UP_WITHIN


def _can_switch_off(known: Peripheral) -> bool:
    """Return whether a device is connected by radio, and is not being disconnected anyway."""
    is_leaving = known.is_blocked or known.is_deleted
    is_on_air = known.connected.status == "True" and known.connected.reason == "Connected"
    return is_on_air and not (is_leaving or known.is_shared)


def _waiting(known: Peripheral, on_page: Iterable[Peripheral]) -> str:
    """Return which controllers to switch off if a device waits for them, or else ""."""
    if known.shown.reason != "DevicesInUse":
        return ""
    names = (
        other.label
        for other in on_page
        if other.node == known.node
        and other.connected.status == "True"
        and not other.is_connected_by_cable
        and (other.claims or other.guest_claim)
    )
    return problem_of_waiting(sorted(names))


def _problem(known: Peripheral, now: float) -> str:
    is_connected = known.connected.status == "True"
    # The failure belongs to an earlier connection, unless the present one lacks its input nodes.
    is_outdated = (
        known.stable.reason == "DriverFailed"
        and is_connected
        and known.shown.reason != "InputNodeMissing"
    )
    is_explained = known.shown.reason in ("NoInputNode", "InputNodeMissing", "LinkLost")
    if known.stable.status == "False" and not is_outdated and (is_explained or not known.advice):
        return problem_of_controller(known.stable.reason)
    if is_connected and known.shown.reason == "NoInputNode":
        return NO_BUTTONS if _has_lasted(known.connected, now) else BEING_SET_UP
    if not known.advice:
        return ""
    if known.shown.reason == ON_USB_CABLE:
        return problem_on_cable(is_gamepad=known.is_gamepad, may_use_cable=known.may_use_cable)
    return problem_of_controller(known.shown.reason)


def _picture(known: Peripheral) -> str:
    if known.input_kind in _PICTURES.values():
        return known.input_kind
    return next(
        (picture for input_class, picture in _PICTURES.items() if input_class in known.inputs),
        "other",
    )


def _seconds(text: str) -> float:
    """Convert an ISO 8601 timestamp into seconds since the epoch."""
    return datetime.fromisoformat(text).timestamp()


@dataclass(frozen=True)
class DiscoveredDevice:
    """A device in pairing mode that the radio has discovered, as the web page lists it."""

    address: str
    label: str
    kind: str
    picture: str
    signal: str
    # Whether a pod is using the device through another radio.
    is_used: bool = False
    # Whether the device announces itself as an input device.
    is_controller: bool = False
    # Whether another PairingRequest of the page has chosen the device.
    is_taken: bool = False
    # Whether it is already paired with one of the page's radios.
    is_paired: bool = False
    # "blocked" or "unpairing" if that state keeps it from being paired again, and otherwise empty.
    obstacle: str = ""

    @classmethod
    def of(
        cls, seen: SeenDevice, taken: Collection[str] = (), paired: Controller | None = None
    ) -> DiscoveredDevice:
        """Return the values to show for one device in `status.seen` of a PairingRequest.

        `taken` contains the addresses of the devices that other requests have chosen. `paired` is
        the same device as the start page shows it, if it is already paired.
        """
        picture = next((name for word, name in _KINDS.items() if word in seen.kind), "other")
        label = (paired.alias if paired else "") or seen.name or "A device without a name"
        kind = seen.kind.replace("-", " ")
        is_controller = picture not in ("other", "speaker") or seen.kind.startswith(_OTHER_INPUT)
        marks = bool(seen.used_on), is_controller, seen.address in taken, paired is not None
        obstacle = paired.state if paired and paired.state in ("blocked", "unpairing") else ""
        return cls(seen.address, label, kind, picture, seen.signal, *marks, obstacle)


@dataclass(frozen=True)
class Pairing:
    """A PairingRequest as the web page shows it."""

    name: str
    radio: str
    # The screen to show: opening, waiting, canceling, paired, failed, or a value of `_STEPS`.
    step: str
    message: str
    # The devices that the radio has discovered.
    heard: tuple[DiscoveredDevice, ...]
    # The name or else the address of the approved device; empty before the approval.
    chosen: str
    # The passkey or PIN to show.
    digits: str
    # How many digits have been typed on the device, if the device reports that.
    entered: int | None
    # The seconds until the window closes, if that is known.
    seconds: int | None
    peripheral: str
    likely_cause: str = ""
    is_canceled: bool = False

    @property
    def has_ended(self) -> bool:
        """Whether the pairing has ended, successfully or not."""
        return self.step in ("paired", "failed")

    @classmethod
    def of(
        cls,
        item: Object,
        now: float,
        taken: Collection[str] = (),
        paired: Mapping[str, Controller] | None = None,
    ) -> Pairing:
        """Convert a PairingRequest into the screen, devices and passkey that the web page shows.

        `taken` contains the addresses of the devices that other requests have chosen. `paired`
        contains the page's controllers by their address.
        """
        known = Request.parse(item)
        seen = tuple(
            DiscoveredDevice.of(device, taken, (paired or {}).get(device.address))
            for device in known.seen
        )
        closes = known.closes_at
        seconds = max(0, round(_seconds(closes) - now)) if closes else None
        return cls(
            name=known.name,
            radio=known.adapter,
            step=_step(known),
            message=state_of_pairing(known.reason),
            heard=seen,
            chosen=next(
                (device.label for device in seen if device.address == known.device), known.device
            ),
            digits=known.digits,
            entered=known.entered,
            seconds=seconds,
            peripheral=known.peripheral,
            likely_cause=known.likely_cause,
            is_canceled=known.is_canceled,
        )


def taken_by_others(item: Object, requests: Iterable[Object]) -> set[str]:
    """Return the addresses of the devices that PairingRequests other than `item` have chosen.

    A device counts while the other request is unfinished, or if that request has paired it since
    `item` was created.
    """
    began = item["metadata"]["creationTimestamp"]
    taken = set()
    for other in requests:
        known = Request.parse(other)
        ended = other.get("status", {}).get("finishedAt", "")
        is_theirs = not known.finished or (known.phase == "Paired" and ended >= began)
        if other is not item and is_theirs:
            taken.add(known.device)
    return taken


def _step(request: Request) -> str:
    """Return the name of the screen that the page shows for the state of a PairingRequest."""
    if request.phase != "Open":
        return {"": "opening", "Pending": "opening", "Paired": "paired"}.get(
            request.phase, "failed"
        )
    if request.is_canceled and (request.reason in _STEPS or not request.is_answered):
        return "canceling"
    if not request.is_answered:
        return "pairing"  # the user has answered, and must not be asked again
    return _STEPS.get(request.reason, "waiting")
