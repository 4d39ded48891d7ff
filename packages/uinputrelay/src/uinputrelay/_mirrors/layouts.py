"""Know which control of a gamepad has which code, so that one model can feed another's mirror.

A wrong button is worse than a wrong player number. So a layout counts only if the gamepad has known
ids, a known name, and exactly the expected buttons and axes. The same ids come with other codes
under another driver, such as hid-generic or xpadneo.

The name counts because other makers borrow ids together with the descriptor. An 8BitDo M30 looks
like an Xbox One S in everything else, but its button C sends the right trigger
(retroarch-joypad-autoconfig, udev/8BitDo_M30_BT_X.cfg). The 8BitDo NES30, NES30 Arcade and Lite
have these ids too (the gamepad list of Knulli), and SDL's database cannot tell any of them apart.

The codes are those of drivers/hid/hid-playstation.c and hid-nintendo.c, and those that hid-input.c
derives from the descriptors of Microsoft's gamepads. SDL's database of gamepads gives them the same
meanings. A button is known by its place and not by its label, so Nintendo's B is Microsoft's A.
"""

from __future__ import annotations

import re
from collections.abc import Hashable, Mapping
from dataclasses import dataclass, replace

from inputid import codes

from .._snapshot import Snapshot


@dataclass(frozen=True)
class Layout:
    """The codes of a model's controls. Each layout lists its controls in the same order.

    * ``buttons``: bottom, right, left, top; left and right shoulder; select, start, home; left and
      right stick. A button can have several codes, of which the first is the usual one.
    * ``axes``: x and y of the left stick, of the right stick and of the d-pad.
    * ``triggers``: the axes of the left and the right trigger, unless these are only buttons.
    * ``trigger_buttons``: the buttons that the triggers press, if there are any.
    * ``unused``: codes that the model declares, and that no other model gets.
    """

    buttons: tuple[tuple[int, ...], ...]
    axes: tuple[int, ...]
    triggers: tuple[int, ...]
    trigger_buttons: tuple[int, ...] = ()
    unused: tuple[int, ...] = ()


def _each(*buttons: int) -> tuple[tuple[int, ...], ...]:
    return tuple((code,) for code in buttons)


_D_PAD = (codes.ABS_HAT0X, codes.ABS_HAT0Y)
_SHOULDERS = _each(codes.BTN_TL, codes.BTN_TR)
_MENU = _each(codes.BTN_SELECT, codes.BTN_START, codes.BTN_MODE)
_STICKS = _each(codes.BTN_THUMBL, codes.BTN_THUMBR)
_SONY = Layout(
    buttons=(
        *_each(codes.BTN_SOUTH, codes.BTN_EAST, codes.BTN_WEST, codes.BTN_NORTH),
        *_SHOULDERS,
        *_MENU,
        *_STICKS,
    ),
    axes=(codes.ABS_X, codes.ABS_Y, codes.ABS_RX, codes.ABS_RY, *_D_PAD),
    triggers=(codes.ABS_Z, codes.ABS_RZ),
    trigger_buttons=(codes.BTN_TL2, codes.BTN_TR2),
)
# BTN_Z is the button Capture.
_NINTENDO = replace(_SONY, triggers=(), unused=(codes.BTN_Z,))
# The left button is X, and the kernel's BTN_X is another name of BTN_NORTH.
_XBOX_FACE = _each(codes.BTN_SOUTH, codes.BTN_EAST, codes.BTN_NORTH, codes.BTN_WEST)
_XBOX = Layout(
    buttons=(*_XBOX_FACE, *_SHOULDERS, *_MENU, *_STICKS),
    axes=(codes.ABS_X, codes.ABS_Y, codes.ABS_Z, codes.ABS_RZ, *_D_PAD),
    triggers=(codes.ABS_BRAKE, codes.ABS_GAS),
    unused=(codes.BTN_C, codes.BTN_Z, codes.BTN_TL2, codes.BTN_TR2),
)
_XBOX_ONE_MENU = ((codes.KEY_BACK,), (codes.BTN_START,), (codes.KEY_HOMEPAGE, codes.BTN_MODE))
_XBOX_ONE = replace(
    _XBOX,
    buttons=(*_XBOX_FACE, *_SHOULDERS, *_XBOX_ONE_MENU, *_STICKS),
    unused=(*_XBOX.unused, codes.BTN_SELECT),
)
# These gamepads number their buttons without gaps, so the kernel's names do not describe them.
_X_INPUT = Layout(
    buttons=_each(
        *range(codes.BTN_SOUTH, codes.BTN_TL2), codes.KEY_MENU, codes.BTN_TL2, codes.BTN_TR2
    ),
    axes=_SONY.axes,
    triggers=_SONY.triggers,
)
# The names are regular expressions in lower case. Over USB, Sony's names begin with the maker.
_SONY_NAMES = (
    r"(sony (computer|interactive) entertainment )?"
    r"(dualshock 4 |dualsense |dualsense edge )?wireless controller"
)
# Older versions of hid-nintendo replace the name, and over USB it begins with the maker. An 8BitDo
# gamepad in Switch mode has the name and the ids of the original.
_NINTENDO_NAMES = r"(nintendo (switch|co\., ?ltd\.) )?pro controller"
# A GameSir Nova 2 Lite has this name too (xpadneo issue 594).
_XBOX_NAMES = r"xbox (elite )?wireless controller"
# bluetoothd can use a shortened name or its own for an LE device (see ``_inputs/matching.py``).
_XBOX_LE_NAMES = rf"{_XBOX_NAMES}|xbox( wireless)?|bluez-hog-device"
# RetroArch's profiles udev/8BitDo_*_BT_X.cfg give these four 8BitDo models the controls of an Xbox
# gamepad. GuliKit's name is in xpadneo issue 391.
_X_INPUT_NAMES = rf"{_XBOX_NAMES}|8bitdo (sf30 pro|sn30 pro\+?|pro 2)|gulikit controller xw"
_LAYOUTS: Mapping[tuple[int, int], tuple[Layout, str]] = {
    (0x054C, 0x05C4): (_SONY, _SONY_NAMES),  # DualShock 4
    (0x054C, 0x09CC): (_SONY, _SONY_NAMES),  # DualShock 4, second version
    (0x054C, 0x0CE6): (_SONY, _SONY_NAMES),  # DualSense
    (0x054C, 0x0DF2): (_SONY, _SONY_NAMES),  # DualSense Edge
    (0x057E, 0x2009): (_NINTENDO, _NINTENDO_NAMES),  # Switch Pro
    (0x045E, 0x0B13): (_XBOX, _XBOX_LE_NAMES),  # Xbox Series X|S
    (0x045E, 0x0B20): (_XBOX, _XBOX_LE_NAMES),  # Xbox One S, firmware 5
    (0x045E, 0x0B22): (_XBOX, _XBOX_LE_NAMES),  # Xbox Elite Series 2, firmware 5
    (0x045E, 0x02FD): (_XBOX_ONE, _XBOX_NAMES),  # Xbox One S, firmware 3 or 4
    (0x045E, 0x02E0): (_X_INPUT, _X_INPUT_NAMES),  # the first Xbox One S, and X-input modes
}
# The end of a name that differs between two gamepads of one model: "StadiaABCD-1234" (SDL issue
# 7472), an Xbox gamepad's address (xpadneo issue 291), and GameSir's number (SDL issue 16190).
_SERIAL_NUMBER = re.compile(r"(?<=^stadia).*| [0-9a-f]{12}$|_[0-9a-f]{2,}$")
_GAMEPAD_BUTTONS = frozenset(range(codes.BTN_MISC, codes.BTN_DIGI))


