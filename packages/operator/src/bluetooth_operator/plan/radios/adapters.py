"""Reconciles the Adapter of each radio: creates it, writes its status, and applies its spec."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

import bluezclient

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
    WriteStatus,
)
from ..events import adapter_events
from ..keys import privacy
from ..radio_ownership import local_radios, owned_adapters
from ..storage.key_conditions import key_conditions, preexisting_bonds_note
from ..storage.radio_readiness import RadioState, is_starting, radio_states
from . import restart_pending_condition
from .duplicate_addresses import (
    duplicates_on_other_nodes,
    duplicates_on_this_node,
    switch_off_duplicates,
)
from .not_ready_reasons import radio_problem, removal_problem, unused_reason
from .radio_settings import radio_settings

# The maximum number of addresses in one message.
MAX_LISTED = 8
# The maximum number of faults of bluetoothd's ConfigMap in one message.
MAX_FAULTS = 4
# The maximum length of `status.alias` in the CRD.
_MAX_ALIAS = 248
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
    radios = local_radios(world)
    for address in sorted(owned_adapters(world)):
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
            yield from radio_settings(world, radio)
    yield from switch_off_duplicates(world)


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
        alias=bluezclient.readable(radio.alias)[:_MAX_ALIAS] if radio else "",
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
        events = tuple(adapter_events(adapter.status, status, is_unused=adapter.spec.unused))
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
        if same := " ".join(
            (*duplicates_on_other_nodes(world, adapter), *duplicates_on_this_node(world, radio))
        ):
            yield condition("AddressInUse", True, Reason.ADDRESS_IN_USE, same)
        yield from privacy.conflict(world)
        yield from restart_pending_condition.pending(world, adapter.address)
    if world.settings.problems:
        yield _ignored(world.settings.problems)
    if adapter.spec.btmon:
        yield _TRACE
    if (
        world.kernel_radio_addresses is not None
        and adapter.address not in world.kernel_radio_addresses
    ):
        # The reason AdapterRemoved lets another node serve the radio; see `AdapterStatus.is_free`.
        yield condition(
            "Unplugged", True, Reason.ADAPTER_REMOVED, removal_problem(world, adapter.address)
        )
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


def _ready(world: World, adapter: Adapter) -> Condition:
    # An unplugged radio keeps the reason AdapterRemoved, which lets another node serve it.
    if adapter.spec.unused and adapter.address in local_radios(world):
        return condition("Ready", False, *unused_reason(adapter.address))
    problem = radio_problem(world, adapter.address)
    if problem is not None:
        return condition("Ready", False, *problem)
    if adapter.problem:
        message = f"{adapter.problem}. Correct this field."
        return condition("Ready", False, Reason.INVALID_SPEC, message)
    message = f"The radio is on.{preexisting_bonds_note(world, adapter.address)}"
    return condition("Ready", True, Reason.POWERED, message)
