"""Plans what the leader does on behalf of other nodes.

The leader is the one operator that sees the objects of all nodes and knows which operators are
running. For example, when a node is switched off, no operator there can update its Adapter and its
Peripherals. The leader then marks them as not Ready. Such a radio is called abandoned.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bluezclient import Address

from .. import names
from ..kinds.adapter import Adapter
from ..kinds.conditions import condition, rfc3339
from ..kinds.pairing_request import PairingRequest
from ..kinds.peripheral import Peripheral
from ..kinds.reasons import Reason
from ..kinds.resources import ADAPTERS
from ..world import World
from . import peripherals
from .actions import Action, Annotate, FinishUnpairing, IfAbandoned
from .controllers.battery import recorded_battery
from .controllers.trust import restrictions_of
from .controllers.unpairing import is_being_unpaired
from .pairing import phases
from .radio_ownership import abandoned_adapters, nodes_with
from .radios import adapters


def leader(world: World) -> Iterator[Action]:
    """Yield the actions that only the leader takes, or nothing if this operator is not the leader.

    The leader annotates an Adapter whose address is used by radios on several nodes. It also
    updates the objects of the radios that no operator serves.
    """
    if not world.is_leader:
        return
    yield from _shared_addresses(world)
    for radio, action in _for_abandoned(world):
        node = abandoned_adapters(world).get(radio, "")
        yield IfAbandoned(action, radio, node, radio in world.objects.adapters)


def _shared_addresses(world: World) -> Iterator[Annotate]:
    """Yield updates of the Adapter annotation that lists other nodes with the same radio address.

    The operator that serves the radio reports these nodes in the condition AddressInUse.
    """
    for address, adapter in world.objects.adapters.items():
        others = ",".join(sorted(set(nodes_with(world, address)) - {adapter.status.node}))
        if adapter.status.node not in nodes_with(world, address):
            others = ""
        if others != ",".join(adapter.also_on):
            yield Annotate(ADAPTERS, adapter.metadata, names.ALSO_ON_ANNOTATION, others or None)


def _for_abandoned(world: World) -> Iterator[tuple[Address, Action]]:
    """Yield the leader's actions for the objects of radios that no running operator serves.

    The actions mark Adapters and Peripherals as not Ready, finish their deletion, and update or
    delete PairingRequests. Each action is yielded as (address of the radio, action).
    """
    abandoned = abandoned_adapters(world)
    objects = world.objects
    for radio in sorted(abandoned.keys() & objects.adapters.keys()):
        yield from ((radio, action) for action in _adapter(world, objects.adapters[radio]))
    for peripheral in objects.peripherals.values():
        if (label := peripheral.adapter) is not None and label in abandoned:
            yield from ((label, action) for action in _peripheral(world, peripheral, label))
    for request in objects.requests:
        if _is_unserved(world, request):
            radio = request.adapter or Address.ZERO
            yield from ((radio, action) for action in phases.step(world, request))


def _is_unserved(world: World, request: PairingRequest) -> bool:
    """Return whether the radio of a PairingRequest is unknown, or its operator is gone."""
    radio = request.adapter
    is_known = radio in world.objects.adapters or (radio and nodes_with(world, radio))
    return radio in abandoned_adapters(world) or not is_known


def _adapter(world: World, adapter: Adapter) -> Iterator[Action]:
    """Yield the actions for an Adapter whose radio no running operator serves.

    They mark the Adapter as not Ready and not powered. They also add its finalizer, or remove the
    finalizer if the Adapter is being deleted.
    """
    yield from adapters.finalizer(adapter, None)
    ready = condition("Ready", False, *adapters.operator_gone(adapter.status.node))
    yield from adapters.write(world, adapter, replace(adapter.status, powered=False), [ready])


def _peripheral(world: World, peripheral: Peripheral, radio: Address) -> Iterator[Action]:
    """Yield the actions for a Peripheral whose radio has no running operator.

    The Peripheral is marked as not Ready and not connected. If a user has deleted it, the leader
    finishes the unpairing without the node: the pods that used the device have ended with the node,
    and the node removes its copy of the key when it returns.
    """
    if peripheral.metadata.deleting:
        # Wait for such a request to end. While it is open, the node could store the key again.
        is_pairing = any(
            request.adapter == radio and phases.is_unpaired_while_abandoned(world, request)
            for request in world.objects.requests
        )
        if is_being_unpaired(world, peripheral.address) and not is_pairing:
            yield FinishUnpairing(peripheral.metadata)
        return
    node = abandoned_adapters(world)[radio]
    problem = adapters.operator_gone(node) if node else _radio_of_a_backup(radio)
    known = peripheral.status
    if known.adapter not in ("", radio.dashes):
        # The key of another radio has replaced the key that this status describes.
        known = replace(known, adapter=radio.dashes, node=node, bonded=False)
    if not node:
        known = replace(known, node="")  # no operator serves it, whatever its status has said
    changed = {"Ready": condition("Ready", False, *problem)}
    if known.connected:
        # Connected is changed only for a device that was connected. The reason of an earlier
        # disconnection is still true, and the wake press depends on the reason Asleep.
        changed["Connected"] = condition("Connected", None, *problem)
        known = replace(known, connected=False, last_connected_at=rfc3339(world.now))
        known = replace(known, last_battery=recorded_battery(known, world.now))
    conditions = [changed.get(old.type, old) for old in known.conditions]
    conditions = conditions or [changed["Ready"]]
    for write in peripherals.write(world, peripheral, known, conditions):
        yield replace(write, restrictions=restrictions_of(world, peripheral.address))


def _radio_of_a_backup(radio: Address) -> tuple[Reason, str]:
    """Return the reason and the message for a device whose radio no node has ever reported."""
    return Reason.ADAPTER_REMOVED, (
        f"The key of the device belongs to radio {radio.dashes}, which no node has. It was restored"
        " from a backup. Plug that radio into a node, or pair the device again."
    )
