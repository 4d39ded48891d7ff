"""A DRA driver for printers on the network. A pod that claims a printer gets its address.

The argument selects one of three programs:

    publisher       runs once in the cluster, publishes each printer as a pool, and sets its header
    plugin          runs on each node, and prepares the claims of that node's pods
    printer HOST    stands for a real printer on port 9100, or on PORT, and logs each job

A claim changes its printer: the header on each page names the claim, and shows its parameter
`stamp`. Only the publisher makes and undoes that change, because no node knows whether a pod on
another node still needs it.
"""

import asyncio
import json
import logging
import os
import sys
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from contextlib import asynccontextmanager, closing, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from draplugin import (
    Allocation,
    Api,
    Claim,
    ClaimRef,
    Device,
    NodeEnvironment,
    Plugin,
    Prepared,
    Refused,
    cdi,
    wait_for_termination,
)
from draplugin.driver.claims import from_object
from draplugin.driver.slices import DevicePool, PoolPublisher
from draplugin.kube import DEVICECLASSES, RESOURCECLAIMS, ApiError, Object, Reflector
from draplugin.parameters import parameters_for

DRIVER = "printers.example.com"
FLOOR_LABEL = f"{DRIVER}/floor"
# The seconds between two checks of the headers, and the longest wait for a printer.
INTERVAL = 1.0
TIMEOUT = 8.0
_log = logging.getLogger("printers")


@dataclass
class Printer:
    """A printer at `host:port`. With a `floor`, only the nodes on that floor can reach it."""

    address: str
    floor: str = ""

    async def send(self, line: str) -> str:
        """Send one line to the printer, and return its answer. Raises OSError."""
        host, _, port = self.address.rpartition(":")
        async with asyncio.timeout(TIMEOUT):
            reader, writer = await asyncio.open_connection(host, int(port))
            with closing(writer):
                writer.write(f"{line}\n".encode())
                return (await reader.readline()).decode().strip()


def read_printers(file: Path) -> dict[str, Printer]:
    """Return the printers in a JSON file by name."""
    return {name: Printer(**fields) for name, fields in json.loads(file.read_text()).items()}


def pool_of(name: str, printer: Printer) -> DevicePool:
    """Return the pool of one printer, for the nodes that can reach it."""
    devices = [Device(name, {"name": name})]
    if printer.floor:
        return DevicePool(devices, node_selector={FLOOR_LABEL: printer.floor})
    return DevicePool(devices, all_nodes=True)


@dataclass
class Parameters:
    """What a claim or its DeviceClass can ask for."""

    stamp: Literal["", "draft", "confidential"] = ""


def header_for(claim: Claim, allocation: Allocation) -> str:
    """Return the header that a claim needs on a printer. Raises Refused for a wrong parameter."""
    return f"{claim.uid} {parameters_for(claim, allocation, Parameters).stamp}".strip()


def wanted_header(name: str, claims: Iterable[Object]) -> str:
    """Return the header of the claim that has a printer, or an empty header if there is none."""
    for stored in claims:
        allocated = stored.get("status", {}).get("allocation", {}).get("devices", {})
        if all(result["device"] != name for result in allocated.get("results", ())):
            continue
        # One user's mistake must not stop the publisher. `prepare` reports it to that user.
        with suppress(Refused):
            claim = from_object(stored, DRIVER)
            for allocation in claim.allocations:
                if allocation.device == name and not allocation.admin_access:
                    return header_for(claim, allocation)
    return ""


async def keep_header(api: Api, claims: Reflector, name: str, printer: Printer) -> None:
    """Keep the header of a printer as its claim needs it. `claims` watches all claims."""
    await claims.wait_synced()
    while True:
        try:
            header = await printer.send("@get")
            if header != wanted_header(name, claims.items.values()):
                # An outdated watch could reset a printer that has a new claim. A list is current.
                wanted = wanted_header(name, await api.list(RESOURCECLAIMS))
                if header != wanted:
                    await printer.send(f"@set {wanted}")
        except (ApiError, OSError) as error:
            _log.warning("cannot check the header of %s: %s", name, error)
        await asyncio.sleep(INTERVAL)


