"""Decide whether an input device is a gamepad, a keyboard, a remote or a mouse.

Neither the controls nor the announcement of a device can be trusted alone. Cheap gamepads announce
themselves as keyboards, such as the ipega PG-9017S (emu-ex-plus-alpha, issue 47). Keyboards and
mice declare axes that they do not have, so that udev calls them joysticks.

The controls decide where they can. A device with both the keys of a keyboard and the buttons of a
gamepad can be either, so its announcement and its name decide. The owner can overrule the result
with `spec.inputKind` of the Peripheral.
"""

from __future__ import annotations

import re
from collections.abc import Sequence, Set
from functools import lru_cache

import inputid
from bluezclient import DeviceDescription, classify
from inputid import codes
from uinputrelay import Snapshot

GAMEPAD = "gamepad"
KEYBOARD = "keyboard"
REMOTE = "remote"
MOUSE = "mouse"
OTHER = "other"
KINDS = (GAMEPAD, KEYBOARD, REMOTE, MOUSE, OTHER)
# The words of `bluezclient.classify.kind` for a device that announces itself as a gamepad.
ANNOUNCED_GAMEPADS = ("gamepad", "joystick")

_POINTERS = frozenset({"mouse", "pointingstick", "touchpad"})
# linux/input-event-codes.h: the buttons of joysticks and gamepads, from BTN_TRIGGER to BTN_THUMBR.
_GAME_BUTTONS = frozenset(range(0x120, 0x13F))
# Of these, the buttons of joysticks, and those of gamepads from BTN_SOUTH to BTN_Z.
_ACTION_BUTTONS = frozenset(range(0x120, 0x136))
# The keys from KEY_ESC to KEY_DELETE, which include Enter and the arrows, and KEY_OK and
# KEY_SELECT. Nobody can type or move through a menu without any of them.
_MENU_KEYS = frozenset((*range(1, 112), 0x160, 0x161))
_LETTERS = frozenset(
    (
        *range(codes.KEY_Q, codes.KEY_P + 1),
        *range(codes.KEY_A, codes.KEY_L + 1),
        *range(codes.KEY_Z, codes.KEY_M + 1),
    )
)
# Vendor and product IDs would not help here: keyboards such as the Rii i4 use the same IDs of Apple
# as the ipega gamepad.
_NAME_OF_GAMEPAD = re.compile("game ?pad|joy ?pad|joystick|game ?controller", re.IGNORECASE)
_NAME_OF_OTHERS = re.compile("keyboard|remote", re.IGNORECASE)


# Each pass and each prepare call asks about the same few input nodes many times.
@lru_cache(maxsize=256)
def udev_classes(capabilities: inputid.Capabilities) -> frozenset[str]:
    """Return the classes that udev's rules give an input node, such as "joystick"."""
    return frozenset(inputid.classes(capabilities))


def has_letters(snapshot: Snapshot) -> bool:
    """Return whether an input node declares a letter key, so that it could type a password.

    `Snapshot.can_type` is wider: the console also reacts to the arrows and Enter of a remote.
    """
    return not _LETTERS.isdisjoint(snapshot.codes(codes.EV_KEY))


def detected_kind(snapshots: Sequence[Snapshot], device: DeviceDescription) -> str:
    """Return the kind of an input device, such as "gamepad", from its controls and description.

    The result is one of `KINDS`, or an empty string if the device's input nodes are not known yet.
    """
    if not snapshots:
        return ""
    classes = {name for snapshot in snapshots for name in udev_classes(snapshot.capabilities)}
    if _is_gamepad(snapshots, classes, device):
        return GAMEPAD
    if "audioSink" in classify.profile_flags(device.uuids):
        return OTHER  # the buttons of headphones are keys too
    if device.icon == "input-mouse":
        return MOUSE
    if "keyboard" in classes:
        return KEYBOARD
    if "key" in classes:
        return REMOTE
    return OTHER if _POINTERS.isdisjoint(classes) else MOUSE


def _is_gamepad(
    snapshots: Sequence[Snapshot], classes: Set[str], device: DeviceDescription
) -> bool:
    is_joystick = "joystick" in classes
    game_nodes = [snapshot for snapshot in snapshots if _has_game_buttons(snapshot)]
    announced = classify.kind(device.class_of_device, device.appearance)
    if announced in ANNOUNCED_GAMEPADS:
        return is_joystick or bool(game_nodes)
    keys = {code for snapshot in snapshots for code in snapshot.codes(codes.EV_KEY)}
    has_menu_keys = not _MENU_KEYS.isdisjoint(keys)
    # Some TV remotes declare a gamepad with axes beside their menu keys and their pointer.
    is_remote = (
        announced == "remote-control"
        and has_menu_keys
        and not any(map(_is_named_like_a_gamepad, snapshots))
    )
    announces_keys = device.icon == "input-keyboard" or is_remote
    if not game_nodes:
        # Pedals have only axes. A keyboard or a mouse that declares axes without game buttons is
        # not a gamepad.
        has_another_use = announces_keys or not classes.isdisjoint({"keyboard", "mouse"})
        return is_joystick and not has_another_use
    if not has_menu_keys or any(map(_is_named_like_a_gamepad, game_nodes)):
        return True
    return is_joystick and not announces_keys and any(map(_can_be_played, game_nodes))


def _can_be_played(snapshot: Snapshot) -> bool:
    """Return whether a node has an axis, or a button for the right thumb or the trigger finger.

    Sony's Blu-ray remote has neither, but has Start and the shoulder buttons of a gamepad
    (drivers/hid/hid-sony.c, ps3remote_keymap_joypad_buttons).
    """
    has_action_button = not _ACTION_BUTTONS.isdisjoint(snapshot.codes(codes.EV_KEY))
    return has_action_button or bool(snapshot.codes(codes.EV_ABS))


def _has_game_buttons(snapshot: Snapshot) -> bool:
    """Return whether a node has the buttons of a gamepad, a wheel or a flight stick."""
    buttons = _GAME_BUTTONS.intersection(snapshot.codes(codes.EV_KEY))
    is_joystick = "joystick" in udev_classes(snapshot.capabilities)
    return snapshot.has_gamepad_controls or (is_joystick and len(buttons) > 1)


def _is_named_like_a_gamepad(snapshot: Snapshot) -> bool:
    """Return whether the name of this input node suggests a gamepad, and not a keyboard or remote.

    The name in bluetoothd is not used, because it can be a user's alias.
    """
    return bool(_NAME_OF_GAMEPAD.search(snapshot.name)) and not _NAME_OF_OTHERS.search(
        snapshot.name
    )
