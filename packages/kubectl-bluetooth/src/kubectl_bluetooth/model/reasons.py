"""Translates the reasons in the operator's conditions into plain words for the user."""

from __future__ import annotations

import re
from typing import NamedTuple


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
