"""Diagnoses a workload by checking each step from a controller to the process that reads it.

The check of each step yields what is wrong, and may assume that the earlier steps are fine. Only
the first finding is reported. For example, a read-only mount of /dev/input also keeps the container
from starting. The mount is checked first, because it is the cause that the user needs to know.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from difflib import get_close_matches
from enum import Enum, auto
from functools import partial

from ..claims.selection import Selection
from ..devices.ownership import selected_namespace
from ..finding import Finding, Status
from ..forecast.forecast import Forecast, forecast, refusals
from ..forecast.gains import Gain, losses
from ..forecast.guests import joined
from ..forecast.matching import can_get
from ..forecast.shortage import find_unmatched_request
from ..forecast.turn import advice
from ..kinds.claims import Claim, Template
from ..kinds.pods import ClaimEntry, Pod
from ..kinds.workloads import WorkloadObject
from ..programs.managers import manager_of, source_of
from ..programs.program import PodClaim, Program, allocated_to, is_for_media_bus, our_claims
from ..state import what_if
from ..state.cluster import ClusterState, Controller
from ..text import readable
from ..workloads import CONTAINER_ANNOTATION, OWN_CLAIM, Workload
from . import mount_collisions, waiting
from .annotation_mistakes import misplaced, mistakes
from .containers import not_running
from .input_reader import Doubt, doubt
from .mount_collisions import Collision

ENDS_PROGRAM = "That ends the running program, and what is not saved is lost:"


class Stage(Enum):
    """The conditions for a workload to receive its Bluetooth controllers, in the order checked."""

    REQUEST = auto()  # the workload asks for controllers, with a claim that exists
    MATCH = auto()  # a usable controller exists, and matches
    ALLOCATION = auto()  # the scheduler has allocated the claim, and the operator has prepared it
    CONTAINER = auto()  # the program's container uses the claim
    DEVICE_FILES = auto()  # nothing in the pod hides the device files
    CREATION = auto()  # the kubelet has created the pod's containers, or has only just begun
    RUNNING = auto()  # that container is running
    NEXT_START = auto()  # the next pod would find the controller again
    BEST_CONTROLLERS = auto()  # a restart would not get more or better controllers
    READER = auto()  # no other container seems to be the one that reads input


@dataclass(frozen=True)
class Diagnosis:
    """The result of checking whether a workload has received its Bluetooth controllers."""

    # The first step that fails, or None if all steps are fine.
    step: Stage | None
    # The message for the user, about either the failure or the success.
    finding: Finding

    @property
    def can_play(self) -> bool:
        """Whether the checks have found nothing that keeps the workload from using controllers now.

        This is also true if only its next start would fail, if a restart would get it better
        controllers, or if it is only a guess that the claim is in the wrong container.
        """
        return self.step in (Stage.NEXT_START, Stage.BEST_CONTROLLERS, Stage.READER, None)


def diagnose(
    cluster: ClusterState, program: Program, stages: Collection[Stage] = tuple(Stage)
) -> Diagnosis | None:
    """Check whether a workload has received its controllers, and report the first failed check.

    The result is None for a workload that requests no controllers. If `cluster` lacks pods and
    claims, as in the web page, the workload's object and the Peripherals are examined instead.
    """
    for step in (step for step in _CHECKS if step in stages):
        for finding in _CHECKS[step](cluster, program):
            return Diagnosis(step, about(program.workload, with_loss(program, finding)))
    if not any(_claims(cluster, program.all_pods)):
        return None
    return Diagnosis(None, about(program.workload, _success(cluster, program)))


def about(workload: Workload, finding: Finding) -> Finding:
    """Return a copy of a finding whose text is prefixed with the kind and name of the workload."""
    return replace(finding, text=readable(f"{workload}: {finding.text}"))


def with_loss(program: Program, finding: Finding) -> Finding:
    """Return a finding about a workload, with a warning if its command ends a running program."""
    workload = program.workload
    command = finding.command
    stops_one = command == workload.switch or command.endswith("--replicas=0")
    changes_pods = '"template":' in command or any(
        start and command.startswith(start) for start in (workload.restart, workload.use)
    )
    is_running = any(pod.phase == "Running" for pod in program.pods)
    if stops_one or (changes_pods and is_running and " -o yaml" not in command):
        return replace(finding, text=f"{finding.text.rstrip('.:')}. {ENDS_PROGRAM}")
    return finding


def collisions_in(cluster: ClusterState, pod: Pod) -> Iterator[tuple[PodClaim, list[Collision]]]:
    """Yield the mounts of a pod that hide the device files or udev entries of its controllers.

    Each result is a claim, together with the colliding mounts of one container that uses it.
    """
    for claim in our_claims(cluster, pod):
        if is_for_media_bus(cluster, claim):
            continue
        with_udev = mount_collisions.has_udev_entries(cluster, claim.devices)
        for container in pod.spec.containers_with(claim.name):
            if found := mount_collisions.collisions(
                pod.spec, container, claim.name, with_udev=with_udev
            ):
                yield claim, found


def use_again(program: Program, *more: str) -> str:
    """Return the command line that repeats the last `kubectl bluetooth use` for a workload.

    `more` lists further options. The command is reconstructed from the ResourceClaimTemplate that
    `use` has created for the workload, and is empty if there is none.
    """
    if not program.templates:
        return ""
    if program.stated_container and "--container" not in more:
        more = ("--container", program.stated_container, *more)
    return Selection.of(program.templates[0]).command(program.workload, *more)


def _claims(cluster: ClusterState, pods: Sequence[Pod]) -> Iterator[tuple[Pod, PodClaim]]:
    """Yield a pair of pod and claim for each claim of these pods for this driver's devices."""
    return ((pod, claim) for pod in pods for claim in our_claims(cluster, pod))


