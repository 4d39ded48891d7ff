"""Reads and changes the workloads that `kubectl bluetooth use` has given controllers to.

The page calls such a workload a program. It may list the ResourceClaimTemplates of all programs. It
can read, restart, stop or start a workload only if `use` has granted it that right.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cached_property

from aiohttp import web
from draplugin.kube import (
    RESOURCECLAIMS,
    RESOURCECLAIMTEMPLATES,
    ApiError,
    Forbidden,
    NotFound,
    Object,
    Resource,
)
from kubectl_bluetooth.model import programs as shared
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.diagnosis.checks import Diagnosis, Stage, diagnose
from kubectl_bluetooth.model.diagnosis.rename_warning import broken_by_rename
from kubectl_bluetooth.model.forecast.matching import wants
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.managers import owner_of
from kubectl_bluetooth.model.snapshot import Snapshot, annotations_of
from kubectl_bluetooth.model.workloads import LABEL, RESTARTER, Workload

from .cluster import Cluster
from .service_account_check import is_allowed
from .views import Controller

_KINDS = {
    "deployment": Resource("apps", "v1", "deployments", "Deployment", namespaced=True),
    "statefulset": Resource("apps", "v1", "statefulsets", "StatefulSet", namespaced=True),
}
# The subresource that each word of the setting `allowed` lets the page patch.
_SUBRESOURCES = {"restart": "", "play": "scale"}
_RESTARTED = "kubectl.kubernetes.io/restartedAt"  # what `kubectl rollout restart` sets
_READ_EVERY = 2.0  # seconds
_DOUBLE_TAP = 10.0  # seconds
_SET_UP = (
    "{name} cannot use its controllers because of the way it is set up. Ask the administrator."
)
# The notice that the page shows for the first failing step of a diagnosis. The text of the
# diagnosis itself is written for administrators.
_NOTICES = {
    Stage.REQUEST: _SET_UP,
    Stage.MATCH: "{name} cannot get a controller. It asks for {selection}.",
    Stage.CONTAINER: _SET_UP,
    Stage.DEVICE_FILES: _SET_UP,
    Stage.RUNNING: "{name} is starting, or has failed. If this lasts, ask the administrator.",
    Stage.NEXT_START: "{name} will not find it at its next start. It asks for {selection}.",
}
_log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Program:
    """A workload that `kubectl bluetooth use` has given controllers to, as the web page sees it."""

    # The part of the cluster's objects that the page may read.
    objects: Snapshot
    # The workload with its ResourceClaimTemplates.
    known: shared.Program
    # The page's current time, in seconds since the epoch.
    now: float
    # The words "restart" and "play", if `use` has granted the page these rights for the workload.
    rights: Collection[str] = ()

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
    def may_restart(self) -> bool:
        """Whether the page has the right to restart the workload, and a restart would work."""
        return "restart" in self.rights and self.known.can_restart

    @property
    def may_play(self) -> bool:
        """Whether the page may stop and start the workload."""
        return self.objects.can_stop(self.workload)

    @property
    def has_just_restarted(self) -> bool:
        """Whether the workload was restarted within the last ten seconds.

        Another request to restart it in that time is probably a double tap.
        """
        return 0 <= self.now - _restarted_at(self.known.item or {}) < _DOUBLE_TAP

    @cached_property
    def _diagnosis(self) -> Diagnosis | None:
        return diagnose(self.objects, self.known)

    @property
    def failed_step(self) -> Stage | None:
        """The first unmet condition for the workload to receive its controllers, or None.

        Examples are that a controller matches the workload's claim, and that its container runs.
        """
        return self._diagnosis.step if self._diagnosis else Stage.REQUEST

    @property
    def is_ready(self) -> bool:
        """Whether the workload's pod is ready, and has controllers."""
        can_play = self._diagnosis is not None and self._diagnosis.can_play
        is_served = bool(shared.allocated_to(self.objects, self.known))
        return can_play and is_served and self.known.replicas > 0

    @property
    def is_starting(self) -> bool:
        """Whether the workload's pod is not ready yet, although nothing is known to be wrong."""
        return self.failed_step is Stage.RUNNING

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
        return self.has(controller) or (controller.is_free and self.failed_step is Stage.MATCH)

    def could_use(self, controller: Controller) -> bool:
        """Return whether the workload has a controller, or has a claim that matches it."""
        device = self.objects.controller(controller.name)
        is_wanted = device is not None and wants(self.objects, self.known, device)
        return is_wanted or self.has(controller)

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


def key_of(workload: Workload) -> str:
    """Return the identifier of a workload in the page's URLs: namespace.kind.name.

    It is unambiguous, because a namespace cannot contain a dot.
    """
    return ".".join(workload)


