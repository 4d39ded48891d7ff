"""The objects of a cluster that the scheduler reads to allocate a claim."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from draplugin.api import DeviceClass, ResourceClaim, ResourceClaimTemplate, ResourceSlice, read
from draplugin.api._codec import decode
from draplugin.api._deviceclass import DeviceSelector
from draplugin.api._models import Readable, plain
from draplugin.api._versions import GROUP
from draplugin.api.claim import DeviceToleration, RequestOption
from draplugin.api.nodes import NodeSelector
from draplugin.api.slice import Device, DeviceTaint, ResourceSliceSpec
from draplugin.cel import NEWEST, Version

from . import _extended
from . import _workloads as workloads
from ._matching import DeviceId, SelectorResult, evaluate, selector_input
from ._taint_rules import apply_rules, completed
from ._workloads import items_at, mapping_at


@dataclass(frozen=True, slots=True)
class Node:
    """A node with the name, labels and taints by which slices and pods select it.

    `is_known` is false if there is no Node object and the name comes from a slice. The labels and
    taints are then missing.
    """

    name: str
    labels: Mapping[str, str] = field(default_factory=dict, hash=False)
    taints: tuple[DeviceTaint, ...] = ()
    is_known: bool = True

    def can_access(self, selection: ResourceSliceSpec | Device) -> bool:
        """Return whether this node can access a slice or device, given its node selection.

        If `node_name` is set, the other fields of the selection are ignored.
        """
        if selection.node_name:
            return self.name == selection.node_name
        selector = selection.node_selector
        is_selected = selector is not None and selector.matches(self.name, self.labels)
        return bool(selection.all_nodes) or is_selected


@dataclass(frozen=True, slots=True)
class PodClaim:
    """An entry of a pod's `resourceClaims`: the name of its claim or of its template."""

    name: str
    claim: str = ""
    template: str = ""


@dataclass(frozen=True, slots=True)
class Pod:
    """The fields of a pod that decide where it can run and which claims it uses.

    `is_created` is true if the pod exists in a cluster, and not only in a manifest. `unscheduled`
    is the scheduler's reason for not placing the pod.
    """

    namespace: str
    name: str
    node: str = ""
    node_selector: Mapping[str, str] = field(default_factory=dict, hash=False)
    claims: tuple[PodClaim, ...] = ()
    affinity: NodeSelector | None = None
    tolerations: tuple[DeviceToleration, ...] = ()
    gates: tuple[str, ...] = ()
    scheduler: str = ""
    is_created: bool = False
    is_starting: bool = False
    unscheduled: str = ""
    # The extended resources for which the scheduler has yet to make a claim.
    limits: Mapping[str, int] = field(default_factory=dict, hash=False)


# Driver and name of a pool -> its slices.
_Pools = dict[tuple[str, str], list[ResourceSlice]]


