"""Waits until the new pod of a workload has its controllers, and says what it waits for."""

from __future__ import annotations

import time
from collections.abc import Iterator

from ..finding import Finding
from ..kubectl import Kubectl, Object
from ..problem import OK, UNFINISHED, Problem
from ..shared.workloads import CLAIM_ANNOTATION, OWN_CLAIM
from ..terminal import Terminal
from . import cluster
from .cluster import Cluster, Workload, claims_of, describing
from .findings import is_live, of_pod

INTERVAL = 2.0  # seconds


def follow(
    kubectl: Kubectl, terminal: Terminal, item: Object, template: str, container: str, timeout: int
) -> int:
    """Wait for a pod with this template in this container. Returns the exit status."""
    workload, spec = Workload.of(item), item["spec"]
    if spec.get("paused") or spec.get("replicas") == 0 or not timeout:
        terminal.say(f"The next pod of {workload} gets the controllers.")
        return OK
    end, said = time.monotonic() + timeout, set()
    while True:
        now = cluster.read(kubectl, workload.namespace)
        is_running, found = progress(now, workload, template, container)
        if is_running:
            _say(terminal, found)
            return OK
        if time.monotonic() >= end:
            _say(terminal, found)
            raise Problem(
                f"It has not started within {timeout} s. The change stays; --undo takes it back.",
                UNFINISHED,
            )
        for finding in (it for it in found if it.text not in said):
            terminal.say(finding.text)
            said.add(finding.text)
        time.sleep(INTERVAL)


def _say(terminal: Terminal, found: list[Finding]) -> None:
    for finding in found:
        terminal.result(finding.text)
        if finding.command:
            terminal.result(f"    {finding.command}")


def progress(
    now: Cluster, workload: Workload, template: str, container: str
) -> tuple[bool, list[Finding]]:
    """Whether a new pod runs with its claim, and what there is to say about it."""
    pods = [pod for pod in now.pods.values() if Workload.of(pod) == workload]
    new = [pod for pod in pods if is_live(pod) and _is_new(pod, template, container)]
    describe = f"kubectl describe {workload.arguments}"
    if not new:
        text = "Its old pod is ending." if pods else "It has not created a pod yet."
        return False, [Finding("warning", f"{workload}: {text}", describe)]
    pod = min(new, key=lambda it: it["status"].get("phase") != "Running")
    found = of_pod(now, pod)
    if pod["status"].get("phase") == "Running" and OWN_CLAIM in (
        it["name"] for it, _ in claims_of(pod)
    ):
        return True, found
    statuses = (
        *pod["status"].get("initContainerStatuses", ()),
        *pod["status"].get("containerStatuses", ()),
    )
    reasons = {
        it["state"]["waiting"].get("reason", "") for it in statuses if "waiting" in it["state"]
    }
    text = f"{workload}: Its pod is starting{''.join(f': {it}' for it in sorted(reasons))}."
    starting = Finding("warning", text, describing(pod))
    return False, [it for it in found if it.status == "problem"] or [starting]


def _is_new(pod: Object, template: str, container: str) -> bool:
    own = [entry for entry, _ in claims_of(pod) if entry["name"] == OWN_CLAIM]
    if not own:  # the policy has not changed it
        return bool(pod["metadata"].get("annotations", {}).get(CLAIM_ANNOTATION) == template)
    containers = (it for it in pod["spec"]["containers"] if it["name"] == container)
    has_it = any(
        {"name": OWN_CLAIM} in it.get("resources", {}).get("claims", ()) for it in containers
    )
    return has_it and own[0].get("resourceClaimTemplateName") == template


def left_behind(now: Cluster, item: Object) -> Iterator[str]:
    """Yield the pods that a StatefulSet does not update: all with OnDelete, and those not Ready.

    https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback
    """
    is_manual = item["spec"].get("updateStrategy", {}).get("type") == "OnDelete"
    for pod in now.pods.values() if item["kind"] == "StatefulSet" else ():
        conditions = pod.get("status", {}).get("conditions", ())
        is_ready = any((it["type"], it["status"]) == ("Ready", "True") for it in conditions)
        if Workload.of(pod) == Workload.of(item) and (is_manual or not is_ready):
            yield pod["metadata"]["name"]
