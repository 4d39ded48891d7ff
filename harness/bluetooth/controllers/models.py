"""The table of the real controller models that the tests emulate.

docs/reference/controllers.md is generated from this table.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import IntEnum
from typing import Literal

from harness.bluetooth.controllers import reports
from harness.bluetooth.controllers.layout import Report

# Class of device (BR/EDR) and appearance (LE), from the Assigned Numbers, 2.8 and 2.6.
_GAMEPAD_CLASS = 0x002508
_JOYSTICK_CLASS = 0x002504
_KEYBOARD_CLASS = 0x002540
_GAMEPAD = 0x03C4
_KEYBOARD = 0x03C1
_REMOTE_CONTROL = 0x0180
_PID_CODES = 0x1209  # a vendor number that no driver of the kernel claims


class Sleep(IntEnum):
    """How a device ends its connection, as the HCI error code that the host's radio reports."""

    FALLS_SILENT = 0x08
    DISCONNECTS = 0x13
    POWERS_OFF = 0x15


@dataclass(frozen=True, kw_only=True)
class Model:
    """The description of one emulated controller model, and what the tests expect of it."""

    # The name in the manual.
    title: str
    # The name that the device announces over Bluetooth.
    name: str
    # Vendor ID, product ID and version.
    ids: tuple[int, int, int]
    # The class of device (BR/EDR) or the appearance (LE).
    kind: int
    # The address type of an LE device, or None for a BR/EDR device.
    address: Literal["public", "static", "private"] | None = None
    # Whether the device waits for the host to open the HID channels after the pairing.
    waits: bool = False
    # Whether a BR/EDR device pairs without asking for protection against a man in the middle. The
    # other BR/EDR models ask for it, and the operator confirms the number if they announce
    # themselves as a gamepad.
    pairs_without_question: bool = False
    sleep: Sleep = Sleep.POWERS_OFF
    # The kernel's HID driver for the device.
    driver: str = "hid-generic"
    reports: tuple[Report, ...]
    # The number of input nodes that the kernel creates.
    input_nodes: int = 1
    # The number of mirrors that a pod gets, or 0 if it equals `input_nodes`.
    mirrors: int = 0
    # One of the device's input classes.
    input_class: str = "joystick"
    # The value of the device's attribute inputKind.
    input_kind: str = "gamepad"
    # The button that the tests press: its name, the index of its field in the first report, and the
    # value of that field while the button is down.
    button: tuple[str, int, int] = ("BTN_SOUTH", 0, 1)
    # What an owner has to know, for the manual.
    advice: str

    @property
    def is_le(self) -> bool:
        """Whether the model uses Bluetooth Low Energy."""
        return self.address is not None

    @property
    def announces_keyboard(self) -> bool:
        """Whether the model's class of device or appearance says that it is a keyboard."""
        return self.kind in (_KEYBOARD_CLASS, _KEYBOARD)


_XBOX_PAIRING = "Switch it on, and hold the button beside the USB port until the logo flashes fast."
_SWITCH = "The node needs Linux 5.16 or newer."