@dataclass(frozen=True, slots=True)
class ClusterState:
    """The objects that an explanation is based on; `classes` are keyed by name.

    All searches for devices in one state share a limit of steps.
    """

    classes: Mapping[str, DeviceClass] = field(default_factory=dict, hash=False)
    slices: tuple[ResourceSlice, ...] = ()
    claims: tuple[ResourceClaim, ...] = ()
    nodes: tuple[Node, ...] = ()
    templates: tuple[ResourceClaimTemplate, ...] = ()
    pods: tuple[Pod, ...] = ()
    # The Kubernetes version whose scheduler is imitated.
    server: Version = field(default=NEWEST, kw_only=True)
    # The number of steps that searches have taken, under "all". Copies of this state share it.
    steps: dict[str, int] = field(default_factory=dict, compare=False, kw_only=True)
    # A cache of selector results by expression and device. Copies of this state with other claims
    # share it.
    results: dict[tuple[str, DeviceId], bool | str] = field(default_factory=dict, compare=False)
    # A cache that is derived from the slices. Copies of this state with other claims share it.
    index: dict[str | None, _Pools] = field(default_factory=dict, compare=False, repr=False)
    # A cache that is derived from the claims, so each copy of this state has its own.
    usage: dict[str, Any] = field(default_factory=dict, init=False, compare=False, repr=False)
    # Caches of the results of searches, and of what lint says about selectors.
    outcomes: dict[Any, Any] = field(default_factory=dict, init=False, compare=False, repr=False)
    mistakes: dict[str, str] = field(default_factory=dict, init=False, compare=False, repr=False)

    def pools_by_node(self) -> Mapping[str | None, _Pools]:
        """Return the pools by the name of each node that one of their slices names.

        Pools with a slice that has no `nodeName` are listed under the key None.
        """
        if not self.index:
            pools: _Pools = {}
            for resource_slice in self.slices:
                spec = resource_slice.spec
                slices = pools.setdefault(key := (spec.driver, spec.pool.name), [])
                slices.append(resource_slice)
                self.index.setdefault(spec.node_name or None, {})[key] = slices
        return self.index

    def claim(self, namespace: str, name: str) -> ResourceClaim | None:
        """Find a claim by name."""
        return next(
            (claim for claim in self.claims if claim_key(claim) == f"{namespace}/{name}"), None
        )

    def template(self, namespace: str, name: str) -> ResourceClaimTemplate | None:
        """Find a template by name."""
        return next(
            (
                template
                for template in self.templates
                if claim_key(template) == f"{namespace}/{name}"
            ),
            None,
        )

    def class_selectors(self, name: str) -> tuple[DeviceSelector, ...]:
        """Return the selectors of a class, or none if it does not exist."""
        return self.classes[name].spec.selectors if name in self.classes else ()

    def selectors(self, option: RequestOption) -> list[tuple[str, str]]:
        """Return a label and the expression of each selector that applies to a request.

        The selectors of the class come first, then the selectors of the request.
        """
        name = option.spec.device_class_name
        groups = (
            (f"class {name}", self.class_selectors(name)),
            (f"request {option.name}", option.spec.selectors),
        )
        return [
            (f"selector {index} of {owner}", selector.expression)
            for owner, selectors in groups
            for index, selector in enumerate(selectors)
        ]

    def match(self, offered: DeviceId, device: Device, option: RequestOption) -> SelectorResult:
        """Evaluate the selectors of a request and its class on a device, until one is not true."""
        for name, expression in self.selectors(option):
            key = (expression, offered)
            if key not in self.results:
                self.results[key] = evaluate(expression, selector_input(offered.driver, device))
            result = self.results[key]
            if result is not True:
                reason = f"{name}: {result}" if result else f"{name} is false"
                return SelectorResult(reason, expression, bool(result))
        return SelectorResult()

    def known_nodes(self) -> tuple[Node, ...]:
        """Return the nodes. Without Node objects, return the nodes that the slices name."""
        if self.nodes:
            return self.nodes
        names = {slice_.spec.node_name for slice_ in self.slices if slice_.spec.node_name}
        names |= {
            device.node_name
            for slice_ in self.slices
            for device in slice_.spec.devices or ()
            if device.node_name
        }
        return tuple(Node(name, is_known=False) for name in sorted(map(str, names)) or ["any-node"])


def claim_key(claim: ResourceClaim | ResourceClaimTemplate) -> str:
    """Return `namespace/name` of a claim or template."""
    return f"{claim.metadata.namespace or 'default'}/{claim.metadata.name}"


def read_cluster(
    objects: Iterable[Readable], *, skip_invalid: bool = False, server: Version = NEWEST
) -> ClusterState:
    """Read plain objects, in any API version, into a `ClusterState`.

    DeviceTaintRules become taints of the devices that they select. Objects of other kinds are
    ignored, as are invalid ones with `skip_invalid`; otherwise they raise a ValueError. `server` is
    the Kubernetes version whose rules an explanation follows.
    """
    by_kind: dict[str, list[Any]] = {}
    for obj in map(plain, objects):
        kind = str(obj.get("kind", ""))
        if kind == "DeviceTaintRule":
            by_kind.setdefault(kind, []).append(completed(obj, server))
        elif str(obj.get("apiVersion", "")).startswith(f"{GROUP}/"):
            try:
                value = read(obj)
            except ValueError as error:
                if skip_invalid:
                    continue
                metadata = obj.get("metadata")
                name = metadata.get("name") if isinstance(metadata, Mapping) else None
                raise ValueError(f"{kind} {name or '(no name)'}: {error}") from error
            items = getattr(value, "items", None)
            for item in items if isinstance(items, tuple) else (value,):
                by_kind.setdefault(kind.removesuffix("List"), []).append(item)
        elif obj.get("apiVersion") == "v1" and kind == "Node":
            by_kind.setdefault(kind, []).append(_node(obj))
        elif (obj.get("apiVersion"), kind) == ("v1", "Pod") or _needs_devices(obj):
            by_kind.setdefault("Pod", []).append(_pod(obj))
    rules = sorted(by_kind.get("DeviceTaintRule", []), key=_name)
    classes = {value.metadata.name: value for value in by_kind.get("DeviceClass", [])}
    return ClusterState(
        classes,
        tuple(apply_rules(value, rules, classes) for value in by_kind.get("ResourceSlice", [])),
        tuple(by_kind.get("ResourceClaim", [])),
        tuple(by_kind.get("Node", [])),
        tuple(by_kind.get("ResourceClaimTemplate", [])),
        tuple(by_kind.get("Pod", [])),
        server=server,
    )


