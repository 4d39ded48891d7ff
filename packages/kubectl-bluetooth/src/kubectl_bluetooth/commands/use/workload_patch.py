"""Builds the strategic merge patches that add a claim to a workload's pods, or remove it."""

from __future__ import annotations

import json
from contextlib import suppress
from datetime import UTC, datetime
from functools import reduce

from ...cluster.kubectl import Object
from ...model.claims.template import is_made_for
from ...model.pod_containers import FIELDS, containers_of, in_their_lists
from ...model.snapshot import annotations_of
from ...model.workloads import BEFORE, CLAIM_ANNOTATION, CONTAINER_ANNOTATION, OWN_CLAIM, Workload
from ...problem import USAGE, Problem
from .container_choice import claim_names, claims_of_container

_RECREATE = {"type": "Recreate", "rollingUpdate": None}


def merged(*patches: Object) -> Object:
    """Merge several patches for a workload into one, so that the workload restarts only once."""
    return reduce(_merged, patches, {})


def _merged(first: Object, second: Object) -> Object:
    result = dict(first)
    for key, change in second.items():
        if key in FIELDS:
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
    annotations = {"kubectl.kubernetes.io/restartedAt": datetime.now(UTC).isoformat()}
    return {"spec": {"template": {"metadata": {"annotations": annotations}}}}


def changes_claims(patch: Object) -> bool:
    """Return whether a patch changes the claims of the pods, or the annotation for a claim."""
    pod = patch.get("spec", {}).get("template", {})
    spec = pod.get("spec", {})
    in_container = any("resources" in found for field in FIELDS for found in spec.get(field, ()))
    is_annotated = not {CLAIM_ANNOTATION, CONTAINER_ANNOTATION}.isdisjoint(annotations_of(pod))
    return is_annotated or "resourceClaims" in spec or in_container


def patch_to_add_claim(
    item: Object, template: str, container: str, *, by_annotation: bool
) -> Object:
    """Return the patch that makes the pods of a workload claim controllers from a template.

    `item` is the workload, and `container` gets the claim. With `by_annotation`, the pods name the
    template in an annotation instead of in their spec. The patch also sets a Deployment's strategy
    to Recreate, and records the earlier strategy. It is empty if nothing has to change. Raises
    Problem if the pods already have a claim of the same name that `use` has not created.
    """
    if foreign := [name for name in _templates(item) if not is_made_for(Workload.of(item), name)]:
        message = (
            f"Its pods have the claim {OWN_CLAIM} from {foreign[0]} already. Remove that first."
        )
        raise Problem(message, USAGE)
    if by_annotation:
        patch = _pod(item, {CLAIM_ANNOTATION: template, CONTAINER_ANNOTATION: container}, "", "")
    else:
        patch = _pod(item, {}, template, container)
    strategy = item["spec"].get("strategy", {})
    if item["kind"] == "Deployment" and strategy.get("type") != "Recreate":
        patch["spec"]["strategy"] = _RECREATE
    if BEFORE not in annotations_of(item):
        patch["metadata"] = {"annotations": {BEFORE: json.dumps(strategy)}}
    return _pruned(patch)


def patch_to_remove_claim(item: Object) -> Object:
    """Return the patch that removes the claim which `use` added, and restores the old strategy.

    The patch is empty if `use` has not changed the workload `item`.
    """
    names = _templates(item)
    if BEFORE not in annotations_of(item) and not any(
        is_made_for(Workload.of(item), name) for name in names
    ):
        return {}
    patch = _pod(item, {}, "", "") | {"metadata": {"annotations": {BEFORE: None}}}
    if item["spec"].get("strategy", {}).get("type") == "Recreate":
        with suppress(KeyError, ValueError):
            patch["spec"]["strategy"] = json.loads(annotations_of(item)[BEFORE])
    return _pruned(patch)


