"""Builds the request of a ResourceClaim for an audio device.

A speaker is not an input device. A sound server plays to it through bluetoothd, so the claim
requests the media bus of the speaker's radio: the DRA device that gives a pod this access.
"""

from __future__ import annotations

from ..kinds.metadata import Object
from ..kinds.peripherals import Peripheral
from ..names import GROUP

DEVICE_CLASS = "bluetooth-media"
_ATTRIBUTES = f'device.attributes["{GROUP}"]'
CLASS_SELECTOR = (
    f'device.driver == "{GROUP}" && has({_ATTRIBUTES}.kind) && {_ATTRIBUTES}.kind == "mediaBus"'
)
ADVICE = (
    "This is an audio device. The claim gives its radio to a sound server such as PipeWire; "
    "deploy/samples/speaker has the pod."
)


def request(peripheral: Peripheral) -> Object:
    """Return the `exactly` part of a ResourceClaim's request that lets a pod play to a speaker.

    It selects the media bus of the speaker's radio, which gives a sound server access to
    bluetoothd.
    """
    expression = f'{_ATTRIBUTES}.address == "{peripheral.radio}"'
    return {"deviceClassName": DEVICE_CLASS, "selectors": [{"cel": {"expression": expression}}]}
