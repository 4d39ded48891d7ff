"""Reports radios that have the same address, and switches off the copies that are not used.

`duplicate_radios` decides which radio is used: the first one, until it is unplugged.
"""

from __future__ import annotations

from collections.abc import Iterator

import bluezclient

from ...kinds.adapter import Adapter
from ...world import World
from ..actions import SetPowered
from ..radio_ownership import duplicate_radios


def duplicates_on_other_nodes(world: World, adapter: Adapter) -> Iterator[str]:
    """Yield a message if radios on other nodes have the same address as this Adapter's radio."""
    if nodes := ", ".join(node for node in adapter.also_on if node != world.node):
        yield (
            f"The radios of these nodes have the same address as this one: {nodes}. They are"
            f" switched off, and only the radio of node {world.node} is used. Replace the others."
        )


def duplicates_on_this_node(world: World, radio: bluezclient.Adapter) -> Iterator[str]:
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


def switch_off_duplicates(world: World) -> Iterator[SetPowered]:
    """Yield an action that switches off each radio whose address another node's radio uses.

    Otherwise a device could connect to this radio instead of the radio that it was paired with.
    """
    for radio in world.bluez.adapters.values():
        if radio.address in duplicate_radios(world) and radio.powered:
            yield SetPowered(radio.address, False)
