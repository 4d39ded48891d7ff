"""A read-only view of a cluster's pods, claims and Bluetooth controllers at one point in time.

Throughout this package, a "controller" is a Bluetooth device such as a gamepad, not a Kubernetes
controller. A "template" is a ResourceClaimTemplate.
"""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, wraps
from typing import Any, Concatenate, ParamSpec, TypeVar

from ..devices.ownership import RESERVED_FOR
from ..devices.verdict import fault, verdict
from ..finding import Finding
from ..kinds.claims import Claim, DeviceClass, Devices, Template
from ..kinds.metadata import Object, Resource
from ..kinds.nodes import Node
from ..kinds.peripherals import Peripheral
from ..kinds.pods import Event, Pod
from ..kinds.quotas import Quota
from ..kinds.slices import Device, Slice, TaintRule
from ..kinds.storage import PersistentVolume, VolumeClaim
from ..kinds.taints import Taint
from ..kinds.workloads import WorkloadObject
from ..names import GROUP, address_of
from ..selectors import Verdict
from ..workloads import SCREEN, Workload

_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_Kind = TypeVar("_Kind", bound=Resource)
_Arguments = ParamSpec("_Arguments")
_Result = TypeVar("_Result")


def once_per_state(
    function: Callable[Concatenate[ClusterState, _Arguments], _Result],
) -> Callable[Concatenate[ClusterState, _Arguments], _Result]:
    """Keep the results of a pure function for as long as the state, its first argument, exists.

    The other arguments have to be hashable, and no caller may change the result.
    """

    @wraps(function)
    def cached(
        cluster: ClusterState, /, *args: _Arguments.args, **named: _Arguments.kwargs
    ) -> _Result:
        key = (function, args, *named.items())
        if key not in cluster.results:
            cluster.results[key] = function(cluster, *args, **named)
        result: _Result = cluster.results[key]
        return result

    return cached


@dataclass(frozen=True)
class Controller:
    """A Bluetooth device, such as a gamepad, as a ResourceSlice of this driver lists it.

    It can also be the media bus of a radio, which a pod claims to provide Bluetooth audio.
    """

    # The name in the slice. For a paired device, it is also the name of the Peripheral.
    name: str
    node: str
    attributes: Mapping[str, Any]
    taints: Sequence[Taint]
    # The ResourceClaim to which the device is allocated, as namespace/name. Empty if it is free.
    claim: str
    # The text that names the device in a command, as `Peripheral.argument`.
    argument: str
    # Whether a DeviceTaintRule has a selector that may match it, but that cannot be evaluated.
    may_have_more_taints: bool = False

    def __str__(self) -> str:
        address = address_of(self.name)
        name = self.attributes.get("name")
        return f"{name} ({address})" if name else address

    @property
    def is_media_bus(self) -> bool:
        """Whether this is a radio's media bus, which pods claim for audio, not a paired device."""
        return "kind" in self.attributes

    @property
    def is_on(self) -> bool:
        """Whether the controller is connected. A media bus counts as connected."""
        return self.attributes.get("connected") is not False

    @property
    def reserved_for(self) -> str:
        """The only namespace whose pods may get the controller; empty if any namespace may."""
        return str(self.attributes.get(RESERVED_FOR, ""))

    def is_kept_from(self, namespace: str) -> bool:
        """Return whether the controller is reserved for a namespace other than this one."""
        return self.reserved_for not in ("", namespace)


