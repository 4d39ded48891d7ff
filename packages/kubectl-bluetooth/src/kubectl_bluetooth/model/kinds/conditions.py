"""The conditions of an object, and plain words for the reasons in the operator's conditions."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import NamedTuple, Self

from ..text import readable
from .metadata import Object


@dataclass(frozen=True)
class Condition:
    """One entry of `status.conditions` of a Kubernetes object."""

    # "True", "False" or "Unknown". Empty if the object lacks the condition.
    status: str = ""
    reason: str = ""
    message: str = ""
    # The condition's lastTransitionTime.
    since: str = field(default="", compare=False)

    @classmethod
    def of(cls, item: Object, type_: str) -> Self:
        """Return an object's condition of this type, or an empty Condition if it is missing."""
        return cls.all_of(item).get(type_, cls())

    @classmethod
    def all_of(cls, item: Object) -> dict[str, Self]:
        """Return the conditions of an object by their type."""
        names = ("status", "reason", "message", "lastTransitionTime")
        return {
            found["type"]: cls(*(readable(found.get(name) or "") for name in names))
            for found in (item.get("status") or {}).get("conditions") or ()
        }


def is_answered(item: Object) -> bool:
    """Return whether the operator has written a status for the object's current generation."""
    status = item.get("status", {})
    generation = item["metadata"].get("generation", 0)
    return bool(status) and status.get("observedGeneration", generation) >= generation


class Words(NamedTuple):
    """The plain words that are shown to the user for one reason of a condition."""

    # A short name for the state, such as "key refused".
    state: str = ""
    # If it is not empty, this sentence is shown instead of the operator's message.
    sentence: str = ""
    # Whether the state needs no action from the user.
    is_normal: bool = False
    # Whether a press of a button cannot end the state, although the device may count as ready.
    is_lasting: bool = False


# The reasons of the condition Connected for a device on a USB cable of its node. Pods get its input
# only with the first.
CONNECTED_BY_CABLE = "ConnectedByCable"
ON_USB_CABLE = "OnUsbCable"
_DISCONNECTED = Words("disconnected", is_normal=True)
_WORDS = {
    "Connected": Words(is_normal=True),
    CONNECTED_BY_CABLE: Words(is_normal=True),
    "Asleep": Words(is_normal=True),
    # The device may have been switched off, or may be waiting for a key press.
    "DisconnectedByDevice": _DISCONNECTED,
    **dict.fromkeys(
        ("DisconnectedByRequest", "DisconnectedByHost", "HostSuspended", "Unspecified"),
        _DISCONNECTED,
    ),
    "NotAnInputDevice": Words("paired", is_normal=True),
    ON_USB_CABLE: Words("on a cable", is_lasting=True),
    "AuthenticationFailed": Words("key refused", is_lasting=True),
    "KeyMissing": Words("key refused"),
    "NotTrusted": Words("blocked", "It cannot connect until it is unblocked."),
    "PinRequired": Words(
        sentence="The device needs the PIN in its manual. Pair it again, and type the PIN."
    ),
}


def words_for(reason: str) -> Words:
    """Return the plain words that are shown to the user for the reason of a condition.

    For example, KeyMissing becomes the state "key refused". If this module defines no state for the
    reason, the state is the reason in lower-case words: LinkLost becomes "link lost".
    """
    known = _WORDS.get(reason, Words())
    plain = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", reason).lower()
    return known._replace(state=known.state or plain or "unknown")
