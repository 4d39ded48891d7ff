"""Lists the controllers of this node, and tells whether and when each was last connected.

A `Controller` is any bonded Bluetooth device that the operator serves, such as a gamepad.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bluezclient import Address, Device

from ...kinds.bond_secret import StoredBond
from ...kinds.conditions import rfc3339
from ...kinds.reasons import Reason
from ...world import World, derived
from ..keys.ownership import owned_bonds
from ..radio_ownership import local_radios, owned_adapters


@dataclass(frozen=True, slots=True)
class Controller:
    """One bonded device of a radio that this operator serves, connected or not."""

    # The address of the radio with which the device is paired.
    adapter: Address
    # The address of the device.
    address: Address
    # The device as bluetoothd shows it; None while bluetoothd does not show it.
    device: Device | None
    # The bond in the device's Secret; None if no such Secret is known.
    stored: StoredBond | None

    @property
    def bonded(self) -> bool | None:
        """Whether bluetoothd has the device's keys; None while it does not show the device."""
        return None if self.device is None else self.device.bonded


@derived
def controllers(world: World) -> tuple[Controller, ...]:
    """Return the bonded devices that this operator serves, sorted by address.

    While bluetoothd is unavailable or a radio is unplugged, the bonds in the Secrets are used
    instead, so that no controller disappears from the list.
    """
    return tuple(_controllers(world))


def _controllers(world: World) -> Iterator[Controller]:
    served = owned_adapters(world)
    # bluetoothd has two objects for an LE device that was reset and paired again. Prefer the
    # connected object, and then the newer object, as `bluezclient.State.device` does.
    bonded = [device for device in reversed(list(world.bluez.devices.values())) if device.bonded]
    bonded.sort(key=lambda device: not device.connected)
    here = (item for item in owned_bonds(world).items() if item[1] is None or item[1] in served)
    for address, radio in sorted(here):
        devices = (device for device in bonded if device.address == address)
        device = next(
            (candidate for candidate in devices if radio in (None, candidate.adapter_address)), None
        )
        adapter = radio or (device.adapter_address if device else None)
        stored = world.objects.bonds.get(address)
        if adapter is None or adapter not in served:
            continue
        if device is not None or (stored is not None and stored.adapter == adapter):
            shown = device or world.bluez.device(address, adapter)
            yield Controller(adapter, address, shown, stored)


def is_connected(world: World, controller: Controller) -> bool:
    """Return whether the controller is connected to a radio that this operator serves."""
    device = controller.device
    return controller.adapter in local_radios(world) and device is not None and device.connected


def is_on_cable(world: World, controller: Controller) -> bool:
    """Return whether the controller's input reaches its pods through a USB cable.

    While the relay restarts, it does not say so. The last known state then counts, because the
    taint `disconnected` would evict a pod that only pauses for a moment.
    """
    listed = {state.address for state in world.relay.peripherals} if world.relay else set()
    if controller.address.colons in listed:
        return world.relay_state(controller.address).on_cable
    return _was_on_cable(world, controller)


def _was_on_cable(world: World, controller: Controller) -> bool:
    peripheral = world.objects.peripherals.get(controller.address)
    conditions = peripheral.status.conditions if peripheral else ()
    return any(known.reason == Reason.CONNECTED_BY_CABLE for known in conditions)


def is_reachable(world: World, controller: Controller) -> bool:
    """Return whether the controller is connected, either by radio or by a cable that it may use."""
    return is_connected(world, controller) or is_on_cable(world, controller)


def last_connected_at(world: World, controller: Controller) -> str:
    """Return when a disconnected controller was last connected, as an RFC 3339 time.

    The result is empty if the controller is connected, or if the time is not known. The transition
    time of the condition Connected cannot be used for this, because it changes when bluetoothd
    restarts.
    """
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or is_reachable(world, controller):
        return ""
    if not peripheral.status.connected:
        return peripheral.status.last_connected_at
    link = world.bluez.links.get((controller.adapter, controller.address))
    if link is None or _was_on_cable(world, controller):
        return rfc3339(world.now)
    return rfc3339(link.ended or world.now)
