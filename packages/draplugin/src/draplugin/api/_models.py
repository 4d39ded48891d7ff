"""Read the models of the package `kubernetes` without importing it."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any, Protocol


class Model(Protocol):
    """An object of `kubernetes.client` or `kubernetes.aio.client`."""

    def to_json(self) -> str:
        """Return the object as JSON text with the API's field names."""


Readable = Mapping[str, Any] | Model

# Matches the names of model classes, such as V1DeviceClass. A pod's spec has a class
# V1ResourceClaim too, so the class for DRA has the prefix `Resource`.
_CLASS = (
    r"(?:Resource)?(V1(?:(?:alpha|beta)\d)?)"
    r"((?:DeviceClass|ResourceClaim|ResourceClaimTemplate|ResourceSlice)(?:List)?)"
)


def plain(obj: Any) -> Any:
    """Return a model as a dict with the API's field names, and anything else unchanged."""
    if not hasattr(obj, "openapi_types"):
        return obj
    # The items of a list have no kind, and a program need not set it.
    name = re.fullmatch(_CLASS, type(obj).__name__)
    kind = {"apiVersion": f"resource.k8s.io/{name[1].lower()}", "kind": name[2]} if name else {}
    if type(obj).__name__ in ("V1Node", "V1Pod", "V1Namespace"):
        kind = {"apiVersion": "v1", "kind": type(obj).__name__[2:]}
    return kind | json.loads(obj.to_json())
