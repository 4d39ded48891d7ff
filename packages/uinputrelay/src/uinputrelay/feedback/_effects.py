"""The effects that programs have uploaded to a mirror, and the strengths of the motors that follow.

A gamepad knows only the strengths of its two motors. The kernel computes them from effects
(drivers/input/ff-memless.c), and sends a report for each change: 1,000 a second for an effect of
1 ms that is repeated. Xbox controllers crash above about 100 (xpadneo, issues 616 and 630). So the
relay computes the strengths itself, by the same rules, and no effect of a program reaches the
device.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from inputid import codes

from ..limits import EFFECTS

FULL = 0xFFFF
Strengths = tuple[int, int]  # of the strong and the weak motor, up to FULL
OFF: Strengths = (0, 0)

_GAIN = struct.Struct("<H")
_SLOT = struct.Struct("<?8H")
SIZE = _GAIN.size + EFFECTS * _SLOT.size


class Effect(NamedTuple):
    """Strengths up to FULL, and times in ms. With the ``length`` 0 it has no end."""

    strong: int = 0
    weak: int = 0
    delay: int = 0
    length: int = 0
    attack_length: int = 0
    attack_level: int = 0
    fade_length: int = 0
    fade_level: int = 0


class Play(NamedTuple):
    """An effect is played so many ``times`` ``since`` this instant (s), each after its delay."""

    since: float
    times: int


@dataclass
class Effects:
    """The uploaded effects and those that are played, by their numbers. ``now`` is in seconds."""

    uploaded: dict[int, Effect] = field(default_factory=dict)
    gain: int = FULL
    plays: dict[int, Play] = field(default_factory=dict)

    def upload(self, number: int, effect: Effect, now: float) -> None:
        """Add or update an effect. If it is being played, its present repetition starts again."""
        play = self.plays.pop(number, None)
        if play is not None and (left := _times_left(self.uploaded[number], play, now)):
            self.plays[number] = Play(now, left)
        self.uploaded[number] = effect

    def erase(self, number: int) -> None:
        """Stop and forget an effect."""
        self.plays.pop(number, None)
        self.uploaded.pop(number, None)

    def handle(self, code: int, value: int, now: float) -> None:
        """Handle an EV_FF event. uinput passes on any code and value that a program has written."""
        if code == codes.FF_GAIN and 0 <= value <= FULL:
            self.gain = value
        elif code in self.uploaded and value > 0:
            self.plays[code] = Play(now, value)
        else:
            self.plays.pop(code, None)

    def strengths(self, now: float) -> tuple[Strengths, float]:
        """Return the strengths of the motors, and for how many seconds they stay so."""
        parts = [_part(self.uploaded[number], play, now) for number, play in self.plays.items()]
        strong, weak = (sum(part[motor] for part, _ in parts) for motor in (0, 1))
        lasts = min((milliseconds for _, milliseconds in parts), default=inf) / 1000
        return (min(strong * self.gain // FULL, FULL), min(weak * self.gain // FULL, FULL)), lasts

    def to_bytes(self) -> bytes:
        """Return what a later relay needs: the kernel cannot be asked for an effect again.

        The plays are left out, because a stop can be lost while no relay reads the mirror.
        """
        slots = ((n in self.uploaded, *self.uploaded.get(n, Effect())) for n in range(EFFECTS))
        return _GAIN.pack(self.gain) + b"".join(_SLOT.pack(*slot) for slot in slots)

    @classmethod
    def from_bytes(cls, data: bytes) -> Effects:
        """Read the result of ``to_bytes``. Data of another size has no effects."""
        if len(data) != SIZE:
            return cls()
        slots = enumerate(_SLOT.iter_unpack(data[_GAIN.size :]))
        uploaded = {number: Effect(*values) for number, (is_used, *values) in slots if is_used}
        return cls(uploaded, *_GAIN.unpack_from(data))


def _times_left(effect: Effect, play: Play, now: float) -> int:
    """Return how many repetitions have not ended."""
    ended = (now - play.since) * 1000 // (effect.delay + effect.length) if effect.length else 0
    return max(play.times - int(ended), 0)


def _part(effect: Effect, play: Play, now: float) -> tuple[Strengths, float]:
    """Return what one effect adds to the strengths, and for how many ms that stays so."""
    if not _times_left(effect, play, now):
        return OFF, inf
    length = effect.length or inf
    at = (now - play.since) * 1000 % (effect.delay + length) - effect.delay
    if at < 0:
        return OFF, -at
    if at < effect.attack_length:
        return _between(effect.attack_level, effect, at / effect.attack_length), 0
    if length - at < effect.fade_length:
        return _between(effect.fade_level, effect, (length - at) / effect.fade_length), 0
    return (effect.strong, effect.weak), length - at - effect.fade_length


def _between(level: int, effect: Effect, share: float) -> Strengths:
    """Return the strengths that are this share of the way from a level to those of the effect."""
    strong, weak = (round(level + (peak - level) * share) for peak in (effect.strong, effect.weak))
    return strong, weak
