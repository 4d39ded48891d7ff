"""Fixtures: a client with the real bluetoothd, and a monitor of the system bus."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from bluezclient import Adapter, Address, Client, Reason, State
from dbus_fast import Message, MessageType
from dbus_fast.aio import MessageBus
from dbus_fast.unpack import unpack_variants

if TYPE_CHECKING:
    from harness.bluetooth.controllers import Keyboard
    from harness.bluetooth.dongle import Dongle
    from harness.bluetooth.radio import VirtualRadios

SYSTEM_BUS = "unix:path=/run/dbus/system_bus_socket"
STORAGE = Path("/var/lib/bluetooth")


# Older versions of btvirt announce LE Extended Create Connection but never complete it. When one
# side disconnects, they report to that side the reason that is meant for the other side (5.66,
# emulator/btdev.c).
FIXED_EMULATOR = (5, 87)


@pytest.fixture(scope="session")
def old_emulator() -> bool:
    """Whether btvirt is older than `FIXED_EMULATOR`."""
    from harness.bluetooth.radio import bluez_version

    return bluez_version() < FIXED_EMULATOR


@pytest.fixture
def on_dongle(request: pytest.FixtureRequest, old_emulator: bool) -> bool:
    """Whether the adapter is a `Dongle`, which has fewer features than the adapter of btvirt."""
    parameters = getattr(request.node, "callspec", None)
    private = parameters is not None and "private" in parameters.params.values()
    return private or old_emulator


@pytest.fixture
def reported_reason(old_emulator: bool) -> Callable[[Reason], Reason]:
    """Return a function that converts a reason to the one that this emulator causes."""
    by_host = (
        {Reason.DISCONNECTED_BY_HOST, Reason.DISCONNECTED_BY_REQUEST} if old_emulator else set()
    )
    return lambda reason: Reason.DISCONNECTED_BY_DEVICE if reason in by_host else reason


@pytest.fixture
def radios(logs: Path, on_dongle: bool) -> Iterator[tuple[VirtualRadios, Dongle | None]]:
    """The virtual radios of one test, and the adapter if that is a `Dongle`."""
    from harness.bluetooth.controllers import forkserver
    from harness.bluetooth.dongle import Dongle
    from harness.bluetooth.radio import VirtualRadios

    forkserver.start()  # loads while the daemons start
    with VirtualRadios(logs, count=0 if on_dongle else 1) as virtual_radios:
        if not on_dongle:
            yield virtual_radios, None
            return
        with Dongle() as dongle:
            yield virtual_radios, dongle


@pytest.fixture
def virtual_radios(radios: tuple[VirtualRadios, Dongle | None]) -> VirtualRadios:
    """The virtual radios, which the fixtures of harness.bluetooth.fixtures use."""
    return radios[0]


@pytest.fixture
def dongle(radios: tuple[VirtualRadios, Dongle | None]) -> Dongle | None:
    """The adapter, if it is a `Dongle`."""
    return radios[1]


@pytest.fixture
async def client(bluetoothd: object) -> AsyncIterator[Client]:
    """A client with a powered adapter."""
    async with Client.open(SYSTEM_BUS, storage_root=STORAGE, call_deadline=30) as client:
        await client.until(lambda state: bool(state.adapters), 60, allow_unavailable=True)
        await client.set_powered(next(iter(client.state.adapters.values())), True)
        yield client


@pytest.fixture
def adapter(client: Client) -> Adapter:
    """The first adapter."""
    return next(iter(client.state.adapters.values()))


@pytest.fixture
async def private(logs: Path, virtual_radios: object) -> AsyncIterator[Keyboard]:
    """An LE keyboard that advertises a resolvable private address."""
    from harness.bluetooth.controllers import Keyboard

    async with Keyboard(logs, private=True) as made:
        yield made


@contextmanager
def recorded_reasons(client: Client, adapter: Adapter, device: Address) -> Iterator[list[Reason]]:
    """Record the reasons of a link while the block runs, starting with the current one."""
    key = (adapter.address, device)
    reasons: list[Reason] = []

    def record(state: State) -> None:
        link = state.links.get(key)
        if link is not None and reasons[-1:] != [link.reason]:
            reasons.append(link.reason)

    record(client.state)
    unsubscribe: Callable[[], None] = client.subscribe(record)
    try:
        yield reasons
    finally:
        unsubscribe()


class BusMonitor:
    """Records all messages on the bus, in the order of delivery."""

    def __init__(self) -> None:
        self.messages: list[Message] = []

    def receive(self, message: Message) -> bool:
        """Record a message. Returns True, so that no reply is sent: a monitor must not answer."""
        self.messages.append(message)
        return True

    def calls_and_changes(self, path: str) -> list[str]:
        """Return the calls for a device, its adapter and the agent, and the changes of the device.

        A call is its name, `Set` includes the property, and a change is `Property=value`.
        """
        adapter = path.rpartition("/")[0]
        recorded: list[str] = []
        for message in self.messages:
            if message.path in (path, adapter, "/org/bluez"):
                recorded += _calls_and_changes(message)
        return recorded


def _calls_and_changes(message: Message) -> list[str]:
    body = unpack_variants(message.body)
    if message.message_type is MessageType.METHOD_CALL:
        if message.member == "Set":
            return [f"Set {body[1]}={body[2]}"]
        reading = ("Get", "GetAll", "GetManagedObjects", "SetDiscoveryFilter")
        return [] if message.member in reading else [message.member or ""]
    if message.message_type is MessageType.SIGNAL and message.member == "PropertiesChanged":
        names = ("Bonded", "Paired", "Trusted", "Pairable")
        return [f"{name}={value}" for name, value in body[1].items() if name in names]
    return []


@pytest.fixture
async def monitor(bluetoothd: object) -> AsyncIterator[BusMonitor]:
    """A monitor of the system bus (`BecomeMonitor` of the D-Bus specification)."""
    bus = await MessageBus(SYSTEM_BUS).connect()
    monitor = BusMonitor()
    await bus.call(
        Message(
            destination="org.freedesktop.DBus",
            path="/org/freedesktop/DBus",
            interface="org.freedesktop.DBus.Monitoring",
            member="BecomeMonitor",
            signature="asu",
            body=[[], 0],
        )
    )
    bus.add_message_handler(monitor.receive)
    yield monitor
    bus.disconnect()
