"""Decides when a radio is switched on, keeps it unpairable, and sets its name."""

from __future__ import annotations

from collections.abc import Iterator

import bluezclient

from ...world import World
from ..actions import (
    Action,
    SetAdapterAlias,
    SetBlocked,
    SetPairable,
    SetPowered,
)
from ..controllers.blocking import devices_to_block
from ..controllers.radio_name import desired_name
from ..storage.radio_readiness import RadioState, radio_states


def radio_settings(world: World, radio: bluezclient.Adapter) -> Iterator[Action]:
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
    name = desired_name(world, radio.address)
    alias = name or radio.name
    if alias and alias != radio.alias:
        yield SetAdapterAlias(radio.address, name)
