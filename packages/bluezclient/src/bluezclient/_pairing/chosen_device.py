"""Finds the device that a pairing window was asked to pair among the devices of bluetoothd."""

from __future__ import annotations

from collections.abc import Callable

from bluezclient._address import Address
from bluezclient._connection.reconnect import ReconnectingClient
from bluezclient._errors import AdapterUnpowered, DeadlineExceeded, DeviceUnknown
from bluezclient._model import Device, State
from bluezclient._pairing.pairing_attempt import Deadline
from bluezclient._pairing.private_address import resolves


class ChosenDevice:
    """Tracks the device that the caller wants to pair, given its address and its adapter.

    `path` is its object path, or "" if bluetoothd has not found it yet. An LE device keeps its path
    when it reveals its identity address. `identity_key` is the identity resolving key from the
    device's removed bond. It is needed because without the bond, bluetoothd lists the device under
    its private address.
    """

    def __init__(
        self,
        bluez: ReconnectingClient,
        adapter: Address,
        address: Address,
        identity_key: bytes | None = None,
    ) -> None:
        self._bluez = bluez
        self._adapter = adapter
        self._address = address
        known = bluez.state.device(address, adapter)
        self.path = known.path if known else ""
        self.identity_key = identity_key
        if identity_key and not known:
            for device in bluez.state.devices_of(adapter):
                if device.rssi is not None:
                    self.note(device)

    @property
    def device(self) -> Device | None:
        """The device as it is now, or None if bluetoothd does not know it."""
        return self._bluez.state.devices.get(self.path)

    def note(self, device: Device) -> None:
        """Remember the object path of `device` if it is the chosen device.

        The window calls this for each device that changes.
        """
        key = self.identity_key
        if device.address == self._address or (key and resolves(key, device.address)):
            self.path = device.path

    async def until(
        self, condition: Callable[[Device | None], bool], deadline: Deadline
    ) -> Device | None:
        """Wait for a condition of `device`, and return the device.

        Raises `DeviceUnknown` after the deadline, and `AdapterMissing` or `AdapterUnpowered`.
        """

        def reached(state: State) -> bool:
            require_powered(state, self._adapter)
            return condition(state.devices.get(self.path))

        try:
            state = await self._bluez.until(reached, deadline.left())
        except DeadlineExceeded as error:
            raise DeviceUnknown(self._why_not_found()) from error
        return state.devices.get(self.path)

    def _why_not_found(self) -> str:
        if self.device is not None and self.device.bonded and self.device.connected:
            return f"{self._address} is still connected and keeps its bond; put it in pairing mode"
        return f"{self._address} was not seen; put it in pairing mode"


def require_powered(state: State, adapter: Address) -> None:
    """Raise `AdapterMissing` or `AdapterUnpowered` if the adapter cannot be used."""
    if not state.require_adapter(adapter).powered:
        raise AdapterUnpowered(f"adapter {adapter} is off")
