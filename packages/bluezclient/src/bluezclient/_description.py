"""Describes a device by its name, type and services, from bluetoothd or from its stored bond.

The bond describes a device even if bluetoothd is not running or the adapter is unplugged. Its file
`info` contains everything except the icon (BlueZ 5.87, `src/device.c`: store_device_info), which
bluetoothd derives from the class or the appearance.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from bluezclient import classify
from bluezclient._model import Device
from bluezclient._readable import readable
from bluezclient.storage import _keyfile as keyfile


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceDescription:
    """The name, type and services of one device. An unknown field is None or empty."""

    name: str | None = None
    class_of_device: int | None = None
    appearance: int | None = None
    modalias: str | None = None
    icon: str | None = None
    address_type: str | None = None
    uuids: frozenset[str] = frozenset()

    @classmethod
    def from_device(cls, device: Device) -> DeviceDescription:
        """Describe a device that bluetoothd reports.

        The name is the alias, unless bluetoothd derived that from the address of a nameless device.
        """
        alias = "" if device.alias == device.address.dashes.upper() else device.alias
        return cls(
            name=alias or device.name or None,
            class_of_device=device.class_of_device,
            appearance=device.appearance,
            modalias=device.modalias,
            icon=device.icon,
            address_type=device.address_type,
            uuids=device.uuids,
        )

    @classmethod
    def from_bond(cls, info: bytes) -> DeviceDescription:
        """Describe a device by the `info` file of its bond.

        Never raises an error: fields that cannot be read are unknown. If `info` is not a key file,
        all fields are unknown.
        """
        try:
            sections = keyfile.parse_key_file(info)
        except keyfile.KeyFileError:
            return cls()
        general = sections.get("General", {})
        class_of_device = keyfile.parse_number(general.get("Class"))
        appearance = keyfile.parse_number(general.get("Appearance"))
        return cls(
            name=readable(keyfile.text(general.get("Alias") or general.get("Name") or "")) or None,
            class_of_device=class_of_device,
            appearance=appearance,
            modalias=_modalias(sections.get("DeviceID", {})),
            icon=classify.icon(class_of_device, appearance),
            # The file contains `static` where D-Bus has `random`; a BR/EDR bond has no such entry.
            address_type="random" if general.get("AddressType") == "static" else "public",
            uuids=keyfile.items(general.get("Services")),
        )


def _modalias(device_id: Mapping[str, str]) -> str | None:
    """Return the PnP id in the format of `Device1.Modalias` (BlueZ `bt_modalias`)."""
    source = {"1": "bluetooth", "2": "usb"}.get(device_id.get("Source", ""))
    vendor, product, version = (
        keyfile.parse_number(device_id.get(key), base=10)
        for key in ("Vendor", "Product", "Version")
    )
    if source is None or vendor is None or product is None or version is None:
        return None
    return f"{source}:v{vendor:04X}p{product:04X}d{version:04X}"
