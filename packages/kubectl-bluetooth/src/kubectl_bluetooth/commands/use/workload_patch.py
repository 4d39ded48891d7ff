"""Builds the strategic merge patches that add a claim to a workload's pods, or remove it."""

from __future__ import annotations

import json
from contextlib import suppress
from datetime import UTC, datetime
from functools import reduce

from ...cluster.kubectl import Object
from ...model.claims.template import is_made_for
from ...model.kinds.pods import CONTAINER_FIELDS, Container, in_their_lists
from ...model.kinds.workloads import WorkloadObject
from ...model.workloads import BEFORE, CLAIM_ANNOTATION, CONTAINER_ANNOTATION, OWN_CLAIM
from ...problem import USAGE, Problem

_RECREATE = {"type": "Recreate", "rollingUpdate": None}

# The annotation of a pod template that `kubectl rollout restart` sets.
RESTARTED = "kubectl.kubernetes.io/restartedAt"


def merged(*patches: Object) -> Object:
    """Merge several patches for a workload into one, so that the workload restarts only once."""
    return reduce(_merged, patches, {})


def _merged(first: Object, second: Object) -> Object:
    result = dict(first)
    for key, change in second.items():
        if key in CONTAINER_FIELDS:
            by_name = {container["name"]: container for container in first.get(key, ())}
            by_name |= {
                container["name"]: _merged_container(by_name.get(container["name"], {}), container)
                for container in change
            }
            result[key] = list(by_name.values())
        elif isinstance(change, dict):
            result[key] = _merged(first.get(key, {}), change)
        else:
            result[key] = change
    return result


def _merged_container(first: Object, second: Object) -> Object:
    variables = [*first.get("env", ()), *second.get("env", ())]
    return first | second | ({"env": variables} if variables else {})


def restarting() -> Object:
    """Return the patch that replaces the pods of a workload, as `kubectl rollout restart` does."""
    annotations = {RESTARTED: datetime.now(UTC).isoformat()}
    return {"spec": {"template": {"metadata": {"annotations": annotations}}}}


def changes_claims(patch: Object) -> bool:
    """Return whether a patch changes the claims of the pods, or the annotation for a claim."""
    pod = patch.get("spec", {}).get("template", {})
    spec = pod.get("spec", {})
    in_container = any(
        "resources" in found for field in CONTAINER_FIELDS for found in spec.get(field, ())
    )
    annotations = pod.get("metadata", {}).get("annotations", {})
    is_annotated = not {CLAIM_ANNOTATION, CONTAINER_ANNOTATION}.isdisjoint(annotations)
    return is_annotated or "resourceClaims" in spec or in_container


def patch_to_add_claim(
    item: WorkloadObject, template: str, container: str, *, by_annotation: bool
) -> Object:
    """Return the patch that makes the pods of a workload claim controllers from a template.

    `item` is the workload, and `container` gets the claim. With `by_annotation`, the pods name the
    template in an annotation instead of in their spec. The patch also sets a Deployment's strategy
    to Recreate, and records the earlier strategy. It is empty if nothing has to change. Raises
    Problem if the pods already have a claim of the same name that `use` has not created.
    """
    if foreign := [name for name in _templates(item) if not is_made_for(item.workload, name)]:
        message = (
            f"Its pods have the claim {OWN_CLAIM} from {foreign[0]} already. Remove that first."
        )
        raise Problem(message, USAGE)
    if by_annotation:
        patch = _pod(item, {CLAIM_ANNOTATION: template, CONTAINER_ANNOTATION: container}, "", "")
    else:
        patch = _pod(item, {}, template, container)
    if item.kind == "Deployment" and item.strategy.type != "Recreate":
        patch["spec"]["strategy"] = _RECREATE
    if BEFORE not in item.annotations:
        strategy = item.raw["spec"].get("strategy", {})
        patch["metadata"] = {"annotations": {BEFORE: json.dumps(strategy)}}
    return _pruned(patch)


def patch_to_remove_claim(item: WorkloadObject) -> Object:
    """Return the patch that removes the claim which `use` added, and restores the old strategy.

    The patch is empty if `use` has not changed the workload `item`.
    """
    names = _templates(item)
    if BEFORE not in item.annotations and not any(
        is_made_for(item.workload, name) for name in names
    ):
        return {}
    patch = _pod(item, {}, "", "") | {"metadata": {"annotations": {BEFORE: None}}}
    if item.strategy.type == "Recreate":
        with suppress(KeyError, ValueError, RecursionError):
            patch["spec"]["strategy"] = json.loads(item.annotations[BEFORE])
    return _pruned(patch)


