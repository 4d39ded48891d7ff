"""Nodes, and the terms with which pods and volumes select them."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple, Self

from .metadata import Metadata, Object, Resource, at
from .taints import Taint


@dataclass(frozen=True)
class Node(Resource):
    """A Node."""

    metadata: Metadata
    taints: tuple[Taint, ...]
    is_cordoned: bool

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a Node."""
        taints = tuple(map(Taint.parse, at(item, "spec", "taints")))
        return cls(Metadata.parse(item), taints, bool(at(item, "spec", "unschedulable")))


class Requirement(NamedTuple):
    """A condition on a label or a field, such as `kubernetes.io/hostname In [den]`."""

    key: str
    operator: str
    values: tuple[str, ...]

    @classmethod
    def parse(cls, entry: Object) -> Requirement:
        """Parse one entry of `matchExpressions` or `matchFields`."""
        return cls(entry.get("key", ""), entry.get("operator", ""), tuple(at(entry, "values")))


class NodeTerm(NamedTuple):
    """One alternative of a required node affinity. A node has to meet all of its requirements."""

    labels: tuple[Requirement, ...]
    fields: tuple[Requirement, ...]

    @classmethod
    def parse(cls, term: Object) -> NodeTerm:
        """Parse one entry of `nodeSelectorTerms`."""
        return cls(
            labels=tuple(map(Requirement.parse, at(term, "matchExpressions"))),
            fields=tuple(map(Requirement.parse, at(term, "matchFields"))),
        )
