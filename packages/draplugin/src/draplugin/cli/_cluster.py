"""Read the objects that `draplugin explain` needs from a cluster, as far as RBAC allows."""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path
from typing import Any

from draplugin import kube
from draplugin.api.versions import GROUP
from draplugin.kube import Api, ApiError, Forbidden, NotConfigured, NotFound, Resource
from draplugin.kube._config_files import paths

from .common import UsageError, clean

_RULES = Resource(GROUP, "v1", "devicetaintrules", "DeviceTaintRule", namespaced=False)
Objects = list[dict[str, Any]]


def read(kubeconfig: str | None, context: str | None, namespace: str | None) -> tuple[Objects, str]:
    """Read the cluster's objects that an explanation needs, and return them with the namespace.

    The namespace is `namespace` if that is given, or else the default of the kubeconfig's context
    or of the pod.
    """
    if kubeconfig is not None and not Path(kubeconfig).is_file():
        raise UsageError(f"{kubeconfig} is not a kubeconfig file")
    try:
        return asyncio.run(_read(kubeconfig, context, namespace))
    except NotConfigured as error:
        raise UsageError(f"cannot connect to a cluster: {error}") from None
    except ApiError as error:
        raise UsageError(f"cannot read from the cluster: {error}") from None


async def _read(
    kubeconfig: str | None, context: str | None, namespace: str | None
) -> tuple[Objects, str]:
    # kubectl prefers a kubeconfig to the service account of a pod. Passing a context, even "",
    # makes `Api.connect` do the same.
    if kubeconfig is None and paths(None):
        context = context or ""
    async with await Api.connect(kubeconfig, context=context) as api:
        namespace = namespace or api.namespace
        _say(f"reading {api.origin}")
        objects = [*await api.list(kube.DEVICECLASSES), *await api.list(kube.RESOURCESLICES)]
        for resource in (kube.RESOURCECLAIMS, kube.RESOURCECLAIMTEMPLATES, kube.PODS):
            objects += await _everywhere(api, resource, namespace)
        for resource in (kube.NODES, _RULES):
            objects += await _if_allowed(api, resource)
    return objects, namespace


async def _everywhere(api: Api, resource: Resource, namespace: str) -> Objects:
    try:
        return await api.list(resource)
    except Forbidden:
        if resource is kube.RESOURCECLAIMS:
            _say("you may not list the claims of other namespaces: they may use a free device")
        return await api.list(resource, namespace)


async def _if_allowed(api: Api, resource: Resource) -> Objects:
    try:
        return await api.list(resource)
    except NotFound:
        return []
    except Forbidden:
        _say(f"{resource.kind}s are ignored, because you may not list them")
        return []


def _say(text: str) -> None:
    print(f"draplugin: {clean(text)}", file=sys.stderr)
