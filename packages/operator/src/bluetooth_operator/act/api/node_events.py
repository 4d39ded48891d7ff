"""Reports why a node has no usable radio, in the log and as an event about the Node.

A user finds the event even if no Adapter exists.
"""

from __future__ import annotations

import asyncio
import logging

from draplugin.kube import NODES, Api

from ...kinds.reasons import Reason

_log = logging.getLogger(__name__)

# Seconds for which a problem must last before it is reported. After the node has started, a radio
# needs some time to load its firmware.
REPORT_AFTER = 30.0
# Seconds between repetitions of the event. The API server deletes events after an hour.
REPEAT = 1800.0


class NodeEvents:
    """Reports a lasting problem of this node: once in the log, and repeatedly as a Node event."""

    def __init__(self, api: Api, node: str) -> None:
        # The kubelet also uses the node's name as the UID, and `kubectl describe node` finds events
        # with that UID.
        self._regarding = {"kind": NODES.kind, "apiVersion": "v1", "name": node, "uid": node}
        self._api = api
        self._problem: tuple[Reason, str] | None = None
        self._reporting: asyncio.Task[None] | None = None

    def set_problem(self, problem: tuple[Reason, str] | None) -> None:
        """Set the node's present problem, which is reported if it lasts. None ends the reports.

        A problem with the same reason as before only updates the message, and does not restart the
        delay.
        """
        before = self._problem
        self._problem = problem
        if (before and before[0]) == (problem and problem[0]):
            return
        self.stop()
        if problem is not None:
            self._reporting = asyncio.create_task(self._report(), name="event of the node")

    def stop(self) -> None:
        """Cancel the task that reports the node's problem."""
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
