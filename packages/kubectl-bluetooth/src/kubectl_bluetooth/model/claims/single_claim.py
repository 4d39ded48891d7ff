"""The parts that all claims share: their manifest, their names and the default DeviceClasses."""

from __future__ import annotations

import re
import unicodedata
from copy import deepcopy

from ..kinds.metadata import Object
from ..kinds.peripherals import NO_NAME, Peripheral
from ..names import GROUP
from . import speakers
from .selection import DEVICE_CLASS as DEVICE_CLASS

API_VERSION = "resource.k8s.io/v1"
TOLERATES_SLEEP = {"key": f"{GROUP}/disconnected", "operator": "Exists", "effect": "NoExecute"}
NO_INPUT = (
    "It is not an input device, so no pod can claim it. Programs of the node can use it with the"
    " component host-bus: docs/start/host-bus.md."
)
REQUEST = "controller"


def with_devices(devices: Object, name: str, template: bool, namespace: str) -> Object:
    """Return a ResourceClaim, or a ResourceClaimTemplate, whose spec contains these `devices`."""
    spec: Object = {"devices": with_defaults(devices)}
    metadata = {"name": name}
    return {
        "apiVersion": API_VERSION,
        "kind": "ResourceClaimTemplate" if template else "ResourceClaim",
        "metadata": {**metadata, "namespace": namespace} if namespace else metadata,
        "spec": {"spec": spec} if template else spec,
    }


def with_defaults(devices: Object) -> Object:
    """Return a copy of `devices` whose requests state the values that the API server would add.

    `kubectl apply` and Argo CD compare the list of requests as a whole. Without these values, a
    manifest always differs from its stored object.
    """
    devices = deepcopy(devices)
    for request in devices["requests"]:
        for option in request.get("firstAvailable") or [request["exactly"]]:
            option.setdefault("allocationMode", "ExactCount")
            option.setdefault("count", 1)
    return devices


def request_name(peripheral: Peripheral) -> str:
    """Return the default name for a device's claim, which is a valid RFC 1123 label.

    The name is derived from the device's alias or reported name. All devices of one model report
    the same name, so the last six digits of the address are appended, unless the user has set an
    alias that converts without loss. A device without a name gets the name of its Peripheral.
    """
    if not peripheral.alias and peripheral.label == NO_NAME:
        return peripheral.name
    letters = unicodedata.normalize("NFKD", peripheral.label.casefold())
    plain = "".join(letter for letter in letters if not unicodedata.combining(letter))
    name = re.sub(r"[^a-z0-9]+", "-", plain)[:50].strip("-")
    if peripheral.alias and plain.isascii() and len(plain) <= 50 and re.search("[a-z]", name):
        return name
    if name == peripheral.name:
        return name
    end = peripheral.name.replace("-", "")[-6:]
    return f"{name if re.search('[a-z]', name) else 'controller'}-{end}"


def device_class(name: str = DEVICE_CLASS) -> Object:
    """Return the manifest of a DeviceClass for all Bluetooth input devices, as in deploy/samples.

    If `name` is `speakers.DEVICE_CLASS`, the class instead selects the media buses, through which a
    sound server plays on a radio.
    """
    expression = f'device.driver == "{GROUP}" && has(device.attributes["{GROUP}"].input)'
    if name == speakers.DEVICE_CLASS:
        expression = speakers.CLASS_SELECTOR
    return {
        "apiVersion": API_VERSION,
        "kind": "DeviceClass",
        "metadata": {"name": name},
        "spec": {"selectors": [{"cel": {"expression": expression}}]},
    }


def first_request(manifest: Object) -> Object:
    """Return the first request of a ResourceClaim or a ResourceClaimTemplate."""
    request: Object = manifest["spec"].get("spec", manifest["spec"])["devices"]["requests"][0]
    return request
