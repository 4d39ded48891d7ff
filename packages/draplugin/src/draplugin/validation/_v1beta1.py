"""Validation rules for empty values of v1beta1, which `draplugin.api` reads as unset.

The API server tells an empty list or `false` from a missing field in a few places.
Source: k8s.io/kubernetes/pkg/apis/resource/v1beta1/conversion.go at v1.37.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ._findings import INVALID, Field

_SET_EVEN_IF_EMPTY = ("selectors", "adminAccess", "tolerations", "capacity", "derivedAttributes")


def check_empty_values(field: Field, obj: Mapping[str, Any]) -> None:
    """Validate the empty values of an object of v1beta1 that the server can decode."""
    field = field.at("spec")
    spec = obj.get("spec") or {}
    if obj["kind"] == "ResourceSlice":
        # Before 1.36, a server drops this field by default.
        if spec.get("perDeviceNodeSelection") is False and field.server >= (1, 36):
            field.at("perDeviceNodeSelection").add(INVALID, "must be omitted or true")
        return
    if obj["kind"] == "ResourceClaimTemplate":
        field = field.at("spec")
        spec = spec.get("spec") or {}
    for index, request in enumerate((spec.get("devices") or {}).get("requests") or ()):
        if not request or not request.get("firstAvailable"):
            continue
        for name in _SET_EVEN_IF_EMPTY:
            if request.get(name) in ([], {}, False):
                text = f"must not have `{name}` together with `firstAvailable`"
                field.at("devices", "requests", index).add(INVALID, text)
