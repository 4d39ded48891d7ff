"""Switch the mirrors of a gamepad between its radio and its USB cable.

The cable is used as soon as one of its input nodes can feed a mirror. A Switch controller stops
sending by radio when it is plugged in, seconds before its radio link ends.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path

from .._inputs import cable
from .._inputs.discovery import InputNode
from .._kernel.ioctls import in_background
from .._mirrors.udevrule import hide_now
from .._model import DesiredPeripheral, MirrorId
from .node import MirroredNode
from .plan import Found


class Cables:
    """Knows which gamepads feed their mirrors through a cable.

    ``nodes`` is the engine's own mapping, not a copy. With ``hides``, the engine has a udev rule.
    """

    def __init__(self, nodes: Mapping[MirrorId, MirroredNode], *, hides: bool) -> None:
        self._nodes = nodes
        self._hides = hides
        self._wired: dict[str, list[Found]] = {}
        self._hidden: set[str] = set()
        self._probed: set[tuple[str, Path]] = set()

    def is_used(self, address: str) -> bool:
        """Return whether the cable of this gamepad feeds its mirrors."""
        return address in self._wired

    def choose(
        self,
        peripherals: Sequence[DesiredPeripheral],
        input_nodes: Sequence[InputNode],
        read: Callable[[DesiredPeripheral, InputNode], Found],
    ) -> Mapping[str, list[Found]]:
        """Return the input nodes of each gamepad whose cable is to be used, by its address.

        The input nodes of a gamepad that changes between radio and cable are detached.
        """
        wired: dict[str, list[Found]] = {}
        to_hide: set[str] = set()
        for peripheral in peripherals:
            if not peripheral.cable:
                continue
            for node in cable.claiming(peripheral.address, input_nodes):
                found = read(peripheral, node)
                if listed := found.snapshot and cable.as_on_radio(found.snapshot, peripheral):
                    wired.setdefault(peripheral.address, []).append(found._replace(snapshot=listed))
                    if self._hides and peripheral.exclusive and node.hid:
                        to_hide.add(node.hid.sysfs_path)
        for mirrored in self._nodes.values():
            if (mirrored.address in wired) != (mirrored.address in self._wired):
                mirrored.detach(may_return=True)
        for hid in to_hide - self._hidden:
            hide_now(Path(hid))
        self._hidden = to_hide
        self._wired = wired
        return wired

    def recover(
        self, peripherals: Sequence[DesiredPeripheral], found: Mapping[str, Sequence[Found]]
    ) -> None:
        """Let the kernel try a refused device again, once, if its gamepad has no input nodes."""
        without_nodes = {
            item.address for item in peripherals if item.cable and not found[item.address]
        }
        self._probed = {entry for entry in self._probed if entry[0] in without_nodes}
        for address in without_nodes:
            for device in cable.refused_devices(address):
                if (address, device) not in self._probed:
                    self._probed.add((address, device))
                    in_background(partial(cable.probe_again, device))
