"""A game with SDL 2 or 3: `sdl.py 2`. A gamepad rumbles while its lowest button is down.

Each press drives the other motor, the strong one first. It prints lines as the pad reader does.
"""

from __future__ import annotations

import ctypes
import itertools
import signal
import sys
import time
from pathlib import Path

_GAMEPADS = 0x2000
_SOUTH = 0
_FULL = 0xFFFF
_MILLISECONDS = 600_000
_VERSION = sys.argv[1]
# Debian's libSDL2 is a layer on SDL 3. The real one is in a folder of its own.
_FILES = {"2": "*/sdl2-classic/libSDL2-2.0.so.0", "3": "*/libSDL3.so.0"}
_NAMES = {
    "2": ("GameControllerOpen", "GameControllerUpdate", "GameControllerGetButton"),
    "3": ("OpenGamepad", "UpdateGamepads", "GetGamepadButton"),
}


def main() -> None:
    """Play until the pod ends."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # the first process ignores it otherwise
    sdl = ctypes.CDLL(str(next(Path("/usr/lib").glob(_FILES[_VERSION]))))
    open_pad, update, button = (getattr(sdl, f"SDL_{name}") for name in _NAMES[_VERSION])
    rumble = sdl.SDL_GameControllerRumble if _VERSION == "2" else sdl.SDL_RumbleGamepad
    open_pad.restype = ctypes.c_void_p
    button.restype = ctypes.c_uint8
    sdl.SDL_Init(_GAMEPADS)
    pads = [ctypes.c_void_p(open_pad(number)) for number in _numbers(sdl)]
    print(f"found {len(pads)} gamepads", flush=True)
    down = [0] * len(pads)
    motors = itertools.cycle([(_FULL, 0), (0, _FULL)])
    while True:
        time.sleep(0.05)
        update()
        for player, pad in enumerate(pads):
            if (now := button(pad, _SOUTH)) != down[player]:
                down[player] = now
                rumble(pad, *(next(motors) if now else (0, 0)), _MILLISECONDS)
                print(f"player{player + 1} BTN_SOUTH {now}", flush=True)


def _numbers(sdl: ctypes.CDLL) -> list[int]:
    if _VERSION == "2":
        return [n for n in range(sdl.SDL_NumJoysticks()) if sdl.SDL_IsGameController(n)]
    count = ctypes.c_int()
    sdl.SDL_GetGamepads.restype = ctypes.POINTER(ctypes.c_uint32)
    return list(sdl.SDL_GetGamepads(ctypes.byref(count))[: count.value])


if __name__ == "__main__":
    main()
