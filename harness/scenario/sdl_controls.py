"""A program for a pod. It prints the name under which SDL 3 reports each control of each player."""

from __future__ import annotations

import ctypes
import struct
from pathlib import Path

_GAMEPADS = 0x2000
_AXIS_MOTION = 0x650
_BUTTON_DOWN = 0x651
# The type, `which`, the button or the axis, and the value of an axis, in SDL_GamepadAxisEvent.
_EVENT = struct.Struct("=I12xIB3xh")
_FAR = 24000


def main() -> None:
    """Print the controls until the pod ends."""
    sdl = ctypes.CDLL(str(next(Path("/usr/lib").glob("*/libSDL3.so.0"))))
    sdl.SDL_GetGamepads.restype = ctypes.POINTER(ctypes.c_uint32)
    sdl.SDL_GetGamepadStringForButton.restype = ctypes.c_char_p
    sdl.SDL_GetGamepadStringForAxis.restype = ctypes.c_char_p
    sdl.SDL_Init(_GAMEPADS)
    count = ctypes.c_int()
    players = sdl.SDL_GetGamepads(ctypes.byref(count))[: count.value]
    for gamepad in players:
        sdl.SDL_OpenGamepad(gamepad)
    print(f"found {len(players)} gamepads", flush=True)
    event = ctypes.create_string_buffer(128)
    while sdl.SDL_WaitEvent(event) & 0xFF:
        kind, gamepad, control, value = _EVENT.unpack_from(event)
        if kind == _BUTTON_DOWN:
            name = sdl.SDL_GetGamepadStringForButton(control).decode()
        elif kind == _AXIS_MOTION and abs(value) > _FAR:
            name = sdl.SDL_GetGamepadStringForAxis(control).decode() + "+-"[value < 0]
        else:
            continue
        print(f"player{players.index(gamepad) + 1} {name}", flush=True)


if __name__ == "__main__":
    main()
