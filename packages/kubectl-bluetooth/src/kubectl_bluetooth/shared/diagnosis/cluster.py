"""The pods, claims and controllers of a cluster at one instant."""

from __future__ import annotations

import hashlib
import json
import re
import shlex
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, NamedTuple

from ..finding import Finding
from ..objects import GROUP, Object, Peripheral, address_of
from ..workloads import LABEL

CONTAINER_ANNOTATION = f"{GROUP}/container"  # beside CLAIM_ANNOTATION
MAX_NAME = 64  # bytes of an attribute


class Workload(NamedTuple):
    """What creates a pod, or else the pod itself. `kind` is in lower case."""

    namespace: str
    kind: str
    name: str

    @classmethod
    def of(cls, item: Object) -> Workload:
        """Return the workload that an object is, or that a pod belongs to."""
        metadata = item["metadata"]
        owners = metadata.get("ownerReferences", ()) if item["kind"] == "Pod" else ()
        owner = next((it for it in owners if it.get("controller")), {**metadata, **item})
        kind = owner["kind"].lower()
        name = owner["name"]
        if kind == "replicaset" and (digest := metadata.get("labels", {}).get("pod-template-hash")):
            kind = "deployment"
            name = name.removesuffix(f"-{digest}")
        return cls(metadata["namespace"], kind, name)

    @classmethod
    def of_template(cls, template: Object) -> Workload:
        """Return the workload for which `use` has made a template, whose name ends with a hash."""
        metadata = template["metadata"]
        kind = metadata["labels"][LABEL].partition(".")[0]
        return cls(metadata["namespace"], kind, metadata["name"].rpartition("-")[0])

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"

    @property
    def arguments(self) -> str:
        """How a command names it."""
        return f"{self.kind}/{self.name} -n {self.namespace}"

    @property
    def use(self) -> str:
        """The command that gives it a controller; empty if that cannot change this kind."""
        is_known = self.kind in ("deployment", "statefulset")
        return f"kubectl bluetooth use {self.arguments}" if is_known else ""

    @property
    def label(self) -> str:
        """The value of the label that marks the templates which `use` has made for it."""
        whole = f"{self.kind}.{self.name}"
        return whole if len(whole) <= 63 else f"{whole[:54]}.{digest(whole)}"

    def patching(self, pod: Object) -> str:
        """Return the command that applies a patch to its pods; empty if they cannot be changed."""
        if self.kind not in ("deployment", "statefulset", "daemonset"):
            return ""
        patch = json.dumps({"spec": {"template": pod}}, separators=(",", ":"))
        return f"kubectl patch {self.arguments} --patch={shlex.quote(patch)}"

    def has_pod(self, pod: str) -> bool:
        """Return whether this workload generates the name of a pod, given as namespace/name."""
        suffix = r"-\d+" if self.kind == "statefulset" else "-[a-z0-9]+-[a-z0-9]{5}"
        own = re.escape(f"{self.namespace}/{self.name}") + suffix
        # The API server cuts the generated name of a pod after 58 characters.
        cut = re.escape(f"{self.namespace}/{self.name[:58]}") + "[-a-z0-9]{5,15}"
        is_cut = self.kind == "deployment" and len(self.name) > 46
        return re.fullmatch(cut if is_cut else own, pod) is not None


@dataclass(frozen=True)
class Controller:
    """A device of a slice. `claim` is the one that has it, as namespace/name."""

    name: str
    node: str
    attributes: Mapping[str, Any]
    taints: Sequence[Object]
    claim: str

    def __str__(self) -> str:
        address = address_of(self.name)
        name = self.attributes.get("name")
        return f"{name} ({address})" if name else address

    @property
    def is_media_bus(self) -> bool:
        """Whether it is the media bus of a radio, and not a paired device."""
        return "kind" in self.attributes

    @property
    def is_on(self) -> bool:
        """Whether it is connected. A media bus counts as connected."""
        return self.attributes.get("connected") is not False


