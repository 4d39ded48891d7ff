"""The operator writes for administrators. This chooses what the household reads instead."""

from __future__ import annotations

import re

_TECHNICAL = re.compile(
    r"\b(docs/|spec\.|status\.|kubectl|ConfigMap|DaemonSet|PairingRequest|Peripheral|Secret|Adapter"
    r"|operator's pod|rfkill)"
)
_ADDRESSES = re.compile(r" Devices seen: [^.]*\.")
_ASK = "Ask the administrator."
_PLAIN = {
    "DeviceNotOwned": f"It was paired for another room or person. {_ASK}",
    "BondMissing": f"Its key is missing. Pair it again. If that is not possible: {_ASK.lower()}",
    "DevicesInUse": "It waits for the controllers that are in use. Switch them off for a moment.",
    "PinRequired": "It needs the PIN in its manual. Cancel, pair it again, and type the PIN.",
    "TooManyRequests": "Several people are pairing. Yours begins when one of them has finished.",
    "OperatorGone": f"The computer with the radio does not answer. Is it switched on? {_ASK}",
    "RelayUnavailable": f"Its buttons reach no program now. If this lasts: {_ASK.lower()}",
}


def for_household(reason: str, message: str) -> str:
    """Return the message, unless it names a field, an object, a command or a file."""
    if not _TECHNICAL.search(message):
        return _ADDRESSES.sub("", message)
    return _PLAIN.get(
        reason, f"Something on the computer with the radio is wrong ({reason}). {_ASK}"
    )
