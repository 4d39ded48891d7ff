"""Store the force feedback effects of a mirror, and compute the motor strengths from them.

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

from .._limits import EFFECTS

FULL = 0xFFFF
Strengths = tuple[int, int]  # of the strong and the weak motor, up to FULL
OFF: Strengths = (0, 0)

_GAIN = struct.Struct("<H")
_SLOT = struct.Struct("<?8H")
SIZE = _GAIN.size + EFFECTS * _SLOT.size


class Effect(NamedTuple):
    """One force feedback effect that a program has uploaded.

    Strengths and levels range up to FULL, and times are in milliseconds. An effect with the
    ``length`` 0 has no end.
    """

    strong: int = 0
    weak: int = 0
    delay: int = 0
    length: int = 0
    attack_length: int = 0
    attack_level: int = 0
    fade_length: int = 0
    fade_level: int = 0


class Play(NamedTuple):
    """A running playback of an effect.

    It started at ``since``, in seconds, and plays the effect ``times`` times. The effect's delay
    precedes each repetition.
    """

    since: float
    times: int


@dataclass
class Effects:
    """The uploaded effects of one mirror and their playbacks, both by effect number.

    The argument ``now`` of the methods is the current time in seconds.
    """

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
        """Apply an EV_FF event, which sets the gain, or starts or stops an effect.

        uinput passes on any code and value that a program has written, so both can be invalid.
        """
        if code == codes.FF_GAIN and 0 <= value <= FULL:
            self.gain = value
        elif code in self.uploaded and value > 0:
            self.plays[code] = Play(now, value)
        else:
            self.plays.pop(code, None)

    def strengths(self, now: float) -> tuple[Strengths, float]:
        """Return the strengths of both motors, and the seconds until they next change."""
        parts = [_part(self.uploaded[number], play, now) for number, play in self.plays.items()]
        strong, weak = (sum(part[motor] for part, _ in parts) for motor in (0, 1))
        lasts = min((milliseconds for _, milliseconds in parts), default=inf) / 1000
        return (min(strong * self.gain // FULL, FULL), min(weak * self.gain // FULL, FULL)), lasts

    def to_bytes(self) -> bytes:
        """Serialise the gain and the uploaded effects for a later relay.

        The kernel cannot be asked for an effect again. Playbacks are left out, because the event
        that stops a playback can be lost while no relay reads the mirror.
        """
        slots = (
            (number in self.uploaded, *self.uploaded.get(number, Effect()))
            for number in range(EFFECTS)
        )
        return _GAIN.pack(self.gain) + b"".join(_SLOT.pack(*slot) for slot in slots)

    @classmethod
    def from_bytes(cls, data: bytes) -> Effects:
        """Parse the result of ``to_bytes``. For data of another size, return an empty table."""
        if len(data) != SIZE:
            return cls()
        slots = enumerate(_SLOT.iter_unpack(data[_GAIN.size :]))
        uploaded = {number: Effect(*values) for number, (is_used, *values) in slots if is_used}
        return cls(uploaded, *_GAIN.unpack_from(data))


def _times_left(effect: Effect, play: Play, now: float) -> int:
    """Return how many repetitions of a playback have not ended yet."""
    ended = (now - play.since) * 1000 // (effect.delay + effect.length) if effect.length else 0
    return max(play.times - int(ended), 0)


def _part(effect: Effect, play: Play, now: float) -> tuple[Strengths, float]:
    """Return the motor strengths of one playback, and the milliseconds until they next change."""
    if not _times_left(effect, play, now):
        return OFF, inf
    length = effect.length or inf
    elapsed = (now - play.since) * 1000 % (effect.delay + length) - effect.delay
    if elapsed < 0:
        return OFF, -elapsed
    if elapsed < effect.attack_length:
        return _between(effect.attack_level, effect, elapsed / effect.attack_length), 0
    if length - elapsed < effect.fade_length:
        return _between(effect.fade_level, effect, (length - elapsed) / effect.fade_length), 0
    return (effect.strong, effect.weak), length - elapsed - effect.fade_length


def _between(level: int, effect: Effect, share: float) -> Strengths:
    """Interpolate both motor strengths between ``level`` (share 0) and the effect's (share 1)."""
    strong, weak = (round(level + (peak - level) * share) for peak in (effect.strong, effect.weak))
    return strong, weak
