"""The sentences that the page shows for each reason of the operator's conditions.

The operator's own messages are written for administrators, and name fields, commands and files.
The people who use the page can do nothing with those. The page therefore never shows a message,
and chooses a sentence by the reason, which is part of the operator's API.
"""

from __future__ import annotations

from collections.abc import Sequence

_ASK = "Ask the administrator."
_ASK_IF_IT_LASTS = "If this lasts, ask the administrator."
_PAIR_AGAIN = "Pair it again."
_HOLD_BUTTONS = "Hold its pairing buttons until its light blinks fast."
BEING_SET_UP = "It is connected, and its buttons are being set up. This takes a few seconds."
NO_BUTTONS = f"It is connected, but its buttons do not work. Switch it off. {_PAIR_AGAIN}"
NOT_JOINED = f"It has not been able to join the running game. {_ASK_IF_IT_LASTS}"
JUST_PAIRED = "It is paired, and its buttons are being set up. This takes a few seconds."

# An Adapter has these reasons, and so do the Peripherals and the PairingRequests of its radio.
_OF_RADIOS = {
    "AdapterBlocked": f"Bluetooth is switched off on the computer with the radio. {_ASK}",
    "AdapterNotResponding": f"The radio does not answer, and is being reset. {_ASK_IF_IT_LASTS}",
    "AdapterPoweredOff": "The radio is off, and is being switched on.",
    "AdapterRemoved": "The radio is not plugged in. Plug it in.",
    "AdapterUnused": "The administrator has marked this radio as unused. Choose another radio.",
    "BluetoothUnavailable": f"Bluetooth is not running on its computer. {_ASK_IF_IT_LASTS}",
    "DevicesInUse": "It waits for the controllers that are in use. Switch them off for a moment.",
    "OperatorGone": f"The computer with the radio does not answer. Is it switched on? {_ASK}",
}
_OF_CONTROLLERS = {
    "AuthenticationFailed": "It has refused its key. If this happens again, pair it again.",
    "BondInvalid": f"Its key is damaged. {_PAIR_AGAIN}",
    "BondMissing": f"Its key is not loaded. {_ASK_IF_IT_LASTS}",
    "BondRemoved": "Its key is missing. Pair it again, or ask the administrator for a backup.",
    "ConnectionFailed": f"Its connection has failed, and is being repaired. {_ASK_IF_IT_LASTS}",
    "DriverFailed": (
        "Its buttons do not work in this mode. If it has another mode, such as X-input or Android,"
        " choose that mode and pair it again."
    ),
    "DropsWithoutInput": (
        "It has connected, but the computer has probably refused it. Switch it on again. If this"
        " happens often, ask the administrator for a newer Linux or another radio."
    ),
    "KeepsDisconnecting": (
        "It keeps disconnecting. Charge it, or move it closer. An Xbox controller needs a firmware"
        " update from the app Xbox Accessories."
    ),
    "InputNodeMissing": f"It is connected, but its buttons do not work yet. {_ASK_IF_IT_LASTS}",
    "InputWithheld": (
        "Its buttons reach no program, because a program has it that is not allowed to read it."
        f" {_ASK}"
    ),
    "KeyMissing": f"It refuses its key. It was probably paired with another device. {_PAIR_AGAIN}",
    "LinkLost": "It is out of range, or its battery is empty.",
    "NeverConnected": "It has not connected yet. Switch it on.",
    "NoEvents": f"It reports no buttons. {_PAIR_AGAIN}",
    "NoInputNode": "Its buttons are not known yet. Switch it on. If this lasts, pair it again.",
    "NodeMoved": f"Its program has to be restarted to get it again. {_ASK_IF_IT_LASTS}",
    "NotTrusted": "It cannot connect until it is unblocked.",
    "OnUsbCable": (
        "Programs get no input over its USB cable. Unplug it, or plug it into a charger instead."
        " Then press a button."
    ),
    "PairingIncomplete": f"Its pairing was interrupted, so it does not work. {_PAIR_AGAIN}",
    "RelayUnavailable": f"Its buttons reach no program now. {_ASK_IF_IT_LASTS}",
    "SavingBond": "Its key is being saved. This takes a few seconds.",
    "TooManyDevices": f"Too many devices are paired with its computer. {_ASK}",
    "Unpairing": "It is being unpaired. That waits until no program uses it.",
}
_REFUSED = (
    "It has refused the pairing. If it is paired with another device, remove it there."
    f" {_HOLD_BUTTONS}"
)
_OF_PAIRINGS = {
    "AuthenticationFailed": _REFUSED,
    "CanceledByUser": "The pairing is cancelled.",
    "CanceledTooLate": (
        "It was too late to cancel, because its old key had already been removed. The key comes"
        " back when the other controllers are off. If it does not connect then, pair it again."
    ),
    "DeviceConnected": f"It is connected, and not in pairing mode. {_HOLD_BUTTONS}",
    "DeviceNeverSeen": f"The radio did not find it in time. {_HOLD_BUTTONS}",
    "DeviceNotOwned": f"It was paired for another room or person. {_ASK}",
    "DeviceNotSeen": f"The radio is waiting for it. {_HOLD_BUTTONS}",
    "DeviceUnreachable": f"It did not answer. Move it closer to the radio. {_HOLD_BUTTONS}",
    "DiscoveryFailed": f"The radio cannot search for devices now. {_ASK_IF_IT_LASTS}",
    "NotApproved": "The time was over before a device was chosen.",
    "NotBonded": _REFUSED,
    "NotTrusted": "It is blocked. It keeps its pairing, and works again when it is unblocked.",
    "PairingCanceled": f"The pairing was interrupted. {_HOLD_BUTTONS}",
    "PairingFailed": f"The pairing has failed. {_HOLD_BUTTONS}",
    "PairingRejected": _REFUSED,
    "PairingTimedOut": f"The pairing took too long. {_HOLD_BUTTONS}",
    "PinRequired": "The device needs the PIN in its manual. Pair it again, and type the PIN.",
    "SavingBond": "It is paired, and its key is being saved.",
    "TooManyRequests": "Several people are pairing. Your pairing begins when one has finished.",
    "Unpairing": "It is being unpaired, and can be paired again only after that.",
    "WindowClosed": "The time was over before it was paired.",
}


