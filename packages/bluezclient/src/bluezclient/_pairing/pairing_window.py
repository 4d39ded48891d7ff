"""A pairing window: lists the devices in range, and pairs with the device that the caller chooses.

An open window only runs discovery. The adapter is pairable, and the agent accepts the device, only
while `pair` runs. The D-Bus calls are, in this order: RegisterAgent, StartDiscovery; then for each
pairing StopDiscovery, Pairable=true, Pair, Trusted=true, Pairable=false, and Connect for a BR/EDR
input device. The agent, the discovery session and a running `Pair` end with the bus connection that
started them, so all of them use the agent's connection.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress

from bluezclient._connection.bus import cancel
from bluezclient._connection.reconnect import ReconnectingClient
from bluezclient._deprecated import with_old_names
from bluezclient._pairing.agent import Approval, Capability, Prompt, PromptHandler
from bluezclient._pairing.agent_registration import AgentRegistration, agent_registration
from bluezclient._pairing.chosen_device import ChosenDevice, require_powered
from bluezclient._pairing.discovery import Discovery
from bluezclient._pairing.pairing_attempt import Deadline, PairingAttempt, open_input, trust
from bluezclient._pairing.private_address import RemovedKeys
from bluezclient._pairing.resumable import Resumable
from bluezclient._pairing.seen_devices import SeenDevice, SeenDevices
from bluezclient._pairing.silence import until_silent
from bluezclient._pairing.unpair import remove_device
from bluezclient.address import Address
from bluezclient.errors import (
    AuthenticationFailed,
    BluezError,
    BusLost,
    Busy,
    CallFailed,
    DeviceGone,
    DeviceUnknown,
    DeviceUnreachable,
    PairingCanceled,
    PairingTimedOut,
    StaleKernelKey,
)
from bluezclient.model import Adapter, Device, State
from bluezclient.properties import ADAPTER, DEVICE

log = logging.getLogger("bluezclient.pairing_window")

# Some gamepads pair more reliably a while after discovery has ended (bluest #44, 8BitDo, Xbox LE).
PAUSE_AFTER_DISCOVERY = 0.5  # seconds
# `Discovering` becomes true shortly after StartDiscovery. If it is still false after this time, the
# discovery session has ended.
RESTART_AFTER = 1.0  # seconds
_LAST_WITH_ALL_SIGNALS = (5, 87)  # see `Discovery._report_each_signal_change`

# Returns the identity key in the bond of an adapter and a device, if there is one.
IdentityKey = Callable[[Address, Address], bytes | None]


@with_old_names
class PairingWindow(Resumable[tuple[str, str]]):
    """An open pairing window, created by `Client.pairing_window`."""

    def __init__(
        self,
        bluez: ReconnectingClient,
        adapter: Address,
        registration: AgentRegistration,
        on_prompt: PromptHandler | None,
        transport: str,
        identity_key: IdentityKey = lambda *_: None,
        removed_keys: RemovedKeys | None = None,
    ) -> None:
        super().__init__(bluez, f"the pairing window on {adapter}")
        self.adapter = adapter
        self._registration = registration
        self._on_prompt = on_prompt
        self._transport = transport
        self._identity_key = identity_key
        self._removed_keys = {} if removed_keys is None else removed_keys
        self._approval: Approval | None = None
        self._path = ""  # of the device that is being paired
        self._chosen: ChosenDevice | None = None
        self._seen = SeenDevices()
        self._stale = _stale_signals(bluez.state, adapter)
        self._discovery: Discovery | None = None
        self._discovering = True
        self._pairable = False
        self._discovery_lock = asyncio.Lock()
        self._activity = asyncio.Event()  # discovery has started, or has heard a device
        self._forget_connection: Callable[[], None] = lambda: None

    @property
    def seen(self) -> tuple[SeenDevice, ...]:
        """At most 64 of the devices seen since the window opened, the most relevant first.

        The device that `pair` was called for is the first. Input devices follow, then all others,
        both with the strongest signal first.
        """
        return self._seen.most_relevant(self._chosen.path if self._chosen else "")

    @property
    def prompt(self) -> Prompt | None:
        """The passkey or PIN to display to the user now, or None. A bonded device needs none."""
        is_bonded = self.pairing is not None and self.pairing.bonded
        return self._approval.prompt if self._approval and not is_bonded else None

    @property
    def pairing(self) -> Device | None:
        """The device that is being paired, or None.

        Its address can differ from the one passed to `pair`: a device that advertises a private
        address reveals its identity address during the pairing.
        """
        return self._bluez.state.devices.get(self._path)

    @property
    def open(self) -> bool:
        """Whether discovery is possible; False while bluetoothd or the adapter is unavailable."""
        return self._ready.is_set()

    def find(self, address: Address) -> Device | None:
        """Return the device that `pair` would pair now, or None if bluetoothd does not know it.

        After a failed pairing has removed its old bond, it can have a private address instead.
        """
        return self._choose(address).device

    def _choose(self, address: Address) -> ChosenDevice:
        key = self._removed_keys.get((self.adapter, address))
        return ChosenDevice(self._bluez, self.adapter, address, key)

    # -- keeping the window open ---------------------------------------------------------------

    def _target(self, state: State) -> tuple[str, str] | None:
        """Return the bus name of bluetoothd and the adapter's path; None if the adapter is off."""
        adapter = state.adapter(self.adapter)
        owner = self._bluez.owner
        return (owner, adapter.path) if owner and adapter and adapter.powered else None

    def _observe(self, state: State) -> None:
        super()._observe(state)
        adapter = state.adapter(self.adapter)
        # Without a target `run` would be woken again at once, and never yield to the event loop.
        if adapter is None or self._target(state) is None or self._wake.is_set():
            return
        if self._pairable and not adapter.pairable:
            self._wake.set()
        elif self._discovering and not adapter.discovering:
            asyncio.get_running_loop().call_later(RESTART_AFTER, self._wake.set)

    def _note(self, device: Device) -> None:
        """Follow the devices of this adapter; called for each device that changes."""
        if device.adapter_address != self.adapter:
            return
        if device.rssi is not None:
            self._activity.set()
        if self._chosen is not None:
            self._chosen.note(device)
        if self._stale.get(device.path) != device.rssi:
            self._stale.pop(device.path, None)
        if device.path not in self._stale:
            self._seen.note(device, self._chosen.path if self._chosen else "")

    async def run(self) -> None:
        """Keep the window open until this task is cancelled."""
        unsubscribe = self._bluez.subscribe_devices(self._note)
        restarting = asyncio.create_task(self._restart_silent_discovery())
        try:
            await super().run()
        finally:
            unsubscribe()
            await cancel(restarting)

    async def _restart_silent_discovery(self) -> None:
        while True:
            await until_silent(self._activity)
            async with self._discovery_lock:
                if self._discovery is not None and self._discovering and self.open:
                    # After a failed start `Discovering` is false, so `_establish` takes over.
                    with suppress(BluezError):
                        await self._discovery.stop()
                        await self._discovery.start()

    async def _establish(self, target: tuple[str, str], *, fresh: bool) -> None:
        if fresh:
            await self._registration.until_ready(self._bluez.call_deadline)
            connection = self._registration.connection
            self._forget_connection()
            self._forget_connection = connection.on_end(self._lost)
            self._discovery = Discovery(connection, target[1], self._transport)
            # A device with a stale signal counts as seen only when its RSSI changes.
            version = self._current_adapter().bluez_version
            if self._stale and version is not None and version > _LAST_WITH_ALL_SIGNALS:
                self._discovery._report_each_signal_change()
        # An LE pairing stores no keys unless `Pairable` is true, and other clients and a timeout
        # can clear it.
        if self._pairable and not self._current_adapter().pairable:
            await self._set_pairable(True)
        if self._discovering and (fresh or not self._current_adapter().discovering):
            is_accepted = await self._set_discovering(None)
            if not (is_accepted or self._current_adapter().discovering):
                raise Busy("the radio refuses to search; if this lasts, unplug it or reboot")

    def _current_adapter(self) -> Adapter:
        return self._bluez.state.require_adapter(self.adapter)

    async def _set_pairable(self, pairable: bool) -> None:
        path = self._current_adapter().path
        await self._registration.connection.set(path, ADAPTER, "Pairable", "b", pairable)

    async def _set_discovering(self, on: bool | None) -> bool:
        """Start or stop discovery, and return False if a start was answered with InProgress.

        None repeats the last request, after the session has ended.
        """
        if self._discovery is None:
            raise BusLost("the pairing window has no bus connection")
        async with self._discovery_lock:
            self._discovering = on = self._discovering if on is None else on
            if on:
                self._activity.set()
                return await self._discovery.start()
            await self._discovery.stop()
            return True

    async def close(self) -> None:
        """Stop discovery."""
        self._forget_connection()
        if self._discovery is not None and self._discovering:
            with suppress(BluezError):
                await self._discovery.stop()

    async def until_open(self, deadline: float) -> None:
        """Wait until the window is open.

        After `deadline` seconds, raises `AdapterUnpowered`, `AdapterMissing` or the last error.
        """
        try:
            await self.until_ready(deadline)
        except BluezError:
            require_powered(self._bluez.require_available(), self.adapter)
            raise

    # -- pairing -------------------------------------------------------------------------------

    async def pair(self, address: Address, *, deadline: float = 90.0) -> Device:
        """Pair with one device, reject all others, and return the device bonded and trusted.

        Waits until the device is discovered. A device that has a bond and is connected is in use:
        it keeps its bond until it has disconnected and is discovered again. Then the old bond is
        removed, and the device is paired.

        A pairing that fails with `AuthenticationFailed`, `PairingCanceled` or `StaleKernelKey` is
        tried once more. If the device does not answer, the pairing is tried again at each
        advertisement until the deadline. The returned device has its identity address, which can
        differ from `address`. After a successful pairing, discovery stays off until the next call
        of `pair`, because it could disturb the new connection.

        Raises `DeviceUnknown` (never seen), `DeviceUnreachable`, `PairingTimedOut`,
        `PairingRejected`, `PairingCanceled`, `AuthenticationFailed`, `PinRequired`, `NotBonded`,
        `StaleKernelKey`, `AdapterUnpowered`, `AdapterMissing`, `Busy`, `BluetoothdNotRunning` or
        `BusLost`. The error's `bond_removed` is true if the old bond was already removed. A
        half-paired device is always removed, even if the task is cancelled.
        """
        if self._approval is not None:
            raise Busy("this window is already pairing a device")
        self._approval = approval = Approval(self._on_prompt)
        self._chosen = chosen = self._choose(address)
        ends, bond_removed = Deadline(deadline), False
        try:
            bond_removed = await self._remove_old_bond(chosen, ends)
            device = await self._attempts(chosen, ends, approval)
            self._removed_keys.pop(device.key, None)
            await open_input(self._registration.connection, device)
            return device
        except BluezError as error:
            error.bond_removed = bond_removed
            raise
        finally:
            self._approval, self._path = None, ""

    async def _remove_old_bond(self, chosen: ChosenDevice, deadline: Deadline) -> bool:
        """Remove the bond of an earlier pairing, with which `Pair` would succeed without a new one.

        The bond is kept until the device is in pairing mode: discovered and not connected. Returns
        False if there is no bond.
        """
        while True:
            await self._discover(deadline)
            device = chosen.device
            if device is None or not device.bonded:
                return False
            if device.connected:
                await self._until_left(chosen, deadline)
            elif not self._is_heard(device):
                await chosen.until(
                    lambda it: not it or it.connected or self._is_heard(it), deadline
                )
            else:
                # An LE device also advertises to reconnect. It is then connected after the pause.
                await self._pause_discovery()
                if chosen.device is not None and not chosen.device.connected:
                    chosen.identity_key = self._identity_key(self.adapter, chosen.device.address)
                    self._removed_keys[chosen.device.key] = chosen.identity_key
                    await remove_device(self._bluez, chosen.device)
                    return True

    def _is_heard(self, device: Device) -> bool:
        return device.rssi is not None and device.path not in self._stale

    async def _until_left(self, chosen: ChosenDevice, deadline: Deadline) -> None:
        """Wait until the device has disconnected, and forget that it was discovered before.

        bluetoothd keeps `RSSI` until discovery ends (BlueZ `src/adapter.c`, `discovery_cleanup`).
        If another client continues discovery, only a new value shows that the device is in range.
        """
        device = await chosen.until(lambda device: not (device and device.connected), deadline)
        if device is not None and device.rssi is not None:
            before = device.rssi
            await self._set_discovering(False)
            await chosen.until(lambda device: not device or device.rssi != before, deadline)

    async def _attempts(
        self, chosen: ChosenDevice, deadline: Deadline, approval: Approval
    ) -> Device:
        retried: set[type[BluezError]] = set()
        last: BluezError | None = None
        while True:
            device = await self._until_present(chosen, deadline, last)
            if device.bonded:
                # The device was bonded after the last attempt had failed.
                return await trust(self._bluez, self._registration.connection, device.path)
            try:
                return await self._attempt(device, deadline, approval)
            except (DeviceUnreachable, DeviceGone) as error:
                last = error
            except PairingTimedOut as error:
                # Report that the device never answered, not that the last attempt timed out.
                if isinstance(last, DeviceUnreachable):
                    raise last from error
                raise
            except (AuthenticationFailed, PairingCanceled, StaleKernelKey) as error:
                if type(error) in retried:
                    raise
                retried.add(type(error))
                last = error
            log.info("pairing %s failed: %s; searching for it again", device.address, last)

    async def _until_present(
        self, chosen: ChosenDevice, deadline: Deadline, last: BluezError | None
    ) -> Device:
        """Return the device once it is in range; `last` is the error of the previous attempt."""
        if last is not None:
            # If the adapter is missing or off, raise that error and not the one of the device.
            require_powered(self._bluez.require_available(), self.adapter)
        await self._discover(deadline)
        try:
            device = await chosen.until(_is_present, deadline)
        except DeviceUnknown as error:
            raise last or error from error
        assert device is not None
        return device

    async def _discover(self, deadline: Deadline) -> None:
        await self.until_open(deadline.left())
        if not self._discovering:
            await self._set_discovering(True)

    async def _pause_discovery(self) -> None:
        await self._set_discovering(False)
        await asyncio.sleep(PAUSE_AFTER_DISCOVERY)

    async def _attempt(self, device: Device, deadline: Deadline, approval: Approval) -> Device:
        await self._pause_discovery()
        if device.path not in self._bluez.state.devices:
            raise DeviceGone(f"{device.address} vanished before it could be paired")
        self._path = device.path
        async with self._accepting(device, approval):
            connection = self._registration.connection
            return await PairingAttempt(self._bluez, connection, device, approval).run(deadline)

    @asynccontextmanager
    async def _accepting(self, device: Device, approval: Approval) -> AsyncIterator[None]:
        """Allow only this device to pair while the block runs.

        On a connection that was opened before the agent was registered, the kernel accepts a
        pairing without asking the agent. The adapter therefore becomes pairable only after all
        devices without a bond have been disconnected.
        """
        was_pairable = self._current_adapter().pairable
        with self._registration.agent.approving(device.path, approval):
            await self._disconnect_unknown_devices(device)
            self._pairable = True
            try:
                if not was_pairable:
                    await self._set_pairable(True)
                yield
            finally:
                self._pairable = False
                if not was_pairable:
                    await asyncio.shield(self._clear_pairable())

    async def _disconnect_unknown_devices(self, chosen: Device) -> None:
        for device in self._bluez.state.devices_of(self.adapter):
            if device.connected and not device.has_bond and device.path != chosen.path:
                log.info("disconnecting %s, which has no bond", device.address)
                with suppress(CallFailed, DeviceGone):
                    await self._registration.connection.call(device.path, DEVICE, "Disconnect")

    async def _clear_pairable(self) -> None:
        with suppress(BluezError):
            await self._set_pairable(False)


