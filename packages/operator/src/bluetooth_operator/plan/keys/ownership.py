"""Decides which bonds belong to the operator, and which controllers it therefore serves.

A bond belongs to the operator if a Secret or a Peripheral names it, or if the operator has just
made it. bluetoothd can also contain foreign bonds: another client has made them, or a device has
paired without approval. Kernels older than autumn 2024 accept a Just Works pairing without asking
the agent.
"""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Address, Device

from ...kinds.ledger import BondKey
from ...kinds.pairing_request import PairingRequest
from ...world import World, derived
from .bond_states import BondState, bond_states
from .host_bonds import host_bonds
from .pairing_records import candidate, loaded_keys, pairing_record_of


@derived
def owned_bonds(world: World) -> Mapping[Address, Address | None]:
    """Return the address of each device whose bond belongs to the operator, with its radio.

    The radio is None if only a Peripheral without a valid radio label names the device. A bond on
    any radio then counts. The operator owns one bond for each device: if the device is paired again
    on another radio, the newest pairing counts.
    """
    states = _loaded(world)
    newer = (key for key, state in states.items() if state is BondState.NEWER)
    return {
        # A controller must keep working while the watches have not yet delivered its objects.
        **{key[1]: key[0] for key, state in states.items() if state is BondState.UNREAD},
        **{address: known.adapter for address, known in world.objects.peripherals.items()},
        **{address: bond.adapter for address, bond in world.objects.bonds.items()},
        **{key[1]: key[0] for key in sorted(newer, key=lambda key: _number(world, key))},
    }


@derived
def _loaded(world: World) -> Mapping[BondKey, BondState]:
    """Return the `BondState` of the bonds that bluetoothd has loaded, by radio and device.

    The state says how a key compares with its Secret, such as equal, newer or superseded.
    """
    return {key: state for key, state in bond_states(world).items() if key in loaded_keys(world)}


def _number(world: World, key: BondKey) -> int:
    """Return the number that orders the pairing which made a bond; a later pairing's is higher.

    The number is from the record that this node wrote before the pairing, and is 0 without one.
    """
    pairing_record = pairing_record_of(world, key)
    return pairing_record.number if pairing_record else 0


def paired_device(world: World, request: PairingRequest) -> Address | None:
    """Return the address of the device that an open PairingRequest has paired, or None.

    The pairing record shows for which request a bond was made, and once the bond is saved its
    Secret shows that. An older bond of the device does not count, even if the request had paired
    the device and the new keys were lost with the pod. The result is also None if another namespace
    owns the device.
    """
    adapter = request.adapter
    address = candidate(world, request)
    metadata = request.metadata
    if request.status.phase != "Open" or adapter is None or address is None:
        return None
    stored = world.objects.bonds.get(address)
    state = _loaded(world).get((adapter, address))
    if stored is not None and stored.namespace not in ("", metadata.namespace):
        # Another namespace owns the device. The device advertised a private address, so its owner
        # became known only through the pairing.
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
    """Return whether a PairingRequest approved its device before any other open request did.

    Only requests for the same radio and device with the condition Pairing are compared. The first
    of them alone may pair the device, so that it is known for which request a bond was made.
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
    """Return the devices on a radio whose bonds belong to neither the operator nor the host.

    This includes a device whose bond the operator owns on another radio. The devices are sorted by
    address. The result is empty until the Kubernetes objects have been listed.
    """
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