@dataclass(frozen=True)
class Cluster:
    """Objects by their keys. `events` say why the kubelet could not prepare a claim.

    `is_partial` is true for what the web page may read: the Peripherals, the templates, and some
    workloads. `now` is in seconds since the epoch.
    """

    pods: Mapping[str, Object] = field(default_factory=dict)
    workloads: Mapping[Workload, Object] = field(default_factory=dict)
    claims: Mapping[str, Object] = field(default_factory=dict)
    templates: Mapping[str, Object] = field(default_factory=dict)
    classes: Mapping[str, Object] = field(default_factory=dict)
    slices: Mapping[str, Object] = field(default_factory=dict)
    peripherals: Mapping[str, Object] = field(default_factory=dict)
    events: Mapping[str, Object] = field(default_factory=dict)
    is_partial: bool = False
    now: float = field(default_factory=time.time)

    @classmethod
    def partial(
        cls,
        peripherals: Sequence[Object],
        templates: Sequence[Object],
        workloads: Mapping[Workload, Object],
    ) -> Cluster:
        """Return the cluster for a reader without pods, claims, classes and slices."""
        slices = {
            known.name: {"spec": {"nodeName": known.node, "devices": [_device_of(known)]}}
            for known in map(Peripheral.parse, peripherals)
        }
        return cls(
            workloads=workloads,
            templates={key_of(item): item for item in templates},
            slices=slices,
            peripherals={key_of(item): item for item in peripherals},
            is_partial=True,
        )

    @cached_property
    def controllers(self) -> list[Controller]:
        """All devices of the driver, in the order in which a claim gets those of one node."""
        # A user of one namespace sees the claims of the others only in the Peripherals.
        holders = {name: it for name in self.peripherals for it in self.paired(name).claims}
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
                    name: next(iter(it.values()))
                    for name, it in device.get("attributes", {}).items()
                },
                device.get("taints", ()),
                holders.get(device["name"], ""),
            )
            for found in self.slices.values()
            for device in found["spec"].get("devices") or ()
        ]

    @cached_property
    def all_connected(self) -> Cluster:
        """The same cluster, but with every controller switched on."""
        return self.with_attribute("connected", True)

    def paired(self, name: str) -> Peripheral:
        """Return the Peripheral with this name; an empty one if it is not known."""
        return Peripheral.parse(self.peripherals.get(name, {"metadata": {"name": name}}))

    def fault_of(self, controller: Controller) -> Finding | None:
        """Return why the Peripheral of a controller says that no pod can use it, if it does."""
        known = self.paired(controller.name)
        if known.is_blocked:
            unblock = f"kubectl bluetooth unblock {known.address}"
            return Finding("problem", f"{controller} is blocked.", unblock)
        if known.ready.status == "False":
            describe = f"kubectl describe peripheral {controller.name}"
            return Finding("problem", f"{controller}: {known.ready.message}", describe)
        return None

    def refusal_of(self, pod: Object) -> str:
        """Return why the operator has last refused a claim of a pod that has not started since."""
        statuses = pod["status"].get("containerStatuses", ())
        reasons = {it.get("state", {}).get("waiting", {}).get("reason") for it in statuses}
        if not reasons <= {"ContainerCreating", "PodInitializing"}:
            return ""
        uid = pod["metadata"]["uid"]
        events = [it for it in self.events.values() if it["involvedObject"].get("uid") == uid]
        return str(events[-1]["message"]) if events else ""

    def with_attribute(self, name: str, value: object, device: str = "") -> Cluster:
        """Return the cluster in which one device, or else every device, has this attribute."""

        def changed(found: Object) -> Object:
            attributes = {**found.get("attributes", {}), name: {"value": value}}
            return {**found, "attributes": attributes} if device in ("", found["name"]) else found

        slices = {
            key: {
                "spec": {**it["spec"], "devices": [*map(changed, it["spec"].get("devices") or ())]}
            }
            for key, it in self.slices.items()
        }
        return replace(self, slices=slices)

    def our_names(self, known: Mapping[str, Object], namespace: str) -> list[str]:
        """Return the names of the claims or templates in a namespace that ask for our devices."""
        return [
            item["metadata"]["name"]
            for item in known.values()
            if item["metadata"]["namespace"] == namespace and self.is_ours(devices_of(item))
        ]

    def users(self, claim: str) -> list[Object]:
        """Return the visible pods that use a claim."""
        namespace = claim.partition("/")[0]
        status = self.claims.get(claim, {}).get("status", {})
        keys = (f"{namespace}/{user['name']}" for user in status.get("reservedFor", ()))
        return [self.pods[key] for key in keys if key in self.pods]

    def is_ours(self, devices: Object) -> bool:
        """Whether the member `devices` of a claim asks for a device of this driver."""
        classes = (option["deviceClassName"] for it in requests(devices) for option in options(it))
        specs = [self.classes.get(name, {}).get("spec") for name in classes]
        return GROUP in json.dumps([devices, specs])