def _request(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield findings about mistakes in the way that a workload requests its controllers.

    An annotation that requests them can be wrong, the ResourceClaim of a pod can be missing, or
    something can have removed the claim that `kubectl bluetooth use` added.
    """
    if program.item is not None:
        yield from misplaced(program.item)
        yield from _undone(cluster, program, program.item)
    for pod in program.pods:
        yield from mistakes(pod)
        for entry, key in pod.claims():
            if key not in cluster.claims:
                yield from _without_claim(cluster, pod, entry)


def _undone(cluster: ClusterState, program: Program, item: WorkloadObject) -> Iterator[Finding]:
    """Yield a problem if a workload has lost the claim that `kubectl bluetooth use` added.

    A remaining ResourceClaimTemplate proves that the workload should still have the claim, because
    `use --undo` deletes the template.
    """
    pod = program.next_pod
    if not program.templates or pod is None or any(our_claims(cluster, pod)):
        return
    if pod.spec.claim(OWN_CLAIM) is not None:
        return  # the claim's template is missing, which is reported for the existing pod
    text = (
        f"It was given {Selection.of(program.templates[0])}, but something has removed the claim"
        " from its pods."
    )
    manager = manager_of(item)
    if manager is not None and manager.kind == "gitops":
        remedy = "Your GitOps tool does that. Add the output of this command to its repository:"
        yield Finding("problem", f"{text} {remedy}", use_again(program, "-o", "yaml"))
    else:
        remedy = (
            "This happens when the workload is replaced with its manifest. With -o yaml, the"
            " command below prints what the manifest lacks. If the workload needs no controller"
            " any more, run the command use with --undo instead."
        )
        yield Finding("problem", f"{text} {remedy}", use_again(program))


def _without_claim(cluster: ClusterState, pod: Pod, entry: ClaimEntry) -> Iterator[Finding]:
    """Yield a finding for an entry of a pod's resourceClaims whose ResourceClaim does not exist.

    Without the claim, only names show whether the pod waits for this driver. So the entry is
    reported only if it is named "bluetooth" (`OWN_CLAIM`), or if it refers to a name that equals or
    resembles the name of a claim or template for this driver.
    """
    namespace = pod.namespace
    known: Mapping[str, Claim | Template]
    if entry.template:
        kind = "ResourceClaimTemplate"
        known = cluster.templates
    else:
        kind = "ResourceClaim"
        known = cluster.claims
    name = entry.template or entry.claim
    ours = cluster.our_names(known, namespace)
    meant = get_close_matches(name, ours, 1)
    if name in ours:
        yield waiting.without_claim(cluster, pod)
    elif f"{namespace}/{name}" not in known and (meant or entry.name == OWN_CLAIM):
        text = f"It waits for the {kind} {name}, which does not exist."
        hint = f" Did you mean {meant[0]}?" if meant else ""
        yield Finding("problem", text + hint, f"kubectl get {kind.lower()}s -n {namespace}")


def _match(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield findings if no controller matches a claim, or an allocated one is gone or unusable."""
    unmatched = partial(find_unmatched_request, cluster, program.workload.namespace)
    for _, claim in _claims(cluster, program.pods):
        if not claim.is_allocated and (finding := unmatched(claim.devices)):
            yield waiting.without_controllers(cluster, program, claim, finding)
        elif claim.has_lost_controller:
            text = (
                "Its controller is not listed any more. It was unpaired, or the operator on its"
                " node is not running."
            )
            gain = Gain((), "problem", f"{text} If it was unpaired, its pod has to start again")
            yield _by_restart(cluster, forecast(cluster, program), gain)
    if cluster.is_partial and not allocated_to(cluster, program) and _wants_pods(program):
        for _, claim in _claims(cluster, program.all_pods):
            yield from filter(None, [unmatched(claim.devices)])
    yield from _unusable(cluster, program)


def _moved(program: Program, claim: PodClaim) -> Iterator[Finding]:
    """Yield a warning if a claim has a selector that was written for another namespace."""
    own = program.workload.namespace
    selectors = (selector for option in claim.devices.options for selector in option.selectors)
    for named in map(selected_namespace, selectors):
        if named in ("", own):
            continue
        text = (
            f"A selector of its claim names the namespace {named}, so it gets no device that is"
            f" reserved for {own}."
        )
        if command := use_again(program, "-o", "yaml") if claim.name == OWN_CLAIM else "":
            yield Finding("warning", f"{text} Replace its manifest with this output:", command)
        else:
            yield Finding("warning", f"{text} Create the claim again without that selector.")


def _unusable(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield findings if an allocated controller is gone or unusable, or if none can connect."""
    held = allocated_to(cluster, program)
    for gain in losses(cluster, held):
        yield _by_restart(cluster, forecast(cluster, program), gain)
    yield from refusals(cluster, program.workload, held)
    faults = [_fault_of(cluster, controller) for controller in held]
    if faults and all(faults) and not joined(cluster, program):
        found = forecast(cluster, program)
        yield from (_by_restart(cluster, found, gain) for gain in found.gains)
        yield from filter(None, faults)


def _fault_of(cluster: ClusterState, controller: Controller) -> Finding | None:
    """Return why a controller delivers no input, even after a press of a button, or None."""
    # The web page shows a fault of the connection on the controller itself.
    of_link = None if cluster.is_partial else cluster.link_fault_of(controller)
    return cluster.fault_of(controller) or of_link


def _by_restart(cluster: ClusterState, found: Forecast, gain: Gain) -> Finding:
    """Return a finding that gives a reason for a restart, and says how to restart safely."""
    if command := advice(cluster, found, is_for_sleep=gain.is_for_sleep):
        return Finding(gain.status, f"{gain.text}:", command)
    return Finding(
        gain.status, f"{gain.text}. End the program: delete the pod, and create it again."
    )


def _allocation(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield a finding for each claim for controllers that keeps a workload's pod from starting.

    Either the scheduler has not allocated the claim and placed the pod, or the kubelet could not
    prepare the claim.
    """
    for pod, claim in _claims(cluster, program.pods):
        if not (claim.is_allocated and pod.spec.node_name):
            yield waiting.unscheduled(cluster, program, pod, claim)
        else:
            yield from filter(None, [waiting.refused(cluster, pod, claim)])


def _creation(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield a finding for each scheduled pod whose containers the kubelet has not created."""
    for pod, _ in _claims(cluster, program.pods):
        yield from filter(None, [waiting.stuck(cluster, pod)])


def _container(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield a finding for each of a workload's claims for controllers that no container uses.

    The claim that `kubectl bluetooth use` or a pod's annotation adds is also reported if it has
    gone to a sidecar instead of the container that is named after the workload.
    """
    for pod, claim in _claims(cluster, program.all_pods):
        holders = [container.name for container in pod.spec.containers_with(claim.name)]
        if not holders:
            text = f"No container has the claim {claim.name} in its resources.claims."
            repair = use_again(program) if claim.name == OWN_CLAIM else ""
            yield Finding("problem", text, repair or f"kubectl edit {program.workload.arguments}")
        found = doubt(program, pod, claim.devices) if claim.name == OWN_CLAIM else None
        if found is not None and found.is_certain:
            yield _about_sidecar(program, found, "problem")


def _reader(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield a warning if the evidence suggests another container for the claim.

    The workload may work all the same: a sidecar such as lircd can read devices of its own.
    """
    for pod, claim in _claims(cluster, program.all_pods):
        if claim.name == OWN_CLAIM and (found := doubt(program, pod, claim.devices)):
            yield _about_sidecar(program, found, "warning")


def _about_sidecar(program: Program, found: Doubt, status: Status) -> Finding:
    """Return the finding that the claim seems to have gone to a sidecar instead of the program."""
    text = (
        f"Its container {found.holder} has the controllers, and not the container {found.likely}."
    )
    annotation = {"metadata": {"annotations": {CONTAINER_ANNOTATION: found.likely}}}
    patch = program.workload.patch_command(annotation)
    command = use_again(program, "--container", found.likely) or patch
    return Finding(status, f"{text} If {found.holder} is right, name it in this command:", command)


def _device_files(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield findings if a workload's pods cannot open the device files of their controllers.

    A volume mount, such as /dev/input, can hide the files. Or the pod sets `hostUsers: false` while
    its claim lacks the parameter for that.
    """
    for pod in program.all_pods:
        for claim, found in collisions_in(cluster, pod):
            if covering := [collision for collision in found if collision.covers_device_files]:
                remedy, command = how_to_remove(program, pod, claim, found)
                yield Finding("problem", f"{covering[0]} {remedy}", command)
    for pod, claim in _claims(cluster, program.pods):
        if not pod.spec.host_users and not _is_for_user_namespace(claim):
            text = "With hostUsers: false it cannot open its controllers."
            needs = "Its claim needs the parameter hostUsers: false"
            if command := use_again(program) if claim.name == OWN_CLAIM else "":
                yield Finding("problem", f"{text} {needs}, which this command adds:", command)
            else:
                remedy = "so create it again: docs/reference/claims.md."
                yield Finding("problem", f"{text} {needs}, {remedy}")


def how_to_remove(
    program: Program, pod: Pod, claim: PodClaim, found: Sequence[Collision]
) -> tuple[str, str]:
    """Return advice and a command for removing the volume mounts that hide a claim's files.

    `found` lists these mounts. The command is empty if no command can remove them safely and
    permanently: the workload's object is unknown, a tool such as Helm would undo the change, or a
    mount may have another use.
    """
    source = source_of(program.item) if program.item is not None else ""
    if program.item is None or source or any(collision.other_use for collision in found):
        return mount_collisions.what_to_edit(found, source), ""
    paths = " and ".join(collision.path for collision in found)
    text = f"Remove {paths} from your manifest too. {mount_collisions.LOSS}"
    if claim.name == OWN_CLAIM and program.templates:
        return text, use_again(program, "--remove-mounts")
    return text, program.workload.patch_command({"spec": mount_collisions.removal(pod.spec, found)})


def _is_for_user_namespace(claim: PodClaim) -> bool:
    """Return whether an allocated claim works in a pod with `hostUsers: false`."""
    assert claim.claim is not None
    given = [config.host_users for config in claim.claim.allocated_config]
    return False in given or all(controller.is_media_bus for controller in claim.held)


def _running(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield findings if a container that uses controllers is not running, or its pod is missing.

    If `cluster` lacks pods, as in the web page, the workload's status must show that its pods are
    up to date and ready.
    """
    for pod, claim in _claims(cluster, program.pods):
        for container in pod.spec.containers_with(claim.name):
            yield from filter(None, [not_running(pod, container.name, cluster.now)])
    if program.item is None or not _wants_pods(program):
        return
    if not any(_claims(cluster, program.all_pods)):
        return
    describe = f"kubectl describe {program.workload.arguments}"
    if cluster.is_partial:
        if not program.item.is_rolled_out:
            yield Finding("warning", "Its pod is not ready.", describe)
    elif refusal := _why_no_pod(program.item):
        yield Finding("problem", f"It cannot create its pod: {refusal}", describe)
    elif not any(_claims(cluster, program.pods)) and program.item.is_paused:
        resume = f"kubectl rollout resume {program.workload.arguments}"
        yield Finding("problem", "It is paused, so it creates no pod with the claim.", resume)
    elif not any(_claims(cluster, program.pods)):
        yield Finding("warning", "It has not created a pod with the claim yet.", describe)


def _wants_pods(program: Program) -> bool:
    """Return whether a workload should run at least one pod; false if its object is unknown."""
    if program.item is None:
        return False
    return bool(program.item.replicas or program.item.status.desired_nodes)


def _why_no_pod(item: WorkloadObject) -> str:
    """Return the error with which a Deployment's pod was refused, or an empty string.

    A quota or Pod Security can refuse a pod, for example.
    """
    failure = item.status.conditions.get("ReplicaFailure")
    return failure.message if failure is not None and failure.status == "True" else ""


def _next_start(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield findings if a workload's next pod would not get the controllers that it uses now.

    Its claim or claim template was deleted, no paired device matches the claim, the forecast finds
    an obstacle, or a controller that it uses no longer matches, for example after a rename.
    """
    held = allocated_to(cluster, program)
    namespace = program.workload.namespace
    pods = [program.next_pod] if program.next_pod else program.pods
    for pod in pods:
        for entry, key in pod.claims():
            template = f"{pod.namespace}/{entry.template}"
            is_gone = key not in cluster.claims and template not in cluster.templates
            if is_gone and not cluster.is_partial and (held or entry.name == OWN_CLAIM):
                name = entry.template or entry.claim
                text = f"Its next pod will not start, because {name} was deleted. Create it again."
                yield Finding("problem", text, use_again(program) or program.workload.use)
    for _, claim in _claims(cluster, pods):
        if finding := find_unmatched_request(
            what_if.all_connected(cluster), namespace, claim.devices, held
        ):
            status: Status = "problem" if held else "warning"
            yield Finding(status, f"Its next pod will not start. {finding.text}", finding.command)
        yield from _moved(program, claim)
    if any(_claims(cluster, pods)) and (
        found := forecast(what_if.switched_on(cluster), program).obstacle
    ):
        yield Finding("warning", f"Its next pod will not start. {found.text}", found.command)
    for controller in held:
        wanted = [claim.devices for _, claim in _claims(cluster, pods)]
        if wanted and not any(can_get(cluster, devices, controller) for devices in wanted):
            text = f"{controller} no longer matches its claim, so its next pod gets another one."
            yield Finding("warning", text, "kubectl bluetooth list")


def _best_controllers(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield findings if one of the controllers has a fault, or a restart gets better ones."""
    held = allocated_to(cluster, program)
    if not held:
        return
    found = forecast(cluster, program)
    yield from filter(None, (_fault_of(cluster, controller) for controller in held))
    yield from (_by_restart(cluster, found, gain) for gain in found.gains)
    if any(controller.is_on for controller in held) or found.doubt or joined(cluster, program):
        return
    off = f"It has {held[0]}, which is off."
    if found.lacks_controller_that_is_on and cluster.can_stop(program.workload):
        text = f"{off} {waiting.in_use(found)} The workloads can take turns with this command:"
        yield Finding("warning", text, program.workload.switch)
    for node, controllers in found.alone.by_node.items():
        for controller in controllers:
            if controller.is_on and node != held[0].node:
                text = f"{off} {controller} is on and free on node {node}."
                yield Finding("warning", f"{text} A nodeSelector makes it run there.")


def _success(cluster: ClusterState, program: Program) -> Finding:
    """Return the "ok" finding for a workload without problems, which lists its controllers.

    If the workload uses no controller, the finding says that it is stopped.
    """
    held = allocated_to(cluster, program)
    if not held:
        return Finding("ok", "It is stopped. A controller matches for its next start.")
    listed = ", ".join(
        f"{controller}{'' if controller.is_on else ', which is off'}" for controller in held
    )
    holders = {
        container.name
        for pod, claim in _claims(cluster, program.pods)
        for container in pod.spec.containers_with(claim.name)
        if len(pod.spec.running_containers) > 1
    }
    place = f" The claim is in its container {' and '.join(sorted(holders))}." if holders else ""
    guests = " and ".join(map(str, joined(cluster, program)))
    more = f" As a guest, it also has {guests}." if guests else ""
    return Finding("ok", f"It has {listed}.{more}{place}")


_CHECKS: dict[Stage, Callable[[ClusterState, Program], Iterator[Finding]]] = {
    Stage.REQUEST: _request,
    Stage.MATCH: _match,
    Stage.ALLOCATION: _allocation,
    Stage.CONTAINER: _container,
    Stage.DEVICE_FILES: _device_files,
    Stage.CREATION: _creation,
    Stage.RUNNING: _running,
    Stage.NEXT_START: _next_start,
    Stage.BEST_CONTROLLERS: _best_controllers,
    Stage.READER: _reader,
}
