"""Prints a claim, together with a default DeviceClass that the cluster lacks."""

from __future__ import annotations

from ..model.claims import speakers
from ..model.claims.single_claim import DEVICE_CLASS, REQUEST, device_class, first_request
from ..terminal import Terminal
from ..terminal.output import to_yaml
from .kubectl import Kubectl, KubectlError, Object
from .read_cluster import CLASSES


def to_text(manifest: Object) -> str:
    """Return the claim as YAML, after comments that say how a pod uses it."""
    field = "resourceClaimTemplateName" if "Template" in manifest["kind"] else "resourceClaimName"
    name = manifest["metadata"]["name"]
    return (
        f"# In the spec of a pod: resourceClaims: [{{name: {REQUEST}, {field}: {name}}}]\n"
        f"# In its container: resources: {{claims: [{{name: {REQUEST}}}]}}\n{to_yaml(manifest)}"
    )


def print_yaml(kubectl: Kubectl, terminal: Terminal, manifest: Object) -> None:
    """Print a claim as YAML, preceded by a default DeviceClass that the cluster lacks."""
    request = first_request(manifest)
    name = (request.get("exactly") or request["firstAvailable"][0])["deviceClassName"]
    missing = is_missing(kubectl, name)
    terminal.ready()
    if missing and name in (DEVICE_CLASS, speakers.DEVICE_CLASS):
        print(f"{to_yaml(device_class(name))}\n---")
    elif missing:
        terminal.say(f"There is no DeviceClass {name} yet. A pod with this claim waits for it.")
    print(to_text(manifest))


def is_missing(kubectl: Kubectl, name: str) -> bool:
    """Return whether the API server reports that the DeviceClass with this name does not exist.

    The result is False after any other error, because some users may not read DeviceClasses.
    """
    try:
        kubectl.get(CLASSES, name)
    except KubectlError as error:
        return error.reason == "NotFound"
    return False
