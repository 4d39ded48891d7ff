"""The public client: reads the state of bluetoothd, controls adapters and devices, and pairs."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from functools import partial
from pathlib import Path

from bluezclient._address import Address
from bluezclient._connection.bus import Connector, open_connection, system_bus
from bluezclient._connection.links import LinkTracker
from bluezclient._connection.reconnect import ReconnectingClient
from bluezclient._errors import (
    AdapterUnpowered,
    BluezError,
    Busy,
    DeadlineExceeded,
    DeviceInitiatesConnection,
    NotBonded,
)
from bluezclient._model import Adapter, Device, State
from bluezclient._pairing.agent import Capability, PromptHandler
from bluezclient._pairing.agent_registration import AgentRegistration, agent_registration
from bluezclient._pairing.discovery import Discovery
from bluezclient._pairing.pairing_window import PairingWindow, pairing_window
from bluezclient._pairing.private_address import RemovedKeys, identity_key
from bluezclient._pairing.unpair import remove_device
from bluezclient._properties import ADAPTER, DEVICE

_CHANGING_POWER = ("off-enabling", "on-disabling")
_POWER_PAUSE = 1.0  # seconds between two attempts to change the power


class Client(ReconnectingClient):
    """A client of bluetoothd that reconnects after bluetoothd or the message bus restarts.

    Create one with `Client.open`. Every `deadline` is a number of seconds from now. A call to
    bluetoothd that fails, or gets no reply within `call_deadline`, raises a `BluezError`.
    """

    def __init__(self, connect: Connector, call_deadline: float, links: LinkTracker) -> None:
        super().__init__(connect, call_deadline, links)
        self._storage_root: Path | None = None
        self._removed_keys: RemovedKeys = {}
        self._unconnectable: set[Address] = set()
        self._making_connectable: set[Address] = set()

    @classmethod
    @asynccontextmanager
    async def open(
        cls,
        bus_address: str | None = None,
        *,
        call_deadline: float = 10.0,
        keep_connectable: bool = True,
        storage_root: Path | None = None,
        kernel_reasons: bool = True,
        connect: Connector | None = None,
    ) -> AsyncIterator[Client]:
        """Open a client that stays connected while the block runs.

        The block is entered after the first attempt to connect. If the bus or bluetoothd is not
        running, no error is raised: `state.availability` reports it, and the client retries.

        `bus_address`: a D-Bus address such as `unix:path=/run/dbus/system_bus_socket`. The default
        is `DBUS_SYSTEM_BUS_ADDRESS` if that is set, and otherwise the system bus.
        `call_deadline`: how long a call to bluetoothd can take, in seconds.
        `keep_connectable`: set `Connectable` on every powered adapter whenever it becomes false, so
        that bonded devices can reconnect. bluetoothd clears it when any client sets
        `Discoverable=false` (BlueZ `src/adapter.c`).
        `storage_root`: bluetoothd's storage, usually /var/lib/bluetooth. When the D-Bus object of a
        device disappears, the client checks there whether the bond was removed as well. A device
        with a private address is recognised by the key there when it is paired again.
        `kernel_reasons`: also read from the kernel why a connection ended, because BlueZ before
        5.83 does not report it. Without CAP_NET_ADMIN this option has no effect.
        `connect`: a function that opens the bus connections; replaces `bus_address` in tests.
        """
        connector = connect or system_bus(bus_address, call_deadline)
        client = cls(connector, call_deadline, LinkTracker(_bond_exists(storage_root)))
        client._storage_root = storage_root
        async with client._start(keep_connectable=keep_connectable, kernel_reasons=kernel_reasons):
            yield client

    def _start(
        self, *, keep_connectable: bool, kernel_reasons: bool
    ) -> AbstractAsyncContextManager[None]:
        if keep_connectable:
            self.subscribe(self._keep_connectable)
        return self._running(kernel_reasons=kernel_reasons)

    async def set_powered(self, adapter: Adapter | Address, powered: bool) -> None:
        """Turn the adapter on or off, and wait until bluetoothd has confirmed the change.

        A change that is under way is awaited first.
        Raises `AdapterBlocked` (by rfkill), `AdapterMissing` or `DeadlineExceeded`.
        """
        address = self._adapter(adapter).address

        def reached(state: State) -> bool:
            return state.require_adapter(address).powered is powered

        def is_steady(state: State) -> bool:
            return state.require_adapter(address).power_state not in _CHANGING_POWER

        try:
            async with asyncio.timeout(self.call_deadline):
                # Wait only half of the time: PowerState can still show a change in progress after
                # that change has failed.
                with suppress(DeadlineExceeded):
                    await self.until(is_steady, self.call_deadline / 2)
                while not reached(self.require_available()):
                    await self._try_to_power(address, powered)
                    with suppress(DeadlineExceeded):
                        await self.until(reached, _POWER_PAUSE)
        except TimeoutError as error:
            state = "on" if powered else "off"
            raise DeadlineExceeded(f"adapter {address} did not turn {state} in time") from error

    async def _try_to_power(self, address: Address, powered: bool) -> None:
        # With AutoEnable, bluetoothd turns the adapters on when it starts. Until that is done, it
        # answers Busy.
        with suppress(Busy):
            path = self._adapter(address).path
            await self.connection.set(path, ADAPTER, "Powered", "b", powered)

    async def set_adapter_alias(self, adapter: Adapter | Address, alias: str) -> None:
        """Set the name that other devices see; "" restores the host name."""
        await self.connection.set(self._adapter(adapter).path, ADAPTER, "Alias", "s", alias)

    async def set_connectable(self, adapter: Adapter | Address, connectable: bool) -> None:
        """Allow or forbid incoming connections from bonded devices; needs BlueZ 5.79 or later.

        After a call with False, `keep_connectable` no longer applies to this adapter.
        """
        adapter = self._adapter(adapter)
        if connectable:
            self._unconnectable.discard(adapter.address)
        else:
            self._unconnectable.add(adapter.address)
        await self.connection.set(adapter.path, ADAPTER, "Connectable", "b", connectable)

    async def set_pairable(self, adapter: Adapter | Address, pairable: bool) -> None:
        """Allow or forbid pairing. A pairing window allows it only while `pair` runs."""
        await self.connection.set(self._adapter(adapter).path, ADAPTER, "Pairable", "b", pairable)

    async def set_trusted(
        self, device: Device | Address, trusted: bool, *, adapter: Address | None = None
    ) -> None:
        """Set whether the device can connect to services without authorization by an agent.

        Raises `NotBonded` when a device without a bond would be trusted: such a gamepad reconnects
        again and again and never pairs (omarchy #7879).
        """
        current = self._device(device, adapter)
        if trusted and not current.has_bond:
            raise NotBonded(f"{current.address} is not bonded; pair it before you trust it")
        await self.connection.set(current.path, DEVICE, "Trusted", "b", trusted)

    async def set_device_alias(
        self, device: Device | Address, alias: str, *, adapter: Address | None = None
    ) -> None:
        """Set the alias of the device; "" restores the name that the device has set."""
        path = self._device(device, adapter).path
        await self.connection.set(path, DEVICE, "Alias", "s", alias)

    async def set_blocked(
        self, device: Device | Address, blocked: bool, *, adapter: Address | None = None
    ) -> None:
        """Block or unblock the device. bluetoothd rejects all connections of a blocked device.

        The setting persists when bluetoothd restarts.
        """
        path = self._device(device, adapter).path
        await self.connection.set(path, DEVICE, "Blocked", "b", blocked)

    async def disconnect(self, device: Device | Address, *, adapter: Address | None = None) -> None:
        """Disconnect the device; its link gets the reason DISCONNECTED_BY_REQUEST."""
        current = self._device(device, adapter)
        self.links.disconnect_requested(current.key, self._now())
        await self.connection.call(current.path, DEVICE, "Disconnect")

    async def connect(
        self, device: Device | Address, *, adapter: Address | None = None, force: bool = False
    ) -> None:
        """Connect to a device that does not reconnect by itself.

        Raises `DeviceInitiatesConnection` for a BR/EDR HID device that reconnects by itself: if
        both sides connect at once, the connection fails with "Operation already in progress" (bluez
        #1765). With `force`, the host connects to such a device anyway.
        """
        current = self._device(device, adapter)
        if current.reconnect_mode in ("device", "none") and not force:
            raise DeviceInitiatesConnection(
                f"{current.address} connects by itself when its button is pressed"
            )
        await self.connection.call(current.path, DEVICE, "Connect", deadline=60.0)

    async def unpair(self, adapter: Adapter | Address, device: Device | Address) -> None:
        """Disconnect a device and remove it together with its bond.

        Does nothing if bluetoothd does not know the device. Raises `AdapterMissing` or
        `AdapterUnpowered`.
        """
        adapter = self._adapter(adapter)
        address = device.address if isinstance(device, Device) else device
        current = self.state.device(address, adapter.address)
        if current is None:
            return
        if not adapter.powered:
            raise AdapterUnpowered(f"adapter {adapter.address} is off")
        await remove_device(self, current)

    @asynccontextmanager
    async def discovering(
        self, adapter: Adapter | Address, *, transport: str = "auto"
    ) -> AsyncIterator[None]:
        """Run discovery while the block runs.

        Devices in range appear in `state` with an `rssi`. `transport`: auto, bredr or le. When
        bluetoothd restarts or the adapter is turned off, discovery ends and is not started again,
        unlike the discovery of a pairing window. Raises `AdapterMissing`, `AdapterUnpowered` or
        `Unavailable`.
        """
        path = self._adapter(adapter).path
        connection = await open_connection(self.connector, self.call_deadline)
        try:
            async with Discovery(connection, path, transport):
                yield
        finally:
            await connection.close()

    def pairing_agent(
        self, capability: Capability | str = Capability.KEYBOARD_DISPLAY
    ) -> AbstractAsyncContextManager[AgentRegistration]:
        """Register an agent that rejects every pairing that no `pairing_window` has started.

        The agent stays registered while the block runs, even if bluetoothd restarts. Register it
        before any device can connect, because the kernel copies the agent's capability into each
        connection when the connection opens. Once `until_ready` has returned, only the adapters
        that were pairable before the registration are pairable. bluetoothd makes all adapters
        pairable again when another program's agent becomes, or ceases to be, the default agent.
        """
        return agent_registration(self, Capability(capability))

    def pairing_window(
        self,
        adapter: Adapter | Address,
        agent: AgentRegistration | Capability | str = Capability.KEYBOARD_DISPLAY,
        *,
        on_prompt: PromptHandler | None = None,
        transport: str = "auto",
    ) -> AbstractAsyncContextManager[PairingWindow]:
        """Open a pairing window that stays open while the block runs; see `PairingWindow.pair`.

        `agent`: the result of `pairing_agent`, or the capability of an agent for this window only.
        `on_prompt`: displays passkeys to the user, and returns the user's answer or the code that
        the user entered. Without it, pairings that need a code are rejected.
        `transport`: auto, bredr or le.

        Raises `AdapterMissing` or `AdapterUnpowered`. If bluetoothd restarts or the adapter is
        turned off and on later, the window opens again by itself.
        """
        address = adapter.address if isinstance(adapter, Adapter) else adapter
        if isinstance(agent, str):
            agent = Capability(agent)
        key = partial(identity_key, self._storage_root)
        return pairing_window(self, address, agent, on_prompt, transport, key, self._removed_keys)

    async def rejected_restores(
        self, adapter: Adapter | Address, restored: Iterable[Address], *, deadline: float = 10.0
    ) -> frozenset[Address]:
        """Return the restored devices whose bonds bluetoothd has not accepted.

        `restored`: the devices in `RestoreReport.written` and `kept`. Waits at most `deadline`
        seconds for the adapter, and then at most `deadline` seconds for its devices. Raises
        `DeadlineExceeded` if the adapter does not appear.

        bluetoothd does not report why it rejects a bond. Known causes are a key on the list of
        leaked keys, and bluetoothd 5.71 to 5.79, which can load a key under the wrong address type.
        Do not replace the backup of such a bond with the files on disk.
        """
        address = adapter.address if isinstance(adapter, Adapter) else adapter
        devices = frozenset(restored)
        await self.until(
            lambda state: state.adapter(address) is not None, deadline, allow_unavailable=True
        )
        with suppress(DeadlineExceeded):
            await self.until(lambda state: not state.rejected(address, devices), deadline)
        return self.require_available().rejected(address, devices)

    def _adapter(self, adapter: Adapter | Address) -> Adapter:
        address = adapter.address if isinstance(adapter, Adapter) else adapter
        return self.require_available().require_adapter(address)

    def _device(self, device: Device | Address, adapter: Address | None = None) -> Device:
        state = self.require_available()
        if isinstance(device, Device):
            return state.require_device(device.address, device.adapter_address)
        return state.require_device(device, adapter)

    def _keep_connectable(self, state: State) -> None:
        for adapter in state.adapters.values():
            excluded = adapter.address in self._unconnectable | self._making_connectable
            if adapter.powered and adapter.connectable is False and not excluded:
                self._making_connectable.add(adapter.address)
                self._spawn(self._make_connectable(adapter))

    async def _make_connectable(self, adapter: Adapter) -> None:
        try:
            with suppress(BluezError):
                await self.connection.set(adapter.path, ADAPTER, "Connectable", "b", True)
        finally:
            self._making_connectable.discard(adapter.address)


def _bond_exists(root: Path | None) -> Callable[[Address, Address], bool | None]:
    def exists(adapter: Address, device: Address) -> bool | None:
        if root is None:
            return None
        names = (adapter.colons, f"static-{adapter.colons}")
        return any((root / name / device.colons / "info").exists() for name in names)

    return exists
