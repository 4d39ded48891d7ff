"""Which devices are disconnected after their pairing."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.act.bluez.sensors import release

BATTERY, HOGP = (f"0000{short}-0000-1000-8000-00805f9b34fb" for short in ("180f", "1812"))


@pytest.mark.parametrize(
    ("facts", "service", "calls"),
    [
        ({}, BATTERY, 1),
        ({}, HOGP, 0),
        ({"appearance": 0x03C1}, BATTERY, 0),
        ({"class_of_device": 0x240404}, BATTERY, 0),
    ],
    ids=["a sensor", "only its services show a keyboard", "a keyboard", "headphones"],
)
async def test_only_an_le_device_without_input_is_disconnected(build, facts, service, calls):
    facts = {"class_of_device": None} | facts
    resolved = build.pad(**facts, uuids=frozenset({service}), services_resolved=True)
    state = build.world(device=resolved).bluez
    client = SimpleNamespace(until=AsyncMock(return_value=state), disconnect=AsyncMock())
    await release(client, build.pad(**facts, uuids=frozenset()))
    assert client.disconnect.await_count == calls
