"""Read and answer what programs ask of a mirror's force feedback (drivers/input/misc/uinput.c).

A program that uploads or erases an effect waits for the answer, for 30 s at most. Meanwhile it
holds the mutex of the evdev node, so there is one request at a time, and it has the number 0.
"""

from __future__ import annotations

import ctypes
import fcntl
import os
from collections.abc import Callable
from contextlib import suppress

from evdev import ff
from inputid import codes

from .._kernel import ioctls
from .effects import FULL, Effect

EV_UINPUT = 0x0101  # announces a request
_RING = 16  # events, UINPUT_BUFFER_SIZE

_BEGIN_UPLOAD, _END_UPLOAD = ioctls.request_pair(200, ctypes.sizeof(ff.UInputUpload))
_BEGIN_ERASE, _END_ERASE = ioctls.request_pair(202, ctypes.sizeof(ff.UInputErase))


def read_events(owner: int) -> list[tuple[int, int, int]]:
    """Return the queued events of a uinput device. Raises OSError if it was destroyed."""
    try:
        return ioctls.decode(os.read(owner, _RING * ioctls.EVENT_SIZE))
    except BlockingIOError:
        return []


def answer(owner: int, store: Callable[[int, Effect | None], None]) -> None:
    """Answer a program's pending request to upload or erase an effect with success, if one waits.

    Before the answer, ``store`` is called with the effect's number and the effect, or with None
    instead of the effect if it is erased.
    """
    upload = ff.UInputUpload()
    erase = ff.UInputErase()
    if _succeeds(owner, _BEGIN_UPLOAD, upload):
        store(upload.effect.id, effect_of(upload.effect))
        _succeeds(owner, _END_UPLOAD, upload)
    elif _succeeds(owner, _BEGIN_ERASE, erase):
        store(erase.effect_id, None)
        _succeeds(owner, _END_ERASE, erase)


def _succeeds(owner: int, request: int, argument: ctypes.Structure) -> bool:
    with suppress(OSError):  # EINVAL: no such request waits
        fcntl.ioctl(owner, request, argument)
        return True
    return False


def effect_of(raw: ff.Effect) -> Effect:
    """Convert the kernel's struct ff_effect to an ``Effect``.

    As in ff-memless.c, a periodic effect drives both motors, whatever its waveform.
    """
    times = raw.ff_replay.delay, raw.ff_replay.length
    if raw.type == codes.FF_RUMBLE:
        rumble = raw.u.ff_rumble_effect
        return Effect(rumble.strong_magnitude, rumble.weak_magnitude, *times)
    wave = raw.u.ff_periodic_effect
    shape = wave.envelope
    peak, attack, fade = (
        min(2 * abs(level), FULL)
        for level in (wave.magnitude, shape.attack_level, shape.fade_level)
    )
    return Effect(peak, peak, *times, shape.attack_length, attack, shape.fade_length, fade)