def _stale_signals(state: State, adapter: Address) -> dict[str, int]:
    """The RSSI of each bonded device, by its path, if another client's discovery is running.

    The value can be hours old then, so only another one shows that the device is in range.
    bluetoothd forgets a silent device without a bond by itself.
    """
    radio = state.adapter(adapter)
    devices = state.devices_of(adapter) if radio is not None and radio.discovering else ()
    return {it.path: it.rssi for it in devices if it.bonded and it.rssi is not None}


def _is_present(device: Device | None) -> bool:
    """Whether the device is in range: discovered, or connected with a bond."""
    return device is not None and (device.rssi is not None or (device.bonded and device.connected))


@with_old_names
@asynccontextmanager
async def pairing_window(
    bluez: ReconnectingClient,
    adapter: Address,
    agent: AgentRegistration | Capability,
    on_prompt: PromptHandler | None,
    transport: str,
    identity_key: IdentityKey = lambda *_: None,
    removed_keys: RemovedKeys | None = None,
) -> AsyncIterator[PairingWindow]:
    """Keep a window open while the block runs; see `Client.pairing_window`."""
    require_powered(bluez.require_available(), adapter)
    async with AsyncExitStack() as stack:
        if isinstance(agent, Capability):
            agent = await stack.enter_async_context(agent_registration(bluez, agent))
        window = PairingWindow(
            bluez, adapter, agent, on_prompt, transport, identity_key, removed_keys
        )
        running = asyncio.create_task(window.run(), name=f"pairing window on {adapter}")
        try:
            await window.until_open(2 * bluez.call_deadline)
            yield window
        finally:
            await cancel(running)
            await asyncio.shield(window.close())