def layout_of(gamepad: Snapshot) -> Layout | None:
    """Return the layout of a gamepad, or None unless its ids, name and controls are known."""
    layout, names = _LAYOUTS.get((gamepad.vendor, gamepad.product), (None, ""))
    if layout is None or not re.fullmatch(names, _model_name(gamepad)):
        return None
    keys = set(gamepad.codes(codes.EV_KEY))
    expected = {code for button in layout.buttons for code in button}
    expected |= {*layout.trigger_buttons, *layout.unused}
    axes = {
        code
        for code, axis in gamepad.absinfo.items()
        if code < codes.ABS_MISC and axis.minimum < axis.maximum
    }
    has_buttons = expected <= keys and keys & _GAMEPAD_BUTTONS <= expected
    return layout if has_buttons and axes == {*layout.axes, *layout.triggers} else None


def _model_name(gamepad: Snapshot) -> str:
    """Return a gamepad's name without its serial number. Firmwares differ in case: "8Bitdo"."""
    return _SERIAL_NUMBER.sub("", gamepad.name.strip().lower())


def has_common_layout(gamepad: Snapshot) -> bool:
    """Return whether the relay can translate between this gamepad and other common models."""
    return layout_of(gamepad) is not None


def has_analog_triggers(gamepad: Snapshot) -> bool:
    """Return whether a gamepad has a common layout in which the triggers are axes."""
    layout = layout_of(gamepad)
    return layout is not None and bool(layout.triggers)


def model_of(gamepad: Snapshot) -> Hashable:
    """Return a value that is equal for gamepads with the same ids, name and controls."""
    ids = (gamepad.bus, gamepad.vendor, gamepad.product, gamepad.version)
    ranges = sorted((code, axis.minimum, axis.maximum) for code, axis in gamepad.absinfo.items())
    return ids, _model_name(gamepad), frozenset(gamepad.codes(codes.EV_KEY)), tuple(ranges)


def family_of(gamepad: Snapshot) -> Hashable:
    """Return a value that is equal for all gamepads that can feed each other's mirrors."""
    return "common" if has_common_layout(gamepad) else model_of(gamepad)


def can_exchange(gamepad: Snapshot, other: Snapshot) -> bool:
    """Return whether two gamepads can feed each other's mirrors."""
    return family_of(gamepad) == family_of(other)
