"""Renews the node's Lease, which shows the leader that this operator runs.

A renewal also shows the operator that it can reach the API server. After one has failed, the leader
may have acted for this node, and its watches may be dead without an error.

Only this node writes its Lease. So an older version of it shows that the datastore was restored,
also if the restore has raised the server's own version (etcdutl snapshot restore --bump-revision).
"""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from typing import cast

from bluezclient import Address
from draplugin.kube import (
    LEASES,
    NODES,
    Api,
    ApiError,
    Conflict,
    NotFound,
    Object,
    Unavailable,
    reference,
)

from ... import names
from ...kinds.form import RawObject
from ...kinds.lease import GONE_AFTER, lease_manifest, parse_lease
from ...kinds.metadata import Version, parse_metadata, version_precondition
from .leadership import Leadership

_log = logging.getLogger(__name__)

RENEW_EVERY = 15.0  # seconds
# A server without power does not refuse a request. Together these are the longest time for which
# its return is not noticed.
TIMEOUT = 15.0
RETRY_AFTER = 5.0


class NodeLease:
    """`radios` returns the radios of this node. `changed` is called after each attempt to renew
    that changes something, and `returned` when the objects may be outdated: after the first renewal
    that follows a failed one, or when the Lease is not as it was written. `receipts` are its own.
    `renewed` is told after each read or write of the Lease whether the server has gone back.
    """

    def __init__(
        self,
        api: Api,
        namespace: str,
        node: str,
        radios: Callable[[], Iterable[Address]],
        changed: Callable[[], None],
        returned: Callable[[], None],
        renewed: Callable[[bool], None] = lambda _: None,
    ) -> None:
        self._api = api
        self._namespace = namespace
        self._node = node
        self._radios = radios
        self._changed = changed
        self._returned = returned
        self._owner: Mapping[str, str] | None = None
        self._renewed: frozenset[Address] = frozenset()
        self._due = asyncio.Event()
        self._was_away = False
        self.leadership = Leadership(api, namespace, node, changed)
        self.api_reachable = False
        self._report = renewed
        self._version: Version | None = None
        self._desired: frozenset[str] | None = None
        self.receipts: frozenset[str] = frozenset()

    def set_receipts(self, receipts: frozenset[str] | None) -> None:
        """List these in the Lease at once; None changes nothing."""
        if receipts not in (None, self._desired):
            self._desired = receipts
            if receipts != self.receipts:
                self._due.set()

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
        now = time.time()
        self._renewed = frozenset(self._radios())
        async with asyncio.timeout(TIMEOUT):
            self._owner = self._owner or reference(await self._api.get(NODES, self._node))
            lease = lease_manifest(self._owner, self._renewed, self._namespace, now)
            if self._version is None or not await self._write(lease, self._version):
                await self._write_over_another(lease)
            self._set_reachable(True)
            await self.leadership.step(self._owner, now)

    async def _write(self, lease: Object, over: Version | None) -> bool:
        """Returns whether the Lease had this version."""
        receipts = self.receipts if self._desired is None else self._desired
        listed = {names.RECEIPTS_ANNOTATION: " ".join(sorted(receipts))}
        metadata = lease["metadata"] | version_precondition(over)
        metadata["annotations"] = metadata["annotations"] | listed
        try:
            written = await self._api.apply(LEASES, {**lease, "metadata": metadata})
        except Conflict:
            return False
        self._version = parse_metadata(cast("RawObject", written)).version
        self._report(False)
        if receipts != self.receipts:
            self.receipts = receipts
            self._changed()
        return True

    async def _write_over_another(self, lease: Object) -> None:
        """Keep only the receipts that the server has, until the objects are listed again."""
        try:
            found = parse_lease(
                cast("RawObject", await self._api.get(LEASES, self._node, self._namespace))
            )
        except NotFound:
            found = None
        if self._version is not None:
            last = int(self._version.resource_version)
            self._report(found is not None and int(found.version.resource_version) < last)
            self._returned()
        self.receipts = found.receipts if found else frozenset()
        self._desired = None
        if not await self._write(lease, found.version if found else None):
            raise Conflict(f"another program writes the Lease {self._node}")

    def _failed(self, error: ApiError | TimeoutError) -> float:
        """Returns the seconds until the next attempt."""
        is_away = isinstance(error, Unavailable | TimeoutError)
        _log.log(logging.DEBUG if is_away else logging.WARNING, "leases: %r", error)
        self._owner = None  # the Node may have been replaced
        self.leadership.give_up()
        # A refusal is an answer, and must not stop the operator.
        self._set_reachable(not is_away)
        self._was_away = is_away
        asked = error.retry_after if isinstance(error, ApiError) else None
        return min(max(RETRY_AFTER if is_away else RENEW_EVERY, asked or 0), GONE_AFTER)

    def _set_reachable(self, api_reachable: bool) -> None:
        if api_reachable and self._was_away:
            self._was_away = False
            self._returned()
        if api_reachable != self.api_reachable:
            self.api_reachable = api_reachable
            self._changed()
