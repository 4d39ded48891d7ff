"""ResourceQuotas, which can keep a pod or its claim from being created."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Self

from .metadata import Metadata, Object, Resource, at


@dataclass(frozen=True)
class Quota(Resource):
    """A ResourceQuota."""

    metadata: Metadata
    # The limits that are enforced, and their use. The values are quantities, such as "500m".
    hard: Mapping[str, str]
    used: Mapping[str, str]
    # Whether the quota applies only to some pods, such as the pods of one priority class.
    has_scopes: bool

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a ResourceQuota."""
        return cls(
            metadata=Metadata.parse(item),
            hard=at(item, "status", "hard"),
            used=at(item, "status", "used"),
            has_scopes=bool(at(item, "spec", "scopes") or at(item, "spec", "scopeSelector")),
        )
