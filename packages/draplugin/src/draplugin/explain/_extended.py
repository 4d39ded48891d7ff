"""The claim that the scheduler makes for extended resources such as `example.com/gpu: 1`.

Rules: k8s.io/kubernetes pkg/scheduler/framework/plugins/dynamicresources at v1.37. The scheduler
makes a request for each container. This module sums them up into one request for each resource,
which needs the same devices.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any

from draplugin.api import DeviceClass, ResourceClaim, read
from draplugin.api import _quantity as quantity

from ._workloads import IMPLICIT, items_at, mapping_at

_ANNOTATION = "resource.kubernetes.io/extended-resource-claim"


def counts(spec: Mapping[str, Any]) -> dict[str, int]:
    """Return how many units of each extended resource a pod with this spec needs.

    Later containers reuse the resources of an init container, unless it is a sidecar that keeps
    running.
    """
    running = Counter[str]()
    most = Counter[str]()
    for container in items_at(spec, "initContainers"):
        most |= running + _of(container)
        if container.get("restartPolicy") == "Always":
            running += _of(container)
    return dict(most | sum(map(_of, items_at(spec, "containers")), running))


def _of(container: Mapping[str, Any]) -> Counter[str]:
    found = Counter[str]()
    for name, amount in mapping_at(container, "resources", "limits").items():
        if "/" in name:
            with suppress(ValueError):
                found[name] = int(quantity.amount(str(amount)))
    return found


def claim_for(
    namespace: str, pod: str, wanted: Mapping[str, int], classes: Iterable[DeviceClass]
) -> ResourceClaim | None:
    """Return the claim that the scheduler would create for the extended resources of a pod.

    `wanted` maps each resource name to its count. The claim contains one request for each resource
    that a class provides, named after the resource. Returns None if there is no such resource.
    """
    # If two classes provide a resource, the newer class wins. If both have the same age, the name
    # that sorts first wins.
    ordered = sorted(classes, key=lambda device_class: device_class.metadata.name, reverse=True)
    ordered.sort(key=lambda device_class: device_class.metadata.creation_timestamp or "~")
    served = {
        device_class.spec.extended_resource_name: device_class.metadata.name
        for device_class in ordered
    }
    served |= {name: name.removeprefix(IMPLICIT) for name in wanted if name.startswith(IMPLICIT)}
    requests = [
        {
            "name": name.replace("/", "-"),
            "exactly": {"deviceClassName": served[name], "count": min(count, 2**31)},
        }
        for name, count in sorted(wanted.items())
        if name in served
    ]
    name = f"{pod}-extended-resources"
    metadata = {"name": name, "namespace": namespace, "annotations": {_ANNOTATION: "true"}}
    kind = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
    claim: ResourceClaim = read(
        {**kind, "metadata": metadata, "spec": {"devices": {"requests": requests}}}
    )
    return claim if requests else None


def is_extended(claim: ResourceClaim) -> bool:
    """Return whether the claim is for extended resources."""
    return claim.metadata.annotations.get(_ANNOTATION) == "true"