MODELS = {
    "dualsense": Model(
        title="Sony DualSense",
        name="DualSense Wireless Controller",
        ids=(0x054C, 0x0CE6, 0x0100),
        kind=_GAMEPAD_CLASS,
        driver="playstation",
        reports=reports.DUALSENSE,
        input_nodes=3,
        button=("BTN_SOUTH", 9, 2),
        advice="Hold Create and PS until the light flashes. The node needs Linux 5.12 or newer.",
    ),
    "dualshock": Model(
        title="Sony DualShock 4",
        name="Wireless Controller",
        ids=(0x054C, 0x05C4, 0x0100),
        kind=_GAMEPAD_CLASS,
        driver="playstation",
        reports=reports.DUALSHOCK,
        input_nodes=3,
        button=("BTN_SOUTH", 6, 2),
        advice="Hold Share and PS until the light flashes.",
    ),
    "xbox-series": Model(
        title="Xbox Series X|S",
        name="Xbox Wireless Controller",
        ids=(0x045E, 0x0B13, 0x0517),
        kind=_GAMEPAD,
        address="public",
        driver="microsoft",
        reports=reports.XBOX_SERIES,
        advice=_XBOX_PAIRING,
    ),
    "xbox-elite": Model(
        title="Xbox Elite Series 2",
        name="Xbox Wireless Controller",
        ids=(0x045E, 0x0B22, 0x0517),
        kind=_GAMEPAD,
        address="public",
        driver="microsoft",
        reports=reports.XBOX_ELITE,
        mirrors=2,
        advice=(
            f"{_XBOX_PAIRING} If you map keyboard keys to its paddles, they arrive through a second"
            " device file."
        ),
    ),
    "xbox-one-s": Model(
        title="Xbox One S, firmware 3 or 4",
        name="Xbox Wireless Controller",
        ids=(0x045E, 0x02FD, 0x0903),
        kind=_GAMEPAD_CLASS,
        waits=True,
        driver="microsoft",
        reports=reports.XBOX_ONE_S,
        advice=(
            f"{_XBOX_PAIRING} After an update to firmware 5 it uses LE, and you have to pair it"
            " again."
        ),
    ),
    "switch-pro": Model(
        title="Nintendo Switch Pro",
        name="Pro Controller",
        ids=(0x057E, 0x2009, 0x0001),
        kind=_GAMEPAD_CLASS,
        waits=True,
        sleep=Sleep.DISCONNECTS,
        driver="nintendo",
        reports=reports.SWITCH_PRO,
        input_nodes=2,
        button=("BTN_SOUTH", 2, 4),
        advice=f"Hold the small button beside the USB port until the lights run. {_SWITCH}",
    ),
    "joy-con": Model(
        title="Nintendo Joy-Con (R)",
        name="Joy-Con (R)",
        ids=(0x057E, 0x2007, 0x0001),
        kind=_GAMEPAD_CLASS,
        waits=True,
        sleep=Sleep.DISCONNECTS,
        driver="nintendo",
        reports=reports.RIGHT_JOY_CON,
        input_nodes=2,
        button=("BTN_SOUTH", 2, 4),
        advice=(
            f"Hold the button between SL and SR. {_SWITCH} A left and a right Joy-Con are not"
            " combined into one gamepad."
        ),
    ),
    "8bitdo": Model(
        title="8BitDo in X-input mode",
        name="8BitDo SN30 Pro+",
        ids=(0x045E, 0x02E0, 0x0903),
        kind=_GAMEPAD_CLASS,
        sleep=Sleep.FALLS_SILENT,
        driver="microsoft",
        reports=reports.X_INPUT,
        advice=(
            "Switch it on with X and Start, and hold its pair button. If you switch it to"
            " another mode, you have to pair that mode separately."
        ),
    ),
    "stadia": Model(
        title="Google Stadia",
        name="StadiaABCD-1234",
        ids=(0x18D1, 0x9400, 0x0100),
        kind=_GAMEPAD,
        address="static",
        sleep=Sleep.DISCONNECTS,
        reports=reports.STADIA,
        advice=(
            "It needs Google's Bluetooth firmware. Hold Y and the Stadia button until the light"
            " pulses orange."
        ),
    ),
    "wii": Model(
        title="Wii Remote",
        name="Nintendo RVL-CNT-01",
        ids=(0x057E, 0x0306, 0x8600),
        kind=_JOYSTICK_CLASS,
        waits=True,
        driver="wiimote",
        reports=reports.WII,
        input_nodes=3,
        input_class="key",
        button=("BTN_SOUTH", 0, 1 << 11),
        advice=(
            "Pair it with the red button under the battery cover, and not with the buttons 1 and"
            " 2. If you use an extension, plug it in before the pod starts."
        ),
    ),
    "keyboard": Model(
        title="A keyboard",
        name="Keyboard",
        ids=(_PID_CODES, 0x0003, 0x0100),
        kind=_KEYBOARD,
        address="private",
        sleep=Sleep.FALLS_SILENT,
        reports=reports.LONG_KEYBOARD,
        input_class="keyboard",
        input_kind="keyboard",
        button=("KEY_ENTER", 2, reports.KEY_ENTER),
        advice=(
            "Its Bluetooth address can keep changing until it is paired. See [Keyboards and"
            " remotes](../how-to/keyboards.md)."
        ),
    ),
    "tv-remote": Model(
        title="A TV remote",
        name="TV Remote",
        ids=(_PID_CODES, 0x0004, 0x0100),
        kind=_REMOTE_CONTROL,
        address="public",
        sleep=Sleep.FALLS_SILENT,
        reports=(reports.ARROWS, reports.MEDIA),
        input_class="key",
        input_kind="remote",
        button=("KEY_ENTER", 0, reports.KEY_ENTER),
        advice="See [what the pod receives when it wakes](../how-to/keyboards.md#remotes-that-sleep).",
    ),
    "scanner": Model(
        title="A barcode scanner",
        name="Scanner",
        ids=(_PID_CODES, 0x0005, 0x0100),
        kind=_KEYBOARD,
        address="static",
        sleep=Sleep.DISCONNECTS,
        reports=(reports.TYPING,),
        input_class="keyboard",
        input_kind="keyboard",
        button=("KEY_ENTER", 2, reports.KEY_ENTER),
        advice=(
            "Put it into its keyboard mode (HID). The pod receives [the whole code, even of the"
            " first scan after a sleep](../how-to/keyboards.md#after-a-sleep)."
        ),
    ),
    "ipega": Model(
        title="ipega PG-9017S",
        name="ipega gamepad controller",
        ids=(0x05AC, 0x022C, 0x011B),
        kind=_KEYBOARD_CLASS,
        pairs_without_question=True,
        driver="apple",
        reports=reports.IPEGA,
        mirrors=2,
        advice=(
            "Switch it on in its gamepad mode. It announces itself as a keyboard, but the"
            " operator [recognises it as a gamepad](devices.md#the-kind-of-an-input-device). If"
            " `kubectl bluetooth pair` shows a number, confirm it."
        ),
    ),
    "8bitdo-zero": Model(
        title="8BitDo Zero",
        name="8Bitdo Zero GamePad",
        ids=(0x05A0, 0x3232, 0x0109),
        kind=_GAMEPAD_CLASS,
        reports=reports.ZERO,
        input_nodes=2,
        advice=(
            "Its d-pad sends arrow keys through a second device file, so bind the arrow keys in"
            " your game."
        ),
    ),
    "luna": Model(
        title="Amazon Luna",
        name="Luna",
        ids=(0x0171, 0x0419, 0x0100),
        kind=_GAMEPAD,
        address="public",
        reports=reports.LUNA,
        input_nodes=2,
        advice="Its Home button sends the key `KEY_HOMEPAGE` through a second device file.",
    ),
}
