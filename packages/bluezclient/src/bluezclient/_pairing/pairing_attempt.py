"""One attempt to pair with a device, which ends with a trusted bond or removes the device.

A pairing has succeeded when `Bonded` is true. `Paired` and the reply to `Pair` follow later, after
service discovery. `CancelPairing` is never called: if no pairing is running, it makes bluetoothd
remove the keys from the kernel but keep its files (BlueZ 4423d63a9). `Disconnect` also cancels a
pairing and does not have this problem.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress

from bluezclient._connection.bus import Connection, cancel
from bluezclient._connection.reconnect import ReconnectingClient, reread
from bluezclient._errors import (
    AdapterMissing,
    AdapterUnpowered,
    BluezError,
    DeviceGone,
    NotBonded,
    PairingTimedOut,
    PinRequired,
    StaleKernelKey,
    Unavailable,
)
from bluezclient._model import Device, State
from bluezclient._pairing.agent import Approval
from bluezclient._properties import ADAPTER, DEVICE

# bluetoothd ends a bonding after 120 s (src/adapter.c, BONDING_TIMEOUT) and then always replies.
PAIR_REPLY = 150.0
# The longest wait for service discovery, in seconds. The bond is complete without it.
SERVICES = 30.0
# How long `Pair` may take to reply after it was cancelled, in seconds.
CANCELLATION = 5.0
# Seconds to wait for the HID channels to open, which usually takes a fraction of a second.
OPENING = 10.0
_HIDP = "00001124-0000-1000-8000-00805f9b34fb"
_FIRST = asyncio.FIRST_COMPLETED


class Deadline:
    """An instant on the event loop's clock, given in seconds from now."""

    def __init__(self, seconds: float) -> None:
        self._loop = asyncio.get_running_loop()
        self._at = self._loop.time() + seconds

    def left(self) -> float:
        """Return the seconds until the deadline, or 0 if it has passed."""
        return max(0.0, self._at - self._loop.time())


class PairingAttempt:
    """Calls `Pair` for one device.

    `connection` must be the agent's connection, because `Pair` uses the agent registered by its
    caller.
    """

    def __init__(
        self,
        bluez: ReconnectingClient,
        connection: Connection,
        device: Device,
        approval: Approval,
    ) -> None:
        self._bluez = bluez
        self._connection = connection
        self._device = device
        self._approval = approval

    async def run(self, deadline: Deadline) -> Device:
        """Pair and return the device, bonded and trusted; errors as in `PairingWindow.pair`."""
        pair = asyncio.create_task(
            self._connection.call(self._device.path, DEVICE, "Pair", deadline=PAIR_REPLY),
            name=f"pair {self._device.address}",
        )
        try:
            try:
                await self._until_bonded(pair, deadline)
            except Unavailable:
                raise
            except BluezError:
                # If the device has become bonded in the meantime, the attempt has succeeded.
                if not await self._cancel(pair):
                    raise
            await self._until_services_known(pair, deadline)
            return await self._trust()
        except asyncio.CancelledError:
            await asyncio.shield(self._finish_cancelled(pair))
            raise
        finally:
            await cancel(pair)

    async def _until_bonded(self, pair: asyncio.Task[list[object]], deadline: Deadline) -> None:
        """Wait until the device is bonded, or raise the error that prevented it."""
        address = self._device.address
        state = asyncio.create_task(self._bluez.until(_has_ended(self._device), PAIR_REPLY))
        try:
            await asyncio.wait({pair, state}, timeout=deadline.left(), return_when=_FIRST)
            if state.done() and _is_bonded(state.result(), self._device):
                return
            if state.done():
                # bluetoothd can remove the device before it replies with the error.
                await asyncio.wait({pair}, timeout=CANCELLATION)
                if not pair.done() or pair.exception() is None:
                    raise DeviceGone(f"{address} vanished while it was being paired")
            if not pair.done():
                if await self._read_bonded():
                    return
                raise PairingTimedOut(f"{address} was not paired in time; try again")
            await self._check_reply(pair)
        finally:
            await cancel(state)

    async def _check_reply(self, pair: asyncio.Task[list[object]]) -> None:
        """Check the result after `Pair` has replied: return if bonded, otherwise raise an error."""
        address = self._device.address
        error = pair.exception()
        if await self._read_bonded():
            return
        if error is None:
            raise NotBonded(f"{address} was paired, but no key was stored")
        if isinstance(error, BluezError):
            if error.name == "org.bluez.Error.AlreadyExists":
                raise StaleKernelKey(
                    f"the kernel has a key of {address} that bluetoothd does not have",
                    name=error.name,
                )
            if self._approval.pin_required:
                raise PinRequired(
                    f"{address} requires a PIN or passkey, and none was entered", name=error.name
                ) from error
        raise error

    async def _read_bonded(self) -> bool:
        """Read `Bonded` from bluetoothd; False if the device no longer exists."""
        try:
            return bool(await self._connection.get(self._device.path, DEVICE, "Bonded"))
        except DeviceGone:
            return False

    async def _until_services_known(
        self, pair: asyncio.Task[list[object]], deadline: Deadline
    ) -> None:
        """Wait for service discovery to finish, which is also when `Pair` replies."""
        seconds = min(SERVICES, max(deadline.left(), CANCELLATION))
        known = asyncio.create_task(self._bluez.until(_services_known(self._device.path), seconds))
        try:
            await asyncio.wait({pair, known}, timeout=seconds, return_when=_FIRST)
        finally:
            await cancel(known)

    async def _trust(self) -> Device:
        return await trust(self._bluez, self._connection, self._device.path)

    async def _cancel(self, pair: asyncio.Task[list[object]]) -> bool:
        """Cancel the pairing and remove the device.

        Returns True, and keeps the device, if it has become bonded after all.
        """
        path = self._device.path
        if await self._read_bonded():
            return True
        if not pair.done():
            with suppress(BluezError):
                await self._connection.call(path, DEVICE, "Disconnect")
            await asyncio.wait({pair}, timeout=CANCELLATION)
            if await self._read_bonded():
                return True
        device = self._bluez.state.devices.get(path)
        if device is not None:
            with suppress(BluezError):
                await self._connection.call(device.adapter, ADAPTER, "RemoveDevice", "o", path)
        return False

    async def _finish_cancelled(self, pair: asyncio.Task[list[object]]) -> None:
        """After a cancellation, trust the device if it is bonded, or remove it; never raises."""
        with suppress(BluezError):
            if await self._cancel(pair):
                await self._trust()


