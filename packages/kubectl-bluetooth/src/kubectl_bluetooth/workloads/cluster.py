"""The pods, claims and controllers of a cluster at one instant."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, NamedTuple

from ..kubectl import Kubectl, KubectlError, Object
from ..shared.objects import GROUP, PERIPHERALS, Peripheral, address_of

CLAIMS, TEMPLATES, CLASSES, SLICES = (
    f"{plural}.resource.k8s.io"
    for plural in ("resourceclaims", "resourceclaimtemplates", "deviceclasses", "resourceslices")
)
CONTAINER_ANNOTATION = f"{GROUP}/container"  # beside CLAIM_ANNOTATION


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
        kind, name = owner["kind"].lower(), owner["name"]
        if kind == "replicaset" and (digest := metadata.get("labels", {}).get("pod-template-hash")):
            kind, name = "deployment", name.removesuffix(f"-{digest}")
        return cls(metadata["namespace"], kind, name)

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
        return f"{self.attributes['name']} ({address})" if "name" in self.attributes else address

    @property
    def is_on(self) -> bool:
        """Whether it is connected. A media bus counts as connected."""
        return self.attributes.get("connected") is not False


@dataclass(frozen=True)
class Cluster:
    """Objects by their keys. `events` say why the kubelet could not prepare a claim."""

    pods: Mapping[str, Object] = field(default_factory=dict)
    deployments: Mapping[str, Object] = field(default_factory=dict)
    claims: Mapping[str, Object] = field(default_factory=dict)
    templates: Mapping[str, Object] = field(default_factory=dict)
    classes: Mapping[str, Object] = field(default_factory=dict)
    slices: Mapping[str, Object] = field(default_factory=dict)
    peripherals: Mapping[str, Object] = field(default_factory=dict)
    events: Mapping[str, Object] = field(default_factory=dict)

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

    def paired(self, name: str) -> Peripheral:
        """Return the Peripheral with this name; an empty one if it is not known."""
        return Peripheral.parse(self.peripherals.get(name, {"metadata": {"name": name}}))

    def users(self, claim: str) -> list[Object]:
        """Return the visible pods that use a claim."""
        namespace, status = claim.partition("/")[0], self.claims.get(claim, {}).get("status", {})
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


def read(kubectl: Kubectl, namespace: str = "") -> Cluster:
    """Read all namespaces or, if that is not allowed, this one. Raises KubectlError."""
    kubectl = kubectl.without_namespace()
    wanted = {
        "pods": ("pods",),
        "deployments": ("deployments.apps",),
        "claims": (CLAIMS,),
        "templates": (TEMPLATES,),
        "classes": (CLASSES,),
        "slices": (SLICES, f"--field-selector=spec.driver={GROUP}"),
        "peripherals": (PERIPHERALS,),
        "events": ("events", "--field-selector=reason=FailedPrepareDynamicResources"),
    }

    def items(arguments: Sequence[str]) -> dict[str, Object]:
        try:
            found = kubectl.items(*arguments, "--all-namespaces")
        except KubectlError as error:
            if not namespace or error.reason != "Forbidden":
                raise
            found = kubectl.items(*arguments, f"--namespace={namespace}")
        return {key_of(item): item for item in found}

    with ThreadPoolExecutor() as pool:
        return Cluster(**dict(zip(wanted, pool.map(items, wanted.values()), strict=True)))
