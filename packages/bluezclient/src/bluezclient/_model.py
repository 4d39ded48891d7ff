"""Frozen dataclasses for the adapters, devices and state of bluetoothd, and their decoders.

Properties that are unknown or have an unexpected type are kept in `extra`, so that the decoders
also work with a newer or patched bluetoothd.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from types import MappingProxyType
from typing import Any

from bluezclient._address import Address, AddressError
from bluezclient._errors import AdapterMissing, DeviceAmbiguous, DeviceUnknown
from bluezclient._properties import (
    ADAPTER,
    ADAPTER_PROPERTIES,
    BATTERY,
    BATTERY_PROPERTIES,
    DEVICE,
    DEVICE_PROPERTIES,
    INPUT,
    INPUT_PROPERTIES,
    Prop,
)
from bluezclient._readable import readable
from bluezclient._reasons import Reason

Extra = Mapping[str, object]
# The default DeviceID of bluetoothd (BlueZ src/main.c): the vendor is the Linux Foundation, the
# product is BlueZ, and the version is the BlueZ release, for example d0557 for 5.87.
_BLUEZ_MODALIAS = re.compile(r"usb:v1D6Bp0246d([0-9A-F]{2})([0-9A-F]{2})")
_EMPTY: Extra = MappingProxyType({})


@dataclass(frozen=True, slots=True, kw_only=True)
class Battery:
    """The battery of a device, from `org.bluez.Battery1` or from the kernel.

    `percentage` is 0 to 100, or None until bluetoothd has read it. Only `kernel_battery` sets
    `charging`.
    """

    percentage: int | None = None
    source: str | None = None
    extra: Extra = field(default_factory=lambda: _EMPTY, hash=False)
    charging: bool | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Adapter:
    """The properties of one Bluetooth adapter (`org.bluez.Adapter1`).

    An adapter is identified by `address`. Replugging it can change `path`.
    """

    path: str
    address: Address
    address_type: str = "public"
    name: str = ""
    alias: str = ""
    class_of_device: int = 0
    powered: bool = False
    power_state: str | None = None
    discoverable: bool = False
    discoverable_timeout: int = 0
    pairable: bool = False
    pairable_timeout: int = 0
    connectable: bool | None = None
    discovering: bool = False
    uuids: frozenset[str] = frozenset()
    modalias: str | None = None
    roles: frozenset[str] = frozenset()
    manufacturer: int | None = None
    version: int | None = None
    extra: Extra = field(default_factory=lambda: _EMPTY, hash=False)

    @property
    def blocked(self) -> bool:
        """Whether the radio is blocked by rfkill; always False before BlueZ 5.73."""
        return self.power_state == "off-blocked"

    @property
    def bluez_version(self) -> tuple[int, int] | None:
        """The version of bluetoothd, such as (5, 87); None if main.conf sets another DeviceID."""
        match = _BLUEZ_MODALIAS.fullmatch(self.modalias or "")
        return (int(match[1], 16), int(match[2], 16)) if match else None


@dataclass(frozen=True, slots=True, kw_only=True)
class Device:
    """The properties of one remote device: `org.bluez.Device1` with its `Battery1` and `Input1`.

    A device is identified by `adapter_address` and `address`. `path` is valid until bluetoothd
    restarts; it does not change when an LE device reveals its identity address and `address`
    changes. `adapter_address` is `Address.ZERO` until bluetoothd has announced the adapter.
    """

    path: str
    adapter: str
    adapter_address: Address
    address: Address
    address_type: str = "public"
    name: str | None = None
    alias: str = ""
    class_of_device: int | None = None
    appearance: int | None = None
    icon: str | None = None
    modalias: str | None = None
    uuids: frozenset[str] = frozenset()
    paired: bool = False
    bonded: bool = False
    trusted: bool = False
    blocked: bool = False
    legacy_pairing: bool = False
    cable_pairing: bool = False
    connected: bool = False
    services_resolved: bool = False
    rssi: int | None = None
    tx_power: int | None = None
    wake_allowed: bool | None = None
    reconnect_mode: str | None = None
    battery: Battery | None = None
    extra: Extra = field(default_factory=lambda: _EMPTY, hash=False)

    @property
    def key(self) -> tuple[Address, Address]:
        """The adapter's and the device's address, which identify the device across restarts."""
        return (self.adapter_address, self.address)

    @property
    def has_bond(self) -> bool:
        """Whether the device can reconnect: it is bonded, or it was paired by cable.

        A DualShock 3 has no keys, so `Bonded` is never true for it (`CablePairing`, BlueZ 5.83).
        """
        return self.bonded or self.cable_pairing


@dataclass(frozen=True, slots=True, kw_only=True)
class Link:
    """The connection status of a device: whether it is connected, and the reason if it is not.

    Links are kept when bluetoothd restarts.
    `connected`: None while bluetoothd is unavailable.
    `since`: the time at which `reason` last changed, in seconds since the epoch.
    `flapping`: the device had three short connections within a minute.
    `key_missing`: authentication failed three times in a row, so the device has probably deleted
    its key. The bond on the host is kept.
    `ended`: the time of the last disconnection, or None if this client has seen none. A new
    connection does not reset it.
    """

    connected: bool | None
    reason: Reason
    since: float
    flapping: bool = False
    key_missing: bool = False
    ended: float | None = field(default=None, compare=False, kw_only=True)


class Availability(StrEnum):
    """Whether bluetoothd is available, or the reason why not; usable in a Kubernetes condition."""

    CONNECTING = "Connecting"
    AVAILABLE = "Available"
    NOT_RUNNING = "NotRunning"
    BUS_LOST = "BusLost"
    PERMISSION_DENIED = "PermissionDenied"


@dataclass(frozen=True, slots=True, kw_only=True)
class State:
    """The state of bluetoothd at one instant.

    The keys of `adapters` and `devices` are object paths, in no particular order. `links` contains
    every device that has been bonded or connected since the client was opened. While bluetoothd is
    unavailable, `adapters` and `devices` are empty, all links have `connected=None`, and `detail`
    says why.
    """

    availability: Availability = Availability.CONNECTING
    detail: str = ""
    adapters: Mapping[str, Adapter] = field(default_factory=dict)
    devices: Mapping[str, Device] = field(default_factory=dict)
    links: Mapping[tuple[Address, Address], Link] = field(default_factory=dict)

    @property
    def available(self) -> bool:
        """Whether bluetoothd is running and has listed its objects."""
        return self.availability is Availability.AVAILABLE

    def adapter(self, address: Address) -> Adapter | None:
        """Return the adapter with that address, or None."""
        adapters = self.adapters.values()
        return next((adapter for adapter in adapters if adapter.address == address), None)

    def require_adapter(self, address: Address) -> Adapter:
        """Return the adapter with that address, or raise `AdapterMissing`."""
        adapter = self.adapter(address)
        if adapter is None:
            raise AdapterMissing(f"there is no adapter {address}")
        return adapter

    def devices_of(self, adapter: Address) -> Iterator[Device]:
        """Return the devices of one adapter."""
        return (device for device in self.devices.values() if device.adapter_address == adapter)

    def device(self, address: Address, adapter: Address | None = None) -> Device | None:
        """Return the device with that address, or None.

        Raises `DeviceAmbiguous` if several adapters know the device and `adapter` is None.
        An LE device that was reset and paired again has two objects until bluetoothd restarts
        (bluez #1095). The connected one is returned then, or else the newer one.
        """
        devices = [
            device
            for device in self.devices.values()
            if device.address == address and adapter in (None, device.adapter_address)
        ]
        if (count := len({device.adapter_address for device in devices})) > 1:
            raise DeviceAmbiguous(f"{count} adapters know {address}; specify the adapter")
        return max(
            reversed(devices), key=lambda device: (device.connected, device.bonded), default=None
        )

    def require_device(self, address: Address, adapter: Address | None = None) -> Device:
        """Return the same device as `device`, but raise `DeviceUnknown` if there is none."""
        device = self.device(address, adapter)
        if device is None:
            raise DeviceUnknown(f"bluetoothd does not know the device {address}")
        return device

    def rejected(self, adapter: Address, restored: Iterable[Address]) -> frozenset[Address]:
        """Return the restored devices that have no bond with this adapter."""
        bonded = {device.address for device in self.devices_of(adapter) if device.has_bond}
        return frozenset(restored) - bonded

    def link(self, device: Device) -> Link | None:
        """Return the link of a device, or None if it was never bonded or connected."""
        return self.links.get(device.key)


_ADAPTER, _DEVICE, _BATTERY, _INPUT = (
    {prop.name: prop for prop in table}
    for table in (ADAPTER_PROPERTIES, DEVICE_PROPERTIES, BATTERY_PROPERTIES, INPUT_PROPERTIES)
)


def decode_adapter(path: str, properties: Mapping[str, Any]) -> Adapter | None:
    """Decode the properties of an `Adapter1`, or return None if it has no valid address."""
    values, extra = _decode(_ADAPTER, properties)
    address = _address(values.pop("address", None))
    if address is None:
        return None
    return Adapter(path=path, address=address, extra=extra, **values)


def decode_battery(properties: Mapping[str, Any]) -> Battery:
    """Decode the properties of a `Battery1`."""
    values, extra = _decode(_BATTERY, properties)
    return Battery(extra=extra, **values)


def decode_device(
    path: str, interfaces: Mapping[str, Mapping[str, Any]], adapters: Mapping[str, Adapter]
) -> Device | None:
    """Decode the D-Bus interfaces of a device, or return None if it has no valid address."""
    values, extra = _decode(_DEVICE, interfaces[DEVICE])
    address = _address(values.pop("address", None))
    if address is None:
        return None
    adapter_path = values.pop("adapter", "")
    adapter = adapters.get(adapter_path)
    battery = interfaces.get(BATTERY)
    input_values, _ = _decode(_INPUT, interfaces.get(INPUT, {}))
    return Device(
        path=path,
        adapter=adapter_path,
        adapter_address=adapter.address if adapter else Address.ZERO,
        address=address,
        battery=None if battery is None else decode_battery(battery),
        extra=extra,
        **values,
        **input_values,
    )


def _address(text: object) -> Address | None:
    try:
        return Address(text) if isinstance(text, str) else None
    except AddressError:
        return None


def _decode(
    known: Mapping[str, Prop], properties: Mapping[str, Any]
) -> tuple[dict[str, Any], Mapping[str, object]]:
    values: dict[str, Any] = {}
    extra: dict[str, object] = {}
    for name, value in properties.items():
        prop = known.get(name)
        if prop is None or not _fits(prop.signature, value):
            extra[name] = value
        else:
            values[prop.field] = _convert(prop, value)
    return values, MappingProxyType(extra)


def _convert(prop: Prop, value: Any) -> object:
    if prop.field in ("name", "alias"):
        return readable(value)
    return frozenset(value) if prop.signature == "as" else value


_RANGES = {"y": (0, 0xFF), "q": (0, 0xFFFF), "n": (-0x8000, 0x7FFF), "u": (0, 0xFFFFFFFF)}


def _fits(signature: str, value: object) -> bool:
    if signature == "b":
        return isinstance(value, bool)
    if signature in _RANGES:
        low, high = _RANGES[signature]
        return isinstance(value, int) and not isinstance(value, bool) and low <= value <= high
    if signature == "as":
        return isinstance(value, list) and all(isinstance(item, str) for item in value)
    return isinstance(value, str)


def decode_objects(
    objects: Mapping[str, Mapping[str, Mapping[str, Any]]],
) -> tuple[dict[str, Adapter], dict[str, Device]]:
    """Decode a reply to `GetManagedObjects`: adapters and devices, sorted by object path."""
    adapters: dict[str, Adapter] = {}
    devices: dict[str, Device] = {}
    for path in sorted(objects):
        if ADAPTER in objects[path]:
            adapter = decode_adapter(path, objects[path][ADAPTER])
            if adapter is not None:
                adapters[path] = adapter
    for path in sorted(objects):
        if DEVICE in objects[path]:
            device = decode_device(path, objects[path], adapters)
            if device is not None:
                devices[path] = device
    return adapters, devices
