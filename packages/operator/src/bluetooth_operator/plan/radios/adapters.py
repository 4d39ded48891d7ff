"""Reconciles the Adapter of each radio: creates it, writes its status, and applies its spec.

The module also switches radios on and blocks unwanted devices, and explains why a radio cannot be
used.
"""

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
from ..controllers.blocking import devices_to_block
from ..events import adapter_events
from ..keys import privacy
from ..storage.key_conditions import key_conditions, left_alone
from ..storage.radio_readiness import RadioState, is_starting, loading_problem, radio_states
from . import faults, restart_pending

# The maximum number of addresses in one message.
MAX_LISTED = 8
# The maximum number of faults of bluetoothd's ConfigMap in one message.
MAX_FAULTS = 4
# The polling interval in seconds. bluetoothd sends no signal when rfkill no longer blocks a radio.
READ_BLOCKS_EVERY = 5.0
_TRACE = condition(
    "TraceUnavailable",
    True,
    Reason.BTMON_IGNORED,
    "spec.btmon has no effect, because a trace would put the keys into a log. Remove it, and start"
    " btmon in a debug container as docs/how-to/troubleshooting.md shows.",
)


def adapters(world: World) -> Iterator[Action]:
    """Yield the actions that create and update the Adapters of this node, and configure its radios.

    A radio is switched off if its address belongs to a radio that another node serves.
    """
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
        # Another node serves a radio with this address. A device could connect to this radio
        # instead of that radio.
        if radio.address in world.duplicate_radios() and radio.powered:
            yield SetPowered(radio.address, False)


def deadlines(world: World) -> Iterator[float]:
    """Yield the time of the next poll while rfkill blocks a radio or bluetoothd is unavailable.

    The poll reads whether the radio is still blocked, or which radios the kernel lists. The time is
    in seconds since the epoch.
    """
    if {RadioState.RFKILLED, RadioState.NO_BLUETOOTHD} & set(radio_states(world).values()):
        yield world.now + READ_BLOCKS_EVERY


def operator_gone(node: str) -> tuple[Reason, str]:
    """Return the reason and the message for the objects of a radio that no running operator serves.

    `node` is the node on which the radio was last seen. It is empty if the objects were restored
    from a backup and no node has had the radio since.
    """
    if not node:
        message = "No node has this radio. It was restored from a backup. Plug it into a node."
        return Reason.ADAPTER_REMOVED, message
    return Reason.OPERATOR_GONE, (
        f"The operator on node {node} does not answer. Check the node and its pod of"
        " the DaemonSet bluetooth-operator, or plug the radio into another node."
    )


def finalizer(adapter: Adapter, radio: bluezclient.Adapter | None) -> Iterator[Action]:
    """Yield the action that adds or removes the finalizer of an Adapter, if one is needed.

    `radio` is None if the radio is not present. A deleted Adapter keeps its finalizer while its
    radio is present, because the operator would otherwise create the Adapter again.
    """
    metadata = adapter.metadata
    present = metadata.has_finalizer(names.ADAPTER_FINALIZER)
    if metadata.deleting and present and radio is None:
        yield RemoveFinalizer(ADAPTERS, metadata, names.ADAPTER_FINALIZER)
    elif not metadata.deleting and not metadata.is_adopted(names.ADAPTER_FINALIZER):
        yield Adopt(ADAPTERS, metadata.name, names.ADAPTER_FINALIZER, over=metadata.version)


def _status(
    world: World, adapter: Adapter, radio: bluezclient.Adapter | None
) -> Iterator[WriteStatus]:
    """Yield a write of the status of one of this node's Adapters, if the status has changed."""
    status = AdapterStatus(
        address=adapter.address.colons,
        node=world.node,
        powered=radio is not None and radio.powered,
    )
    yield from write(world, adapter, status, _conditions(world, adapter, radio))


def write(
    world: World, adapter: Adapter, status: AdapterStatus, conditions: Iterable[Condition]
) -> Iterator[WriteStatus]:
    """Yield a write of this status and these conditions, unless the Adapter already has them.

    The write includes the events about the change.
    """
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
    """Yield the conditions of an Adapter: Ready, and one more for each problem that exists."""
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
        # The reason AdapterRemoved lets another node serve the radio; see `AdapterStatus.is_free`.
        yield condition("Unplugged", True, Reason.ADAPTER_REMOVED, _removed(world, adapter.address))
    yield from key_conditions(world, adapter.address)


