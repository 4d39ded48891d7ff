"""Recognises audio devices, and builds the request of a ResourceClaim for them.

A speaker is not an input device. A sound server plays to it through bluetoothd, so the claim
requests the media bus of the speaker's radio: the DRA device that gives a pod this access.
"""

from __future__ import annotations

from ..kubectl import Kubectl, KubectlError, Object
from ..shared.objects import GROUP, Peripheral

DEVICE_CLASS = "bluetooth-media"
_ATTRIBUTES = f'device.attributes["{GROUP}"]'
CLASS_SELECTOR = (
    f'device.driver == "{GROUP}" && has({_ATTRIBUTES}.kind) && {_ATTRIBUTES}.kind == "mediaBus"'
)
ADVICE = (
    "This is an audio device. The claim gives its radio to a sound server such as PipeWire; "
    "deploy/samples/speaker has the pod."
)


def is_speaker(kubectl: Kubectl, peripheral: Peripheral) -> bool:
    """Return whether a paired device plays audio and is not an input device.

    The answer comes from the ResourceSlices. It is False if the user may not list them.
    """
    if "joystick" in peripheral.inputs or "keyboard" in peripheral.inputs:
        return False
    try:
        slices = kubectl.items(
            "resourceslices.resource.k8s.io", f"--field-selector=spec.driver={GROUP}"
        )
    except KubectlError:
        return False
    devices = (device for item in slices for device in item["spec"].get("devices") or ())
    attributes: Object = next(
        (device.get("attributes", {}) for device in devices if device["name"] == peripheral.name),
        {},
    )
    return "input" not in attributes and bool(
        attributes.keys() & {"audioSink", "handsfree", "headset"}
    )


def request(peripheral: Peripheral) -> Object:
    """Return the `exactly` part of a ResourceClaim's request that lets a pod play to a speaker.

    It selects the media bus of the speaker's radio, which gives a sound server access to
    bluetoothd.
    """
    expression = f'{_ATTRIBUTES}.address == "{peripheral.radio}"'
    return {"deviceClassName": DEVICE_CLASS, "selectors": [{"cel": {"expression": expression}}]}
