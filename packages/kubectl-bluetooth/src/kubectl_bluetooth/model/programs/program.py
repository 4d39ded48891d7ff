"""Groups the objects of a cluster into programs, and finds their claims and controllers.

A "program" is a workload, such as the Deployment of a game, together with its pods and with the
ResourceClaimTemplates that `kubectl bluetooth use` has created for it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from ..kinds.claims import Claim, Devices, Template
from ..kinds.metadata import Object
from ..kinds.pods import ClaimEntry, Container, Pod
from ..kinds.workloads import WorkloadObject
from ..names import GROUP
from ..state.cluster import ClusterState, Controller, once_per_state
from ..state.holders import pod_names
from ..workloads import CLAIM_ANNOTATION, CONTAINER_ANNOTATION, LABEL, OWN_CLAIM, Workload
from . import replacement

DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"
# An annotation on each template that `use` creates. The template with the highest revision is the
# template that `use` gave to the workload last.
REVISION = f"{GROUP}/revision"
# The annotation in which a stopped workload records how many replicas it had, if more than one.
REPLICAS = f"{GROUP}/replicas"


@dataclass(frozen=True)
class PodClaim:
    """An entry of a pod's resourceClaims that requests devices of this driver."""

    entry: ClaimEntry
    # The `devices` field of the ResourceClaim, or of its template while there is no claim.
    devices: Devices
    # The ResourceClaim, or None until it exists.
    claim: Claim | None = None
    # The controllers that are allocated to the claim and that a ResourceSlice still lists.
    held: Sequence[Controller] = ()

    @property
    def name(self) -> str:
        """The name by which the containers refer to the claim."""
        return self.entry.name

    @property
    def is_allocated(self) -> bool:
        """Whether the scheduler has given devices to the claim."""
        return self.claim is not None and bool(self.claim.results)

    @property
    def has_lost_controller(self) -> bool:
        """Whether a device that is allocated to the claim is no longer in any ResourceSlice."""
        results = self.claim.results if self.claim is not None else ()
        return len({result.device for result in results}) > len(self.held)


@dataclass(frozen=True, eq=False)
class Program:
    """A workload, such as a Deployment, together with its pods and its ResourceClaimTemplates.

    This is the unit that is examined to find out whether it has received its Bluetooth controllers.
    """

    workload: Workload
    # The Kubernetes object of the workload. None for a single pod, a Job, or an object that the
    # user may not read.
    item: WorkloadObject | None = None
    # The pods that are running or about to run.
    pods: Sequence[Pod] = ()
    # The ResourceClaimTemplates that `use` has created for the workload, the latest choice first.
    templates: Sequence[Template] = ()

    @cached_property
    def next_pod(self) -> Pod | None:
        """The pod that the workload would create now, without a status, or None if it is unknown.

        If an annotation of the pod names a ResourceClaimTemplate, the pod includes the claim that
        the admission policy claim-by-annotation would add. If only a ResourceClaimTemplate of the
        workload is known, the result is a minimal pod with a claim from that template.
        """
        if self.item is not None:
            pod = self.item.template
        elif self.templates and not self.pods:
            marks = {"annotations": {CLAIM_ANNOTATION: self.templates[0].name}}
            pod = Pod.parse({"metadata": marks, "spec": {"containers": [{"name": ""}]}})
        else:
            return None
        # The raw JSON has to agree with the fields, because commands build patches from it.
        metadata = {**pod.raw.get("metadata", {}), "namespace": self.workload.namespace}
        return Pod.parse({"metadata": metadata, "spec": _with_annotated_claim(pod)})

    @property
    def model_pod(self) -> Pod:
        """The pod that the workload would create now, or else an existing pod, or an empty pod."""
        if known := self.next_pod or next(iter(self.pods), None):
            return known
        return Pod.parse({"metadata": {"namespace": self.workload.namespace}, "spec": {}})

    @property
    def replicas(self) -> int:
        """The number of pods that a Deployment or a StatefulSet should have; otherwise 0."""
        return self.item.replicas if self.item is not None else 0

    @property
    def replicas_when_started(self) -> int:
        """The number of replicas, or for a stopped workload the number that it had before."""
        text = self.item.annotations.get(REPLICAS, "") if self.item is not None else ""
        recorded = int(text) if text.isdecimal() and len(text) < 4 else 0
        return self.replicas or recorded or 1

    @property
    def can_restart(self) -> bool:
        """Whether `kubectl rollout restart` would end the pod, and then start another."""
        return self.item is not None and replacement.can_restart(self.item, self.pods)

    @property
    def all_pods(self) -> list[Pod]:
        """The workload's running or starting pods, then the pod it would create next, if known."""
        return [*self.pods, *filter(None, [self.next_pod])]

    @property
    def stated_container(self) -> str:
        """The container that the user has named with `kubectl bluetooth use --container`, or empty.

        That container is meant to get the workload's controllers.
        """
        marks = self.templates[0].annotations if self.templates else {}
        name = marks.get(CONTAINER_ANNOTATION, "")
        if self.item is None:
            return name
        # A new version of a chart can have renamed the container.
        containers = self.item.template.spec.running_containers
        return name if any(container.name == name for container in containers) else ""


