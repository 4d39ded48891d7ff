"""What the page says about a radio, a controller and a pairing. These functions are pure."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from draplugin.kube import Object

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
# Its advice for those who write requests themselves. The page has a button.
_ANOTHER_REQUEST = re.compile(r"(?:, and c|\. C)reate another PairingRequest\.$")
_BIDI = "\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069"


def readable(text: str) -> str:
    """Replace what could reorder the text around it. Any device in range chooses its own name."""
    return "".join("\ufffd" if c in _BIDI or unicodedata.category(c) == "Cc" else c for c in text)


def _condition(item: Object, name: str) -> Mapping[str, str]:
    conditions = item.get("status", {}).get("conditions", ())
    return next((it for it in conditions if it["type"] == name), {})


def _problem(item: Object) -> str:
    ready = _condition(item, "Ready")
    return "" if ready.get("status") == "True" else readable(ready.get("message", ""))


@dataclass(frozen=True)
class Radio:
    """`label` is its alias, or the name of its node."""

    name: str
    label: str
    problem: str

    @classmethod
    def of(cls, item: Object) -> Radio:
        """Describe an Adapter."""
        name = item["metadata"]["name"]
        label = item.get("spec", {}).get("alias") or item.get("status", {}).get("node") or name
        return cls(name, readable(label), _problem(item))


@dataclass(frozen=True)
class Controller:
    """`state` is connected, asleep, blocked, unpairing or unknown. `users` are claims."""

    name: str
    label: str
    alias: str
    address: str
    picture: str
    state: str
    battery: int | None
    radio: str
    users: tuple[str, ...]
    problem: str

    @classmethod
    def of(cls, item: Object) -> Controller:
        """Describe a Peripheral, whose status can have the shape of liken's Go operator."""
        name, status = item["metadata"]["name"], item.get("status", {})
        alias, battery = item.get("spec", {}).get("alias", ""), status.get("battery")
        inputs = status.get("inputs", ())
        return cls(
            name=name,
            label=readable(alias or status.get("deviceName") or status.get("name") or name),
            alias=alias,
            address=name.upper().replace("-", ":"),
            picture=next((it for has, it in _PICTURES.items() if has in inputs), "other"),
            state=_state(item),
            battery=battery.get("percentage") if isinstance(battery, dict) else battery,
            radio=status.get("adapter", ""),
            users=tuple(status.get("claims", ())),
            problem="" if _state(item) == "blocked" else _problem(item),
        )


def _state(item: Object) -> str:
    if "deletionTimestamp" in item["metadata"]:
        return "unpairing"
    if item.get("spec", {}).get("trusted") is False:
        return "blocked"
    connected = _condition(item, "Connected").get("status", "")
    return {"True": "connected", "False": "asleep"}.get(connected, "unknown")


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
    def of(cls, item: Object) -> Heard:
        """Describe an item of status.seen."""
        kind = item.get("kind", "")
        picture = next((it for word, it in _KINDS.items() if word in kind), "other")
        label = readable(item.get("name") or "A device without a name")
        signal, is_used = item.get("signal", ""), bool(item.get("usedOn"))
        return cls(item["address"], label, kind.replace("-", " "), picture, signal, is_used)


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

    @property
    def has_ended(self) -> bool:
        """Whether the window is closed."""
        return self.step in ("paired", "failed")

    @classmethod
    def of(cls, item: Object, now: float) -> Pairing:
        """Describe a PairingRequest."""
        status, device = item.get("status", {}), item["spec"].get("device", "")
        heard = tuple(map(Heard.of, status.get("seen", ())))
        passkey, closes = status.get("passkey") or {}, status.get("windowClosesAt")
        seconds = (
            max(0, round(datetime.fromisoformat(closes).timestamp() - now)) if closes else None
        )
        return cls(
            name=item["metadata"]["name"],
            radio=item["spec"]["adapter"],
            step=_step(item),
            message=_ANOTHER_REQUEST.sub(".", readable(status.get("message", ""))),
            heard=heard,
            chosen=next((it.label for it in heard if it.address == device), device),
            digits=passkey.get("digits", ""),
            entered=passkey.get("entered"),
            seconds=seconds,
            peripheral=status.get("peripheral", ""),
        )


def _step(item: Object) -> str:
    status = item.get("status", {})
    phase = status.get("phase", "Pending")
    if phase != "Open":
        return {"Pending": "opening", "Paired": "paired"}.get(phase, "failed")
    if status.get("observedGeneration", 0) < item["metadata"]["generation"]:
        return "pairing"  # the user has answered, and must not be asked again
    return _STEPS.get(_condition(item, "Complete").get("reason", ""), "waiting")
