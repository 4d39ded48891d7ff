"""Tells running pods with an event why they get no input from a device."""

from __future__ import annotations

import asyncio

from draplugin.kube import PODS, Api

from ...plan.claims.readers import PodWarning
from .event_recorder import regarding
from .node_events import REPEAT

REASON = "InputWithheld"
RETRY_AFTER = 30.0  # seconds


class PodEvents:
    """Creates an event for each warning, and repeats it as long as the warning applies."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._reporting: dict[PodWarning, asyncio.Task[None]] = {}

    def set_warnings(self, warnings: frozenset[PodWarning] | None) -> None:
        """Set the warnings that apply now. None leaves them as they are."""
        if warnings is None:
            return
        for warning in self._reporting.keys() - warnings:
            self._reporting.pop(warning).cancel()
        for warning in warnings - self._reporting.keys():
            task = asyncio.create_task(self._report(warning), name=f"event of {warning.pod}")
            self._reporting[warning] = task

    async def _report(self, warning: PodWarning) -> None:
        namespace, _, name = warning.pod.partition("/")
        pod = regarding(PODS, name, namespace, warning.uid)
        while True:
            is_accepted = await self._api.event(pod, reason=REASON, note=warning.note)
            await asyncio.sleep(REPEAT if is_accepted else RETRY_AFTER)
