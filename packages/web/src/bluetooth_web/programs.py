"""Derives the programs from what the page has read, and changes their workloads.

A program is a workload that `kubectl bluetooth use` has given controllers to. The page may list the
ResourceClaimTemplates of all programs. It can read, restart, stop or start a workload only if `use`
has granted it that right.
"""

from __future__ import annotations

import asyncio
import logging
import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import cached_property

from aiohttp import web
from draplugin.kube import ApiError, Object
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.diagnosis.checks import Stage, diagnose
from kubectl_bluetooth.model.forecast.forecast import Forecast, forecast, refusals
from kubectl_bluetooth.model.forecast.gains import losses
from kubectl_bluetooth.model.forecast.guests import guests_of, joined
from kubectl_bluetooth.model.forecast.matching import wants
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.model.kinds.slices import as_attribute
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.programs import program as shared
from kubectl_bluetooth.model.state import what_if
from kubectl_bluetooth.model.state.cluster import ClusterState
from kubectl_bluetooth.model.state.cluster import Controller as Device
from kubectl_bluetooth.model.workloads import Workload

from .cluster import Cluster
from .facts import KINDS, Facts, Reader
from .states import Attempt, State, Status, status
from .views import Controller

_RESTARTED = "kubectl.kubernetes.io/restartedAt"  # what `kubectl rollout restart` sets
_READ_EVERY = 2.0  # seconds
_DOUBLE_TAP = 10.0  # seconds
_SET_UP = (
    "{name} cannot use its controllers because of the way it is set up. Ask the administrator."
)
_NOT_FOUND = "{name} will not find it at its next start. It asks for {selection}."
# The notice that the page shows for the first failing step of a diagnosis. The text of the
# diagnosis itself is written for administrators.
_NOTICES = {
    Stage.REQUEST: _SET_UP,
    Stage.MATCH: "{name} cannot get a controller. It asks for {selection}.",
    Stage.CONTAINER: _SET_UP,
    Stage.DEVICE_FILES: _SET_UP,
    Stage.NEXT_START: "If {name} closes now, it cannot start again.",
}
# What a program needs now, besides a controller that works. These checks make no forecast.
_TO_RUN = (Stage.REQUEST, Stage.CONTAINER, Stage.DEVICE_FILES)
_log = logging.getLogger(__name__)


