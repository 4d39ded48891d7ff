"""HorizontalPodAutoscalers, which can change the replicas of a workload."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Self

from ..workloads import Workload
from .metadata import Metadata, Object, Resource, at


@dataclass(frozen=True)
class Autoscaler(Resource):
    """A HorizontalPodAutoscaler."""

    metadata: Metadata
    target: Workload
    min_replicas: int

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a HorizontalPodAutoscaler."""
        metadata = Metadata.parse(item)
        target = at(item, "spec", "scaleTargetRef")
        kind = target.get("kind", "").lower()
        workload = Workload(metadata.namespace, kind, target.get("name", ""))
        return cls(metadata, workload, at(item, "spec").get("minReplicas", 1))
