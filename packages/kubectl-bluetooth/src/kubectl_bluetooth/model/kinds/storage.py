"""PersistentVolumeClaims and PersistentVolumes, which can tie a pod to a node."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Self

from .metadata import Metadata, Object, Resource, at
from .nodes import NodeTerm


@dataclass(frozen=True)
class VolumeClaim(Resource):
    """A PersistentVolumeClaim."""

    metadata: Metadata
    # The name of its PersistentVolume. Empty until the claim is bound.
    volume: str

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a PersistentVolumeClaim."""
        return cls(Metadata.parse(item), at(item, "spec").get("volumeName", ""))


@dataclass(frozen=True)
class PersistentVolume(Resource):
    """A PersistentVolume."""

    metadata: Metadata
    # A node that can mount the volume meets one of these terms. Empty if every node can.
    node_affinity: tuple[NodeTerm, ...]

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a PersistentVolume."""
        terms = at(item, "spec", "nodeAffinity", "required", "nodeSelectorTerms")
        return cls(Metadata.parse(item), tuple(map(NodeTerm.parse, terms)))
