"""A game with SDL 2 or 3 that uses the whole controller: `whole_controller.py 2`.

It prints a line whenever the gyroscope, the touchpad or the lowest button changes. While the button
is down, the strong motor runs. The first touch makes the light bar green and sets a trigger
effect, and the game never repeats that.

The button does not set the light bar, because SDL replaces a report for a DualShock 4 that it has
not sent yet with the next one (SDL_hidapi_rumble.c, SDL_HIDAPI_SendRumble). In SDL 3.4, the report
for the motors lacks the colour, which would be lost.
"""

from __future__ import annotations

import ctypes
import signal
import sys
import time
from pathlib import Path
from typing import Any

_GAMEPADS = 0x2000
_SOUTH = 0
_GYROSCOPE = 2
_DUALSENSE = 0x0CE6
_IS_3 = sys.argv[1] == "3"
# Debian's libSDL2 is a layer on SDL 3. The real one is in a folder of its own.
_FILE = "*/libSDL3.so.0" if _IS_3 else "*/sdl2-classic/libSDL2-2.0.so.0"
_SDL = ctypes.CDLL(str(next(Path("/usr/lib").glob(_FILE))))
# The effects of a DualSense: the flag for the right trigger, and its mode "weapon".
_WEAPON = (b"\x04".ljust(10, b"\0") + b"\x25\x24\x00\x07").ljust(47, b"\0")


def _function(in_2: str, in_3: str, result: Any = ctypes.c_int) -> Any:
    function = getattr(_SDL, f"SDL_{in_3}" if _IS_3 else f"SDL_GameController{in_2}")
    function.restype = result
    return function


def _open_gamepads() -> list[ctypes.c_void_p]:
    if _IS_3:
        count = ctypes.c_int()
        _SDL.SDL_GetGamepads.restype = ctypes.POINTER(ctypes.c_uint32)
        numbers = list(_SDL.SDL_GetGamepads(ctypes.byref(count))[: count.value])
    else:
        numbers = list(range(_SDL.SDL_NumJoysticks()))
    open_gamepad = _function("Open", "OpenGamepad", ctypes.c_void_p)
    return [ctypes.c_void_p(open_gamepad(number)) for number in numbers]


def _state(pad: ctypes.c_void_p) -> dict[str, object]:
    rotation = (ctypes.c_float * 3)()
    # SDL 2 knows of the sensors only after it has read a report.
    _function("SetSensorEnabled", "SetGamepadSensorEnabled")(pad, _GYROSCOPE, 1)
    _function("GetSensorData", "GetGamepadSensorData")(pad, _GYROSCOPE, rotation, 3)
    is_touched = ctypes.c_uint8()
    finger = _function("GetTouchpadFinger", "GetGamepadTouchpadFinger")
    finger(pad, 0, 0, ctypes.byref(is_touched), None, None, None)
    return {
        "attached": _function("GetAttached", "GamepadConnected", ctypes.c_uint8)(pad),
        "turning": int(abs(rotation[0]) > 1),
        "touched": is_touched.value,
        "button": _function("GetButton", "GetGamepadButton", ctypes.c_uint8)(pad, _SOUTH),
    }


def main() -> None:
    """Play until the pod ends."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # the first process ignores it otherwise
    _SDL.SDL_Init(_GAMEPADS)
    pads = _open_gamepads()
    path = _function("Path", "GetGamepadPath", ctypes.c_char_p)
    print("found", *(path(pad).decode() for pad in pads), flush=True)
    (pad,) = pads
    shown: dict[str, object] = {"button": 0}
    has_effects = False
    while True:
        time.sleep(0.05)
        _function("Update", "UpdateGamepads")()
        state = _state(pad)
        if state["touched"] and not has_effects:
            has_effects = True
            _function("SetLED", "SetGamepadLED")(pad, 0, 255, 0)
            if _function("GetProduct", "GetGamepadProduct", ctypes.c_uint16)(pad) == _DUALSENSE:
                _function("SendEffect", "SendGamepadEffect")(pad, _WEAPON, len(_WEAPON))
        if state["button"] != shown["button"]:
            _function("Rumble", "RumbleGamepad")(pad, 0xFFFF if state["button"] else 0, 0, 60_000)
        if state != shown:
            shown = state
            print(*(f"{name}={value}" for name, value in state.items()), flush=True)


if __name__ == "__main__":
    main()
