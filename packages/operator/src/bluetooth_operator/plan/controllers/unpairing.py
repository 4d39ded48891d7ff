"""Unpairs the device of a deleted Peripheral, deriving each next step from the observed state."""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ...kinds.peripheral import Peripheral
from ...world import World
from ..actions import (
    Action,
    Disconnect,
    FinishUnpairing,
    ObservedVersions,
    SetBlocked,
    SetTrusted,
    Unpair,
)
from ..keys.bond_states import BondState, bond_states
from ..radio_ownership import local_radios
from .controller import Controller


def is_being_unpaired(world: World, address: Address) -> bool:
    """Return whether a user has deleted the Peripheral of a device in order to unpair it.

    A deletion counts only after the operator has checked whether it is part of an uninstall.
    """
    peripheral = world.objects.peripherals.get(address)
    return (
        peripheral is not None
        and peripheral.metadata.deleting
        and peripheral.metadata.uid in world.uninstall.checked
    )


def unpair(
    world: World, peripheral: Peripheral, controller: Controller, *, radio_is_starting: bool = False
) -> Iterator[Action]:
    """Yield the next action that unpairs the device of a deleted Peripheral, if one is possible.

    The device is made untrusted first, because a trusted LE device is connected again at once, and
    a HIDP device comes straight back. Then the device is disconnected, so that the taint evicts the
    pods that use it. When their claims are released, the bond is removed from bluetoothd. The
    Secret and the finalizer are removed last.

    bluetoothd removes no bond while its radio is off, for example because rfkill blocks it. The
    unpairing then ends without that step, as for an unplugged radio, and `storage.key_actions`
    removes the bond later. The device is blocked first, because bluetoothd itself switches a radio
    on when rfkill releases it (BlueZ, btd_adapter_restore_powered), even without the operator.

    If the device may have been paired again after the deletion, bluetoothd's key may be the only
    copy of a valid key. The unpairing then waits until that key is saved in a separate Secret, for
    a user to adopt or discard. The device stays blocked in bluetoothd, and keeps that bond there.
    Nothing is done until it is certain that a user has deleted the Peripheral, and not an uninstall
    of the operator; see `plan.uninstall`.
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
    elif device is None or not device.bonded or state is BondState.HELD:
        yield FinishUnpairing(peripheral.metadata)
    elif not _is_off(world, adapter):
        yield Unpair(adapter, address, ObservedVersions.of(world, address))
    elif radio_is_starting:
        return
    elif not device.blocked:
        yield SetBlocked(adapter, address, True)
    else:
        yield FinishUnpairing(peripheral.metadata)


def _is_off(world: World, adapter: Address) -> bool:
    radio = local_radios(world).get(adapter)
    return radio is not None and not radio.powered


def obstacle_of_unpairing(world: World, controller: Controller) -> str:
    """Return which fault keeps `unpair` from going on, or "" if none is known."""
    if not world.bluez.available:
        return f"That needs bluetoothd. {world.bluetoothd_problem}"
    key = (controller.adapter, controller.address)
    calls = (SetTrusted(*key, False), Disconnect(*key), SetBlocked(*key, True), Unpair(*key))
    for call in calls:
        if failure := world.failures.get(call.target):
            return f"A call to bluetoothd keeps failing: {failure}. The operator tries again."
    if bond_states(world).get(key) is BondState.DOUBTFUL:
        return "Its key may be from a later pairing, so it is first saved as a held key."
    return ""
