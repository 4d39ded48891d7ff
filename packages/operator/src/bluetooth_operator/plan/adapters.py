"""The Adapter object of each radio: writes its status and applies its spec to the radio."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

import bluezclient
from bluezclient import Address, Device, readable

from .. import names
from ..bonds.ownership import foreign_bonds
from ..bonds.standing import Standing, standings
from ..kinds.adapter import Adapter, AdapterStatus
from ..kinds.conditions import Condition, condition, settle
from ..kinds.reasons import Reason
from ..kinds.resources import ADAPTERS
from ..world import World
from . import privacy, restarts
from .actions import (
    Action,
    Adopt,
    RemoveFinalizer,
    SetAdapterAlias,
    SetBlocked,
    SetPairable,
    SetPowered,
    WriteStatus,
)
from .blocking import unwanted
from .events import adapter_events
from .local_bonds import awaits_bonds, is_starting, loading_problem

MAX_LISTED = 8  # devices in one message
MAX_FAULTS = 4  # of the ConfigMap, in one message
READ_BLOCKS_EVERY = 5.0  # seconds; bluetoothd sends no signal when rfkill no longer blocks a radio
_TRACE = condition(
    "TraceUnavailable",
    True,
    Reason.BTMON_IGNORED,
    "spec.btmon has no effect, because a trace would put the keys into a log. Remove it, and start"
    " btmon in a debug container as docs/troubleshooting.md shows.",
)


def adapters(world: World) -> Iterator[Action]:
    """Create missing Adapters, and update the Adapters of this node's radios."""
    radios = world.radios()
    for address in sorted(world.owned_adapters()):
        adapter, radio = world.objects.adapters.get(address), radios.get(address)
        if adapter is None:
            if radio is not None:
                yield Adopt(ADAPTERS, address.dashes, names.ADAPTER_FINALIZER)
            continue
        yield from finalizer(adapter, radio)
        if not is_starting(world, address):
            yield from _status(world, adapter, radio)
        if radio is not None:
            yield from _radio(world, adapter, radio)
    for radio in world.bluez.adapters.values():
        # A device that knows the address could connect to it instead of the radio that is served.
        if radio.address in world.radios_in_use() and radio.powered:
            yield SetPowered(radio.address, False)


def instants(world: World) -> Iterator[float]:
    """When to read again whether rfkill blocks a radio, in seconds since the epoch."""
    if any(radio.blocked for radio in world.radios().values()):
        yield world.now + READ_BLOCKS_EVERY


def operator_gone(node: str) -> tuple[Reason, str]:
    """The reason and the message for objects of a radio whose operator is gone."""
    if not node:
        message = "No node has this radio. It was restored from a backup. Plug it into a node."
        return Reason.ADAPTER_REMOVED, message
    return Reason.OPERATOR_GONE, (
        f"The operator on node {node} does not answer. Check the node and its pod of"
        " the DaemonSet bluetooth-operator, or plug the radio into another node."
    )


def finalizer(adapter: Adapter, radio: bluezclient.Adapter | None) -> Iterator[Action]:
    """Keep a deleted Adapter while its radio is present: the operator would adopt it again."""
    metadata = adapter.metadata
    present = metadata.has_finalizer(names.ADAPTER_FINALIZER)
    if metadata.deleting and present and radio is None:
        yield RemoveFinalizer(ADAPTERS, metadata, names.ADAPTER_FINALIZER)
    elif not metadata.deleting and not metadata.is_adopted(names.ADAPTER_FINALIZER):
        yield Adopt(ADAPTERS, metadata.name, names.ADAPTER_FINALIZER, over=metadata.version)


def _status(
    world: World, adapter: Adapter, radio: bluezclient.Adapter | None
) -> Iterator[WriteStatus]:
    status = AdapterStatus(
        address=adapter.address.colons,
        node=world.node,
        powered=radio is not None and radio.powered,
    )
    yield from write(world, adapter, status, _conditions(world, adapter, radio))


def write(
    world: World, adapter: Adapter, status: AdapterStatus, conditions: Iterable[Condition]
) -> Iterator[WriteStatus]:
    """Write a status with these conditions, unless the Adapter has it."""
    metadata, known = adapter.metadata, adapter.status.conditions
    status = replace(
        status,
        observed_generation=metadata.generation,
        conditions=settle(conditions, known, metadata.generation, world.now),
    )
    if status != adapter.status:
        events = tuple(adapter_events(adapter.status, status))
        yield WriteStatus(ADAPTERS, metadata, status, events)


