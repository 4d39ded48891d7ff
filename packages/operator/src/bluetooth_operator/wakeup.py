"""Triggers the operator's reconcile loop after a change that no Kubernetes watch reports.

Such changes are a prepared or unprepared claim, the registration with the kubelet, and the
publication of the ResourceSlices.
"""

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
    """A callable that requests a pass of the operator's loop, from any thread.

    It can be passed to components before the loop exists. Calls have no effect until `wake` is set.
    """

    def __init__(self) -> None:
        self._event_loop = asyncio.get_running_loop()
        self.wake: Callable[[], None] = lambda: None

    def __call__(self, *_: object) -> None:
        """Request a pass of the loop. Arguments are ignored, so that this fits any callback."""
        self._event_loop.call_soon_threadsafe(lambda: self.wake())


class ObservedStore(Store):
    """A store of CDI files that calls `changed` whenever a claim is prepared or unprepared."""

    def __init__(self, config: Config, changed: Callable[[], None]) -> None:
        super().__init__(config.cdi, names.CDI_KIND)
        self._changed = changed

    def write(self, claim: ClaimRef, devices: Sequence[Prepared]) -> PreparedClaim:
        """Write the CDI file of a claim, and then call `changed`."""
        prepared = super().write(claim, devices)
        self._changed()
        return prepared

    def finish_unprepare(self, uid: str) -> None:
        """Delete the CDI file of the claim with this UID, and then call `changed`."""
        super().finish_unprepare(uid)
        self._changed()


class PluginRecorder(Recorder):
    """A metrics recorder that calls `changed` when the kubelet registers or refuses the plugin.

    It passes all measurements of the kubelet plugin on to `recorder`.
    """

    def __init__(self, recorder: Recorder, changed: Callable[[], None]) -> None:
        self._recorder = recorder
        self._changed = changed

    def claim(self, operation: str, *, ok: bool, seconds: float) -> None:
        """Record the result and the duration of a call to prepare or unprepare a claim."""
        self._recorder.claim(operation, ok=ok, seconds=seconds)

    def claim_refused(self, operation: str, reason: str) -> None:
        """Record why a call to prepare or unprepare a claim failed."""
        self._recorder.claim_refused(operation, reason)

    def registered(self, registered: bool) -> None:
        """Record whether the plugin is registered with the kubelet, and call `changed`."""
        self._recorder.registered(registered)
        self._changed()


class SliceRecorder(Recorder):
    """A metrics recorder that calls `changed` after the ResourceSlices were published.

    The API server has then given each taint its time, which plans depend on. All measurements of
    the publisher are passed on to `recorder`.
    """

    def __init__(self, recorder: Recorder, changed: Callable[[], None]) -> None:
        self._recorder = recorder
        self._changed = changed

    def published(self, devices: int, slices: int) -> None:
        """Record how many devices and ResourceSlices were published, and call `changed`."""
        self._recorder.published(devices, slices)
        self._changed()

    def omitted(self, count: int) -> None:
        """Record how many devices, attributes, capacities and taints were not published."""
        self._recorder.omitted(count)

    def publish_failed(self, reason: str) -> None:
        """Record a failed attempt to publish the ResourceSlices."""
        self._recorder.publish_failed(reason)
