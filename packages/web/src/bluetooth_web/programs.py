"""The workloads that have got controllers from `kubectl bluetooth use`.

The page may list their templates. It can read and restart a workload only if `use` has granted
that.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cached_property

from aiohttp import web
from draplugin.kube import RESOURCECLAIMTEMPLATES, ApiError, Forbidden, NotFound, Object, Resource
from kubectl_bluetooth.shared.diagnosis import changes
from kubectl_bluetooth.shared.diagnosis import programs as shared
from kubectl_bluetooth.shared.diagnosis.cluster import Cluster as Objects
from kubectl_bluetooth.shared.diagnosis.cluster import Workload
from kubectl_bluetooth.shared.diagnosis.selection import Selection
from kubectl_bluetooth.shared.diagnosis.steps import Step, diagnose
from kubectl_bluetooth.shared.workloads import LABEL, RESTARTER

from .cluster import Cluster
from .views import Controller

_KINDS = {
    "deployment": Resource("apps", "v1", "deployments", "Deployment", namespaced=True),
    "statefulset": Resource("apps", "v1", "statefulsets", "StatefulSet", namespaced=True),
}
_RESTARTED = "kubectl.kubernetes.io/restartedAt"  # what `kubectl rollout restart` sets
_READ_EVERY = 2.0  # seconds
_DOUBLE_TAP = 10.0  # seconds
_SET_UP = "{name} is set up in a way that keeps its controllers from it. Ask the administrator."
# The first step that fails -> what the household reads. The diagnosis itself is for administrators.
_NOTICES = {
    Step.REQUEST: _SET_UP,
    Step.MATCH: "{name} cannot get a controller. It asks for {selection}.",
    Step.CONTAINER: _SET_UP,
    Step.DEVICE_FILES: _SET_UP,
    Step.RUNNING: "{name} is starting, or has failed. If this lasts, ask the administrator.",
    Step.NEXT_START: "{name} will not find it at its next start. It asks for {selection}.",
}
_log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Program:
    """One workload, and the part of the cluster that the page sees. `now` is the page's clock."""

    objects: Objects
    known: shared.Program
    now: float

    @property
    def workload(self) -> Workload:
        """Its namespace, kind and name."""
        return self.known.workload

    @property
    def name(self) -> str:
        """The name of the workload."""
        return self.workload.name

    @property
    def key(self) -> str:
        """Its part of an address. A namespace has no dot."""
        return ".".join(self.workload)

    @property
    def may_restart(self) -> bool:
        """Whether the page has the right to restart it, and a restart would work."""
        return changes.can_restart(self.known)

    @property
    def has_just_restarted(self) -> bool:
        """Whether it was restarted so recently that another tap is probably the same wish."""
        return 0 <= self.now - _restarted_at(self.known.item or {}) < _DOUBLE_TAP

    @cached_property
    def failed_step(self) -> Step | None:
        """The first step on the way from a controller to the program that fails, if any does."""
        diagnosis = diagnose(self.objects, self.known)
        return diagnosis.step if diagnosis else Step.REQUEST

    @property
    def is_starting(self) -> bool:
        """Whether its pod is not ready, although nothing is known to be wrong."""
        return self.failed_step is Step.RUNNING

    @property
    def notice(self) -> str:
        """What is wrong, in words for the household, or an empty text."""
        text = _NOTICES.get(self.failed_step, "") if self.failed_step else ""
        return text.format(name=self.name, selection=Selection.of(self.known.templates[0]))

    def concerns(self, controller: Controller) -> bool:
        """Whether its notice belongs on the page of a controller.

        A program that finds no controller may be waiting for the old name of a free one.
        """
        return self.has(controller) or (controller.is_free and self.failed_step is Step.MATCH)

    def wants(self, controller: Controller) -> bool:
        """Whether its claim may match. The scheduler has the last word."""
        device = changes.controller_of(self.objects, controller.name)
        return device is not None and changes.wants(self.objects, self.known, device)

    def has_room_for(self, controller: Controller) -> bool:
        """Whether it would get a free controller at its next start."""
        device = changes.controller_of(self.objects, controller.name)
        return device is not None and self.known in changes.with_room_for(self.objects, device)

    def has(self, controller: Controller) -> bool:
        """Whether one of its pods has the controller."""
        return any(map(self.workload.has_pod, controller.pods))

    def needs_name(self, controller: Controller, new_name: str) -> bool:
        """Whether it would no longer find the controller under a new name."""
        return self.known in changes.broken_by_rename(self.objects, controller.name, new_name)


