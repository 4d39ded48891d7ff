"""The input reports of each model, written from the sources that each section names."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from harness.bluetooth.controllers.layout import (
    BUTTON,
    CONSUMER,
    DESKTOP,
    KEYBOARD,
    SIMULATION,
    Field,
    Report,
    axis,
    buttons,
    feature,
    flags,
    hat,
    keys,
    output,
    padding,
)

_GAMEPAD = (DESKTOP, 0x05)
_KEYBOARD = (DESKTOP, 0x06)
_CONTROLS = (CONSUMER, 0x01)
_SYSTEM = (DESKTOP, 0x80)
_X, _Y, _Z, _RX, _RY, _RZ = range(0x30, 0x36)
_GAS = 0xC4
_BRAKE = 0xC5
_RECORD = 0xB2
_PLAY = 0xCD
_MUTE = 0xE2
_LOUDER = 0xE9
_QUIETER = 0xEA
_HOME = 0x223
_BACK = 0x224
_MAIN_MENU = 0x85

# -- keyboards and remotes

KEY_A = 0x04
KEY_ENTER = 0x28
_KEYS = (buttons(KEYBOARD, range(0xE0, 0xE8)), padding(8), keys(KEYBOARD, range(KEY_A, 0x66), 8, 6))
TYPING = Report(1, _KEYS, _KEYBOARD)
MEDIA = Report(2, (keys(CONSUMER, (_PLAY, _MUTE, _LOUDER, _QUIETER, _HOME, _BACK), 16),), _CONTROLS)
# The report maps of some real keyboards exceed the 512 bytes that GATT allows for a value (BlueZ
# issue 2814). In this one, a vendor's settings make up the length.
LONG_KEYBOARD = (Report(1, (*_KEYS, feature(3, 255)), _KEYBOARD), MEDIA)
ARROWS = Report(1, (keys(KEYBOARD, (KEY_ENTER, *range(0x4F, 0x53)), 8, 3),), _KEYBOARD)

# -- Xbox and Stadia: the event codes that SDL lists for them in test/testevdev.c

_XBOX_STICKS = tuple(axis(DESKTOP, usage, 16, 0x8000) for usage in (_X, _Y, _Z, _RZ))
_XBOX = (
    *(buttons(BUTTON, range(1, 16)), padding(1), *_XBOX_STICKS),
    *(axis(SIMULATION, _BRAKE, 10), padding(6), axis(SIMULATION, _GAS, 10), padding(6)),
    *(hat(1), padding(4)),
)
# The report ID of struct xb1s_ff_report in drivers/hid/hid-microsoft.c.
XBOX_RUMBLE = 3
_XBOX_END = (padding(7), output(XBOX_RUMBLE, 8))
XBOX_SERIES = (Report(1, (*_XBOX, buttons(CONSUMER, [_RECORD]), *_XBOX_END), _GAMEPAD),)
# The Elite can send keys in place of its paddles. hid-microsoft creates one input node for both
# reports.
XBOX_ELITE = (*XBOX_SERIES, Report(5, _KEYS, _KEYBOARD))
XBOX_ONE_S = (
    Report(1, (*_XBOX, buttons(CONSUMER, [_BACK]), *_XBOX_END), _GAMEPAD),
    Report(2, (buttons(CONSUMER, [_HOME]), padding(7)), _CONTROLS),
)
_X_INPUT = (
    *(buttons(BUTTON, range(1, 11)), padding(6)),
    *(axis(DESKTOP, usage, 16, 0x8000) for usage in (_X, _Y, _RX, _RY)),
    *(axis(DESKTOP, _Z, 10), padding(6), axis(DESKTOP, _RZ, 10), padding(6), hat(1), padding(4)),
)
X_INPUT = (
    Report(1, _X_INPUT, _GAMEPAD),
    Report(2, (buttons(DESKTOP, [_MAIN_MENU]), padding(7)), _SYSTEM),
)
_STADIA = (
    *(buttons(BUTTON, (1, 2, 4, 5, 7, 8, 11, 12, 13, 14, 15, 17, 18, 19, 20)), padding(1)),
    *(hat(0), padding(4), *(axis(DESKTOP, usage, 8, 0x80, 1) for usage in (_X, _Y, _Z, _RZ))),
    *(axis(SIMULATION, _BRAKE, 8), axis(SIMULATION, _GAS, 8)),
    *(buttons(CONSUMER, (_LOUDER, _QUIETER, _PLAY)), padding(5)),
)
STADIA = (Report(3, _STADIA, _GAMEPAD),)

# -- gamepads with keys

_BYTE_STICKS = tuple(axis(DESKTOP, usage, 8, 0x80) for usage in (_X, _Y, _Z, _RZ))
_PLAIN_PAD = (buttons(BUTTON, range(1, 16)), padding(1), hat(0), padding(4), *_BYTE_STICKS)
# The gamepad's controls follow MissionControl, issue 119. We assume that the descriptor also
# contains the keyboard of the other modes. That is the harder case, because hid-apple creates one
# input node for all reports.
IPEGA = (Report(7, _PLAIN_PAD, _GAMEPAD), TYPING, MEDIA)
# The d-pad sends arrow keys (MissionControl, issue 72).
_ARROW_KEYS = (buttons(KEYBOARD, range(0xE0, 0xE8)), padding(8), *ARROWS.fields)
ZERO = (Report(3, _PLAIN_PAD, _GAMEPAD), Report(1, _ARROW_KEYS, _KEYBOARD))
# The Home button is in a collection of its own (SDL, issue 8578).
LUNA = (
    Report(1, _PLAIN_PAD, _GAMEPAD),
    Report(2, (buttons(CONSUMER, [_HOME]), padding(7)), _CONTROLS),
)

# -- Sony: the structures of drivers/hid/hid-playstation.c

_STICK = Field(8, 0x80, (0, 0xFF))
_TRIGGER = Field(8, 0, (0xFF,))
_SENSOR = Field(16, 0, (0x2000,))
_NO_FINGER = 0x80
_FINGER = 1 | 100 << 8 | 200 << 20
_OTHER_FINGER = 2 | 900 << 8 | 700 << 20
_TOUCH = Field(
    64, _NO_FINGER | _NO_FINGER << 32, (_FINGER | _NO_FINGER << 32, _FINGER | _OTHER_FINGER << 32)
)
_BATTERY = Field(8, 5)
# Four seconds since the gamepad was switched on, in thirds of a microsecond. SDL sets no lights of
# a DualSense in its first 3.4 seconds (SDL_hidapi_ps5.c, HIDAPI_DriverPS5_CheckPendingLEDReset).
_CLOCK = Field(40, 12_000_000)
# The checksum of four bytes follows.
_DUALSENSE = (
    *(Field(8), *[_STICK] * 4, *[_TRIGGER] * 2, Field(8), hat(0), flags(28, range(14)), Field(32)),
    *(*[_SENSOR] * 6, _CLOCK, _TOUCH, Field(96), _BATTERY, Field(19 * 8)),
)
DUALSENSE = (Report(0x31, _DUALSENSE),)
# The first bit says that the report contains controls, and the second that it has a checksum. SDL
# ignores a report without the first (SDL_hidapi_ps4.c, HIDAPI_DriverPS4_IsPacketValid).
_HEADER = Field(16, 0xC0)
_DUALSHOCK = (
    *(_HEADER, *[_STICK] * 4, hat(0), flags(20, range(14)), *[_TRIGGER] * 2, Field(24)),
    *(*[_SENSOR] * 6, Field(40), _BATTERY, Field(16), Field(8, 1), Field(8), _TOUCH, Field(29 * 8)),
)
DUALSHOCK = (Report(0x11, _DUALSHOCK),)


def turning_and_touched(report: Report) -> bytes:
    """Return the report of a Sony gamepad that tilts forward with a finger on its touchpad."""
    changes = {report.fields.index(_SENSOR): _SENSOR.values[0]}
    changes[report.fields.index(_TOUCH)] = _TOUCH.values[0]
    fields = (
        replace(field, rest=changes.get(index, field.rest))
        for index, field in enumerate(report.fields)
    )
    return replace(report, fields=tuple(fields)).at_rest()


# -- Nintendo Switch: struct joycon_input_report of drivers/hid/hid-nintendo.c

SWITCH_CENTRE = 0x7FF
_SWITCH_AXIS = Field(12, SWITCH_CENTRE, (0, 2 * SWITCH_CENTRE))
_NO_AXIS = Field(12)


def _switch(used: Iterable[int], left: Field) -> tuple[Report]:
    full_battery = Field(8, 0x80)
    controls = (flags(24, used), left, left, _SWITCH_AXIS, _SWITCH_AXIS)
    # Only the last of the three samples of the motion sensor changes.
    motion = (Field(192), *[_SENSOR] * 6)
    vibrator = Field(8, 0x0B)  # the driver repeats rumble only if this is not 0
    return (Report(0x30, (Field(8), full_battery, *controls, vibrator, *motion)),)


SWITCH_PRO = _switch((0, 1, 2, 3, *range(6, 14), *range(16, 20), 22, 23), _SWITCH_AXIS)
RIGHT_JOY_CON = _switch((*range(8), 9, 10, 12), _NO_AXIS)

# -- Wii Remote: buttons, accelerometer and four points of the camera
# (drivers/hid/hid-wiimote-core.c)

_WII_BUTTONS = flags(16, (*range(5), *range(8, 13), 15))
WII = (Report(0x33, (_WII_BUTTONS, *[_STICK] * 3, *[Field(24, 0xFFFFFF, (0x00C864,))] * 4)),)
