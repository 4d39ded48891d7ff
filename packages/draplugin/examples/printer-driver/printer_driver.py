"""A DRA driver for printers on the network. A pod that claims a printer gets its address.

The argument selects one of three programs:

    publisher       runs once in the cluster, and publishes each printer as a pool
    plugin          runs on each node, and prepares the claims of that node's pods
    printer HOST    stands for a real printer on port 9100, or on PORT, and logs each job
"""

import asyncio
import json
import logging
import os
import sys
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from draplugin import (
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
from draplugin.driver.slices import DevicePool, PoolPublisher
from draplugin.kube import DEVICECLASSES

DRIVER = "printers.example.com"
FLOOR_LABEL = f"{DRIVER}/floor"
_log = logging.getLogger("printers")


@dataclass
class Printer:
    """A printer at `host:port`. With a `floor`, only the nodes on that floor can reach it."""

    address: str
    floor: str = ""


def read_printers(file: Path) -> dict[str, Printer]:
    """Return the printers in a JSON file by name."""
    return {name: Printer(**fields) for name, fields in json.loads(file.read_text()).items()}


def pool_of(name: str, printer: Printer) -> DevicePool:
    """Return the pool of one printer, for the nodes that can reach it."""
    devices = [Device(name, {"name": name})]
    if printer.floor:
        return DevicePool(devices, node_selector={FLOOR_LABEL: printer.floor})
    return DevicePool(devices, all_nodes=True)


@asynccontextmanager
async def publisher(api: Api, printers: Mapping[str, Printer]) -> AsyncIterator[None]:
    """Publish the printers until the context ends."""
    device_class = (DEVICECLASSES, "printer")
    async with PoolPublisher(api, DRIVER, owner="printers", deleted_with=device_class) as pools:
        pools.set_pools({name: pool_of(name, printer) for name, printer in printers.items()})
        yield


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
            request = allocation.request.partition("/")[0].upper().replace("-", "_")
            env = {f"PRINTER_{request}": printers[allocation.device].address}
            prepared.append(Prepared(allocation.device, allocation.pool, env=env))
        return prepared

    async def unprepare(self, ref: ClaimRef) -> None:
        """Do nothing: the plugin deletes the CDI file."""


def plugin(environment: NodeEnvironment, file: Path) -> Plugin:
    """Return the plugin of a node. It publishes nothing."""
    store = cdi.Store(environment.cdi_dir, f"{DRIVER}/printer")
    return Plugin(environment, DRIVER, Addresses(file), store)


async def print_job(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Log one line as a print job, and confirm it."""
    line = await reader.readline()
    _log.info("printing %r", line)
    writer.write(b"printed: " + line)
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
            async with await asyncio.start_server(print_job, host, port) as server:
                _log.info("listening on port %d", server.sockets[0].getsockname()[1])
                await wait_for_termination()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    asyncio.run(main(sys.argv[1:]))
