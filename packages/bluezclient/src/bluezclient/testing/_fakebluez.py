"""A fake bluetoothd that has the same objects, order of signals and errors as the real one.

Its behaviour follows the source of BlueZ 5.87 (`src/adapter.c`, `src/device.c`) and measurements of
5.66: `Bonded` becomes true before `Paired`, and `Pair` replies last; there is no signal when
`Bonded` becomes false; when an adapter is unplugged, its devices are removed first; `Pairable`
becomes true with the first agent and false with the last one; CancelPairing without a pairing
removes the keys from the kernel without a signal. Use the fake to test logic, faults and timing;
tests/lab uses the real bluetoothd.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any, ClassVar

from dbus_fast import Message, MessageType
from dbus_fast.aio import MessageBus

from bluezclient._address import Address
from bluezclient._connection.bus import BLUEZ, DAEMON, DAEMON_PATH, Bus
from bluezclient._properties import (
    ADAPTER,
    AGENT,
    AGENT_MANAGER,
    DEVICE,
    PROPERTIES,
)
from bluezclient.testing._fakeobjects import TABLE, Failure, FakeObjects


@dataclass(slots=True)
class Peer:
    """A device in range, and how it behaves when it is paired.

    `seen_after`: seconds from the start of discovery until the device is found.
    `link_after`, `bond_after`, `services_after`: seconds from `Pair` to the connection, from the
    connection to the bond, and from the bond to the end of service discovery.
    `outcomes`: the results of the next calls of `Pair`, in order; later calls succeed. "" succeeds,
    "silent" never replies, "vanish" removes the object, and "non-bonding" pairs without a key. Any
    other value is the last part of a D-Bus error name, such as "ConnectionAttemptFailed" for a page
    timeout.
    `agent_calls`: the calls to the agent before bonding, as (member, signature, arguments after the
    device).
    `identity`: the identity address of an LE device that advertises a private address.
    """

    address: Address
    name: str = "Wireless Controller"
    class_of_device: int | None = 0x002508
    appearance: int | None = None
    address_type: str = "public"
    uuids: tuple[str, ...] = ("00001124-0000-1000-8000-00805f9b34fb",)
    rssi: int = -50
    seen_after: float = 1.0
    link_after: float = 0.5
    bond_after: float = 0.5
    services_after: float = 2.0
    outcomes: list[str] = field(default_factory=list)
    agent_calls: list[tuple[str, str, tuple[Any, ...]]] = field(default_factory=list)
    identity: Address | None = None
    in_range: bool = True


class FakeBluez(FakeObjects):
    """A fake bluetoothd on a bus connection. To restart it, call `crash` or `stop`, then `move_to`.

    Add adapters with `add_adapter`, bonded devices with `add_device`, and devices in range to
    `peers`. Faults: `crash`, `stop`, `unplug`, `power`, `remove`, `fail_next`, `hang_next`,
    `delay_signals` and `abort_pairing`.
    """

    def __init__(self, bus: Bus) -> None:
        super().__init__(bus)
        self.peers: list[Peer] = []
        self._agents: dict[str, tuple[str, str]] = {}
        self._default_agent: str | None = None
        self._discoverers: dict[str, set[str]] = {}
        self._pairing: dict[str, asyncio.Task[None]] = {}
        self.kernel_keys: set[Address] = set()
        bus.add_message_handler(self._receive)

    @classmethod
    @asynccontextmanager
    async def on_bus(cls, address: str) -> AsyncIterator[FakeBluez]:
        """Run a fake that owns org.bluez on a real bus, such as a `private_bus`."""
        bus = await MessageBus(address).connect()
        fake = cls(bus)
        rule = f"type='signal',sender='{DAEMON}',member='NameOwnerChanged'"
        for member, signature, body in (
            ("AddMatch", "s", [rule]),
            ("RequestName", "su", [BLUEZ, 4]),
        ):
            await bus.call(
                Message(DAEMON, DAEMON_PATH, DAEMON, member, signature=signature, body=body)
            )
        try:
            yield fake
        finally:
            fake.crash()
            bus.disconnect()
            await bus.wait_for_disconnect()  # type: ignore[no-untyped-call]

    # -- objects -------------------------------------------------------------------------------

    def add_adapter(
        self, address: Address, index: int = 0, *, powered: bool = True, **properties: Any
    ) -> str:
        """Add the adapter hci<index> and return its object path."""
        path = f"/org/bluez/hci{index}"
        defaults = {
            "Address": address.colons,
            "AddressType": "public",
            "Name": "host",
            "Alias": "host",
            "Class": 0,
            "Powered": powered,
            "PowerState": "on" if powered else "off",
            "Discoverable": False,
            "DiscoverableTimeout": 180,
            "Pairable": False,
            "PairableTimeout": 0,
            "Connectable": True,
            "Discovering": False,
            "UUIDs": [],
            "Roles": ["central", "peripheral"],
        }
        self.announce(path, {ADAPTER: {**defaults, **properties}})
        if self._default_agent is not None and "Pairable" not in properties:
            self.change(path, ADAPTER, Pairable=True)  # src/adapter.c, adapter_register
        return path

    def add_device(self, adapter: str, address: Address, **properties: Any) -> str:
        """Add a device, which is bonded by default, and return its object path.

        The keywords in `properties` are D-Bus property names, such as `Connected`.
        """
        path = f"{adapter}/{address.path_segment}"
        defaults = {
            "Address": address.colons,
            "AddressType": "public",
            "Adapter": adapter,
            "Alias": address.dashes.upper(),
            "UUIDs": [],
            "Paired": True,
            "Bonded": True,
            "Trusted": True,
            "Blocked": False,
            "LegacyPairing": False,
            "CablePairing": False,
            "Connected": False,
            "ServicesResolved": False,
        }
        self.announce(path, {DEVICE: {**defaults, **properties}})
        return path

    def connect_device(self, path: str) -> None:
        """Connect a device."""
        self.change(path, DEVICE, Connected=True, ServicesResolved=True)

    def disconnect_device(self, path: str, cause: str | None = "Remote") -> None:
        """Disconnect a device.

        `cause`: the part after `org.bluez.Reason.`, or None to report no cause, like BlueZ up to
        5.82.
        """
        self.change(path, DEVICE, ServicesResolved=False)
        if cause is not None:
            body = [f"org.bluez.Reason.{cause}", f"Connection ended: {cause}"]
            self.signal(path, DEVICE, "Disconnected", "ss", body)
        self.change(path, DEVICE, Connected=False)

    # -- faults --------------------------------------------------------------------------------

    def unplug(self, adapter: str) -> None:
        """Unplug an adapter: remove its devices, set Powered=false, then remove the adapter."""
        for path in self._devices(adapter):
            self.remove(path)
        self.change(adapter, ADAPTER, Powered=False)
        self.remove(adapter)

    def power(self, adapter: str, on: bool, cause: str | None = "Local") -> None:
        """Turn an adapter on or off. Turning it off ends its connections and discovery sessions.

        `cause`: the reported cause, see `disconnect_device`. Linux 7.2 reports Local or Remote, and
        bluetoothd itself reports Unknown.
        """
        if not on:
            for path in self._devices(adapter):
                if self.objects[path].get(DEVICE, {}).get("Connected"):
                    self.disconnect_device(path, cause)
            self._discoverers.pop(adapter, None)
            self.change(adapter, ADAPTER, Powered=False, PowerState="off", Discovering=False)
        else:
            self.change(adapter, ADAPTER, Powered=True, PowerState="on")

    def abort_pairing(self, path: str, name: str) -> None:
        """End a running pairing with an error, even if the device is already bonded."""
        self._cancel(path, name)

    def stop(self, cause: str | None = "Local") -> None:
        """Stop as after SIGTERM: turn the adapters off and remove all objects.

        The caller must then release the name org.bluez (`LoopbackBroker.release`).
        """
        for adapter in self._adapters():
            self.power(adapter, on=False, cause=cause)
            for path in self._devices(adapter):
                self.remove(path)
            self.remove(adapter)
        self.crash()

    def crash(self) -> None:
        """Stop as after SIGKILL, without sending any D-Bus signal.

        The caller must then release the name org.bluez (`LoopbackBroker.release`).
        """
        for task in list(self._tasks):
            task.cancel()
        self.objects.clear()
        self._agents.clear()
        self._default_agent = None
        self._discoverers.clear()
        self._pairing.clear()

    def move_to(self, bus: Bus) -> None:
        """Restart on a new connection. The caller must make it the owner of org.bluez."""
        self.bus = bus
        bus.add_message_handler(self._receive)

    # -- the agent ---------------------------------------------------------------------------------

    @property
    def default_agent(self) -> str | None:
        """The bus name of the client with the default agent."""
        return self._default_agent

    async def call_agent(self, path: str, member: str, signature: str = "", *arguments: Any) -> str:
        """Call the default agent for a device; return its error name, or "" if it accepts."""
        sender = self._default_agent
        if sender is None:
            return "org.bluez.Error.AgentNotAvailable"
        reply = await self.bus.call(
            Message(
                destination=sender,
                path=self._agents[sender][0],
                interface=AGENT,
                member=member,
                signature="o" + signature,
                body=[path, *arguments],
            )
        )
        rejected = reply is None or reply.message_type is MessageType.ERROR
        return (reply and reply.error_name) or "NoReply" if rejected else ""

    # -- messages ------------------------------------------------------------------------------

    def _receive(self, message: Message) -> bool:
        if message.message_type is MessageType.SIGNAL:
            gone = message.member == "NameOwnerChanged" and message.sender == DAEMON
            if gone and not message.body[2] and message.body[0].startswith(":"):
                self._client_left(message.body[0])
            return False
        if message.message_type is not MessageType.METHOD_CALL:
            return False
        if message.path is None or not message.path.startswith("/"):
            return False
        self.handle(message)
        return True

    def _client_left(self, sender: str) -> None:
        for adapter, clients in list(self._discoverers.items()):
            if sender in clients:
                clients.discard(sender)
                self._discovery_ended(adapter)
        self._remove_agent(sender)

    def _adapters(self) -> list[str]:
        return [path for path, interfaces in self.objects.items() if ADAPTER in interfaces]

    def _devices(self, adapter: str) -> list[str]:
        return [path for path in self.objects if path.startswith(adapter + "/")]

    # -- methods -------------------------------------------------------------------------------

    def _set(self, message: Message) -> Any:
        interface, name, variant = message.body
        path = message.path or ""
        properties = self.properties_of(path, interface)
        prop = TABLE.get((interface, name))
        if prop is None or not prop.writable:
            raise Failure("org.freedesktop.DBus.Error.PropertyReadOnly", name)
        if variant.signature != prop.signature:
            raise Failure("InvalidArguments", "Invalid arguments in method call")
        if (interface, name) == (ADAPTER, "Powered"):
            if properties.get("PowerState") == "off-blocked":
                raise Failure("Blocked", "Blocked through rfkill")
            self.power(path, variant.value)
        elif (interface, name) == (ADAPTER, "Discoverable") and variant.value is False:
            self.change(path, ADAPTER, Discoverable=False, Connectable=False)
        else:
            self.change(path, interface, **{name: variant.value})
        return "", []

    def _register_agent(self, message: Message) -> Any:
        sender = message.sender or ""
        if sender in self._agents:
            raise Failure("AlreadyExists", "Already Exists")
        self._agents[sender] = (message.body[0], message.body[1])
        if self._default_agent is None:
            self._make_default(sender)
        return "", []

    def _request_default_agent(self, message: Message) -> Any:
        if message.sender not in self._agents:
            raise Failure("DoesNotExist", "Does Not Exist")
        self._make_default(message.sender or "")
        return "", []

    def _unregister_agent(self, message: Message) -> Any:
        if message.sender not in self._agents:
            raise Failure("DoesNotExist", "Does Not Exist")
        self._remove_agent(message.sender or "")
        return "", []

    def _make_default(self, sender: str) -> None:
        if self._default_agent != sender:  # src/agent.c, add_default_agent
            self._default_agent = sender
            self._set_pairable(True)

    def _remove_agent(self, sender: str) -> None:
        if self._agents.pop(sender, None) and self._default_agent == sender:
            self._default_agent = next(iter(self._agents), None)
            self._set_pairable(self._default_agent is not None)

    def _set_pairable(self, on: bool) -> None:
        for path in self._adapters():
            if self.objects[path][ADAPTER].get("Pairable") is not on:
                self.change(path, ADAPTER, Pairable=on)

    def _set_discovery_filter(self, message: Message) -> Any:
        self.properties_of(message.path or "", ADAPTER)
        return "", []

    def _start_discovery(self, message: Message) -> Any:
        path = message.path or ""
        if not self.properties_of(path, ADAPTER)["Powered"]:
            raise Failure("NotReady", "Resource Not Ready")
        clients = self._discoverers.setdefault(path, set())
        if message.sender in clients:
            raise Failure("InProgress", "Operation already in progress")
        clients.add(message.sender or "")
        if len(clients) == 1:
            self.change(path, ADAPTER, Discovering=True)
            for peer in self.peers:
                self.spawn(self._advertise(path, peer))
        return "", []

    def _stop_discovery(self, message: Message) -> Any:
        path = message.path or ""
        clients = self._discoverers.get(path, set())
        if message.sender not in clients:
            raise Failure("Failed", "No discovery started")
        clients.discard(message.sender or "")
        self._discovery_ended(path)
        return "", []

    def _discovery_ended(self, adapter: str) -> None:
        if self._discoverers.get(adapter):
            return
        self.change(adapter, ADAPTER, Discovering=False)
        for path in self._devices(adapter):
            if "RSSI" in self.objects[path].get(DEVICE, {}):
                self.change(path, DEVICE, ("RSSI",))

    async def _advertise(self, adapter: str, peer: Peer) -> None:
        while True:
            await asyncio.sleep(peer.seen_after)
            if not self._discoverers.get(adapter):
                return
            if peer.in_range:
                self._found(adapter, peer)

    def _found(self, adapter: str, peer: Peer) -> None:
        path = f"{adapter}/{peer.address.path_segment}"
        device = self.objects.get(path, {}).get(DEVICE)
        if device is not None:
            # bluetoothd reports only changes of 8 dBm or more, about once in each discovery.
            if device.get("RSSI") != peer.rssi:
                self.change(path, DEVICE, RSSI=peer.rssi)
            return
        optional = {"Class": peer.class_of_device, "Appearance": peer.appearance}
        self.add_device(
            adapter,
            peer.address,
            AddressType=peer.address_type,
            Name=peer.name,
            Alias=peer.name,
            UUIDs=list(peer.uuids),
            RSSI=peer.rssi,
            Paired=False,
            Bonded=False,
            Trusted=False,
            **{name: value for name, value in optional.items() if value is not None},
        )

    def _remove_device(self, message: Message) -> Any:
        path = message.body[0]
        if DEVICE not in self.objects.get(path, {}):
            raise Failure("DoesNotExist", "Does Not Exist")
        if not self.properties_of(message.path or "", ADAPTER)["Powered"]:
            raise Failure("NotReady", "Resource Not Ready")
        device = self.objects[path][DEVICE]
        self.kernel_keys.discard(Address(device["Address"]))
        if device["Connected"]:
            self.disconnect_device(path, "Local")
        self._cancel(path, "AuthenticationCanceled")
        self.bus.send(Message.new_method_return(message))
        self.remove(path)
        return None

    def _pair(self, message: Message) -> Any:
        path = message.path or ""
        device = self.properties_of(path, DEVICE)
        if device["Bonded"] or Address(device["Address"]) in self.kernel_keys:
            raise Failure("AlreadyExists", "Already Exists")
        if path in self._pairing:
            raise Failure("InProgress", "In Progress")
        peer = next((peer for peer in self.peers if peer.address.colons == device["Address"]), None)
        self._pairing[path] = self.spawn(self._bond(message, path, peer))
        return None

    async def _bond(self, message: Message, path: str, peer: Peer | None) -> None:
        try:
            signature, body = await self._bond_steps(path, peer)
            self.bus.send(Message.new_method_return(message, signature, body))
        except Failure as failure:
            self.bus.send(Message.new_error(message, failure.name, failure.text))
        except asyncio.CancelledError as canceled:
            name = str(canceled.args[0]) if canceled.args else "AuthenticationCanceled"
            error = f"org.bluez.Error.{name}"
            self.bus.send(Message.new_error(message, error, "Authentication Canceled"))
            raise
        finally:
            self._pairing.pop(path, None)

    async def _bond_steps(self, path: str, peer: Peer | None) -> tuple[str, list[Any]]:
        outcome = peer.outcomes.pop(0) if peer and peer.outcomes else ""
        if peer is None or not peer.in_range or outcome == "ConnectionAttemptFailed":
            await asyncio.sleep(5.0)
            self.remove(path)
            raise Failure("ConnectionAttemptFailed", "Page Timeout")
        await asyncio.sleep(peer.link_after)
        self.change(path, DEVICE, Connected=True)
        if outcome == "silent":
            await asyncio.Event().wait()
        if outcome == "vanish":
            self.remove(path)
            raise Failure("AuthenticationCanceled", "Authentication Canceled")
        for member, signature, arguments in peer.agent_calls:
            await self._require_acceptance(path, member, signature, arguments)
        await asyncio.sleep(peer.bond_after)
        if outcome not in ("", "non-bonding"):
            self.disconnect_device(path, "Remote")
            raise Failure(outcome, outcome)
        pairable = self.objects[path.rpartition("/")[0]][ADAPTER]["Pairable"]
        bonded = outcome != "non-bonding" and pairable
        if peer.identity is not None:
            self.change(path, DEVICE, Address=peer.identity.colons)
        if bonded:
            self.change(path, DEVICE, Bonded=True)
        await asyncio.sleep(peer.services_after)
        # The link can have ended meanwhile (src/device.c, device_svc_resolved).
        is_connected = self.objects.get(path, {}).get(DEVICE, {}).get("Connected", False)
        self.change(path, DEVICE, Paired=True, ServicesResolved=is_connected)
        return "", []

    async def _require_acceptance(
        self, path: str, member: str, signature: str, arguments: tuple[Any, ...]
    ) -> None:
        if await self.call_agent(path, member, signature, *arguments):
            raise Failure("AuthenticationRejected", "Authentication Rejected")

    def _cancel(self, path: str, name: str) -> bool:
        task = self._pairing.get(path)
        return task is not None and task.cancel(name)

    def _device_disconnect(self, message: Message) -> Any:
        path = message.path or ""
        device = self.properties_of(path, DEVICE)
        canceled = self._cancel(path, "AuthenticationCanceled")
        if not device["Connected"] and not canceled:
            raise Failure("NotConnected", "Not Connected")
        self.disconnect_device(path, "Local")
        return "", []

    def _cancel_pairing(self, message: Message) -> Any:
        path = message.path or ""
        device = self.properties_of(path, DEVICE)
        if self._cancel(path, "AuthenticationCanceled"):
            return "", []
        self.kernel_keys.discard(Address(device["Address"]))
        raise Failure("DoesNotExist", "Does Not Exist")

    def _device_connect(self, message: Message) -> Any:
        self.properties_of(message.path or "", DEVICE)
        self.connect_device(message.path or "")
        return "", []

    METHODS: ClassVar[dict[tuple[str, str], Callable[[FakeBluez, Message], Any]]] = {
        **FakeObjects.METHODS,
        (PROPERTIES, "Set"): _set,
        (AGENT_MANAGER, "RegisterAgent"): _register_agent,
        (AGENT_MANAGER, "RequestDefaultAgent"): _request_default_agent,
        (AGENT_MANAGER, "UnregisterAgent"): _unregister_agent,
        (ADAPTER, "SetDiscoveryFilter"): _set_discovery_filter,
        (ADAPTER, "StartDiscovery"): _start_discovery,
        (ADAPTER, "StopDiscovery"): _stop_discovery,
        (ADAPTER, "RemoveDevice"): _remove_device,
        (DEVICE, "Pair"): _pair,
        (DEVICE, "CancelPairing"): _cancel_pairing,
        (DEVICE, "Connect"): _device_connect,
        (DEVICE, "Disconnect"): _device_disconnect,
    }
