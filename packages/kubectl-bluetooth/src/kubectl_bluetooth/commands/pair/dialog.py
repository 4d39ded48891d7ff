"""Decides what the user is asked during a pairing, and which progress messages are printed.

It also turns the user's key presses, such as the choice of a device or a typed PIN, into changes of
the PairingRequest's spec.
"""

from __future__ import annotations

import string
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum
from fnmatch import fnmatchcase

from ...cluster.kubectl import Object
from ...model.kinds.pairing_requests import OPEN, Request, SeenDevice

_KEYS = string.digits[1:] + string.ascii_lowercase
_ENTER = "\r\n"
_BACKSPACE = "\b\x7f"
_SUCCESS = ("SavingBond", "Paired")


class Question(Enum):
    """A question that the user must answer to continue a pairing. The value is its prompt."""

    NOTHING = ""
    DEVICE = "Which device is it? Press its key. If it is not listed, hold its pairing buttons."
    SAME_NUMBER = "Does the device show this number, or has it no display? Press y or n."
    NUMBER = "Type the number that the device shows, and press Enter."
    PIN = (
        "Type the PIN in the manual of the device, and press Enter. For a keyboard without a PIN,"
        " type any number here and on the keyboard, each followed by Enter. If the light of the"
        " device has stopped blinking, hold its pairing buttons again."
    )


_BY_REASON = {
    "ConfirmationRequired": Question.SAME_NUMBER,
    "PasskeyRequired": Question.NUMBER,
    "PinRequired": Question.PIN,
}


class Declined(Exception):  # noqa: N818 - an answer, not an error
    """Raised if the user says that the device shows another passkey, so it must not be paired."""


def question(request: Request) -> Question:
    """Return the question that the user must answer to continue a PairingRequest, or NOTHING."""
    if request.phase != OPEN:
        return Question.NOTHING
    if not request.device:
        return Question.DEVICE if request.seen else Question.NOTHING
    return _BY_REASON.get(request.reason, Question.NOTHING)


def in_use(address: str, node: str) -> str:
    """Return the warning that pairing a device takes it away from a pod on the given node."""
    return f"A pod on node {node} is using {address}. A pairing here takes the device from it."


def progress_lines(
    known: Request, request: Request, interactive: bool, pattern: str = ""
) -> Iterator[str]:
    """Yield the lines to print after a PairingRequest has changed from `known` to `request`.

    If the terminal is `interactive`, the devices and the current question are left out, because the
    live view shows them. With a name `pattern`, the user is not asked to approve a device.
    """
    if not interactive:
        already_seen = {device.address for device in known.seen}
        for device in request.seen:
            if device.address not in already_seen:
                yield " ".join(filter(None, ("Found", device.address, device.kind, device.name)))
    warned = {device.address for device in known.seen if device.used_on}
    for device in request.seen:
        if pattern and device.used_on and device.address not in warned:
            yield in_use(device.address, device.used_on)
    # The devices stay listed when discovery fails, but the operator's message is then an error and
    # not a question, so it has to be printed.
    asked = Question.NOTHING if request.reason == "DiscoveryFailed" else question(request)
    is_replaced = asked is Question.DEVICE and (interactive or pattern)
    if is_replaced and request.likely_cause not in ("", known.likely_cause):
        yield request.likely_cause
    if request.message == known.message or (interactive and asked is not Question.NOTHING):
        return
    if interactive and request.reason in _SUCCESS:
        if request.likely_cause:
            yield request.likely_cause
        return  # the command reports the success once, after the user has named the device
    if pattern and asked is Question.DEVICE:
        yield f"Looking for a device whose name matches {pattern}."
    else:
        yield _with_name(request, known) if interactive else request.sentence


def _with_name(request: Request, known: Request) -> str:
    """Return the request's message with the name of the approved device before its address.

    The operator's message contains only the address, but the user chose the device by its name.
    """
    matching = (
        device for device in (*request.seen, *known.seen) if device.address == request.device
    )
    name = next((device.name for device in matching), "")
    if not name or name in request.sentence:
        return request.sentence
    if request.reason == "DeviceNotSeen":  # the user has just held its buttons
        return f"Waiting for {name}. {request.likely_cause}".rstrip()
    return request.sentence.replace(request.device, f"{name} ({request.device})", 1)


@dataclass
class Dialog:
    """Turns the user's key presses during a pairing into changes of the PairingRequest's spec."""

    # A case-insensitive shell pattern. The first device whose name matches it is approved.
    pattern: str = ""
    # The digits of the passkey or PIN that the user has typed so far.
    typed: str = ""
    # Whether a device has been approved.
    approved: bool = False
    # The keyboard key that selects each listed device, by the device's address.
    keys: dict[str, str] = field(default_factory=dict)

    def number(self, devices: Iterable[SeenDevice]) -> None:
        """Assign to each new device the keyboard key that selects it.

        A device keeps its key while other devices appear and disappear.
        """
        for device in devices:
            if device.address not in self.keys and len(self.keys) < len(_KEYS):
                self.keys[device.address] = _KEYS[len(self.keys)]

    def answer(self, request: Request, pressed: str) -> Object | None:
        """Interpret the keys in `pressed` as the answer to the request's current question.

        Returns the fields of the request's spec to change, or None if there is no complete answer
        yet. Raises Declined if the user says that the device shows another number.
        """
        asked = question(request)
        if asked is Question.DEVICE:
            return self._approve(request.seen, pressed)
        if asked is Question.SAME_NUMBER:
            if "n" in pressed.lower():
                raise Declined
            return {"confirm": request.digits} if "y" in pressed.lower() else None
        if asked in (Question.NUMBER, Question.PIN):
            return self._type(pressed)
        return None

    def _approve(self, devices: Sequence[SeenDevice], pressed: str) -> Object | None:
        """Return the change of the PairingRequest's spec that names the device to pair, or None.

        The device is the first whose name matches the pattern, or else the device whose key the
        user has pressed.

        Only one device is ever approved, even though the next versions of the request from the
        watch can still lack the approval.
        """
        self.number(devices)
        address = self._matching(devices) or self._chosen(devices, pressed)
        if not address or self.approved:
            return None
        self.approved = True
        return {"device": address}

    def _matching(self, devices: Iterable[SeenDevice]) -> str:
        """Return the address of the first device whose name matches the pattern, or ""."""
        pattern = self.pattern.lower()
        names = ((device.name.lower(), device.address) for device in devices)
        return next((address for name, address in names if name and fnmatchcase(name, pattern)), "")

    def _chosen(self, devices: Iterable[SeenDevice], pressed: str) -> str:
        """Return the address of the listed device that the user selects with a key press, or ""."""
        addresses = {self.keys.get(device.address): device.address for device in devices}
        return next((addresses[key] for key in pressed.lower() if key in addresses), "")

    def _type(self, pressed: str) -> Object | None:
        """Add the pressed keys to the PIN or passkey that the user is typing. Backspace deletes.

        After Enter, return the change of the PairingRequest's spec that submits the digits. Until
        then, return None.
        """
        for key in pressed:
            if key in _ENTER and self.typed:
                typed = self.typed
                self.typed = ""
                return {"confirm": typed}
            if key in _BACKSPACE:
                self.typed = self.typed[:-1]
            elif key in string.digits:
                self.typed += key
        return None
