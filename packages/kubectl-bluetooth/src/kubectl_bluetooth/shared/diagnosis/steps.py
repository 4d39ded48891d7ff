"""The way from a controller to the process that reads it, as a list of steps.

Each step yields what is wrong with it, and may assume that the earlier steps are fine. For example,
a read-only mount of /dev/input also keeps the container from starting, but the mount is the cause
that the user has to hear about.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from difflib import get_close_matches
from enum import Enum, auto

from ..finding import Finding, Status
from ..objects import Object
from ..text import readable
from ..workloads import OWN_CLAIM
from . import mounts
from .annotations import misplaced, mistakes
from .cluster import (
    CONTAINER_ANNOTATION,
    Cluster,
    Workload,
    annotations_of,
    claims_of,
    describing,
    options,
    requests,
)
from .containers import not_running
from .mounts import Collision
from .programs import (
    DEFAULT_CONTAINER,
    PodClaim,
    Program,
    container_named_after,
    containers_with,
    held_by,
    is_for_media_bus,
    is_of_gitops,
    our_claims,
    source_of,
)
from .restarts import better_controller
from .selection import Selection
from .shortage import can_get, matching, shortage, unmatched


class Step(Enum):
    """What has to be true, in the order in which it is checked."""

    REQUEST = auto()  # the workload asks for controllers, with a claim that exists
    MATCH = auto()  # a usable controller exists, and matches
    ALLOCATION = auto()  # the scheduler has given it to the pod, and the operator has prepared it
    CONTAINER = auto()  # the program's container has the claim
    DEVICE_FILES = auto()  # nothing in the pod hides the device files
    RUNNING = auto()  # that container is running
    NEXT_START = auto()  # the next pod would find the controller again
    BEST_CONTROLLERS = auto()  # a restart would not get more or better controllers


@dataclass(frozen=True)
class Diagnosis:
    """`step` is the first one that fails, or None if the program has its controllers."""

    step: Step | None
    finding: Finding

    @property
    def can_play(self) -> bool:
        """Whether the program is running with its controllers now."""
        return self.step in (Step.NEXT_START, Step.BEST_CONTROLLERS, None)


def diagnose(cluster: Cluster, program: Program) -> Diagnosis | None:
    """Return whether a program has its controllers, or None if it has nothing to do with them.

    In a partial cluster the steps that need pods look at the workload and the Peripherals instead.
    """
    for step, check in _CHECKS.items():
        for finding in check(cluster, program):
            return Diagnosis(step, about(program.workload, finding))
    if not any(_claims(cluster, program.all_pods)):
        return None
    return Diagnosis(None, about(program.workload, _success(cluster, program)))


def about(workload: Workload, finding: Finding) -> Finding:
    """Return a finding whose text begins with the workload."""
    return replace(finding, text=readable(f"{workload}: {finding.text}"))


def collisions_in(cluster: Cluster, pod: Object) -> Iterator[tuple[PodClaim, list[Collision]]]:
    """Yield the colliding mounts of each container of a pod that has a claim for controllers."""
    for claim in our_claims(cluster, pod):
        with_udev = mounts.has_udev_entries(cluster, claim)
        for container in (
            () if is_for_media_bus(cluster, claim) else containers_with(pod, claim.name)
        ):
            if found := mounts.collisions(pod["spec"], container, claim.name, with_udev=with_udev):
                yield claim, found


def use_again(program: Program, *more: str) -> str:
    """Return the command that repeats the last `use` with further options, if there was one."""
    if not program.templates:
        return ""
    if program.stated_container and "--container" not in more:
        more = ("--container", program.stated_container, *more)
    return Selection.of(program.templates[0]).command(program.workload, *more)


def _claims(cluster: Cluster, pods: Sequence[Object]) -> Iterator[tuple[Object, PodClaim]]:
    return ((pod, claim) for pod in pods for claim in our_claims(cluster, pod))


def _request(cluster: Cluster, program: Program) -> Iterator[Finding]:
    if program.item is not None:
        yield from misplaced(program.item)
        yield from _undone(cluster, program, program.item)
    for pod in program.pods:
        yield from mistakes(pod)
        for entry, key in claims_of(pod):
            if key not in cluster.claims:
                yield from _without_claim(cluster, pod, entry)


def _undone(cluster: Cluster, program: Program, item: Object) -> Iterator[Finding]:
    """A template of `use` proves that the workload should have a claim: --undo deletes it."""
    pod = program.next_pod
    if not program.templates or pod is None or any(our_claims(cluster, pod)):
        return
    if any(entry["name"] == OWN_CLAIM for entry, _ in claims_of(pod)):
        return  # it names a template that is missing, which is reported for its pod
    text = (
        f"It was given {Selection.of(program.templates[0])}, but something has removed the claim"
        " from its pods."
    )
    if is_of_gitops(item):
        advice = "Your GitOps tool does that. Add the output of this command to its repository:"
        yield Finding("problem", f"{text} {advice}", use_again(program, "-o", "yaml"))
    else:
        advice = (
            "Replacing it with its manifest does that; with -o yaml, the command below prints what"
            " the manifest lacks. If it needs no controller any more, run use with --undo instead."
        )
        yield Finding("problem", f"{text} {advice}", use_again(program))


def _without_claim(cluster: Cluster, pod: Object, entry: Object) -> Iterator[Finding]:
    """Without its claim, only a name shows that a pod waits for this driver."""
    namespace = pod["metadata"]["namespace"]
    if "resourceClaimTemplateName" in entry:
        kind = "ResourceClaimTemplate"
        known = cluster.templates
    else:
        kind = "ResourceClaim"
        known = cluster.claims
    name = entry.get("resourceClaimTemplateName") or entry["resourceClaimName"]
    ours = cluster.our_names(known, namespace)
    meant = get_close_matches(name, ours, 1)
    if name in ours:
        text = "Its claim was not created yet. A quota can prevent that; the pod's events say it:"
        yield Finding("warning", text, describing(pod))
    elif f"{namespace}/{name}" not in known and (meant or entry["name"] == OWN_CLAIM):
        text = f"It waits for the {kind} {name}, which does not exist."
        hint = f" Did you mean {meant[0]}?" if meant else ""
        yield Finding("problem", text + hint, f"kubectl get {kind.lower()}s -n {namespace}")


def _match(cluster: Cluster, program: Program) -> Iterator[Finding]:
    for _, claim in _claims(cluster, program.pods):
        if not claim.is_allocated and (finding := unmatched(cluster, claim.devices)):
            yield replace(finding, text=f"Its pod is Pending. {finding.text}")
        elif claim.is_allocated and not claim.held:
            text = (
                "Its controller is not listed any more. It was unpaired, or its operator is away."
            )
            yield Finding("problem", text, "kubectl bluetooth list")
    if cluster.is_partial and not held_by(cluster, program) and _wants_pods(program):
        for _, claim in _claims(cluster, program.all_pods):
            yield from filter(None, [unmatched(cluster, claim.devices)])
    for controller in held_by(cluster, program):
        yield from filter(None, [cluster.fault_of(controller)])


def _allocation(cluster: Cluster, program: Program) -> Iterator[Finding]:
    for pod, claim in _claims(cluster, program.pods):
        if not (claim.is_allocated and pod["spec"].get("nodeName")):
            yield _pending(cluster, program.workload, pod, claim)
        elif pod["status"].get("phase") == "Pending" and (refusal := cluster.refusal_of(pod)):
            yield Finding("problem", refusal, "kubectl bluetooth list")


def _pending(cluster: Cluster, workload: Workload, pod: Object, claim: PodClaim) -> Finding:
    if not claim.is_allocated and (found := shortage(cluster, workload, claim.devices)):
        return replace(found, text=f"Its pod is Pending. {found.text}")
    wanted = (option for request in requests(claim.devices) for option in options(request))
    nodes = ", ".join(sorted({it.node for option in wanted for it in matching(cluster, option)}))
    conditions = pod.get("status", {}).get("conditions", ())
    said = next((it.get("message") for it in conditions if it["type"] == "PodScheduled"), None)
    text = f"Its pod is Pending. It has to run where its controllers are: {nodes}. {said or ''}"
    return Finding("problem" if said else "warning", text, describing(pod))


def _container(cluster: Cluster, program: Program) -> Iterator[Finding]:
    for pod, claim in _claims(cluster, program.all_pods):
        holders = [container["name"] for container in containers_with(pod, claim.name)]
        if not holders:
            text = f"No container has the claim {claim.name} in its resources.claims."
            repair = use_again(program) if claim.name == OWN_CLAIM else ""
            yield Finding("problem", text, repair or f"kubectl edit {program.workload.arguments}")
        elif claim.name == OWN_CLAIM:
            yield from _sidecar(program, pod, holders)


def _sidecar(program: Program, pod: Object, holders: Sequence[str]) -> Iterator[Finding]:
    """Find a claim that has gone to the first container only because nobody has named one."""
    names = [container["name"] for container in pod["spec"]["containers"]]
    annotations = annotations_of(pod)
    stated = {annotations.get(DEFAULT_CONTAINER), program.stated_container}
    if not program.templates:  # `use` always writes this annotation, but a user does so on purpose
        stated.add(annotations.get(CONTAINER_ANNOTATION))
    meant = container_named_after(program.workload, names)
    if holders != names[:1] or names[0] in stated or meant in ("", names[0]):
        return
    text = f"Its container {names[0]} has the controllers, and not the container {meant}."
    annotation = {"metadata": {"annotations": {CONTAINER_ANNOTATION: meant}}}
    command = use_again(program, "--container", meant) or program.workload.patching(annotation)
    yield Finding("problem", f"{text} If {names[0]} is right, name it in this command:", command)


def _device_files(cluster: Cluster, program: Program) -> Iterator[Finding]:
    for pod in program.all_pods:
        for claim, found in collisions_in(cluster, pod):
            if covering := [collision for collision in found if collision.covers_device_files]:
                advice, command = how_to_remove(program, pod, claim, found)
                yield Finding("problem", f"{covering[0]} {advice}", command)
    for pod, claim in _claims(cluster, program.pods):
        if pod["spec"].get("hostUsers") is False and not _is_for_user_namespace(claim):
            text = "With hostUsers: false it cannot open its controllers."
            needs = "Its claim needs the parameter hostUsers: false"
            if command := use_again(program) if claim.name == OWN_CLAIM else "":
                yield Finding("problem", f"{text} {needs}, which this command adds:", command)
            else:
                cure = "so create it again: docs/how-to/workloads.md."
                yield Finding("problem", f"{text} {needs}, {cure}")


def how_to_remove(
    program: Program, pod: Object, claim: PodClaim, found: Sequence[Collision]
) -> tuple[str, str]:
    """Return a sentence, and a command if one can remove these mounts safely and for good."""
    source = source_of(program.item) if program.item is not None else ""
    if program.item is None or source or any(collision.other_use for collision in found):
        return mounts.what_to_edit(found, source), ""
    paths = " and ".join(collision.path for collision in found)
    text = f"Remove {paths} from your manifest too. {mounts.LOSS}"
    if claim.name == OWN_CLAIM and program.templates:
        return text, use_again(program, "--remove-mounts")
    return text, program.workload.patching({"spec": mounts.removal(pod["spec"], found)})


def _is_for_user_namespace(claim: PodClaim) -> bool:
    assert claim.claim is not None
    configs = claim.claim["status"]["allocation"]["devices"].get("config", ())
    given = [it.get("opaque", {}).get("parameters", {}).get("hostUsers") for it in configs]
    return False in given or all(controller.is_media_bus for controller in claim.held)


def _running(cluster: Cluster, program: Program) -> Iterator[Finding]:
    for pod, claim in _claims(cluster, program.pods):
        for container in containers_with(pod, claim.name):
            yield from filter(None, [not_running(pod, container["name"], cluster.now)])
    if program.item is None or not _wants_pods(program):
        return
    if not any(_claims(cluster, program.all_pods)):
        return
    describe = f"kubectl describe {program.workload.arguments}"
    if cluster.is_partial:
        if not _is_rolled_out(program.item):
            yield Finding("warning", "Its pod is not ready.", describe)
    elif refusal := _why_no_pod(program.item):
        yield Finding("problem", f"It cannot create its pod: {refusal}", describe)
    elif not any(_claims(cluster, program.pods)):
        yield Finding("warning", "It has not created a pod with the claim yet.", describe)


def _wants_pods(program: Program) -> bool:
    if program.item is None:
        return False
    of_daemonset = program.item.get("status", {}).get("desiredNumberScheduled", 0)
    return bool(program.item["spec"].get("replicas", of_daemonset))


def _is_rolled_out(item: Object) -> bool:
    status = item.get("status", {})
    counts = {status.get(it, 0) for it in ("replicas", "updatedReplicas", "readyReplicas")}
    is_seen = status.get("observedGeneration", 0) >= item["metadata"]["generation"]
    return bool(is_seen and counts == {item["spec"]["replicas"]})


def _why_no_pod(item: Object) -> str:
    """Return the error with which a quota or Pod Security has refused the pod of a Deployment."""
    conditions = item.get("status", {}).get("conditions", ())
    failures = (it for it in conditions if (it["type"], it["status"]) == ("ReplicaFailure", "True"))
    return next((str(failure.get("message", "")) for failure in failures), "")


def _next_start(cluster: Cluster, program: Program) -> Iterator[Finding]:
    held = held_by(cluster, program)
    pods = [program.next_pod] if program.next_pod else program.pods
    for pod in pods:
        for entry, key in claims_of(pod):
            template = f"{pod['metadata']['namespace']}/{entry.get('resourceClaimTemplateName')}"
            is_gone = key not in cluster.claims and template not in cluster.templates
            if is_gone and not cluster.is_partial and (held or entry["name"] == OWN_CLAIM):
                name = entry.get("resourceClaimTemplateName") or entry["resourceClaimName"]
                text = f"Its next pod will not start, because {name} was deleted. Create it again."
                yield Finding("problem", text, use_again(program) or program.workload.use)
    for _, claim in _claims(cluster, pods):
        if finding := unmatched(cluster.all_connected, claim.devices, held):
            status: Status = "problem" if held else "warning"
            yield Finding(status, f"Its next pod will not start. {finding.text}", finding.command)
    for controller in held:
        wanted = [claim.devices for _, claim in _claims(cluster, pods)]
        if wanted and not any(can_get(cluster, devices, controller) for devices in wanted):
            text = f"{controller} no longer matches its claim, so its next pod gets another one."
            yield Finding("warning", text, "kubectl bluetooth list")


def _best_controllers(cluster: Cluster, program: Program) -> Iterator[Finding]:
    for pod, claim in _claims(cluster, program.pods):
        assert claim.claim is not None
        yield from filter(None, [better_controller(cluster, pod, claim.entry, claim.claim)])


def _success(cluster: Cluster, program: Program) -> Finding:
    held = held_by(cluster, program)
    if not held:
        return Finding("ok", "It is stopped. A controller matches for its next start.")
    listed = ", ".join(f"{it}{'' if it.is_on else ', which is off'}" for it in held)
    holders = {
        container["name"]
        for pod, claim in _claims(cluster, program.pods)
        for container in containers_with(pod, claim.name)
        if len(pod["spec"]["containers"]) > 1
    }
    place = f" The claim is in its container {' and '.join(sorted(holders))}." if holders else ""
    return Finding("ok", f"It has {listed}.{place}")


_CHECKS: dict[Step, Callable[[Cluster, Program], Iterator[Finding]]] = {
    Step.REQUEST: _request,
    Step.MATCH: _match,
    Step.ALLOCATION: _allocation,
    Step.CONTAINER: _container,
    Step.DEVICE_FILES: _device_files,
    Step.RUNNING: _running,
    Step.NEXT_START: _next_start,
    Step.BEST_CONTROLLERS: _best_controllers,
}
