"""Reports the problem of a node in the log and as an event, for users who find no Adapter."""

from __future__ import annotations

import asyncio
import logging

from draplugin.kube import NODES, Api

from ...kinds.reasons import Reason

_log = logging.getLogger(__name__)

# Seconds. A radio needs some time after a start of the node, until it has loaded its firmware.
REPORT_AFTER = 30.0
# The API server deletes events after an hour.
REPEAT = 1800.0


class NodeEvents:
    """Reports a problem that lasts: once in the log, and repeatedly as an event of the Node."""

    def __init__(self, api: Api, node: str) -> None:
        # The kubelet uses the name as the UID too, and `kubectl describe node` finds these events.
        self._regarding = {"kind": NODES.kind, "apiVersion": "v1", "name": node, "uid": node}
        self._api = api
        self._problem: tuple[Reason, str] | None = None
        self._reporting: asyncio.Task[None] | None = None

    def set_problem(self, problem: tuple[Reason, str] | None) -> None:
        """Report this problem if it lasts. One with the same reason counts as the same."""
        before = self._problem
        self._problem = problem
        if (before and before[0]) == (problem and problem[0]):
            return
        self.stop()
        if problem is not None:
            self._reporting = asyncio.create_task(self._report(), name="event of the node")

    def stop(self) -> None:
        """Stop reporting."""
        if self._reporting is not None:
            self._reporting.cancel()
            self._reporting = None

    async def _report(self) -> None:
        await asyncio.sleep(REPORT_AFTER)
        assert self._problem is not None
        _log.warning(self._problem[1])
        while True:
            reason, message = self._problem
            await self._api.event(self._regarding, reason=reason, note=message, action="Start")
            await asyncio.sleep(REPEAT)
