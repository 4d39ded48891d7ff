"""Derives how ready each radio of this node is, and which bonds bluetoothd has yet to load."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto

from bluezclient import Address
from bluezclient.storage import same_digests

from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import digests
from ...world import World, derived
from ..actions import LoadBonds, SetPowered
from ..keys.bond_states import BondState, bond_states
from ..keys.pairing_records import is_pairing
from ..keys.privacy import awaits_privacy, privacy_problem
from ..radio_ownership import local_radios, owned_adapters
from ..usage.devices_delaying_restart import devices_in_use
from .bonds_removed_by_others import to_reload


class RadioState(Enum):
    """The readiness of a radio: either it is usable, or the state says what prevents that."""

    # The operator cannot reach bluetoothd.
    NO_BLUETOOTHD = auto()
    # bluetoothd runs, but does not show the radio.
    UNPLUGGED = auto()
    # rfkill blocks the radio.
    RFKILLED = auto()
    # Keys or the privacy setting have to be loaded, and loading fails.
    UNLOADABLE = auto()
    # Keys or the privacy setting have to be loaded. The restart of bluetoothd for that waits until
    # no pod uses a connected device and no pairing runs.
    WAITING = auto()
    # bluetoothd is being restarted to load keys or the privacy setting.
    LOADING = auto()
    # The radio is being switched on.
    STARTING = auto()
    # The radio is off and will not be on in a moment: switching it on fails, or a pairing runs.
    OFF = auto()
    # The radio is on, and bluetoothd has loaded its keys.
    READY = auto()


@derived
def radio_states(world: World) -> Mapping[Address, RadioState]:
    """Return the readiness of each radio that this operator serves, by the radio's address."""
    return {address: _state(world, address) for address in owned_adapters(world)}


def _state(world: World, address: Address) -> RadioState:
    radio = local_radios(world).get(address)
    if radio is None:
        return RadioState.UNPLUGGED if world.bluez.available else RadioState.NO_BLUETOOTHD
    lacks_keys = awaits_privacy(world) or any(bond.adapter == address for bond in to_load(world))
    has_failed = SetPowered(address, True).target in world.failures
    rows = (
        (radio.blocked, RadioState.RFKILLED),
        (lacks_keys and loading_problem(world), RadioState.UNLOADABLE),
        (lacks_keys and (devices_in_use(world) or is_pairing(world)), RadioState.WAITING),
        (lacks_keys, RadioState.LOADING),
        (radio.powered, RadioState.READY),
        (has_failed or is_pairing(world), RadioState.OFF),
    )
    return next((state for applies, state in rows if applies), RadioState.STARTING)


def is_starting(world: World, adapter: Address | None) -> bool:
    """Return whether a radio is about to be usable.

    That is the case while its keys are being loaded or it is being switched on. For that short
    time, the callers leave the status of the radio's objects unchanged.
    """
    state = None if adapter is None else radio_states(world).get(adapter)
    return state in (RadioState.LOADING, RadioState.STARTING)


def loading_problem(world: World) -> str:
    """Return why bonds or the privacy setting cannot be loaded; empty if no problem is known."""
    failure = world.failures.get(LoadBonds(()).target, "")
    return world.storage_problem or failure or privacy_problem(world)


@derived
def to_load(world: World) -> tuple[StoredBond, ...]:
    """Return the bonds in Secrets that bluetoothd has to be restarted for, so that it loads them.

    These are the bonds of plugged-in radios whose key bluetoothd has not loaded yet, and the bonds
    that another client has removed and whose back-off has expired.
    """
    return to_reload(world) + tuple(
        bond
        for _, bond in sorted(world.objects.bonds.items())
        if bond.adapter in local_radios(world)
        and bond.files
        and not bond.refusal
        and _is_lacking(world, bond)
    )


def _is_lacking(world: World, bond: StoredBond) -> bool:
    """Return whether the key in a Secret has to be written to this node's disk.

    It has to if it replaces the node's own key, or if the node has no key and its ledger does not
    list this key. The result is False while the Peripheral is being deleted.
    """
    key = bond.adapter, bond.device
    peripheral = world.objects.peripherals.get(bond.device)
    shared = world.ledger.stored.get(key)
    if peripheral is not None and peripheral.metadata.deleting:
        return False
    replaceable = (BondState.SUPERSEDED, BondState.REVOKED, BondState.HELD, BondState.FOREIGN)
    if key in bond_states(world):
        return bond_states(world)[key] in replaceable
    return shared is None or not same_digests(shared.keys, digests(bond.files))