def key_of(item: Object) -> str:
    """Return namespace/name, or the name of an object without a namespace."""
    return "/".join(filter(None, (item["metadata"].get("namespace"), item["metadata"]["name"])))


def annotations_of(item: Object) -> dict[str, str]:
    """Return the annotations of an object, or of a template for pods."""
    return dict(item.get("metadata", {}).get("annotations", {}))


def describing(pod: Object) -> str:
    """Return the command that shows the events of a pod."""
    return f"kubectl describe pod {pod['metadata']['name']} -n {pod['metadata']['namespace']}"


def results(claim: Object) -> list[Object]:
    """Return this driver's part of the allocation of a claim."""
    found = claim.get("status", {}).get("allocation", {}).get("devices", {}).get("results", ())
    return [result for result in found if result["driver"] == GROUP]


def devices_of(item: Object) -> Object:
    """Return the member `devices` of a claim or a template."""
    return dict(item["spec"].get("spec", item["spec"]).get("devices") or {})


def requests(devices: Object) -> list[Object]:
    """Return the requests in the member `devices` of a claim."""
    return list(devices.get("requests") or ())


def options(request: Object) -> list[Object]:
    """Return the alternatives of a request."""
    return [request["exactly"]] if "exactly" in request else request.get("firstAvailable", [])


def claims_of(pod: Object) -> Iterator[tuple[Object, str]]:
    """Yield each entry of a pod's resourceClaims, and the key of its claim if that has a name."""
    statuses = pod.get("status", {}).get("resourceClaimStatuses", ())
    generated = {it["name"]: it.get("resourceClaimName") for it in statuses}
    for entry in pod["spec"].get("resourceClaims", ()):
        name = entry.get("resourceClaimName") or generated.get(entry["name"])
        yield entry, f"{pod['metadata']['namespace']}/{name}" if name else ""


def is_live(pod: Object) -> bool:
    """Whether a pod runs or is about to."""
    phase = pod.get("status", {}).get("phase")
    return "deletionTimestamp" not in pod["metadata"] and phase not in ("Succeeded", "Failed")


def digest(value: object) -> str:
    """Return eight hexadecimal digits that stand for a JSON value."""
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:8]


def as_attribute(name: str) -> str:
    """Return the name of a device as the operator publishes it, cut to the size of an attribute."""
    return name.encode()[:MAX_NAME].decode(errors="ignore")


def _device_of(known: Peripheral) -> Object:
    """Return the device of a ResourceSlice as far as its Peripheral shows it. None is unknown."""
    name = as_attribute(known.alias or known.own_name)
    values = {
        **dict.fromkeys(("icon", "rumble", "lights")),
        **dict.fromkeys(known.inputs, True),
        "address": known.address,
        **({"name": name} if name else {}),
        "connected": known.connected.status == "True",
        **({"input": True} if known.has_input else {}),
        **({"inputKind": known.input_kind} if known.input_kind else {}),
    }
    attributes = {key: {"value": value} for key, value in values.items()}
    return {"name": known.name, "attributes": attributes}
