"""Forward the driver's reports on device health to the kubelet.

A new stream of the kubelet starts with the latest reports that are still valid. The kubelet sets a
device to Unknown if it receives no report for 30 s (the default timeout), so a driver should report
every ten seconds. Reports are not repeated: if the monitor hangs, devices must become Unknown.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Sequence
from typing import Protocol, runtime_checkable

from draplugin.kube import Backoff
from draplugin.kube._background import BackgroundTask

from ._wire import DeviceHealth

_log = logging.getLogger("draplugin")


@runtime_checkable
class HealthHandler(Protocol):
    """The optional interface of a handler that reports the health of its devices.

    The plugin offers the health service to the kubelet only if its handler implements `health`.
    """

    def health(self) -> AsyncIterator[Sequence[DeviceHealth]]:
        """Yield the health of some or all devices, on each change and every ten seconds."""
        ...


class HealthFeed(BackgroundTask):
    """Forwards the driver's health reports to all streams that the kubelet has opened.

    If `handler` is None, the streams stay open but receive no reports.
    """

    def __init__(self, handler: HealthHandler | None) -> None:
        self._handler = handler
        self._latest: dict[tuple[str, str], tuple[float, DeviceHealth]] = {}
        self._streams: set[asyncio.Queue[Sequence[DeviceHealth] | None]] = set()
        self._stopped = False

    def start(self) -> None:
        """Start reading the driver's reports."""
        self._stopped = False
        if self._handler is not None:
            super().start()

    async def stop(self) -> None:
        """End all streams; the gRPC server would otherwise wait for them until its timeout."""
        self._stopped = True
        for stream in self._streams:
            stream.put_nowait(None)
        await super().stop()

    async def stream(self) -> AsyncIterator[Sequence[DeviceHealth]]:
        """Yield health reports for one stream of the kubelet until the feed is stopped.

        A stream is served even for drivers that do not report health: kubelets of 1.34 to 1.36 open
        a stream even if the plugin does not offer the service, and try again every five seconds.
        """
        queue: asyncio.Queue[Sequence[DeviceHealth] | None] = asyncio.Queue()
        if self._stopped:
            return
        self._streams.add(queue)
        try:
            now = asyncio.get_running_loop().time()
            valid = [
                health
                for received, health in self._latest.values()
                if now - received < health.timeout
            ]
            if valid:
                yield valid
            while (report := await queue.get()) is not None:
                yield report
        finally:
            self._streams.discard(queue)

    async def run(self) -> None:
        """Forward the reports of the handler's `health()`, and restart it if it ends or fails."""
        handler = self._handler
        backoff = Backoff()
        assert handler is not None
        while True:
            try:
                async for report in handler.health():
                    backoff.reset()
                    self._send(report)
                _log.warning("the health monitor ended; restarting it")
            except Exception:
                _log.exception("the health monitor failed; restarting it")
            await asyncio.sleep(backoff.next())

    def _send(self, report: Sequence[DeviceHealth]) -> None:
        now = asyncio.get_running_loop().time()
        for health in report:
            self._latest[health.pool, health.device] = (now, health)
        for stream in self._streams:
            stream.put_nowait(tuple(report))
