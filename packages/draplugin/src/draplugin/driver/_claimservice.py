"""Prepare, update and unprepare claims: everything that changes the CDI file of a claim.

Each step can be repeated, and the process can be killed between any two of them. The CDI file is
written after the driver has prepared the devices; if it is missing, the kubelet either prepares or
unprepares the claim again. The file is hidden from the container runtime before the driver
unprepares the devices, so that no container gets them. Unprepare works without the API server.
The entries that the driver has added to its UndoLog are deleted only after it has undone them.

All of this runs in the claim's queue. A change outside of the queue could write the file of a claim
that was unprepared in the meantime, and the device would then be refused to every other claim.
"""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence, Set
from contextlib import AbstractAsyncContextManager, suppress
from dataclasses import replace
from functools import partial

from draplugin.kube import DEVICECLASSES, RESOURCECLAIMS, Api, ApiError, NotFound, Object

from . import _claims as claims
from . import _conflicts, cdi
from . import _overlap as overlap
from ._claimqueue import ClaimQueue, ShuttingDown
from ._files import in_thread
from ._metrics import Recorder
from ._model import Allocation, Claim, ClaimRef, Handler, Prepared, PreparedClaim, Refused
from ._undo import UndoLog, claims_in_use, delete_entries
from ._wire import PreparedDevice, PrepareResult

_log = logging.getLogger("draplugin")

# The reason of a refusal if the request for the claim or its class to the API server fails.
_UNAVAILABLE = "ApiUnavailable"
_Operation = Callable[[ClaimRef], Awaitable[tuple[PreparedDevice, ...]]]
# After a forced deletion, the kubelet prepares the next pod's claim a few seconds before it
# unprepares the old claim (kubernetes #131513). It would repeat a refused call only after a minute.
_OVERLAP_PATIENCE = 10.0  # seconds
# Another instance of the driver can unprepare the old claim too, which only the files show.
_OVERLAP_INTERVAL = 1.0  # seconds


class _StillInUseError(Exception):
    """Raised instead of a refusal while it is worth waiting for another claim's device."""


