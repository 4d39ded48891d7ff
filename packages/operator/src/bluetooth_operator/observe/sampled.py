"""Limits how often the operator reads the kernel's radios."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from bluezclient import Address


class Sampled:
    """Caches the result of `read`, and calls it again at most once in `seconds`.

    Reading the kernel's radios opens an HCI socket, and each adds a line to a user's btmon trace.
    """

    def __init__(self, read: Callable[[], Mapping[str, Address]], seconds: float) -> None:
        self._read = read
        self._seconds = seconds
        self._value = read()
        self._at = time.monotonic()

    def __call__(self) -> Mapping[str, Address]:
        """Return the cached value, after reading it again if it is too old."""
        if time.monotonic() >= self._at + self._seconds:
            self._value = self._read()
            self._at = time.monotonic()
        return self._value
