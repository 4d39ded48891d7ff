"""Follows controllers to their programs, for doctor and for `use`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from difflib import get_close_matches

from ..finding import Finding
from ..kubectl import Object
from ..shared.objects import GROUP
from ..shared.text import readable
from ..shared.workloads import CLAIM_ANNOTATION, OWN_CLAIM
from .annotations import mistakes
from .cluster import (
    Cluster,
    Controller,
    Workload,
    annotations_of,
    claims_of,
    describing,
    devices_of,
    options,
    requests,
    results,
)
from .restarts import better_controller
from .shortage import RECREATE, is_rolling, matching, shortage

_EVICTED = "Such a claim has no tolerations, so its pod is deleted when the controller sleeps."


def findings(cluster: Cluster) -> list[Finding]:
    """Check every class, Deployment and pod that has to do with this driver."""
    found = [
        *(it for item in cluster.classes.values() for it in _of_class(item)),
        *(
            _about(item, it)
            for item in cluster.deployments.values()
            for it in _of_deployment(cluster, item)
        ),
        *(it for pod in cluster.pods.values() if is_live(pod) for it in of_pod(cluster, pod)),
    ]
    return list(dict.fromkeys(found))


def is_live(pod: Object) -> bool:
    """Whether a pod runs or is about to."""
    phase = pod.get("status", {}).get("phase")
    return "deletionTimestamp" not in pod["metadata"] and phase not in ("Succeeded", "Failed")


def of_pod(cluster: Cluster, pod: Object) -> list[Finding]:
    """Say which controllers a pod has, or why it lacks them. Other pods have no findings."""
    found = [*mistakes(pod), *_of_extended_resources(cluster, pod)]
    for entry, key in claims_of(pod):
        claim = cluster.claims.get(key)
        if claim is None:
            found += _without_claim(cluster, pod, entry)
        elif results(claim) and pod["spec"].get("nodeName"):
            found += _with_controllers(cluster, pod, entry, claim)
        elif cluster.is_ours(devices_of(claim)):
            found.append(_pending(cluster, pod, claim))
    return [_about(pod, finding) for finding in found]


def _about(item: Object, finding: Finding) -> Finding:
    return replace(finding, text=readable(f"{Workload.of(item)}: {finding.text}"))


def _of_class(item: Object) -> Iterator[Finding]:
    if "extendedResourceName" in item["spec"] and GROUP in json.dumps(item["spec"]):
        name, removal = item["metadata"]["name"], '{"spec":{"extendedResourceName":null}}'
        text = f"DeviceClass {name} has an extendedResourceName. {_EVICTED}"
        yield Finding("warning", text, f"kubectl patch deviceclass {name} --patch='{removal}'")


def _of_extended_resources(cluster: Cluster, pod: Object) -> Iterator[Finding]:
    name = pod.get("status", {}).get("extendedResourceClaimStatus", {}).get("resourceClaimName")
    if results(cluster.claims.get(f"{pod['metadata']['namespace']}/{name}", {})):
        text = f"It has a controller by resources.limits. {_EVICTED} Remove that limit, and run:"
        yield Finding("warning", text, Workload.of(pod).use)


def _of_deployment(cluster: Cluster, item: Object) -> Iterator[Finding]:
    workload, spec = Workload.of(item), item["spec"]
    of_pods = spec["template"].get("metadata", {}).get("annotations", {})
    if CLAIM_ANNOTATION in annotations_of(item) and CLAIM_ANNOTATION not in of_pods:
        text = f"The annotation {CLAIM_ANNOTATION} belongs on its pods, in spec.template.metadata."
        yield Finding("problem", text, f"kubectl edit {workload.arguments}")
    entries = spec["template"]["spec"].get("resourceClaims", ())
    names = (
        of_pods.get(CLAIM_ANNOTATION),
        *(it.get("resourceClaimTemplateName") for it in entries),
    )
    templates = filter(None, (cluster.templates.get(f"{workload.namespace}/{it}") for it in names))
    if is_rolling(spec) and any(cluster.is_ours(devices_of(it)) for it in templates):
        text = "A rolling update starts its new pod while the old one has the controller."
        yield Finding("warning", text, f"kubectl patch {workload.arguments} {RECREATE}")


def _without_claim(cluster: Cluster, pod: Object, entry: Object) -> Iterator[Finding]:
    """Without its claim, only a name shows that a pod waits for this driver."""
    workload, is_template = Workload.of(pod), "resourceClaimTemplateName" in entry
    kind, known = (
        ("ResourceClaimTemplate", cluster.templates)
        if is_template
        else ("ResourceClaim", cluster.claims)
    )
    name, prefix = (
        entry.get("resourceClaimTemplateName") or entry["resourceClaimName"],
        f"{workload.namespace}/",
    )
    ours = [
        key.removeprefix(prefix)
        for key, item in known.items()
        if key.startswith(prefix) and cluster.is_ours(devices_of(item))
    ]
    meant = get_close_matches(name, ours, 1)
    if name in ours:
        text = "Its claim was not created yet. A quota can prevent that; the pod's events say it:"
        yield Finding(
            "warning",
            text,
            describing(pod),
        )
    elif prefix + name not in known and (meant or entry["name"] == OWN_CLAIM):
        text = f"It waits for the {kind} {name}, which does not exist."
        hint = f" Did you mean {meant[0]}?" if meant else ""
        yield Finding(
            "problem", text + hint, f"kubectl get {kind.lower()}s -n {workload.namespace}"
        )


def _pending(cluster: Cluster, pod: Object, claim: Object) -> Finding:
    workload, devices = Workload.of(pod), devices_of(claim)
    if not results(claim) and (found := shortage(cluster, workload, devices)):
        return replace(found, text=f"Its pod is Pending. {found.text}")
    candidates = (
        it for r in requests(devices) for option in options(r) for it in matching(cluster, option)
    )
    nodes = ", ".join(sorted({controller.node for controller in candidates}))
    conditions = pod.get("status", {}).get("conditions", ())
    said = next((it.get("message") for it in conditions if it["type"] == "PodScheduled"), None)
    text = f"Its pod is Pending. It has to run where its controllers are: {nodes}. {said or ''}"
    return Finding("problem" if said else "warning", text, describing(pod))


def _with_controllers(
    cluster: Cluster, pod: Object, entry: Object, claim: Object
) -> Iterator[Finding]:
    workload, spec = Workload.of(pod), pod["spec"]
    containers = (*spec.get("initContainers", ()), *spec["containers"])
    used = {it["name"] for one in containers for it in one.get("resources", {}).get("claims", ())}
    named = {result["device"] for result in results(claim)}
    held = [controller for controller in cluster.controllers if controller.name in named]
    refusals = [
        it
        for it in cluster.events.values()
        if it["involvedObject"].get("uid") == pod["metadata"]["uid"]
    ]
    if entry["name"] not in used:
        text = f"No container has the claim {entry['name']} in its resources.claims."
        yield Finding("problem", text, f"kubectl get {workload.arguments} -o yaml")
    elif spec.get("hostUsers") is False and not _is_for_user_namespace(claim, held):
        again = "run kubectl bluetooth use again as before"
        cure = again if entry["name"] == OWN_CLAIM else "create it again: docs/how-to/workloads.md"
        text = "With hostUsers: false it cannot open its controllers."
        yield Finding(
            "problem", f"{text} Its claim needs the parameter hostUsers: false, so {cure}."
        )
    elif refusals and pod["status"].get("phase") == "Pending":
        yield Finding("problem", refusals[-1]["message"], "kubectl bluetooth list")
    elif better := better_controller(cluster, pod, entry, claim):
        yield better
    else:
        listed = ", ".join(f"{it}{'' if it.is_on else ', which is off'}" for it in held)
        yield Finding("ok", f"It has {listed or 'its devices'}.")


def _is_for_user_namespace(claim: Object, held: list[Controller]) -> bool:
    configs = claim["status"]["allocation"]["devices"].get("config", ())
    given = [it.get("opaque", {}).get("parameters", {}).get("hostUsers") for it in configs]
    return False in given or all("kind" in it.attributes for it in held)  # a media bus has no node
