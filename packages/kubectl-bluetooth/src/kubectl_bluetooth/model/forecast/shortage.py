"""Explains why a claim gets too few controllers, and what the user can do about that."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import replace

from ..claims.selection import DEVICE_CLASS, Selection
from ..claims.selection_change import about_named
from ..claims.selector_mismatch import compared_with, expressions, mismatch, reserved
from ..finding import Finding
from ..kinds.claims import Devices, RequestOption
from ..names import GROUP, address_of
from ..programs.program import Program
from ..programs.replacement import is_rolling
from ..state.cluster import ClusterState, Controller
from ..workloads import Workload
from .matching import matching, may_be_ours, untolerated
from .safety import refusal_to_scale

# The option for `kubectl patch` that sets the strategy of a Deployment to Recreate.
RECREATE = """--patch='{"spec":{"strategy":{"type":"Recreate","rollingUpdate":null}}}'"""


def find_unmatched_request(
    cluster: ClusterState, namespace: str, devices: Devices, suspects: Sequence[Controller] = ()
) -> Finding | None:
    """Return a finding for the first request of a claim that matches no controller at all.

    A missing DeviceClass is reported too, and requests for other drivers are skipped. The result is
    None if nothing is found. `devices` is the `devices` field of a claim in `namespace`.
    `suspects` are the controllers that the workload uses now. The advice considers them first.
    """
    for request in filter(lambda request: may_be_ours(cluster, request), devices.requests):
        last = request.options[-1]  # the last alternative asks for the least
        if (name := last.device_class) not in cluster.classes:
            return _without_class(name)
        if not any(matching(cluster, option) for option in request.options):
            return mismatch(cluster, namespace, last, suspects, _named_in(cluster, devices))
    return None


def _named_in(cluster: ClusterState, devices: Devices) -> list[Controller]:
    """Return the controllers that the requests of a claim select by their name or address."""
    return [
        controller
        for option in devices.options
        if any(compared_with(word, expressions(cluster, option)) for word in ("name", "address"))
        for controller in matching(cluster, option)
    ]


def _without_class(name: str) -> Finding:
    sample = f"kubectl apply -f deploy/samples/{name}"
    command = sample if name == DEVICE_CLASS else "kubectl get deviceclasses"
    return Finding("problem", f"There is no DeviceClass {name}.", command)


def shortage(
    cluster: ClusterState, workload: Workload, devices: Devices, ending: Collection[str] = ()
) -> Finding | None:
    """Return a finding that explains why a claim cannot be allocated, or None if no cause is found.

    `devices` is the `devices` field of the claim. `ending` lists claims, as namespace/name, that
    are about to be released. Their controllers count as free.
    """
    for request in filter(lambda request: may_be_ours(cluster, request), devices.requests):
        found = [_shortage(cluster, workload, option, ending) for option in request.options]
        if found and all(found):
            return found[-1]  # the last alternative asks for the least
    return None


def _shortage(
    cluster: ClusterState, workload: Workload, option: RequestOption, ending: Collection[str]
) -> Finding | None:
    """Return why one alternative of a request cannot get enough controllers, or None if it can."""
    if (name := option.device_class) not in cluster.classes:
        return _without_class(name)
    if not (candidates := matching(cluster, option)):
        return mismatch(cluster, workload.namespace, option)
    obstacles = {
        controller.name: _obstacle(cluster, workload, controller, option, ending)
        for controller in candidates
    }
    free = Counter(controller.node for controller in candidates if not obstacles[controller.name])
    most = max(free.values(), default=0)
    first = next(filter(None, obstacles.values()), None)
    if option.count is None:
        return first
    if most >= (needed := option.count):
        return None
    too_few = ""
    if needed > 1:
        too_few = f"It needs {needed} controllers on one node, and can get {most}. "
    if first is not None:
        return Finding("problem", too_few + first.text, first.command)
    return Finding("problem", f"{too_few}Pair another one:", "kubectl bluetooth pair")


def _obstacle(
    cluster: ClusterState,
    workload: Workload,
    controller: Controller,
    option: RequestOption,
    ending: Collection[str],
) -> Finding | None:
    """Return a finding if a request cannot get a controller that is reserved, used or tainted."""
    if controller.is_kept_from(workload.namespace):
        return reserved(cluster, controller)
    if controller.claim and controller.claim not in ending and not option.has_admin_access:
        return _in_use(cluster, workload, controller)
    if not (taints := untolerated(controller, option)):
        return None
    if fault := cluster.fault_of(controller):
        return fault
    if rule := next((taint.rule for taint in taints if taint.rule), ""):
        text = f"The DeviceTaintRule {rule} keeps {controller} from new pods, until it is deleted."
        return Finding("problem", text, f"kubectl describe devicetaintrule {rule}")
    is_expired = any(taint.value == "toleration-expired" for taint in taints)
    why = f"the claim does not tolerate {taints[0].key}"
    why = "a claim's tolerationSeconds have run out" if is_expired else why
    if taints[0].key.startswith(GROUP) and not controller.is_on:
        return Finding("problem", f"{controller} is off, and {why}. Press a button on it.")
    return Finding(
        "problem", f"{controller} is tainted, and {why}.", "kubectl describe resourceslices"
    )


def _in_use(cluster: ClusterState, workload: Workload, controller: Controller) -> Finding:
    """Return a finding that says who is using a controller, and what the user can do about it."""
    pods = cluster.users(controller.claim)
    if not pods:
        names = ", ".join(cluster.paired(controller.name).users) or f"claim {controller.claim}"
        return Finding("problem", f"{controller} is in use by {names}.", "kubectl bluetooth list")
    pod = pods[0]
    holder = pod.workload
    if pod.metadata.is_deleted:
        return Finding("warning", f"{controller} is in use until pod {pod.name} has ended.")
    own = cluster.workloads.get(holder) if holder == workload else None
    if own is not None and own.replicas == 1 and is_rolling(own):
        text = f"Its old pod has {controller}, and a rolling update waits for the new one."
        return Finding("problem", text, f"kubectl patch {workload.arguments} {RECREATE}")
    if own is not None and own.replicas > 1:
        served = {
            user.metadata.uid
            for other in cluster.controllers
            for user in cluster.users(other.claim)
            if user.workload == workload
        }
        return too_many_replicas(cluster, workload, own.replicas, len(served))
    if holder == workload:
        text = f"Its pod {pod.name} has {controller} in the claim {controller.claim}."
        return Finding("problem", text, f"kubectl describe {workload.arguments}")
    text = f"{controller} is in use by {holder}. Pair another controller, or stop that workload."
    return Finding("problem", text)


def too_many_replicas(
    cluster: ClusterState, workload: Workload, replicas: int, possible: int
) -> Finding:
    """Return the problem that only `possible` replicas of a workload can get controllers."""
    text = (
        f"It has {replicas} replicas, and each needs controllers of its own. There are only enough"
        f" for {possible}"
    )
    if refused := refusal_to_scale(cluster, {workload: possible}):
        return replace(refused.finding, text=f"{text}. {refused.finding.text}")
    command = f"kubectl scale {workload.arguments} --replicas={possible}"
    return Finding("problem", f"{text}, so reduce the replicas:", command)


def advice_without_missing(cluster: ClusterState, program: Program) -> list[str]:
    """Return the lines with the `use` command that names only the usable controllers of a workload.

    The result is empty if all named controllers are usable, or if no controller would be left.
    """
    if not program.templates:
        return []
    usable = {
        text
        for controller in cluster.controllers
        if "unavailable" not in controller.attributes and not cluster.fault_of(controller)
        for text in (address_of(controller.name), controller.attributes.get("name"))
    }
    before = Selection.of(program.templates[0])
    after = replace(before, named=tuple(text for text in before.named if text in usable))
    if after == before or not (after.named or after.players):
        return []
    return [
        "To start it with its other controllers, run:",
        f"    {after.command(program.workload)}",
        *about_named(cluster, after),
    ]
