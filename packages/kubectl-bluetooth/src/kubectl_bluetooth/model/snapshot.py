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

from .devices.ownership import RESERVED_FOR
from .devices.verdict import fault, verdict
from .finding import Finding
from .kinds.claims import Claim, DeviceClass, Devices, Template
from .kinds.metadata import Object, Resource
from .kinds.nodes import Node
from .kinds.peripherals import Peripheral
from .kinds.pods import Event, Pod
from .kinds.quotas import Quota
from .kinds.slices import Device, Slice, TaintRule
from .kinds.storage import PersistentVolume, VolumeClaim
from .kinds.taints import Taint
from .kinds.workloads import WorkloadObject
from .names import GROUP, address_of
from .selectors import Verdict
from .workloads import SCREEN, Workload

# The longest value of a device attribute in a ResourceSlice, in bytes.
MAX_NAME = 64
_NO_INPUT_NODE = f"{GROUP}/no-input-node"
_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_Kind = TypeVar("_Kind", bound=Resource)
_Arguments = ParamSpec("_Arguments")
_Result = TypeVar("_Result")


def once_per_snapshot(
    function: Callable[Concatenate[Snapshot, _Arguments], _Result],
) -> Callable[Concatenate[Snapshot, _Arguments], _Result]:
    """Keep the results of a pure function for as long as the snapshot, its first argument, exists.

    The other arguments have to be hashable, and no caller may change the result.
    """

    @wraps(function)
    def cached(cluster: Snapshot, /, *args: _Arguments.args, **named: _Arguments.kwargs) -> _Result:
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
class Snapshot:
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
    # The cache of `once_per_snapshot`. A copy of the snapshot begins with an empty cache.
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
    ) -> Snapshot:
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

    @cached_property
    def switched_on(self) -> Snapshot:
        """A copy of these cluster objects as they would be if the user switched all controllers on.

        Unlike `all_connected`, the copy also lacks the taints of a controller that is off.
        """

        def without_taints(device: Device) -> Device:
            taints = tuple(taint for taint in device.taints if not _is_for_sleep(taint))
            return device._replace(taints=taints)

        return self.all_connected._with_devices(without_taints)

    @cached_property
    def all_connected(self) -> Snapshot:
        """A copy of these cluster objects in which every Bluetooth device is marked as connected.

        The copy shows whether a claim would match if the user switched the controllers on.
        """
        return self.with_attribute("connected", True)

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

    def with_attribute(self, name: str, value: object, device: str = "") -> Snapshot:
        """Return a copy of this cluster in which a device's attribute `name` is set to `value`.

        If `device` is empty, the attribute is set on every device.
        """

        def changed(found: Device) -> Device:
            if device not in ("", found.name):
                return found
            return found._replace(attributes={**found.attributes, name: value})

        return self._with_devices(changed)

    def with_connected(self, name: str) -> Snapshot:
        """Return a copy of this cluster as it would be if the user switched one controller on.

        The operator then lists the controller before those that are off.
        """
        changed = self.with_attribute("connected", True, name)
        first = {found.name for found in changed.controllers if found.is_on}

        def rank(device: Device) -> tuple[bool, bool]:
            return self.paired(device.name).is_shared, device.name not in first

        return changed._with_lists(lambda devices: sorted(devices, key=rank))

    def with_reservations(self, names: Collection[str], namespace: str) -> Snapshot:
        """Return a copy of this cluster whose slices reserve these devices for a namespace."""

        def reserved(device: Device) -> Device:
            if device.name not in names:
                return device
            return device._replace(attributes={**device.attributes, RESERVED_FOR: namespace})

        return self._with_devices(reserved)

    def without_sharing(self, names: Collection[str]) -> Snapshot:
        """Return a copy of this cluster in which these keyboards of the node belong to pods."""

        def for_pods(device: Device) -> Device:
            known = self.paired(device.name)
            if known.name not in names or known.is_blocked or known.is_deleted:
                return device
            taints = tuple(taint for taint in device.taints if taint.key != _NO_INPUT_NODE)
            return Device(device.name, as_available(device.attributes, known), taints)

        peripherals = {
            name: replace(known, is_shared=False) if name in names else known
            for name, known in self.peripherals.items()
        }
        return replace(self._with_devices(for_pods), peripherals=peripherals)

    def without_device(self, name: str) -> Snapshot:
        """Return a copy of this cluster whose ResourceSlices do not list a device."""
        return self._with_lists(lambda devices: (found for found in devices if found.name != name))

    def on_node(self, node: str) -> Snapshot:
        """Return a copy of this cluster that has only the controllers of one node."""
        return replace(self, slices=[listed for listed in self.slices if listed.node == node])

    def with_workload(self, item: Object) -> Snapshot:
        """Return a copy of this cluster with a workload, which the user may get but not list."""
        parsed = WorkloadObject.parse(item)
        return replace(self, workloads={parsed.workload: parsed, **self.workloads})

    def with_screens(self, screens: Mapping[Workload, str]) -> Snapshot:
        """Return a copy of this cluster in which some workloads are on these screens."""
        workloads = dict(self.workloads)
        for workload, screen in screens.items():
            item = workloads[workload]
            metadata = item.metadata._replace(labels={**item.labels, SCREEN: screen})
            workloads[workload] = replace(item, metadata=metadata)
        return replace(self, workloads=workloads)

    def _with_devices(self, changed: Callable[[Device], Device]) -> Snapshot:
        """Return a copy of this cluster in which a function has changed each device."""
        return self._with_lists(lambda devices: map(changed, devices))

    def _with_lists(self, changed: Callable[[Sequence[Device]], Iterable[Device]]) -> Snapshot:
        """Return a copy of this cluster in which a function has changed each slice's devices."""
        slices = [listed._replace(devices=tuple(changed(listed.devices))) for listed in self.slices]
        return replace(self, slices=slices)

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
        return [self.pods[key] for key in self._reserved_for(claim) if key in self.pods]

    def can_stop(self, workload: Workload) -> bool:
        """Return whether a workload is a known Deployment or StatefulSet that may be scaled."""
        return bool(workload.use) and workload in self.workloads and workload not in self.fixed

    def screen_of(self, workload: Workload) -> str:
        """Return the name of a workload's screen; empty if it has none, or cannot be read."""
        item = self.workloads.get(workload)
        return item.labels.get(SCREEN, "") if item is not None else ""

    def keepers(self, controller: Controller, own: Workload) -> set[Workload] | None:
        """Return the workloads that keep a claimed controller, or None if they are not known.

        A workload keeps the controller if its pod goes on running, or is about to be replaced.
        `own` is a workload to recognise even if its object cannot be read.
        """
        if controller.claim in self.claims and not self.is_partial:
            return set(self._keepers_of_claim(controller.claim))
        names = self.pod_names(controller)
        users = {user for name in names for user in self._workloads_of_pod(name)}
        if any(map(own.has_pod, names)):
            users.add(own)
        if not users:
            return None
        return {user for user in users if user == own or self._has_replicas(user)}

    @once_per_snapshot
    def _keepers_of_claim(self, claim: str) -> list[Workload]:
        pods = self.users(claim)
        return [pod.workload for pod in pods if pod.is_live or self._has_replicas(pod.workload)]

    @once_per_snapshot
    def _workloads_of_pod(self, pod: str) -> list[Workload]:
        """Return the workloads that can have a pod with this namespace/name."""
        return [workload for workload in self.workloads if workload.has_pod(pod)]

    def is_being_released(self, controller: Controller) -> bool:
        """Return whether a controller is still allocated, although all its pods are ending."""
        if controller.claim not in self.claims:
            return False
        if self.is_partial:
            names = self.pod_names(controller)
            users = [user for name in names for user in self._workloads_of_pod(name)]
            return bool(users) and not any(map(self._has_replicas, users))
        reserved = self.claims[controller.claim].reserved_for
        is_for_pods = bool(reserved) and all(user.is_pod for user in reserved)
        return is_for_pods and not any(pod.is_live for pod in self.users(controller.claim))

    @once_per_snapshot
    def claims_of_pods(self, workload: Workload) -> list[Claim]:
        """Return the claims that the pods of a workload own or use, judging by the pods' names."""
        found = []
        for claim in self.claims.values():
            owners = (f"{claim.namespace}/{owner.name}" for owner in claim.metadata.owners)
            if any(map(workload.has_pod, (*self._reserved_for(claim.key), *owners))):
                found.append(claim)
        return found

    def has_waiting_claim(self, workload: Workload) -> bool:
        """Return whether the web page can see a claim of a workload that waits for controllers."""
        claims = self.claims_of_pods(workload) if self.is_partial else []
        return any(not claim.is_allocated and self.is_ours(claim.devices) for claim in claims)

    def _has_replicas(self, workload: Workload) -> bool:
        return workload in self.workloads and self.workloads[workload].replicas > 0

    def _reserved_for(self, key: str) -> list[str]:
        """Return the users of a claim. The claim and its users are given as namespace/name."""
        claim = self.claims.get(key)
        if claim is None:
            return []
        return [f"{claim.namespace}/{user.name}" for user in claim.reserved_for]

    def pod_names(self, controller: Controller) -> list[str]:
        """Return the pods of a controller as namespace/name, without reading any pod."""
        return self._reserved_for(controller.claim) or list(self.paired(controller.name).pods)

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


def _is_for_sleep(taint: Taint) -> bool:
    """Return whether the operator removes a taint as soon as the controller connects."""
    return taint.key == f"{GROUP}/disconnected" or taint.value == "toleration-expired"


def as_available(attributes: Mapping[str, Any], known: Peripheral) -> dict[str, Any]:
    """Return the attributes that an unavailable controller would have if pods could get it.

    Without device taints, the operator hides the input of such a controller from the scheduler, and
    sets its `inputKind` to "unavailable". The Peripheral still describes that input.
    """
    available = {name: value for name, value in attributes.items() if name != "unavailable"}
    if available.get("inputKind") == "unavailable":
        del available["inputKind"]
        available |= dict.fromkeys(("input", *known.inputs), True)
    if known.input_kind:
        available["inputKind"] = known.input_kind
    return available


def as_attribute(name: str) -> str:
    """Cut a device name to the size of a ResourceSlice attribute, as the operator does."""
    return name.encode()[:MAX_NAME].decode(errors="ignore")
