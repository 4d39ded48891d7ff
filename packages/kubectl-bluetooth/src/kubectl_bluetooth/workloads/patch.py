"""The strategic merge patch that gives a Deployment or StatefulSet a template, or takes it away."""

from __future__ import annotations

import json
from contextlib import suppress

from ..kubectl import Object
from ..problem import USAGE, Problem
from ..shared.diagnosis.cluster import CONTAINER_ANNOTATION, Workload, annotations_of
from ..shared.diagnosis.programs import DEFAULT_CONTAINER, container_named_after
from ..shared.objects import GROUP
from ..shared.workloads import CLAIM_ANNOTATION, OWN_CLAIM
from .template import is_made_for

# On the workload: its strategy before the first `use`, as JSON.
BEFORE = f"{GROUP}/before-use"
_RECREATE = {"type": "Recreate", "rollingUpdate": None}


def container_of(item: Object, wanted: str, stated_before: str = "") -> Object:
    """Return the container that gets the claim. Raises Problem if none has the name `wanted`.

    Without that name, the earlier choice counts, then kubectl's default container, then the
    container that is named after the workload, and then the first one.
    """
    pod = item["spec"]["template"]
    names = [container["name"] for container in pod["spec"]["containers"]]
    if wanted and wanted not in names:
        raise Problem(f"There is no container {wanted}. These exist: {', '.join(names)}.", USAGE)
    annotations = annotations_of(pod)
    preferred = (
        wanted,
        annotations.get(CONTAINER_ANNOTATION),
        *(it["name"] for it in pod["spec"]["containers"] if OWN_CLAIM in _claim_names(it)),
        stated_before,
        annotations.get(DEFAULT_CONTAINER),
        container_named_after(Workload.of(item), names),
    )
    chosen = next((name for name in preferred if name in names), names[0])
    return dict(pod["spec"]["containers"][names.index(chosen)])


def merged(first: Object, second: Object) -> Object:
    """Return one patch with the changes of two, so that the workload restarts only once."""
    result = dict(first)
    for key, change in second.items():
        if key == "containers":
            by_name = {container["name"]: container for container in first.get(key, ())}
            by_name |= {it["name"]: by_name.get(it["name"], {}) | it for it in change}
            result[key] = list(by_name.values())
        else:
            result[key] = merged(first.get(key, {}), change) if isinstance(change, dict) else change
    return result


def changes_claims(patch: Object) -> bool:
    """Return whether a patch changes the claims of the pods, or the annotation for a claim."""
    pod = patch.get("spec", {}).get("template", {})
    spec = pod.get("spec", {})
    in_container = any("resources" in container for container in spec.get("containers", ()))
    return "metadata" in pod or "resourceClaims" in spec or in_container


def giving(item: Object, template: str, container: str, *, by_annotation: bool) -> Object:
    """Return the patch for the workload `item`; an empty one if it has all that."""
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


def taking(item: Object) -> Object:
    """Return the patch that undoes every `giving`; an empty one if there was none."""
    names = _templates(item)
    if BEFORE not in annotations_of(item) and not any(
        is_made_for(Workload.of(item), it) for it in names
    ):
        return {}
    patch = _pod(item, {}, "", "") | {"metadata": {"annotations": {BEFORE: None}}}
    if item["spec"].get("strategy", {}).get("type") == "Recreate":
        with suppress(KeyError, ValueError):
            patch["spec"]["strategy"] = json.loads(annotations_of(item)[BEFORE])
    return _pruned(patch)


def without_use(item: Object) -> Object:
    """Return a workload for which `giving` has every change, so that it can be printed whole."""
    pod = item["spec"]["template"]["spec"]
    containers = [
        {
            "name": it["name"],
            "resources": {"claims": [c for c in _claims(it) if c["name"] != OWN_CLAIM]},
        }
        for it in pod["containers"]
    ]
    return {**item, "spec": {"template": {"spec": {"containers": containers}}}}


def _templates(item: Object) -> list[str]:
    """What the annotation names, and the claim with our name."""
    pod = item["spec"]["template"]
    own = (entry for entry in pod["spec"].get("resourceClaims", ()) if entry["name"] == OWN_CLAIM)
    names = (entry.get("resourceClaimTemplateName") or entry["resourceClaimName"] for entry in own)
    return list(filter(None, (annotations_of(pod).get(CLAIM_ANNOTATION), *names)))


def _pod(item: Object, annotations: dict[str, str], template: str, container: str) -> Object:
    """The pods get exactly these annotations of ours, and this template in this container."""
    pod = item["spec"]["template"]
    changed = {
        key: annotations.get(key)
        for key in (CLAIM_ANNOTATION, CONTAINER_ANNOTATION)
        if annotations.get(key) != annotations_of(pod).get(key)
    }
    containers = []
    for present in pod["spec"]["containers"]:
        if (is_due := present["name"] == container) != (OWN_CLAIM in _claim_names(present)):
            # A patch replaces this list as a whole.
            claims = [it for it in _claims(present) if it["name"] != OWN_CLAIM]
            claims += [{"name": OWN_CLAIM}] * is_due
            containers.append({"name": present["name"], "resources": {"claims": claims or None}})
    entries = pod["spec"].get("resourceClaims", ())
    has = next((entry for entry in entries if entry["name"] == OWN_CLAIM), None)
    wanted = {"name": OWN_CLAIM, "resourceClaimTemplateName": template} if template else None
    entry = [] if has == wanted else [wanted or {"name": OWN_CLAIM, "$patch": "delete"}]
    spec = {"containers": containers, "resourceClaims": entry}
    return {"spec": {"template": {"metadata": {"annotations": changed}, "spec": spec}}}


def _claims(container: Object) -> list[Object]:
    return list(container.get("resources", {}).get("claims", ()))


def _claim_names(container: Object) -> list[str]:
    return [claim["name"] for claim in _claims(container)]


def _pruned(patch: Object) -> Object:
    members = {name: _pruned(it) if isinstance(it, dict) else it for name, it in patch.items()}
    return {name: value for name, value in members.items() if value not in ({}, [])}