async def trust(bluez: ReconnectingClient, connection: Connection, path: str) -> Device:
    """Trust the bonded device at `path`, and return it when bluetoothd has confirmed that."""
    await connection.set(path, DEVICE, "Trusted", "b", True)
    # A device that was reset has a new object. bluetoothd has copied these two properties into it
    # from the old object, without a signal (src/device.c, device_merge_duplicate).
    for name in ("Trusted", "UUIDs"):
        await reread(bluez, path, name)
    state = await bluez.until(_trusted(path), bluez.call_deadline)
    return state.devices[path]


async def open_input(connection: Connection, device: Device) -> None:
    """Open the HID channels of a BR/EDR device that was just paired; never raises `BluezError`.

    `Pair` connects no profile. A Wii Remote then switches itself off, and reconnects only to a host
    that has once opened them (BlueZ `plugins/autopair.c`). Other devices open them by themselves,
    and the call fails with "in progress" or "already connected".
    """
    if _HIDP in device.uuids:
        with suppress(BluezError):
            await connection.call(device.path, DEVICE, "Connect", deadline=OPENING)


def _has_ended(device: Device) -> Callable[[State], bool]:
    """Return a condition: the device is bonded or removed, or its adapter is removed or off."""

    def ended(state: State) -> bool:
        adapter = state.adapter(device.adapter_address)
        if adapter is None or not adapter.powered:
            return True
        current = state.devices.get(device.path)
        return current is None or current.bonded

    return ended


def _is_bonded(state: State, device: Device) -> bool:
    """Return whether the device is bonded.

    If it is not bonded and its adapter is missing or off, raise an error instead.
    """
    current = state.devices.get(device.path)
    if current is not None and current.bonded:
        return True
    adapter = state.adapters.get(device.adapter)
    if adapter is None:
        raise AdapterMissing(f"the adapter vanished while {device.address} was being paired")
    if not adapter.powered:
        raise AdapterUnpowered(
            f"the adapter was turned off while {device.address} was being paired"
        )
    return False


def _services_known(path: str) -> Callable[[State], bool]:
    def known(state: State) -> bool:
        device = state.devices.get(path)
        return device is None or (device.services_resolved and device.paired)

    return known


def _trusted(path: str) -> Callable[[State], bool]:
    def trusted(state: State) -> bool:
        device = state.devices.get(path)
        if device is None:
            raise DeviceGone("the device vanished right after it was bonded")
        return device.trusted

    return trusted
