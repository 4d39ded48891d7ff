"""A live copy of the objects that the page shows, and whether cluster and operator answer."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress

from draplugin.kube import SECRETS, Api, ApiError, Object, Reflector, Resource
from kubectl_bluetooth.shared import logins
from kubectl_bluetooth.shared.objects import GROUP

from .settings import Settings

ADAPTERS = Resource(GROUP, "v1alpha1", "adapters", "Adapter", namespaced=False)
PERIPHERALS = Resource(GROUP, "v1alpha1", "peripherals", "Peripheral", namespaced=False)
REQUESTS = Resource(GROUP, "v1alpha1", "pairingrequests", "PairingRequest", namespaced=True)
#: The label of the requests that the page has created. Its value says for which login.
OWN = f"{GROUP}/web"
# Seconds. A watch stays silent for minutes if the server has lost power, so the page asks.
_ASK_EVERY = 3.0
_OPERATOR_ANSWERS_IN = 5.0


class Cluster:
    """`clock` gives the seconds since the epoch."""

    def __init__(
        self, api: Api, settings: Settings, clock: Callable[[], float] = time.time
    ) -> None:
        self.api = api
        self.settings = settings
        self.clock = clock
        self.adapters = Reflector(api, ADAPTERS)
        self.peripherals = Reflector(api, PERIPHERALS)
        self.requests = Reflector(api, REQUESTS, settings.household, OWN)
        self.logins = Reflector(
            api, SECRETS, settings.namespace, field_selector=f"type={logins.TYPE}"
        )
        self._copies = (self.adapters, self.peripherals, self.requests, self.logins)
        #: Held from a look at the requests until the copy has what was written because of it.
        self.deciding = asyncio.Lock()
        self._changed = asyncio.Event()
        self._is_silent = False
        self._seen_at: dict[tuple[str, int], float] = {}

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Keep the copies up to date."""
        async with AsyncExitStack() as stack:
            for copy in self._copies:
                copy.subscribe(lambda _: self._notify())
                copy.subscribe_to_lists(self._notify)
                await stack.enter_async_context(copy)
            asking = asyncio.create_task(self._ask())
            stack.callback(asking.cancel)
            yield

    @property
    def answers(self) -> bool:
        """Whether the copies are what the cluster has now."""
        return not self._is_silent and all(it.current and not it.problem for it in self._copies)

    def is_waiting_for_operator(self) -> bool:
        """Whether the operator has not seen a change for some seconds."""
        radios = [(it, it["spec"]["adapter"]) for it in self.requests.items.values()]
        radios += [
            (it, it.get("status", {}).get("adapter", "")) for it in self.peripherals.items.values()
        ]
        unseen = [
            (item["metadata"]["uid"], item["metadata"]["generation"])
            for item, radio in radios
            if self.settings.has_radio(radio) and not _is_seen(item)
        ]
        self._seen_at = {key: self._seen_at.get(key, self.clock()) for key in unseen}
        return any(self.clock() - at > _OPERATOR_ANSWERS_IN for at in self._seen_at.values())

    async def changed(self, timeout: float) -> None:
        """Return after the next change, or after the timeout."""
        with suppress(TimeoutError):
            await asyncio.wait_for(self._changed.wait(), timeout)

    async def until(self, is_reached: Callable[[], object]) -> None:
        """Give the copies two seconds, so that the next page shows what a write has done."""
        with suppress(TimeoutError):
            async with asyncio.timeout(2):
                while not is_reached():
                    await self._changed.wait()

    async def shown(self, copy: Reflector, written: Object) -> None:
        """Wait until a copy has an object that was written."""
        await self.until(lambda: copy.includes(written["metadata"]["resourceVersion"]))

    def _notify(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    async def _ask(self) -> None:
        while True:
            await asyncio.sleep(_ASK_EVERY)
            try:
                await asyncio.wait_for(self.api.server_version(), _ASK_EVERY)
            except (ApiError, TimeoutError):
                self._is_silent = True
                continue
            for copy in self._copies if self._is_silent else ():
                copy.relist()
            self._is_silent = False


def _is_seen(item: Object) -> bool:
    status = item.get("status", {})
    has_ended = "finishedAt" in status
    return has_ended or status.get("observedGeneration", 0) >= item["metadata"]["generation"]
