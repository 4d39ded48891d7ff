"""The workloads that `kubectl bluetooth use` has let the page restart."""

from __future__ import annotations

import asyncio
import logging
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime

from aiohttp import web
from draplugin.kube import RESOURCECLAIMTEMPLATES, ApiError, Forbidden, NotFound, Object, Resource
from kubectl_bluetooth.shared.selectors import may_match
from kubectl_bluetooth.shared.workloads import LABEL, RESTARTER, template_of

from .cluster import Cluster
from .views import Controller

_KINDS = {
    "deployment": Resource("apps", "v1", "deployments", "Deployment", namespaced=True),
    "statefulset": Resource("apps", "v1", "statefulsets", "StatefulSet", namespaced=True),
}
_RESTARTED = "kubectl.kubernetes.io/restartedAt"  # what `kubectl rollout restart` sets
_READ_EVERY, _DOUBLE_TAP = 2.0, 10.0  # seconds
_log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Program:
    """`options` are the selectors of each way in which its claim can be fulfilled."""

    namespace: str
    kind: str
    name: str
    options: tuple[tuple[str, ...], ...]
    is_running: bool
    has_just_restarted: bool

    @classmethod
    def of(cls, item: Object, template: Object, now: float) -> Program:
        """Describe a workload with the template that it uses."""
        metadata, status, wanted = (
            item["metadata"],
            item.get("status", {}),
            item["spec"]["replicas"],
        )
        counts = {status.get(it, 0) for it in ("replicas", "updatedReplicas", "readyReplicas")}
        is_seen = status.get("observedGeneration", 0) >= metadata["generation"]
        return cls(
            metadata["namespace"],
            item["kind"].lower(),
            metadata["name"],
            tuple(_options(template)),
            is_running=is_seen and counts == {wanted},
            has_just_restarted=0 <= now - _restarted_at(item) < _DOUBLE_TAP,
        )

    @property
    def key(self) -> str:
        """Its part of an address. A namespace has no dot."""
        return f"{self.namespace}.{self.kind}.{self.name}"

    def wants(self, controller: Controller) -> bool:
        """Whether its claim may match. The scheduler has the last word."""
        attributes = controller.attributes
        return any(all(may_match(it, attributes) for it in option) for option in self.options)

    def has(self, controller: Controller) -> bool:
        """Whether one of its pods has the controller."""
        suffix = r"-\d+" if self.kind == "statefulset" else "-[a-z0-9]+-[a-z0-9]{5}"
        own = re.escape(f"{self.namespace}/{self.name}") + suffix
        # The API server cuts the generated name of a pod after 58 characters.
        cut = re.escape(f"{self.namespace}/{self.name[:58]}") + "[-a-z0-9]{5,15}"
        is_cut = self.kind == "deployment" and len(self.name) > 46
        return any(re.fullmatch(cut if is_cut else own, pod) for pod in controller.pods)


def _options(template: Object) -> Iterator[tuple[str, ...]]:
    for request in template["spec"]["spec"]["devices"].get("requests", ()):
        for option in request.get("firstAvailable") or [request["exactly"]]:
            yield tuple(it["cel"]["expression"] for it in option.get("selectors", ()))


def _can_restart(spec: Object) -> bool:
    """A Deployment needs Recreate, and a StatefulSet with OnDelete would replace no pod."""
    strategies = spec.get("strategy", {}).get("type"), spec.get("updateStrategy", {}).get("type")
    is_stopped = not spec["replicas"] or spec.get("paused")
    return not is_stopped and strategies[0] != "RollingUpdate" and strategies[1] != "OnDelete"


def _restarted_at(item: Object) -> float:
    annotations = item["spec"]["template"].get("metadata", {}).get("annotations", {})
    with suppress(ValueError):
        return datetime.fromisoformat(annotations.get(_RESTARTED, "")).timestamp()
    return 0


class Programs:
    """Reads them only while a page shows them: a right by name allows no common watch."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._api = cluster, cluster.api.impersonating(RESTARTER)
        self._known: Mapping[str, Program] = {}
        self._read_at = 0.0
        self._reading, self.restarting = asyncio.Lock(), asyncio.Lock()

    async def read(self, *, is_fresh: bool = False) -> Mapping[str, Program]:
        """Return them by their keys. Only with `is_fresh` this raises ApiError."""
        cluster = self._cluster
        if "restart" not in cluster.settings.allowed:
            return {}
        async with self._reading:
            is_old = not 0 <= cluster.clock() - self._read_at < _READ_EVERY
            if is_fresh or (is_old and cluster.answers):
                try:
                    self._known = await self._list()
                except ApiError as error:
                    if is_fresh:
                        raise
                    _log.warning("the programs cannot be read: %s", error)
                finally:
                    self._read_at = cluster.clock()
            return self._known

    async def restart(self, program: Program) -> None:
        """Do what `kubectl rollout restart` does. Raises ApiError."""
        now = datetime.fromtimestamp(self._cluster.clock(), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        patch = {"spec": {"template": {"metadata": {"annotations": {_RESTARTED: now}}}}}
        await self._api.patch(_KINDS[program.kind], program.name, patch, program.namespace)
        await self.read(is_fresh=True)

    async def _list(self) -> dict[str, Program]:
        templates = await self._cluster.api.list(RESOURCECLAIMTEMPLATES, label_selector=LABEL)
        found = await asyncio.gather(*map(self._program, templates))
        return {it.key: it for it in found if it is not None}

    async def _program(self, template: Object) -> Program | None:
        """Its name is that of the workload with a hash."""
        metadata = template["metadata"]
        kind = _KINDS.get(metadata["labels"][LABEL].partition(".")[0])
        name = metadata["name"].rpartition("-")[0]
        if kind is None or not name:
            return None
        try:
            item = await self._api.get(kind, name, metadata["namespace"])
        except (Forbidden, NotFound):
            return None
        if not _can_restart(item["spec"]) or template_of(item) != metadata["name"]:
            return None
        return Program.of(item, template, self._cluster.clock())


PROGRAMS = web.AppKey("programs", Programs)
