"""Delete the pools of an owner that no running process publishes; `_ownership` has the rules."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import random
from collections.abc import Callable
from dataclasses import replace

from draplugin.api._versions import Object
from draplugin.kube import RESOURCESLICES, ApiError
from draplugin.kube._background import BackgroundTask
from draplugin.kube._errors import Conflict, Forbidden, Invalid, NotFound
from draplugin.kube._resources import key_of, uid_of

from . import _ownership as ownership
from ._objects import pool_name_of
from ._scope import Scope

_log = logging.getLogger("draplugin")
# Seconds by which a timer may fire early. A simulated clock would never advance by that remainder.
_TIMER_ERROR = 0.001


class Cleanup(BackgroundTask):
    """Asks about the owner's slices in other pools, and deletes them if nobody answers.

    `is_own` returns whether the pool with this name is published by the caller. Without other
    pools, the task has no timer and sends no request.
    """

    def __init__(self, scope: Scope, is_own: Callable[[str], bool]) -> None:
        self._scope = scope
        self._is_own = is_own
        self._is_enabled = False
        self._sightings: dict[str, ownership.Sighting] = {}
        # The names of the deleted slices. Whoever creates such a slice again still needs it.
        self._deleted: set[str] = set()
        self._spread = random.uniform(1.0, 1.5)  # noqa: S311 - spreading load, not a secret
        self._wake = asyncio.Event()
        scope.watch.subscribe(lambda _: self._wake.set())

    def enable(self) -> None:
        """Allow writes; call this when the caller knows its pools, which it may change later."""
        if not self._is_enabled:
            self._is_enabled = True
            self._wake.set()

    async def run(self) -> None:
        """Clean up until cancelled."""
        await self._scope.watch.wait_synced()
        self._sightings.clear()
        self._observe(at_start=True)
        while True:
            self._wake.clear()
            due, slice_ = min(self._schedule(), key=lambda step: step[0], default=(None, {}))
            if due is not None and due - asyncio.get_running_loop().time() < _TIMER_ERROR:
                await self._act(slice_)
                continue
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout_at(due):
                    await self._wake.wait()

    def _observe(self, *, at_start: bool = False) -> list[Object]:
        """Update the sightings, and return the owner's slices in other pools."""
        now = asyncio.get_running_loop().time()
        others = {
            uid_of(slice_): slice_
            for slice_ in self._scope.watch.items.values()
            if not self._is_own(pool_name_of(slice_))
            and ownership.owner_of(slice_) == self._scope.owner
            and not slice_["metadata"].get("deletionTimestamp")
            and key_of(slice_) not in self._deleted
        }
        self._sightings = {
            uid: ownership.observe(self._sightings.get(uid), slice_, now, at_start=at_start)
            for uid, slice_ in others.items()
        }
        return list(others.values())

    def _schedule(self) -> list[tuple[float, Object]]:
        """Return each slice that has a next step, with the time of that step."""
        steps = []
        for slice_ in self._observe():
            sighting = self._sightings[uid_of(slice_)]
            wait = ownership.wait_before_next_step(slice_, sighting, self._spread)
            if wait is not None and self._is_enabled:
                steps.append((sighting.waiting_since + wait, slice_))
        return steps

    async def _act(self, slice_: Object) -> None:
        sighting = self._sightings[uid_of(slice_)]
        try:
            if ownership.is_unanswered(slice_, sighting):
                await self._delete(slice_, sighting.version)
            elif not await self._ask(slice_):
                sighting = ownership.after_refusal(sighting)
        except (Conflict, NotFound):
            _log.debug("slice %s: changed by another client", key_of(slice_))
        except ApiError as error:
            _log.warning("cannot clean up slice %s: %s; retrying", key_of(slice_), error)
        # The wait starts again even after an error, because the pool's publisher may not have
        # reached the server either.
        now = asyncio.get_running_loop().time()
        self._sightings[uid_of(slice_)] = replace(sighting, waiting_since=now)

    async def _ask(self, slice_: Object) -> bool:
        """Write the question, and return whether the server allowed that."""
        question = ownership.with_question(slice_)
        try:
            await self._scope.api.replace(RESOURCESLICES, question)
        except (Forbidden, Invalid) as error:
            _log.warning("cannot ask whether slice %s is in use: %s", key_of(slice_), error)
            return False
        _log.info("slice %s: asked whether it is in use", key_of(slice_))
        return True

    async def _delete(self, slice_: Object, version: str) -> None:
        name = key_of(slice_)
        # The precondition protects a slice whose answer the watch has not delivered yet.
        if await self._scope.api.delete(
            RESOURCESLICES, name, uid=uid_of(slice_), resource_version=version
        ):
            self._deleted.add(name)
            _log.info("slice %s: deleted, because no running process publishes it", name)
