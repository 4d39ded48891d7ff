"""Rewrite manifests for earlier releases of Kubernetes into the form of the user's server.

From 1.26 to 1.30 (v1alpha1, v1alpha2), a ResourceClass named a driver, a claim named one class, and
parameters were objects of their own. Source: k8s.io/api/resource/v1alpha2 at v0.30.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from draplugin.api._reading import read_lenient
from draplugin.api._versions import GROUP, VERSIONS, Object, convert
from draplugin.api._yaml import dump
from draplugin.cel import Version
from draplugin.validation import SERVED, Cause

from ._workloads import mapping_at

_CLASSIC = (f"{GROUP}/v1alpha1", f"{GROUP}/v1alpha2")
_UNNEEDED = "delete it, because Kubernetes or the driver creates what replaces it"
_REMOVED = {
    "ResourceClaimParameters": "move its selectors and parameters into the claim's `devices`",
    "ResourceClassParameters": "move its filters and parameters into a DeviceClass",
    **dict.fromkeys(("PodScheduling", "PodSchedulingContext", "ResourceSlice"), _UNNEEDED),
}
# The old fields that cannot be converted automatically, each with a hint for the user.
_BY_HAND = {
    "parametersRef": "copy the count and the parameters of that object into `count` and `config`",
    "suitableNodes": "the driver's slices decide about nodes",
    "allocationMode": "a claim is allocated when a pod needs it",
}


def classic_form(obj: Mapping[str, Any], server: Version) -> Cause | None:
    """Return an error with the correction if the object has the form of Kubernetes 1.26 to 1.30.

    The form is recognised even if the user has changed the apiVersion to a newer one. Returns None
    for any other object.
    """
    kind = str(obj.get("kind"))
    api_version = str(obj.get("apiVersion"))
    if not api_version.startswith(f"{GROUP}/"):
        return None
    if kind in _REMOVED and (api_version in _CLASSIC or kind.endswith("Parameters")):
        return Cause("kind", "NotServed", f"this {kind} is for Kubernetes 1.30; {_REMOVED[kind]}")
    is_template = kind == "ResourceClaimTemplate"
    old = mapping_at(obj, *["spec"] * (1 + is_template))
    spec: Object
    if kind in ("ResourceClass", "DeviceClass") and "driverName" in obj:
        kind = "DeviceClass"
        old = obj
        spec = {"selectors": [{"cel": {"expression": f'device.driver == "{obj["driverName"]}"'}}]}
    elif "resourceClassName" in old:
        request = {"name": "device", "exactly": {"deviceClassName": old["resourceClassName"]}}
        spec = {"devices": {"requests": [request]}}
        spec = {**obj["spec"], "spec": spec} if is_template else spec
    else:
        return None
    new = {"apiVersion": f"{GROUP}/v1", "kind": kind, "metadata": obj.get("metadata"), "spec": spec}
    gone = "".join(f"; {name} is gone: {text}" for name, text in _BY_HAND.items() if name in old)
    text = f"this is the form of Kubernetes 1.26 to 1.30{gone}{present_form(new, server)}"
    return Cause("apiVersion", "NotServed", text)


def beta_warnings(obj: Mapping[str, Any], server: Version) -> tuple[Cause, ...]:
    """Return a warning if the object uses a beta version although the server supports v1.

    Such a server serves only v1 by default.
    """
    if server < SERVED["v1"][0] or "beta" not in obj["apiVersion"]:
        return ()
    text = f"{obj['apiVersion']} is switched off by default{present_form(obj, server)}"
    return (Cause("apiVersion", "BetaVersion", text),)


def present_form(obj: Mapping[str, Any], server: Version) -> str:
    """Return a suffix for a message that shows the object as YAML in the server's newest version.

    The result is empty if the object cannot be converted.
    """
    newest = next(
        (version for version in VERSIONS if SERVED[version][0] <= server <= SERVED[version][1]),
        "v1",
    )
    try:
        if read_lenient(obj)[1]:
            return ""
        converted = convert(obj, newest)
    except ValueError:
        return ""
    lost = f"; {newest} has no {', '.join(converted.lost)}" if converted.lost else ""
    return f"{lost}; replace the object with\n{dump(converted.object)}"