def without_use(item: Object) -> Object:
    """Return a reduced copy of a workload without the claim and the strategy that `use` sets.

    For this copy, `patch_to_add_claim` returns the complete patch and not only the missing parts,
    so that the patch can be printed for a manifest.
    """
    pod = item["spec"]["template"]["spec"]
    containers = []
    for container in containers_of(item):
        claims = [claim for claim in claims_of_container(container) if claim["name"] != OWN_CLAIM]
        kept: Object = {
            key: container[key] for key in ("name", "restartPolicy") if key in container
        }
        containers.append({**kept, "resources": {"claims": claims}})
    return {**item, "spec": {"template": {"spec": in_their_lists(pod, containers)}}}


def with_whole_lists(item: Object, patch: Object) -> Object:
    """Return a patch for the workload `item` that also works as a patch for kustomize.

    kustomize replaces `resourceClaims` as a whole. It also moves the entries that a patch names to
    the front of their list, which would change the order in which the init containers run.
    """
    present = item["spec"]["template"]["spec"]
    spec = dict(patch["spec"]["template"].get("spec", {}))
    if "resourceClaims" in spec:
        others = [
            entry for entry in present.get("resourceClaims", ()) if entry["name"] != OWN_CLAIM
        ]
        spec["resourceClaims"] = [*others, *spec["resourceClaims"]]
    for field in FIELDS:
        changes = {change["name"]: change for change in spec.get(field, ())}
        if changes and present[field][0]["name"] not in changes:
            names = (container["name"] for container in present[field])
            spec[field] = [changes.get(name, {"name": name}) for name in names]
    template = {**patch["spec"]["template"], **({"spec": spec} if spec else {})}
    return {**patch, "spec": {**patch["spec"], "template": template}}


def _templates(item: Object) -> list[str]:
    """Return the names of the templates or claims from which a workload's pods get controllers.

    Only the two places that `kubectl bluetooth use` writes are read: the pods' annotation
    bluetooth.liken.sh/claim, and the entry "bluetooth" of their resourceClaims.
    """
    pod = item["spec"]["template"]
    own = (entry for entry in pod["spec"].get("resourceClaims", ()) if entry["name"] == OWN_CLAIM)
    names = (entry.get("resourceClaimTemplateName") or entry["resourceClaimName"] for entry in own)
    return list(filter(None, (annotations_of(pod).get(CLAIM_ANNOTATION), *names)))


def _pod(item: Object, annotations: dict[str, str], template: str, container: str) -> Object:
    """Return the patch that sets the claim annotations and the claim of a workload's pods.

    Afterwards the pods carry the claim and container annotations only as given in `annotations`.
    They have a claim from `template`, which only `container` uses. Empty arguments remove the
    annotations or the claim.
    """
    pod = item["spec"]["template"]
    changed = {
        key: annotations.get(key)
        for key in (CLAIM_ANNOTATION, CONTAINER_ANNOTATION)
        if annotations.get(key) != annotations_of(pod).get(key)
    }
    containers = []
    for present in containers_of(item):
        if (needs_claim := present["name"] == container) != (OWN_CLAIM in claim_names(present)):
            # A patch replaces this list as a whole.
            claims = [claim for claim in claims_of_container(present) if claim["name"] != OWN_CLAIM]
            if needs_claim:
                claims.append({"name": OWN_CLAIM})
            containers.append({"name": present["name"], "resources": {"claims": claims or None}})
    entries = pod["spec"].get("resourceClaims", ())
    existing = next((entry for entry in entries if entry["name"] == OWN_CLAIM), None)
    wanted = {"name": OWN_CLAIM, "resourceClaimTemplateName": template} if template else None
    entry = [] if existing == wanted else [wanted or {"name": OWN_CLAIM, "$patch": "delete"}]
    spec = {**in_their_lists(pod["spec"], containers), "resourceClaims": entry}
    return {"spec": {"template": {"metadata": {"annotations": changed}, "spec": spec}}}


def _pruned(patch: Object) -> Object:
    """Return a patch without its empty dictionaries and lists, at any depth of dictionaries."""
    members = {
        name: _pruned(value) if isinstance(value, dict) else value for name, value in patch.items()
    }
    return {name: value for name, value in members.items() if value not in ({}, [])}
