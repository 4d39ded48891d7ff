"""Watches DeviceClasses and DeviceTaintRules, but only while a claim of this node takes guests.

Whether a cluster has DeviceTaintRules depends on its version and its feature gates, and can change
while the operator runs. A cluster without that kind has no rules.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress

from draplugin.kube import DEVICECLASSES, Api, ApiError, NotFound, Object, Reflector

from ..kinds.device_policies import DevicePolicies, selectors_of, taint_rule
from ..kinds.resources import DEVICETAINTRULES

_IDENTITY = ("name", "uid", "resourceVersion")
# A Reflector does not announce that its watch has failed or works again, so it is asked this often.
_CHECK_EVERY = 2.0  # seconds
# The seconds after which the API server is asked again whether it has DeviceTaintRules.
_DISCOVER_EVERY = 60.0


class DevicePolicyWatch:
    """Starts and stops the two watches. `changed` is called when `read` has a new result."""

    def __init__(self, api: Api, node: str, changed: Callable[[], None]) -> None:
        self._api = api
        self._node = node
        self._changed = changed
        self._watches: _Watches | None = None
        self._task: asyncio.Task[None] | None = None

    def read(self, *, are_needed: bool) -> DevicePolicies:
        """Return the classes and the rules, and watch them for as long as they `are_needed`."""
        if are_needed and self._task is None:
            self._watches = _Watches(self._api, self._node, self._changed)
            self._task = asyncio.create_task(self._watches.run(), name="watch of device policies")
        elif not are_needed and self._task is not None:
            self._task.cancel()
            self._task = None
            self._watches = None
        return self._watches.policies() if self._watches else DevicePolicies()

    def relist(self) -> None:
        """List both kinds again; until then they do not count as current."""
        if self._watches is not None:
            self._watches.classes.relist()
            self._watches.rules.relist()

    async def stop(self) -> None:
        """End the watches."""
        task = self._task
        self.read(are_needed=False)
        if task is not None:
            await asyncio.gather(task, return_exceptions=True)


class _Watches:
    """The watches of the DeviceClasses and the DeviceTaintRules."""

    def __init__(self, api: Api, node: str, changed: Callable[[], None]) -> None:
        self._api = api
        self._changed = changed
        self._lacks_rules = False
        self.classes = Reflector(
            api, DEVICECLASSES, keep=lambda raw: _entry(raw, selectors_of(raw.get("spec") or {}))
        )
        self.rules = Reflector(
            api, DEVICETAINTRULES, keep=lambda raw: _entry(raw, taint_rule(raw, node))
        )
        for reflector in (self.classes, self.rules):
            reflector.subscribe(lambda _: changed())
            reflector.subscribe_to_lists(changed)

    def policies(self) -> DevicePolicies:
        """Return the content and the state of both watches."""
        watched = [self.classes] if self._lacks_rules else [self.classes, self.rules]
        classes = {name: entry["value"] for name, entry in self.classes.items.items()}
        rules = [] if self._lacks_rules else sorted(self.rules.items.items())
        return DevicePolicies(
            classes=classes if self.classes.synced else None,
            rules=tuple(entry["value"] for _, entry in rules if entry["value"]),
            are_listed=all(watch.synced for watch in watched),
            are_current=all(watch.current and not watch.problem for watch in watched),
            problem=next((watch.problem for watch in watched if watch.problem), ""),
        )

    async def run(self) -> None:
        """Watch until the task is cancelled."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.classes.run())
            tasks.create_task(self._watch_rules())
            while True:
                before = self.policies()
                await asyncio.sleep(_CHECK_EVERY)
                if self.policies() != before:
                    self._changed()

    async def _watch_rules(self) -> None:
        """Watch the rules whenever the cluster has that kind."""
        while True:
            if await self._is_kind_missing():
                self._lacks_rules = True
                self._changed()
                await asyncio.sleep(_DISCOVER_EVERY)
                continue
            self._lacks_rules = False
            self.rules.relist()
            misses = self.rules.restarts.get("notfound")
            async with self.rules:
                while self.rules.restarts.get("notfound") == misses:  # noqa: ASYNC110 - no event
                    await asyncio.sleep(_CHECK_EVERY)

    async def _is_kind_missing(self) -> bool:
        """Return whether the API server has answered that it serves no DeviceTaintRules."""
        with suppress(ApiError):  # the watch reports any other error, and retries
            try:
                await self._api.list(DEVICETAINTRULES)
            except NotFound:
                return True
        return False


def _entry(raw: Object, value: object) -> Object:
    return {"metadata": {name: raw["metadata"][name] for name in _IDENTITY}, "value": value}
