"""Caches the D-Bus objects of bluetoothd and updates them from its signals, without any I/O.

bluetoothd can announce the interfaces of an object one after another, for example Battery1 after
Device1. It sends no signal when `Bonded` becomes false (BlueZ `device_remove_bonding`), so `Bonded`
must be read again when `Paired` becomes false.

Nor does it announce `Connected` if it sees the socket of an LE connection before the kernel's event
for that connection (BlueZ 5.87, src/device.c, att_connect_cb). That can happen after `Connect` or
`Pair` on a busy machine. It does announce `ServicesResolved`, which only a connected device has.

Anyone in range can cause a thousand signals a second. A signal therefore decodes only the object
that it is about.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from sys import intern
from typing import Any

from bluezclient._connection.layered_map import LayeredMap
from bluezclient._model import Adapter, Device, decode_adapter, decode_device, decode_objects
from bluezclient._properties import ADAPTER, DEVICE

Interfaces = dict[str, dict[str, Any]]


class ObjectCache:
    """The D-Bus objects, as received and as decoded values.

    A change replaces the mapping `adapters` or `devices` and never modifies the old one. Without a
    change, the mapping stays the same object.
    """

    def __init__(self, objects: Mapping[str, Interfaces]) -> None:
        self._objects: dict[str, Interfaces] = {
            path: {intern(name): _shared(found) for name, found in interfaces.items()}
            for path, interfaces in objects.items()
        }
        adapters, devices = decode_objects(self._objects)
        self.adapters: LayeredMap[Adapter] = LayeredMap(adapters)
        self.devices: LayeredMap[Device] = LayeredMap(devices)
        self._changed = set(self.devices)

    def changed_devices(self) -> dict[str, Device | None]:
        """Return the devices that have changed since the last call, by object path.

        The value is None if the device was removed. The first call returns all devices.
        """
        changed = self._changed
        self._changed = set()
        return {path: self.devices.get(path) for path in changed}

    def interfaces_added(self, path: str, interfaces: Mapping[str, Mapping[str, Any]]) -> None:
        """Add interfaces to an object, or properties to its interfaces."""
        known = self._objects.setdefault(path, {})
        for name, properties in interfaces.items():
            known[intern(name)] = {**known.get(name, {}), **_shared(properties)}
        self._decode([path])

    def interfaces_removed(self, path: str, interfaces: Iterable[str]) -> None:
        """Remove interfaces from an object. If it is an adapter, remove its devices as well."""
        interfaces = list(interfaces)
        known = self._objects.get(path, {})
        for name in interfaces:
            known.pop(name, None)
        if not known:
            self._objects.pop(path, None)
        children: list[str] = []
        if ADAPTER in interfaces:
            children = [child for child in self._objects if child.startswith(path + "/")]
        for child in children:
            del self._objects[child]
        self._decode([path, *children])

    def properties_changed(
        self, path: str, interface: str, changed: Mapping[str, Any], invalidated: Iterable[str]
    ) -> bool:
        """Apply a change of properties; a change of an unknown object is ignored.

        Returns True if the caller must read the device's `Bonded` again.
        """
        properties = self._objects.get(path, {}).get(interface)
        if properties is None:
            return False
        if interface == DEVICE and changed.get("ServicesResolved") is True:
            properties["Connected"] = True
        properties.update(changed)
        for name in invalidated:
            properties.pop(name, None)
        self._decode([path])
        unpaired = interface == DEVICE and changed.get("Paired") is False
        return unpaired and properties.get("Bonded") is True

    def _decode(self, paths: list[str]) -> None:
        """Decode the objects at these paths again."""
        # Devices contain the address of their adapter.
        addresses_changed = [path for path in paths if self._decode_adapter(path)]
        self._decode_devices([*paths, *self._objects] if addresses_changed else paths)

    def _decode_adapter(self, path: str) -> bool:
        """Decode one adapter; return whether its address has changed."""
        known = self._objects.get(path, {})
        before = self.adapters.get(path)
        adapter = decode_adapter(path, known[ADAPTER]) if ADAPTER in known else None
        if adapter == before:
            return False
        self.adapters = self.adapters.changed({path: adapter})
        return adapter is None or before is None or adapter.address != before.address

    def _decode_devices(self, paths: Iterable[str]) -> None:
        changed = {}
        for path in paths:
            known = self._objects.get(path, {})
            device = decode_device(path, known, self.adapters) if DEVICE in known else None
            if device != self.devices.get(path):
                changed[path] = device
        if changed:
            self.devices = self.devices.changed(changed)
            self._changed.update(changed)


def _shared(properties: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy with one string for each name, however many devices have the property.

    Each D-Bus message brings its own strings, which would need 1.5 KiB for each device in range.
    """
    return {intern(name): value for name, value in properties.items()}
