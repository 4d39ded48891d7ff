"""A read-only view of a cluster's pods, claims and Bluetooth controllers at one point in time.

Throughout this package, a "controller" is a Bluetooth device such as a gamepad, not a Kubernetes
controller. A "template" is a ResourceClaimTemplate. An "option" is one alternative of a request in
a claim: the request's field `exactly`, or one entry of its `firstAvailable`.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from .finding import Finding
from .objects import GROUP, Object, Peripheral, address_of
from .ownership import NOT_SHARED, RESERVED_FOR, kept_by_node
from .verdict import verdict
from .workloads import Workload

# The longest value of a device attribute in a ResourceSlice, in bytes.
MAX_NAME = 64
_NO_INPUT_NODE = f"{GROUP}/no-input-node"


@dataclass(frozen=True)
class Controller:
    """A Bluetooth device, such as a gamepad, as a ResourceSlice of this driver lists it.

    It can also be the media bus of a radio, which a pod claims to provide Bluetooth audio.
    """

    # The name in the slice. For a paired device, it is also the name of the Peripheral.
    name: str
    node: str
    attributes: Mapping[str, Any]
    taints: Sequence[Object]
    # The ResourceClaim to which the device is allocated, as namespace/name. Empty if it is free.
    claim: str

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

    pods: Mapping[str, Object] = field(default_factory=dict)
    workloads: Mapping[Workload, Object] = field(default_factory=dict)
    claims: Mapping[str, Object] = field(default_factory=dict)
    templates: Mapping[str, Object] = field(default_factory=dict)
    classes: Mapping[str, Object] = field(default_factory=dict)
    slices: Mapping[str, Object] = field(default_factory=dict)
    peripherals: Mapping[str, Object] = field(default_factory=dict)
    # The Nodes. Empty if the user may not list them.
    nodes: Mapping[str, Object] = field(default_factory=dict)
    # The events of pods. They are read only while a pod with a claim is pending.
    events: Mapping[str, Object] = field(default_factory=dict)
    # The DeviceTaintRules, which are read in the same case.
    taint_rules: Mapping[str, Object] = field(default_factory=dict)
    # True if this contains only what the web page may read: the Peripherals, the templates, and
    # some workloads and claims.
    is_partial: bool = False
    # The time at which the objects were read, in seconds since the epoch.
    now: float = field(default_factory=time.time)
    # The workloads that can be read, but that the web page may not stop.
    fixed: Collection[Workload] = ()
    # Whether an admission policy keeps claims from the devices of other namespaces. None if that is
    # unknown, or if no device is reserved.
    has_reservation_policy: bool | None = None

    @classmethod
    def partial(
        cls,
        peripherals: Sequence[Object],
        templates: Sequence[Object],
        workloads: Mapping[Workload, Object],
        claims: Sequence[Object] = (),
        fixed: Collection[Workload] = (),
    ) -> Snapshot:
        """Build a Snapshot for the web page, which may not read pods, nodes, classes or slices.

        The ResourceSlices are reconstructed from the Peripherals, in the order of the operator.
        """
        by_age = sorted(peripherals, key=lambda item: item["metadata"].get("creationTimestamp", ""))
        parsed = [*map(Peripheral.parse, by_age)]
        on = [known for known in parsed if known.connected.status == "True"]
        off = [known for known in parsed if known.connected.status != "True"]
        off.sort(key=lambda known: known.last_connected_at, reverse=True)
        slices: dict[str, Object] = {}
        for known in sorted((*on, *off), key=lambda known: known.is_shared):
            empty: Object = {"spec": {"nodeName": known.node, "devices": []}}
            slices.setdefault(known.node, empty)["spec"]["devices"].append(_device_of(known))
        return cls(
            workloads=workloads,
            templates={key_of(item): item for item in templates},
            slices=slices,
            peripherals={key_of(item): item for item in peripherals},
            claims={key_of(item): item for item in claims},
            is_partial=True,
            fixed=fixed,
        )

    @cached_property
    def controllers(self) -> list[Controller]:
        """All devices that the driver's ResourceSlices list, each with the claim that uses it.

        The devices of one node are in the order in which the scheduler allocates them.
        """
        # A user who may read only one namespace sees the claims of other namespaces only in the
        # status of the Peripherals.
        holders = {
            name: claim_key for name in self.peripherals for claim_key in self.paired(name).claims
        }
        holders |= {
            result["device"]: key
            for key, claim in self.claims.items()
            for result in results(claim)
            if not result.get("adminAccess")
        }
        return [
            Controller(
                device["name"],
                found["spec"].get("nodeName", ""),
                {
                    name: next(iter(typed_value.values()))
                    for name, typed_value in device.get("attributes", {}).items()
                },
                [*device.get("taints", ()), *self._taints_from_rules(found, device["name"])],
                holders.get(device["name"], ""),
            )
            for found in self.slices.values()
            for device in found["spec"].get("devices") or ()
        ]

    def _taints_from_rules(self, resource_slice: Object, device: str) -> Iterator[Object]:
        """Yield the taints that DeviceTaintRules give a device, each with its `rule`."""
        pool = resource_slice["spec"].get("pool", {}).get("name")
        own = {"driver": GROUP, "pool": pool, "device": device}
        for name, rule in self.taint_rules.items():
            selector = rule["spec"].get("deviceSelector")
            if selector is not None and selector.items() <= own.items():
                yield {**rule["spec"]["taint"], "rule": name}

    @cached_property
    def switched_on(self) -> Snapshot:
        """A copy of these cluster objects as they would be if the user switched all controllers on.

        Unlike `all_connected`, the copy also lacks the taints of a controller that is off.
        """

        def without_taints(device: Object) -> Object:
            taints = [taint for taint in device.get("taints", ()) if not _is_for_sleep(taint)]
            return {**device, "taints": taints}

        return self.all_connected._with_devices(without_taints)

    @cached_property
    def all_connected(self) -> Snapshot:
        """A copy of these cluster objects in which every Bluetooth device is marked as connected.

        The copy shows whether a claim would match if the user switched the controllers on.
        """
        return self.with_attribute("connected", True)

    def controller(self, name: str) -> Controller | None:
        """Return the controller whose Peripheral has this name, or None if no slice lists it."""
        return next((found for found in self.controllers if found.name == name), None)

    def paired(self, name: str) -> Peripheral:
        """Return the parsed Peripheral with this name, or an empty Peripheral if it is unknown."""
        return Peripheral.parse(self.peripherals.get(name, {"metadata": {"name": name}}))

    def fault_of(self, controller: Controller) -> Finding | None:
        """Return a finding if a controller's Peripheral keeps it from pods, otherwise None."""
        known = self.paired(controller.name)
        if known.is_blocked:
            unblock = f"kubectl bluetooth unblock {known.address}"
            return Finding("problem", f"{controller} is blocked.", unblock)
        if known.belongs_to_node:
            return kept_by_node(known)
        if known.ready.status == "False":
            command = f"kubectl describe peripheral {controller.name}"
            if known.ready.reason == "KeyMissing":
                command = f"kubectl bluetooth pair {known.address}"
            return Finding("problem", f"{controller}: {known.ready.message}", command)
        return None

    def link_fault_of(self, controller: Controller) -> Finding | None:
        """Return a problem if a ready controller cannot connect, as on a cable."""
        found = verdict(self.paired(controller.name))
        return found if found is not None and found.status == "problem" else None

    def events_of(self, pod: Object) -> list[Object]:
        """Return the events of a pod, beginning with the event that has occurred last."""

        def last_time(event: Object) -> str:
            observed = (event.get("series") or {}).get("lastObservedTime")
            return str(observed or event.get("lastTimestamp") or event.get("eventTime") or "")

        uid = pod["metadata"]["uid"]
        own = (event for event in self.events.values() if event["involvedObject"].get("uid") == uid)
        # The API server lists the events of a pod in the order of their creation.
        return sorted(own, key=last_time)[::-1]

    def with_attribute(self, name: str, value: object, device: str = "") -> Snapshot:
        """Return a copy of this cluster in which a device's attribute `name` is set to `value`.

        If `device` is empty, the attribute is set on every device.
        """

        def changed(found: Object) -> Object:
            attributes = {**found.get("attributes", {}), name: {"value": value}}
            return {**found, "attributes": attributes} if device in ("", found["name"]) else found

        return self._with_devices(changed)

    def with_connected(self, name: str) -> Snapshot:
        """Return a copy of this cluster as it would be if the user switched one controller on.

        The operator then lists the controller before those that are off.
        """
        changed = self.with_attribute("connected", True, name)
        first = {found.name for found in changed.controllers if found.is_on}

        def rank(device: Object) -> tuple[bool, bool]:
            return self.paired(device["name"]).is_shared, device["name"] not in first

        slices = {
            key: {"spec": {**found["spec"], "devices": sorted(found["spec"]["devices"], key=rank)}}
            for key, found in changed.slices.items()
        }
        return replace(self, slices=slices)

    def with_reservations(self, names: Collection[str], namespace: str) -> Snapshot:
        """Return a copy of this cluster whose slices reserve these devices for a namespace."""
        changed = self
        for name in names:
            changed = changed.with_attribute(RESERVED_FOR, namespace, name)
        return changed

    def without_sharing(self, names: Collection[str]) -> Snapshot:
        """Return a copy of this cluster in which these keyboards of the node belong to pods."""

        def for_pods(device: Object) -> Object:
            known = self.paired(device["name"])
            if known.name not in names or known.is_blocked or known.is_deleted:
                return device
            attributes = dict(device.get("attributes", {}))
            attributes.pop("unavailable", None)
            if known.input_kind:  # without device taints, the operator hides the kind
                attributes["inputKind"] = {"value": known.input_kind}
            taints = [taint for taint in device.get("taints", ()) if taint["key"] != _NO_INPUT_NODE]
            return {**device, "attributes": attributes, "taints": taints}

        peripherals = {
            name: {**item, "spec": item["spec"] | NOT_SHARED} if name in names else item
            for name, item in self.peripherals.items()
        }
        return replace(self._with_devices(for_pods), peripherals=peripherals)

    def without_device(self, name: str) -> Snapshot:
        """Return a copy of this cluster whose ResourceSlices do not list a device."""
        slices = {}
        for key, resource_slice in self.slices.items():
            listed = resource_slice["spec"].get("devices") or ()
            others = [device for device in listed if device["name"] != name]
            slices[key] = {"spec": {**resource_slice["spec"], "devices": others}}
        return replace(self, slices=slices)

    def on_node(self, node: str) -> Snapshot:
        """Return a copy of this cluster that has only the controllers of one node."""
        slices = {
            key: found
            for key, found in self.slices.items()
            if found["spec"].get("nodeName") == node
        }
        return replace(self, slices=slices)

    def with_workload(self, item: Object) -> Snapshot:
        """Return a copy of this cluster with a workload, which the user may get but not list."""
        return replace(self, workloads={Workload.of(item): item, **self.workloads})

    def _with_devices(self, changed: Callable[[Object], Object]) -> Snapshot:
        """Return a copy of this cluster in which a function has changed each device."""
        slices = {
            key: {
                "spec": {
                    **resource_slice["spec"],
                    "devices": [*map(changed, resource_slice["spec"].get("devices") or ())],
                }
            }
            for key, resource_slice in self.slices.items()
        }
        return replace(self, slices=slices)

    def our_names(self, known: Mapping[str, Object], namespace: str) -> list[str]:
        """Return the names of a namespace's claims or templates that request this driver's devices.

        `known` contains the claims or the templates to search.
        """
        return [
            item["metadata"]["name"]
            for item in known.values()
            if item["metadata"]["namespace"] == namespace and self.is_ours(devices_of(item))
        ]

    def users(self, claim: str) -> list[Object]:
        """Return the known pods for which a claim, given as namespace/name, is reserved."""
        namespace = claim.partition("/")[0]
        status = self.claims.get(claim, {}).get("status", {})
        keys = (f"{namespace}/{user['name']}" for user in status.get("reservedFor", ()))
        return [self.pods[key] for key in keys if key in self.pods]

    def can_stop(self, workload: Workload) -> bool:
        """Return whether a workload is a known Deployment or StatefulSet that may be scaled."""
        return bool(workload.use) and workload in self.workloads and workload not in self.fixed

    def keepers(self, controller: Controller, own: Workload) -> set[Workload] | None:
        """Return the workloads that keep a claimed controller, or None if they are not known.

        A workload keeps the controller if its pod goes on running, or is about to be replaced.
        `own` is a workload to recognise even if its object cannot be read.
        """
        if controller.claim in self.claims and not self.is_partial:
            pods = self.users(controller.claim)
            running = {Workload.of(pod) for pod in pods if is_live(pod)}
            return running | set(filter(self._has_replicas, map(Workload.of, pods)))
        names = self._pod_names(controller)
        users = {user for user in (*self.workloads, own) if any(map(user.has_pod, names))}
        if not users:
            return None
        return {user for user in users if user == own or self._has_replicas(user)}

    def is_being_released(self, controller: Controller) -> bool:
        """Return whether a controller is still allocated, although all its pods are ending."""
        if controller.claim not in self.claims:
            return False
        if self.is_partial:
            names = self._pod_names(controller)
            users = [user for user in self.workloads if any(map(user.has_pod, names))]
            return bool(users) and not any(map(self._has_replicas, users))
        reserved = self.claims[controller.claim].get("status", {}).get("reservedFor", ())
        is_for_pods = bool(reserved) and all(user["resource"] == "pods" for user in reserved)
        return is_for_pods and not any(map(is_live, self.users(controller.claim)))

    def claims_of_pods(self, workload: Workload) -> list[Object]:
        """Return the claims that the pods of a workload own or use, judging by the pods' names."""
        found = []
        for claim in self.claims.values():
            metadata = claim["metadata"]
            reserved = claim.get("status", {}).get("reservedFor", ())
            pods = (*reserved, *metadata.get("ownerReferences", ()))
            if any(workload.has_pod(f"{metadata['namespace']}/{pod['name']}") for pod in pods):
                found.append(claim)
        return found

    def has_waiting_claim(self, workload: Workload) -> bool:
        """Return whether the web page can see a claim of a workload that waits for controllers."""
        claims = self.claims_of_pods(workload) if self.is_partial else []
        return any(
            "allocation" not in claim.get("status", {}) and self.is_ours(devices_of(claim))
            for claim in claims
        )

    def _has_replicas(self, workload: Workload) -> bool:
        return bool(self.workloads.get(workload, {}).get("spec", {}).get("replicas"))

    def _pod_names(self, controller: Controller) -> list[str]:
        """Return the pods of a controller as namespace/name, without reading any pod."""
        namespace = controller.claim.partition("/")[0]
        reserved = self.claims.get(controller.claim, {}).get("status", {}).get("reservedFor", ())
        names = [f"{namespace}/{user['name']}" for user in reserved]
        return names or list(self.paired(controller.name).pods)

    def is_ours(self, devices: Object) -> bool:
        """Return whether the `devices` field of a claim requests a device of this driver.

        It does if the name of the driver occurs in that field or in one of its DeviceClasses.
        """
        classes = (
            option["deviceClassName"]
            for request in requests(devices)
            for option in options(request)
        )
        specs = [self.classes.get(name, {}).get("spec") for name in classes]
        return GROUP in json.dumps([devices, specs])


