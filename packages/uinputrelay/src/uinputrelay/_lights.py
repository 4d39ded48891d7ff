"""The lights of gamepads: which models have them, and what to write to their LEDs in sysfs.

Names and patterns: drivers/hid/hid-playstation.c (dualsense_set_player_leds,
dualshock4_set_default_lightbar_colors) and hid-nintendo.c (joycon_player_led_patterns).
"""

from __future__ import annotations

import re
from collections.abc import Callable, Container, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from . import _checks as checks
from ._checks import InvalidValueError
from ._snapshot import Snapshot

PLAYERS = 4
"""The highest player number that the lights of a gamepad can show."""
PLAYER = "player"
COLOR = "color"


@dataclass(frozen=True)
class Lights:
    """The desired lights of a gamepad: its player number, and the colour of its light bar.

    ``player`` is 1 to 4, and ``color`` is ``#rrggbb``. None leaves that light as the driver has set
    it. Raises InvalidValueError for other values.
    """

    player: int | None = None
    color: str | None = None

    def __post_init__(self) -> None:
        if self.player is not None:
            checks.integer(self.player, PLAYER, 1, PLAYERS)
        if self.color is not None and not _is_color(self.color):
            raise InvalidValueError(
                f'color: expected "#rrggbb", got {checks.printable(self.color)}'
            )


def _is_color(value: object) -> bool:
    return isinstance(value, str) and re.fullmatch("#[0-9a-fA-F]{6}", value) is not None


# Maps each sysfs file to the text to write to it. The key is a glob pattern, relative to the folder
# `leds` of the HID device.
Values = dict[str, str]

_DUALSENSE_PLAYERS = ({3}, {2, 4}, {1, 3, 5}, {1, 2, 4, 5})
_DUALSENSE_BAR = "*:rgb:indicator/multi_intensity"
_DUALSHOCK_PLAYERS = ("#000040", "#400000", "#004000", "#200020")


def _rgb(color: str) -> list[str]:
    return [str(part) for part in bytes.fromhex(color[1:])]


def _row(color: str, length: int, lit: Container[int]) -> Values:
    return {
        f"*:{color}:player-{number}/brightness": str(int(number in lit))
        for number in range(1, length + 1)
    }


def _dualsense(lights: Lights) -> Values:
    values = _row("white", 5, _DUALSENSE_PLAYERS[lights.player - 1]) if lights.player else {}
    return values | ({_DUALSENSE_BAR: " ".join(_rgb(lights.color))} if lights.color else {})


def _dualshock(lights: Lights) -> Values:
    """Return the sysfs values that make a DualShock 4 show these lights.

    This gamepad has only a light bar, which shows the player's colour unless a colour is given.
    """
    color = lights.color or (lights.player and _DUALSHOCK_PLAYERS[lights.player - 1])
    files = (f"*:{name}/brightness" for name in ("red", "green", "blue"))
    return dict(zip(files, _rgb(color), strict=True)) if color else {}


def _switch(lights: Lights) -> Values:
    return _row("green", 4, range(1, lights.player + 1)) if lights.player else {}


class _Family(NamedTuple):
    shows: frozenset[str]
    values: Callable[[Lights], Values]
    off: Values


_DUALSENSE = _Family(
    frozenset({PLAYER, COLOR}), _dualsense, _row("white", 5, ()) | {_DUALSENSE_BAR: "0 0 0"}
)
_DUALSHOCK = _Family(frozenset({PLAYER, COLOR}), _dualshock, _dualshock(Lights(color="#000000")))
_SWITCH = _Family(frozenset({PLAYER}), _switch, _row("green", 4, ()))
_DARK = _Family(frozenset(), lambda _: {}, {})
# By vendor and product: drivers/hid/hid-ids.h.
_FAMILIES: Mapping[tuple[int, int], _Family] = {
    **{(0x054C, product): _DUALSENSE for product in (0x0CE6, 0x0DF2)},
    **{(0x054C, product): _DUALSHOCK for product in (0x05C4, 0x09CC)},
    **{(0x057E, product): _SWITCH for product in (0x2006, 0x2007, 0x2009, 0x2017, 0x2019, 0x201E)},
}


def shown_by(snapshot: Snapshot) -> frozenset[str]:
    """Return the fields of ``Lights`` that the device of this node can show."""
    return _FAMILIES.get((snapshot.vendor, snapshot.product), _DARK).shows


def led_values(snapshot: Snapshot, lights: Lights | None) -> Values:
    """Return the sysfs files and texts that make the snapshot's device show these lights.

    None switches all its lights off.
    """
    family = _FAMILIES.get((snapshot.vendor, snapshot.product), _DARK)
    return family.off if lights is None else family.values(lights)


def restoring(file: str, text: str) -> str:
    """Return the text to write later to restore an LED whose sysfs ``file`` contains ``text``.

    That is ``text`` itself, with one exception: the driver makes the light bar of a DualSense blue,
    but leaves its file at zero.
    """
    return "0 0 128" if (file, text) == (_DUALSENSE_BAR, "0 0 0") else text
