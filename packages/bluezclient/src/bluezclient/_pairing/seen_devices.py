"""The devices that a pairing window has seen, and the choice which of them it lists.

Anyone in range can advertise any number of devices with any address, name and kind.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from dataclasses import dataclass

from bluezclient._address import Address
from bluezclient._description import DeviceDescription
from bluezclient._model import Device
from bluezclient.classify import INPUT_KINDS, kind

MAX_SEEN = 64
_WEAKEST = -128  # dBm


@dataclass(frozen=True, slots=True)
class SeenDevice:
    """A device that was in range while the window was open.

    `name`: empty if the device has none.
    `kind`: the result of `classify.kind`, such as gamepad, keyboard or remote; "" if unknown.
    `rssi`: the last signal strength, in dBm.
    `first_seen`: in seconds since the epoch.
    """

    address: Address
    name: str
    kind: str
    rssi: int | None
    first_seen: float


def most_relevant(
    devices: Iterable[SeenDevice], chosen: SeenDevice | None = None, limit: int = MAX_SEEN
) -> tuple[SeenDevice, ...]:
    """Return at most `limit` devices, the most relevant first.

    `chosen`, the device to pair, is the first. Input devices follow, then all others, both with the
    strongest signal first. Of two equal devices, the more recently seen device comes first.

    `devices`: in the order in which they were last seen, the most recent last.
    """

    def relevance(device: SeenDevice) -> tuple[bool, bool, int]:
        rssi = _WEAKEST if device.rssi is None else device.rssi
        return (device is chosen, device.kind in INPUT_KINDS, rssi)

    last_seen_first = list(devices)[::-1]
    return tuple(sorted(last_seen_first, key=relevance, reverse=True)[:limit])


class SeenDevices:
    """The devices that a window has seen, by object path, with the most recently seen last."""

    def __init__(self) -> None:
        self._devices: dict[str, SeenDevice] = {}

    def note(self, device: Device, chosen: str) -> None:
        """Add or update a device that is in range; `chosen` is the path of the device to pair."""
        before = self._devices.pop(device.path, None)
        if before is None and device.rssi is None:
            return
        self._devices[device.path] = SeenDevice(
            address=device.address,
            name=device.name or DeviceDescription.from_device(device).name or "",
            kind=kind(device.class_of_device, device.appearance, device.uuids),
            rssi=before.rssi if before and device.rssi is None else device.rssi,
            first_seen=before.first_seen if before else time.time(),
        )
        if len(self._devices) >= 2 * MAX_SEEN:
            # Sorting takes longer than everything else, so it is not done for each device.
            kept = {id(seen) for seen in self.most_relevant(chosen)}
            self._devices = {path: seen for path, seen in self._devices.items() if id(seen) in kept}

    def most_relevant(self, chosen: str) -> tuple[SeenDevice, ...]:
        """Return at most `MAX_SEEN` devices, sorted as by the function `most_relevant`."""
        return most_relevant(self._devices.values(), self._devices.get(chosen))
