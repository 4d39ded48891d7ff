"""Finds mistakes in the annotation with which a pod names its ResourceClaimTemplate."""

from __future__ import annotations

from collections.abc import Iterator
from difflib import SequenceMatcher

from ..finding import Finding
from ..kinds.pods import Pod
from ..kinds.workloads import WorkloadObject
from ..names import GROUP
from ..workloads import CLAIM_ANNOTATION, CONTAINER_ANNOTATION, OWN_CLAIM


def misplaced(item: WorkloadObject) -> Iterator[Finding]:
    """Yield a problem if the annotation that requests controllers is in the wrong metadata.

    The annotation bluetooth.liken.sh/claim belongs on the pod template of the workload `item`. It
    has no effect on the workload itself. The finding includes a command that adds it to the pod
    template.
    """
    template = item.annotations.get(CLAIM_ANNOTATION)
    if template is not None and CLAIM_ANNOTATION not in item.template.annotations:
        text = f"The annotation {CLAIM_ANNOTATION} belongs on its pods, in spec.template.metadata."
        patch = {"metadata": {"annotations": {CLAIM_ANNOTATION: template}}}
        yield Finding("problem", text, item.workload.patch_command(patch))


def mistakes(pod: Pod) -> Iterator[Finding]:
    """Yield a finding for each mistake in the annotations with which a pod requests controllers.

    The claim annotation can be misspelt, be a label instead, or have had no effect. The container
    annotation can name a container that does not exist.
    """
    annotations = pod.annotations
    edit = f"kubectl edit {pod.workload.arguments}"
    if CLAIM_ANNOTATION not in annotations:
        for key in filter(_is_misspelt, annotations):
            yield Finding("problem", f"Its annotation {key} has to be {CLAIM_ANNOTATION}.", edit)
        if CLAIM_ANNOTATION in pod.labels:
            yield Finding(
                "problem", f"{CLAIM_ANNOTATION} has to be an annotation, not a label.", edit
            )
    elif pod.spec.claim(OWN_CLAIM) is None:
        text = (
            f"The annotation {CLAIM_ANNOTATION} has had no effect. It needs the name of a"
            " template, Kubernetes 1.36, and the component claim-by-annotation, which must be"
            " installed before the pod starts. Add what is missing and restart the pod, or run"
            " kubectl bluetooth use again as before."
        )
        yield Finding("problem", text)
    elif (name := annotations.get(CONTAINER_ANNOTATION)) not in (
        None,
        *(container.name for container in pod.spec.running_containers),
    ):
        yield Finding("problem", f"{CONTAINER_ANNOTATION}: it has no container {name}.", edit)


def _is_misspelt(key: str) -> bool:
    """Return whether the key of an annotation resembles the key of the claim annotation."""

    def is_like(text: str, meant: str) -> bool:
        return SequenceMatcher(None, text, meant).ratio() > 0.6

    domain, _, name = key.lower().rpartition("/")
    return is_like(domain, GROUP) and (is_like(name, "claim") or "claim" in name)
