"""The type `Controller`, the list of controllers that this operator serves, and their links."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bluezclient import Address, Device

from ...kinds.bond_secret import StoredBond
from ...kinds.conditions import rfc3339
from ...world import World, derived
from ..keys.ownership import owned_bonds


@dataclass(frozen=True, slots=True)
class Controller:
    """One bonded device of a radio that this operator serves, connected or not."""

    adapter: Address
    address: Address
    device: Device | None
    stored: StoredBond | None

    @property
    def bonded(self) -> bool | None:
        """Whether bluetoothd has its keys; None while bluetoothd does not show the device."""
        return None if self.device is None else self.device.bonded


@derived
def controllers(world: World) -> tuple[Controller, ...]:
    """The bonded devices that this operator serves, by address.

    While bluetoothd is unavailable or the radio is unplugged, the stored bonds are used instead, so
    that no controller disappears.
    """
    return tuple(_controllers(world))


def _controllers(world: World) -> Iterator[Controller]:
    served = world.owned_adapters()
    # A device that was reset has two objects; see `bluezclient.State.device`.
    bonded = [device for device in reversed(list(world.bluez.devices.values())) if device.bonded]
    bonded.sort(key=lambda device: not device.connected)
    here = (item for item in owned_bonds(world).items() if item[1] is None or item[1] in served)
    for address, radio in sorted(here):
        devices = (device for device in bonded if device.address == address)
        device = next((dev for dev in devices if radio in (None, dev.adapter_address)), None)
        adapter = radio or (device.adapter_address if device else None)
        stored = world.objects.bonds.get(address)
        if adapter is None or adapter not in served:
            continue
        if device is not None or (stored is not None and stored.adapter == adapter):
            shown = device or world.bluez.device(address, adapter)
            yield Controller(adapter, address, shown, stored)


def is_connected(world: World, controller: Controller) -> bool:
    """Whether the controller's link is up."""
    device = controller.device
    return controller.adapter in world.radios() and device is not None and device.connected


def last_connected_at(world: World, controller: Controller) -> str:
    """When a disconnected controller was last connected; empty if that is not known.

    The time of the condition Connected would not do: it changes when bluetoothd restarts.
    """
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or is_connected(world, controller):
        return ""
    if not peripheral.status.connected:
        return peripheral.status.last_connected_at
    link = world.bluez.links.get((controller.adapter, controller.address))
    return rfc3339(link.ended if link and link.ended else world.now)
