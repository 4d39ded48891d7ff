"""The desired state of the relay: the mirrors of every bonded controller, and their events."""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address
from uinputrelay import DesiredNode, DesiredPeripheral, DesiredState
from uinputrelay.model import MAX_NODES, MAX_PERIPHERALS

from ...claims import demand
from ...world import World, derived
from ..controllers.controller import Controller, controllers
from ..controllers.descriptions import description_of, input_kind_of
from ..controllers.snapshots import snapshots_of
from ..controllers.switching_off import idle_timeout
from ..controllers.wake_press import gets_wake_press, is_awake


def desired_state(world: World) -> DesiredState:
    """The whole desired state; it includes controllers that are asleep or not claimed."""
    relayed = (each for each in controllers(world) if each.address in relayed_devices(world))
    peripherals = tuple(_peripheral(world, controller) for controller in relayed)
    return DesiredState(
        peripherals,
        demand.reserved_numbers(world.prepared),
        reserved_joysticks=demand.reserved_numbers(world.prepared, joysticks=True),
    )


@derived
def relayed_devices(world: World) -> frozenset[Address]:
    """The controllers that the relay has room for. One that has mirrors keeps them."""
    known = {state.address for state in (world.relay.peripherals if world.relay else ())}
    addresses = (controller.address for controller in controllers(world))
    return frozenset(sorted(addresses, key=lambda each: each.colons not in known)[:MAX_PERIPHERALS])


def _peripheral(world: World, controller: Controller) -> DesiredPeripheral:
    peripheral = world.objects.peripherals.get(controller.address)
    parameters = [claimed.parameters for claimed in world.claims_on(controller.address)]
    kind = input_kind_of(world, controller.address)
    nodes = (
        DesiredNode(snapshot, demand.event_types(snapshot, parameters, kind))
        for snapshot in snapshots_of(world, controller)
    )
    return DesiredPeripheral(
        address=controller.address.colons,
        adapter=controller.adapter.colons,
        nodes=(*nodes, *_replaced(world, controller))[:MAX_NODES],
        axes=demand.axes(parameters),
        awake=is_awake(world, controller),
        exclusive=peripheral is None or not peripheral.spec.shared_with_node,
        last_disconnection=_last_disconnection(world, controller),
        rumble=demand.rumble(parameters) or controller.address in world.awaiting_rumble,
        lights=demand.lights(parameters),
        wake_press=gets_wake_press(description_of(controller), parameters),
        idle_timeout=idle_timeout(world, controller),
    )


def _last_disconnection(world: World, controller: Controller) -> str:
    """Of a device whose input nodes bluetoothd keeps (BlueZ, src/shared/uhid.h); else empty."""
    device = controller.device
    link = world.bluez.links.get((controller.adapter, controller.address))
    if device is None or link is None or device.icon != "input-keyboard":
        return ""
    # Without an end, it may have disconnected while no operator ran.
    return str(link.ended or ("" if link.connected else link.since))


def _replaced(world: World, controller: Controller) -> Iterator[DesiredNode]:
    """Stored input nodes that the controller no longer has, until they are removed from the Secret.

    The relay knows which these are as long as they are listed. If the operator is killed before it
    has written the Secret, it thus learns it again.
    """
    stored = controller.stored.snapshots if controller.stored else ()
    fingerprints = {snapshot.fingerprint for snapshot in stored}
    for node in world.relay_state(controller.address).nodes:
        if node.replaced and node.snapshot.fingerprint in fingerprints:
            yield DesiredNode(node.snapshot)
