"""Disconnects a device that is idle or that a user wants off, and remembers when and why.

`plan.claims.switching_off` decides which devices these are.
"""

from __future__ import annotations

import time
from collections.abc import Mapping

from bluezclient import Address, Client
from draplugin.kube import Api

from ... import names
from ...kinds.resources import PERIPHERALS
from ...plan.actions import SwitchOff
from ...world import SwitchedOff


class SwitchOffs:
    """Disconnects devices that are idle or whose user has requested it, and records that.

    `last` stores the time and the cause of the latest such disconnection of each device.
    """

    def __init__(self, api: Api, bluez: Client) -> None:
        self._api = api
        self._bluez = bluez
        self.last: Mapping[Address, SwitchedOff] = {}

    async def execute(self, action: SwitchOff) -> None:
        """Disconnect an idle device, or a device whose disconnection a user has requested.

        Nothing is disconnected unless `action.is_connected` is true. A user's request is an
        annotation on the Peripheral, which is then removed. Errors of bluetoothd and of the API
        server are passed on.
        """
        if action.is_connected:
            self.last = {**self.last, action.device: SwitchedOff(time.time(), action.idle_seconds)}
            await self._bluez.disconnect(action.device, adapter=action.adapter)
        if not action.idle_seconds:
            # The patch has no precondition on the resource version. The status changes meanwhile,
            # and a retry after a conflict could end a new connection.
            answered = {"metadata": {"annotations": {names.DISCONNECT_ANNOTATION: None}}}
            await self._api.patch(PERIPHERALS, action.device.dashes, answered)
