"""Builds an Adapter's condition RestartPending.

The condition says that bluetoothd has to be restarted or a radio has to be reset. Both disconnect
devices, so they wait until these devices are no longer in use.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ...kinds.conditions import Condition, condition
from ...kinds.reasons import Reason
from ...world import World, derived
from ..controllers.blocking import awaits_restart
from ..controllers.controller import controllers
from ..keys.privacy import awaits_privacy
from ..storage.radio_readiness import to_load
from ..usage.devices_delaying_restart import devices_in_use, devices_in_use_on, waiting_for


@derived
def waiting_restart(world: World) -> str:
    """Return a message that says why bluetoothd must restart, and which devices in use delay that.

    The result is empty if no restart is needed, or if no device is in use.
    """
    blocked = any(awaits_restart(world, controller) for controller in controllers(world))
    needs = {
        "load stored keys": bool(to_load(world)),
        "change the privacy": awaits_privacy(world) and not world.privacy.problem,
        "unblock an LE device": blocked,
    }
    purposes = " and to ".join(need for need, is_needed in needs.items() if is_needed)
    if not (purposes and devices_in_use(world)):
        return ""
    return (
        f"bluetoothd has to be restarted to {purposes}. {waiting_for(world, devices_in_use(world))}"
    )


def waiting_reset(world: World, radio: Address) -> str:
    """Return a message that says that a radio must be reset, and which devices in use delay that.

    A reset switches a radio off and on after a failed LE connection has stalled it. The result is
    empty if the radio is unused or not stalled, or if none of its devices is in use.
    """
    if world.is_unused(radio):
        return ""
    if not (radio in world.le_faults.stalled_radios and devices_in_use_on(world, radio)):
        return ""
    return (
        "After a failed connection no LE device can connect, until the radio is switched off and"
        f" on. {waiting_for(world, devices_in_use_on(world, radio))}"
    )


def pending(world: World, radio: Address) -> Iterator[Condition]:
    """Yield an Adapter's condition RestartPending if devices that pods use delay a restart.

    That is a restart of bluetoothd, or switching this radio off and on. Both would disconnect the
    devices. The message of the condition names them.
    """
    if message := waiting_restart(world) or waiting_reset(world, radio):
        yield condition("RestartPending", True, Reason.DEVICES_IN_USE, message)
