"""The words for each reason of the operator's conditions, for people who write no YAML."""

from __future__ import annotations

import re
from typing import NamedTuple


class Words(NamedTuple):
    """`sentence` replaces the operator's message. `is_normal`: the user need not do anything."""

    state: str = ""
    sentence: str = ""
    is_normal: bool = False


_DISCONNECTED = Words("disconnected", is_normal=True)
_WORDS = {
    "Connected": Words(is_normal=True),
    "Asleep": Words(is_normal=True),
    # It may have been switched off, or wait for a key.
    "DisconnectedByDevice": _DISCONNECTED,
    **dict.fromkeys(
        ("DisconnectedByRequest", "DisconnectedByHost", "HostSuspended", "Unspecified"),
        _DISCONNECTED,
    ),
    "NotAnInputDevice": Words("paired", is_normal=True),
    "OnUsbCable": Words("on a cable"),
    "AuthenticationFailed": Words("key refused"),
    "KeyMissing": Words("key refused"),
    "NotTrusted": Words("blocked", "It cannot connect until it is unblocked."),
    "PinRequired": Words(
        sentence="The device needs the PIN in its manual. Pair it again, and type the PIN."
    ),
}


def words_for(reason: str) -> Words:
    """Return the words for a reason. Without others, the state of LinkLost is "link lost"."""
    known = _WORDS.get(reason, Words())
    plain = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", reason).lower()
    return known._replace(state=known.state or plain or "unknown")
