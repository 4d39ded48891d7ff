"""The checks with which `use` avoids stopping a program whose next pod could not start."""

from __future__ import annotations

import json
from dataclasses import replace

from ..devices import claim_command
from ..kubectl import Kubectl, KubectlError, Object
from ..problem import UNFINISHED, Problem
from ..shared.diagnosis import placement
from ..shared.diagnosis.cluster import Cluster, Workload, claims_of, devices_of
from ..shared.diagnosis.programs import Program
from ..shared.diagnosis.shortage import shortage, too_many_replicas
from ..shared.finding import Finding
from ..shared.text import readable
from ..shared.workloads import OWN_CLAIM
from ..terminal import Terminal
from . import handover, scaling

_REFUSAL = "Nothing was changed. To let its pod wait, add --force."
_NO_TAINTS = (
    "--end-after needs device taints, which this cluster ignores. Kubernetes has them since 1.36,"
    " and 1.35 can switch them on: docs/start/older-kubernetes.md. Nothing was changed."
)


def check(
    kubectl: Kubectl,
    terminal: Terminal,
    now: Cluster,
    program: Program,
    template: Object,
    *,
    may_ask: bool,
) -> bool:
    """Check that a workload's next pod can start with a claim from `template`, or raise Problem.

    If other workloads have the controllers, the user is offered a workload without replicas, which
    `kubectl bluetooth switch` starts. The result says whether that is to be done.
    """
    workload = program.workload
    pods = [pod for pod in now.pods.values() if Workload.of(pod) == workload]
    ending = {key for pod in pods for entry, key in claims_of(pod) if entry["name"] == OWN_CLAIM}
    classes = {claim_command.DEVICE_CLASS: claim_command.device_class(), **now.classes}
    now = replace(now, classes=classes)
    devices = devices_of(template)
    found = shortage(now, workload, devices, ending)
    if found is not None and found.status == "problem":
        _offer_turns(kubectl, terminal, now, program, devices, found, may_ask=may_ask)
        return True
    is_running = any(pod.get("status", {}).get("phase") == "Running" for pod in program.pods)
    if is_running and (found := misplacement(now, program, devices)):
        raise _refusal(replace(found, text=f"Its next pod would not start. {found.text}"))
    return False


def misplacement(now: Cluster, program: Program, devices: Object) -> Finding | None:
    """Return a problem if a workload's pods could not all get to the free controllers, or None.

    `devices` is the `devices` field of the claim that each pod would get.
    """
    assert program.item is not None
    spec = program.item["spec"]["template"]["spec"]
    if found := placement.bypass(now, program, spec):
        return found
    capacity = handover.capacity(now, program, devices)
    if found := placement.obstacle_on_all(now, spec, capacity.keys()):
        return found
    possible = sum(
        pods for node, pods in capacity.items() if placement.obstacle(now, spec, node) is None
    )
    replicas = program.item["spec"]["replicas"]
    return (
        too_many_replicas(program.workload, replicas, possible) if 0 < possible < replicas else None
    )


def _offer_turns(
    kubectl: Kubectl,
    terminal: Terminal,
    now: Cluster,
    program: Program,
    devices: Object,
    cause: Finding,
    *,
    may_ask: bool,
) -> None:
    """Return if a workload is to take turns with those that have its controllers, or raise Problem.

    `cause` says why the workload cannot get its controllers now.
    """
    assert program.item is not None
    planned = handover.plan(now, program, [devices])
    if planned is None or not planned.holders:
        raise _refusal(cause)
    items = [program.item, *(now.workloads[holder] for holder in planned.holders)]
    if any(scaling.who_would_undo(kubectl, item) for item in items):
        raise _refusal(cause)
    for holder, held in planned.holders.items():
        verb = "is" if len(held) == 1 else "are"
        terminal.say(readable(f"{' and '.join(map(str, held))} {verb} in use by {holder}."))
    if program.item["spec"]["replicas"] == 0:
        return
    turns = "The workloads can take turns, with the command switch."
    if not (may_ask and terminal.interactive):
        text = f"{turns} For that, stop this one, and then repeat your command:"
        scale = f"kubectl scale {program.workload.arguments} --replicas=0"
        raise _refusal(Finding("problem", text, scale))
    terminal.say(turns)
    if not terminal.confirm(f"Stop {program.workload}, and set it up with zero replicas?", ""):
        raise Problem(_REFUSAL, UNFINISHED)


def _refusal(cause: Finding) -> Problem:
    lines = (readable(cause.text), cause.command and f"    {cause.command}", _REFUSAL)
    return Problem("\n".join(filter(None, lines)), UNFINISHED)


def refuse_without_taints(kubectl: Kubectl, template: Object) -> None:
    """Raise Problem if the cluster would never evict a pod whose toleration has run out.

    Without the feature gate DRADeviceTaints, Kubernetes 1.35 and newer drop the tolerations of a
    template, which a dry run shows. 1.34 keeps them, but evicts wrongly with that gate, so the gate
    has to be off there (kubernetes #132927 and #134434). The dry run is skipped if it is forbidden.
    """
    server = json.loads(kubectl.run("version", "--output=json"))["serverVersion"]
    if (int(server["major"]), int(server["minor"].rstrip("+"))) < (1, 35):
        raise Problem(_NO_TAINTS, UNFINISHED)
    probe = {**template, "metadata": {"generateName": "probe-"}}
    options = ("--dry-run=server", "--filename=-", "--output=json", "--validate=false")
    try:
        stored = kubectl.run("create", *options, stdin=json.dumps(probe))
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return
    if "tolerationSeconds" not in json.dumps(json.loads(stored)["spec"]):
        raise Problem(_NO_TAINTS, UNFINISHED)