def _ignored(problems: Sequence[str]) -> Condition:
    """Return the condition SettingsIgnored, which says that bluetoothd's ConfigMap has faults.

    Its message lists the first `MAX_FAULTS` of the `problems`, and says how to see them all.
    """
    message = (
        "Correct the ConfigMap bluetoothd, and restart the operator. The command"
        " bluetooth-operator doctor lists all faults of the ConfigMap."
        f" {' '.join(problems[:MAX_FAULTS])}"
    )
    return condition("SettingsIgnored", True, Reason.LINES_LEFT_OUT, message)


def _on_other_nodes(world: World, adapter: Adapter) -> Iterator[str]:
    """Yield a message if radios on other nodes have the same address as this Adapter's radio."""
    if nodes := ", ".join(node for node in adapter.also_on if node != world.node):
        yield (
            f"The radios of these nodes have the same address as this one: {nodes}. They are"
            f" switched off, and only the radio of node {world.node} is used. Replace the others."
        )


def _on_this_node(world: World, radio: bluezclient.Adapter) -> Iterator[str]:
    """Yield a message if other radios on this node have the same address as `radio`.

    bluetoothd never shows such a duplicate, even after the first radio is unplugged
    (read_info_complete).
    """
    used = radio.path.rpartition("/")[2]
    same = {name for name, address in world.kernel_radios.items() if address == radio.address}
    if duplicates := " and ".join(sorted(same - {used})):
        yield (
            f"On node {world.node}, {duplicates} cannot be used, because {used} has the same"
            f" address. Unplug {duplicates}. If you unplug {used} instead, plug {duplicates} in"
            " again."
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
    """Return why a radio of this node cannot be used now, or None if it can be used.

    The result is a reason, and a message that tells the user what to do.
    """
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
    """Return the reason and the message for a radio that is switched off."""
    message = "The radio is off. The operator is switching it on."
    if failure := world.failures.get(SetPowered(address, True).target):
        message = (
            f"The radio is off, and cannot be switched on: {failure}. The operator tries again. Run"
            f' "{names.KERNEL_LOG}" on node {world.node} to see the cause. If this lasts, unplug'
            " the radio and plug it in again, or restart the node."
        )
    return Reason.ADAPTER_POWERED_OFF, message


def _removed(world: World, address: Address) -> str:
    """Return the message for a radio that is unplugged, or that the kernel could not set up."""
    # A radio that the kernel could not set up has no address, so it may or may not be this radio.
    # The reason stays AdapterRemoved, which lets another node serve this radio if it was moved
    # there.
    if failed := faults.not_set_up(world):
        return f"Radio {address.dashes} is unplugged or does not work. {failed}"
    message = f"Radio {address.dashes} is not plugged into node {world.node}. Plug it in."
    if world.radios():
        message += (
            " If the node has only one radio, the address of that radio has changed:"
            " docs/how-to/troubleshooting.md says how to keep the old address."
        )
    return message


def _radio(world: World, adapter: Adapter, radio: bluezclient.Adapter) -> Iterator[Action]:
    """Yield the calls to bluetoothd that bring a radio into its desired state.

    They block unwanted devices, switch the radio on, make it not pairable unless a pairing runs,
    and set its alias.
    """
    unblocked = [device for device in devices_to_block(world, radio.address) if not device.blocked]
    yield from (SetBlocked(radio.address, device.address, True) for device in unblocked)
    # bluetoothd leaves a radio off (AutoEnable=false), and the operator switches it on only after
    # the bonds are loaded and the unwanted devices are blocked. A device that connects before its
    # bond is loaded is told that its key is unknown, and some devices then delete their key.
    is_due = radio_states(world)[radio.address] in (RadioState.STARTING, RadioState.OFF)
    if is_due and not unblocked:
        yield SetPowered(radio.address, True)
    # bluetoothd makes the radios pairable when an agent is registered. They should be pairable only
    # while a pairing window pairs a device, and the window sets that itself.
    if radio.pairable and not any(window.approved for window in world.windows.values()):
        yield SetPairable(radio.address, False)
    # If no alias is set, bluetoothd reports the host's name as the alias. Setting the alias to ""
    # restores that default.
    alias = readable(adapter.spec.alias) or radio.name
    if alias and alias != radio.alias:
        yield SetAdapterAlias(radio.address, readable(adapter.spec.alias))
