"""Renews the node's Lease, which shows the leader that this operator runs.

A renewal also shows the operator that it can reach the API server. After one has failed, the leader
may have acted for this node, and its watches may be dead without an error.
"""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress

from bluezclient import Address
from draplugin.kube import LEASES, NODES, Api, ApiError, Unavailable, reference

from ..kinds.lease import GONE_AFTER, lease_manifest
from .leadership import Leadership

_log = logging.getLogger(__name__)

RENEW_EVERY = 15.0  # seconds
# A server without power does not refuse a request. Together these are the longest time for which
# its return is not noticed.
TIMEOUT, RETRY_AFTER = 15.0, 5.0


class Presence:
    """`radios` returns the radios of this node. `changed` is called after each attempt to renew
    that changes something, and `returned` after the first renewal that follows a failed one.
    """

    def __init__(
        self,
        api: Api,
        namespace: str,
        node: str,
        radios: Callable[[], Iterable[Address]],
        changed: Callable[[], None],
        returned: Callable[[], None],
    ) -> None:
        self._api, self._namespace, self._node = api, namespace, node
        self._radios, self._changed, self._returned = radios, changed, returned
        self._owner: Mapping[str, str] | None = None
        self._renewed: frozenset[Address] = frozenset()
        self._due = asyncio.Event()
        self._was_away = False
        self.leadership = Leadership(api, namespace, node, changed)
        self.is_connected = False

    def follow(self, *_: object) -> None:
        """Renew the Lease immediately if the radios have changed; a subscriber of bluetoothd."""
        if frozenset(self._radios()) != self._renewed:
            self._due.set()

    async def run(self) -> None:
        """Renew until cancelled."""
        while True:
            self._due.clear()
            try:
                await self._renew()
            except (ApiError, TimeoutError) as error:
                await asyncio.sleep(self._failed(error))
                continue
            with suppress(TimeoutError):
                async with asyncio.timeout(RENEW_EVERY):
                    await self._due.wait()

    async def _renew(self) -> None:
        now, self._renewed = time.time(), frozenset(self._radios())
        async with asyncio.timeout(TIMEOUT):
            self._owner = self._owner or reference(await self._api.get(NODES, self._node))
            lease = lease_manifest(self._owner, self._renewed, self._namespace, now)
            await self._api.apply(LEASES, lease)
            self._set_connected(True)
            await self.leadership.step(self._owner, now)

    def _failed(self, error: ApiError | TimeoutError) -> float:
        """Returns the seconds until the next attempt."""
        is_away = isinstance(error, Unavailable | TimeoutError)
        _log.log(logging.DEBUG if is_away else logging.WARNING, "leases: %r", error)
        self._owner = None  # the Node may have been replaced
        self.leadership.give_up()
        # A refusal is an answer, and must not stop the operator.
        self._set_connected(not is_away)
        self._was_away = is_away
        asked = error.retry_after if isinstance(error, ApiError) else None
        return min(max(RETRY_AFTER if is_away else RENEW_EVERY, asked or 0), GONE_AFTER)

    def _set_connected(self, is_connected: bool) -> None:
        if is_connected and self._was_away:
            self._was_away = False
            self._returned()
        if is_connected != self.is_connected:
            self.is_connected = is_connected
            self._changed()