@once_per_state
def programs(cluster: ClusterState) -> list[Program]:
    """Group a cluster's pods and claim templates by workload, and return one Program for each.

    Workloads that use no controller are included. Pods that have ended or are being deleted are
    left out.
    """
    pods: dict[Workload, list[Pod]] = defaultdict(list)
    for pod in cluster.pods.values():
        if pod.is_live:
            pods[pod.workload].append(pod)
    templates: dict[tuple[str, str], list[Template]] = defaultdict(list)
    for template in sorted(cluster.templates.values(), key=_age, reverse=True):
        if label := template.labels.get(LABEL):
            templates[template.namespace, label].append(template)
    workloads = {*cluster.workloads, *pods}
    if cluster.is_partial:
        workloads |= {own[0].workload for own in templates.values()}
    return [
        Program(
            workload,
            cluster.workloads.get(workload),
            pods[workload],
            templates[workload.namespace, workload.label],
        )
        for workload in sorted(workloads)
    ]


def program_of(cluster: ClusterState, workload: Workload) -> Program:
    """Collect the Kubernetes object, the pods and the claim templates of one workload.

    The result contains none of these if the workload and its pods were deleted.
    """
    found = (program for program in programs(cluster) if program.workload == workload)
    return next(found, Program(workload))


def revision_of(template: Template) -> int:
    """Return the revision number that `kubectl bluetooth use` has recorded on a claim template.

    Among the templates of a workload, the highest number marks the user's latest choice. A missing
    or invalid number counts as 0.
    """
    text = template.annotations.get(REVISION, "")
    return int(text) if text.isdecimal() and len(text) < 10 else 0


def _age(template: Template) -> tuple[int, str]:
    """Return the key that sorts claim templates from oldest to newest: revision, creation time."""
    return revision_of(template), template.metadata.created


def _with_annotated_claim(pod: Pod) -> Object:
    """Return a pod's spec with a claim added from the template that the pod's annotation names.

    The annotation is bluetooth.liken.sh/claim. This imitates the admission policy in
    deploy/components/claim-by-annotation. The spec is unchanged if the pod lacks the annotation or
    already lists the claim.
    """
    spec = pod.spec
    template = pod.annotations.get(CLAIM_ANNOTATION)
    if not template or spec.claim(OWN_CLAIM) is not None:
        return spec.raw
    names = [container.name for container in spec.containers]
    chosen = pod.annotations.get(CONTAINER_ANNOTATION)
    if all(container.name != chosen for container in spec.running_containers):
        default = pod.annotations.get(DEFAULT_CONTAINER, "")
        chosen = default if default in names else names[0]

    def patched(container: Container) -> Object:
        if container.name != chosen:
            return container.raw
        resources = container.raw.get("resources", {})
        claims = [*resources.get("claims", ()), {"name": OWN_CLAIM}]
        return {**container.raw, "resources": {**resources, "claims": claims}}

    entry = {"name": OWN_CLAIM, "resourceClaimTemplateName": template}
    lists = {"containers": spec.containers, "initContainers": spec.init_containers}
    return {
        **spec.raw,
        **{name: [*map(patched, listed)] for name, listed in lists.items() if listed},
        "resourceClaims": [*(existing.raw for existing in spec.claims), entry],
    }


def our_claims(cluster: ClusterState, pod: Pod) -> Iterator[PodClaim]:
    """Yield the claims of a pod that ask for devices of this driver."""
    for entry, key in pod.claims():
        claim = cluster.claims.get(key)
        source = claim or cluster.templates.get(f"{pod.namespace}/{entry.template}")
        if claim is not None and claim.is_allocated:
            if names := {result.device for result in claim.results}:
                held = [
                    controller for controller in cluster.controllers if controller.name in names
                ]
                yield PodClaim(entry, claim.devices, claim, held)
        elif source is not None and cluster.is_ours(source.devices):
            yield PodClaim(entry, source.devices, claim)


@once_per_state
def allocated_to(cluster: ClusterState, program: Program) -> list[Controller]:
    """Return the Bluetooth devices that the scheduler has allocated to the pods of a workload.

    If `cluster` lacks pods, as in the web page, the pod names in the status of the claims and of
    the Peripherals decide.
    """
    if cluster.is_partial:
        return [
            controller
            for controller in cluster.controllers
            if any(map(program.workload.has_pod, pod_names(cluster, controller)))
        ]
    claims = (claim for pod in program.pods for claim in our_claims(cluster, pod))
    return list(
        {controller.name: controller for claim in claims for controller in claim.held}.values()
    )


def has_discovery(cluster: ClusterState, devices: Devices, word: str) -> bool:
    """Return whether the parameter `discovery` of a claim or of its DeviceClasses lists a word."""
    of_classes = (block for found in cluster.classes_of(devices) for block in found.config)
    return any(word in block.discovery for block in (*devices.config, *of_classes))


def is_for_media_bus(cluster: ClusterState, claim: PodClaim) -> bool:
    """Return whether a claim is for Bluetooth audio, through the media bus of a radio.

    Unlike a claim for a controller, such a claim provides no device files.
    """
    if claim.held:
        return all(controller.is_media_bus for controller in claim.held)
    selectors = [
        selector for found in cluster.classes_of(claim.devices) for selector in found.selectors
    ]
    selectors += (selector for option in claim.devices.options for selector in option.selectors)
    return any("mediaBus" in selector for selector in selectors)