@dataclass(frozen=True, eq=False)
class Program:
    """A workload that `kubectl bluetooth use` has given controllers to, as the web page sees it.

    A Program is replaced whenever a fact or its status changes, so it computes each answer once.
    """

    # The part of the cluster's objects that the page may read.
    objects: ClusterState
    # The workload with its ResourceClaimTemplates.
    known: shared.Program
    # Whether `objects` includes the ResourceSlices. Otherwise only names can be compared.
    can_forecast: bool
    # The words "restart" and "play", if `use` has granted the page these rights for the workload.
    rights: Collection[str] = ()
    status: Status = field(default_factory=Status)
    _forecasts: dict[str, Forecast] = field(default_factory=dict, init=False, repr=False)

    @property
    def workload(self) -> Workload:
        """The namespace, kind and name of the workload."""
        return self.known.workload

    @property
    def name(self) -> str:
        """The name of the workload."""
        return self.workload.name

    @property
    def key(self) -> str:
        """The identifier of the workload in the page's URLs."""
        return key_of(self.workload)

    @property
    def state(self) -> State:
        """Whether the program is stopped, starting or running, or has failed."""
        return self.status.state

    @property
    def screen(self) -> str:
        """The name of the screen on which it takes turns with other programs, or empty."""
        return self.objects.screen_of(self.workload)

    @property
    def may_restart(self) -> bool:
        """Whether the page has the right to restart the workload, and a restart would work."""
        return self.can_forecast and "restart" in self.rights and self.known.can_restart

    @property
    def may_play(self) -> bool:
        """Whether the page may stop and start the workload."""
        return self.objects.can_stop(self.workload)

    def has_just_restarted(self, now: float) -> bool:
        """Return whether the workload was restarted within the last ten seconds.

        Another request to restart it in that time is probably a double tap.
        """
        try:
            restarted_at = datetime.fromisoformat(self.known.model_pod.annotations[_RESTARTED])
        except (KeyError, ValueError):
            return False
        return 0 <= now - restarted_at.timestamp() < _DOUBLE_TAP

    def forecast(self, switched_on: str = "") -> Forecast:
        """Forecast the next start, optionally after the user has switched one controller on."""
        if switched_on not in self._forecasts:
            objects = (
                what_if.with_connected(self.objects, switched_on) if switched_on else self.objects
            )
            self._forecasts[switched_on] = forecast(objects, self.known)
        return self._forecasts[switched_on]

    @cached_property
    def allocated(self) -> Sequence[Device]:
        """The devices that the scheduler has allocated to the pods of the workload."""
        return shared.allocated_to(self.objects, self.known)

    @cached_property
    def selection(self) -> Selection:
        """The controllers that the user has selected with `kubectl bluetooth use`."""
        return Selection.of(self.known.templates[0])

    @cached_property
    def missing_names(self) -> list[str]:
        """The names and addresses that the workload asks for, and that no paired device has."""
        return [name for name in self.selection.named if not self._called(name)]

    @cached_property
    def failed_step(self) -> Stage | None:
        """The first unmet condition for the workload to receive its controllers, or None.

        An example is that a controller matches the workload's claim.
        """
        if not self.can_forecast:
            return Stage.NEXT_START if self.missing_names else None
        # The fault of one controller is shown on that controller, while the others go on working.
        stages = {*_NOTICES} - {Stage.MATCH} if self._has_working_controller else {*_NOTICES}
        found = diagnose(self.objects, self.known, stages)
        return found.step if found else Stage.REQUEST

    @cached_property
    def is_ready(self) -> bool:
        """Whether the program runs, and has a controller that works."""
        if self.state is not State.RUNNING or not self._has_working_controller:
            return False
        found = diagnose(self.objects, self.known, _TO_RUN)
        return found is not None and found.step is None

    @cached_property
    def can_start_at(self) -> float:
        """Since when a pod that waits for a controller to be switched on can start; else 0.

        Only a pod of `use --end-after` waits like that. The result is infinite while all are off.
        """
        if not self.selection.end_after:
            return 0
        objects = self.objects
        wanted = (found for found in objects.controllers if wants(objects, self.known, found))
        times = [objects.paired(found.name).connected.since for found in wanted if found.is_on]
        if not times:
            return math.inf
        return datetime.fromisoformat(max(times)).timestamp() if any(times) else 0

    @property
    def waits_for_controller(self) -> bool:
        """Whether the program starts only when somebody switches a controller on."""
        return self.can_start_at == math.inf

    @property
    def notice(self) -> str:
        """A sentence for non-technical users about the workload's problem; empty without one."""
        text = _NOTICES[self.failed_step] if self.failed_step else ""
        if self.failed_step is Stage.NEXT_START and self.missing_names:
            text = _NOT_FOUND
        elif self.failed_step is Stage.NEXT_START and self._can_start_again:
            text = ""  # it only gets other controllers the next time
        return text.format(name=self.name, selection=self.selection)

    def concerns(self, controller: Controller) -> bool:
        """Return whether this workload's state should be shown on the page of a controller.

        That is the case if the workload uses the controller. It is also the case if the controller
        is free, and the workload has yet to start with it. And it is the case if the workload's
        claim matches nothing, because the claim may still select a free controller's old name.
        """
        if self.has(controller) or (controller.is_free and self.failed_step is Stage.MATCH):
            return True
        is_unused = controller.is_free and not controller.is_in_use
        is_waiting = self.state in (State.STARTING, State.FAILED)
        return is_unused and is_waiting and self.could_use(controller)

    def could_use(self, controller: Controller) -> bool:
        """Return whether the workload has a controller, or has a claim that matches it."""
        device = self.objects.controller(controller.name)
        is_wanted = device is not None and wants(self.objects, self.known, device)
        return is_wanted or self.has(controller)

    def has(self, controller: Controller) -> bool:
        """Return whether a pod of the workload is using the controller."""
        is_allocated = any(device.name == controller.name for device in self.allocated)
        return is_allocated or any(map(self.workload.has_pod, controller.pods))

    def hosts(self, controller: Controller) -> bool:
        """Return whether the controller is a guest of the workload, with or without a player."""
        guests = guests_of(self.objects, self.known)
        return any(guest.name == controller.name for guest in guests)

    def needs(self, controller: Controller) -> bool:
        """Return whether the workload could not start without a controller."""
        if self.name_for(controller):
            return True
        if not self.could_use(controller) or self.forecast(controller.name).obstacle is not None:
            return False
        others = what_if.switched_on(what_if.without_device(self.objects, controller.name))
        return forecast(others, self.known).obstacle is not None

    def needs_name(self, controller: Controller, new_name: str) -> bool:
        """Return whether the workload could not start after a controller has been renamed."""
        return self.name_for(controller) not in ("", controller.address, as_attribute(new_name))

    def name_for(self, controller: Controller) -> str:
        """Return the name or address by which the workload asks for exactly this controller.

        The result is empty if there is none, or if another device of that node has the name too.
        """
        known = self.objects.paired(controller.name)
        if known.reserved_for not in ("", self.workload.namespace):
            return ""
        for name in self.selection.named:
            called = [found for found in self._called(name) if found.node == known.node]
            others = [found for found in called if found != known and self._may_get(found)]
            if known in called and not others:
                return name
        return ""

    def _called(self, name: str) -> list[Peripheral]:
        """Return the paired devices that have this name or address."""
        return [
            known
            for known in self.objects.peripherals.values()
            if name in (known.address, as_attribute(known.alias or known.own_name))
        ]

    def _may_get(self, known: Peripheral) -> bool:
        is_withheld = known.is_blocked or known.is_deleted or known.belongs_to_node
        return not is_withheld and known.reserved_for in ("", self.workload.namespace)

    @cached_property
    def _can_start_again(self) -> bool:
        return forecast(what_if.switched_on(self.objects), self.known).obstacle is None

    @cached_property
    def _has_working_controller(self) -> bool:
        objects = self.objects
        return bool(joined(objects, self.known)) or any(
            not objects.fault_of(controller)
            and not any(losses(objects, [controller]))
            and not any(refusals(objects, self.workload, [controller]))
            for controller in self.allocated
        )


