"""Decides which radios this operator serves, and which radios no running operator serves."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bluezclient import Adapter, Address

from ..world import World, derived


@derived
def local_radios(world: World) -> Mapping[Address, Adapter]:
    """Return the Bluetooth radios of this node that the operator may use now, by address.

    These are the radios that bluetoothd shows. A radio is left out if its Kubernetes objects
    have not been read, or if another node already uses a radio with the same address.
    """
    unserved = duplicate_radios(world) | unread_radios(world)
    return {
        radio.address: radio
        for radio in world.bluez.adapters.values()
        if radio.address not in unserved
    }


def used_radios(world: World) -> frozenset[Address]:
    """Return the radios that the operator may probe, reset and pair devices with.

    A radio whose Adapter has not been read is left out, because it may be marked as unused.
    """
    if world.cluster is None:
        return frozenset()
    return frozenset(radio for radio in local_radios(world) if not world.is_unused(radio))


def unread_radios(world: World) -> frozenset[Address]:
    """Return the addresses of this node's radios whose Kubernetes objects have not been read.

    bluetoothd shows such a radio, but the operator's cache lacks its Adapter, Peripherals and
    Secrets. The radio has just appeared, or still belongs to liken's Go operator.
    """
    present = frozenset(radio.address for radio in world.bluez.adapters.values())
    return present - (present if world.objects.radios is None else world.objects.radios)


def duplicate_radios(world: World) -> frozenset[Address]:
    """Return the radios of this node whose address is already in use on another node.

    Some cheap radios all have the same address. Only the first of them is served, until it is
    unplugged or its operator is gone.
    """
    adapters = (
        world.objects.adapters.get(radio.address) for radio in world.bluez.adapters.values()
    )
    return frozenset(
        adapter.address
        for adapter in adapters
        if adapter and adapter.status.node != world.node and not adapter.status.is_free
    )


@derived
def last_nodes(world: World) -> Mapping[Address, str]:
    """Return the name of the node on which each radio was last seen.

    The name comes from the radio's Adapter, or from its Peripherals if there is no Adapter.
    """
    # A Peripheral that names a node comes last, so that it overrides one that does not.
    peripherals = sorted(
        world.objects.peripherals.values(), key=lambda known: bool(known.last_node)
    )
    return {
        **{known.adapter: known.last_node for known in peripherals if known.adapter},
        **{address: known.status.node for address, known in world.objects.adapters.items()},
    }


@derived
def owned_adapters(world: World) -> frozenset[Address]:
    """Return the addresses of the radios that this operator serves.

    These are the `local_radios`, and the unplugged radios that were last seen on this node.
    """
    watched = last_nodes(world) if world.objects.radios is None else world.objects.radios
    last_seen_here = (radio for radio in watched if last_nodes(world).get(radio) == world.node)
    return frozenset((*last_seen_here, *local_radios(world)))


@derived
def abandoned_adapters(world: World) -> Mapping[Address, str]:
    """Return the radios whose node has no running operator, each with the name of that node.

    The node of a radio is the node on which it was last seen. The result is empty unless this
    operator is the elected leader, which updates the objects of these radios.
    """
    if not world.is_leader:
        return {}
    # A running operator finds an unplugged radio by its Adapter. If that is deleted while the
    # operator's watches lag, it can overlook a Peripheral, which then stays Ready.
    overlooked = {
        known.adapter: ""
        for known in world.objects.peripherals.values()
        if known.adapter and known.adapter not in world.objects.adapters
        if any(found.type == "Ready" and found.holds for found in known.status.conditions)
        if last_nodes(world)[known.adapter] in (world.operators or ())
    }
    return {
        radio: node
        for radio, node in {**last_nodes(world), **overlooked}.items()
        if node not in (world.operators or ())
        and radio not in owned_adapters(world)
        and (node or not nodes_with(world, radio))
    }


def nodes_with(world: World, radio: Address) -> Sequence[str]:
    """Return the nodes whose running operator reports a radio with this address.

    The result is empty unless this operator is the leader.
    """
    return _nodes_by_radio(world).get(radio, ())


@derived
def _nodes_by_radio(world: World) -> Mapping[Address, Sequence[str]]:
    nodes: dict[Address, list[str]] = {}
    for node, radios in (world.operators or {}).items():
        for radio in radios:
            nodes.setdefault(radio, []).append(node)
    return nodes