def _is_for_sleep(taint: Object) -> bool:
    """Return whether the operator removes a taint as soon as the controller connects."""
    return taint["key"] == f"{GROUP}/disconnected" or taint.get("value") == "toleration-expired"


def key_of(item: Object) -> str:
    """Return namespace/name, or the name of an object without a namespace."""
    return "/".join(filter(None, (item["metadata"].get("namespace"), item["metadata"]["name"])))


def annotations_of(item: Object) -> dict[str, str]:
    """Return the annotations of a Kubernetes object or of a pod template."""
    return dict(item.get("metadata", {}).get("annotations", {}))


def describe_command(pod: Object) -> str:
    """Return the `kubectl describe` command line for a pod, which shows the pod's events."""
    return f"kubectl describe pod {pod['metadata']['name']} -n {pod['metadata']['namespace']}"


def results(claim: Object) -> list[Object]:
    """Return the entries of a claim's allocation result that are devices of this driver."""
    found = claim.get("status", {}).get("allocation", {}).get("devices", {}).get("results", ())
    return [result for result in found if result["driver"] == GROUP]


def devices_of(item: Object) -> Object:
    """Return the `devices` field from the spec of a ResourceClaim or a ResourceClaimTemplate."""
    return dict(item["spec"].get("spec", item["spec"]).get("devices") or {})


