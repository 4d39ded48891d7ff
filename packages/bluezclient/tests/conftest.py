"""Fixtures: a client with the fake bluetoothd and one adapter."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest
from bluezclient import Address, Client
from bluezclient.testing import FakeBluez, LoopbackBroker
from hypothesis import HealthCheck, settings

# No deadline, because a slow machine is not a failure. A failure prints how to reproduce it.
settings.register_profile(
    "bluezclient",
    deadline=None,
    print_blob=True,
    max_examples=50,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("bluezclient")

ADAPTER = Address("04:4A:69:66:92:27")
PAD = Address("A0:AB:51:33:B7:12")


@pytest.fixture
async def hci0(fake_bluez: FakeBluez) -> str:
    """Add a powered adapter and return its object path."""
    return fake_bluez.add_adapter(ADAPTER)


@pytest.fixture
async def client(broker: LoopbackBroker, hci0: str) -> AsyncIterator[Client]:
    """A client whose state has that adapter."""
    async with Client.open(connect=broker.connect) as client:
        await client.until(lambda state: bool(state.adapters), 30)
        yield client


async def restart(fake: FakeBluez, broker: LoopbackBroker) -> None:
    """Start bluetoothd again, without any objects."""
    bus = await broker.connect()
    fake.move_to(bus)
    broker.own(bus, "org.bluez")
