"""Read the objects that `draplugin explain` needs from a cluster, as far as RBAC allows."""

from __future__ import annotations

import asyncio
import sys
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from draplugin import kube
from draplugin.api._versions import GROUP
from draplugin.cel import Version
from draplugin.cel._environment import NEWEST
from draplugin.kube import Api, ApiError, Forbidden, NotConfigured, NotFound, Resource
from draplugin.kube._kubeconfig import paths

from .common import UsageError, clean

_RULES = Resource(GROUP, "v1", "devicetaintrules", "DeviceTaintRule", namespaced=False)
# What an explanation misses if the user may not list a resource in the whole cluster.
_GAPS = {
    kube.RESOURCECLAIMS: "the claims of other namespaces, which may use a device that seems free",
    kube.NODES: "Nodes, whose labels and taints may exclude the pod",
    _RULES: "DeviceTaintRules, which may taint a device that seems available",
}
Objects = list[dict[str, Any]]


@dataclass(slots=True)
class Reading:
    """The objects of a cluster, the namespace to use, and notes about what could not be read."""

    namespace: str
    server: Version
    objects: Objects = field(default_factory=list)
    gaps: list[str] = field(default_factory=list)


def read(kubeconfig: str | None, context: str | None, namespace: str | None) -> Reading:
    """Read the cluster's objects that an explanation needs.

    The namespace is `namespace` if that is given, or else the default of the kubeconfig's context
    or of the pod.
    """
    if kubeconfig is not None and not Path(kubeconfig).exists():
        raise UsageError(f"{kubeconfig} is not a kubeconfig file")
    try:
        return asyncio.run(_read(kubeconfig, context, namespace))
    except NotConfigured as error:
        raise UsageError(f"cannot connect to a cluster: {error}") from None
    except ApiError as error:
        raise UsageError(f"cannot read from the cluster: {error}") from None


async def _read(kubeconfig: str | None, context: str | None, namespace: str | None) -> Reading:
    # kubectl prefers a kubeconfig to the service account of a pod. Passing a context, even "",
    # makes `Api.connect` do the same.
    if kubeconfig is None and paths(None):
        context = context or ""
    async with await Api.connect(kubeconfig, context=context) as api:
        print(f"draplugin: reading {clean(api.origin)}", file=sys.stderr)
        reading = Reading(namespace or api.namespace, await _version(api))
        for resource in (kube.DEVICECLASSES, kube.RESOURCESLICES):
            reading.objects += await api.list(resource)
        for resource in (kube.RESOURCECLAIMS, kube.RESOURCECLAIMTEMPLATES, kube.PODS):
            if not await _add_all(api, resource, reading):
                reading.objects += await api.list(resource, reading.namespace)
        await _add_all(api, kube.NODES, reading)
        # The client raises NotFound only if no API version has the rules, so none can exist.
        with suppress(NotFound):
            await _add_all(api, _RULES, reading)
    return reading


async def _version(api: Api) -> Version:
    """Return the release of the cluster, or the default release if a proxy hides /version."""
    try:
        return await api.server_version()
    except (Forbidden, NotFound):
        return NEWEST


async def _add_all(api: Api, resource: Resource, reading: Reading) -> bool:
    """Add the objects of all namespaces to `reading`, and return whether RBAC allows that."""
    try:
        reading.objects += await api.list(resource)
    except Forbidden:
        if resource in _GAPS:
            gap = f"this answer may be incomplete, because you may not list {_GAPS[resource]}"
            reading.gaps.append(gap)
        return False
    return True
