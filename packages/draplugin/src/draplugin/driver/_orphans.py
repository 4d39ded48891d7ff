"""Unprepare claims that are prepared on this node but no longer exist in the API.

The kubelet does not unprepare a claim if its state in /var/lib/kubelet is lost, or if the claim is
force-deleted while the kubelet is down (NVIDIA k8s-dra-driver-gpu #840, #1278). A claim is orphaned
if the API server answers that it does not exist, has another UID, or has no allocation. Two checks,
one minute apart, must agree, because the containers of a force-deleted pod run for their grace
period. A last check follows in the claim's queue, as the kubelet may have prepared it again.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable

from draplugin.kube import RESOURCECLAIMS, Api, ApiError, NotFound
from draplugin.kube._resources import uid_of

from ._model import ClaimRef

_log = logging.getLogger("draplugin")
CONFIRM_INTERVAL = 60.0
CHECK_INTERVAL = 600.0


class OrphanCollector:
    """Unprepares orphaned claims, which are prepared on this node but gone from the API.

    The collector checks all prepared claims at start and every ten minutes. If it finds orphaned
    claims, it checks again after one minute. `prepared` returns the claims on this node. `busy`
    returns whether the claim with this UID is being prepared or unprepared. `unprepare` unprepares
    a claim if the function that it is given returns true, and returns whether it has done so.
    """

    def __init__(
        self,
        api: Api,
        *,
        prepared: Callable[[], Iterable[ClaimRef]],
        busy: Callable[[str], bool],
        unprepare: Callable[[Callable[[ClaimRef], Awaitable[bool]], ClaimRef], Awaitable[bool]],
    ) -> None:
        self._api = api
        self._prepared = prepared
        self._busy = busy
        self._unprepare = unprepare
        self._suspects: frozenset[ClaimRef] = frozenset()

    async def run(self) -> None:
        """Check for orphaned claims until cancelled; errors are logged and do not end the loop."""
        while True:
            try:
                await self.collect()
            except Exception:
                _log.exception("cannot check for orphaned claims")
            await asyncio.sleep(CONFIRM_INTERVAL if self._suspects else CHECK_INTERVAL)

    async def collect(self) -> list[ClaimRef]:
        """Check once for orphaned claims, and return the claims that were unprepared.

        A claim is unprepared only if the previous check found it orphaned too.
        """
        refs = await asyncio.to_thread(lambda: list(self._prepared()))
        orphans = {ref for ref in refs if not self._busy(ref.uid) and await self._is_orphan(ref)}
        unprepared = [
            ref
            for ref in sorted(orphans & self._suspects, key=str)
            if await self._unprepare(self._is_orphan, ref)
        ]
        for ref in unprepared:
            _log.info("claim %s (%s) no longer exists: unprepared", ref, ref.uid)
        self._suspects = frozenset(orphans.difference(unprepared))
        return unprepared

    async def _is_orphan(self, ref: ClaimRef) -> bool:
        if not ref.name:
            return False
        try:
            obj = await self._api.get(RESOURCECLAIMS, ref.name, ref.namespace)
        except NotFound as error:
            # A 404 without this reason comes from a proxy, or means that the API is not served.
            return error.reason == "NotFound"
        except ApiError:
            return False
        return uid_of(obj) != ref.uid or not (obj.get("status") or {}).get("allocation")
