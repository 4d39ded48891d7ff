"""Caches the objects that the page shows, and notices when the cluster or the operator is down."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress

from draplugin.kube import SECRETS, Api, ApiError, Object, Reflector, Resource
from kubectl_bluetooth.model.kinds import login_secret
from kubectl_bluetooth.model.names import GROUP

from .settings import Settings

ADAPTERS = Resource(GROUP, "v1alpha1", "adapters", "Adapter", namespaced=False)
PERIPHERALS = Resource(GROUP, "v1alpha1", "peripherals", "Peripheral", namespaced=False)
REQUESTS = Resource(GROUP, "v1alpha1", "pairingrequests", "PairingRequest", namespaced=True)
#: The label on the PairingRequests that the page has created. Its value identifies the login.
OWN = f"{GROUP}/web"
# The seconds between two health checks of the API server. They are needed because a watch stays
# silent for minutes if the server has lost power.
_HEALTH_CHECK_INTERVAL = 3.0
# The seconds within which a running operator is expected to observe a change.
_OPERATOR_ANSWERS_IN = 5.0


class Cluster:
    """The page's watch caches of the Adapters, Peripherals, PairingRequests and login Secrets.

    It also tracks whether the API server and the operator answer. `clock` returns the seconds since
    the epoch.
    """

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
            api, SECRETS, settings.namespace, field_selector=f"type={login_secret.TYPE}"
        )
        self._copies = (self.adapters, self.peripherals, self.requests, self.logins)
        #: The running watches of the `Listing`s, which come and go with the programs.
        self.further_watches: set[Reflector] = set()
        #: A number that grows with each change of what a page shows, and the time of that change.
        self.version = 0
        self.changed_at = clock()
        #: A handler holds this lock from reading the cached PairingRequests until the cache
        #: contains the write that it has based on them.
        self.requests_lock = asyncio.Lock()
        self._changed = asyncio.Event()
        self._is_silent = False
        self._seen_at: dict[tuple[str, int], float] = {}

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Run the watches and the health check of the API server within the context."""
        async with AsyncExitStack() as stack:
            stack.push_async_callback(self._stop_further_watches)
            for copy in self._copies:
                copy.subscribe(lambda _: self.notify())
                copy.subscribe_to_lists(self.notify)
                await stack.enter_async_context(copy)
            asking = asyncio.create_task(self._check_health())
            stack.callback(asking.cancel)
            yield

    @property
    def answers(self) -> bool:
        """Whether the API server answers and all watch caches are up to date."""
        return not self._is_silent and all(
            copy.current and not copy.problem for copy in self._copies
        )

    def is_waiting_for_operator(self) -> bool:
        """Return whether the operator has left a change unobserved for more than five seconds.

        The changes of PairingRequests and Peripherals on the page's radios count. The time starts
        at the first call that notices the change.
        """
        radios = [(request, request["spec"]["adapter"]) for request in self.requests.items.values()]
        radios += [
            (peripheral, peripheral.get("status", {}).get("adapter", ""))
            for peripheral in self.peripherals.items.values()
        ]
        unseen = [
            (item["metadata"]["uid"], item["metadata"]["generation"])
            for item, radio in radios
            if self.settings.has_radio(radio) and not _is_seen(item)
        ]
        self._seen_at = {key: self._seen_at.get(key, self.clock()) for key in unseen}
        return any(self.clock() - since > _OPERATOR_ANSWERS_IN for since in self._seen_at.values())

    async def changed(self, timeout: float) -> None:
        """Wait until any cached object changes, or until `timeout` seconds have passed."""
        with suppress(TimeoutError):
            async with asyncio.timeout(timeout):
                await self._changed.wait()

    async def until(self, is_reached: Callable[[], object], seconds: float = 2) -> None:
        """Wait until `is_reached()` is true, but at most `seconds`. A timeout raises nothing.

        The condition is checked after each change of the caches. Handlers wait like this so that
        the next page shows the effect of their write.
        """
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                while not is_reached():
                    await self._changed.wait()

    async def shown(self, copy: Reflector, written: Object) -> None:
        """Wait at most two seconds until the watch cache `copy` contains the write of an object."""
        await self.until(lambda: copy.includes(written["metadata"]["resourceVersion"]))

    def notify(self) -> None:
        """Wake every task that waits for a change of the caches."""
        self.version += 1
        self.changed_at = self.clock()
        self._changed.set()
        self._changed = asyncio.Event()

    async def _stop_further_watches(self) -> None:
        while self.further_watches:
            await self.further_watches.pop().stop()

    async def _check_health(self) -> None:
        """Poll the API server forever, and list all objects again after each outage."""
        while True:
            await asyncio.sleep(_HEALTH_CHECK_INTERVAL)
            try:
                async with asyncio.timeout(_HEALTH_CHECK_INTERVAL):
                    await self.api.server_version()
            except (ApiError, TimeoutError):
                self._is_silent = True
                continue
            if self._is_silent:
                for copy in (*self._copies, *self.further_watches):
                    copy.relist()
            self._is_silent = False


def _is_seen(item: Object) -> bool:
    """Return whether an object's `status.observedGeneration` is current, or the object has ended.

    In both cases the operator has no change of the spec left to process. Only a PairingRequest
    ends, which `status.finishedAt` shows.
    """
    status = item.get("status", {})
    has_ended = "finishedAt" in status
    return has_ended or status.get("observedGeneration", 0) >= item["metadata"]["generation"]
