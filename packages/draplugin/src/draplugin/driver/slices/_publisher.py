"""Publish the devices of one pool as ResourceSlices and keep the slices up to date.

The kubelet deletes all slices of its node when it starts, and the slices of a driver 30 s after
the driver's plugin has disconnected (kubernetes #132683, #141912; NVIDIA k8s-dra-driver-gpu #330).
The publisher therefore watches its slices and creates missing ones again. It keeps no cache of its
own writes, which could hide a deletion: until the watched copy includes the last write, it reads a
new list before it plans. API errors are retried with back-off, without a limit.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Awaitable, Iterable, Mapping
from dataclasses import dataclass, replace

from draplugin.api._limits import MAX_DEVICES_WITH_TAINTS
from draplugin.api._versions import Object
from draplugin.kube import RESOURCESLICES, Api, ApiError, Backoff, Change
from draplugin.kube._background import BackgroundTask
from draplugin.kube._errors import AlreadyExists, Conflict, Invalid, NotFound, Unavailable
from draplugin.kube._resources import key_of, resource_version_of, uid_of

from .._metrics import Recorder
from .._model import Device
from ._cleanup import Cleanup
from ._objects import Counters, content, own_device, pool_name_of
from ._ownership import is_asked, owner_of, with_answer, with_owner
from ._plan import Plan, Pool, devices_of, dropped_fields, plan, split, without_times
from ._rejections import Rejections
from ._scope import Scope
from ._sharing import checked_counters
from ._validate import Omission, sanitize

_log = logging.getLogger("draplugin")
MAX_PASSES = 10
RECREATE_RESET = 60.0
# Seconds between two corrections of what another client has written. In a rolling update, both
# instances would otherwise overwrite each other without a pause. Go: DefaultSyncDelay.
_CORRECTION_INTERVAL = 30.0


@dataclass(frozen=True, slots=True)
class Publication:
    """The result of the last attempt to publish.

    `omissions` lists the parts of devices that this package found invalid or the API server
    rejected. `dropped_fields` are device fields that the server silently dropped (`taints` if the
    feature gate DRADeviceTaints is off). `complete` is true if the server stores all other parts.
    `problem` is the API error, if the attempt failed. `runtime_problem` says why the node's
    container runtime may ignore the devices of claims.
    """

    devices: int = 0
    slices: int = 0
    generation: int = 0
    complete: bool = False
    omissions: tuple[Omission, ...] = ()
    dropped_fields: frozenset[str] = frozenset()
    problem: str = ""
    runtime_problem: str = ""


class PoolWriter(BackgroundTask):
    """Keeps the slices of one pool in their desired state. The caller runs the scope's watch."""

    def __init__(
        self,
        scope: Scope,
        pool: Pool,
        max_devices: int,
        recorder: Recorder,
        backoff: Backoff | None = None,
    ) -> None:
        self.pool = pool
        self._scope = scope
        self._max_devices = max_devices
        self._api = scope.api
        self._recorder = recorder
        self._backoff = backoff or Backoff()
        self._recreate_backoff = Backoff(minimum=0.1, maximum=10.0)
        self._recreated_at = float("-inf")
        self._desired: tuple[Device, ...] | None = None
        self._counters: Counters = {}
        self._next_correction: asyncio.TimerHandle | None = None
        self._revision = 0
        self._published_revision = 0
        self._progress = asyncio.Condition()
        self._wake = asyncio.Event()
        self._recreate_delay = 0.0
        self._retry_after: float | None = None
        # The resource version of the last write. It is None while the result of that write is
        # unknown, until a new list is read.
        self._written_version: str | None = "0"
        # The names of the slices that this publisher is deleting.
        self._deleting: set[str] = set()
        self._last_writes: dict[str, tuple[object, object]] = {}
        self._dropped_fields: dict[str, frozenset[str]] = {}
        self._rejections = Rejections()
        self.publication = Publication()
        self._reported: frozenset[str] = frozenset()

    def result(self) -> Publication:
        return replace(
            self.publication,
            problem=self.publication.problem or self._scope.watch.problem or "",
            runtime_problem=self._scope.runtime_problems.get(self.pool.node, ""),
        )

    def is_published(self) -> bool:
        return self._revision == self._published_revision

    def is_withdrawn(self) -> bool:
        return self._desired is None

    def set_desired(
        self, pool: Pool, devices: Iterable[Device] | None, counters: Counters | None
    ) -> None:
        desired = None if devices is None else tuple(map(own_device, devices))
        counters = checked_counters(counters or {})
        # Python considers True equal to 1, and Semver("1.0.0") equal to "1.0.0". In the API they
        # are different attributes, so the JSON forms are compared too.
        is_same = devices_of(desired or (), ()) == devices_of(self._desired or (), ())
        is_equal = (pool, desired, counters) == (self.pool, self._desired, self._counters)
        if self._revision and is_equal and is_same:
            return
        self.pool = pool
        self._desired = desired
        self._counters = counters
        self._revision += 1
        self._wake.set()

    async def wait_published(self) -> Publication:
        revision = self._revision
        async with self._progress:
            await self._progress.wait_for(lambda: self._published_revision >= revision)
        return self.publication

    async def run(self) -> None:
        """Publish until cancelled."""
        unsubscribe = self._scope.watch.subscribe(self._on_change)
        try:
            await self._scope.watch.wait_synced()
            self._wake.set()
            while True:
                await self._wake.wait()
                # If another client deletes the slices repeatedly, this limits the writes.
                delay = self._recreate_delay
                self._recreate_delay = 0.0
                await asyncio.sleep(delay)
                self._wake.clear()
                if not await self._attempt():
                    await asyncio.sleep(self._backoff.next(self._retry_after))
                    self._wake.set()
        finally:
            unsubscribe()

    async def _attempt(self) -> bool:
        """Publish once and return whether that succeeded."""
        started = asyncio.get_running_loop().time()
        try:
            async with self._scope.writing:
                await self._answer()
                revision = self._revision
                if not revision:
                    return True
                publication = await self._sync(started)
        except ApiError as error:
            self._failed(error)
            return False
        except Exception as error:
            # A bug in this package must not end the background task; it is logged and retried.
            _log.exception("publishing %s failed", self.pool.slice_name())
            self._failed(error)
            return False
        self._backoff.reset()
        async with self._progress:
            self.publication = publication
            self._published_revision = revision
            self._progress.notify_all()
        self._report(publication)
        return True

    def _failed(self, error: Exception) -> None:
        self._recorder.publish_failed(type(error).__name__)
        self._retry_after = error.retry_after if isinstance(error, ApiError) else None
        if not self.publication.problem:
            _log.warning("cannot publish %s: %s; retrying", self.pool.slice_name(), error)
        self.publication = replace(
            self.publication, problem=str(error) or repr(error), complete=False
        )

    async def _answer(self) -> None:
        """Tell a publisher that has asked about the pool's slices that they are in use."""
        for slice_ in filter(is_asked, self._of_pool(self._scope.watch.items.values())):
            references = self.pool.references(await self._owner())
            await self._replace_metadata(with_answer(slice_, references))

    async def _replace_metadata(self, body: Object) -> None:
        self._written_version = None
        with contextlib.suppress(Conflict, NotFound):
            stored = await self._api.replace(RESOURCESLICES, body)
            self._written_version = resource_version_of(stored)

    async def _sync(self, since: float) -> Publication:
        """Plan and write until the server's slices match the desired devices.

        `since` is the time after which the slices of other owners must have been read.
        """
        for _ in range(MAX_PASSES):
            pool = self.pool
            desired, omissions = self._valid_devices()
            counters = self._counters
            is_published = self.is_published()
            chunks = None if desired is None else split(desired, self._max_devices)
            visible = await self._current()
            current = self._of_pool(visible)
            self._scope.mark_used(current)
            owner = await self._owner() if chunks is not None else None
            if pool != self.pool:
                continue
            writes = plan(
                pool,
                chunks,
                current,
                owner_uid=owner,
                last_writes=dict(self._last_writes),
                counters=counters,
            )
            # An interrupted adoption can leave unlabelled slices even if none has to be created.
            if writes.creates or not self._published_revision:
                visible = [*visible, *await self._scope.unwatched_slices(since)]
            if chunks is not None and await self._adopt(visible):
                since = asyncio.get_running_loop().time()
                continue
            if not writes:
                names = {key_of(slice_) for slice_ in current}
                fields = (
                    dropped for name, dropped in self._dropped_fields.items() if name in names
                )
                return Publication(
                    devices=len(desired or ()),
                    slices=len(current),
                    generation=writes.generation,
                    complete=True,
                    omissions=omissions,
                    dropped_fields=frozenset[str]().union(*fields),
                )
            # A slice that is only missing is created at once.
            is_correction = is_published and bool(writes.deletes or not writes.creates)
            if is_correction and self._next_correction:
                return replace(self.publication, complete=False, problem="")
            await self._write(writes)
            if is_correction and self._written_version is not None:
                later = asyncio.get_running_loop().call_later
                self._next_correction = later(_CORRECTION_INTERVAL, self._allow_correction)
        raise Unavailable(f"{self.pool.slice_name()}: another client keeps changing the slices")

    def _allow_correction(self) -> None:
        self._next_correction = None
        self._wake.set()

    def _of_pool(self, slices: Iterable[Object]) -> list[Object]:
        """Return the slices that belong to this pool and to this owner."""
        own = (self.pool.name, self._scope.owner)
        return [slice_ for slice_ in slices if (pool_name_of(slice_), owner_of(slice_)) == own]

    def _valid_devices(self) -> tuple[tuple[Device, ...] | None, tuple[Omission, ...]]:
        if self._desired is None:
            return None, ()
        devices, omissions = sanitize(self._desired, self.pool.driver, self._counters)
        accepted, rejected = self._rejections.remove(devices)
        return accepted, (*omissions, *rejected)

    async def _write(self, writes: Plan) -> None:
        for slice_ in writes.deletes:
            await self._delete(slice_)
        for body in writes.updates:
            with contextlib.suppress(Conflict, NotFound):
                await self._put(body, self._api.replace(RESOURCESLICES, body))
        for body in writes.creates:
            try:
                await self._put(body, self._api.create(RESOURCESLICES, body))
            except AlreadyExists:
                await self._free_name(key_of(body))

    async def _free_name(self, name: str) -> None:
        """Delete or adopt the slice with a name that the pool needs, or raise Conflict."""
        try:
            slice_ = await self._api.get(RESOURCESLICES, name)
        except NotFound:
            return
        pool = pool_name_of(slice_)
        if pool != self.pool.name and self._scope.may_take_over(slice_):
            with contextlib.suppress(Conflict):
                await self._api.delete(RESOURCESLICES, name, uid=uid_of(slice_))
                _log.info("slice %s: taken over from pool %s", name, pool)
            return
        driver = slice_["spec"].get("driver")
        node = slice_["spec"].get("nodeName") or ""
        if (driver, node) != (self.pool.driver, self.pool.node):
            place = f"on node {node}" if node else "for several nodes"
            raise Conflict(f"slice {name} belongs to driver {driver} {place}")
        if pool != self.pool.name:
            raise Conflict(
                f"slice {name} belongs to pool {pool}; delete the slice if that pool is gone, or"
                " give each pool its own prefix, which is not another one followed by a number"
            )
        await self._adopt([slice_])

    async def _adopt(self, slices: Iterable[Object]) -> bool:
        """Label the pool's slices that lack this owner's label, and return whether any did.

        Raises Conflict if one has the label of another owner: the scheduler cannot use a pool that
        two owners write.
        """
        foreign = [
            slice_
            for slice_ in slices
            if pool_name_of(slice_) == self.pool.name and owner_of(slice_) != self._scope.owner
        ]
        for slice_ in filter(owner_of, foreign):
            raise Conflict(
                f"slice {key_of(slice_)} of pool {self.pool.name} belongs to the owner"
                f" {owner_of(slice_)}; give the pool another name, or delete the slice if that"
                " owner is gone"
            )
        for slice_ in foreign:
            await self._replace_metadata(with_owner(slice_, self._scope.owner))
        return bool(foreign)

    async def _put(self, body: Object, request: Awaitable[Object]) -> None:
        name = key_of(body)
        self._written_version = None
        try:
            stored = await request
        except Invalid as error:
            names = [device["name"] for device in content(body)]
            if not self._rejections.record(error, names):
                raise
            return
        self._written_version = resource_version_of(stored)
        devices = stored["spec"].get("devices") or []
        self._last_writes[name] = (without_times(content(body)), without_times(content(stored)))
        self._dropped_fields[name] = dropped_fields(body, stored)
        generation = stored["spec"]["pool"]["generation"]
        _log.info("slice %s: generation %d, %d devices", name, generation, len(devices))

    async def _delete(self, slice_: Object) -> None:
        name = key_of(slice_)
        self._written_version = None
        self._deleting.add(name)
        self._last_writes.pop(name, None)
        with contextlib.suppress(Conflict):
            if await self._api.delete(RESOURCESLICES, name, uid=uid_of(slice_)):
                _log.info("slice %s: deleted", name)
                return
        self._deleting.discard(name)

    async def _current(self) -> list[Object]:
        """Return the slices of the scope, in a state that includes the last write."""
        slices, self._written_version = await self._scope.slices_since(self._written_version)
        return slices

    async def _owner(self) -> str | None:
        """Return the UID for the owner reference of the slices, or None if they get none."""
        parent = self.pool.parent()
        return await self._scope.uid(*parent) if parent else None

    def _on_change(self, change: Change) -> None:
        if pool_name_of(change.object) != self.pool.name:
            return
        if change.kind == "deleted":
            if change.key not in self._deleting:
                self._deleted_by_others()
            self._deleting.discard(change.key)
        self._wake.set()

    def _deleted_by_others(self) -> None:
        # The object in the owner reference may have been replaced, and the garbage collector
        # deletes every slice that refers to the old one, so the UID is read again.
        if parent := self.pool.parent():
            self._scope.forget_uid(*parent)
        now = asyncio.get_running_loop().time()
        if now - self._recreated_at > RECREATE_RESET:
            self._recreate_backoff.reset()
        self._recreated_at = now
        self._recreate_delay = self._recreate_backoff.next()

    def _report(self, publication: Publication) -> None:
        self._recorder.published(publication.devices, publication.slices)
        self._recorder.omitted(len(publication.omissions) + len(publication.dropped_fields))
        messages = {str(omission) for omission in publication.omissions} | {
            f"the API server drops the field {name} of devices: its feature gate is off"
            for name in publication.dropped_fields
        }
        for text in sorted(messages - self._reported):
            _log.warning("not published: %s", text)
        self._reported = frozenset(messages)


