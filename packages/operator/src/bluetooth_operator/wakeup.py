"""Wakes the loop when something has changed that no watch reports."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence

from draplugin import (
    ClaimRef,
    Prepared,
    PreparedClaim,
    Recorder,
)
from draplugin.driver.cdi import Store

from . import names
from .config import Config


class Wakeup:
    """Wakes the loop; callable from any thread, and also before the loop exists."""

    def __init__(self) -> None:
        self._event_loop = asyncio.get_running_loop()
        self.wake: Callable[[], None] = lambda: None

    def __call__(self, *_: object) -> None:
        """Wake the loop; the arguments of a subscriber's callback are ignored."""
        self._event_loop.call_soon_threadsafe(lambda: self.wake())


class ObservedStore(Store):
    """The CDI files of prepared claims; calls `changed` when a claim is prepared or released."""

    def __init__(self, config: Config, changed: Callable[[], None]) -> None:
        super().__init__(config.cdi, names.CDI_KIND)
        self._changed = changed

    def write(self, claim: ClaimRef, devices: Sequence[Prepared]) -> PreparedClaim:
        """Write the claim's file."""
        prepared = super().write(claim, devices)
        self._changed()
        return prepared

    def finish_unprepare(self, uid: str) -> None:
        """Remove the claim's file."""
        super().finish_unprepare(uid)
        self._changed()


class PluginRecorder(Recorder):
    """Calls `changed` when the kubelet has registered the plugin or refused to.

    Passes everything that the plugin reports on to `recorder`.
    """

    def __init__(self, recorder: Recorder, changed: Callable[[], None]) -> None:
        self._recorder = recorder
        self._changed = changed

    def claim(self, operation: str, *, ok: bool, seconds: float) -> None:
        """Record a call of the kubelet."""
        self._recorder.claim(operation, ok=ok, seconds=seconds)

    def claim_refused(self, operation: str, reason: str) -> None:
        """Record why a call of the kubelet failed."""
        self._recorder.claim_refused(operation, reason)

    def registered(self, registered: bool) -> None:
        """Report the change."""
        self._recorder.registered(registered)
        self._changed()


class SliceRecorder(Recorder):
    """Calls `changed` when the API server has the slices, and so the times of their taints."""

    def __init__(self, recorder: Recorder, changed: Callable[[], None]) -> None:
        self._recorder = recorder
        self._changed = changed

    def published(self, devices: int, slices: int) -> None:
        """Report the change."""
        self._recorder.published(devices, slices)
        self._changed()

    def omitted(self, count: int) -> None:
        """Record what was not published."""
        self._recorder.omitted(count)

    def publish_failed(self, reason: str) -> None:
        """Record an error."""
        self._recorder.publish_failed(reason)
