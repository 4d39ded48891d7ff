"""The charge of a device: the present one, the last known one, and whether that is low."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bluezclient import Battery, Device

from ...kinds.conditions import rfc3339
from ...kinds.peripheral import LastBattery, PeripheralStatus
from ...world import World
from .controller import Controller, controllers

# In percent. The voltage of a battery recovers while it rests, so readings go up and down.
LOW_BELOW = 15
LOW_UNTIL = 20
# Seconds after a connection in which 0 is no reading. Some remotes report it until they have
# measured.
WAKING = 15.0


def battery(world: World, device: Device | None) -> int | None:
    """The charge in percent; None while the device is disconnected, or the charge is not known."""
    reading = _reading(world, device)
    if device is None or reading is None:
        return None
    is_waking = reading.percentage == 0 and world.now < _awake_at(world, device)
    return None if is_waking else reading.percentage


def _reading(world: World, device: Device | None) -> Battery | None:
    if device is None or not device.connected:
        return None
    return device.battery or world.batteries.get(device.address)


def _awake_at(world: World, device: Device) -> float:
    link = world.bluez.link(device)
    return link.since + WAKING if link else 0


def last_battery(world: World, controller: Controller) -> LastBattery | None:
    """The present charge, or else the one in the status."""
    peripheral = world.objects.peripherals.get(controller.address)
    status = peripheral.status if peripheral else PeripheralStatus()
    percentage = battery(world, controller.device)
    reading = _reading(world, controller.device)
    if percentage is None or reading is None:
        link = world.bluez.links.get((controller.adapter, controller.address))
        has_ended = link is not None and not link.connected
        return kept_battery(status, (link.ended if link and has_ended else None) or world.now)
    was_low = status.last_battery is not None and status.last_battery.low
    is_low = percentage < (LOW_UNTIL if was_low else LOW_BELOW) and not reading.charging
    return LastBattery(percentage, is_low)


def kept_battery(status: PeripheralStatus, ended: float) -> LastBattery | None:
    """The charge in a status whose readings have `ended`. Up to 0.2.0 it has only `battery`."""
    last = status.last_battery
    if last is None and status.battery is not None:
        last = LastBattery(status.battery, status.battery < LOW_BELOW)
    return last and replace(last, time=last.time or rfc3339(ended))


def deadlines(world: World) -> Iterator[float]:
    """When each reading of 0 begins to count, in seconds since the epoch."""
    for controller in controllers(world):
        reading = _reading(world, controller.device)
        if controller.device and reading and reading.percentage == 0:
            yield _awake_at(world, controller.device)