class ClaimService:
    """Implements the kubelet's prepare and unprepare calls, and the driver's updates of claims.

    All of this work runs in `queue`. If the queue is stopped, `update` returns False and the other
    methods raise ShuttingDown. `on_refused` is called with each refused claim and the message.
    `on_prepared` is called with each prepared or updated claim and its devices. `lock` prevents
    other instances of the driver from changing claims at the same time. `undo` is the driver's log
    of changes to its hardware.
    """

    def __init__(
        self,
        driver: str,
        handler: Handler,
        api: Api,
        store: cdi.Store,
        *,
        recorder: Recorder,
        on_refused: Callable[[ClaimRef, str], None],
        on_prepared: Callable[[Claim, Sequence[Prepared]], None],
        lock: AbstractAsyncContextManager[None] | None = None,
        undo: UndoLog | None = None,
    ) -> None:
        self._driver = driver
        self._handler = handler
        self._api = api
        self._store = store
        self._undo = undo
        self._recorder = recorder
        self._on_refused = on_refused
        self._on_prepared = on_prepared
        self.queue = ClaimQueue(lock)
        self._preparing: dict[ClaimRef, Sequence[Allocation]] = {}
        self._unprepared = asyncio.Event()

    async def prepare_claims(self, refs: Sequence[ClaimRef]) -> Mapping[str, PrepareResult]:
        """Prepare the claims concurrently and return the result of each by UID.

        A claim whose device is still prepared for another claim waits for up to ten seconds.
        """
        unique = {ref.uid: ref for ref in refs}
        outcomes = await asyncio.gather(*map(self._prepare_when_free, unique.values()))
        results = dict(zip(unique, outcomes, strict=True))
        # One call contains the claims of one pod.
        if sum(len(result.devices) for result in results.values()) > 1:
            await in_thread(self._warn_about_conflicts, results.keys())
        return results

    async def unprepare_claims(self, refs: Sequence[ClaimRef]) -> Mapping[str, PrepareResult]:
        """Unprepare the claims concurrently and return the result of each by UID."""
        return await self._call("unprepare", self._unprepare, refs)

    async def update(self, uid: str, change: Callable[[Prepared], Prepared]) -> bool:
        """Replace each device of a prepared claim with `change(device)`.

        Returns whether the CDI file has changed. The result is False if the claim is unknown or
        being unprepared. It is also False after the queue was stopped, because the next instance of
        the driver may already own the file.
        """

        def rewrite() -> tuple[PreparedClaim | None, tuple[Prepared, ...]]:
            before = self._store.read(uid)
            devices = tuple(map(change, before.devices)) if before else ()
            if before and devices != before.devices:
                self._store.write(before.ref, devices)
            return before, devices

        async def work() -> bool:
            before, devices = await in_thread(rewrite)
            if before is None:
                return False
            # A device's status is not stored in the file, so it can change even if the file does
            # not.
            self._on_prepared(Claim(before.ref.namespace, before.ref.name, uid), devices)
            return devices != before.devices

        try:
            return await self.queue.run(uid, None, work)
        except ShuttingDown:
            return False

    async def unprepare_if(
        self, condition: Callable[[ClaimRef], Awaitable[bool]], ref: ClaimRef
    ) -> bool:
        """Unprepare the claim if `condition(ref)` is true, and return whether it is unprepared.

        The kubelet cannot prepare the claim again between the check and the unprepare step.
        """

        async def work() -> bool:
            if not await condition(ref):
                return False
            return not (await self._run("unprepare", self._unprepare, ref)).error

        return await self.queue.run(ref.uid, None, work)

    async def _prepare_when_free(self, ref: ClaimRef) -> PrepareResult:
        """Prepare one claim. The wait is outside of the queue, so it holds up no other work."""
        loop = asyncio.get_running_loop()
        end = loop.time() + _OVERLAP_PATIENCE
        while True:
            unprepared = self._unprepared
            step = partial(self._prepare, may_wait=loop.time() < end)
            with suppress(_StillInUseError):
                return (await self._call("prepare", step, [ref]))[ref.uid]
            with suppress(TimeoutError):
                async with asyncio.timeout(_OVERLAP_INTERVAL):
                    await unprepared.wait()

    async def _prepare(self, ref: ClaimRef, *, may_wait: bool) -> tuple[PreparedDevice, ...]:
        """Fetch the claim, check it, refuse overlap, hand it to the driver, and record the result.

        The claims that are being prepared count as using their devices.
        """
        claim = await self._fetch(ref)
        claims.check(claim, ref.uid, self._driver)
        claim = await self._with_class_requests(claim)
        await self._refuse_overlap(claim, may_wait=may_wait)
        self._preparing[ref] = claim.allocations
        try:
            devices = complete_devices(claim, await self._handler.prepare(claim))
            _conflicts.refuse_equal_paths(devices)
            await in_thread(self._store.write, ref, devices)
        except Exception:
            await self._roll_back(ref)
            raise
        finally:
            del self._preparing[ref]
        self._on_prepared(claim, devices)
        return tuple(
            PreparedDevice(
                device.requests,
                device.pool,
                device.device,
                self._store.ids(ref.uid, device),
                device.share_id,
            )
            for device in devices
        )

    async def _roll_back(self, ref: ClaimRef) -> None:
        """Unprepare a claim whose `prepare` has failed after it recorded a change of the hardware.

        The kubelet would unprepare the claim only when its pod is deleted. A claim with a CDI file
        stays prepared, because its containers can be running.
        """

        def is_needed() -> bool:
            has_entries = self._undo is not None and bool(self._undo.entries(ref))
            return has_entries and not self._store.devices(ref.uid)

        if await in_thread(is_needed):
            await self._run("unprepare", self._unprepare, ref)

    def _warn_about_conflicts(self, uids: Set[str]) -> None:
        prepared = (claim for claim in self._store.claims() if claim.ref.uid in uids)
        for warning in _conflicts.warnings(prepared):
            _log.warning("%s", warning)

    async def _unprepare(self, ref: ClaimRef) -> tuple[PreparedDevice, ...]:
        """Hide the claim's file, let the driver unprepare its devices, and delete the file."""
        if cdi.is_claim_uid(ref.uid):
            await in_thread(self._store.begin_unprepare, ref.uid)
            await self._handler.unprepare(ref)
            await in_thread(self._delete_files, ref.uid)
            self._unprepared.set()
            self._unprepared = asyncio.Event()
        # A claim whose UID is not valid in a file name was never prepared. An error would keep its
        # pod Terminating.
        return ()

    def _delete_files(self, uid: str) -> None:
        if self._undo is not None:
            delete_entries(self._undo, uid)
        self._store.finish_unprepare(uid)

    async def _call(
        self, operation: str, step: _Operation, refs: Sequence[ClaimRef]
    ) -> Mapping[str, PrepareResult]:
        """Run `step` for all claims concurrently, each in its queue; return the results by UID."""
        works = {ref.uid: partial(self._run, operation, step, ref) for ref in refs}
        results = await asyncio.gather(
            *(self.queue.run(uid, operation, work) for uid, work in works.items())
        )
        return dict(zip(works, results, strict=True))

    async def _run(self, operation: str, step: _Operation, ref: ClaimRef) -> PrepareResult:
        """Run the prepare or unprepare `step` for one claim, and log and count its result.

        Any exception but `_StillInUseError` is not raised, but returned as the error of the result.
        """
        started = time.monotonic()
        about = {"claim": str(ref)}
        try:
            result = PrepareResult(await step(ref))
        except _StillInUseError:
            raise
        except Refused as error:
            result = PrepareResult(error=str(error) or "refused by the driver")
            self._recorder.claim_refused(operation, error.reason)
            if operation == "prepare" and error.reason != _UNAVAILABLE:
                self._on_refused(ref, str(error))
        except Exception as error:
            message = "%s of claim %s (%s) failed"
            _log.exception(message, operation, ref, ref.uid, extra=about)
            result = PrepareResult(error=f"{operation} failed: {type(error).__name__}: {error}")
            self._recorder.claim_refused(operation, type(error).__name__)
        seconds = time.monotonic() - started
        self._recorder.claim(operation, ok=not result.error, seconds=seconds)
        if result.error:
            message = "claim %s (%s): %s refused: %s"
            _log.warning(message, ref, ref.uid, operation, result.error, extra=about)
        else:
            message = "claim %s (%s): %sd in %.1f ms"
            _log.info(message, ref, ref.uid, operation, seconds * 1e3, extra=about)
        return result

    async def _fetch(self, ref: ClaimRef) -> Claim:
        self._store.path(ref.uid)
        obj = await _read(self._api.get(RESOURCECLAIMS, ref.name, ref.namespace), f"claim {ref}")
        if obj is None:
            raise Refused(f"claim {ref} does not exist", "ClaimNotFound")
        return claims.from_object(obj, self._driver)

    async def _with_class_requests(self, claim: Claim) -> Claim:
        """Return the claim with the requests filled in for parameter blocks that come from a class.

        The DeviceClasses are fetched only if the allocation leaves these requests ambiguous.
        """
        classes: dict[str, Object] = {}
        names = claims.ambiguous_classes(claim)
        for name in sorted(names):
            if obj := await _read(self._api.get(DEVICECLASSES, name), f"device class {name}"):
                classes[name] = obj
        return claims.with_class_requests(claim, classes) if names else claim

    async def _refuse_overlap(self, claim: Claim, *, may_wait: bool) -> None:
        # Another claim can be completed while the files are read. It is then missing from both the
        # files read so far and `self._preparing`, but not from this copy.
        preparing = dict(self._preparing)
        prepared = await in_thread(self._prepared_devices, claim)
        try:
            overlap.refuse_overlap(claim, {**prepared, **preparing, **self._preparing})
        except Refused as error:
            if may_wait:
                raise _StillInUseError from error
            raise

    def _prepared_devices(self, claim: Claim) -> dict[ClaimRef, Sequence[overlap.DeviceUse]]:
        # A corrupt file blocks even its own claim, because a running container has the devices that
        # the file had named.
        for uid, path in self._store.corrupt_files().items():
            devices = self._store.foreign_devices(uid)
            if not devices:
                raise Refused(
                    f"{path} is corrupt, so the devices of claim {uid} are unknown; "
                    "delete that claim's pod or remove the file",
                    "CorruptFile",
                )
            if used := devices & {allocation.device for allocation in claim.allocations}:
                raise Refused(
                    f"another driver has prepared device {min(used)} for claim {uid} in {path}; "
                    "delete that claim's pod",
                    "DeviceInUse",
                )
        others = claims_in_use(self._store, self._undo, strict=True)
        return {other.ref: other.devices for other in others}