@dataclass(frozen=True)
class _Reading:
    """What the page has read about the programs at one time."""

    templates: Sequence[Object] = ()
    workloads: Mapping[Workload, Object] = field(default_factory=dict)
    rights: Mapping[Workload, Collection[str]] = field(default_factory=dict)
    # The claims in the namespaces of the workloads with the right "play".
    claims: Sequence[Object] = ()

    def may_play(self, workload: Workload) -> bool:
        """Return whether the page can stop a workload, and can later start it as it was.

        The admission policy allows only one replica, and an owner would undo the change.
        """
        item = self.workloads[workload]
        is_single = item["spec"]["replicas"] <= 1 and shared.REPLICAS not in annotations_of(item)
        return (
            "play" in self.rights[workload]
            and is_single
            and not owner_of(WorkloadObject.parse(item))
        )


class Programs:
    """Reads, caches and changes the workloads that `kubectl bluetooth use` has set up.

    The workloads are polled, and only while a page shows them. The page's RBAC rights name single
    workloads, which does not allow one watch for all of them.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._api = cluster.api.impersonating(RESTARTER)
        self._last = _Reading()
        self._read_at = 0.0
        self._reading = asyncio.Lock()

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
                    self._last = await self._fetch()
                except ApiError as error:
                    if is_fresh:
                        raise
                    _log.warning("the programs cannot be read: %s", error)
                finally:
                    self._read_at = cluster.clock()
        objects = self.objects()
        found = (
            Program(objects, known, cluster.clock(), self._last.rights.get(known.workload, ()))
            for known in shared.programs(objects)
        )
        return {program.key: program for program in found if program.known.templates}

    def objects(self) -> Snapshot:
        """Return the part of the cluster that the page knows, without reading anything."""
        last = self._last
        peripherals = list(self._cluster.peripherals.items.values())
        fixed = [workload for workload in last.workloads if not last.may_play(workload)]
        return Snapshot.partial(peripherals, last.templates, last.workloads, last.claims, fixed)

    async def restart(self, workload: Workload) -> None:
        """Restart a workload as `kubectl rollout restart` does. Raises ApiError."""
        now = datetime.fromtimestamp(self._cluster.clock(), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        patch = {"spec": {"template": {"metadata": {"annotations": {_RESTARTED: now}}}}}
        namespace, kind, name = workload
        await self._api.patch(_KINDS[kind], name, patch, namespace)
        await self.read(is_fresh=True)

    async def scale(self, workload: Workload, replicas: int) -> None:
        """Set the number of replicas of a workload. Raises ApiError."""
        namespace, kind, name = workload
        patch = {"spec": {"replicas": replicas}}
        await self._api.patch(_KINDS[kind], name, patch, namespace, subresource="scale")
        await self.read(is_fresh=True)

    async def _fetch(self) -> _Reading:
        """Read the ResourceClaimTemplates of `use`, and what the page's rights let it read."""
        listed = await self._cluster.api.list(RESOURCECLAIMTEMPLATES, label_selector=LABEL)
        templates = [item for item in listed if _names_a_workload(item)]
        words = sorted(_SUBRESOURCES.keys() & self._cluster.settings.allowed)
        workloads: dict[Workload, Object] = {}
        rights: dict[Workload, list[str]] = {}
        deleted: set[Workload] = set()

        async def get(workload: Workload) -> None:
            namespace, kind, name = workload
            try:
                workloads[workload] = await self._api.get(_KINDS[kind], name, namespace)
            except NotFound:
                deleted.add(workload)
            except Forbidden:
                pass  # `use` has not granted access, so only the workload's template is known
            else:
                rights[workload] = [word for word in words if await self._may(word, workload)]

        if words:
            await asyncio.gather(*map(get, {*map(Workload.of_template, templates)}))
        claims: list[Object] = []
        for namespace in {found.namespace for found in rights if "play" in rights[found]}:
            claims += await self._api.list(RESOURCECLAIMS, namespace)
        existing = [item for item in templates if Workload.of_template(item) not in deleted]
        return _Reading(existing, workloads, rights, claims)

    async def _may(self, word: str, workload: Workload) -> bool:
        """Ask the API server whether the page has the right "restart" or "play" for a workload."""
        return await is_allowed(
            self._api,
            verb="patch",
            group="apps",
            resource=_KINDS[workload.kind].plural,
            subresource=_SUBRESOURCES[word],
            namespace=workload.namespace,
            name=workload.name,
        )


def _names_a_workload(template: Object) -> bool:
    """Return whether a ResourceClaimTemplate says which Deployment or StatefulSet it belongs to.

    `kubectl bluetooth use` records that on its templates. Its label alone is not enough, because
    any tenant can put the label on a template.
    """
    workload = Workload.of_template(template)
    return workload.kind in _KINDS and bool(workload.name)


PROGRAMS = web.AppKey("programs", Programs)
