"""Resets a radio that has stopped answering, and explains the radios that do not work."""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ...kinds.reasons import Reason
from ...names import KERNEL_LOG
from ...radio_advice import set_up_advice
from ...world import World
from ..actions import TakeDown
from ..radio_ownership import local_radios, used_radios


def resets(world: World) -> Iterator[TakeDown]:
    """Yield an action that shuts down each radio that no longer answers and is due for a reset.

    Radios that rfkill blocks are skipped. The operator later switches the radio on again like any
    other radio that is off. Devices that bluetoothd lists as connected do not delay the reset,
    because their links no longer work.
    """
    for address in sorted(world.radio_faults.to_reset & used_radios(world)):
        radio = local_radios(world)[address]
        if not radio.blocked:
            yield TakeDown(address, radio.path.rpartition("/")[2])


def not_responding(world: World, address: Address) -> tuple[Reason, str] | None:
    """Return the reason and the message for a radio that has stopped answering, or None."""
    radio = local_radios(world).get(address)
    if radio is None or radio.blocked or address not in world.radio_faults.unresponsive:
        return None
    failure = world.failures.get(TakeDown(address, "").target)
    repair = "The operator resets it. If this lasts,"
    if failure:
        repair = f"The operator cannot reset it: {failure}. So"
    elif world.radio_faults.hangs.get(address, 0) > 1 or not radio.powered:
        # A reset only sends a command over the same line (drivers/bluetooth/hci_serdev.c).
        repair = (
            "The operator resets it, but a reset neither cuts its power nor loads its firmware"
            " again. If this lasts or returns,"
        )
    return Reason.ADAPTER_NOT_RESPONDING, (
        f"The radio does not answer commands, so no device works. {repair} unplug the radio and"
        f" plug it in again, or restart node {world.node}."
    )


def not_set_up(world: World) -> str:
    """Return a message that names the radios that the kernel could not set up, or ""."""
    sentences = [
        f"The kernel of node {world.node} could not set up the radio {radio.name}."
        f" {set_up_advice(radio)}"
        for radio in world.radio_faults.not_set_up
    ]
    if not sentences:
        return ""
    return " ".join([*sentences, f'Run "{KERNEL_LOG}" on the node to see the cause.'])