def without_use(item: WorkloadObject) -> WorkloadObject:
    """Return a reduced copy of a workload without the claim and the strategy that `use` sets.

    For this copy, `patch_to_add_claim` returns the complete patch and not only the missing parts,
    so that the patch can be printed for a manifest.
    """
    spec = item.template.spec
    containers = []
    for container in spec.running_containers:
        kept: Object = {
            key: container.raw[key] for key in ("name", "restartPolicy") if key in container.raw
        }
        containers.append({**kept, "resources": {"claims": _other_claims(container)}})
    template = {"spec": in_their_lists(spec, containers)}
    return WorkloadObject.parse({**item.raw, "spec": {"template": template}})


def _other_claims(container: Container) -> list[Object]:
    """Return the entries in `resources.claims` of a container, except the entry of `use`."""
    claims = container.raw.get("resources", {}).get("claims") or ()
    return [claim for claim in claims if claim["name"] != OWN_CLAIM]


def with_whole_lists(item: WorkloadObject, patch: Object) -> Object:
    """Return a patch for the workload `item` that also works as a patch for kustomize.

    kustomize replaces `resourceClaims` as a whole. It also moves the entries that a patch names to
    the front of their list, which would change the order in which the init containers run.
    """
    present = item.template.spec
    spec = dict(patch["spec"]["template"].get("spec", {}))
    if "resourceClaims" in spec:
        others = [entry.raw for entry in present.claims if entry.name != OWN_CLAIM]
        spec["resourceClaims"] = [*others, *spec["resourceClaims"]]
    lists = {"containers": present.containers, "initContainers": present.init_containers}
    for field, containers in lists.items():
        changes = {change["name"]: change for change in spec.get(field, ())}
        if changes and containers[0].name not in changes:
            spec[field] = [changes.get(found.name, {"name": found.name}) for found in containers]
    template = {**patch["spec"]["template"], **({"spec": spec} if spec else {})}
    return {**patch, "spec": {**patch["spec"], "template": template}}


def _templates(item: WorkloadObject) -> list[str]:
    """Return the names of the templates or claims from which a workload's pods get controllers.

    Only the two places that `kubectl bluetooth use` writes are read: the pods' annotation
    bluetooth.liken.sh/claim, and the entry "bluetooth" of their resourceClaims.
    """
    pod = item.template
    names = (entry.template or entry.claim for entry in pod.spec.claims if entry.name == OWN_CLAIM)
    return list(filter(None, (pod.annotations.get(CLAIM_ANNOTATION), *names)))


def _pod(
    item: WorkloadObject, annotations: dict[str, str], template: str, container: str
) -> Object:
    """Return the patch that sets the claim annotations and the claim of a workload's pods.

    Afterwards the pods carry the claim and container annotations only as given in `annotations`.
    They have a claim from `template`, which only `container` uses. Empty arguments remove the
    annotations or the claim.
    """
    pod = item.template
    changed = {
        key: annotations.get(key)
        for key in (CLAIM_ANNOTATION, CONTAINER_ANNOTATION)
        if annotations.get(key) != pod.annotations.get(key)
    }
    containers = []
    for present in pod.spec.running_containers:
        if (needs_claim := present.name == container) != (OWN_CLAIM in present.claims):
            # A patch replaces this list as a whole.
            claims = _other_claims(present)
            if needs_claim:
                claims.append({"name": OWN_CLAIM})
            containers.append({"name": present.name, "resources": {"claims": claims or None}})
    existing = pod.spec.claim(OWN_CLAIM)
    entry = []
    if template and (existing is None or existing.template != template):
        entry.append({"name": OWN_CLAIM, "resourceClaimTemplateName": template})
    elif not template and existing is not None:
        entry.append({"name": OWN_CLAIM, "$patch": "delete"})
    spec = {**in_their_lists(pod.spec, containers), "resourceClaims": entry}
    return {"spec": {"template": {"metadata": {"annotations": changed}, "spec": spec}}}


def _pruned(patch: Object) -> Object:
    """Return a patch without its empty dictionaries and lists, at any depth of dictionaries."""
    members = {
        name: _pruned(value) if isinstance(value, dict) else value for name, value in patch.items()
    }
    return {name: value for name, value in members.items() if value not in ({}, [])}
