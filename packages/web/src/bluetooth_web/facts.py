"""Reads the objects from which the page derives its programs, and the page's rights over them.

These are the same objects that the kubectl plugin reads, except for pods, quotas and volumes.
Without `restart` or `play`, the page reads only the ResourceClaimTemplates.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass

from draplugin.kube import (
    DEVICECLASSES,
    NODES,
    RESOURCECLAIMS,
    RESOURCECLAIMTEMPLATES,
    RESOURCESLICES,
    Object,
    Resource,
)
from kubectl_bluetooth.model.kinds.claims import Template
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.names import GROUP
from kubectl_bluetooth.model.workloads import BEFORE, LABEL, RESTARTER, Workload

from .cluster import Cluster
from .listing import Listing, without_version
from .service_account_check import is_allowed
from .states import History

# The field managers of a workload show which tool applies it.
KINDS = {
    kind.lower(): Resource("apps", "v1", f"{kind.lower()}s", kind, managed_fields_with=BEFORE)
    for kind in ("Deployment", "StatefulSet")
}
TAINT_RULES = Resource(
    RESOURCESLICES.group, "v1", "devicetaintrules", "DeviceTaintRule", namespaced=False
)
# The subresource that each word of the setting `allowed` lets the page patch.
_SUBRESOURCES = {"restart": "", "play": "scale"}


@dataclass(frozen=True)
class Facts:
    """What the page knows about the programs at one time. Equal facts give equal answers."""

    # The claims among these are those of the namespaces that have a workload with the right "play".
    objects: Sequence[Object]
    # The words "restart" and "play" that `use` has granted the page for each workload.
    rights: Mapping[Workload, Collection[str]]
    # The kinds that the page needs, and may not read.
    forbidden: Sequence[str]
    # Whether the page reads enough to forecast which controllers a program gets.
    can_forecast: bool


class Reader:
    """Reads the `Facts`, and keeps them up to date.

    The page's RBAC rights name single workloads, so each workload has a watch of its own.
    """

    def __init__(self, cluster: Cluster) -> None:
        api = cluster.api
        self._cluster = cluster
        #: The client with the rights that `use` has granted.
        self.restarter = api.impersonating(RESTARTER)
        self._words = sorted(_SUBRESOURCES.keys() & cluster.settings.allowed)
        self._templates = Listing(cluster, api, RESOURCECLAIMTEMPLATES, labels=LABEL)
        self._slices = Listing(cluster, api, RESOURCESLICES, fields=f"spec.driver={GROUP}")
        self._classes = Listing(cluster, api, DEVICECLASSES)
        self._taint_rules = Listing(cluster, api, TAINT_RULES)
        self._nodes = Listing(cluster, api, NODES, keep=_for_scheduling)
        self._workloads: dict[Workload, Listing] = {}
        self._claims: dict[str, Listing] = {}
        self._rights: dict[Workload, list[str]] = {}
        self._watchable: set[Workload] = set()
        # Whether a DeviceTaintRule without a selector taints every device, as before 1.37.
        self._taints_by_default = False
        #: What has become of each workload that the page may read.
        self.histories: dict[Workload, History] = {}

    async def read(self, *, everything: bool) -> None:
        """Read everything, or only what no watch keeps up to date. Raises ApiError."""

        async def read_list(listing: Listing, *, may_watch: bool = True) -> None:
            if everything or listing.needs_polling:
                await listing.read()
                await listing.watch(is_allowed=may_watch)

        await _all(map(read_list, self._lists))
        if not self._words:
            return
        rules = self._taint_rules.items
        if everything and any("deviceSelector" not in rule["spec"] for rule in rules):
            self._taints_by_default = await self._cluster.api.server_version() < (1, 37)
        named = set(filter(None, map(_workload_of, self._templates.items)))
        for workload in self._workloads.keys() - named:
            self._rights.pop(workload, None)
            self.histories.pop(workload, None)
            await self._workloads.pop(workload).watch(is_allowed=False)
            self._cluster.notify()
        await _all(self._read_workload(workload, everything=everything) for workload in named)
        # For each namespace with a program to play, whether the page may watch its claims.
        namespaces: dict[str, bool] = {}
        for workload in named:
            if "play" in self._rights[workload]:
                may_watch = namespaces.get(workload.namespace) or workload in self._watchable
                namespaces[workload.namespace] = may_watch
        for namespace in self._claims.keys() - namespaces.keys():
            await self._claims.pop(namespace).watch(is_allowed=False)
            self._cluster.notify()
        for namespace in namespaces.keys() - self._claims.keys():
            claims = Listing(self._cluster, self.restarter, RESOURCECLAIMS, namespace)
            self._claims[namespace] = claims
        await _all(
            read_list(self._claims[namespace], may_watch=may_watch)
            for namespace, may_watch in namespaces.items()
        )

    def facts(self) -> Facts:
        """Return what has been read, without reading anything."""
        workloads = {key: self._workloads[key] for key in sorted(self._rights)}
        # The page knows only the template of a workload that `use` has not opened to it.
        deleted = {
            workload
            for workload, listing in workloads.items()
            if not (listing.items or listing.is_forbidden)
        }
        claims = [self._claims[namespace] for namespace in sorted(self._claims)]
        needed = (self._slices, self._classes, *claims)
        forbidden = (listing for listing in (*self._lists, *claims) if listing.is_forbidden)
        templates = (item for item in self._templates.items if _workload_of(item) not in deleted)
        others = (*self._lists[1:], *workloads.values(), *claims)
        return Facts(
            objects=[
                *map(_without_charge, self._cluster.peripherals.items.values()),
                *filter(_workload_of, templates),
                *(self._completed(item) for listing in others for item in listing.items),
            ],
            rights=dict(self._rights),
            forbidden=sorted({listing.resource.kind for listing in forbidden}),
            can_forecast=bool(self._words) and not any(found.is_forbidden for found in needed),
        )

    def _completed(self, item: Object) -> Object:
        """Give a DeviceTaintRule its implied selector, because the client hides the API version."""
        if self._taints_by_default and item["kind"] == TAINT_RULES.kind:
            return {**item, "spec": {"deviceSelector": {}, **item["spec"]}}
        return item

    @property
    def _lists(self) -> list[Listing]:
        """The kinds that the page lists in the whole cluster, beginning with the templates."""
        if not self._words:
            return [self._templates]
        return [self._templates, self._slices, self._classes, self._taint_rules, self._nodes]

    async def _read_workload(self, workload: Workload, *, everything: bool) -> None:
        namespace, kind, name = workload
        if workload not in self._workloads:
            self._workloads[workload] = Listing(
                self._cluster,
                self.restarter,
                KINDS[kind],
                namespace,
                name=name,
                on_change=self._note,
            )
        listing = self._workloads[workload]
        # No watch reports a new right, so the page asks again while one is missing.
        has_all_rights = self._rights.get(workload) == self._words
        if has_all_rights and not (everything or listing.needs_polling):
            return
        await listing.read()
        rights = []
        self._watchable.discard(workload)
        if not listing.is_forbidden:
            rights = [
                word
                for word in self._words
                if await self._may("patch", workload, _SUBRESOURCES[word])
            ]
            if await self._may("watch", workload):
                self._watchable.add(workload)
        if self._rights.get(workload) != rights:
            self._rights[workload] = rights
            self._cluster.notify()
        await listing.watch(is_allowed=workload in self._watchable)

    def _note(self, changed: Object) -> None:
        item = WorkloadObject.parse(changed)
        now = self._cluster.clock()
        known = self.histories.get(item.workload)
        self.histories[item.workload] = (
            known.after(item, now) if known else History.first(item, now)
        )

    async def _may(self, verb: str, workload: Workload, subresource: str = "") -> bool:
        """Ask the API server whether the page may make a request for a workload."""
        return await is_allowed(
            self.restarter,
            verb=verb,
            group="apps",
            resource=KINDS[workload.kind].plural,
            subresource=subresource,
            namespace=workload.namespace,
            name=workload.name,
        )


async def _all(reads: Iterable[Awaitable[None]]) -> None:
    """Carry out reads side by side. If one fails, raise its error when the others have ended."""
    for result in await asyncio.gather(*reads, return_exceptions=True):
        if result is not None:
            raise result


def _workload_of(template: Object) -> Workload | None:
    """Return the Deployment or StatefulSet to which a ResourceClaimTemplate belongs, or None.

    `kubectl bluetooth use` records that on its templates. Its label alone is not enough, because
    any tenant can put the label on a template.
    """
    workload = Template.parse({"metadata": template["metadata"]}).workload
    return workload if workload.kind in KINDS and workload.name else None


def _for_scheduling(node: Object) -> Object:
    """Reduce a Node to its labels and its spec. Its status changes with each heartbeat."""
    kept = ("name", "uid", "resourceVersion", "labels")
    metadata = {key: value for key, value in node["metadata"].items() if key in kept}
    return {"kind": NODES.kind, "metadata": metadata, "spec": node.get("spec", {})}


def _without_charge(peripheral: Object) -> Object:
    """Remove the charge from a Peripheral, because no forecast depends on it."""
    status = dict(peripheral.get("status", {}))
    for key in ("battery", "lastBattery"):
        status.pop(key, None)
    return {**without_version(peripheral), "status": status}