def requests(devices: Object) -> list[Object]:
    """Return the device requests that the `devices` field of a claim lists."""
    return list(devices.get("requests") or ())


def options(request: Object) -> list[Object]:
    """Return the alternatives of a device request: its `exactly`, or its `firstAvailable` list."""
    return [request["exactly"]] if "exactly" in request else request.get("firstAvailable", [])


def claims_of(pod: Object) -> Iterator[tuple[Object, str]]:
    """Yield each entry of a pod's resourceClaims, together with the namespace/name of its claim.

    The namespace/name is empty while the claim has not been generated from its template yet.
    """
    statuses = pod.get("status", {}).get("resourceClaimStatuses", ())
    generated = {status["name"]: status.get("resourceClaimName") for status in statuses}
    for entry in pod["spec"].get("resourceClaims", ()):
        name = entry.get("resourceClaimName") or generated.get(entry["name"])
        yield entry, f"{pod['metadata']['namespace']}/{name}" if name else ""


def is_live(pod: Object) -> bool:
    """Return whether a pod runs or is about to run: it has not ended and is not being deleted."""
    phase = pod.get("status", {}).get("phase")
    return "deletionTimestamp" not in pod["metadata"] and phase not in ("Succeeded", "Failed")


def as_attribute(name: str) -> str:
    """Cut a device name to the size of a ResourceSlice attribute, as the operator does."""
    return name.encode()[:MAX_NAME].decode(errors="ignore")


def _device_of(known: Peripheral) -> Object:
    """Reconstruct a device's entry in a ResourceSlice from its Peripheral.

    Attributes that the Peripheral does not show get the value None, which means unknown.
    """
    name = as_attribute(known.alias or known.own_name)
    values = {
        **dict.fromkeys(("icon", "rumble", "lights", "hidraw")),
        **dict.fromkeys(known.inputs, True),
        "address": known.address,
        **({"name": name} if name else {}),
        "connected": known.connected.status == "True",
        **({"input": True} if known.has_input else {}),
        **({RESERVED_FOR: known.reserved_for} if known.reserved_for else {}),
        **({"unavailable": "sharedWithNode"} if known.belongs_to_node else {}),
        **({"unavailable": "blocked"} if known.is_blocked else {}),
        **({"unavailable": "unpairing"} if known.is_deleted else {}),
        **({"inputKind": known.input_kind} if known.input_kind else {}),
    }
    attributes = {key: {"value": value} for key, value in values.items()}
    return {"name": known.name, "attributes": attributes}
