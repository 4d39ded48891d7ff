"""Decide which input nodes belong to a peripheral, by the HID device that is their parent.

One device at a time is mirrored as a peripheral:

* HID devices of other addresses, and of other adapters if the peripheral has one, are ignored.
* If several HID devices have the address, a device that is already attached to a mirror stays.
  Otherwise the device that connected first is chosen. Others of the same model are mirrored with
  it, because an LE device has one HID device for each of its HID services (BlueZ
  ``profiles/input/hog-lib.c``). The rest wait until it disconnects.
* A HID device whose address is unconfirmed waits until it reconnects (see ``addresses.py``).

An input node without a HID device belongs to no peripheral, because nothing proves its address.
Only the command ``mirror`` selects such a node, with ``NamedNode``.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Sequence
from typing import NamedTuple

from .._model import DesiredPeripheral
from .addresses import HidDevice
from .discovery import InputNode


class Selection(NamedTuple):
    """The input nodes of a peripheral, and the reason why others have to wait."""

    nodes: Sequence[InputNode]
    error: str = ""


# A function that selects the input nodes of a peripheral. Its arguments are the peripheral, all
# input nodes in order of registration, and the sysfs paths of the attached input nodes.
Select = Callable[[DesiredPeripheral, Sequence[InputNode], Container[str]], Selection]


def select_by_address(
    peripheral: DesiredPeripheral, input_nodes: Sequence[InputNode], attached: Container[str]
) -> Selection:
    """Return the input nodes of the device that has the address of the peripheral."""
    matching = {node: node.hid for node in input_nodes if node.hid and _is_of(peripheral, node.hid)}
    attached_first = sorted(matching, key=lambda node: node.sysfs_path not in attached)
    confirmed = [matching[node] for node in attached_first if matching[node].confirmed]
    chosen = confirmed[0] if confirmed else None
    mirrored = [hid for hid in confirmed if chosen and _model(hid) == _model(chosen)]
    waiting = [hid for hid in matching.values() if hid not in mirrored]
    return Selection(
        [node for node, hid in matching.items() if hid in mirrored],
        _reason(waiting[0], chosen) if waiting else "",
    )


def _model(hid: HidDevice) -> str:
    """Return bus, vendor and product: the kernel's name of the HID device without its number."""
    return hid.name.rpartition(".")[0]


def _is_of(peripheral: DesiredPeripheral, hid: HidDevice) -> bool:
    """Return whether a HID device has the address of the peripheral, and of its adapter if set.

    Case is ignored. Only the beginning of phys is compared, because drivers may append to it.
    """
    is_mirror = f"/{peripheral.address}/" in hid.phys  # made by a relay with another prefix
    if hid.uniq.upper() != peripheral.address or is_mirror:
        return False
    return peripheral.adapter is None or hid.phys.upper().startswith(peripheral.adapter)


def _reason(waiting: HidDevice, chosen: HidDevice | None) -> str:
    if chosen is None or not waiting.confirmed:
        return (
            f"HID device {waiting.name} is not mirrored, because it connected before the relay "
            "started and its driver has replaced its address. Turn the device off and on again"
        )
    return (
        f"HID device {waiting.name} is not mirrored while {chosen.name}, which has the same "
        "address, is connected"
    )


class NamedNode:
    """Follows the input node that a user has named by its path, across reconnections.

    Nodes are twins if they have the same name, and the same uniq or, without one, the same phys. An
    adapter for two players has twins, which differ only in their order of registration. So each
    twin keeps its place for as long as it exists, and new nodes fill the vacant places in order.
    """

    def __init__(self, node: InputNode, input_nodes: Sequence[InputNode]) -> None:
        self.node = node
        self._places = list(self._twins(input_nodes))  # sysfs paths
        self._own_place = self._places.index(node.sysfs_path)

    def follow(self, input_nodes: Sequence[InputNode]) -> list[InputNode]:
        """Return a list with the node that is in the named node's place now, or an empty list."""
        twins = self._twins(input_nodes)
        new = [path for path in twins if path not in self._places]
        for place, path in enumerate(self._places):
            if new and path not in twins:
                self._places[place] = new.pop(0)
        # With a uniq, a further node can be the same device, whose old link has not timed out yet.
        if not self.node.uniq:
            self._places += new
        return [node for path, node in twins.items() if path == self._places[self._own_place]]

    def _twins(self, input_nodes: Sequence[InputNode]) -> dict[str, InputNode]:
        """Return the nodes that look like the named one, by sysfs path."""
        return {
            node.sysfs_path: node
            for node in input_nodes
            if (node.name, node.uniq) == (self.node.name, self.node.uniq)
            if node.uniq or node.phys == self.node.phys
        }
