"""Describes a controller: its name, type and services, its input kind and its input classes."""

from __future__ import annotations

import re

from bluezclient import Address, DeviceDescription, classify

from ...claims.input_classes import input_classes
from ...claims.input_kind import ANNOUNCED_GAMEPADS, GAMEPAD, detected_kind, has_letters
from ...world import World, derived
from .controller import Controller, controllers
from .snapshots import snapshots_of

# The IDs are in drivers/hid/hid-ids.h. A device reveals them only once it is connected, so the
# names count too. A clone copies both.
_SWITCH_IDS = re.compile("v057Ep200[679]", re.IGNORECASE)
_SWITCH_NAMES = ("Pro Controller", "Joy-Con (L)", "Joy-Con (R)")


def description_of(controller: Controller) -> DeviceDescription:
    """Return the name, type and services of a controller, from bluetoothd or its stored bond."""
    if controller.device is not None:
        return DeviceDescription.from_device(controller.device)
    if controller.stored is not None:
        return DeviceDescription.from_bond(controller.stored.files.get("info", b""))
    return DeviceDescription()


@derived
def input_kind_of(world: World, address: Address, /) -> str:
    """Return the input kind of a controller, such as "gamepad"; empty if it is unknown."""
    # Only this controller is classified, because the kubelet waits for that in each prepare call.
    found = (controller for controller in controllers(world) if controller.address == address)
    return next((_input_kind(world, controller) for controller in found), "")


def is_gamepad(world: World, address: Address) -> bool:
    """Return whether a controller is a gamepad.

    Its input kind decides. Until its input nodes are known, what it announces decides.
    """
    if kind := input_kind_of(world, address):
        return kind == GAMEPAD
    return any(
        _announces_gamepad(description_of(controller))
        for controller in controllers(world)
        if controller.address == address
    )


def _announces_gamepad(device: DeviceDescription) -> bool:
    announced = classify.kind(device.class_of_device, device.appearance)
    return announced in ANNOUNCED_GAMEPADS or is_switch_controller(device.name, device.modalias)


def is_switch_controller(name: str | None, modalias: str | None = None) -> bool:
    """Return whether this name or these IDs belong to a Switch Pro Controller or a Joy-Con."""
    return name in _SWITCH_NAMES or bool(_SWITCH_IDS.search(modalias or ""))


def classes_of(world: World, controller: Controller) -> tuple[str, ...]:
    """Return the input classes of a controller, such as "joystick", from its input nodes."""
    return input_classes(snapshots_of(world, controller), input_kind_of(world, controller.address))


def types_letters(world: World, controller: Controller) -> bool:
    """Return whether a controller is known to have a letter key, even if it is asleep."""
    return any(map(has_letters, snapshots_of(world, controller)))


def _input_kind(world: World, controller: Controller) -> str:
    """Return the `spec.inputKind` of a controller if it is set, or else the detected kind."""
    peripheral = world.objects.peripherals.get(controller.address)
    stated = peripheral.spec.input_kind if peripheral else ""
    return stated or detected_kind(snapshots_of(world, controller), description_of(controller))
