"""Reports the health of controllers to the kubelet whenever it changes."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence

from draplugin import DeviceHealth

from ...plan.health import Health

# A report is valid for ten years and is never repeated, so that an idle operator stays idle. The
# kubelet forgets all reports when the operator's stream ends (pkg/kubelet/cm/dra/manager.go,
# HandleWatchResourcesStream).
VALID_FOR = 10 * 365 * 24 * 3600  # seconds


class HealthReports:
    """The stream of reports that tells the kubelet the health of the claimed controllers.

    `pool` is the name of the pool of devices, which is the name of the node.
    """

    def __init__(self, pool: str) -> None:
        self._pool = pool
        self._desired: Health = {}
        self._changed = asyncio.Event()

    def set_desired(self, health: Health | None) -> None:
        """Set the health of the claimed controllers, and report it if it has changed.

        None keeps the previous value.
        """
        if health is not None and health != self._desired:
            self._desired = health
            self._changed.set()

    async def reports(self) -> AsyncIterator[Sequence[DeviceHealth]]:
        """Yield the health of all claimed controllers, at once and then after each change.

        Nothing is yielded while no controller is claimed.
        """
        while True:
            self._changed.clear()
            if items := self._desired.items():
                yield [DeviceHealth(self._pool, name, *state, VALID_FOR) for name, state in items]
            await self._changed.wait()
