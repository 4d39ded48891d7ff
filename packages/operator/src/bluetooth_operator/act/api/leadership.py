"""Elects the leader, which alone reads the Leases of all nodes.

A Lease that stays the same for GONE_AFTER seconds is no longer renewed. Its time is not compared
with a clock, because those of nodes differ, and a Raspberry Pi has no real-time clock.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import cast

from bluezclient import Address
from draplugin.kube import LEASES, Api, Conflict, NotFound

from ... import names
from ...kinds.form import RawObject
from ...kinds.lease import GONE_AFTER, OperatorLease, leader_manifest, parse_lease

# Seconds from a renewal until the leader stops, well before another one takes over.
LEAD_FOR = 45.0


class Leadership:
    """This operator's part in the election. Calls `changed` when `operators` has changed."""

    def __init__(self, api: Api, namespace: str, node: str, changed: Callable[[], None]) -> None:
        self._api = api
        self._namespace = namespace
        self._node = node
        self._changed = changed
        self._watched: tuple[OperatorLease, float] | None = None
        self._may_skip = False
        self._held: tuple[float, float] | None = None  # since and until
        self._read_first: dict[tuple[str, str], float] = {}
        self._operators: Mapping[str, frozenset[Address]] | None = None
        self._listing = asyncio.Lock()
        self._lists_begun = 0
        self._last_list = 0

    @property
    def operators(self) -> Mapping[str, frozenset[Address]] | None:
        """The nodes with a running operator, and the radios of each; None unless this one leads."""
        return self._operators if self._held and _now() < self._held[1] else None

    async def step(self, owner: Mapping[str, str], time_of_day: float) -> None:
        """Renew the leader's Lease, or take it if it is free. Raises ApiError."""
        if self._may_skip:
            self._may_skip = False
            return
        began = _now()
        lease = await self._read()
        if lease is not None and lease.holder != self._node and not self._has_expired(lease):
            self._resign()
            return
        version = lease.version if lease else None
        manifest = leader_manifest(owner, self._namespace, time_of_day, version)
        try:
            await self._api.apply(LEASES, manifest)
        except Conflict:
            self._resign()
            return
        if lease is None or lease.holder != self._node or not self._held:
            self._held = began, began
        if lease is not None and lease.holder != self._node:
            # The last leader wrote the same time into its own Lease, which thus has expired too.
            self._read_first = {(lease.holder, lease.renewed): began - GONE_AFTER}
        self._held = self._held[0], began + LEAD_FOR
        await self._list()

    def give_up(self) -> None:
        """Forget all times after a failure: the other operators may not have got through either."""
        self._watched = None
        self._resign()

    async def is_abandoned(self, node: str, radio: Address) -> bool:
        """Whether a node has no operator, by a list that begins after this call.

        A node that joins or returns renews its Lease before it writes anything else. If the radio
        has no `node`, this says whether no node has it.
        """
        await self._list()
        operators = self.operators
        if operators is None:
            return False
        return node not in operators if node else all(radio not in r for r in operators.values())

    async def _read(self) -> OperatorLease | None:
        try:
            raw = await self._api.get(LEASES, names.LEADER_LEASE, self._namespace)
        except NotFound:
            return None
        return parse_lease(cast("RawObject", raw))

    def _has_expired(self, lease: OperatorLease) -> bool:
        if self._watched is None or self._watched[0] != lease:
            self._watched = lease, _now()
            # This read is a third of an idle node's traffic, and the leader was alive just now.
            self._may_skip = True
        return _now() - self._watched[1] >= GONE_AFTER

    def _resign(self) -> None:
        self._held = None
        self._read_first = {}
        self._set(None)

    async def _list(self) -> None:
        """Calls that wait at the same time share one list."""
        asked = self._lists_begun
        async with self._listing:
            if self._last_list <= asked and self._held:
                self._lists_begun += 1
                label = "=".join(names.OPERATOR_LABEL)
                found = await self._api.list(LEASES, self._namespace, label_selector=label)
                self._last_list = self._lists_begun
                self._update([parse_lease(cast("RawObject", raw)) for raw in found])

    def _update(self, leases: list[OperatorLease]) -> None:
        now = _now()
        known = self._read_first
        by_renewal = {(e.name, e.renewed): e for e in leases if e.name != names.LEADER_LEASE}
        self._read_first = {renewal: known.get(renewal, now) for renewal in by_renewal}
        live = [by_renewal[r] for r, since in self._read_first.items() if now - since < GONE_AFTER]
        # An operator of 0.1.0 leads until it has read the leader's Lease; see names.LEADER_LEASE.
        is_new = self._held is None or now - self._held[0] < GONE_AFTER
        has_to_wait = is_new and not all(lease.elects for lease in live)
        self._set(None if has_to_wait else {lease.name: lease.radios for lease in live})

    def _set(self, operators: Mapping[str, frozenset[Address]] | None) -> None:
        if operators != self._operators:
            self._operators = operators
            self._changed()


def _now() -> float:
    return asyncio.get_running_loop().time()
