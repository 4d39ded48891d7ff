"""Starts a plan's actions, and passes its desired states to the components that apply them.

Examples are the desired state of the relay, the pairing windows and the ResourceSlice.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field

from draplugin import Device, SlicePublisher

from ..plan.claims.readers import PodWarning
from ..plan.health import Health
from ..plan.plan import Plan
from .api.node_events import NodeEvents
from .api.slice_publication import Publication
from .bluez.le_commands import LeCommands
from .bluez.pairing_windows import PairingWindows
from .bluez.storage import BondStorage
from .relay_connection import RelayConnection
from .retrying_runner import RetryingRunner


@dataclass(slots=True)
class PlanDispatcher:
    """Passes each part of a plan to the component that applies it.

    The components then reconcile their parts independently of each other.
    """

    runner: RetryingRunner
    windows: PairingWindows
    relay: RelayConnection
    slices: SlicePublisher
    storage: BondStorage
    events: NodeEvents
    le_commands: LeCommands
    set_receipts: Callable[[frozenset[str] | None], None] = lambda _: None
    set_health: Callable[[Health | None], None] = lambda _: None
    set_pod_warnings: Callable[[frozenset[PodWarning] | None], None] = lambda _: None
    _publication: Publication = field(default_factory=Publication)

    def apply(self, plan: Plan) -> float | None:
        """Start the actions of a plan, and give each component its desired state.

        Return the seconds until a delayed update of the ResourceSlice is due, or None if none is.
        """
        self.windows.set_desired(plan.windows)
        self.le_commands.set_desired(plan.le_devices)
        self.runner.submit(plan.actions)
        self.set_receipts(plan.receipts)
        self.set_health(plan.health)
        self.set_pod_warnings(plan.pod_warnings)
        self.events.set_problem(plan.problem)
        if plan.relay is not None:
            self.relay.apply(plan.relay)
        if plan.storage is not None:
            self.storage.apply(plan.storage)
        return None if plan.devices is None else self._publish(plan.devices)

    def _publish(self, devices: tuple[Device, ...]) -> float | None:
        now = asyncio.get_running_loop().time()
        publishable = self._publication.offer(devices, now)
        if publishable is not None:
            self.slices.set_devices(publishable or None)
        due = self._publication.due(now)
        return due - now if due > now else None

    async def stop(self) -> None:
        """Cancel the running actions and commands, and close the pairing windows."""
        self.events.stop()
        self.set_pod_warnings(frozenset())
        await self.runner.stop()
        await self.le_commands.stop()
        await self.windows.stop()
