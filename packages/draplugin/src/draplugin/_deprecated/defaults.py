"""`draplugin.api.with_defaults` of beb849b: the API server's defaults in a plain dict."""

from __future__ import annotations

import copy
from collections.abc import Iterator, Mapping
from typing import Any

_REQUESTS = {
    "ResourceClaim": ("spec", "devices", "requests"),
    "ResourceClaimTemplate": ("spec", "spec", "devices", "requests"),
}


def with_defaults(obj: Mapping[str, Any], version: str = "v1") -> dict[str, Any]:
    filled = copy.deepcopy(dict(obj))
    kind = str(obj.get("kind", ""))
    path = _REQUESTS.get(kind.removesuffix("List"))
    if path is None:
        return filled
    for request in _objects(filled, ("items",) * kind.endswith("List") + path):
        exactly = list(_objects(request, ("exactly",)))
        if version == "v1beta1" and exactly and not exactly[0].get("deviceClassName"):
            continue
        for option in (*exactly, *_objects(request, ("firstAvailable",))):
            option["allocationMode"] = option.get("allocationMode") or "ExactCount"
            if option["allocationMode"] == "ExactCount":
                option["count"] = option.get("count") or 1
            for toleration in _objects(option, ("tolerations",)):
                toleration["operator"] = toleration.get("operator") or "Equal"
    return filled


def _objects(node: Any, path: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Yield the objects at a path, through all items of the lists on the way."""
    if isinstance(node, list):
        for item in node:
            yield from _objects(item, path)
    elif isinstance(node, dict):
        yield from _objects(node.get(path[0]), path[1:]) if path else [node]
