"""What the page says about a radio, a controller and a pairing. These functions are pure."""

from __future__ import annotations

import time
from dataclasses import dataclass
from datetime import datetime

from draplugin.kube import Object
from kubectl_bluetooth.shared.objects import Adapter, Peripheral, Request, SeenDevice, name_of

# The first input class that a device has -> its picture. A gamepad can also have a touchpad.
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
        return cls(known.name, known.label, known.advice)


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

    @classmethod
    def of(cls, item: Object) -> Controller:
        """Describe a Peripheral."""
        known = Peripheral.parse(item)
        look = "attention" if known.advice or known.is_deleted else "quiet"
        workloads = tuple(user.partition("/")[2] for user in known.users)
        return cls(
            name=known.name,
            label=known.label,
            alias=known.alias,
            address=known.address,
            picture=next((it for has, it in _PICTURES.items() if has in known.inputs), "other"),
            state=known.state,
            look="connected" if known.state == "connected" else look,
            battery=known.charge.percentage if known.charge else None,
            charge=known.charge.text(time.time()) if known.charge else "",
            is_low=known.charge is not None and known.charge.is_low,
            radio=name_of(known.radio),
            users=workloads if known.pods else known.claims,
            problem=known.advice,
        )


@dataclass(frozen=True)
class Heard:
    """A device in pairing mode."""

    address: str
    label: str
    kind: str
    picture: str
    signal: str
    is_used: bool = False

    @classmethod
    def of(cls, seen: SeenDevice) -> Heard:
        """Describe an item of status.seen."""
        picture = next((it for word, it in _KINDS.items() if word in seen.kind), "other")
        label, kind = seen.name or "A device without a name", seen.kind.replace("-", " ")
        return cls(seen.address, label, kind, picture, seen.signal, bool(seen.used_on))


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
    def of(cls, item: Object, now: float) -> Pairing:
        """Describe a PairingRequest."""
        known = Request.parse(item)
        heard, closes = tuple(map(Heard.of, known.seen)), known.closes_at
        seconds = (
            max(0, round(datetime.fromisoformat(closes).timestamp() - now)) if closes else None
        )
        return cls(
            name=known.name,
            radio=known.adapter,
            step=_step(known),
            message=known.sentence,
            heard=heard,
            chosen=next((it.label for it in heard if it.address == known.device), known.device),
            digits=known.digits,
            entered=known.entered,
            seconds=seconds,
            peripheral=known.peripheral,
            likely_cause=known.likely_cause,
        )


def _step(request: Request) -> str:
    if request.phase != "Open":
        return {"": "opening", "Pending": "opening", "Paired": "paired"}.get(
            request.phase, "failed"
        )
    if not request.is_answered:
        return "pairing"  # the user has answered, and must not be asked again
    return _STEPS.get(request.reason, "waiting")
