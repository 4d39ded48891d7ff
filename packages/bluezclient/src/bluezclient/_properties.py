"""The D-Bus properties of bluetoothd: a table for the decoder, the fake bluetoothd and the docs.

Source: BlueZ `doc/org.bluez.Adapter.rst`, `org.bluez.Device.rst`, `org.bluez.Battery.rst`,
`org.bluez.Input.rst` and `src/adapter.c`, `src/device.c` (5.87). `since` is the first version that
has the property without `--experimental`, or "" if every supported version has it.
"""

from __future__ import annotations

from dataclasses import dataclass

ADAPTER = "org.bluez.Adapter1"
DEVICE = "org.bluez.Device1"
BATTERY = "org.bluez.Battery1"
INPUT = "org.bluez.Input1"
AGENT_MANAGER = "org.bluez.AgentManager1"
AGENT = "org.bluez.Agent1"
OBJECT_MANAGER = "org.freedesktop.DBus.ObjectManager"
PROPERTIES = "org.freedesktop.DBus.Properties"


@dataclass(frozen=True, slots=True)
class Prop:
    """One property: its D-Bus name and signature, and its field in the model.

    An `optional` property is absent until bluetoothd knows its value; the field is then None.
    """

    name: str
    signature: str
    field: str
    doc: str
    optional: bool = False
    writable: bool = False
    since: str = ""


ADAPTER_PROPERTIES = (
    Prop("Address", "s", "address", "the address of the adapter"),
    Prop("AddressType", "s", "address_type", "public, or random for a static address"),
    Prop("Name", "s", "name", "the name of the host"),
    Prop("Alias", "s", "alias", "the name that other devices see", writable=True),
    Prop("Class", "u", "class_of_device", "24-bit class of device"),
    Prop("Powered", "b", "powered", "the adapter is on", writable=True),
    Prop(
        "PowerState", "s", "power_state", "on, off, off-blocked, ...", optional=True, since="5.73"
    ),
    Prop(
        "Discoverable", "b", "discoverable", "other devices can discover the adapter", writable=True
    ),
    Prop(
        "DiscoverableTimeout", "u", "discoverable_timeout", "seconds, 0 for no limit", writable=True
    ),
    Prop("Pairable", "b", "pairable", "devices can pair and become bonded", writable=True),
    Prop("PairableTimeout", "u", "pairable_timeout", "seconds, 0 for no limit", writable=True),
    Prop(
        "Connectable",
        "b",
        "connectable",
        "bonded devices can connect",
        optional=True,
        writable=True,
        since="5.79",
    ),
    Prop("Discovering", "b", "discovering", "discovery is running, started by any client"),
    Prop("UUIDs", "as", "uuids", "profiles of the host"),
    Prop("Modalias", "s", "modalias", "PnP id of the host", optional=True),
    Prop("Roles", "as", "roles", "LE roles that the adapter supports"),
    Prop(
        "Manufacturer",
        "q",
        "manufacturer",
        "company identifier of the chip",
        optional=True,
        since="5.72",
    ),
    Prop("Version", "y", "version", "HCI version of the chip", optional=True, since="5.72"),
)

DEVICE_PROPERTIES = (
    Prop("Address", "s", "address", "the identity address once it is known; it can change"),
    Prop("AddressType", "s", "address_type", "public or random"),
    Prop("Adapter", "o", "adapter", "object path of the adapter"),
    Prop("Name", "s", "name", "the name that the device has set", optional=True),
    Prop("Alias", "s", "alias", "the name to display", writable=True),
    Prop("Class", "u", "class_of_device", "24-bit class of device (BR/EDR)", optional=True),
    Prop("Appearance", "q", "appearance", "kind of device (LE)", optional=True),
    Prop("Icon", "s", "icon", "name of an icon", optional=True),
    Prop("Modalias", "s", "modalias", "PnP id, such as usb:v054Cp0CE6d0100", optional=True),
    Prop("UUIDs", "as", "uuids", "service UUIDs in lower case"),
    Prop("Paired", "b", "paired", "the pairing and service discovery have finished"),
    Prop("Bonded", "b", "bonded", "the keys are stored, so the device can reconnect", since="5.65"),
    Prop("Trusted", "b", "trusted", "can connect without asking an agent", writable=True),
    Prop("Blocked", "b", "blocked", "all connections are rejected", writable=True),
    Prop("LegacyPairing", "b", "legacy_pairing", "pairs without Secure Simple Pairing"),
    Prop("CablePairing", "b", "cable_pairing", "was paired by USB cable", since="5.83"),
    Prop("Connected", "b", "connected", "connected by BR/EDR or LE"),
    Prop("ServicesResolved", "b", "services_resolved", "service discovery has finished"),
    Prop("RSSI", "n", "rssi", "dBm; only while discovery finds the device", optional=True),
    Prop("TxPower", "n", "tx_power", "dBm", optional=True),
    Prop("WakeAllowed", "b", "wake_allowed", "can wake the host", optional=True, writable=True),
)

BATTERY_PROPERTIES = (
    Prop("Percentage", "y", "percentage", "0 to 100", optional=True),
    Prop("Source", "s", "source", "what reports the percentage", optional=True),
)

INPUT_PROPERTIES = (
    Prop("ReconnectMode", "s", "reconnect_mode", "none, host, device or any", optional=True),
)

TABLES: dict[str, tuple[Prop, ...]] = {
    ADAPTER: ADAPTER_PROPERTIES,
    DEVICE: DEVICE_PROPERTIES,
    BATTERY: BATTERY_PROPERTIES,
    INPUT: INPUT_PROPERTIES,
}
