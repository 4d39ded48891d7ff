"""One state for each radio of this node, and the keys that bluetoothd has yet to load for it."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto

from bluezclient import Address
from bluezclient.storage import same_digests

from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import digests
from ...world import World, derived
from ..actions import LoadBonds, SetPowered
from ..controllers.in_use import devices_in_use
from ..keys.pairing_records import is_pairing
from ..keys.privacy import awaits_privacy, privacy_problem
from ..keys.states import BondState, bond_states
from .removed_bonds import to_reload


class RadioState(Enum):
    """How far a radio is from being usable."""

    NO_BLUETOOTHD = auto()
    UNPLUGGED = auto()
    RFKILLED = auto()
    UNLOADABLE = auto()  # keys have to be loaded, and that fails
    WAITING = auto()  # keys have to be loaded, after a game or a pairing
    LOADING = auto()
    STARTING = auto()  # it is being switched on
    OFF = auto()  # that fails, or takes longer
    READY = auto()


@derived
def radio_states(world: World) -> Mapping[Address, RadioState]:
    """The state of each radio that this operator serves."""
    return {address: _state(world, address) for address in world.owned_adapters()}


def _state(world: World, address: Address) -> RadioState:
    radio = world.radios().get(address)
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
    """Whether a radio is about to be usable. Its objects then keep their status for that moment."""
    state = None if adapter is None else radio_states(world).get(adapter)
    return state in (RadioState.LOADING, RadioState.STARTING)


def loading_problem(world: World) -> str:
    """Why bonds cannot be loaded; empty unless that is known."""
    failure = world.failures.get(LoadBonds(()).target, "")
    return world.storage_problem or failure or privacy_problem(world)


@derived
def to_load(world: World) -> tuple[StoredBond, ...]:
    """Return the stored bonds of the present radios for which bluetoothd has to be restarted.

    These are the bonds that it has never loaded, and the removed bonds whose time has come.
    """
    return to_reload(world) + tuple(
        bond
        for _, bond in sorted(world.objects.bonds.items())
        if bond.adapter in world.radios()
        and bond.files
        and not bond.refusal
        and _is_lacking(world, bond)
    )


def _is_lacking(world: World, bond: StoredBond) -> bool:
    key = bond.adapter, bond.device
    peripheral = world.objects.peripherals.get(bond.device)
    shared = world.ledger.stored.get(key)
    if peripheral is not None and peripheral.metadata.deleting:
        return False
    replaceable = (BondState.SUPERSEDED, BondState.REVOKED, BondState.HELD, BondState.FOREIGN)
    if key in bond_states(world):
        return bond_states(world)[key] in replaceable
    return shared is None or not same_digests(shared.keys, digests(bond.files))