class SlicePublisher(BackgroundTask):
    """Publishes the devices of one driver on one node, as the slices of one pool.

    `pool` is the name of the pool, by default the node's name, and `prefix` is the name of its
    first slice. A driver that never taints a device can raise `max_devices`, the size of a slice,
    to 128. Nothing is published before `set_devices()` or `publish()` is called. `stop()` keeps the
    slices.

    The driver's other slices that are on this node at the start are deleted after about a minute,
    unless a running draplugin process publishes them or they have the label `DRIVER/pool-owner`.
    If their process ends later, the deletion takes up to 11 minutes. A slice that another kind of
    program creates after the start stays.

    For several pools, use `PoolPublisher`. A SlicePublisher for each pool works too, in any order.
    Each then needs a `pool` and a `prefix` that are unique in the cluster.
    """

    def __init__(
        self,
        api: Api,
        driver: str,
        node: str,
        pool: str | None = None,
        prefix: str | None = None,
        *,
        max_devices: int = MAX_DEVICES_WITH_TAINTS,
        recorder: Recorder | None = None,
        backoff: Backoff | None = None,
    ) -> None:
        if not node:
            raise ValueError("node is empty; for a pool of several nodes, use PoolPublisher")
        self.pool = Pool(driver, node, pool or "", prefix or "")
        self._scope = Scope(api, driver, node)
        self._writer = PoolWriter(
            self._scope, self.pool, max_devices, recorder or Recorder(), backoff
        )
        self._cleanup = Cleanup(self._scope, lambda name: name == self.pool.name)

    @property
    def publication(self) -> Publication:
        """The result of the last attempt to publish; `problem` also reports a failing watch."""
        return self._writer.result()

    @property
    def slices(self) -> Mapping[str, Object]:
        """The slices of this driver on this node by name, from the watch."""
        return self._scope.watch.items

    def set_devices(
        self, devices: Iterable[Device] | None, *, counters: Counters | None = None
    ) -> None:
        """Replace the set of devices to publish; None deletes the pool's slices.

        `counters` are the amounts that partitions consume: `{"gpu-0": {"memory": "80Gi"}}`. Raises
        ValueError if they are invalid.
        """
        self._writer.set_desired(self.pool, devices, counters)
        self._cleanup.enable()

    def relist(self) -> None:
        """List the slices again, in case their watch is broken; see `Reflector.relist`."""
        self._scope.watch.relist()

    async def publish(
        self, devices: Iterable[Device] | None, *, counters: Counters | None = None
    ) -> Publication:
        """Set the devices like `set_devices`, and wait until the API server stores them.

        API errors are retried, even after a timeout that the caller sets with `asyncio.timeout`.
        """
        self.set_devices(devices, counters=counters)
        return await self._writer.wait_published()

    async def run(self) -> None:
        """Watch and publish until cancelled."""
        async with self._scope.watch, self._cleanup:
            await self._writer.run()
