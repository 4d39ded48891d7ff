"""Pods and pod templates, with their containers, volumes, status and events."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple, Self

from ..workloads import Workload
from .conditions import Condition
from .metadata import Metadata, Object, Resource, at
from .nodes import NodeTerm
from .taints import Toleration

CONTAINER_FIELDS = ("containers", "initContainers")


class Mount(NamedTuple):
    """One entry of a container's `volumeMounts`."""

    # The name of the volume.
    name: str
    path: str
    sub_path: str
    is_read_only: bool
    raw: Object

    @classmethod
    def parse(cls, mount: Object) -> Mount:
        """Parse one entry of `volumeMounts`."""
        return cls(
            name=mount.get("name", ""),
            path=mount.get("mountPath", ""),
            sub_path=mount.get("subPath", ""),
            is_read_only=bool(mount.get("readOnly")),
            raw=mount,
        )


class Volume(NamedTuple):
    """One entry of a pod's `volumes`."""

    name: str
    # The field that says where the files come from, such as "hostPath" or "configMap".
    source: str
    host_path: str
    # The name of its PersistentVolumeClaim, if it has one.
    claim: str
    raw: Object

    @classmethod
    def parse(cls, volume: Object) -> Volume:
        """Parse one entry of `volumes`."""
        return cls(
            name=volume.get("name", ""),
            source=next((name for name in volume if name != "name"), ""),
            host_path=at(volume, "hostPath").get("path", ""),
            claim=at(volume, "persistentVolumeClaim").get("claimName", ""),
            raw=volume,
        )


@dataclass(frozen=True)
class Container:
    """A container or an init container of a pod."""

    name: str
    image: str
    # The words of `command`, and then the words of `args`.
    command: tuple[str, ...]
    mounts: tuple[Mount, ...]
    # The names of the pod's claims that the container uses.
    claims: tuple[str, ...]
    requests: Mapping[str, str]
    limits: Mapping[str, str]
    # The environment variables. The value is None if it comes from `valueFrom`.
    env: Mapping[str, str | None]
    # The name and the prefix of each ConfigMap in `envFrom`, which can set any variable.
    env_config_maps: tuple[tuple[str, str], ...]
    is_privileged: bool
    # Whether it has `restartPolicy: Always`, which makes an init container a sidecar.
    always_restarts: bool
    raw: Object = field(repr=False, compare=False)

    @classmethod
    def parse(cls, container: Object) -> Self:
        """Parse one entry of `containers` or `initContainers`."""
        resources = at(container, "resources")
        sources = at(container, "envFrom")
        return cls(
            name=container.get("name", ""),
            image=container.get("image", ""),
            command=(*at(container, "command"), *at(container, "args")),
            mounts=tuple(map(Mount.parse, at(container, "volumeMounts"))),
            claims=tuple(claim["name"] for claim in at(resources, "claims")),
            requests=at(resources, "requests"),
            limits=at(resources, "limits"),
            env={
                entry["name"]: None if "valueFrom" in entry else entry.get("value", "")
                for entry in at(container, "env")
            },
            env_config_maps=tuple(
                (at(source, "configMapRef").get("name", ""), source.get("prefix", ""))
                for source in sources
                if "configMapRef" in source
            ),
            is_privileged=bool(at(container, "securityContext", "privileged")),
            always_restarts=container.get("restartPolicy") == "Always",
            raw=container,
        )


@dataclass(frozen=True)
class ClaimEntry:
    """One entry of a pod's `resourceClaims`. It names either a claim or a template."""

    name: str
    claim: str = ""
    template: str = ""
    raw: Object = field(default_factory=dict, repr=False, compare=False)

    @classmethod
    def parse(cls, entry: Object) -> Self:
        """Parse one entry of `resourceClaims`."""
        claim = entry.get("resourceClaimName") or ""
        return cls(entry["name"], claim, entry.get("resourceClaimTemplateName") or "", entry)


@dataclass(frozen=True)
class PodSpec:
    """The spec of a pod or of a pod template."""

    containers: tuple[Container, ...]
    init_containers: tuple[Container, ...]
    volumes: tuple[Volume, ...]
    claims: tuple[ClaimEntry, ...]
    node_name: str
    node_selector: Mapping[str, str]
    # The required node affinity. A node has to meet one of these terms, if there are any.
    node_affinity: tuple[NodeTerm, ...]
    tolerations: tuple[Toleration, ...]
    runtime_class: str
    # False if the pod has a user namespace of its own.
    host_users: bool
    raw: Object = field(repr=False, compare=False)

    @classmethod
    def parse(cls, spec: Object) -> Self:
        """Parse the spec of a pod."""
        affinity = at(spec, "affinity", "nodeAffinity")
        terms = at(affinity, "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms")
        return cls(
            containers=tuple(map(Container.parse, at(spec, "containers"))),
            init_containers=tuple(map(Container.parse, at(spec, "initContainers"))),
            volumes=tuple(map(Volume.parse, at(spec, "volumes"))),
            claims=tuple(map(ClaimEntry.parse, at(spec, "resourceClaims"))),
            node_name=spec.get("nodeName") or "",
            node_selector=at(spec, "nodeSelector"),
            node_affinity=tuple(map(NodeTerm.parse, terms)),
            tolerations=tuple(map(Toleration.parse, at(spec, "tolerations"))),
            runtime_class=spec.get("runtimeClassName") or "",
            host_users=spec.get("hostUsers") is not False,
            raw=spec,
        )

    @property
    def running_containers(self) -> list[Container]:
        """The regular containers, and then the sidecars, which run as long as the pod."""
        sidecars = (container for container in self.init_containers if container.always_restarts)
        return [*self.containers, *sidecars]

    def containers_with(self, claim: str) -> list[Container]:
        """Return the `running_containers` that use the claim with this name in the pod."""
        return [container for container in self.running_containers if claim in container.claims]

    def claim(self, name: str) -> ClaimEntry | None:
        """Return the entry of `resourceClaims` with this name, or None."""
        return next((entry for entry in self.claims if entry.name == name), None)


