"""pytest fixtures for the fake bluetoothd; pytest loads them if bluezclient is installed."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from typing import TYPE_CHECKING

import pytest

try:
    # In its default mode, pytest-asyncio runs only the fixtures of its own decorator.
    from pytest_asyncio import fixture as _async_fixture
except ModuleNotFoundError:  # pytest loads this module even without the extra `testing`
    _async_fixture = pytest.fixture  # type: ignore[assignment]

if TYPE_CHECKING:
    from bluezclient.testing import FakeBluez, LoopbackBroker


@_async_fixture
async def broker() -> AsyncIterator[LoopbackBroker]:
    """An in-process message bus. Pass `broker.connect` to `Client.open(connect=...)`."""
    from bluezclient.testing import LoopbackBroker

    broker = LoopbackBroker()
    yield broker
    broker.stop()


@_async_fixture
async def fake_bluez(broker: LoopbackBroker) -> AsyncIterator[FakeBluez]:
    """A fake bluetoothd on the in-process bus. It owns org.bluez and has no adapter."""
    from bluezclient.testing import FakeBluez

    bus = await broker.connect()
    fake = FakeBluez(bus)
    broker.own(bus, "org.bluez")
    yield fake
    fake.crash()


@pytest.fixture
def private_bus_address() -> Iterator[str]:
    """The address of a private dbus-daemon; the test is skipped if that is not installed."""
    from bluezclient.testing._privatebus import PrivateBusError, private_bus

    try:
        with private_bus() as address:
            yield address
    except PrivateBusError as missing:
        pytest.skip(str(missing))
