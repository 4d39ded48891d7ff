"""Measure what an advertisement costs the client when many devices are known.

    python benchmarks/adverts.py

Anyone in range can cause a thousand advertisements a second, each with a new address. The client
has an open pairing window that waits for a device. Its bus is in the same process and delivers
decoded messages, so only the work of the client is measured. Ratios compare with 30 devices.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable

from bluezclient import Address, Client
from bluezclient._connection.bus import BLUEZ
from bluezclient._properties import DEVICE, OBJECT_MANAGER, PROPERTIES
from bluezclient.testing import FakeBluez, LoopbackBroker
from dbus_fast import Message, Variant

ADAPTER = Address("04:4A:69:66:92:27")
PAD = Address("A0:AB:51:33:B7:12")
UNPAIRED = {"Paired": False, "Bonded": False, "Trusted": False}
DEVICES = (30, 300, 3000)
MESSAGES = 500
ROUNDS = 5
Messages = Callable[[str, int], list[Message]]


def stranger(number: int) -> Address:
    return Address(f"02{number:010x}")


def known_device(adapter: str, number: int) -> list[Message]:
    """The signal strength of a known device has changed."""
    changed = {"RSSI": Variant("n", -40 - number % 40)}
    path = f"{adapter}/{stranger(number % DEVICES[0]).path_segment}"
    body = [DEVICE, changed, []]
    return [Message.new_signal(path, PROPERTIES, "PropertiesChanged", "sa{sv}as", body)]


def new_device(adapter: str, number: int) -> list[Message]:
    """A new device was discovered, and is removed again, so that their number stays the same."""
    address = stranger(1_000_000 + number)
    path = f"{adapter}/{address.path_segment}"
    properties = {
        "Address": Variant("s", address.colons),
        "Adapter": Variant("o", adapter),
        "Alias": Variant("s", address.dashes),
        "RSSI": Variant("n", -60),
        **{name: Variant("b", value) for name, value in UNPAIRED.items()},
    }
    added = [path, {DEVICE: properties}]
    return [
        Message.new_signal("/", OBJECT_MANAGER, "InterfacesAdded", "oa{sa{sv}}", added),
        Message.new_signal("/", OBJECT_MANAGER, "InterfacesRemoved", "oas", [path, [DEVICE]]),
    ]


def seconds_each(client: Client, adapter: str, advertisement: Messages) -> float:
    """Return the CPU time of one advertisement, the best of several rounds."""
    messages = [message for n in range(MESSAGES) for message in advertisement(adapter, n)]
    for message in messages:
        message.sender = client.owner or ""
    rounds = []
    for _ in range(ROUNDS):
        began = time.process_time()
        for message in messages:
            client._receive(message)
        rounds.append(time.process_time() - began)
    return min(rounds) / MESSAGES


async def measure(devices: int) -> tuple[float, ...]:
    """Return the cost of each kind of advertisement when that many devices are known."""
    broker = LoopbackBroker()
    bus = await broker.connect()
    fake = FakeBluez(bus)
    broker.own(bus, BLUEZ)
    adapter = fake.add_adapter(ADAPTER)
    for number in range(devices):
        fake.add_device(adapter, stranger(number), RSSI=-60, **UNPAIRED)
    async with Client.open(connect=broker.connect, kernel_reasons=False) as client:
        await client.until(lambda state: len(state.devices) == devices, 10, allow_unavailable=True)
        async with client.pairing_window(ADAPTER) as window:
            pairing = asyncio.create_task(window.pair(PAD))
            await asyncio.sleep(0.1)
            costs = tuple(
                seconds_each(client, adapter, kind) for kind in (known_device, new_device)
            )
            pairing.cancel()
    return costs


def main() -> None:
    print(f"{'devices':>8} {'known device':>20} {'new device':>20}")
    first: tuple[float, ...] = ()
    for devices in DEVICES:
        costs = asyncio.run(measure(devices))
        first = first or costs
        cells = (
            f"{cost * 1e6:6.0f} us ({cost / base:4.1f}x)"
            for cost, base in zip(costs, first, strict=True)
        )
        print(f"{devices:>8}", *(f"{cell:>20}" for cell in cells))


if __name__ == "__main__":
    main()
