"""The steps with which `use` writes the claim template and patches the workload."""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import partial

from ...cluster import rollout
from ...cluster.kubectl import Kubectl, Object
from ...cluster.read_cluster import TEMPLATES
from ...model.claims import single_claim
from ...model.claims.selection import FIXED_ORDER_ANNOTATION, NO_WAKE_PRESS_ANNOTATION, Selection
from ...model.kinds.claims import Template
from ...model.kinds.workloads import WorkloadObject
from ...model.programs.managers import options_to_last
from ...model.programs.program import Program
from ...model.state.cluster import ClusterState
from ...model.workloads import CLAIM_ANNOTATION, CONTAINER_ANNOTATION
from ...terminal.steps import Step
from . import workload_patch


def creations(
    kubectl: Kubectl, now: ClusterState, program: Program, wanted: Template, device_class: str
) -> Iterator[Step]:
    """Yield the steps that create the default DeviceClass and the claim template, if missing.

    Each step is a description and a function to call. If the ResourceClaimTemplate `wanted` exists
    already, a step updates its annotations where necessary.
    """
    if device_class == single_claim.DEVICE_CLASS and device_class not in now.classes:
        yield (
            f"Create the DeviceClass {device_class}",
            partial(kubectl.create, single_claim.device_class()),
        )
    name = wanted.name
    marks = dict(wanted.annotations)
    container = marks.get(CONTAINER_ANNOTATION)
    if wanted.key not in now.templates:
        yield f"Create the ResourceClaimTemplate {name}", partial(kubectl.create, wanted.raw)
    elif (
        [found.key for found in program.templates[:1]] != [wanted.key]
        or (container or "") != program.stated_container
        or Selection.of(wanted).settings != Selection.of(now.templates[wanted.key]).settings
    ):
        removed = dict.fromkeys(
            (CONTAINER_ANNOTATION, FIXED_ORDER_ANNOTATION, NO_WAKE_PRESS_ANNOTATION)
        )
        change = {"metadata": {"annotations": removed | marks}}
        arguments = ("patch", TEMPLATES, name, f"--patch={json.dumps(change)}")
        text = f"Record this choice on the ResourceClaimTemplate {name}"
        yield text, partial(kubectl.run, *arguments)


def workload_changes(
    kubectl: Kubectl,
    now: ClusterState,
    item: WorkloadObject,
    change: Object,
    *phrases: str,
    of_claims: str,
) -> Iterator[Step]:
    """Yield the steps that patch a workload, and delete the pods that it would not replace itself.

    `change` is the patch. `of_claims` says what it does to the claims of the pods, and `phrases`
    say what it does to their mounts and variables. A phrase can be empty.
    """
    if not change:
        return
    workload = item.workload
    spec = change.get("spec", {})
    annotations = spec.get("template", {}).get("metadata", {}).get("annotations", {})
    parts = [phrase for phrase in phrases if phrase]
    if "strategy" in spec:
        parts.append(f"set its strategy to {spec['strategy'].get('type')}")
    if "template" in spec:
        parts.append("restart it")
    if annotations.get(CLAIM_ANNOTATION) or annotations.get(CONTAINER_ANNOTATION):
        parts.insert(0, f"give its pods the annotation {CLAIM_ANNOTATION}")
    elif workload_patch.changes_claims(change):
        parts.insert(0, of_claims)
    arguments = (f"{workload.kind}s.apps", workload.name, f"--patch={json.dumps(change)}")
    text = f"Change {workload}: {', '.join(parts) or 'mark it'}"
    options = options_to_last(item) if workload_patch.RESTARTED in annotations else []
    yield text, partial(kubectl.run, "patch", *arguments, *options)
    if "template" in spec:
        for pod in rollout.pods_not_replaced(now, item):
            text = f"Delete the pod {pod}, which the StatefulSet would not replace"
            yield text, partial(kubectl.delete, "pod", pod)