def next_steps(
    programs: Iterable[Program], controller: Controller
) -> tuple[list[Program], list[Program]]:
    """Return the programs to offer for a controller, and those that the page may not restart."""
    known = list(programs) if controller.is_free else []
    offered = [program for program in known if program.may_restart and program.wants(controller)]
    others = [it for it in known if not it.may_restart and it.has_room_for(controller)]
    return offered, others


def _restarted_at(item: Object) -> float:
    pod = item.get("spec", {}).get("template", {})
    with suppress(ValueError):
        text = pod.get("metadata", {}).get("annotations", {}).get(_RESTARTED, "")
        return datetime.fromisoformat(text).timestamp()
    return 0


class Programs:
    """Reads them only while a page shows them: a right by name allows no common watch."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._api = cluster.api.impersonating(RESTARTER)
        self._templates: Sequence[Object] = ()
        self._workloads: Mapping[Workload, Object] = {}
        self._read_at = 0.0
        self._reading = asyncio.Lock()
        self.restarting = asyncio.Lock()

    async def read(self, *, is_fresh: bool = False) -> Mapping[str, Program]:
        """Return them by their keys. Only with `is_fresh` this raises ApiError."""
        cluster = self._cluster
        async with self._reading:
            is_old = not 0 <= cluster.clock() - self._read_at < _READ_EVERY
            if is_fresh or (is_old and cluster.answers):
                try:
                    await self._refresh()
                except ApiError as error:
                    if is_fresh:
                        raise
                    _log.warning("the programs cannot be read: %s", error)
                finally:
                    self._read_at = cluster.clock()
        peripherals = list(cluster.peripherals.items.values())
        objects = Objects.partial(peripherals, self._templates, self._workloads)
        found = (Program(objects, known, cluster.clock()) for known in shared.programs(objects))
        return {program.key: program for program in found if program.known.templates}

    async def restart(self, program: Program) -> None:
        """Do what `kubectl rollout restart` does. Raises ApiError."""
        now = datetime.fromtimestamp(self._cluster.clock(), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        patch = {"spec": {"template": {"metadata": {"annotations": {_RESTARTED: now}}}}}
        namespace, kind, name = program.workload
        await self._api.patch(_KINDS[kind], name, patch, namespace)
        await self.read(is_fresh=True)

    async def _refresh(self) -> None:
        listed = await self._cluster.api.list(RESOURCECLAIMTEMPLATES, label_selector=LABEL)
        templates = [item for item in listed if _is_of_use(item)]
        workloads: dict[Workload, Object] = {}
        deleted: set[Workload] = set()

        async def get(workload: Workload) -> None:
            namespace, kind, name = workload
            try:
                workloads[workload] = await self._api.get(_KINDS[kind], name, namespace)
            except NotFound:
                deleted.add(workload)
            except Forbidden:
                pass  # `use` has not granted it, so only its template is known

        if "restart" in self._cluster.settings.allowed:
            await asyncio.gather(*map(get, {*map(Workload.of_template, templates)}))
        self._templates = [item for item in templates if Workload.of_template(item) not in deleted]
        self._workloads = workloads


def _is_of_use(template: Object) -> bool:
    """Return whether a template has the marks of `use`. Any tenant can give one the label."""
    workload = Workload.of_template(template)
    return workload.kind in _KINDS and bool(workload.name)


PROGRAMS = web.AppKey("programs", Programs)