@dataclass(frozen=True)
class ClusterState:
    """The pods, claims and other Kubernetes objects of a cluster, as they were read at one time.

    They are examined to find out whether workloads have received their Bluetooth controllers.
    `workloads` is indexed by Workload. The other mappings are indexed by namespace/name, or by the
    name of an object without a namespace.
    """

    pods: Mapping[str, Pod] = field(default_factory=dict)
    workloads: Mapping[Workload, WorkloadObject] = field(default_factory=dict)
    claims: Mapping[str, Claim] = field(default_factory=dict)
    templates: Mapping[str, Template] = field(default_factory=dict)
    classes: Mapping[str, DeviceClass] = field(default_factory=dict)
    slices: Sequence[Slice] = ()
    peripherals: Mapping[str, Peripheral] = field(default_factory=dict)
    nodes: Mapping[str, Node] = field(default_factory=dict)
    # The events of pods.
    events: Sequence[Event] = ()
    taint_rules: Sequence[TaintRule] = ()
    quotas: Mapping[str, Quota] = field(default_factory=dict)
    volume_claims: Mapping[str, VolumeClaim] = field(default_factory=dict)
    volumes: Mapping[str, PersistentVolume] = field(default_factory=dict)
    # The kinds that the user may not read, such as "Node". Their fields are empty.
    unreadable: frozenset[str] = frozenset()
    # True for the web page, which reads no pods, and only some workloads and claims.
    is_partial: bool = False
    # The time at which the objects were read, in seconds since the epoch.
    now: float = field(default_factory=time.time)
    # The workloads that can be read, but that the web page may not stop.
    fixed: Collection[Workload] = ()
    # Whether an admission policy keeps claims from the devices of other namespaces. None if that is
    # unknown, or if no device is reserved.
    has_reservation_policy: bool | None = None
    # The cache of `once_per_state`. A copy of the state begins with an empty cache.
    results: dict[object, Any] = field(default_factory=dict, init=False, repr=False, compare=False)

    @classmethod
    def of(
        cls,
        objects: Iterable[Object],
        unreadable: Iterable[str] = (),
        *,
        is_partial: bool = False,
        fixed: Collection[Workload] = (),
        has_reservation_policy: bool | None = None,
    ) -> ClusterState:
        """Parse objects of any kinds. `unreadable` names the kinds that the user may not read.

        Each object needs its field `kind`. kubectl adds that field to the items of a list, but the
        API server does not. ResourceSlices have to be those of this driver.
        """
        by_kind: dict[str, list[Object]] = defaultdict(list)
        for item in objects:
            by_kind[item["kind"]].append(item)

        def by_key(kind: str, parse: Callable[[Object], _Kind]) -> dict[str, _Kind]:
            return {parsed.key: parsed for parsed in map(parse, by_kind[kind])}

        workloads = (
            WorkloadObject.parse(item) for kind in _WORKLOAD_KINDS for item in by_kind[kind]
        )
        peripherals = Peripheral.parse_all(by_kind["Peripheral"])
        return cls(
            pods=by_key("Pod", Pod.parse),
            workloads={item.workload: item for item in workloads},
            claims=by_key("ResourceClaim", Claim.parse),
            templates=by_key("ResourceClaimTemplate", Template.parse),
            classes=by_key("DeviceClass", DeviceClass.parse),
            slices=[*map(Slice.parse, by_kind["ResourceSlice"])],
            peripherals={known.name: known for known in peripherals},
            nodes=by_key("Node", Node.parse),
            events=[*map(Event.parse, by_kind["Event"])],
            taint_rules=[*map(TaintRule.parse, by_kind["DeviceTaintRule"])],
            quotas=by_key("ResourceQuota", Quota.parse),
            volume_claims=by_key("PersistentVolumeClaim", VolumeClaim.parse),
            volumes=by_key("PersistentVolume", PersistentVolume.parse),
            unreadable=frozenset(unreadable),
            is_partial=is_partial,
            fixed=fixed,
            has_reservation_policy=has_reservation_policy,
        )

    @cached_property
    def controllers(self) -> list[Controller]:
        """All devices that the driver's ResourceSlices list, each with the claim that uses it.

        The devices of one node are in the order in which the scheduler allocates them.
        """
        # A user who may read only one namespace sees the claims of other namespaces only in the
        # status of the Peripherals.
        holders = {name: key for name, known in self.peripherals.items() for key in known.claims}
        holders |= {
            result.device: key
            for key, claim in self.claims.items()
            for result in claim.results
            if not result.has_admin_access
        }
        return [
            Controller(
                device.name,
                listed.node,
                device.attributes,
                self._taints_of(listed.pool, device),
                holders.get(device.name, ""),
                self.paired(device.name).argument,
                bool(self._rules_with(Verdict.UNKNOWN, listed.pool, device)),
            )
            for listed in self.slices
            for device in listed.devices
        ]

    def _taints_of(self, pool: str, device: Device) -> list[Taint]:
        """Return the taints that a device has in its ResourceSlice and from DeviceTaintRules."""
        rules = self._rules_with(Verdict.MATCHES, pool, device)
        return [*device.taints, *(rule.taint for rule in rules)]

    def _rules_with(self, verdict: Verdict, pool: str, device: Device) -> list[TaintRule]:
        """Return the DeviceTaintRules that have this verdict for a device."""
        rules = self.taint_rules
        return [rule for rule in rules if rule.verdict(pool, device, self.classes) is verdict]

    @cached_property
    def _controllers_by_name(self) -> Mapping[str, Controller]:
        # While a radio moves, two slices can list a device. The first slice then counts.
        return {controller.name: controller for controller in reversed(self.controllers)}

    def controller(self, name: str) -> Controller | None:
        """Return the controller whose Peripheral has this name, or None if no slice lists it."""
        return self._controllers_by_name.get(name)

    def paired(self, name: str) -> Peripheral:
        """Return the parsed Peripheral with this name, or an empty Peripheral if it is unknown."""
        return self.peripherals.get(name) or Peripheral.parse({"metadata": {"name": name}})

    def watchers_of(self, controller: Controller) -> list[Claim]:
        """Return the prepared claims that have admin access to a controller."""
        return [
            claim
            for claim in map(self.claims.get, self.paired(controller.name).claims)
            if claim is not None
            if any(it.device == controller.name and it.has_admin_access for it in claim.results)
        ]

    def fault_of(self, controller: Controller) -> Finding | None:
        """Return a finding if a controller's Peripheral keeps it from pods, otherwise None."""
        return self._faults.get(controller.name)

    @cached_property
    def _faults(self) -> Mapping[str, Finding | None]:
        return {
            name: fault(known, str(self.controller(name) or known))
            for name, known in self.peripherals.items()
        }

    def link_fault_of(self, controller: Controller) -> Finding | None:
        """Return a problem if a ready controller cannot connect, as on a cable."""
        found = verdict(self.paired(controller.name))
        return found if found is not None and found.status == "problem" else None

    def events_of(self, pod: Pod) -> list[Event]:
        """Return the events of a pod, beginning with the event that has occurred last."""
        own = (event for event in self.events if event.about == pod.metadata.uid)
        # The API server lists the events of a pod in the order of their creation.
        return sorted(own, key=lambda event: event.time)[::-1]

    def with_workload(self, item: Object) -> ClusterState:
        """Return a copy of this cluster with a workload, which the user may get but not list."""
        parsed = WorkloadObject.parse(item)
        return replace(self, workloads={parsed.workload: parsed, **self.workloads})

    def our_names(self, known: Mapping[str, Claim | Template], namespace: str) -> list[str]:
        """Return the names of a namespace's claims or templates that request this driver's devices.

        `known` contains the claims or the templates to search.
        """
        return [
            item.name
            for item in known.values()
            if item.namespace == namespace and self.is_ours(item.devices)
        ]

    def users(self, claim: str) -> list[Pod]:
        """Return the known pods for which a claim, given as namespace/name, is reserved."""
        return [self.pods[key] for key in self.user_names(claim) if key in self.pods]

    def can_stop(self, workload: Workload) -> bool:
        """Return whether a workload is a known Deployment or StatefulSet that may be scaled."""
        return bool(workload.use) and workload in self.workloads and workload not in self.fixed

    def screen_of(self, workload: Workload) -> str:
        """Return the name of a workload's screen; empty if it has none, or cannot be read."""
        item = self.workloads.get(workload)
        return item.labels.get(SCREEN, "") if item is not None else ""

    def user_names(self, key: str) -> list[str]:
        """Return the users of a claim. The claim and its users are given as namespace/name."""
        claim = self.claims.get(key)
        if claim is None:
            return []
        return [f"{claim.namespace}/{user.name}" for user in claim.reserved_for]

    def classes_of(self, devices: Devices) -> list[DeviceClass]:
        """Return the DeviceClasses that a claim names, as far as they exist."""
        names = dict.fromkeys(option.device_class for option in devices.options)
        return [self.classes[name] for name in names if name in self.classes]

    def is_ours(self, devices: Devices) -> bool:
        """Return whether a claim requests a device of this driver.

        It does if the name of the driver occurs in the name of a DeviceClass, or in a selector, a
        block of parameters or a toleration of the claim or its DeviceClasses.
        """
        texts = [block.driver for block in devices.config]
        for option in devices.options:
            texts += (option.device_class, *option.selectors)
            texts += (toleration.key for toleration in option.tolerations)
        for device_class in self.classes_of(devices):
            texts += device_class.selectors
            texts += (block.driver for block in device_class.config)
        return any(GROUP in text for text in texts)
