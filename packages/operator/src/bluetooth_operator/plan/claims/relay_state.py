"""Derives the configuration of the relay, the daemon that forwards input events to pods.

The configuration says which virtual input devices (mirrors) each controller has, which events they
forward, and the settings for rumble, lights and the idle timeout. It also says whether the node's
own console gets a device's keys, which it does only with `spec.sharedWithNode`.
"""

from __future__ import annotations

from collections.abc import Iterator

from uinputrelay import (
    MAX_NODES,
    MAX_PERIPHERALS,
    MAX_RESERVED,
    DesiredNode,
    DesiredPeripheral,
    DesiredState,
)

from ...claims import combined_parameters
from ...claims.delivery import joysticks
from ...claims.inputs_filter import event_types
from ...claims.parameters import HIDRAW
from ...world import World
from ..controllers.cable import may_use_cable
from ..controllers.controller import Controller, controllers
from ..controllers.descriptions import description_of, input_kind_of
from ..controllers.snapshots import snapshots_of
from ..controllers.trust import restrictions_of
from ..controllers.wake_press import gets_wake_press, is_awake
from .device_limit import relayed_devices
from .loans import loan_of
from .player_groups import disconnected_by, player_groups
from .player_requests import wanted_seat
from .readers import may_forward
from .switching_off import idle_timeout
from .vacant_mirrors import vacant_peripherals


def desired_state(world: World) -> DesiredState:
    """Return the configuration for the relay, the daemon that forwards input events to pods.

    It lists the input nodes and settings of each controller, even if that is asleep or not claimed,
    up to the relay's limit. It also lists the device numbers that prepared claims use.
    """
    relayed = (
        candidate for candidate in controllers(world) if candidate.address in relayed_devices(world)
    )
    peripherals = tuple(_peripheral(world, controller) for controller in relayed)
    records = (*world.prepared, *world.vacant)
    reserved = (
        *combined_parameters.reserved_numbers(records),
        *sorted(number for begun in world.preparing for number in begun.numbers),
    )
    return DesiredState(
        (*peripherals, *vacant_peripherals(world))[:MAX_PERIPHERALS],
        reserved[:MAX_RESERVED],
        reserved_joysticks=combined_parameters.reserved_numbers(records, joysticks=True),
        player_groups=tuple(
            tuple(address.colons for address in group) for group in player_groups(world)
        ),
    )


def _peripheral(world: World, controller: Controller) -> DesiredPeripheral:
    """Return one controller's entry in the configuration of the relay, which forwards its events.

    The entry lists the controller's input nodes and the event types to forward, and its settings
    such as axis filters, rumble, lights and the idle timeout.
    """
    is_forwarded = may_forward(world, controller.address)
    claims = world.claims_on(controller.address) if is_forwarded else ()
    loan = loan_of(world, controller.address)
    parameters = [loan.parameters] if loan else [claimed.parameters for claimed in claims]
    kind = input_kind_of(world, controller.address)
    nodes = (
        DesiredNode(
            snapshot, event_types(snapshot, () if loan and index != loan.node else parameters, kind)
        )
        for index, snapshot in enumerate(snapshots_of(world, controller))
    )
    # The relay does not replace the mirrors of a prepared claim. From then on, this setting only
    # decides whether their force feedback reaches the motors.
    rumble = any(controller.address in begun.rumble for begun in world.preparing)
    if parameters:
        rumble = combined_parameters.rumble(parameters)
    return DesiredPeripheral(
        address=controller.address.colons,
        adapter=controller.adapter.colons,
        nodes=(*nodes, *_replaced(world, controller))[:MAX_NODES],
        axes=combined_parameters.axes(
            parameters, joysticks(world.mirrors(controller.address), kind)
        ),
        awake=is_awake(world, controller),
        exclusive=not restrictions_of(world, controller.address).is_shared,
        last_disconnection=_last_disconnection(world, controller),
        rumble=rumble and is_forwarded,
        lights=combined_parameters.lights(parameters),
        wake_press=gets_wake_press(description_of(controller), parameters),
        idle_timeout=idle_timeout(world, controller),
        hidraw=any(HIDRAW in asked.discovery for asked in parameters)
        or (is_forwarded and any(controller.address in begun.hidraw for begun in world.preparing)),
        wanted_seat=wanted_seat(world, controller),
        cable=may_use_cable(world, controller),
        disconnected_by=disconnected_by(world, controller),
        guest=loan is not None,
    )


def _last_disconnection(world: World, controller: Controller) -> str:
    """Return a text that changes whenever a keyboard disconnects, or "" for any other device.

    bluetoothd keeps the input nodes of a keyboard after a disconnection (BlueZ, src/shared/uhid.h).
    A change of this text tells the relay to release the keys that were pressed.
    """
    device = controller.device
    link = world.bluez.links.get((controller.adapter, controller.address))
    if device is None or link is None or device.icon != "input-keyboard":
        return ""
    # If no disconnection was seen, the device may have disconnected while no operator ran.
    return str(link.ended or ("" if link.connected else link.since))


def _replaced(world: World, controller: Controller) -> Iterator[DesiredNode]:
    """Yield the input nodes that a controller no longer has, but that its Secret still lists.

    The relay reports such a node as replaced only as long as the desired state lists it. If the
    operator is killed before it has updated the Secret, it can thus learn again from the relay
    which nodes were replaced.
    """
    stored = controller.stored.snapshots if controller.stored else ()
    fingerprints = {snapshot.fingerprint for snapshot in stored}
    for node in world.relay_state(controller.address).nodes:
        if node.replaced and node.snapshot.fingerprint in fingerprints:
            yield DesiredNode(node.snapshot)
