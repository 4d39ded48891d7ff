"""Counts the input that has really arrived through each radio, which shows that the radio works."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping

from bluezclient import Address, State
from uinputrelay import Observed

_EV_REP = 0x14  # linux/input-event-codes.h


def frames_by_radio(bluez: State, relay: Observed | None) -> Mapping[Address, int]:
    """Return how many frames of input the relay has forwarded from the devices of each radio.

    Input that needs no radio is left out. That is the input of a gamepad on a cable, and that of a
    node with key repeat, where the kernel repeats a held key for ever if the radio hangs.
    """
    if relay is None:
        return {}
    radios = {
        device.address.colons: device.adapter_address
        for device in bluez.devices.values()
        if device.connected
    }
    frames: Counter[Address] = Counter()
    for peripheral in relay.peripherals:
        radio = radios.get(peripheral.address)
        if radio is not None and not peripheral.on_cable:
            nodes = (node for node in peripheral.nodes if _EV_REP not in node.snapshot.types)
            frames[radio] += sum(node.frames for node in nodes)
    return frames
