"""Builds the `devices` field of the claims that `claim` and `pair` print."""

from __future__ import annotations

from dataclasses import replace

from ..kinds.metadata import Object
from ..kinds.peripherals import Peripheral
from . import speakers
from .hidraw_parameters import fitted
from .selection import DEVICE_CLASS, Selection
from .single_claim import REQUEST
from .template import devices_for


def for_device(device: Peripheral, selection: Selection, *, is_speaker: bool = False) -> Object:
    """Return the request for one device by its address, with the parameters that `use` gives it.

    Only the settings of `selection` count. With `is_speaker`, the request is for the media bus of
    the device's radio, which lets a sound server use bluetoothd, and has no parameters.
    """
    if is_speaker:
        exactly = speakers.request(device)
        if selection.device_class != DEVICE_CLASS:
            exactly["deviceClassName"] = selection.device_class
        return {"requests": [{"name": REQUEST, "exactly": exactly}]}
    devices = devices_for(replace(selection, named=(device.address,)), [device])
    (request,) = devices["requests"]
    (block,) = devices["config"]
    # Pods and the folder in /dev/input/by-request use this name, so an alias must not change it.
    return {"requests": [request | {"name": REQUEST}], "config": [block | {"requests": [REQUEST]}]}


def with_parameters(devices: Object, given: Object) -> Object:
    """Return `devices` with further parameters, which replace the parameters of the same name.

    A colour in `lights` leaves the player number as it is.
    """
    if "config" not in devices:
        return devices
    config = []
    for block in devices["config"]:
        present = block["opaque"]["parameters"]
        parameters = present | given
        if "lights" in given:
            parameters["lights"] = present.get("lights", {}) | given["lights"]
        config.append(block | {"opaque": block["opaque"] | {"parameters": fitted(parameters)}})
    return devices | {"config": config}
