"""The check of `doctor` that the CustomResourceDefinitions are as new as the operator.

The API server refuses a write of a status if the CRD lacks one of its fields. The object then keeps
its old status, which looks healthy. So `doctor` compares the fields that this operator knows with
the schemas in the cluster. That needs no version number, which a user's own tag would hide.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Mapping
from typing import Any, get_args, get_type_hints

from draplugin.kube import CRDS, Api, ApiError, Object, Resource

from .. import names
from ..kinds.adapter import AdapterSpec, AdapterStatus
from ..kinds.pairing_request import PairingRequestSpec, PairingRequestStatus
from ..kinds.peripheral import PeripheralSpec, PeripheralStatus
from ..kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS

_PARTS: Mapping[Resource, Mapping[str, type]] = {
    ADAPTERS: {"spec": AdapterSpec, "status": AdapterStatus},
    PERIPHERALS: {"spec": PeripheralSpec, "status": PeripheralStatus},
    PAIRINGREQUESTS: {"spec": PairingRequestSpec, "status": PairingRequestStatus},
}


async def read_missing_fields(api: Api) -> tuple[str, ...] | None:
    """Return the fields that the cluster's CRDs lack, or None if the CRDs cannot be read."""
    missing: list[str] = []
    for resource in _PARTS:
        try:
            crd = await api.get(CRDS, f"{resource.plural}.{resource.group}")
        except ApiError:
            return None
        missing += missing_fields(resource, crd)
    return tuple(missing)


def missing_fields(resource: Resource, crd: Object) -> Iterator[str]:
    """Yield each field of the operator that a CRD lacks, such as `Adapter.status.alias`."""
    versions = {version["name"]: version for version in crd["spec"]["versions"]}
    schema = versions.get(names.VERSION, {}).get("schema", {}).get("openAPIV3Schema", {})
    for name, part in _PARTS[resource].items():
        yield from _missing(f"{resource.kind}.{name}", part, schema.get("properties", {}).get(name))


def _missing(path: str, annotation: Any, schema: Object | None) -> Iterator[str]:
    """Yield `path` if it has no schema, and otherwise the paths below it that have none."""
    if schema is None:
        yield path
        return
    members = schema.get("items", schema).get("properties", {})
    # A dataclass can be wrapped, as in `tuple[Condition, ...]` or `Passkey | None`.
    for kind in filter(dataclasses.is_dataclass, (annotation, *get_args(annotation))):
        hints = get_type_hints(kind)
        for field in dataclasses.fields(kind):
            name = field.metadata.get("json", field.name)
            yield from _missing(f"{path}.{name}", hints[field.name], members.get(name))
