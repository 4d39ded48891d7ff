"""Lists the devices of the node's ResourceSlice: each controller, and a media bus for each radio.

A media bus is the device that gives a pod access to bluetoothd, so that it can play sound.

A controller is listed because it is bonded, and its taints say whether it is usable. Only its
attributes `address` and `connected` are always present. Any other attribute is absent until its
value is known. A selector that reads an absent attribute fails visibly, whereas a selector that
reads an empty value would silently select the wrong device.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import inputid
from bluezclient import Address, DeviceDescription, classify
from draplugin import AttributeValue, Device, Taint, cut_string
from uinputrelay import Snapshot, can_rumble, has_common_layout, has_hidraw, shown_by

from ... import names
from ...kinds.alias import as_typed
from ...kinds.metadata import parse_address
from ...world import World
from ..controllers.controller import Controller, controllers, is_reachable
from ..controllers.descriptions import classes_of, description_of, input_kind_of
from ..controllers.snapshots import snapshots_of
from ..controllers.trust import is_untrusted
from ..controllers.unpairing import is_being_unpaired
from ..radio_ownership import local_radios, owned_adapters
from .readers import is_keyboard_of_node, reserved_for
from .slice_order import preferred
from .taints import taints_of

# The names of the service bits 16 to 23 in the class of device. They are published as attributes.
_SERVICES = (
    "positioning",
    "networking",
    "rendering",
    "capturing",
    "objectTransfer",
    "audio",
    "telephony",
    "information",
)
_INPUT_ATTRIBUTES = frozenset({"input", "inputKind", *inputid.CLASSES})


def devices(world: World) -> tuple[Device, ...]:
    """Return the devices for this node's ResourceSlice: the controllers, then the media buses.

    The controllers are in the order of `preferred`. A claimed device stays listed until its claim
    is released, even if its radio has moved to another node. This is because only the taints of a
    listed device can evict the pod, including a pod whose claim was never prepared.
    """
    # A radio whose Adapter was deleted keeps its controllers, which are still paired.
    known = owned_adapters(world) & {*world.objects.adapters, *local_radios(world)}
    if local_radios(world):
        # Some radios have a new address after each boot. So while the node has a radio, the media
        # bus of an absent radio without bonds is not listed.
        known &= {*local_radios(world), *(controller.adapter for controller in controllers(world))}
    suffix = names.MEDIA_SUFFIX
    awaited_buses = _addresses(
        name.removesuffix(suffix) for name in world.refused_devices if name.endswith(suffix)
    )
    radios = sorted(known | world.claimed_buses | awaited_buses)
    buses = [_media_bus(world, adapter) for adapter in radios]
    listed = {controller.address for controller in controllers(world)}
    claimed = {claimed.address for claimed in world.prepared} | _addresses(world.refused_devices)
    moved_away = sorted(claimed - listed)
    return (
        *(device_of(world, controller) for controller in preferred(world)),
        *(_moved_away(address) for address in moved_away),
        *buses,
    )


def _addresses(texts: Iterable[str]) -> set[Address]:
    """Return the Bluetooth addresses among these device names, ignoring all other names."""
    return {address for text in texts if (address := parse_address(text)) is not None}


def _moved_away(address: Address) -> Device:
    """Return the slice entry for a claimed controller that this node no longer serves.

    This happens if its radio has moved to another node while a pod here used it. The controller is
    listed until the claim is released, because its taints evict the pod.
    """
    return Device(
        name=address.dashes,
        attributes={"address": address.colons, "connected": False, "unavailable": "gone"},
        taints=(
            Taint(names.TAINT_DISCONNECTED, "NoExecute"),
            Taint(names.TAINT_NO_INPUT_NODE, "NoSchedule"),
            Taint(names.TAINT_NODE_MOVED, "NoExecute"),
        ),
    )


def device_of(world: World, controller: Controller) -> Device:
    """Return the slice entry for a controller, with its attributes and taints."""
    peripheral = world.objects.peripherals.get(controller.address)
    alias = as_typed(peripheral.spec.alias) if peripheral else ""
    unavailable = _why_unavailable(world, controller)
    limits = {"unavailable": unavailable, "reservedFor": reserved_for(world, controller.address)}
    attributes: dict[str, AttributeValue] = {
        "address": controller.address.colons,
        "connected": is_reachable(world, controller),
        # These come early, because only the first 32 attributes of a device are published.
        **{name: value for name, value in limits.items() if value},
        **_description_attributes(description_of(controller), alias),
        **dict.fromkeys(classes_of(world, controller), True),
        **_feature_attributes(snapshots_of(world, controller)),
    }
    if input_kind := input_kind_of(world, controller.address):
        attributes["inputKind"] = input_kind
    # An unavailable controller has a taint, but only a stored taint proves that it has an effect.
    if unavailable and not (world.taints_supported and world.published_taints):
        attributes = _without_input(attributes)
    return Device(
        name=controller.address.dashes,
        attributes=attributes,
        taints=tuple(taints_of(world, controller)),
    )


def _without_input(attributes: dict[str, AttributeValue]) -> dict[str, AttributeValue]:
    """Return the attributes of a controller without those by which DeviceClasses select input.

    Without taints, nothing else keeps the scheduler from giving the controller to a claim that does
    not know the attribute `unavailable`. `inputKind` gets a value that no claim asks for, so that a
    selector that reads it without `has()` does not fail with an error.
    """
    others = {name: value for name, value in attributes.items() if name not in _INPUT_ATTRIBUTES}
    return attributes if others == attributes else {**others, "inputKind": "unavailable"}


def _why_unavailable(world: World, controller: Controller) -> str:
    """Return why no new claim should get a controller, such as "blocked", or "" if one may."""
    if is_being_unpaired(world, controller.address):
        return "unpairing"
    if is_untrusted(world, controller.address):
        return "blocked"
    return "sharedWithNode" if is_keyboard_of_node(world, controller.address) else ""


def _feature_attributes(snapshots: Sequence[Snapshot]) -> dict[str, AttributeValue]:
    known = {
        "rumble": any(map(can_rumble, snapshots)),
        "lights": any(map(shown_by, snapshots)),
        "hidraw": any(map(has_hidraw, snapshots)),
        "commonLayout": any(map(has_common_layout, snapshots)),
    }
    return {name: True for name, is_offered in known.items() if is_offered}


def _description_attributes(
    description: DeviceDescription, alias: str
) -> dict[str, AttributeValue]:
    known = {
        "name": cut_string(alias or description.name or ""),
        "classOfDevice": description.class_of_device,
        "appearance": description.appearance,
        "modalias": cut_string(description.modalias or ""),
        "icon": cut_string(description.icon or ""),
        "addressType": description.address_type,
    }
    attributes: dict[str, AttributeValue] = {
        name: value for name, value in known.items() if value not in (None, "")
    }
    if description.class_of_device is not None:
        attributes.update(_unpacked_class(description.class_of_device))
    attributes.update(dict.fromkeys(sorted(classify.profile_flags(description.uuids)), True))
    return attributes


def _unpacked_class(class_of_device: int) -> dict[str, AttributeValue]:
    """Return the attributes for the major class, minor class and services of a class of device."""
    unpacked = classify.class_of_device(class_of_device)
    words = {"majorClass": unpacked.major, "minorClass": unpacked.minor}
    services = [word for word in _SERVICES if word in unpacked.services]
    return {
        **{name: word for name, word in words.items() if word},
        **{f"service{word[0].upper()}{word[1:]}": True for word in services},
    }


def _media_bus(world: World, adapter: Address) -> Device:
    """Return the ResourceSlice device that a pod claims in order to play sound through a radio.

    The device has a NoSchedule taint while the radio is absent.
    """
    present = adapter in local_radios(world)
    return Device(
        name=f"{adapter.dashes}{names.MEDIA_SUFFIX}",
        attributes={"address": adapter.colons, "kind": "mediaBus", names.SUPPORTS_SOUND: True},
        taints=() if present else (Taint(names.TAINT_DISCONNECTED, "NoSchedule"),),
    )
