"""The whole operator in this process: a real API server, a fake bluetoothd on a real bus, a fake
relay behind its real socket, and a fake kubelet.
"""

from __future__ import annotations

import asyncio
import tempfile
import threading
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar, cast

import pytest
from bluetooth_operator.config import Config
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.run import run
from bluezclient import Address
from bluezclient.testing import FakeBluez, Peer
from dbus_fast.aio import MessageBus
from draplugin.kube import LEASES, NODES, RESOURCESLICES, SECRETS, Api, NotFound, Object, Resource
from draplugin.testing._kubelet import FakeKubelet
from uinputrelay import AbsInfo, DesiredState, NodeState, Observed, PeripheralState, Snapshot
from uinputrelay._daemon import Daemon

from harness.cluster.kubectl import Kubectl
from harness.scenario.system import NAMESPACE, install
from harness.waiting import until

NODE = "desk"
RADIO, PAD = Address("04:4A:69:66:92:27"), Address("A0:AB:51:33:B7:12")

PAD_NODE = Snapshot(
    *("Pad", 5, 0x054C, 0x0CE6, 1),
    types={0: (), 1: (0x130, 0x131), 3: (0, 1, 3, 4)},
    absinfo={code: AbsInfo(128, 0, 255) for code in (0, 1, 3, 4)},
)
KEYBOARD = Address("DC:2C:26:00:11:22")
KEYS_NODE = Snapshot("Keys", 5, 0x05AC, 0x0255, 1, types={0: (), 1: tuple(range(1, 89))})

T = TypeVar("T")


class FakeRelay:
    """An engine that has one mirror for each desired peripheral, as if it had connected once.

    It accepts each guest, and has no free player for it.
    """

    def __init__(self) -> None:
        self.desired = DesiredState()
        self._publish: Callable[[Observed], None] = lambda _: None
        self._stopped = threading.Event()

    def watch(self, on_change: Callable[[Observed], None]) -> None:
        self._publish = on_change

    def run(self) -> None:
        self.submit(self.desired)
        self._stopped.wait()

    def submit(self, desired: DesiredState) -> None:
        self.desired = desired
        mirror = NodeState(PAD_NODE, "/dev/input/event7", 13, 71, connected=True)
        keys = NodeState(KEYS_NODE, "/dev/input/event8", 13, 72, connected=True)
        states = tuple(
            PeripheralState(
                it.address, (keys if it.address == KEYBOARD.colons else mirror,), guest=it.guest
            )
            for it in desired.peripherals
        )
        self._publish(Observed(states, desired_digest=desired.digest))

    def ping(self, respond: Callable[[], None]) -> None:
        respond()

    def refresh(self) -> None:
        """Do nothing: there are no counters."""

    def stop(self) -> None:
        self._stopped.set()

    def close(self) -> None:
        """Do nothing: there are no devices."""


