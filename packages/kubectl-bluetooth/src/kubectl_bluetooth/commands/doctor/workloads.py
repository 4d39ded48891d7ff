"""The checks of `doctor` for the workloads that use controllers, and for their DeviceClasses."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator

from ...model.claims import tolerations
from ...model.claims.selection import Selection
from ...model.diagnosis import privilege
from ...model.diagnosis.checks import (
    about,
    collisions_in,
    diagnose,
    how_to_remove,
    use_again,
    with_loss,
)
from ...model.finding import Finding
from ...model.forecast.forecast import forecast
from ...model.forecast.placement import neighbours, nodes_of
from ...model.forecast.shortage import RECREATE
from ...model.forecast.turn import notes_on_tools, to_stop_rivals
from ...model.kinds.claims import DeviceClass
from ...model.programs.program import (
    Program,
    allocated_to,
    has_discovery,
    is_for_media_bus,
    our_claims,
    programs,
)
from ...model.programs.replacement import is_rolling
from ...model.state.cluster import ClusterState
from .devices import without_claim

_EVICTED = "Such a claim has no tolerations, so its pod is deleted when the controller sleeps."


def findings(cluster: ClusterState, stranded: Collection[str] = ()) -> list[Finding]:
    """Return the diagnosis of each workload that uses controllers, and warnings about risky setups.

    The warnings are about workloads and DeviceClasses that work now, but can fail later or grant
    more than is needed. `stranded` lists the pods whose node has no relay that stays.
    """
    found = [finding for item in cluster.classes.values() for finding in _of_class(item)]
    for program in programs(cluster):
        if any(pod.key in stranded for pod in program.pods):
            text = "It has controllers on a node whose relay has left, or is being deleted."
            found.append(about(program.workload, Finding("problem", text)))
        elif diagnosis := diagnose(cluster, program):
            found.append(diagnosis.finding)
        warnings = [with_loss(program, warning) for warning in _warnings(cluster, program)]
        warnings += _about_rivals(cluster, program)
        found += (about(program.workload, warning) for warning in warnings)
    return list(dict.fromkeys((*found, *_screens(cluster), *without_claim(cluster))))


def _screens(cluster: ClusterState) -> Iterator[Finding]:
    """Yield the workloads of each screen, with a warning if several of them run on one node."""
    by_screen: dict[str, list[Program]] = {}
    for program in programs(cluster):
        if screen := cluster.screen_of(program.workload):
            by_screen.setdefault(screen, []).append(program)
    for screen, members in sorted(by_screen.items()):
        names = " and ".join(str(program.workload) for program in members)
        text = f"The screen {screen} is for {names}."
        crowded = [
            program.workload
            for program in members
            for node in nodes_of(cluster, program)
            if program.replicas and allocated_to(cluster, program)
            if neighbours(cluster, program.workload, node)
        ]
        if crowded:
            text += f" Several of them run at once. This ends all but {crowded[0].name}:"
            yield Finding("warning", text, crowded[0].switch)
        else:
            yield Finding("ok", text)


def _of_class(item: DeviceClass) -> Iterator[Finding]:
    """Yield a warning if a DeviceClass of this driver sets an extendedResourceName.

    A claim that is generated for such a resource has no tolerations, so its pod is deleted when the
    controller sleeps.
    """
    if item.extended_resource and item.is_ours:
        name = item.name
        removal = '{"spec":{"extendedResourceName":null}}'
        text = f"DeviceClass {name} has an extendedResourceName. {_EVICTED}"
        yield Finding("warning", text, f"kubectl patch deviceclass {name} --patch='{removal}'")


def _warnings(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield warnings about the risky settings of a workload that uses controllers.

    These are a controller that is requested in `resources.limits`, a rolling update, a mount that
    hides the claim's udev entries, a privileged container, and a gamepad without its file jsN.
    """
    workload = program.workload
    next_pod = program.next_pod
    for pod in program.pods:
        generated = cluster.claims.get(f"{pod.namespace}/{pod.extended_claim}")
        if generated is not None and generated.results:
            text = (
                f"It requests a controller in resources.limits. {_EVICTED} Remove that limit, and"
                " give it a claim:"
            )
            yield Finding("warning", text, workload.use)
    for pod in [next_pod] if next_pod else program.pods:
        claims = list(our_claims(cluster, pod))
        has_template = any(claim.entry.template for claim in claims)
        if has_template and workload.kind == "deployment" and _is_rolling(program):
            text = "A rolling update starts its new pod while the old one has the controller."
            yield Finding("warning", text, f"kubectl patch {workload.arguments} {RECREATE}")
        for claim, found in collisions_in(cluster, pod):
            if not any(collision.covers_device_files for collision in found):
                advice, command = how_to_remove(program, pod, claim, found)
                yield Finding("warning", f"{found[0]} {advice}", command)
        for claim in (claim for claim in claims if not is_for_media_bus(cluster, claim)):
            for container in pod.spec.containers_with(claim.name):
                yield from privilege.warnings(cluster, program, pod.spec, container, claim.devices)
    yield from _without_joydev(cluster, program)


def without_tolerations(
    cluster: ClusterState, has_taints: Callable[[str], bool | None]
) -> Iterator[Finding]:
    """Yield a problem for each workload of `use` whose pod is deleted when its controller sleeps.

    `has_taints` takes a namespace, and is called only if tolerations are missing.
    """
    damaged = [
        program
        for program in programs(cluster)
        if program.templates and program.item is not None
        if not tolerations.are_stored(program.templates[0].devices)
        or not tolerations.are_allocated(cluster, program)
    ]
    if not damaged or not has_taints(damaged[0].workload.namespace):
        return
    text = (
        "Its claim lost its tolerations while the cluster had no device taints, so its pod is"
        " deleted when a controller sleeps. This repairs the claim, and restarts the workload:"
    )
    for program in damaged:
        yield about(program.workload, Finding("problem", text, use_again(program)))


def _about_rivals(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield a warning if a waiting workload would take the controllers at the next restart."""
    if not program.replicas or not allocated_to(cluster, program):
        return
    if rivals := to_stop_rivals(cluster, forecast(cluster, program)).stopped_others:
        names = " and ".join(map(str, rivals))
        sentences = (
            f"At its next restart, it can lose its controllers to {names}.",
            *notes_on_tools(cluster, rivals),
            "This stops the waiting workload:",
        )
        yield Finding("warning", " ".join(sentences), program.workload.switch)


def _without_joydev(cluster: ClusterState, program: Program) -> Iterator[Finding]:
    """Yield a warning if `use` has given a workload a gamepad, but not its file /dev/input/jsN.

    A stored template for the preset kiosk can lack it, as does that for a device of unknown kind.
    """
    if not program.templates or Selection.of(program.templates[0]).is_reader:
        return
    if has_discovery(cluster, program.templates[0].devices, "joydev"):
        return
    for controller in allocated_to(cluster, program):
        if controller.attributes.get("inputKind") == "gamepad":
            text = (
                f"Its claim does not provide /dev/input/jsN for {controller}, so Kodi and Chromium"
                " do not find that gamepad. This adds the file:"
            )
            yield Finding("warning", text, use_again(program, "--preset", "kiosk"))


def _is_rolling(program: Program) -> bool:
    return program.item is not None and is_rolling(program.item)
