"""A DRA driver for USB serial sticks, which can be unplugged at any time."""

import asyncio
import hashlib
import logging
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import pyudev
from aiohttp import web
from draplugin import (
    Allocation,
    Claim,
    ClaimRef,
    Device,
    DeviceHealth,
    DeviceNode,
    NodeEnvironment,
    Plugin,
    Prepared,
    Refused,
    SlicePublisher,
    Taint,
    cdi,
    cut_string,
    parameters_for,
    wait_for_termination,
)

DRIVER = "serial.example.com"
UNPLUGGED = Taint(f"{DRIVER}/unplugged", "NoExecute")
PROBE_PORT = 8080
log = logging.getLogger(DRIVER)


@dataclass(frozen=True)
class Parameters:
    """What a claim can set: the path of the stick in its containers, instead of /dev/REQUEST."""

    path: Path | None = None

    def __post_init__(self) -> None:
        if self.path and (self.path.parent != Path("/dev") or self.path.name == ".."):
            raise ValueError("path must be a name in /dev")


@dataclass(frozen=True)
class Stick:
    """A serial port. `connection` changes each time its stick is plugged in."""

    node: str
    connection: str
    attributes: dict[str, str]


def scan() -> dict[str, Stick]:
    """Return the ports by a name that, unlike ttyUSB0, does not depend on the order of plugging."""
    sticks = {}
    for tty in pyudev.Context().list_devices(subsystem="tty", sys_name="tty[AU]*"):
        with suppress(KeyError, AttributeError):  # it is not on USB, or is just being unplugged
            usb = tty.find_parent("usb", "usb_device")
            port = tty.find_parent("usb", "usb_interface").sys_name.partition(":")[2]
            attributes = {name: usb.attributes.asstring(name) for name in ("idVendor", "idProduct")}
            # A stick without a serial number is known by its socket.
            serial = (usb.attributes.get("serial") or b"").decode(errors="replace")
            attributes["serial"] = cut_string(serial or usb.sys_name)
            name = hashlib.sha256(f"{attributes} {port}".encode()).hexdigest()[:12]
            sticks[f"stick-{name}"] = Stick(tty.device_node, usb.device_node, attributes)
    return sticks


def devices(sticks: dict[str, Stick], prepared: Sequence[Prepared]) -> Iterator[Device]:
    """Taint each stick whose pod has the device number of an earlier connection.

    The kernel gives that number to the next device, and a running container cannot get another.
    """
    present = {name: stick.connection for name, stick in sticks.items()}
    lost = {
        device.device
        for device in prepared
        if device.annotations["connection"] != present.get(device.device)
    }
    for name in sorted(sticks.keys() | lost):
        attributes = sticks[name].attributes if name in sticks else {}
        yield Device(name, attributes, (UNPLUGGED,) if name in lost else ())


class Sticks:
    """Prepares sticks, and keeps the published devices up to date."""

    def __init__(self, store: cdi.Store, pool: str) -> None:
        self.store = store
        self.pool = pool

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        """Give the claim's containers the node of each stick."""
        return [self._prepare(claim, allocation) for allocation in claim.allocations]

    def _prepare(self, claim: Claim, allocation: Allocation) -> Prepared:
        stick = scan().get(allocation.device)
        if stick is None:
            raise Refused(f"plug in {allocation.device}")
        # The kubelet can repeat the call while the containers run with the number that they have.
        earlier = {device.device: device.annotations for device in self.store.devices(claim.uid)}
        request = allocation.request.partition("/")[0]
        path = str(parameters_for(claim, allocation, Parameters).path or f"/dev/{request}")
        return Prepared(
            allocation.device,
            allocation.pool,
            device_nodes=(DeviceNode(path, host_path=stick.node, file_mode=0o666),),
            annotations=earlier.get(allocation.device, {"connection": stick.connection}),
            status={"data": {"tty": stick.node}},
        )

    async def unprepare(self, ref: ClaimRef) -> None:
        """Log what the claim had. A driver that changes a device would use UndoLog here."""
        for device in self.store.devices(ref.uid):
            log.info("%s has released %s", ref, device.device_nodes[0].host_path)

    def _devices(self) -> Iterator[Device]:
        prepared = [device for claim in self.store.prepared() for device in claim.devices]
        return devices(scan(), prepared)

    async def publish(self, slices: SlicePublisher) -> None:
        """Look at the sticks and the claims twice a second. Only a change causes a request."""
        while True:
            slices.set_devices(self._devices())
            await asyncio.sleep(0.5)

    async def health(self) -> AsyncIterator[Sequence[DeviceHealth]]:
        """Report each stick for the status of its pod. The kubelet forgets a report after 30 s."""
        while True:
            yield [DeviceHealth(self.pool, it.name, not it.taints) for it in self._devices()]
            await asyncio.sleep(10)


@asynccontextmanager
async def make(environment: NodeEnvironment) -> AsyncIterator[Plugin]:
    """Run the driver until the context ends."""
    sticks = Sticks(cdi.Store(environment.cdi_dir, f"{DRIVER}/tty"), pool=environment.node)
    async with (
        Plugin(environment, DRIVER, sticks, sticks.store) as plugin,
        SlicePublisher(environment.api, DRIVER, environment.node) as slices,
        asyncio.TaskGroup() as tasks,
    ):
        publishing = tasks.create_task(sticks.publish(slices))
        yield plugin
        publishing.cancel()


async def answer_probes(plugin: Plugin, port: int) -> web.ServerRunner:
    """Answer the liveness probe. It fails if the driver hangs, or if its sockets are gone."""

    async def answer(_: web.BaseRequest) -> web.Response:
        return web.Response(status=200 if plugin.listening else 503)

    runner = web.ServerRunner(web.Server(answer, access_log=None))
    await runner.setup()
    await web.TCPSite(runner, port=port).start()
    return runner


async def main() -> None:
    """Run the driver in a pod until it is terminated."""
    async with NodeEnvironment.from_environment() as environment, make(environment) as plugin:
        await answer_probes(plugin, PROBE_PORT)
        await wait_for_termination()


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    asyncio.run(main())
