"""Disconnects a device for `plan.controllers.switching_off`, and remembers when and why."""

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
    """`last` has the latest one of each device."""

    def __init__(self, api: Api, bluez: Client) -> None:
        self._api = api
        self._bluez = bluez
        self.last: Mapping[Address, SwitchedOff] = {}

    async def execute(self, action: SwitchOff) -> None:
        """Raises what the calls raise."""
        if action.is_connected:
            self.last = {**self.last, action.device: SwitchedOff(time.time(), action.idle_seconds)}
            await self._bluez.disconnect(action.device, adapter=action.adapter)
        if not action.idle_seconds:
            # For any version: the status changes meanwhile, and a retry could end a new connection.
            answered = {"metadata": {"annotations": {names.DISCONNECT_ANNOTATION: None}}}
            await self._api.patch(PERIPHERALS, action.device.dashes, answered)
