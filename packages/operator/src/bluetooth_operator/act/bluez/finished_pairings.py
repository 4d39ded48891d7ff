"""Executes the last step of an interrupted pairing, and remembers which pairings are finished."""

from __future__ import annotations

import logging
from collections.abc import Mapping

from bluezclient import Address, BluezError, Client, Unavailable

from ...plan.actions import OpenInput, log_keys
from ...world import WindowState

_log = logging.getLogger(__name__)


class FinishedPairings:
    """Executes `OpenInput` actions, and remembers for which PairingRequests none is needed."""

    def __init__(self, bluez: Client) -> None:
        self._bluez = bluez
        self._requests: dict[Address, str] = {}

    def observe(self, windows: Mapping[str, WindowState]) -> Mapping[Address, str]:
        """Return the UID of the last PairingRequest that this process has finished, by device.

        `windows` is the state of the pairing windows. A window finishes its own pairing.
        """
        for uid, window in windows.items():
            if window.paired is not None:
                self._requests[window.paired] = uid
        return dict(self._requests)

    async def execute(self, action: OpenInput) -> None:
        """Try once to open the HID channels. Raises `Unavailable` if bluetoothd is not running."""
        try:
            await self._bluez.connect(action.device, adapter=action.adapter, force=True)
        except Unavailable:
            raise
        except BluezError as error:
            # The device is switched off, or has opened the channels by itself.
            message = "did not open the HID channels of %s: %s"
            _log.info(message, action.device, error, extra=log_keys(action))
        self._requests[action.device] = action.request
