"""How a deleted Peripheral is unpaired: one step at a time, derived from how far it has come."""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ...kinds.peripheral import Peripheral
from ...world import World
from ..actions import Action, Disconnect, FinishUnpairing, ObservedVersions, SetTrusted, Unpair
from ..keys.states import BondState, bond_states
from .controller import Controller


def is_being_unpaired(world: World, address: Address) -> bool:
    """Whether a user has deleted the Peripheral of a device."""
    peripheral = world.objects.peripherals.get(address)
    return (
        peripheral is not None
        and peripheral.metadata.deleting
        and peripheral.metadata.uid in world.uninstall.checked
    )


def unpair(world: World, peripheral: Peripheral, controller: Controller) -> Iterator[Action]:
    """The next step, if there is one to take now.

    Trust is removed first, because a trusted LE device is connected again at once, and a HIDP
    device comes straight back. Then the link is closed, so that the taint evicts the pods that use
    the device. When their claims are released the bond is removed, and last the Secret.
    A key that the user may not have meant is held first, and then stays blocked in bluetoothd.
    Nothing is done before it is certain that a user has deleted the Peripheral: see `uninstall`.
    """
    device = controller.device
    adapter = controller.adapter
    address = controller.address
    if not world.bluez.available or peripheral.metadata.uid not in world.uninstall.checked:
        return
    state = bond_states(world).get((adapter, address))
    if device is not None and device.bonded and device.trusted:
        yield SetTrusted(adapter, address, False)
    elif device is not None and device.connected:
        yield Disconnect(adapter, address)
    elif world.claims_on(address) or state is BondState.DOUBTFUL:
        return
    elif device is not None and device.bonded and state is not BondState.HELD:
        yield Unpair(adapter, address, ObservedVersions.of(world, address))
    else:
        yield FinishUnpairing(peripheral.metadata)
