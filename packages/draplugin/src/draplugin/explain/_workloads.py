"""Check how pods use claims, in a Pod and in everything that creates pods."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from draplugin.api._yaml import dump
from draplugin.validation import Cause

from ._misspellings import installed

_POD = ("spec", "template", "spec")
#: The path of the pod's spec by kind.
POD_SPECS: dict[str, tuple[str, ...]] = {
    "Pod": ("spec",),
    **dict.fromkeys(("Deployment", "DaemonSet", "StatefulSet", "ReplicaSet", "Job"), _POD),
    "CronJob": ("spec", "jobTemplate", *_POD),
}
# A container can request any class in resources.limits as this prefix plus the class name, even if
# the class has no extendedResourceName.
IMPLICIT = "deviceclass.resource.kubernetes.io/"
_CONTAINERS = ("initContainers", "containers")
_TEMPLATE = "ResourceClaimTemplate"
_REFERENCES = {"resourceClaimName": "ResourceClaim", "resourceClaimTemplateName": _TEMPLATE}


def uses_claims(obj: Mapping[str, Any]) -> bool:
    """Return whether the object is a pod, or creates pods, with claims."""
    spec = mapping_at(obj, *POD_SPECS.get(str(obj.get("kind")), ("-",)))
    if spec.get("resourceClaims") or any(_container_claims(spec)):
        return True
    return bool(spec) and (any(_annotated(obj)) or any(limited_classes(obj)))


def _annotated(obj: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield the path and the value of each pod annotation that names a ResourceClaimTemplate."""
    steps = (*POD_SPECS[str(obj.get("kind"))][:-1], "metadata", "annotations")
    annotations = mapping_at(obj, *steps)
    if annotations:
        for driver in installed().values():
            if name := annotations.get(driver.claim_annotation):
                yield f"{'.'.join(steps)}[{driver.claim_annotation}]", str(name)


