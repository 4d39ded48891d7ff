"""Send wake presses: a press and release of KEY_UNKNOWN when a device returns from its sleep.

A wake press wakes up programs that have turned off their screen. ``DesiredPeripheral.awake`` says
whether a device sleeps. While it does, one press is pending for the device. The press is sent when
the first of these events shows that the device has returned:

* An input node of the device appears. The press is sent before the first event of the node.
* An input node that existed during the sleep has a new event. The press is sent before that event.
  (bluetoothd keeps the input nodes of keyboards while they are disconnected.)
* The client says that the device is awake, and an input node existed during the sleep.

The press goes to the mirror of the first node that has a keyboard key, is not a gamepad, and whose
EV_KEY events are forwarded. If there is no such node at that time, or without
``DesiredPeripheral.wake_press``, no press is sent.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import partial

from .._inputs.matching import nodes_by_id
from .._mirrors.split import is_gamepad
from .._model import DesiredPeripheral, MirrorId
from .node import MirroredNode


class WakePresses:
    """Tracks which devices have slept, and sends a wake press when such a device returns.

    ``nodes`` is the engine's own mapping, not a copy.
    """

    def __init__(self, nodes: Mapping[MirrorId, MirroredNode]) -> None:
        self._nodes = nodes
        self._peripherals: dict[str, DesiredPeripheral] = {}
        self._awake: dict[str, bool] = {}  # by address, the last value that was not None
        self._owed: set[str] = set()

    def set_peripherals(self, peripherals: Iterable[DesiredPeripheral]) -> None:
        """Set the desired peripherals, and forget all others."""
        self._peripherals = {peripheral.address: peripheral for peripheral in peripherals}
        self._awake = {
            address: awake for address, awake in self._awake.items() if address in self._peripherals
        }
        self._owed &= self._peripherals.keys()

    def update(self) -> None:
        """Record which devices have fallen asleep, and send the press for each that has woken up.

        Call this after the input nodes were scanned. An input node that exists already does not
        mean that the device has returned, even if this relay has just started.
        """
        for address, peripheral in self._peripherals.items():
            if peripheral.awake is None or peripheral.awake is self._awake.get(address):
                continue
            self._awake[address] = peripheral.awake
            if peripheral.awake:
                self._press_now(address)
            else:
                self._owed.add(address)
        self._press_before_next_event()

    def input_appeared(self, node: MirroredNode) -> None:
        """Send a device's pending wake press before the first event of its new input node."""
        if node.address not in self._owed:
            return
        press = partial(self._press_now, node.address)
        if self._receiver(node.address) is node:
            node.set_before_start(press)
        else:
            press()

    def _press_before_next_event(self) -> None:
        """Arrange that each pending wake press precedes the next event of any open input node."""
        for node in self._nodes.values():
            is_due = node.address in self._owed and node.source is not None
            node.set_before_next(partial(self._press_now, node.address) if is_due else None)

    def _press_now(self, address: str) -> None:
        """Send the pending wake press of a device, if the node that receives it is being read.

        Until that node is read, the press stays pending: the nodes of a device appear one after
        another, and its link may fail again while it connects. If no node can receive a press, the
        press is dropped.
        """
        if address not in self._owed:
            return
        receiver = self._receiver(address)
        if receiver is None or receiver.is_read:
            self._owed.discard(address)
        if receiver is not None:
            receiver.press_now()

    def _receiver(self, address: str) -> MirroredNode | None:
        """Return the first desired node of a device that can receive a wake press, or None."""
        peripheral = self._peripherals[address]
        desired = nodes_by_id(peripheral) if peripheral.wake_press else {}
        nodes = (self._nodes[mirror_id] for mirror_id in desired if mirror_id in self._nodes)
        return next((node for node in nodes if _receives_press(node)), None)


def _receives_press(node: MirroredNode) -> bool:
    """Return whether the mirror of a node can receive a wake press.

    The node needs a keyboard key and has to forward EV_KEY. Second mirrors are excluded, and so are
    gamepads, some of which have a keyboard key such as KEY_RECORD.
    """
    is_remote = node.snapshot.has_keyboard_key and not is_gamepad(node.snapshot)
    return is_remote and node.part_of is None and node.target.includes_keys
