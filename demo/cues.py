"""The steps that the host asks the guest to take, because only the guest can reach the controller."""

from __future__ import annotations

from enum import Enum

# The guest prints this after each step. It is one byte, so it arrives in one piece.
DONE = b"\x1e"


class Cue(Enum):
    """A step, with the byte that the host writes to the standard input of `demo.guest`."""

    WAIT_FOR_RADIO = b"\x01"
    ENTER_PAIRING_MODE = b"\x02"
    WAIT_FOR_DEVICE = b"\x03"
    WAIT_FOR_GAME = b"\x05"
    PRESS = b"\x06"
    SLEEP = b"\x07"
    WAKE = b"\x08"
    SHOW_OBJECTS = b"\x0e"
    # From then on, the guest takes its input as the keys of `demo.keys`.
    END_STORY = b"\x0f"
