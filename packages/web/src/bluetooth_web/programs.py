"""Reads and restarts the workloads that `kubectl bluetooth use` has given controllers to.

The page calls such a workload a program. It may list the ResourceClaimTemplates of all programs. It
can read and restart a workload only if `use` has granted it that right.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cached_property

from aiohttp import web
from draplugin.kube import RESOURCECLAIMTEMPLATES, ApiError, Forbidden, NotFound, Object, Resource
from kubectl_bluetooth.shared.diagnosis import predictions
from kubectl_bluetooth.shared.diagnosis import programs as shared
from kubectl_bluetooth.shared.diagnosis.checks import Step, diagnose
from kubectl_bluetooth.shared.diagnosis.cluster import Cluster as Objects
from kubectl_bluetooth.shared.diagnosis.cluster import Workload
from kubectl_bluetooth.shared.diagnosis.rename_warning import broken_by_rename
from kubectl_bluetooth.shared.diagnosis.selection import Selection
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
_SET_UP = (
    "{name} cannot use its controllers because of the way it is set up. Ask the administrator."
)
# The notice that the page shows for the first failing step of a diagnosis. The text of the
# diagnosis itself is written for administrators.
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
    """A workload that `kubectl bluetooth use` has given controllers to, as the web page sees it."""

    # The part of the cluster's objects that the page may read.
    objects: Objects
    # The workload with its ResourceClaimTemplates.
    known: shared.Program
    # The page's current time, in seconds since the epoch.
    now: float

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
        """The identifier of the workload in the page's URLs: namespace.kind.name.

        It is unambiguous, because a namespace cannot contain a dot.
        """
        return ".".join(self.workload)

    @property
    def may_restart(self) -> bool:
        """Whether the page has the right to restart the workload, and a restart would work."""
        return predictions.can_restart(self.known)

    @property
    def has_just_restarted(self) -> bool:
        """Whether the workload was restarted within the last ten seconds.

        Another request to restart it in that time is probably a double tap.
        """
        return 0 <= self.now - _restarted_at(self.known.item or {}) < _DOUBLE_TAP

    @cached_property
    def failed_step(self) -> Step | None:
        """The first unmet condition for the workload to receive its controllers, or None.

        Examples are that a controller matches the workload's claim, and that its container runs.
        """
        diagnosis = diagnose(self.objects, self.known)
        return diagnosis.step if diagnosis else Step.REQUEST

    @property
    def is_starting(self) -> bool:
        """Whether the workload's pod is not ready yet, although nothing is known to be wrong."""
        return self.failed_step is Step.RUNNING

    @property
    def notice(self) -> str:
        """A sentence for non-technical users about the workload's problem; empty without one."""
        text = _NOTICES.get(self.failed_step, "") if self.failed_step else ""
        return text.format(name=self.name, selection=Selection.of(self.known.templates[0]))

    def concerns(self, controller: Controller) -> bool:
        """Return whether this workload's problem should be shown on the page of a controller.

        That is the case if the workload uses the controller. It is also the case if the controller
        is free and the workload's claim matches nothing, because the claim may still select the
        controller's old name.
        """
        return self.has(controller) or (controller.is_free and self.failed_step is Step.MATCH)

    def wants(self, controller: Controller) -> bool:
        """Return whether the workload's ResourceClaim could be allocated this controller.

        This is a prediction from the claim's selectors. The scheduler makes the actual decision.
        """
        device = predictions.controller_of(self.objects, controller.name)
        return device is not None and predictions.wants(self.objects, self.known, device)

    def has_room_for(self, controller: Controller) -> bool:
        """Return whether the running workload would get this unclaimed controller after a restart.

        The workload must already use a controller on the same node, and its claim must match this
        controller and allow more controllers than are connected.
        """
        device = predictions.controller_of(self.objects, controller.name)
        return device is not None and self.known in predictions.with_room_for(self.objects, device)

    def has(self, controller: Controller) -> bool:
        """Return whether a pod of the workload is using the controller."""
        return any(map(self.workload.has_pod, controller.pods))

    def needs_name(self, controller: Controller, new_name: str) -> bool:
        """Return whether renaming a controller would stop the workload's claim from matching it."""
        return self.known in broken_by_rename(self.objects, controller.name, new_name)


def _restarted_at(item: Object) -> float:
    """Return when `kubectl rollout restart` last restarted a workload, as a Unix time, or 0."""
    pod = item.get("spec", {}).get("template", {})
    with suppress(ValueError):
        text = pod.get("metadata", {}).get("annotations", {}).get(_RESTARTED, "")
        return datetime.fromisoformat(text).timestamp()
    return 0


class Programs:
    """Reads, caches and restarts the workloads that `kubectl bluetooth use` has set up.

    The workloads are polled, and only while a page shows them. The page's RBAC rights name single
    workloads, which does not allow one watch for all of them.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._api = cluster.api.impersonating(RESTARTER)
        self._templates: Sequence[Object] = ()
        self._workloads: Mapping[Workload, Object] = {}
        self._read_at = 0.0
        self._reading = asyncio.Lock()
        self.restarting = asyncio.Lock()

    async def read(self, *, is_fresh: bool = False) -> Mapping[str, Program]:
        """Return the workloads that `kubectl bluetooth use` has set up, by namespace.kind.name.

        They are read from the API server again if the cache is older than two seconds. If that
        fails, the cached workloads are returned. With `is_fresh`, they are always read from the API
        server, and a failure raises ApiError.
        """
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
        """Restart a workload as `kubectl rollout restart` does. Raises ApiError."""
        now = datetime.fromtimestamp(self._cluster.clock(), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        patch = {"spec": {"template": {"metadata": {"annotations": {_RESTARTED: now}}}}}
        namespace, kind, name = program.workload
        await self._api.patch(_KINDS[kind], name, patch, namespace)
        await self.read(is_fresh=True)

    async def _refresh(self) -> None:
        """Reload the cache of the ResourceClaimTemplates that `kubectl bluetooth use` has created.

        If the page may restart workloads, their Deployments and StatefulSets are read as well.
        """
        listed = await self._cluster.api.list(RESOURCECLAIMTEMPLATES, label_selector=LABEL)
        templates = [item for item in listed if _names_a_workload(item)]
        workloads: dict[Workload, Object] = {}
        deleted: set[Workload] = set()

        async def get(workload: Workload) -> None:
            namespace, kind, name = workload
            try:
                workloads[workload] = await self._api.get(_KINDS[kind], name, namespace)
            except NotFound:
                deleted.add(workload)
            except Forbidden:
                pass  # `use` has not granted access, so only the workload's template is known

        if "restart" in self._cluster.settings.allowed:
            await asyncio.gather(*map(get, {*map(Workload.of_template, templates)}))
        self._templates = [item for item in templates if Workload.of_template(item) not in deleted]
        self._workloads = workloads


def _names_a_workload(template: Object) -> bool:
    """Return whether a ResourceClaimTemplate says which Deployment or StatefulSet it belongs to.

    `kubectl bluetooth use` records that on its templates. Its label alone is not enough, because
    any tenant can put the label on a template.
    """
    workload = Workload.of_template(template)
    return workload.kind in _KINDS and bool(workload.name)


PROGRAMS = web.AppKey("programs", Programs)
