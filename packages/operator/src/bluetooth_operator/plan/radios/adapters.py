"""The Adapter object of each radio: writes its status and applies its spec to the radio."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import assert_never

import bluezclient
from bluezclient import Address, readable

from ... import names
from ...kinds.adapter import Adapter, AdapterStatus
from ...kinds.conditions import Condition, condition, settle
from ...kinds.reasons import Reason
from ...kinds.resources import ADAPTERS
from ...world import World
from ..actions import (
    Action,
    Adopt,
    RemoveFinalizer,
    SetAdapterAlias,
    SetBlocked,
    SetPairable,
    SetPowered,
    WriteStatus,
)
from ..controllers.blocking import unwanted
from ..events import adapter_events
from ..keys import privacy
from ..storage.key_conditions import key_conditions, left_alone
from ..storage.radio_readiness import RadioState, is_starting, loading_problem, radio_states
from . import faults, restart_pending

MAX_LISTED = 8  # devices in one message
MAX_FAULTS = 4  # of the ConfigMap, in one message
READ_BLOCKS_EVERY = 5.0  # seconds; bluetoothd sends no signal when rfkill no longer blocks a radio
_TRACE = condition(
    "TraceUnavailable",
    True,
    Reason.BTMON_IGNORED,
    "spec.btmon has no effect, because a trace would put the keys into a log. Remove it, and start"
    " btmon in a debug container as docs/how-to/troubleshooting.md shows.",
)


def adapters(world: World) -> Iterator[Action]:
    """Create missing Adapters, and update the Adapters of this node's radios."""
    radios = world.radios()
    for address in sorted(world.owned_adapters()):
        adapter = world.objects.adapters.get(address)
        radio = radios.get(address)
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


def deadlines(world: World) -> Iterator[float]:
    """When to read again whether rfkill blocks a radio, or which radios the kernel has."""
    if {RadioState.RFKILLED, RadioState.NO_BLUETOOTHD} & set(radio_states(world).values()):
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
    metadata = adapter.metadata
    known = adapter.status.conditions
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
    if radio is not None:
        if same := " ".join((*_on_other_nodes(world, adapter), *_on_this_node(world, radio))):
            yield condition("AddressInUse", True, Reason.ADDRESS_IN_USE, same)
        yield from privacy.conflict(world)
        yield from restart_pending.pending(world, adapter.address)
    if world.settings.problems:
        yield _ignored(world.settings.problems)
    if adapter.spec.btmon:
        yield _TRACE
    if (
        world.kernel_radio_addresses is not None
        and adapter.address not in world.kernel_radio_addresses
    ):
        # Its reason lets another node serve the radio: see `AdapterStatus.is_free`.
        yield condition("Unplugged", True, Reason.ADAPTER_REMOVED, _removed(world, adapter.address))
    yield from key_conditions(world, adapter.address)


def _ignored(problems: Sequence[str]) -> Condition:
    message = (
        "Correct the ConfigMap bluetoothd, and restart the operator. bluetooth-operator doctor"
        f" lists all its faults. {' '.join(problems[:MAX_FAULTS])}"
    )
    return condition("SettingsIgnored", True, Reason.LINES_LEFT_OUT, message)


def _on_other_nodes(world: World, adapter: Adapter) -> Iterator[str]:
    if nodes := ", ".join(node for node in adapter.also_on if node != world.node):
        yield (
            f"The radios of these nodes have the same address as this one: {nodes}. They are"
            f" switched off, and only the radio of node {world.node} is used. Replace the others."
        )


def _on_this_node(world: World, radio: bluezclient.Adapter) -> Iterator[str]:
    """bluetoothd never shows such a radio, even if the first one leaves (read_info_complete)."""
    used = radio.path.rpartition("/")[2]
    same = {name for name, address in world.kernel_radios.items() if address == radio.address}
    if twins := " and ".join(sorted(same - {used})):
        yield (
            f"On node {world.node}, {twins} cannot be used, because {used} has the same address."
            f" Unplug {twins}. If you unplug {used} instead, plug {twins} in again."
        )


