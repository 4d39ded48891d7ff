"""The objects of Deployments, StatefulSets and DaemonSets."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple, Self

from ..workloads import CLAIM_ANNOTATION, OWN_CLAIM, Workload
from .conditions import Condition
from .metadata import Metadata, Object, Resource, at
from .pods import Pod


class FieldManager(NamedTuple):
    """One entry of `managedFields`."""

    name: str
    # "Apply" for server-side apply, or "Update".
    operation: str
    # Whether it has written the containers of the pod template.
    owns_containers: bool

    @classmethod
    def parse(cls, entry: Object) -> FieldManager:
        """Parse one entry of `managedFields`."""
        of_pod = at(entry, "fieldsV1", "f:spec", "f:template", "f:spec")
        return cls(entry.get("manager", ""), entry.get("operation", ""), "f:containers" in of_pod)


class Strategy(NamedTuple):
    """The `strategy` of a Deployment, or the `updateStrategy` of another workload."""

    # "RollingUpdate", "Recreate" or "OnDelete".
    type: str
    # A number or a percentage. None if the object does not state it.
    max_surge: int | str | None
    # The pods of a StatefulSet with a lower ordinal keep their old template.
    partition: int

    @classmethod
    def parse(cls, spec: Object) -> Strategy:
        """Parse the strategy in the spec of a workload."""
        strategy = at(spec, "strategy") or at(spec, "updateStrategy")
        rolling = at(strategy, "rollingUpdate")
        return cls(strategy.get("type", ""), rolling.get("maxSurge"), rolling.get("partition", 0))


class WorkloadStatus(NamedTuple):
    """The status of a workload."""

    observed_generation: int
    replicas: int
    updated_replicas: int
    ready_replicas: int
    # The number of nodes on which a DaemonSet should run.
    desired_nodes: int
    # The revision of a StatefulSet's present template.
    update_revision: str
    # The conditions by their type.
    conditions: Mapping[str, Condition]

    @classmethod
    def parse(cls, item: Object) -> WorkloadStatus:
        """Parse the status of a workload's object."""
        status = at(item, "status")
        return cls(
            observed_generation=status.get("observedGeneration", 0),
            replicas=status.get("replicas", 0),
            updated_replicas=status.get("updatedReplicas", 0),
            ready_replicas=status.get("readyReplicas", 0),
            desired_nodes=status.get("desiredNumberScheduled", 0),
            update_revision=status.get("updateRevision", ""),
            conditions=Condition.all_of(item),
        )


@dataclass(frozen=True)
class WorkloadObject(Resource):
    """A Deployment, a StatefulSet or a DaemonSet. A `Workload` only identifies such an object."""

    metadata: Metadata
    # The kind as Kubernetes spells it, such as "StatefulSet".
    kind: str
    # `spec.replicas`, or 0 for a DaemonSet.
    replicas: int
    # The `matchLabels` of its selector.
    selector: Mapping[str, str]
    template: Pod
    strategy: Strategy
    is_paused: bool
    # Whether a StatefulSet has `podManagementPolicy: Parallel`.
    is_parallel: bool
    # The ordinal of a StatefulSet's first pod.
    first_ordinal: int
    # The names of a StatefulSet's volumeClaimTemplates.
    volume_templates: tuple[str, ...]
    # Whether a StatefulSet has `persistentVolumeClaimRetentionPolicy.whenScaled: Delete`.
    deletes_volumes_when_scaled: bool
    managers: tuple[FieldManager, ...]
    status: WorkloadStatus
    raw: Object = field(repr=False, compare=False)

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a Deployment, a StatefulSet or a DaemonSet."""
        spec = at(item, "spec")
        retention = at(spec, "persistentVolumeClaimRetentionPolicy")
        volume_templates = map(Metadata.parse, at(spec, "volumeClaimTemplates"))
        return cls(
            metadata=Metadata.parse(item),
            kind=item.get("kind", ""),
            replicas=spec.get("replicas", 0),
            selector=at(spec, "selector", "matchLabels"),
            template=Pod.parse(at(spec, "template")),
            strategy=Strategy.parse(spec),
            is_paused=bool(spec.get("paused")),
            is_parallel=spec.get("podManagementPolicy") == "Parallel",
            first_ordinal=at(spec, "ordinals").get("start", 0),
            volume_templates=tuple(metadata.name for metadata in volume_templates),
            deletes_volumes_when_scaled=retention.get("whenScaled") == "Delete",
            managers=tuple(map(FieldManager.parse, at(item, "metadata", "managedFields"))),
            status=WorkloadStatus.parse(item),
            raw=item,
        )

    @property
    def workload(self) -> Workload:
        """The namespace, the kind and the name."""
        return Workload(self.namespace, self.kind.lower(), self.name)

    @property
    def is_rolled_out(self) -> bool:
        """Whether all its pods are up to date and ready."""
        status = self.status
        counts = {status.replicas, status.updated_replicas, status.ready_replicas}
        return status.observed_generation >= self.metadata.generation and counts == {self.replicas}

    @property
    def claim_template(self) -> str:
        """The name of the ResourceClaimTemplate that gives the pods their controllers, or empty.

        It is read from the annotation or the claim that `kubectl bluetooth use` adds to the pods.
        """
        entry = self.template.spec.claim(OWN_CLAIM)
        named = self.template.annotations.get(CLAIM_ANNOTATION)
        return named or (entry.template if entry is not None else "")