def _conditions(
    world: World, adapter: Adapter, radio: bluezclient.Adapter | None
) -> Iterator[Condition]:
    yield _ready(world, adapter)
    if adapter.metadata.deleting and radio is not None:
        yield condition(
            "DeletionRefused",
            True,
            Reason.ADAPTER_PRESENT,
            f"The radio is plugged into node {world.node}. Unplug it, and this object is deleted.",
        )
    others = [node for node in adapter.also_on if node != world.node]
    if radio is not None and others:
        yield _address_in_use(world, others)
    if radio is not None:
        yield from privacy.conflict(world)
        yield from restarts.pending(world, adapter.address)
    if world.settings.problems:
        yield _ignored(world.settings.problems)
    if adapter.spec.btmon:
        yield _TRACE
    # Outdated bonds are about to be removed.
    foreign = foreign_bonds(world, adapter.address)
    devices = [d for d in foreign if standings(world).get(d.key) is not Standing.OUTDATED]
    if devices:
        yield _foreign(devices)


def _ignored(problems: Sequence[str]) -> Condition:
    message = (
        "Correct the ConfigMap bluetoothd, and restart the operator. bluetooth-operator doctor"
        f" lists all its faults. {' '.join(problems[:MAX_FAULTS])}"
    )
    return condition("SettingsIgnored", True, Reason.LINES_LEFT_OUT, message)


def _address_in_use(world: World, nodes: Sequence[str]) -> Condition:
    return condition(
        "AddressInUse",
        True,
        Reason.ADDRESS_IN_USE,
        f"The radios of these nodes have the same address as this one: {', '.join(nodes)}. They are"
        f" switched off, and only the radio of node {world.node} is used. Replace the others.",
    )


def _foreign(devices: Sequence[Device]) -> Condition:
    listed = ", ".join(f"{device.address} ({device.alias})" for device in devices[:MAX_LISTED])
    more = f" and {len(devices) - MAX_LISTED} more" if len(devices) > MAX_LISTED else ""
    return condition(
        "ForeignBonds",
        True,
        Reason.DEVICES_BLOCKED,
        f"The radio has bonds that were not made by a PairingRequest. These devices are blocked:"
        f" {listed}{more}. To use one, pair it with a PairingRequest.",
    )


def _ready(world: World, adapter: Adapter) -> Condition:
    problem = radio_problem(world, adapter.address)
    if problem is not None:
        return condition("Ready", False, *problem)
    if adapter.problem:
        message = f"{adapter.problem}. Correct this field."
        return condition("Ready", False, Reason.INVALID_SPEC, message)
    return condition("Ready", True, Reason.POWERED, "The radio is on.")


def radio_problem(world: World, address: Address) -> tuple[Reason, str] | None:
    """Why a radio of this node cannot be used now, and what to do; None if it can."""
    radio = world.radios().get(address)
    if not world.bluez.available:
        return Reason.BLUETOOTH_UNAVAILABLE, world.bluetoothd_problem
    if radio is None:
        message = f"Radio {address.dashes} is not plugged into node {world.node}. Plug it in."
        if world.radios():
            message += (
                " If the node has only one radio, that has another address now:"
                " docs/troubleshooting.md says how to keep it."
            )
        return Reason.ADAPTER_REMOVED, message
    if radio.blocked:
        command = f'Run "rfkill unblock bluetooth" on node {world.node}.'
        return Reason.ADAPTER_BLOCKED, f"The radio is blocked by rfkill. {command}"
    if awaits_bonds(world, address) and (problem := loading_problem(world)):
        message = f"The bonds of the radio cannot be loaded on node {world.node}: {problem}."
        return Reason.BONDS_NOT_LOADED, f"{message} If this lasts, restart the operator's pod."
    is_waiting = awaits_bonds(world, address) and not radio.powered
    if is_waiting and (waiting := restarts.waiting_restart(world)):
        return Reason.DEVICES_IN_USE, waiting
    if not radio.powered:
        return Reason.ADAPTER_POWERED_OFF, "The radio is off. The operator is switching it on."
    return None


def _radio(world: World, adapter: Adapter, radio: bluezclient.Adapter) -> Iterator[Action]:
    unblocked = [device for device in unwanted(world, radio.address) if not device.blocked]
    yield from (SetBlocked(radio.address, device.address, True) for device in unblocked)
    # bluetoothd leaves a radio off (AutoEnable=false). A device that connects before its bond is
    # loaded is told that its key is unknown, and some then forget it.
    if not (radio.powered or radio.blocked or unblocked or awaits_bonds(world, radio.address)):
        yield SetPowered(radio.address, True)
    # bluetoothd makes radios pairable when an agent is registered, a window while it pairs.
    if radio.pairable and not any(window.approved for window in world.windows.values()):
        yield SetPairable(radio.address, False)
    # bluetoothd's alias is the name of the host if no other was set. "" restores that.
    alias = readable(adapter.spec.alias) or radio.name
    if alias and alias != radio.alias:
        yield SetAdapterAlias(radio.address, readable(adapter.spec.alias))
