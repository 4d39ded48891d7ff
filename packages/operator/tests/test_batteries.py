"""The charge of controllers that only the kernel knows."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest
from bluetooth_operator.observe.batteries import READ_AFTER, Batteries
from bluezclient import Battery

from .wiring import ignore


async def test_only_the_charge_that_bluetoothd_does_not_know_is_read(build: Any) -> None:
    device = build.pad()
    changed = asyncio.Event()
    batteries = Batteries(
        lambda: build.world(device=device).bluez,
        changed.set,
        lambda _: Battery(percentage=35),
        ignore,
    )
    running = asyncio.create_task(batteries.run())
    await asyncio.wait_for(changed.wait(), 20)
    running.cancel()
    assert batteries.charge == {build.pad_address: Battery(percentage=35)}
    device = build.pad(battery=Battery(percentage=80))
    known = Batteries(
        lambda: build.world(device=device).bluez,
        changed.set,
        lambda _: Battery(percentage=35),
        ignore,
    )
    assert known._unknown() == []


@pytest.mark.looptime
async def test_the_charge_is_read_soon_after_a_device_connects(build: Any) -> None:
    device, changed = build.pad(connected=False), asyncio.Event()
    batteries = Batteries(
        lambda: build.world(device=device).bluez,
        changed.set,
        lambda _: Battery(percentage=35),
        ignore,
    )
    running = asyncio.create_task(batteries.run())
    await asyncio.sleep(5)
    device = build.pad()
    batteries.follow()
    async with asyncio.timeout(READ_AFTER + 1):
        await changed.wait()
    running.cancel()
    assert batteries.charge == {build.pad_address: Battery(percentage=35)}