@asynccontextmanager
async def publisher(api: Api, printers: Mapping[str, Printer]) -> AsyncIterator[None]:
    """Publish the printers, and keep their headers right, until the context ends."""
    device_class = (DEVICECLASSES, "printer")
    async with (
        PoolPublisher(api, DRIVER, owner="printers", deleted_with=device_class) as pools,
        Reflector(api, RESOURCECLAIMS) as claims,
    ):
        pools.set_pools({name: pool_of(name, printer) for name, printer in printers.items()})
        tasks = [asyncio.create_task(keep_header(api, claims, *item)) for item in printers.items()]
        try:
            yield
        finally:
            for task in tasks:
                task.cancel()


async def wait_for_header(printer: Printer, header: str) -> None:
    """Wait until the publisher has given the printer this header. Raises Refused."""
    with suppress(OSError):  # this includes TimeoutError
        async with asyncio.timeout(TIMEOUT):
            while await printer.send("@get") != header:  # noqa: ASYNC110 - it has no events
                await asyncio.sleep(0.1)
            return
    raise Refused(f"check that the printer at {printer.address} and printer-publisher are running")


@dataclass
class Addresses:
    """Prepares the printers in `file`."""

    file: Path

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        """Give the containers the address of each printer, in a variable for its request."""
        # The kubelet updates the file when the ConfigMap changes.
        printers = read_printers(self.file)
        prepared = []
        for allocation in claim.allocations:
            if allocation.device not in printers:
                raise Refused(f"add the printer {allocation.device} to the ConfigMap printers")
            # The plugin does not notice if an outdated pool offers the printer a second time.
            if allocation.pool != allocation.device:
                raise Refused(f"the pool {allocation.pool} is outdated; create the claim again")
            if not allocation.admin_access:
                await wait_for_header(printers[allocation.device], header_for(claim, allocation))
            request = allocation.request.partition("/")[0].upper().replace("-", "_")
            env = {f"PRINTER_{request}": printers[allocation.device].address}
            prepared.append(Prepared(allocation.device, allocation.pool, env=env))
        return prepared

    async def unprepare(self, ref: ClaimRef) -> None:
        """Do nothing: the plugin deletes the CDI file, and the publisher resets the printer."""


def plugin(environment: NodeEnvironment, file: Path) -> Plugin:
    """Return the plugin of a node. It publishes nothing."""
    store = cdi.Store(environment.cdi_dir, f"{DRIVER}/printer")
    return Plugin(environment, DRIVER, Addresses(file), store)


class StandIn:
    """Stands for a real printer. `@set TEXT` sets its header, and `@get` asks for it."""

    header = ""

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Answer one line. Any line that is not a command is a print job, which is logged."""
        line = (await reader.readline()).decode(errors="replace").strip()
        if line.startswith("@set"):
            self.header = line.removeprefix("@set").strip()
            _log.info("the header is now %r", self.header)
        if line.startswith("@"):
            writer.write(f"{self.header}\n".encode())
        else:
            _log.info("printing %r with the header %r", line, self.header)
            writer.write(f"printed: {line}\n".encode())
        writer.close()


async def main(arguments: Sequence[str]) -> None:
    """Run one of the three programs until it is terminated."""
    file = Path(os.environ.get("PRINTERS", "/etc/printers/printers.json"))
    match arguments:
        case ["publisher"]:
            async with await Api.connect() as api, publisher(api, read_printers(file)):
                await wait_for_termination()
        case ["plugin"]:
            async with NodeEnvironment.from_environment() as environment, plugin(environment, file):
                await wait_for_termination()
        case ["printer", host]:
            port = int(os.environ.get("PORT", "9100"))
            async with await asyncio.start_server(StandIn().serve, host, port) as server:
                _log.info("listening on port %d", server.sockets[0].getsockname()[1])
                await wait_for_termination()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    asyncio.run(main(sys.argv[1:]))
