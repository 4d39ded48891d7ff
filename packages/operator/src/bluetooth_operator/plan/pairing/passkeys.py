"""Builds the passkey and the instructions that a PairingRequest's status shows during a prompt.

The Bluetooth link gives the user about 30 seconds to answer (Core Specification, LMP response
timeout and vol. 3 part H 3.4). Each message therefore says only what the user has to do now.
"""

from __future__ import annotations

from bluezclient import Prompt, PromptKind

from ...kinds.pairing_request import Passkey
from ...kinds.reasons import Reason

_TYPE = "Type {code} on {device}, and press Enter there."
_COMPARE = (
    "If {device} shows {code} too, or has no display, set spec.confirm to {code}. If it shows"
    " another number, delete this PairingRequest."
)
_COPY = "{device} shows a number. Set spec.confirm to this number."
_FIND_PIN = (
    "{device} requires a PIN. Set spec.confirm to the PIN in its manual. If it has keys and no"
    " fixed PIN, set any number, and type the same on the device."
)
_STEPS = {
    PromptKind.SHOW_PASSKEY: (Reason.PASSKEY_SHOWN, _TYPE),
    PromptKind.SHOW_PIN: (Reason.PASSKEY_SHOWN, _TYPE),
    PromptKind.CONFIRM: (Reason.CONFIRMATION_REQUIRED, _COMPARE),
    PromptKind.ENTER_PASSKEY: (Reason.PASSKEY_REQUIRED, _COPY),
    PromptKind.ENTER_PIN: (Reason.PIN_REQUIRED, _FIND_PIN),
}


def passkey(prompt: Prompt | None) -> Passkey | None:
    """Return the passkey or PIN of a prompt for `status.passkey`, or None if it shows none."""
    if prompt is None or not prompt.code:
        return None
    # bluetoothd also reports 0 typed digits for keyboards that do not report them, so 0 counts as
    # unknown.
    return Passkey(prompt.code, prompt.entered or None)


def required_step(prompt: Prompt) -> tuple[Reason, str]:
    """Return the reason and the message that tell the user how to answer a pairing prompt."""
    reason, message = _STEPS[prompt.kind]
    return reason, message.format(code=prompt.code, device=prompt.address)
