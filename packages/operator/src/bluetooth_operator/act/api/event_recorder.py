"""Creates Kubernetes events about objects, at a limited rate.

Anyone in range can make a radio report new devices all the time. Each reason has its own rate
limit, so that these events do not displace more important events.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping

from draplugin import ClaimRef
from draplugin.kube import RESOURCECLAIMS, Api, Resource

from ...plan.events import Event
from ..rate_limiter import RateLimiter

# The rate that client-go allows for one object (tools/record/events_cache.go). Here it applies to
# each reason of an object.
INTERVAL = 300.0  # seconds
MAX_KNOWN = 1024


def regarding(resource: Resource, name: str, namespace: str, uid: str) -> Mapping[str, str]:
    """Return the reference with which a Kubernetes event names the object that it is about."""
    place = {"namespace": namespace} if namespace else {}
    return {
        "apiVersion": resource.api_version,
        "kind": resource.kind,
        "name": name,
        "uid": uid,
        **place,
    }


class EventRecorder:
    """Creates Kubernetes events, with a rate limit for each combination of object and reason.

    Equal events are counted in one Event object; see `draplugin.kube.Api.event`.
    """

    def __init__(self, api: Api) -> None:
        self._api = api
        self._limiters: dict[tuple[str, str], RateLimiter] = {}

    async def record(self, about: Mapping[str, str], events: Iterable[Event]) -> None:
        """Create events about one object, and drop each event that exceeds the rate limit.

        Errors are logged and not raised.
        """
        for event in events:
            if self._may_record(about["uid"], event.reason):
                kind = "Warning" if event.warning else "Normal"
                await self._api.event(about, reason=event.reason, note=event.note, type=kind)

    async def warn(self, claim: ClaimRef, reason: str, note: str) -> None:
        """Create an event of type Warning about a ResourceClaim, subject to the rate limit."""
        about = regarding(RESOURCECLAIMS, claim.name, claim.namespace, claim.uid)
        await self.record(about, [Event(reason, note, warning=True)])

    def _may_record(self, uid: str, reason: str) -> bool:
        now = asyncio.get_running_loop().time()
        limiter = self._limiters.setdefault((uid, reason), RateLimiter(INTERVAL))
        if len(self._limiters) > MAX_KNOWN:
            self._limiters.pop(next(iter(self._limiters)))
        if limiter.next(now) > now:
            return False
        limiter.count(now)
        return True
