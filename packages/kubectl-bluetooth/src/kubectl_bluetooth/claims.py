"""`kubectl bluetooth claim`: a ResourceClaim or a ResourceClaimTemplate for one paired device."""

from __future__ import annotations

import re
from collections.abc import Mapping

from .kubectl import Kubectl, KubectlError, Object
from .objects import GROUP, Peripheral
from .output import to_yaml, write
from .peripherals import find
from .problem import OK
from .terminal import Terminal

API_VERSION = "resource.k8s.io/v1"
CLASSES = "deviceclasses.resource.k8s.io"
DEVICE_CLASS = "bluetooth-input"
_REQUEST = "controller"


def claim(
    peripheral: Peripheral,
    name: str = "",
    template: bool = False,
    namespace: str = "",
    more: Mapping[str, object] | None = None,
) -> Object:
    """Return the claim. The pod keeps the device while it is off, and receives all its classes.

    `more` has further parameters. Empty ones are left out, as the classes are until the device has
    connected once.
    """
    given = {"inputs": list(peripheral.inputs), **(more or {})}
    parameters = {key: value for key, value in given.items() if value}
    config = {"requests": [_REQUEST], "opaque": {"driver": GROUP, "parameters": parameters}}
    devices: Object = {"requests": [{"name": _REQUEST, "exactly": _exactly(peripheral)}]}
    if parameters:
        devices["config"] = [config]
    spec: Object = {"devices": devices}
    metadata = {"name": name or _name(peripheral)}
    return {
        "apiVersion": API_VERSION,
        "kind": "ResourceClaimTemplate" if template else "ResourceClaim",
        "metadata": {**metadata, "namespace": namespace} if namespace else metadata,
        "spec": {"spec": spec} if template else spec,
    }


def _exactly(peripheral: Peripheral) -> Object:
    address = f'device.attributes["{GROUP}"].address == "{peripheral.address}"'
    tolerated = {"key": f"{GROUP}/disconnected", "operator": "Exists", "effect": "NoExecute"}
    return {
        "deviceClassName": DEVICE_CLASS,
        "selectors": [{"cel": {"expression": address}}],
        "tolerations": [tolerated],
    }


def _name(peripheral: Peripheral) -> str:
    """Return the name of the device as the name of an object (RFC 1123 label)."""
    return re.sub(r"[^a-z0-9]+", "-", peripheral.label.lower())[:50].strip("-") or peripheral.name


def device_class() -> Object:
    """Return the DeviceClass for all paired input devices, as in deploy/samples/bluetooth-input."""
    expression = f'device.driver == "{GROUP}" && has(device.attributes["{GROUP}"].input)'
    return {
        "apiVersion": API_VERSION,
        "kind": "DeviceClass",
        "metadata": {"name": DEVICE_CLASS},
        "spec": {"selectors": [{"cel": {"expression": expression}}]},
    }


def to_text(manifest: Object) -> str:
    """Return the claim as YAML, after comments that say how a pod uses it."""
    field = "resourceClaimTemplateName" if "Template" in manifest["kind"] else "resourceClaimName"
    name = manifest["metadata"]["name"]
    return (
        f"# In the spec of a pod: resourceClaims: [{{name: {_REQUEST}, {field}: {name}}}]\n"
        f"# In its container: resources: {{claims: [{{name: {_REQUEST}}}]}}\n{to_yaml(manifest)}"
    )


def print_claim(
    kubectl: Kubectl,
    terminal: Terminal,
    device: str,
    name: str,
    template: bool,
    output: str,
    more: Mapping[str, object] | None = None,
) -> int:
    """Print a claim for a paired device. Returns the exit status."""
    terminal.wait()
    manifest = claim(find(kubectl, device), name, template, kubectl.namespace, more)
    if output and output != "yaml":
        terminal.ready()
        write(manifest, output)
        return OK
    print_yaml(kubectl, terminal, manifest)
    return OK


def print_yaml(kubectl: Kubectl, terminal: Terminal, manifest: Object) -> None:
    """Print a claim, and before it the DeviceClass that it needs if the cluster has none."""
    missing = _is_missing(kubectl)
    terminal.ready()
    if missing:
        print(f"{to_yaml(device_class())}\n---")
    print(to_text(manifest))


def _is_missing(kubectl: Kubectl) -> bool:
    """Whether the cluster has no such DeviceClass. Some users may not read it."""
    try:
        kubectl.get(CLASSES, DEVICE_CLASS)
    except KubectlError as error:
        return error.reason == "NotFound"
    return False
