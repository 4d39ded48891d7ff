"""Decide which nodes need two mirrors: one for the keyboard keys, and one for everything else.

Only a HID mirror hides keyboard keys from the console of the host (see ``keyboard.py``). But a HID
mirror supports few axes and no properties, and has a virtual bus, with which SDL does not recognise
a gamepad. So a node that is more than a keyboard, such as a gamepad with letter keys, gets two
mirrors. The first is a uinput device without the keyboard keys. The "second mirror" is a HID
keyboard with only these keys.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from dataclasses import replace
from functools import lru_cache

import inputid
from inputid import codes

from .._snapshot import MAX_NAME, Snapshot
from .hiddescriptor import ABSOLUTE, RELATIVE

_HID_CODES: Mapping[int, Container[int]] = {
    codes.EV_REL: RELATIVE,
    codes.EV_ABS: ABSOLUTE,
    codes.EV_MSC: {codes.MSC_SCAN},
    codes.EV_SW: {codes.SW_RFKILL_ALL},  # every mirror omits this switch
}
# The console's keymap ends here. Gamepads use some later keys as buttons, such as KEY_BACK.
_END_OF_CONSOLE_KEYS = 128
_BUTTONS = frozenset(
    (
        *range(codes.BTN_MISC, codes.KEY_OK),
        *range(codes.BTN_DPAD_UP, codes.KEY_ALS_TOGGLE),
        *range(codes.BTN_TRIGGER_HAPPY, codes.BTN_TRIGGER_HAPPY40 + 1),
    )
)
_SUFFIX = " Keyboard"


def is_gamepad(snapshot: Snapshot) -> bool:
    """Return whether programs use a node as a gamepad or a joystick."""
    return snapshot.has_gamepad_controls or "joystick" in inputid.classes(snapshot.capabilities)


def is_keyboard(snapshot: Snapshot) -> bool:
    """Return whether a node is a plain keyboard or remote, whose only mirror is a HID device.

    Such a node can type, is not a gamepad, and has no property or code that a HID mirror lacks.
    """
    fits = all(code in hid for kind, hid in _HID_CODES.items() for code in snapshot.codes(kind))
    return fits and not snapshot.props and snapshot.can_type and not is_gamepad(snapshot)


@lru_cache(maxsize=1024)
def moved_keys(snapshot: Snapshot) -> frozenset[int]:
    """Return the keys of a node that go to its second mirror; empty if it needs only one mirror.

    KEY_UNKNOWN, the key of the wake press, stays on the first mirror.
    """
    if not snapshot.can_type or is_keyboard(snapshot):
        return frozenset()
    keys = frozenset(snapshot.codes(codes.EV_KEY)) - {codes.KEY_RESERVED, codes.KEY_UNKNOWN}
    if is_gamepad(snapshot):
        return frozenset(code for code in keys if code < _END_OF_CONSOLE_KEYS)
    return keys - _BUTTONS


def main_part(snapshot: Snapshot) -> Snapshot:
    """Return the snapshot of a node without the keys that its second mirror gets."""
    if not (moved := moved_keys(snapshot)):
        return snapshot
    keys = tuple(code for code in snapshot.codes(codes.EV_KEY) if code not in moved)
    return replace(snapshot, types={**snapshot.types, codes.EV_KEY: keys})


@lru_cache(maxsize=1024)
def keyboard_part(snapshot: Snapshot) -> Snapshot | None:
    """Return the snapshot of the second mirror of a node, or None if it needs none."""
    keys = tuple(moved_keys(snapshot))
    if not keys:
        return None
    name = snapshot.name[: MAX_NAME - len(_SUFFIX)] + _SUFFIX
    ids = (snapshot.bus, snapshot.vendor, snapshot.product, snapshot.version)
    return Snapshot(name, *ids, types={codes.EV_SYN: (), codes.EV_KEY: keys})
