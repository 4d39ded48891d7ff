"""Renews this node's Lease, and notices from that when the cached objects cannot be trusted.

The operator renews the Lease every 15 seconds. That shows the leader that this operator runs, and
publishes the node's radios and receipts. A receipt is a hash of a key that the node has seen in a
Secret (see `kinds.ledger.receipt`). Each renewal also runs one round of the leader election, and
checks two things for the operator itself.

The first is whether the API server is reachable. While it is not, the leader may act for this node,
and this operator's watches may die without an error. So all objects are listed again when a renewal
succeeds after an outage.

The second is whether the datastore was restored from a snapshot. For example, the operator last
wrote the Lease with resource version 900. The next renewal requires that version and fails with a
conflict, and the Lease turns out to have version 700. Only this node writes its Lease, so the
datastore must have gone back to an earlier state. This works even if the restore has raised the
server's own version (etcdutl snapshot restore --bump-revision). The operator then keeps only the
receipts in the restored Lease, because its other receipts are for keys that the datastore may no
longer contain.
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
from ...kinds.json_conversion import RawObject
from ...kinds.lease import GONE_AFTER, lease_manifest, parse_lease
from ...kinds.metadata import Version, parse_metadata, version_precondition
from .leadership import Leadership

_log = logging.getLogger(__name__)

RENEW_EVERY = 15.0  # seconds
# A server without power does not refuse a request, so a renewal needs a timeout. The sum of these
# two times, in seconds, is the longest time for which the server's return goes unnoticed.
TIMEOUT = 15.0
RETRY_AFTER = 5.0


class NodeLease:
    """Keeps this node's Lease renewed, and detects outages and restores of the API server.

    The Lease lists the node's radios, which `radios` returns, and its receipts, which are hashes of
    the keys that the node has seen in Secrets. The attribute `receipts` contains the receipts that
    the Lease on the server is known to list. Each renewal also runs one round of the leader
    election. There are three callbacks:

    * `changed` is called when `receipts`, `api_reachable`, `is_renewed` or the result of the
      election changes.
    * `returned` is called when the cached objects may be outdated: when the API server answers
      again after an outage, or when the Lease is not as this operator last wrote it.
    * `renewed` is called with False after each successful write of the Lease. After a write that
      conflicted, it is called with whether the datastore has gone back to an earlier state.
    """

    def __init__(
        self,
        api: Api,
        namespace: str,
        node: str,
        radios: Callable[[], Iterable[Address]],
        changed: Callable[[], None],
        returned: Callable[[], None],
        renewed: Callable[[bool], None],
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
        # Whether the last renewal succeeded. Unlike `api_reachable`, this is false after a refusal.
        self.is_renewed = False
        self._report = renewed
        self._version: Version | None = None
        self._desired: frozenset[str] | None = None
        self.receipts: frozenset[str] = frozenset()

    def set_receipts(self, receipts: frozenset[str] | None) -> None:
        """Set the receipts (hashes of keys) that the Lease should list. None changes nothing.

        If they differ from the listed receipts, the Lease is renewed immediately.
        """
        if receipts not in (None, self._desired):
            self._desired = receipts
            if receipts != self.receipts:
                self._due.set()

    def follow(self, *_: object) -> None:
        """Renew the Lease immediately if the node's radios have changed since the last renewal.

        This is a callback for changes of bluetoothd's state, and ignores its arguments.
        """
        if frozenset(self._radios()) != self._renewed:
            self._due.set()

    async def run(self) -> None:
        """Renew the node's Lease periodically, with retries, until the task is cancelled."""
        while True:
            self._due.clear()
            try:
                await self._renew()
            except (ApiError, TimeoutError) as error:
                self._set_renewed(False)
                await asyncio.sleep(self._failed(error))
                continue
            self._set_renewed(True)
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
        """Write the node's Lease, provided that it still has the version `over`.

        The desired hashes of keys (receipts) are added as an annotation. If `over` is None, the
        Lease is created. Returns True if the write succeeded, and False after a conflict.
        """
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
        """Read the Lease from the server and write over it, at the start or after a conflict.

        A resource version below the last written version is reported as a restore of the datastore.
        Only the key hashes (receipts) in the server's Lease are kept, until a plan sets new
        receipts from freshly listed objects. Raises Conflict if this write conflicts too.
        """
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
        """Handle a failed renewal of the Lease, and return the seconds until the next attempt.

        The operator stops being the leader, and records whether the API server is reachable.
        """
        is_away = isinstance(error, Unavailable | TimeoutError)
        _log.log(logging.DEBUG if is_away else logging.WARNING, "leases: %r", error)
        self._owner = None  # the Node may have been replaced
        self.leadership.give_up()
        # A server that refuses the request is still reachable. That must not stop the operator.
        self._set_reachable(not is_away)
        self._was_away = is_away
        retry_after = error.retry_after if isinstance(error, ApiError) else None
        return min(max(RETRY_AFTER if is_away else RENEW_EVERY, retry_after or 0), GONE_AFTER)

    def _set_renewed(self, is_renewed: bool) -> None:
        if is_renewed != self.is_renewed:
            self.is_renewed = is_renewed
            self._changed()

    def _set_reachable(self, api_reachable: bool) -> None:
        if api_reachable and self._was_away:
            self._was_away = False
            self._returned()
        if api_reachable != self.api_reachable:
            self.api_reachable = api_reachable
            self._changed()