class State(NamedTuple):
    """The present or the previous state of a container."""

    # "waiting", "running" or "terminated". Empty if the kubelet has reported no state.
    phase: str = ""
    reason: str = ""
    message: str = ""
    exit_code: int | None = None
    started_at: str = ""

    @classmethod
    def parse(cls, state: Object) -> State:
        """Parse `state` or `lastState` of a container's status."""
        phase = next((name for name in ("running", "terminated", "waiting") if name in state), "")
        details = at(state, phase)
        return cls(
            phase=phase,
            reason=details.get("reason", ""),
            message=details.get("message", ""),
            exit_code=details.get("exitCode"),
            started_at=details.get("startedAt") or "",
        )


class ContainerStatus(NamedTuple):
    """What the kubelet reports about one container."""

    name: str
    state: State = State()
    last_state: State = State()
    is_ready: bool = False

    @classmethod
    def parse(cls, status: Object) -> ContainerStatus:
        """Parse one entry of `containerStatuses` or `initContainerStatuses`."""
        return cls(
            name=status["name"],
            state=State.parse(at(status, "state")),
            last_state=State.parse(at(status, "lastState")),
            is_ready=bool(status.get("ready")),
        )


@dataclass(frozen=True)
class Pod(Resource):
    """A Pod, or the pod template of a workload, which has no name and no status."""

    metadata: Metadata
    spec: PodSpec
    phase: str
    # The conditions by their type.
    conditions: Mapping[str, Condition]
    statuses: tuple[ContainerStatus, ...]
    init_statuses: tuple[ContainerStatus, ...]
    # For each entry of resourceClaims with a template, the name of the generated ResourceClaim.
    generated_claims: Mapping[str, str]
    # The name of the ResourceClaim that the scheduler has generated for `resources.limits`.
    extended_claim: str
    raw: Object = field(repr=False, compare=False)

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a Pod or a pod template."""
        status = at(item, "status")
        return cls(
            metadata=Metadata.parse(item),
            spec=PodSpec.parse(at(item, "spec")),
            phase=status.get("phase", ""),
            conditions=Condition.all_of(item),
            statuses=tuple(map(ContainerStatus.parse, at(status, "containerStatuses"))),
            init_statuses=tuple(map(ContainerStatus.parse, at(status, "initContainerStatuses"))),
            generated_claims={
                entry["name"]: entry.get("resourceClaimName") or ""
                for entry in at(status, "resourceClaimStatuses")
            },
            extended_claim=at(status, "extendedResourceClaimStatus").get("resourceClaimName", ""),
            raw=item,
        )

    @property
    def workload(self) -> Workload:
        """The workload that owns the pod. A pod without an owner is its own workload.

        The pod of a Deployment belongs to the Deployment, not to its ReplicaSet.
        """
        owner = self.metadata.controller
        if owner is None:
            return Workload(self.namespace, "pod", self.name)
        if owner.kind == "ReplicaSet" and (digest := self.labels.get("pod-template-hash")):
            return Workload(self.namespace, "deployment", owner.name.removesuffix(f"-{digest}"))
        return Workload(self.namespace, owner.kind.lower(), owner.name)

    @property
    def has_ended(self) -> bool:
        """Whether all containers have ended, and will not start again."""
        return self.phase in ("Succeeded", "Failed")

    @property
    def is_live(self) -> bool:
        """Whether the pod runs or is about to run: it has not ended and is not being deleted."""
        return not (self.metadata.is_deleted or self.has_ended)

    @property
    def is_ready(self) -> bool:
        """Whether the condition Ready is True."""
        return self.condition("Ready").status == "True"

    def condition(self, type_: str) -> Condition:
        """Return the condition of this type, or an empty Condition if it is missing."""
        return self.conditions.get(type_, Condition())

    def claims(self) -> Iterator[tuple[ClaimEntry, str]]:
        """Yield each entry of resourceClaims, together with the namespace/name of its claim.

        The namespace/name is empty while the claim has not been generated from its template yet.
        """
        for entry in self.spec.claims:
            name = entry.claim or self.generated_claims.get(entry.name)
            yield entry, f"{self.namespace}/{name}" if name else ""


class Event(NamedTuple):
    """An Event of the core API."""

    # The uid of the object that the event is about.
    about: str
    is_warning: bool
    reason: str
    message: str
    # The time at which the event has occurred last.
    time: str

    @classmethod
    def parse(cls, item: Object) -> Event:
        """Parse an Event."""
        observed = at(item, "series", "lastObservedTime")
        return cls(
            about=at(item, "involvedObject").get("uid", ""),
            is_warning=item.get("type") == "Warning",
            reason=item.get("reason", ""),
            message=item.get("message", ""),
            time=observed or item.get("lastTimestamp") or item.get("eventTime") or "",
        )


def in_their_lists(spec: PodSpec, changes: Iterable[Object]) -> Object:
    """Sort the patches for some containers into `containers` and `initContainers` of a pod."""
    sidecars = {container.name for container in spec.init_containers}
    lists: Object = {}
    for change in changes:
        field = "initContainers" if change["name"] in sidecars else "containers"
        lists.setdefault(field, []).append(change)
    return lists