def _ready(world: World, adapter: Adapter) -> Condition:
    problem = radio_problem(world, adapter.address)
    if problem is not None:
        return condition("Ready", False, *problem)
    if adapter.problem:
        message = f"{adapter.problem}. Correct this field."
        return condition("Ready", False, Reason.INVALID_SPEC, message)
    message = f"The radio is on.{left_alone(world, adapter.address)}"
    return condition("Ready", True, Reason.POWERED, message)


def radio_problem(world: World, address: Address) -> tuple[Reason, str] | None:
    """Why a radio of this node cannot be used now, and what to do; None if it can."""
    if problem := faults.not_responding(world, address):
        return problem
    radio = world.radios().get(address)
    match state := radio_states(world)[address]:
        case RadioState.NO_BLUETOOTHD:
            problem = Reason.BLUETOOTH_UNAVAILABLE, world.bluetoothd_problem
        case RadioState.UNPLUGGED:
            problem = Reason.ADAPTER_REMOVED, _removed(world, address)
        case RadioState.RFKILLED:
            command = f'Run "rfkill unblock bluetooth" on node {world.node}.'
            problem = Reason.ADAPTER_BLOCKED, f"The radio is blocked by rfkill. {command}"
        case RadioState.UNLOADABLE:
            problem = (
                Reason.BONDS_NOT_LOADED,
                (
                    f"The bonds of the radio cannot be loaded on node {world.node}:"
                    f" {loading_problem(world)}. If this lasts, restart the operator's pod."
                ),
            )
        case RadioState.WAITING | RadioState.LOADING | RadioState.STARTING | RadioState.OFF:
            waiting = restart_pending.waiting_restart(world) if state is RadioState.WAITING else ""
            problem = (Reason.DEVICES_IN_USE, waiting) if waiting else _off(world, address)
            problem = None if radio is not None and radio.powered else problem
        case RadioState.READY:
            problem = None
        case _:
            assert_never(state)
    return problem


def _off(world: World, address: Address) -> tuple[Reason, str]:
    message = "The radio is off. The operator is switching it on."
    if failure := world.failures.get(SetPowered(address, True).target):
        message = (
            f"The radio is off, and cannot be switched on: {failure}. The operator tries again. Run"
            f' "{names.KERNEL_LOG}" on node {world.node} to see the cause. If this lasts, unplug'
            " the radio and plug it in again, or restart the node."
        )
    return Reason.ADAPTER_POWERED_OFF, message


def _removed(world: World, address: Address) -> str:
    # A radio that is not set up has no address, so it is not known whether it is this one. The
    # reason stays AdapterRemoved, which lets another node serve this radio if it was moved there.
    if failed := faults.not_set_up(world):
        return f"Radio {address.dashes} is unplugged or does not work. {failed}"
    message = f"Radio {address.dashes} is not plugged into node {world.node}. Plug it in."
    if world.radios():
        message += (
            " If the node has only one radio, that has another address now:"
            " docs/how-to/troubleshooting.md says how to keep it."
        )
    return message


def _radio(world: World, adapter: Adapter, radio: bluezclient.Adapter) -> Iterator[Action]:
    unblocked = [device for device in unwanted(world, radio.address) if not device.blocked]
    yield from (SetBlocked(radio.address, device.address, True) for device in unblocked)
    # bluetoothd leaves a radio off (AutoEnable=false). A device that connects before its bond is
    # loaded is told that its key is unknown, and some then forget it.
    is_due = radio_states(world)[radio.address] in (RadioState.STARTING, RadioState.OFF)
    if is_due and not unblocked:
        yield SetPowered(radio.address, True)
    # bluetoothd makes radios pairable when an agent is registered, a window while it pairs.
    if radio.pairable and not any(window.approved for window in world.windows.values()):
        yield SetPairable(radio.address, False)
    # bluetoothd's alias is the name of the host if no other was set. "" restores that.
    alias = readable(adapter.spec.alias) or radio.name
    if alias and alias != radio.alias:
        yield SetAdapterAlias(radio.address, readable(adapter.spec.alias))