def _needs_devices(obj: Mapping[str, Any]) -> bool:
    spec = mapping_at(obj, *workloads.POD_SPECS.get(str(obj.get("kind")), ("-",)))
    return workloads.uses_claims(obj) or bool(_extended.counts(spec))


def _name(obj: Mapping[str, Any]) -> str:
    return str(mapping_at(obj, "metadata").get("name", ""))


def _node(obj: Mapping[str, Any]) -> Node:
    spec = mapping_at(obj, "spec")
    taints = [decode(DeviceTaint, taint)[0] for taint in items_at(spec, "taints")]
    if spec.get("unschedulable"):
        taints.insert(0, DeviceTaint("node.kubernetes.io/unschedulable", "NoSchedule"))
    return Node(_name(obj), dict(mapping_at(obj, "metadata", "labels")), tuple(taints))


def _pod(obj: Mapping[str, Any]) -> Pod:
    """Convert a Pod object, or the pod template of a workload, to a `Pod`.

    A field of a wrong type is treated as missing.
    """
    metadata = mapping_at(obj, "metadata")
    status = mapping_at(obj, "status")
    spec = mapping_at(obj, *workloads.POD_SPECS[obj["kind"]])
    made = items_at(status, "resourceClaimStatuses")
    generated = {str(entry.get("name")): entry.get("resourceClaimName") for entry in made}
    claims = tuple(
        PodClaim(
            str(entry.get("name", "")),
            str(entry.get("resourceClaimName") or generated.get(str(entry.get("name"))) or ""),
            str(entry.get("resourceClaimTemplateName") or ""),
        )
        for written in items_at(spec, "resourceClaims")
        # The old form with `source` is accepted here; lint reports it.
        for entry in [{**mapping_at(written, "source"), **written}]
    )
    if extended := mapping_at(status, "extendedResourceClaimStatus").get("resourceClaimName"):
        claims += (PodClaim("extended-resources", str(extended)),)
    # A pod that was placed without such a claim has its resources from a device plugin.
    is_decided = extended or (spec.get("nodeName") and metadata.get("uid"))
    required = mapping_at(spec, "affinity", "nodeAffinity", _REQUIRED)
    tolerations = (decode(DeviceToleration, item)[0] for item in items_at(spec, "tolerations"))
    waiting = (
        condition
        for condition in items_at(status, "conditions")
        if condition.get("reason") in ("Unschedulable", "SchedulerError")
    )
    return Pod(
        str(metadata.get("namespace") or "default"),
        _name(obj),
        str(spec.get("nodeName") or ""),
        dict(mapping_at(spec, "nodeSelector")),
        claims,
        affinity=decode(NodeSelector, required)[0] if required else None,
        tolerations=tuple(
            replace(toleration, operator=toleration.operator or "Equal")
            for toleration in tolerations
        ),
        gates=tuple(str(gate.get("name")) for gate in items_at(spec, "schedulingGates")),
        scheduler=str(spec.get("schedulerName") or ""),
        is_created=bool(metadata.get("uid")) and obj["kind"] == "Pod",
        is_starting=status.get("phase") == "Pending" and bool(spec.get("nodeName")),
        unscheduled=next((str(item.get("message") or item["reason"]) for item in waiting), ""),
        limits={} if is_decided else _extended.counts(spec),
    )


_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
