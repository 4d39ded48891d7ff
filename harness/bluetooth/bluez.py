"""A small D-Bus client of bluetoothd for tests, with the main functions of bluetoothctl.

It does not use bluezclient, so that a bug in bluezclient cannot fail the tests of the lab.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Self

from dbus_fast import BusType, Message, MessageType, Variant
from dbus_fast.aio import MessageBus

from harness import waiting
from harness.bluetooth.virtualnode import WHOLE_GUEST, VirtualNode

_AGENT = "/lab/agent"
_CLASSIC_HID = "00001124-0000-1000-8000-00805f9b34fb"


class BluezError(Exception):
    """bluetoothd refused a call. The message contains the name and the text of the D-Bus error."""


class Bluetoothctl:
    """A D-Bus connection to bluetoothd, with a pairing agent that accepts every request.

    Use it as an async context manager.
    """

    def __init__(self, adapter: str = "hci0", node: VirtualNode = WHOLE_GUEST) -> None:
        self.adapter = f"/org/bluez/{adapter}"
        self._address = node.bus_address
        self._bus: MessageBus | None = None

    async def __aenter__(self) -> Self:
        self._bus = await MessageBus(self._address, BusType.SYSTEM).connect()
        try:
            self._bus.add_message_handler(self._accept)
            manager = "org.bluez.AgentManager1"
            await self.call(
                "/org/bluez", f"{manager}.RegisterAgent", "os", _AGENT, "NoInputNoOutput"
            )
            await self.call("/org/bluez", f"{manager}.RequestDefaultAgent", "o", _AGENT)
            await self.set(self.adapter, "org.bluez.Adapter1", "Powered", Variant("b", True))
        except BaseException:
            self._bus.disconnect()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        assert self._bus
        self._bus.disconnect()

    async def call(self, path: str, member: str, signature: str = "", *body: Any) -> list[Any]:
        """Call `interface.Method` of an object of bluetoothd. Raises BluezError if it refuses."""
        assert self._bus
        interface, _, method = member.rpartition(".")
        reply = await self._bus.call(
            Message("org.bluez", path, interface, method, signature=signature, body=list(body))
        )
        assert reply is not None
        if reply.message_type == MessageType.ERROR:
            raise BluezError(f"{member}: {reply.error_name}: {reply.body}")
        return list(reply.body)

    async def set(self, path: str, interface: str, name: str, value: Variant) -> None:
        """Set a D-Bus property of an object of bluetoothd."""
        member = "org.freedesktop.DBus.Properties.Set"
        await self.call(path, member, "ssv", interface, name, value)

    async def adapters(self) -> list[str]:
        """Return the D-Bus object paths of all adapters that bluetoothd serves."""
        (objects,) = await self.call("/", "org.freedesktop.DBus.ObjectManager.GetManagedObjects")
        return [path for path, interfaces in objects.items() if "org.bluez.Adapter1" in interfaces]

    async def device(self, address: str) -> dict[str, Any]:
        """Return the properties of a device and its battery, {} if bluetoothd does not know it."""
        (objects,) = await self.call("/", "org.freedesktop.DBus.ObjectManager.GetManagedObjects")
        device = objects.get(self.path(address), {})
        interfaces = (device.get(f"org.bluez.{name}", {}) for name in ("Battery1", "Device1"))
        return {name: value.value for values in interfaces for name, value in values.items()}

    def path(self, address: str) -> str:
        """Return the D-Bus object path of a device."""
        return f"{self.adapter}/dev_{address.replace(':', '_')}"

    async def until(
        self,
        address: str,
        accept: Callable[[dict[str, Any]], Any],
        expected: str,
        seconds: float = 120,
    ) -> dict[str, Any]:
        """Wait until `accept` returns true for a device's properties, and return them.

        `expected` names the state in the AssertionError that is raised after `seconds`.
        """
        return await waiting.until(
            lambda: self.device(address),
            f"{expected} of {address}",
            accept=lambda properties: properties and accept(properties),
            seconds=seconds,
            interval=0.2,
        )

    async def find(self, address: str) -> None:
        """Scan until bluetoothd has found the device."""
        await self.call(self.adapter, "org.bluez.Adapter1.StartDiscovery")
        await self.until(address, lambda _: True, "advertisement")
        await self.call(self.adapter, "org.bluez.Adapter1.StopDiscovery")

    async def pair(self, address: str) -> dict[str, Any]:
        """Find, pair and trust a device. Wait for its services and return its properties.

        A BR/EDR input device is also connected, because most wait for the host to open HID.
        """
        await self.find(address)
        await self.call(self.path(address), "org.bluez.Device1.Pair")
        await self.set(self.path(address), "org.bluez.Device1", "Trusted", Variant("b", True))
        properties = await self.until(
            address, lambda device: device["Bonded"] and device["UUIDs"], "bond"
        )
        if _CLASSIC_HID in properties["UUIDs"]:
            await self.call(self.path(address), "org.bluez.Device1.Connect")
        return properties

    def _accept(self, message: Message) -> Message | None:
        if message.path != _AGENT or message.message_type != MessageType.METHOD_CALL:
            return None
        return Message.new_method_return(message)