@dataclass
class System:
    """Everything that the operator talks to, and the operator itself."""

    api: Api
    bluez: FakeBluez
    relay: FakeRelay
    kubelet: FakeKubelet
    config: Config
    namespace: str
    task: asyncio.Task[None] | None = None

    def start(self) -> None:
        """Start the operator."""
        self.task = asyncio.create_task(run(self.config))

    async def stop(self) -> None:
        """End the operator as SIGTERM does; raises what it died of before."""
        if self.task is not None:
            self.task.cancel()
            with suppress(asyncio.CancelledError):
                await self.task
        self.task = None

    def turn_on(self, address: Address = PAD) -> Peer:
        """Add a controller whose pairing buttons are held."""
        peer = Peer(address, "Pad")
        self.bluez.peers.append(peer)
        return peer

    async def crash_bluetoothd(self) -> None:
        """End bluetoothd as SIGKILL does."""
        self.bluez.crash()
        await cast("MessageBus", self.bluez.bus).release_name("org.bluez")

    def write_bond(self, address: Address = PAD, key: str = "1") -> None:
        """Write the files that bluetoothd writes after a pairing."""
        folder = self.config.bluetooth / RADIO.colons / address.colons
        folder.mkdir(parents=True, exist_ok=True)
        cache = self.config.bluetooth / RADIO.colons / "cache"
        cache.mkdir(exist_ok=True)
        (cache / address.colons).write_text("[ServiceRecords]\n0x00010001=35\n")
        general = "[General]\nName=Pad\nClass=0x002508\nSupportedTechnologies=BR/EDR;\n"
        services = "Services=00001124-0000-1000-8000-00805f9b34fb;\n"
        temporary = folder / "info.ABC123"
        temporary.write_text(f"{general}{services}\n[LinkKey]\nKey={key * 32}\nType=4\n")
        temporary.rename(folder / "info")

    async def wait_for(
        self,
        resource: Resource,
        name: str,
        expected: Callable[[Object], object],
        namespace: str | None = None,
    ) -> Object:
        """An object, as soon as it exists and is as expected."""

        async def look() -> Object:
            try:
                return await self.api.get(resource, name, namespace)
            except NotFound:
                return {}

        def matches(found: Object) -> object:
            return found and expected(found)

        return await until(look, f"{resource.kind} {name}", accept=matches)

    async def create_request(self) -> None:
        """Create a PairingRequest for the radio, without an approved device."""
        body = {
            "apiVersion": PAIRINGREQUESTS.api_version,
            "kind": PAIRINGREQUESTS.kind,
            "metadata": {"name": "pad", "namespace": self.namespace},
            "spec": {"adapter": RADIO.dashes},
        }
        await self.api.create(PAIRINGREQUESTS, body)

    async def gone(self, resource: Resource, name: str, namespace: str | None = None) -> None:
        """Wait until an object does not exist."""

        async def look() -> bool:
            try:
                await self.api.get(resource, name, namespace)
            except NotFound:
                return True
            return False

        await until(look, f"no {resource.kind} {name}")

    async def ready(self) -> None:
        """Wait until the readiness probe of the operator's container would succeed."""

        async def look() -> dict[str, str]:
            return {path.name: path.read_text() for path in self.config.health.glob("[!.]*")}

        await until(
            look, "a ready operator", accept=lambda files: files.keys() == {"alive", "ready"}
        )

    async def bluez_property(self, path: str, name: str, value: object) -> None:
        """Wait until a property of a radio or a device of bluetoothd has this value."""

        async def look() -> object:
            interfaces = self.bluez.objects.get(path, {}).values()
            return next((found[name] for found in interfaces if name in found), None)

        await until(look, f"{path} {name}={value}", accept=lambda found: found == value)


@pytest.fixture
def folder() -> Iterator[Path]:
    """A folder with a path that is short enough for unix sockets (unix(7))."""
    with tempfile.TemporaryDirectory(prefix="op-", dir="/tmp") as path:
        Path(path, "bluetooth").mkdir()
        Path(path, "health").mkdir()
        yield Path(path)


@pytest.fixture
async def system(
    api: Path, kubectl: Kubectl, namespace: str, private_bus_address: str, folder: Path
) -> AsyncIterator[System]:
    """The system without the operator, on a cluster without objects of earlier tests."""
    install(kubectl)
    config = Config(
        node=NODE,
        namespace=NAMESPACE,
        kubeconfig=api,
        bluetooth=folder / "bluetooth",
        bus=private_bus_address,
        refused=folder / "refused",
        relay=folder / "relay.sock",
        cdi=folder / "cdi",
        kubelet=folder / "kubelet",
        health=folder / "health",
    )
    relay, ready = FakeRelay(), asyncio.Event()
    serving = asyncio.create_task(Daemon(relay, str(config.relay)).serve(ready))  # type: ignore[arg-type]
    await ready.wait()
    async with (
        await Api.connect(api, manager="test") as client,
        FakeBluez.on_bus(private_bus_address) as bluez,
        FakeKubelet(folder / "kubelet") as kubelet,
    ):
        bluez.add_adapter(RADIO)
        await client.create(NODES, {"metadata": {"name": NODE}})
        made = System(client, bluez, relay, kubelet, config, namespace)
        yield made
        await made.stop()
        await clean(client)
        await client.delete(NODES, NODE)
    serving.cancel()
    with suppress(asyncio.CancelledError):
        await serving


async def clean(api: Api) -> None:
    """Delete all objects as if the cluster had gone: nothing is unpaired."""
    for resource in (PERIPHERALS, ADAPTERS, PAIRINGREQUESTS):
        for item in await api.list(resource):
            name, where = item["metadata"]["name"], item["metadata"].get("namespace")
            patch: dict[str, Any] = {"metadata": {"finalizers": None}}
            with suppress(NotFound):
                await api.patch(resource, name, patch, where)
            await api.delete(resource, name, where)
    for item in await api.list(SECRETS, NAMESPACE):
        await api.delete(SECRETS, item["metadata"]["name"], NAMESPACE)
    for item in await api.list(LEASES, NAMESPACE):
        await api.delete(LEASES, item["metadata"]["name"], NAMESPACE)
    for item in await api.list(RESOURCESLICES):
        await api.delete(RESOURCESLICES, item["metadata"]["name"])
