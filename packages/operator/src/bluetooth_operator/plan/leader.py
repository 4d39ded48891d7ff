"""What the leader does for other nodes. Only it sees all objects, and which operators run."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bluezclient import Address

from .. import names
from ..kinds.adapter import Adapter
from ..kinds.conditions import condition, rfc3339
from ..kinds.pairing_request import PairingRequest
from ..kinds.peripheral import Peripheral
from ..kinds.resources import ADAPTERS
from ..world import World
from . import peripherals
from .actions import Action, Annotate, FinishUnpairing, IfAbandoned
from .controllers.battery import kept_battery
from .controllers.unpairing import is_being_unpaired
from .pairing import phases
from .radios import adapters


def leader(world: World) -> Iterator[Action]:
    """Report radios with the same address, and act for the radios that no operator serves."""
    if not world.is_leader:
        return
    yield from _shared_addresses(world)
    for radio, action in _for_abandoned(world):
        node = world.abandoned_adapters().get(radio, "")
        yield IfAbandoned(action, radio, node, radio in world.objects.adapters)


def _shared_addresses(world: World) -> Iterator[Annotate]:
    """Tell the operator that serves a radio which other nodes have one with its address."""
    for address, adapter in world.objects.adapters.items():
        others = ",".join(sorted(set(world.nodes_with(address)) - {adapter.status.node}))
        if adapter.status.node not in world.nodes_with(address):
            others = ""
        if others != ",".join(adapter.also_on):
            yield Annotate(ADAPTERS, adapter.metadata, names.ALSO_ON_ANNOTATION, others or None)


def _for_abandoned(world: World) -> Iterator[tuple[Address, Action]]:
    abandoned = world.abandoned_adapters()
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
    radio = request.adapter
    is_known = radio in world.objects.adapters or (radio and world.nodes_with(radio))
    return radio in world.abandoned_adapters() or not is_known


def _adapter(world: World, adapter: Adapter) -> Iterator[Action]:
    yield from adapters.finalizer(adapter, None)
    ready = condition("Ready", False, *adapters.operator_gone(adapter.status.node))
    yield from adapters.write(world, adapter, replace(adapter.status, powered=False), [ready])


def _peripheral(world: World, peripheral: Peripheral, radio: Address) -> Iterator[Action]:
    """Its pods have ended with the node, which removes the key when it returns."""
    if peripheral.metadata.deleting:
        # A request that is still open would let the node store its key again.
        is_pairing = any(
            request.adapter == radio and phases.is_revoked(world, request)
            for request in world.objects.requests
        )
        if is_being_unpaired(world, peripheral.address) and not is_pairing:
            yield FinishUnpairing(peripheral.metadata)
        return
    problem = adapters.operator_gone(world.abandoned_adapters()[radio])
    known = peripheral.status
    changed = {"Ready": condition("Ready", False, *problem)}
    if known.connected:
        # Any other reason stays true, and the wake press depends on Asleep.
        changed["Connected"] = condition("Connected", None, *problem)
        known = replace(known, connected=False, last_connected_at=rfc3339(world.now))
        known = replace(known, last_battery=kept_battery(known, world.now))
    conditions = [changed.get(old.type, old) for old in known.conditions]
    for write in peripherals.write(world, peripheral, known, conditions):
        yield replace(write, marks_block=not peripheral.spec.trusted)