def limited_classes(obj: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield the path and the name of each DeviceClass that a container requests in its limits."""
    path, spec = _pod_spec(obj)
    for group in _CONTAINERS:
        for index, container in enumerate(items_at(spec, group)):
            for name in map(str, mapping_at(container, "resources", "limits")):
                if name.startswith(IMPLICIT):
                    yield f"{path}.{group}[{index}].resources.limits", name.removeprefix(IMPLICIT)


def claim_errors(obj: Mapping[str, Any]) -> Iterator[Cause]:
    """Yield the errors for which the API server would refuse the claim references of a pod.

    The rules are from pkg/apis/core/validation, `validatePodResourceClaims`.
    """
    path, spec = _pod_spec(obj)
    names = set()
    for index, entry in enumerate(items_at(spec, "resourceClaims")):
        field = f"{path}.resourceClaims[{index}]"
        names.add(str(entry.get("name")))
        if source := mapping_at(entry, "source"):
            block = {name: value for name, value in {**entry, **source}.items() if name != "source"}
            text = f"`source` is the form of Kubernetes 1.26 to 1.30; write\n{dump(block)}"
            yield Cause(field, "OtherVersion", text)
        elif sum(bool(entry.get(name)) for name in _REFERENCES) != 1:
            text = f"must have exactly one of {' and '.join(_REFERENCES)}"
            yield Cause(field, "FieldValueInvalid", text)
    for field, name in _container_claims(spec):
        if name not in names:
            text = f"{name!r} is not listed in {path}.resourceClaims"
            yield Cause(f"{path}.{field}", "FieldValueNotFound", text)


def claim_warnings(obj: Mapping[str, Any], known: Mapping[str, set[str]]) -> Iterator[Cause]:
    """Yield warnings about claims of a pod that no container uses, and about misspelt references.

    `known` maps the kinds ResourceClaim and ResourceClaimTemplate to the names that exist.
    """
    path, spec = _pod_spec(obj)
    used = {name for _, name in _container_claims(spec)}
    for index, entry in enumerate(items_at(spec, "resourceClaims")):
        field = f"{path}.resourceClaims[{index}]"
        name = entry.get("name")
        if isinstance(name, str) and name not in used:
            claims = dump([{"name": name}], inline=True)
            text = f"no container lists this claim; add `claims: {claims}` to `resources`"
            yield Cause(field, "UnusedClaim", text + " of the container that needs the device")
        for reference, kind in _REFERENCES.items():
            if hint := _misspelt(str(entry.get(reference) or ""), kind, known):
                yield Cause(f"{field}.{reference}", "UnknownClaim", hint)
    for field, template in _annotated(obj):
        if template in known.get("ResourceClaim", ()) and template not in known.get(_TEMPLATE, ()):
            yield Cause(field, "UnknownClaim", f"{template} is a ResourceClaim; name a {_TEMPLATE}")
        elif hint := _misspelt(template, _TEMPLATE, known):
            yield Cause(field, "UnknownClaim", hint)


def _misspelt(name: str, kind: str, known: Mapping[str, set[str]]) -> str:
    if not name or name in known.get(kind, ()):
        return ""
    for field, other in _REFERENCES.items():
        if other != kind and name in known.get(other, ()):
            return f"{name} is a {other}; use {field}"
    meant = similar(name, known.get(kind, ()))
    return f"there is no {kind} {name} here; did you mean `{meant}`?" if meant else ""


def similar(name: str, known: Iterable[str]) -> str:
    """Return the known name that was probably meant, or an empty string."""
    names = list(known)
    if not names:
        return ""
    # This import takes 13 ms, so it is done only when needed.
    from difflib import get_close_matches

    return next(iter(get_close_matches(name, names, 1, 0.75)), "")


def surge_claims(obj: Mapping[str, Any]) -> Iterator[tuple[str, str, int]]:
    """Yield the templates from which a Deployment's rolling update creates an additional claim.

    Each item is the path of the strategy, the name of the template, and the number of pods that
    exist at the same time.
    """
    if obj.get("kind") != "Deployment":
        return
    deployment = mapping_at(obj, "spec")
    strategy = mapping_at(deployment, "strategy")
    surge = mapping_at(strategy, "rollingUpdate").get("maxSurge", "25%")
    if strategy.get("type", "RollingUpdate") != "RollingUpdate" or surge in (0, "0", "0%"):
        return
    replicas = deployment.get("replicas")
    count = replicas if isinstance(replicas, int) else 1
    entries = items_at(_pod_spec(obj)[1], "resourceClaims")
    names = [entry.get("resourceClaimTemplateName") for entry in entries]
    for name in (*names, *(name for _, name in _annotated(obj))):
        if name and count > 0:
            yield "spec.strategy", str(name), count + 1


def _pod_spec(obj: Mapping[str, Any]) -> tuple[str, Mapping[str, Any]]:
    steps = POD_SPECS[str(obj.get("kind"))]
    return ".".join(steps), mapping_at(obj, *steps)


def _container_claims(spec: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    for group in _CONTAINERS:
        for index, container in enumerate(items_at(spec, group)):
            claims = items_at(mapping_at(container, "resources"), "claims")
            for position, claim in enumerate(claims):
                field = f"{group}[{index}].resources.claims[{position}].name"
                yield field, str(claim.get("name"))


def mapping_at(obj: Any, *steps: str) -> Mapping[str, Any]:
    """Return the mapping at a path; an empty one if there is none."""
    for step in steps:
        obj = obj.get(step) if isinstance(obj, Mapping) else None
    return obj if isinstance(obj, Mapping) else {}


def items_at(obj: Mapping[str, Any], name: str) -> list[Mapping[str, Any]]:
    """Return the list `obj[name]`, or an empty list if that is not a list.

    Items that are not mappings are replaced with empty mappings.
    """
    items = obj.get(name)
    return (
        [item if isinstance(item, Mapping) else {} for item in items]
        if isinstance(items, list)
        else []
    )
