"""Finds out whether udev lists the gamepads of a claim in the order of the players.

RetroArch's driver `udev` gives its ports to the gamepads in the order in which libudev lists them
(input/drivers_joypad/udev_joypad.c). libudev sorts devices by their paths in sysfs, and the path of
a mirror ends with inputN, where N rises with each input device that the kernel creates. So the
order is right if the relay has created the mirrors in the order of the players, unless N gained a
digit meanwhile: the paths are compared as text, in which input100 comes before input99.
"""

from __future__ import annotations

from collections.abc import Iterable

from bluezclient import Address
from uinputrelay import NodeState, ReservedNumber


def is_listed_in_order(mirrors: Iterable[NodeState]) -> bool:
    """Return whether libudev lists these mirrors (virtual input devices) in the given order."""
    # The identity of a mirror is the id of the boot, followed by its name in sysfs.
    identities = [mirror.device for mirror in mirrors]
    return identities == sorted(identities)


def numbers_of(address: Address, mirrors: Iterable[NodeState]) -> frozenset[ReservedNumber]:
    """Return the device numbers of a controller's mirrors, in the form that the relay reserves."""
    return frozenset(
        ReservedNumber(
            mirror.major or 0, mirror.minor or 0, address.colons, mirror.snapshot.fingerprint
        )
        for mirror in mirrors
    )
