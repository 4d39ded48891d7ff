"""The input nodes of common gamepads, as the kernel's drivers create them."""

from dataclasses import replace

from uinputrelay import AbsInfo, Snapshot

HAT = {16: AbsInfo(0, -1, 1), 17: AbsInfo(0, -1, 1)}


def _gamepad(name, ids, keys, sticks, triggers, top):
    """`top` is the largest value of a stick and of a trigger."""
    axes = {code: AbsInfo((top[0] + 1) // 2, 0, top[0]) for code in sticks}
    axes |= {code: AbsInfo(0, 0, top[1]) for code in triggers} | HAT
    types = {0: (), 1: tuple(sorted(keys)), 3: tuple(sorted(axes))}
    return Snapshot(name, 5, *ids, types=types, absinfo=axes)


_SONY_KEYS = (304, 305, 307, 308, *range(310, 319))
_SONY = ((0, 1, 3, 4), (2, 5), (255, 255))
_XBOX = ((0, 1, 2, 5), (9, 10), (65535, 1023))
_XBOX_NAME = "Xbox Wireless Controller"
DUALSENSE = _gamepad("DualSense Wireless Controller", (0x054C, 0x0CE6, 0x8100), _SONY_KEYS, *_SONY)
DUALSHOCK = _gamepad("Wireless Controller", (0x054C, 0x05C4, 0x8100), _SONY_KEYS, *_SONY)
XBOX = _gamepad(_XBOX_NAME, (0x045E, 0x0B13, 0x0517), (167, *range(304, 319)), *_XBOX)
XBOX_ONE = _gamepad(_XBOX_NAME, (0x045E, 0x02FD, 0x0903), (158, 172, *range(304, 319)), *_XBOX)
X_INPUT = _gamepad(
    "8BitDo SN30 Pro+", (0x045E, 0x02E0, 0x0903), (139, *range(304, 314)), *_SONY[:2], (65535, 1023)
)
SWITCH = replace(
    _gamepad("Pro Controller", (0x057E, 0x2009, 0x8001), (309, *_SONY_KEYS), _SONY[0], (), (0, 0)),
    absinfo=dict.fromkeys(_SONY[0], AbsInfo(0, -32767, 32767)) | HAT,
)
COMMON = (DUALSENSE, DUALSHOCK, XBOX, XBOX_ONE, X_INPUT, SWITCH)

M30 = replace(X_INPUT, name="8BitDo M30 gamepad")
# Known ids under other drivers: hid-generic numbers the buttons without gaps, and xpadneo uses the
# codes of the USB driver xpad.
GENERIC_DUALSENSE = _gamepad(DUALSENSE.name, (0x054C, 0x0CE6, 0x0100), range(304, 319), *_SONY)
XPADNEO = _gamepad(_XBOX_NAME, (0x045E, 0x0B13, 0x1130), set(_SONY_KEYS) - {312, 313}, *_SONY)
