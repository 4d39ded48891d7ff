"""Lease: each operator renews one, named like its node, and lists the radios of the node in it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from bluezclient import Address

from .. import names
from .form import RawObject, renamed, section
from .formats import FORMAT
from .metadata import parse_address, parse_metadata


@dataclass(frozen=True, slots=True)
class _Spec:
    """The part of the spec (coordination.k8s.io/v1) that changes with each renewal."""

    renew_time: str = renamed("renewTime", "")


@dataclass(frozen=True, slots=True)
class OperatorLease:
    """The Lease of the operator on one node. `renewed` is a text that each renewal changes."""

    node: str
    radios: frozenset[Address]
    renewed: str


def parse_lease(raw: RawObject) -> OperatorLease:
    """Parse a Lease. Raises MalformedObject if it has no name."""
    metadata = parse_metadata(raw)
    listed = (metadata.annotations or {}).get(names.ADAPTERS_ANNOTATION, "").split(",")
    radios = frozenset(address for text in listed if (address := parse_address(text)) is not None)
    return OperatorLease(metadata.name, radios, section(_Spec, raw, "spec")[0].renew_time)


def lease_manifest(
    node: Mapping[str, str], radios: Iterable[Address], namespace: str, now: float, duration: float
) -> dict[str, Any]:
    """The Lease that the operator on this node applies. `duration` is in seconds.

    `node` refers to the Node object, with which the Lease is deleted.
    """
    time = datetime.fromtimestamp(now, UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    listed = ",".join(address.dashes for address in sorted(radios))
    return {
        "metadata": {
            "name": node["name"],
            "namespace": namespace,
            "ownerReferences": [dict(node)],
            "labels": dict([names.OPERATOR_LABEL]),
            "annotations": {names.ADAPTERS_ANNOTATION: listed, names.FORMAT_ANNOTATION: FORMAT},
        },
        "spec": {
            "holderIdentity": node["name"],
            "leaseDurationSeconds": round(duration),
            "renewTime": time,
        },
    }
