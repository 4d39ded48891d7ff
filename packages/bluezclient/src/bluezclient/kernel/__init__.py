"""Asks the kernel what bluetoothd does not show: whether a radio is blocked, set up and answering.

Nothing here needs a Linux capability. In a container it needs the host's network, because the
kernel offers Bluetooth sockets only there.
"""

from bluezclient.kernel._announcer import LinkAnnouncer
from bluezclient.kernel._links import KernelLinks, Links
from bluezclient.kernel._probe import unresponsive_radios
from bluezclient.kernel._radios import KernelRadio, kernel_radios
from bluezclient.kernel._rfkill import Block, blocks, with_blocks
from bluezclient.kernel._watch import RadioFaults, RadioWatch

__all__ = [
    "Block",
    "KernelLinks",
    "KernelRadio",
    "LinkAnnouncer",
    "Links",
    "RadioFaults",
    "RadioWatch",
    "blocks",
    "kernel_radios",
    "unresponsive_radios",
    "with_blocks",
]
