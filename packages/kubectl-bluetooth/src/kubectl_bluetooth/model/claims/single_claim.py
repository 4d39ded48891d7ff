"""Builds a ResourceClaim or its template for one paired device, and the default DeviceClasses."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Mapping

from ..objects import GROUP, NO_NAME, Object, Peripheral
from . import speakers
from .hidraw_parameters import fitted
from .selection import DEVICE_CLASS as DEVICE_CLASS

API_VERSION = "resource.k8s.io/v1"
TOLERATES_SLEEP = {"key": f"{GROUP}/disconnected", "operator": "Exists", "effect": "NoExecute"}
NO_INPUT = (
    "It is not an input device, so no pod can claim it. Programs of the node can use it with the"
    " component host-bus: docs/start/host-bus.md."
)
REQUEST = "controller"


def claim(
    peripheral: Peripheral,
    name: str = "",
    template: bool = False,
    namespace: str = "",
    more: Mapping[str, object] | None = None,
    is_speaker: bool = False,
) -> Object:
    """Return the manifest of a ResourceClaim or a ResourceClaimTemplate for one paired device.

    With this claim, a pod keeps the device while it is off, and receives all its input classes,
    such as joystick and touchpad. With `is_speaker`, the claim instead requests the media bus of
    the device's radio, which lets a sound server use bluetoothd, and has no parameters.

    `more` contains further parameters of the claim. Empty parameters are left out. That includes
    the input classes until the device has connected once. If `more` asks for the hidraw device,
    the other parameters are changed to fit it.
    """
    given = {"inputs": list(peripheral.inputs), **(more or {})}
    parameters = fitted({key: value for key, value in given.items() if value or value is False})
    config = {"requests": [REQUEST], "opaque": {"driver": GROUP, "parameters": parameters}}
    exactly = speakers.request(peripheral) if is_speaker else _exactly(peripheral)
    devices: Object = {"requests": [{"name": REQUEST, "exactly": exactly}]}
    if parameters and not is_speaker:
        devices["config"] = [config]
    return with_devices(devices, name or request_name(peripheral), template, namespace)


def with_devices(devices: Object, name: str, template: bool, namespace: str) -> Object:
    """Return a ResourceClaim, or a ResourceClaimTemplate, whose spec contains these `devices`."""
    spec: Object = {"devices": devices}
    metadata = {"name": name}
    return {
        "apiVersion": API_VERSION,
        "kind": "ResourceClaimTemplate" if template else "ResourceClaim",
        "metadata": {**metadata, "namespace": namespace} if namespace else metadata,
        "spec": {"spec": spec} if template else spec,
    }


def _exactly(peripheral: Peripheral) -> Object:
    """Return the `exactly` part of a ResourceClaim's request that selects a device by its address.

    The request tolerates the taint of a disconnected device, so the pod keeps running while the
    device is off.
    """
    address = f'device.attributes["{GROUP}"].address == "{peripheral.address}"'
    return {
        "deviceClassName": DEVICE_CLASS,
        "selectors": [{"cel": {"expression": address}}],
        "tolerations": [TOLERATES_SLEEP],
    }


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