def key_of(workload: Workload) -> str:
    """Return the identifier of a workload in the page's URLs: namespace.kind.name.

    It is unambiguous, because a namespace cannot contain a dot.
    """
    return ".".join(workload)


def _state_of(facts: Facts) -> ClusterState:
    """Parse the objects that the page has read, and mark the workloads that it may not stop."""
    objects = ClusterState.of(facts.objects, facts.forbidden, is_partial=True)

    def may_play(item: WorkloadObject) -> bool:
        # The admission policy allows only one replica, and an owner would undo the change.
        is_single = item.replicas <= 1 and shared.REPLICAS not in item.annotations
        has_right = facts.can_forecast and "play" in facts.rights[item.workload]
        return has_right and is_single and item.metadata.controller is None

    fixed = {workload for workload, item in objects.workloads.items() if not may_play(item)}
    return replace(objects, fixed=fixed)


class Programs:
    """Keeps the programs up to date for all phones together, and changes their workloads.

    Nothing is read until a page shows a program, and nothing is derived again until a fact changes.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._reader = Reader(cluster)
        self._reading = asyncio.Lock()
        self._read_at = 0.0
        self._polled_at = 0.0
        self._version = cluster.version
        self._facts = self._reader.facts()
        self._objects = _state_of(self._facts)
        self._programs: Mapping[str, Program] = {}
        #: The last steps that the page has begun for each program, by its key.
        self.attempts: dict[str, Attempt] = {}

    async def read(self, *, is_fresh: bool = False) -> Mapping[str, Program]:
        """Read everything from the API server, and return the `current` programs.

        Without `is_fresh`, nothing is read within two seconds of the last time, and a failure is
        only logged. With `is_fresh`, a failure raises ApiError.
        """
        async with self._reading:
            if is_fresh or self._is_due(self._read_at):
                try:
                    await self._fetch(everything=True, may_fail=not is_fresh)
                finally:
                    self._read_at = self._cluster.clock()
        return self.current()

    async def poll(self) -> None:
        """Read what no watch keeps up to date, which is usually nothing, every two seconds."""
        async with self._reading:
            if self._is_due(self._polled_at):
                await self._fetch(everything=False, may_fail=True)

    def current(self) -> Mapping[str, Program]:
        """Return the programs by namespace.kind.name, without reading anything."""
        self._derive()
        for key, program in self._programs.items():
            if (found := self._status_of(program)) != program.status:
                self._programs = {**self._programs, key: replace(program, status=found)}
        return self._programs

    def objects(self) -> ClusterState:
        """Return the part of the cluster that the page knows, without reading anything."""
        self._derive()
        return self._objects

    @property
    def forbidden(self) -> Sequence[str]:
        """The kinds that the page needs, and may not read."""
        self._derive()
        return self._facts.forbidden

    async def restart(self, workload: Workload, now: float) -> None:
        """Restart a workload as `kubectl rollout restart` does at a time. Raises ApiError."""
        stamp = datetime.fromtimestamp(now, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        template = {"metadata": {"annotations": {_RESTARTED: stamp}}}
        await self._patch(workload, {"template": template})

    async def scale(self, workload: Workload, replicas: int) -> None:
        """Set the number of replicas of a workload. Raises ApiError."""
        await self._patch(workload, {"replicas": replicas}, "scale")

    async def _patch(
        self, workload: Workload, spec: Object, subresource: str | None = None
    ) -> None:
        namespace, kind, name = workload
        api = self._reader.restarter
        await api.patch(KINDS[kind], name, {"spec": spec}, namespace, subresource=subresource)
        # The change is made, so a failure to read its effect must not end the caller's steps.
        async with self._reading:
            await self._fetch(everything=True, may_fail=True)

    def _status_of(self, program: Program) -> Status:
        history = self._reader.histories.get(program.workload)
        if history is None or program.known.item is None:
            # Of a workload that it may not read, the page knows only the controllers.
            return Status(State.RUNNING if program.allocated else State.STOPPED)
        attempt = self.attempts.get(program.key)
        return status(history, attempt, self._cluster.clock(), program.can_start_at)

    def _is_due(self, last: float) -> bool:
        return self._cluster.answers and not 0 <= self._cluster.clock() - last < _READ_EVERY

    async def _fetch(self, *, everything: bool, may_fail: bool) -> None:
        try:
            await self._reader.read(everything=everything)
        except ApiError as error:
            if not may_fail:
                raise
            _log.warning("the programs cannot be read: %s", error)
        finally:
            self._polled_at = self._cluster.clock()

    def _derive(self) -> None:
        if self._version == self._cluster.version:
            return
        self._version = self._cluster.version
        facts = self._reader.facts()
        if facts == self._facts:
            return
        self._facts = facts
        self._objects = _state_of(facts)
        found = (
            Program(self._objects, known, facts.can_forecast, facts.rights.get(known.workload, ()))
            for known in shared.programs(self._objects)
        )
        self._programs = {program.key: program for program in found if program.known.templates}


PROGRAMS = web.AppKey("programs", Programs)
