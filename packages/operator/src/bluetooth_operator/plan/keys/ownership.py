"""Decides which bonds belong to the operator, and which controllers it therefore serves.

A bond belongs to the operator if a Secret or a Peripheral names it, or if it was just made.
bluetoothd can have other, foreign bonds: those that another client has made, and those of devices
that paired without approval. Kernels older than autumn 2024 accept a Just Works pairing without
asking the agent.
"""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Address, Device

from ...kinds.ledger import BondKey
from ...kinds.pairing_request import PairingRequest
from ...world import World, derived
from .host_bonds import host_bonds
from .pairing_records import candidate, loaded_keys, pairing_record_of
from .states import BondState, bond_states


@derived
def owned_bonds(world: World) -> Mapping[Address, Address | None]:
    """The bonds that belong to the operator: the radio of each device, None for any radio.

    A device has one bond. If it is paired again on another radio, the newest pairing counts.
    """
    states = _loaded(world)
    newer = (key for key, state in states.items() if state is BondState.NEWER)
    return {
        # A late watch must not take a controller away.
        **{key[1]: key[0] for key, state in states.items() if state is BondState.UNREAD},
        **{address: known.adapter for address, known in world.objects.peripherals.items()},
        **{address: bond.adapter for address, bond in world.objects.bonds.items()},
        **{key[1]: key[0] for key in sorted(newer, key=lambda key: _number(world, key))},
    }


@derived
def _loaded(world: World) -> Mapping[BondKey, BondState]:
    return {key: state for key, state in bond_states(world).items() if key in loaded_keys(world)}


def _number(world: World, key: BondKey) -> int:
    pairing_record = pairing_record_of(world, key)
    return pairing_record.number if pairing_record else 0


def paired_device(world: World, request: PairingRequest) -> Address | None:
    """The device whose bond was made for an open request; None while there is no such bond.

    The ticket shows that, and later the Secret. An older bond of the device does not count, also
    if the request had paired it and the new keys were lost with the pod.
    """
    adapter = request.adapter
    address = candidate(world, request)
    metadata = request.metadata
    if request.status.phase != "Open" or adapter is None or address is None:
        return None
    stored = world.objects.bonds.get(address)
    state = _loaded(world).get((adapter, address))
    if stored is not None and stored.namespace not in ("", metadata.namespace):
        # The device advertised a private address, so only the pairing has shown whose it is.
        return None
    if state is BondState.STORED:
        return address if stored is not None and stored.request == metadata.uid else None
    pairing_record = (
        pairing_record_of(world, (adapter, address)) if state is BondState.NEWER else None
    )
    return (
        address if pairing_record is not None and pairing_record.request == metadata.uid else None
    )


def is_first_to_approve(world: World, request: PairingRequest) -> bool:
    """Whether no other open request for the same radio approved the same device earlier.

    Only the first one can pair the device. So it is known for which request a bond was made.
    """

    def approval(other: PairingRequest) -> tuple[str, str]:
        return other.status.since("Pairing"), other.metadata.uid

    approvals = [
        approval(other)
        for other in world.objects.requests
        if (other.adapter, other.device) == (request.adapter, request.device)
        and other.status.phase == "Open"
        and other.status.holds("Pairing")
    ]
    return approval(request) == min(approvals, default=None)


def foreign_bonds(world: World, adapter: Address) -> tuple[Device, ...]:
    """The devices on a radio whose bonds are neither the operator's nor the host's, by address."""
    if world.cluster is None:
        return ()
    owned = owned_bonds(world)
    foreign = (
        device
        for device in world.bluez.devices.values()
        if device.bonded
        and device.adapter_address == adapter
        and device.key not in host_bonds(world)
        and owned.get(device.address, Address.ZERO) not in (None, adapter)
    )
    return tuple(sorted(foreign, key=lambda device: device.address))
