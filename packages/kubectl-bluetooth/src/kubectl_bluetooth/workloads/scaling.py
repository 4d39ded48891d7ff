"""Stops and starts workloads by changing their number of replicas."""

from __future__ import annotations

from ..kubectl import Kubectl, KubectlError, Object
from ..shared.diagnosis.cluster import Workload
from ..shared.diagnosis.programs import is_of_gitops


def scale(kubectl: Kubectl, workload: Workload, replicas: int, *more: str) -> None:
    """Set the number of replicas of a workload. `more` are further options for `kubectl scale`."""
    name = f"{workload.kind}s.apps/{workload.name}"
    _in_namespace_of(kubectl, workload).run("scale", name, f"--replicas={replicas}", *more)


def who_would_undo(kubectl: Kubectl, item: Object) -> str:
    """Name the tool that would undo a change to the replicas of a workload; empty if there is none.

    Helm does not count, because it changes a workload only when the user upgrades the release.
    Autoscalers are not looked for if the user may not list them.
    """
    if is_of_gitops(item):
        return "your GitOps tool"
    for owner in item["metadata"].get("ownerReferences", ()):
        if owner.get("controller"):
            return f"the {owner['kind']} {owner['name']}"
    try:
        place = _in_namespace_of(kubectl, Workload.of(item))
        autoscalers = place.items("horizontalpodautoscalers.autoscaling")
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return ""
    for autoscaler in autoscalers:
        target = autoscaler["spec"]["scaleTargetRef"]
        if (target["kind"], target["name"]) == (item["kind"], item["metadata"]["name"]):
            return f"the HorizontalPodAutoscaler {autoscaler['metadata']['name']}"
    return ""


def _in_namespace_of(kubectl: Kubectl, workload: Workload) -> Kubectl:
    return kubectl.without_namespace().with_namespace(workload.namespace)
