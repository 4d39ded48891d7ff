"""Follows the version of the API server, because an upgrade does not restart the operator."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable

from draplugin.kube import Api, ApiError, Forbidden, NotFound

# Seconds between two requests, and before the next attempt while the server has never answered.
_INTERVAL = 60.0
_RETRY = 1.0
# A server that is starting can fail a few requests. A proxy that hides /version fails them all.
_MOST_ERRORS = 10
_log = logging.getLogger(__name__)


class ServerVersion:
    """Polls the version of Kubernetes, and calls `changed` after its first and each new answer."""

    def __init__(self, api: Api, changed: Callable[[], None]) -> None:
        self._api = api
        self._changed = changed
        # Such as (1, 38). None if it is unknown.
        self.value: tuple[int, int] | None = None
        # Whether the server has answered, even if only with a refusal.
        self.has_answered = False

    async def run(self) -> None:
        """Poll until the task is cancelled."""
        errors = 0
        while True:
            before = self.value, self.has_answered
            try:
                self.value = await self._api.server_version()
                self.has_answered = True
            except ApiError as error:
                if error.status:  # the status is 0 if no server has answered
                    errors += 1
                is_final = isinstance(error, Forbidden | NotFound) or errors >= _MOST_ERRORS
                if is_final and not self.has_answered:
                    _log.warning("the version of Kubernetes cannot be read: %s", error)
                    self.has_answered = True
            if before != (self.value, self.has_answered):
                self._changed()
            await asyncio.sleep(_INTERVAL if self.has_answered else _RETRY)
