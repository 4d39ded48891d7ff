"""All sources of the World in one place."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field

from bluezclient import Address, State
from draplugin.driver.cdi import Store
from uinputrelay import Observed

from ..bonds.disk import BondFiles
from ..claims.prepared import prepared_buses, prepared_controllers
from ..world import Uninstall, WindowState, World
from .clock import Clock
from .objects import Objects


@dataclass(frozen=True, slots=True, kw_only=True)
class Sources:
    """Where each part of the World is read; the functions return what is known at the moment."""

    node: str
    namespace: str
    bluez: Callable[[], State]
    relay: Callable[[], Observed | None]
    windows: Callable[[], Mapping[str, WindowState]]
    operators: Callable[[], Mapping[str, frozenset[Address]] | None]
    batteries: Callable[[], Mapping[Address, int]]
    dropped_fields: Callable[[], frozenset[str]]
    uninstall: Callable[[], Uninstall]
    refusal: Callable[[], str]
    objects: Objects
    bonds: BondFiles
    claims: Store
    bond_key: str = ""
    clock: Clock = field(default_factory=Clock)

    @asynccontextmanager
    async def following(self, changed: Callable[..., None]) -> AsyncIterator[None]:
        """Keep the objects and the bond files up to date for as long as the block runs."""
        async with AsyncExitStack() as stack:
            stack.push_async_callback(self.bonds.stop)
            for reflector in self.objects.reflectors:
                reflector.subscribe(changed)
                await stack.enter_async_context(reflector)
            listing = asyncio.create_task(self._report_first_lists(changed), name="first lists")
            stack.callback(listing.cancel)
            yield

    async def _report_first_lists(self, changed: Callable[..., None]) -> None:
        """Report when everything is listed. On a new cluster there is no object to report."""
        for reflector in self.objects.reflectors:
            await reflector.wait_synced()
        changed()

    def observe(self) -> World:
        """Everything that is known at this instant."""
        bluez = self.bluez()
        self.bonds.follow(radio.address for radio in bluez.adapters.values())
        windows, claims = self.windows(), tuple(self.claims.prepared())
        return World(
            now=self.clock.now(ignore_steps=bool(windows)),
            node=self.node,
            namespace=self.namespace,
            bluez=bluez,
            relay=self.relay(),
            cluster=self.objects.read(),
            bond_files=self.bonds.read(),
            prepared=tuple(prepared_controllers(claims)),
            claimed_buses=frozenset(prepared_buses(claims)),
            corrupt_files=tuple(map(str, self.claims.corrupt_files().values())),
            windows=windows,
            operators=self.operators(),
            batteries=self.batteries(),
            taints_kept="taints" not in self.dropped_fields(),
            uninstall=self.uninstall(),
            refusal=self.refusal(),
            bond_key=self.bond_key,
        )