async def _read(request: Awaitable[Object], text: str) -> Object | None:
    """Return the requested object, or None if it does not exist; `text` names it in an error."""
    try:
        return await request
    except NotFound:
        return None
    except ApiError as error:
        raise Refused(f"cannot read {text}: {error}", _UNAVAILABLE) from error


def complete_devices(claim: Claim, devices: Sequence[Prepared]) -> tuple[Prepared, ...]:
    """Fill in share IDs, admin access and requests of a driver's devices from the allocation.

    Raises Refused unless the driver has prepared exactly the allocated devices.
    """
    complete: list[Prepared] = []
    seen: set[_DeviceKey] = {
        _device_key(device) for device in devices if device.share_id is not None
    }
    for device in devices:
        completed = _complete(claim, device, seen)
        seen.add(_device_key(completed))
        if completed not in complete:
            complete.append(completed)
    for allocation in claim.allocations:
        if _device_key(allocation) not in seen:
            message = f"the driver did not prepare device {allocation.device} of {claim.ref}"
            raise Refused(message, "DriverError")
    return tuple(complete)


_DeviceKey = tuple[str, str, str | None]


def _device_key(device: Allocation | Prepared) -> _DeviceKey:
    return device.pool, device.device, device.share_id


def _complete(claim: Claim, device: Prepared, seen: Set[_DeviceKey]) -> Prepared:
    allocations = _allocations_of(claim, device)
    if not allocations:
        message = f"the driver prepared {device.device}, which is not allocated to {claim.ref}"
        raise Refused(message, "DriverError")
    # A driver that returns one device for each allocation does not have to set share IDs.
    unseen = [allocation for allocation in allocations if _device_key(allocation) not in seen]
    share_id = (unseen or allocations)[0].share_id
    allocations = [allocation for allocation in allocations if allocation.share_id == share_id]
    is_admin = all(allocation.admin_access for allocation in allocations)
    completed = replace(device, share_id=share_id, admin_access=is_admin)
    return with_requests(
        completed, device.requests or [allocation.request for allocation in allocations]
    )


def with_requests(device: Prepared, requests: Sequence[str]) -> Prepared:
    """Return the device with these requests, without subrequest names and duplicates."""
    bases = dict.fromkeys(name.partition("/")[0] for name in requests)
    return replace(device, requests=tuple(bases))


def _allocations_of(claim: Claim, device: Prepared) -> list[Allocation]:
    return [
        allocation
        for allocation in claim.allocations
        if (allocation.pool, allocation.device) == (device.pool, device.device)
        and device.share_id in (None, allocation.share_id)
    ]
