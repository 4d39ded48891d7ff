"""`kubectl bluetooth switch`: lets workloads take turns with one set of controllers."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from .. import read_cluster, rollout
from ..kubectl import Kubectl, KubectlError, Object
from ..problem import OK, UNFINISHED, USAGE, Problem
from ..shared.diagnosis import placement
from ..shared.diagnosis.cluster import Cluster, Workload
from ..shared.diagnosis.programs import Program, allocated_to, our_claims, program_of
from ..shared.diagnosis.shortage import can_get, shortage
from ..shared.finding import Finding
from ..shared.text import readable
from ..terminal import Terminal
from . import handover, scaling, steps
from .handover import Handover
from .use_arguments import workload_and_devices

# The shortest time for which the command waits until the pods of the other workloads have ended.
_STOP_TIMEOUT = 120  # seconds


@dataclass(frozen=True)
class Options:
    """The command line options of `kubectl bluetooth switch`. `timeout` is in seconds."""

    # KIND/NAME, or KIND and NAME, or the name of a Deployment.
    words: Sequence[str]
    yes: bool = False
    dry_run: bool = False
    timeout: int = 120


def switch(kubectl: Kubectl, terminal: Terminal, options: Options) -> int:
    """Stop the workloads that have the controllers of a workload, and start that workload.

    Returns the exit status.
    """
    terminal.wait()
    item, more = workload_and_devices(kubectl, options.words[0], options.words[1:])
    if more:
        raise Problem("Name one workload. It gets the controllers that use has chosen.", USAGE)
    workload = Workload.of(item)
    now = read_cluster.read(kubectl, workload.namespace)
    program = program_of(now, workload)
    planned = _handover(now, program)
    others = [*planned.holders, *planned.waiting]
    # The replicas of each workload that has to stop. A pod gets its controllers when it starts, so
    # that includes this workload if it runs without some of them.
    stopped = {other: now.workloads[other]["spec"]["replicas"] for other in others}
    replicas = item["spec"]["replicas"]
    if replicas and planned.holders:
        stopped[workload] = replicas
    plan = list(_steps(kubectl, terminal, now, program, planned, stopped, options.timeout))
    _check_scaling(kubectl, [*(now.workloads[other] for other in others), item], plan)
    steps.show(terminal, plan)
    if options.dry_run:
        terminal.say(steps.DRY_RUN)
        return OK
    must_ask = any(stopped.values()) and not options.yes
    if must_ask and not terminal.confirm("Continue? What is not saved is lost.", "Add --yes."):
        raise Problem("Nothing was changed.", UNFINISHED)
    before = {
        other: count for other, count in stopped.items() if count and other in planned.holders
    }
    try:
        steps.run(plan)
        if _has_started(kubectl, terminal, workload, options.timeout):
            return OK
    except (KubectlError, Problem) as error:
        terminal.say(str(error))
    except KeyboardInterrupt:
        _print_way_back(terminal, before)
        raise
    _offer_way_back(kubectl, terminal, workload, before, options)
    return UNFINISHED


def _handover(now: Cluster, program: Program) -> Handover:
    """Decide which workloads have to stop, or raise Problem if that would not help the program."""
    workload = program.workload
    claims = [claim.devices for claim in our_claims(now, program.next_pod or {"spec": {}})]
    if not claims:
        raise Problem(f"{workload} has no claim for controllers. Add one:\n    {workload.use}")
    if planned := handover.plan(now, program, claims):
        return planned
    unknown = Finding("problem", "It cannot get its controllers.", "kubectl bluetooth doctor")
    cause = next(_causes(now, program, claims), unknown)
    lines = (readable(cause.text), cause.command and f"    {cause.command}", "Nothing was changed.")
    raise Problem("\n".join(filter(None, lines)), UNFINISHED)


def _causes(now: Cluster, program: Program, claims: Sequence[Object]) -> Iterator[Finding]:
    """Yield the reasons why a workload would not start even if the other workloads had stopped."""
    assert program.next_pod is not None
    for devices in claims:
        for controller in now.controllers:
            if can_get(now, devices, controller):
                found = placement.obstacle(now, program.next_pod["spec"], controller.node)
                yield from filter(None, [found, now.fault_of(controller)])
        yield from filter(None, [shortage(now, program.workload, devices)])


def _steps(
    kubectl: Kubectl,
    terminal: Terminal,
    now: Cluster,
    program: Program,
    planned: Handover,
    stopped: Mapping[Workload, int],
    timeout: int,
) -> Iterator[steps.Step]:
    """Yield the steps that stop the `stopped` workloads, wait for them, and start the program."""
    assert program.item is not None
    workload = program.workload
    # The waiting workloads stop first, because they would take a controller that becomes free.
    for other in sorted(stopped, key=lambda other: other in planned.holders):
        if not stopped[other]:
            continue
        if held := planned.holders.get(other):
            why = f"which has {', '.join(map(str, held))}"
        elif other == workload and allocated_to(now, program):
            why = "because a pod gets its controllers when it starts"
        else:
            why = "which waits for a controller"
        yield f"Stop {other}, {why}", partial(scaling.scale, kubectl, other, 0)
    if stopped:
        wait = partial(_wait_until_stopped, kubectl, terminal, workload, stopped.keys(), timeout)
        yield "Wait until the controllers are free", wait
    replicas = program.item["spec"]["replicas"]
    if workload in stopped or not replicas:
        yield f"Start {workload}", partial(scaling.scale, kubectl, workload, replicas or 1)


def _check_scaling(kubectl: Kubectl, items: Sequence[Object], plan: Sequence[steps.Step]) -> None:
    """Raise an error if a tool would undo the scaling of a workload, or the user may not scale it.

    Otherwise one program could be stopped although the other cannot start.
    """
    if not plan:
        return
    for item in items:
        workload = Workload.of(item)
        if tool := scaling.who_would_undo(kubectl, item):
            raise Problem(
                f"The replicas of {workload} are set by {tool}, which would undo a switch. Change"
                " them there. Nothing was changed.",
                UNFINISHED,
            )
        scaling.scale(kubectl, workload, item["spec"]["replicas"], "--dry-run=server")


def _wait_until_stopped(
    kubectl: Kubectl,
    terminal: Terminal,
    workload: Workload,
    stopped: Collection[Workload],
    timeout: int,
) -> None:
    """Wait until the `stopped` workloads have no pods and no controllers, or raise Problem.

    Kubernetes releases a claim shortly after its pod has ended. A pod that is scheduled in between
    would get only the controllers that are free already.
    """
    terminal.wait()
    end = time.monotonic() + max(timeout, _STOP_TIMEOUT)
    while True:
        now = read_cluster.read(kubectl, workload.namespace)
        pods = [
            key
            for key, pod in now.pods.items()
            if Workload.of(pod) in stopped
            and pod.get("status", {}).get("phase") not in ("Succeeded", "Failed")
        ]
        unreleased = [
            str(controller)
            for controller in now.controllers
            if controller.claim in now.claims and _is_of_ended_pods(now, controller.claim)
        ]
        if not pods and not unreleased:
            return
        if time.monotonic() >= end:
            cause = f"The pod {pods[0]} has not ended" if pods else f"{unreleased[0]} is not free"
            raise Problem(readable(f"{cause}, so {workload} was not started."), UNFINISHED)
        time.sleep(rollout.INTERVAL)


def _is_of_ended_pods(now: Cluster, claim: str) -> bool:
    """Return whether a claim is still reserved for pods that have all ended or are gone."""
    users = now.claims[claim].get("status", {}).get("reservedFor", ())
    phases = (pod.get("status", {}).get("phase") for pod in now.users(claim))
    is_for_pods = bool(users) and all(user["resource"] == "pods" for user in users)
    return is_for_pods and all(phase in ("Succeeded", "Failed") for phase in phases)


def _has_started(kubectl: Kubectl, terminal: Terminal, workload: Workload, timeout: int) -> bool:
    """Wait until a workload runs with its controllers, and return whether it does."""
    if not timeout:
        terminal.say(f"The next pod of {workload} gets the controllers.")
        return True
    return rollout.follow(kubectl, terminal, workload, lambda _: True, timeout)


def _offer_way_back(
    kubectl: Kubectl,
    terminal: Terminal,
    workload: Workload,
    before: Mapping[Workload, int],
    options: Options,
) -> None:
    """Offer to stop a workload that has not started, and to start the earlier workloads again.

    `before` contains the number of replicas that each earlier workload had.
    """
    if not before:
        return
    question = f"Go back to {' and '.join(map(str, before))}?"
    if options.yes or not terminal.interactive or not terminal.confirm(question, ""):
        _print_way_back(terminal, before)
        return
    scaling.scale(kubectl, workload, 0)
    _wait_until_stopped(kubectl, terminal, workload, [workload], options.timeout)
    for other, replicas in before.items():
        scaling.scale(kubectl, other, replicas)
    for other in before:
        _has_started(kubectl, terminal, other, options.timeout)


def _print_way_back(terminal: Terminal, before: Collection[Workload]) -> None:
    if before:
        terminal.say("To go back, run:")
    for other in before:
        terminal.say(f"    {other.switch}")
