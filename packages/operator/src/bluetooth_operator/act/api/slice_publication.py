"""Decides when a change of the node's ResourceSlice is published.

Changed taints, such as after a lost or restored connection, are published immediately, because pods
wait for them. So is a new controller that is ready for use, because a user may restart a program
for it as soon as its Peripheral is Ready. Only changes that happen all the time are rate-limited.
Other changes wait until nothing has changed for a while, so that a controller whose properties
arrive one by one does not flood the API server.
"""

from __future__ import annotations

from collections.abc import Sequence

from draplugin import Device

from ..rate_limiter import RateLimiter

QUIET = 1.5  # seconds without a change
LONGEST_DELAY = 10.0


def is_urgent(published: Sequence[Device], desired: Sequence[Device]) -> bool:
    """Return whether a published device has other taints now, or a new device has no taint."""
    before = {device.name: device.taints for device in published}
    return any(
        device.taints != before[device.name] if device.name in before else not device.taints
        for device in desired
    )


class Publication:
    """Debounces changes of the devices in the node's ResourceSlice, and says when to publish them.

    All times are seconds of one monotonic clock.
    """

    def __init__(self) -> None:
        self._published: tuple[Device, ...] | None = None
        self._desired: tuple[Device, ...] = ()
        self._first_change: float | None = None
        self._last_change = 0.0
        self._limiter = RateLimiter()

    def offer(self, devices: Sequence[Device], now: float) -> tuple[Device, ...] | None:
        """Record the desired devices, and return them if the caller has to publish them now.

        Returns None if they are already published, or if their publication is not due yet.
        """
        devices = tuple(devices)
        if devices != self._desired:
            self._desired = devices
            self._last_change = now
        if devices == self._published:
            self._first_change = None
            return None
        if self._first_change is None:
            self._first_change = now
        if now < self.due(now):
            return None
        self._limiter.count(now)
        self._published = devices
        self._first_change = None
        return devices

    def due(self, now: float) -> float:
        """Return when the pending changes have to be published; `now` if there are none."""
        if self._first_change is None:
            return now
        if self._published is not None and is_urgent(self._published, self._desired):
            return self._limiter.next(now)
        return min(self._last_change + QUIET, self._first_change + LONGEST_DELAY)
