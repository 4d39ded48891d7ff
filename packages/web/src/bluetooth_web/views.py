"""What the page says about a radio, a controller and a pairing. These functions are pure."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from datetime import datetime

from draplugin.kube import Object
from kubectl_bluetooth.shared.battery import ago
from kubectl_bluetooth.shared.objects import Adapter, Peripheral, Request, SeenDevice, name_of
from kubectl_bluetooth.shared.text import folded

from .words import for_household

# The first input class that a device has -> its picture, if the operator reports no input kind.
_PICTURES = {
    "joystick": "gamepad",
    "keyboard": "keyboard",
    "key": "remote",
    "mouse": "mouse",
    "touchpad": "mouse",
}
# A part of the kind that a device announces -> its picture.
_KINDS = {
    **dict.fromkeys(("gamepad", "joystick"), "gamepad"),
    **{word: word for word in ("keyboard", "remote", "mouse", "speaker")},
    "pointing": "mouse",
    **dict.fromkeys(("head", "audio", "hands"), "speaker"),
}
# The kinds of input devices that have no picture.
_OTHER_INPUT = ("hid", "input", "peripheral", "barcode-scanner", "card-reader", "digit")
# The operator's reason -> the step. For the others, the page shows the operator's own message.
_STEPS = {
    "WindowOpen": "choose",
    "Pairing": "pairing",
    "PasskeyShown": "type",
    "ConfirmationRequired": "compare",
    "PasskeyRequired": "number",
    "PinRequired": "pin",
}


@dataclass(frozen=True)
class Radio:
    """`label` is its alias, or the name of its node."""

    name: str
    label: str
    problem: str

    @classmethod
    def of(cls, item: Object) -> Radio:
        """Describe an Adapter."""
        known = Adapter.parse(item)
        return cls(known.name, known.label, for_household(known.ready.reason, known.advice))


@dataclass(frozen=True)
class Controller:
    """`look` is the class for the style sheet: connected, quiet or attention."""

    name: str
    label: str
    alias: str
    address: str
    picture: str
    state: str
    look: str
    battery: int | None
    radio: str
    users: tuple[str, ...]
    problem: str
    charge: str = ""
    is_low: bool = False
    last_seen: str = ""
    pods: tuple[str, ...] = ()
    own_name: str = ""
    player: int | None = None
    is_free: bool = False
    can_switch_off: bool = False
    is_name_taken: bool = False

    @classmethod
    def all_of(cls, items: Iterable[Object], now: float) -> list[Controller]:
        """Describe these Peripherals. A claim selects by name on all radios."""
        known = [cls.of(item, now) for item in items]
        count = Counter(folded(it.label) for it in known)
        return [replace(it, is_name_taken=count[folded(it.alias)] > 1) for it in known]

    @classmethod
    def of(cls, item: Object, now: float | None = None) -> Controller:
        """Describe a Peripheral."""
        known = Peripheral.parse(item)
        now = time.time() if now is None else now
        is_on = known.connected.status == "True"
        seen = known.last_connected_at
        look = "attention" if known.advice or known.is_deleted else "quiet"
        workloads = tuple(user.partition("/")[2] for user in known.users)
        return cls(
            name=known.name,
            label=known.label,
            alias=known.alias,
            address=known.address,
            picture=_picture(known),
            state=known.state,
            look="connected" if known.state == "connected" else look,
            battery=known.charge.percentage if known.charge else None,
            charge=known.charge.text(now) if known.charge else "",
            is_low=known.charge is not None and known.charge.is_low,
            radio=name_of(known.radio),
            users=workloads if known.pods else known.claims,
            problem=for_household(known.shown.reason, known.advice),
            last_seen="" if is_on or not seen else ago(now - _seconds(seen)) or "just now",
            pods=known.pods,
            own_name=known.own_name,
            player=known.player,
            is_free=bool(known.inputs) and not (known.claims or known.advice or known.is_deleted),
            can_switch_off=known.state == "connected" and not known.is_shared,
        )


def _picture(known: Peripheral) -> str:
    if known.input_kind in _PICTURES.values():
        return known.input_kind
    return next((it for has, it in _PICTURES.items() if has in known.inputs), "other")


def _seconds(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


@dataclass(frozen=True)
class Heard:
    """A device in pairing mode. `is_taken`: another phone has chosen it."""

    address: str
    label: str
    kind: str
    picture: str
    signal: str
    is_used: bool = False
    is_controller: bool = False
    is_taken: bool = False

    @classmethod
    def of(cls, seen: SeenDevice, taken: Collection[str] = ()) -> Heard:
        """Describe an item of status.seen."""
        picture = next((it for word, it in _KINDS.items() if word in seen.kind), "other")
        label = seen.name or "A device without a name"
        kind = seen.kind.replace("-", " ")
        is_controller = picture not in ("other", "speaker") or seen.kind.startswith(_OTHER_INPUT)
        marks = bool(seen.used_on), is_controller, seen.address in taken
        return cls(seen.address, label, kind, picture, seen.signal, *marks)


@dataclass(frozen=True)
class Pairing:
    """`step` is opening, choose, waiting, paired, failed, or one of the questions."""

    name: str
    radio: str
    step: str
    message: str
    heard: tuple[Heard, ...]
    chosen: str
    digits: str
    entered: int | None
    seconds: int | None
    peripheral: str
    likely_cause: str = ""

    @property
    def has_ended(self) -> bool:
        """Whether the window is closed."""
        return self.step in ("paired", "failed")

    @classmethod
    def of(cls, item: Object, now: float, taken: Collection[str] = ()) -> Pairing:
        """Describe a PairingRequest."""
        known = Request.parse(item)
        heard = tuple(Heard.of(it, taken) for it in known.seen)
        closes = known.closes_at
        seconds = max(0, round(_seconds(closes) - now)) if closes else None
        return cls(
            name=known.name,
            radio=known.adapter,
            step=_step(known),
            message=for_household(known.reason, known.sentence),
            heard=heard,
            chosen=next((it.label for it in heard if it.address == known.device), known.device),
            digits=known.digits,
            entered=known.entered,
            seconds=seconds,
            peripheral=known.peripheral,
            likely_cause=known.likely_cause,
        )


def taken_by_others(item: Object, requests: Iterable[Object]) -> set[str]:
    """Return the devices that other requests are pairing, or have paired since this one began."""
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
    if request.phase != "Open":
        return {"": "opening", "Pending": "opening", "Paired": "paired"}.get(
            request.phase, "failed"
        )
    if not request.is_answered:
        return "pairing"  # the user has answered, and must not be asked again
    return _STEPS.get(request.reason, "waiting")
