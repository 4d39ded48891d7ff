"""Lease: each operator renews one, named like its node, and lists the radios of the node in it.

One more Lease names the leader.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from bluezclient import Address

from .. import names
from .form import RawObject, renamed, section
from .formats import FORMAT
from .metadata import Version, parse_address, parse_metadata, version_precondition

GONE_AFTER = 60.0  # seconds without a renewal


@dataclass(frozen=True, slots=True)
class _Spec:
    """The part of the spec (coordination.k8s.io/v1) that the operator reads."""

    holder: str = renamed("holderIdentity", "")
    renew_time: str = renamed("renewTime", "")


@dataclass(frozen=True, slots=True)
class OperatorLease:
    """One Lease. `renewed` is a text that each renewal changes.

    `elects` is false for an operator of 0.1.0, which takes no part in the election.
    """

    name: str
    holder: str
    radios: frozenset[Address]
    renewed: str
    elects: bool
    version: Version
    receipts: frozenset[str] = frozenset()


def parse_lease(raw: RawObject) -> OperatorLease:
    """Parse a Lease. Raises MalformedObject if it has no name."""
    metadata = parse_metadata(raw)
    spec = section(_Spec, raw, "spec")[0]
    annotations = metadata.annotations or {}
    listed = annotations.get(names.ADAPTERS_ANNOTATION, "").split(",")
    radios = frozenset(address for text in listed if (address := parse_address(text)) is not None)
    elects = names.FORMAT_ANNOTATION in annotations
    receipts = frozenset(annotations.get(names.RECEIPTS_ANNOTATION, "").split())
    return OperatorLease(
        metadata.name, spec.holder, radios, spec.renew_time, elects, metadata.version, receipts
    )


def lease_manifest(
    node: Mapping[str, str], radios: Iterable[Address], namespace: str, now: float
) -> dict[str, Any]:
    """The Lease that the operator on this node applies.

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
            "leaseDurationSeconds": round(GONE_AFTER),
            "renewTime": time,
        },
    }


def leader_manifest(
    node: Mapping[str, str], namespace: str, now: float, over: Version | None
) -> dict[str, Any]:
    """The Lease that makes this node the leader, if the present one has the version `over`."""
    manifest = lease_manifest(node, (), namespace, now)
    manifest["metadata"] |= {"name": names.LEADER_LEASE, **version_precondition(over)}
    return manifest
