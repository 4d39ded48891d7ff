"""Explains why a radio of this node cannot be used now, and what the user can do."""

from __future__ import annotations

from typing import assert_never

from bluezclient import Address

from ... import names
from ...kinds.reasons import Reason
from ...world import World
from ..actions import (
    SetPowered,
)
from ..radio_ownership import local_radios
from ..storage.radio_readiness import RadioState, loading_problem, radio_states
from . import faults, restart_pending_condition


def radio_problem(world: World, address: Address) -> tuple[Reason, str] | None:
    """Return why a radio of this node cannot be used now, or None if it can be used.

    The result is a reason, and a message that tells the user what to do.
    """
    if problem := faults.not_responding(world, address):
        return problem
    radio = local_radios(world).get(address)
    match state := radio_states(world)[address]:
        case RadioState.NO_BLUETOOTHD:
            problem = Reason.BLUETOOTH_UNAVAILABLE, world.bluetoothd_problem
        case RadioState.UNPLUGGED:
            problem = Reason.ADAPTER_REMOVED, removal_problem(world, address)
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
            waiting = (
                restart_pending_condition.waiting_restart(world)
                if state is RadioState.WAITING
                else ""
            )
            problem = (Reason.DEVICES_IN_USE, waiting) if waiting else _off(world, address)
            problem = None if radio is not None and radio.powered else problem
        case RadioState.READY:
            problem = None
        case _:
            assert_never(state)
    return problem


def unused_reason(address: Address) -> tuple[Reason, str]:
    """Return the reason and the message for a radio that a user has marked as unused."""
    return Reason.ADAPTER_UNUSED, (
        "The radio is marked as unused, so it pairs no devices. To use it, run"
        f' "kubectl edit adapter {address.dashes}", and remove spec.unused.'
    )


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


def removal_problem(world: World, address: Address) -> str:
    """Return the message for a radio that is unplugged, or that the kernel could not set up."""
    # The reason stays AdapterRemoved, which lets another node serve this radio if it was moved
    # there.
    failed = world.radio_faults.not_set_up
    if any(radio.address == address for radio in failed):
        return f"Radio {address.dashes} does not work. {faults.not_set_up(world)}"
    # A radio that has failed before it reported its own address may or may not be this radio.
    if any(radio.is_unconfigured or not radio.has_answered for radio in failed):
        return f"Radio {address.dashes} is unplugged or does not work. {faults.not_set_up(world)}"
    message = f"Radio {address.dashes} is not plugged into node {world.node}. Plug it in."
    if local_radios(world):
        message += (
            " If the node has only one radio, the address of that radio has changed:"
            " docs/how-to/troubleshooting.md says how to keep the old address."
        )
    return message
