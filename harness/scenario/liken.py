"""A fake of liken's DRA driver, which publishes a node's devices. The fake publishes only radios.

It follows what the project knows about that driver: the attribute `driver` of a radio names its
kernel driver, and a claim for a radio gives access to /dev/uhid.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

from draplugin import (
    Claim,
    ClaimRef,
    Device,
    DeviceNode,
    NodeEnvironment,
    Plugin,
    Prepared,
    SlicePublisher,
    cdi,
)
from draplugin.kube import Api

DRIVER = "liken.sh"


class _Radios:
    """The part of the fake liken driver that prepares claims for radios."""

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        """Give the containers access to /dev/uhid."""
        nodes = (DeviceNode("/dev/uhid"),)
        return [Prepared(item.device, item.pool, device_nodes=nodes) for item in claim.allocations]

    async def unprepare(self, ref: ClaimRef) -> None:
        """Do nothing: the plugin deletes the CDI file."""


@asynccontextmanager
async def radio_driver(api: Api, node: str, *radios: str) -> AsyncIterator[None]:
    """Run the fake liken driver on this node while the block runs, and publish these radios."""
    environment = NodeEnvironment(api, node)
    plugin = Plugin(
        environment, DRIVER, _Radios(), cdi.Store(environment.cdi_dir, f"{DRIVER}/radio")
    )
    async with plugin, SlicePublisher(api, DRIVER, node) as slices:
        slices.set_devices(Device(radio, {"driver": "btusb"}) for radio in radios)
        yield
