"""Drive the motors of a device, through a second descriptor of its input node.

A grab does not prevent that. No other process gets this descriptor, so the kernel erases the effect
and stops the motors when the relay ends (drivers/input/ff-core.c, input_ff_flush).
"""

from __future__ import annotations

import logging
from math import inf

import evdev
from evdev import ff
from inputid import codes

from .._inputs.discovery import InputNode
from .._inputs.source import check_identity
from .._kernel import ioctls
from .effects import OFF, Strengths

_log = logging.getLogger("uinputrelay")

PACE = 0.02  # s between two writes
# The effect lasts LENGTH seconds and is played again every REPEAT seconds, so that the motors also
# stop if the relay hangs.
LENGTH = 2.0
REPEAT = 1.0
RETRY = 1.0  # s


class Motors:
    """The motors of one input node, which is opened at the first call of ``follow``."""

    def __init__(self, node: InputNode) -> None:
        self.node = node
        self._device: evdev.InputDevice[str] | None = None
        self._effect = ff.Effect(codes.FF_RUMBLE, ff_replay=ff.Replay(int(LENGTH * 1000)))
        self._strengths = OFF
        self._written = self._failed = -inf

    def follow(self, strengths: Strengths, now: float) -> float:
        """Set the motors to these strengths, as often as the rate limit PACE allows.

        Return the time at which the caller has to call again, even if the strengths stay the same.
        All times are in seconds.
        """
        if now < self._failed + RETRY:
            return self._failed + RETRY
        try:
            self._device = device = self._device or self._open()
            if now >= self._due(strengths):
                self._write(device, strengths)
                self._written = now
        # python-evdev raises several classes of errors, and the calling thread has to continue to
        # answer force feedback requests.
        except Exception as error:
            if self._failed == -inf:
                _log.warning("cannot rumble with %s: %s; retrying", self.node.path, error)
            self._failed = now
            self.close()
            return now + RETRY
        return self._due(strengths)

    def _due(self, strengths: Strengths) -> float:
        if strengths != self._strengths:
            return self._written + PACE
        return inf if strengths == OFF else self._written + REPEAT

    def _open(self) -> evdev.InputDevice[str]:
        device: evdev.InputDevice[str] = evdev.InputDevice(self.node.path)
        try:
            check_identity(device.fd, self.node.path, self.node.identity)
            ioctls.set_mask(device.fd, frozenset())
        except BaseException:
            device.close()
            raise
        self._effect.id = -1
        self._strengths = OFF
        return device

    def _write(self, device: evdev.InputDevice[str], strengths: Strengths) -> None:
        """Upload and play a rumble effect with these strengths, or stop it if they are OFF.

        An upload alone would also restart the effect, but only with the kernel's next tick. A stop
        before that tick would leave the motors running (ff-memless.c, ml_ff_playback).
        """
        if strengths != OFF:
            self._effect.u.ff_rumble_effect = ff.Rumble(*strengths)
            self._effect.id = device.upload_effect(self._effect)
        device.write(codes.EV_FF, self._effect.id, int(strengths != OFF))
        self._strengths = strengths

    def close(self) -> None:
        """Stop the motors."""
        device = self._device
        self._device = None
        if device is not None:
            device.close()