def problem_of_radio(reason: str) -> str:
    """Return what the page says about a radio that is not ready for this reason."""
    return _OF_RADIOS.get(reason) or _for_the_administrator(reason)


def problem_of_controller(reason: str) -> str:
    """Return what the page says about a controller that needs attention for this reason."""
    return _OF_CONTROLLERS.get(reason) or problem_of_radio(reason)


def problem_of_waiting(names: Sequence[str]) -> str:
    """Return what the page says about a controller that waits until these others are off."""
    if not names:
        return _OF_RADIOS["DevicesInUse"]
    return f"It works again when you have switched these off for a moment: {', '.join(names)}."


def problem_on_cable(*, is_gamepad: bool, may_use_cable: bool) -> str:
    """Return what the page says about a controller whose USB cable delivers no input."""
    unplug = _OF_CONTROLLERS["OnUsbCable"]
    if not is_gamepad:
        return unplug
    if may_use_cable:
        return (
            "Its buttons do not work over its USB cable. If that lasts, this controller cannot use"
            " the cable. Plug it into a charger instead."
        )
    return f"{unplug} To play over the cable, ask the administrator to allow that."


def state_of_pairing(reason: str) -> str:
    """Return the sentence that tells a user why a pairing waits or has failed.

    `reason` is the reason in the status of the PairingRequest. If it is empty, so is the result.
    """
    return reason and (_OF_PAIRINGS.get(reason) or problem_of_radio(reason))


def _for_the_administrator(reason: str) -> str:
    """Return an error text that names the reason and tells the user to ask the administrator.

    It is used for a fault that the user cannot repair, and for an unknown reason.
    """
    detail = f" ({reason})" if reason else ""
    return f"Something is wrong on the computer with the radio{detail}. {_ASK}"
