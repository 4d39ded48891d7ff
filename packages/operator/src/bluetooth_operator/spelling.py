"""Describes the valid spellings of the driver's attributes and taints.

`draplugin lint` and `draplugin explain` use `SPELLING` to correct the selectors and tolerations of
a claim, such as an address that is written with dashes instead of colons.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

import inputid
from bluezclient import classify
from draplugin.explain.spelling import Spelling, Value

from . import names
from .claims.input_kind import KINDS
from .kinds.metadata import parse_address

_CLASSES = [classify.class_of_device(value << 2) for value in range(1 << 11)]
_SERVICES = "Positioning Networking Rendering Capturing ObjectTransfer Audio Telephony Information"
_PROFILES = (
    "audioSink audioSource avrcpTarget avrcpController handsfree headset input battery serialPort"
)
FLAGS = (
    *("connected", "rumble", "lights", "hidraw", "commonLayout"),
    *inputid.CLASSES,
    *_PROFILES.split(),
    *(f"service{name}" for name in _SERVICES.split()),
)


def _address(value: Value) -> Value | None:
    address = parse_address(str(value).strip())
    return address.colons if address else None


def _flag(value: Value) -> Value | None:
    return {"true": True, "1": True, "false": False, "0": False}.get(str(value).lower())


def _number(value: Value) -> Value | None:
    is_number = re.fullmatch("0x[0-9a-fA-F]{1,6}|[1-9][0-9]{0,7}|0", str(value))
    return int(str(value), 0) if is_number else None


def _one_of(words: Iterable[str | None]) -> Callable[[Value], Value | None]:
    """Return a function that corrects a misspelled value to one of `words`, or returns None.

    The function ignores case and all characters except letters, so "media-bus" becomes "mediaBus".
    """

    def letters(text: Value) -> str:
        return re.sub("[^a-z]", "", str(text).lower())

    known = {letters(word): word for word in words if word}
    return lambda value: known.get(letters(value))


SPELLING = Spelling(
    {
        "address": _address,
        "addressType": _one_of(("public", "random")),
        "inputKind": _one_of(KINDS),
        "kind": _one_of(("mediaBus",)),
        "majorClass": _one_of(found.major for found in _CLASSES),
        "minorClass": _one_of(found.minor for found in _CLASSES),
        **dict.fromkeys(("classOfDevice", "appearance"), _number),
        **dict.fromkeys(FLAGS, _flag),
    },
    (names.TAINT_DISCONNECTED, names.TAINT_NO_INPUT_NODE, names.TAINT_NODE_MOVED),
    names.CLAIM_ANNOTATION,
    {
        names.TAINT_NO_INPUT_NODE: "switch the controller on, so that it connects once",
        names.TAINT_NODE_MOVED: (
            "wait until the pods that have the controller's old device files are gone"
        ),
    },
)
