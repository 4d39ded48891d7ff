"""What many requests, and devices that change all the time, cost in calls."""

from __future__ import annotations

import asyncio
from collections import Counter

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from bluezclient import Address
from bluezclient.testing import Peer

from .simulation import PAD, RADIO, Node

pytestmark = [pytest.mark.looptime, pytest.mark.asyncio]

HCI0 = "/org/bluez/hci0"


def writes(node: Node) -> Counter[str]:
    """How often each object was written."""
    return Counter(f"{kind} {name}" for (kind, name), _ in node.server.history)


async def wait(seconds: float) -> None:
    await asyncio.sleep(seconds)


async def test_twenty_requests_for_one_radio_share_one_agent_and_one_discovery(node: Node) -> None:
    node.bluetoothd.peers.clear()
    for number in range(20):
        metadata = {"name": f"request-{number}", "namespace": f"family-{number % 5}"}
        spec = {"adapter": RADIO.dashes, "device": "", "windowSeconds": 180}
        node.server.create(PAIRINGREQUESTS, {"metadata": metadata, "spec": spec})
    await node.run(wait(50), kill_at=None)
    calls = Counter(call.member for call in node.bluetoothd.calls)
    assert calls["RegisterAgent"] == 1
    # Nothing is in range, so the one discovery starts again after 20 and after 40 seconds.
    discovery = [call.member for call in node.bluetoothd.calls if call.member.endswith("Discovery")]
    assert discovery == ["StartDiscovery", *["StopDiscovery", "StartDiscovery"] * 2]
    phases = Counter(
        found["status"]["phase"]
        for (kind, _), found in node.server.objects.items()
        if kind == "PairingRequest"
    )
    assert phases == {"Open": 20}
    # Created, and opened.
    assert {count for name, count in writes(node).items() if name.startswith("Pairing")} == {2}


@pytest.mark.ci
async def test_a_pad_that_reconnects_five_times_a_second_is_written_every_few_seconds(
    node: Node,
) -> None:
    path = node.bluetoothd.add_device(HCI0, PAD)
    node.bluetoothd.write_bond(path, 1)
    node.store_bond()

    async def reconnect() -> None:
        await asyncio.sleep(10)
        for _ in range(300):
            node.bluetoothd.connect_device(path)
            await asyncio.sleep(0.1)
            node.bluetoothd.disconnect_device(path)
            await asyncio.sleep(0.1)

    await node.run(reconnect(), kill_at=None)
    most = 10 + 60 / 3
    assert 10 < writes(node)[f"Peripheral {PAD.dashes}"] <= most + 2


@pytest.mark.ci
async def test_a_request_lists_a_few_of_a_thousand_neighbours_and_is_written_every_few_seconds(
    node: Node,
) -> None:
    node.bluetoothd.peers += [
        Peer(Address(f"00:00:00:00:{n >> 8:02X}:{n & 255:02X}"), seen_after=1 + n / 50, rssi=-90)
        for n in range(1000)
    ]
    spec = {"adapter": RADIO.dashes, "device": "", "windowSeconds": 180}
    metadata = {"name": "pad", "namespace": "games"}
    node.server.create(PAIRINGREQUESTS, {"metadata": metadata, "spec": spec})
    await node.run(wait(30), kill_at=None)
    seen = node.server.objects["PairingRequest", "pad"]["status"]["seen"]
    assert len(seen) == 16
    assert PAD.colons in [device["address"] for device in seen]
    assert writes(node)["PairingRequest pad"] <= 2 + 10 + 30 / 3
