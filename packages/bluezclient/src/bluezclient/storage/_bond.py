"""Reads the bond of a device from bluetoothd's storage, and checks whether it is complete.

    <ADAPTER>/ or static-<ADAPTER>/     (an adapter with a static random address)
        <DEVICE>/info                   keys, trust, alias, services
        <DEVICE>/*                      attributes and similar files
        cache/<DEVICE>                  SDP records and GATT database; a BR/EDR gamepad cannot
                                        reconnect without its HID record (bluez PR#1195)

bluetoothd does not lock these files. It replaces each file by a rename, and writes a new bond in
steps: first the keys, then `[General]` from an idle callback, and seconds later the services and
the cache (BlueZ `src/device.c`, 5.87).
"""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import MappingProxyType

from bluezclient._address import Address, AddressError
from bluezclient.classify import is_input_device
from bluezclient.storage._keyfile import KeyFileError, Sections, items, parse_key_file, parse_number
from bluezclient.storage._old_groups import with_new_names

INFO = "info"
CACHE = "cache"
TEMPORARY = re.compile(r".*\.[A-Za-z0-9]{6}")
KEY = re.compile(r"[0-9A-Fa-f]{32}")
_HIDP = "00001124-0000-1000-8000-00805f9b34fb"
_HOG = "00001812-0000-1000-8000-00805f9b34fb"
LINK_KEY = "LinkKey"
LONG_TERM_KEYS = ("LongTermKey", "PeripheralLongTermKey")
# How often a bond is read again because it has changed while it was read.
_READ_ATTEMPTS = 5


@dataclass(frozen=True, slots=True, repr=False)
class Bond:
    """The files of one bond, byte for byte.

    `files` maps names to contents: `info`, `cache` (the file `cache/<DEVICE>`), and all other
    regular files in the device's directory, such as `attributes`. The files contain keys, so `repr`
    shows only their names.
    """

    adapter: Address
    device: Address
    files: Mapping[str, bytes]

    def __post_init__(self) -> None:
        """Freeze the mapping."""
        object.__setattr__(self, "files", MappingProxyType(dict(self.files)))

    def __repr__(self) -> str:
        return f"Bond({self.adapter}, {self.device}, files={sorted(self.files)})"

    @property
    def key_groups(self) -> frozenset[str]:
        """The groups of `info` with a usable key: LinkKey, LongTermKey, PeripheralLongTermKey."""
        return frozenset(usable_keys(self._info()))

    @property
    def cable_pairing(self) -> bool:
        """Whether the device was paired by cable and therefore has no keys, like a DualShock 3."""
        return cable_paired(self._info())

    @property
    def usable(self) -> bool:
        """Whether bluetoothd can load the bond: it contains a key, or was paired by cable."""
        return bool(self.key_groups) or self.cable_pairing

    @property
    def missing(self) -> tuple[str, ...]:
        """The names of the parts that the bond lacks; empty if it is complete.

        The names are "key", "SupportedTechnologies", "AddressType", "Services" and
        "ServiceRecords", or only "info" when that file cannot be parsed.
        """
        return tuple(_missing(self._info(), self._sections(CACHE)))

    @property
    def complete(self) -> bool:
        """Whether no part is missing. Only `Device.bonded` shows if bluetoothd uses the bond."""
        return not self.missing

    def _info(self) -> Sections:
        return with_new_names(self._sections(INFO))

    def _sections(self, name: str) -> Sections:
        try:
            return parse_key_file(self.files.get(name, b""))
        except KeyFileError:
            return {}


def usable_keys(info: Sections) -> Iterator[str]:
    """Yield the groups whose key bluetoothd can load."""
    if KEY.fullmatch(info.get(LINK_KEY, {}).get("Key", "")):
        yield LINK_KEY
    for group in LONG_TERM_KEYS:
        section = info.get(group, {})
        if KEY.fullmatch(section.get("Key", "")) and "Rand" in section:
            yield group


def cable_paired(info: Sections) -> bool:
    """Return whether the device was paired by cable, without keys (`CablePairing`, BlueZ 5.83)."""
    return info.get("General", {}).get("CablePairing") == "true"


def _missing(info: Sections, cache: Sections) -> Iterator[str]:
    if not info:
        yield INFO
        return
    general = info.get("General", {})
    keys = set(usable_keys(info))
    technologies = items(general.get("SupportedTechnologies"))
    services = items(general.get("Services", "").lower())
    if not technologies:
        yield "SupportedTechnologies"
    if "LE" in technologies and "AddressType" not in general:
        yield "AddressType"
    is_input = is_input_device(
        parse_number(general.get("Class")), parse_number(general.get("Appearance"))
    )
    if is_input and not services:
        yield "Services"
    by_cable = cable_paired(info)
    if not (by_cable or _has_key(keys, services)):
        yield "key"
    if _HIDP in services and (by_cable or LINK_KEY in keys) and not cache.get("ServiceRecords"):
        yield "ServiceRecords"


def _has_key(keys: set[str], services: frozenset[str]) -> bool:
    """Return whether there is a key for the transport (BR/EDR or LE) of the HID service.

    See bluez #2034. For a device without a HID service, any key is enough.
    """
    has_key = {_HIDP: LINK_KEY in keys, _HOG: bool(keys & set(LONG_TERM_KEYS))}
    hid = [has_key[service] for service in has_key if service in services]
    return any(hid) if hid else bool(keys)


def adapter_directory(root: Path, adapter: Address) -> Path:
    """Return the adapter's directory: `static-<ADDR>` if only that exists, else `<ADDR>`."""
    static = root / f"static-{adapter.colons}"
    plain = root / adapter.colons
    return static if static.is_dir() and not plain.is_dir() else plain


@dataclass(frozen=True, slots=True)
class AdapterFiles:
    """The files of an adapter that its bonds depend on. The fields are arguments of `restore`.

    `static`: whether the adapter has a static random address.
    `identity`: the file with the adapter's identity resolving key (IRK), by which LE devices
    recognise the adapter when privacy is on.
    `addresses`: the file that assigns addresses to adapters that have none.
    The contents are secret, so `repr` does not show them.
    """

    static: bool = False
    identity: bytes | None = field(default=None, repr=False)
    addresses: bytes | None = field(default=None, repr=False)


def read_adapter_files(root: Path, adapter: Address) -> AdapterFiles:
    """Read the files of the adapter that its bonds depend on."""
    folder = adapter_directory(root, adapter)
    return AdapterFiles(
        static=folder.name.startswith("static-"),
        identity=_read(folder / "identity") or None,
        addresses=_read(root / "addresses") or None,
    )


def read_bond(root: Path, adapter: Address, device: Address) -> Bond | None:
    """Read the bond of one device, or return None if `info` is missing or empty.

    `root` is bluetoothd's storage, usually /var/lib/bluetooth. If a file changes during the read,
    all files are read again; after several attempts, None is returned. Raises OSError if the
    storage cannot be read.
    """
    folder = adapter_directory(root, adapter)
    for _ in range(_READ_ATTEMPTS):
        before = fingerprint(folder, device)
        files = {name: content for name, path in _files(folder, device) if (content := _read(path))}
        if before == fingerprint(folder, device):
            return Bond(adapter, device, files) if files.get(INFO) else None
    return None


def read_bonds(root: Path, adapter: Address) -> tuple[Bond, ...]:
    """Read all usable bonds of one adapter, sorted by the address of the device."""
    bonds = (
        read_bond(root, adapter, device)
        for device in devices_on_disk(adapter_directory(root, adapter))
    )
    return tuple(bond for bond in bonds if bond is not None and bond.usable)


def devices_on_disk(folder: Path) -> tuple[Address, ...]:
    """Return the sorted addresses of the devices with a directory in the adapter's `folder`."""
    devices = []
    for entry in _entries(folder):
        try:
            address = Address(entry.name)
        except AddressError:
            continue
        if entry.name == address.colons and entry.is_dir(follow_symlinks=False):
            devices.append(address)
    return tuple(sorted(devices))


def _files(folder: Path, device: Address) -> Iterator[tuple[str, Path]]:
    for entry in _entries(folder / device.colons):
        if entry.is_file(follow_symlinks=False) and not TEMPORARY.fullmatch(entry.name):
            yield entry.name, Path(entry.path)
    yield CACHE, folder / CACHE / device.colons


def _entries(folder: Path) -> list[os.DirEntry[str]]:
    try:
        with os.scandir(folder) as entries:
            return sorted(entries, key=lambda entry: entry.name)
    except (FileNotFoundError, NotADirectoryError):
        return []


def _read(path: Path) -> bytes:
    """Return the content of a regular file, or b"" if there is none."""
    try:
        with open(path, "rb", opener=_no_links) as file:
            return file.read() if stat.S_ISREG(os.fstat(file.fileno()).st_mode) else b""
    except FileNotFoundError:
        return b""


def _no_links(path: str, flags: int) -> int:
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC)


def fingerprint(folder: Path, device: Address) -> tuple[object, ...]:
    """Return a value that changes when any file of the bond is written or replaced."""
    stats = []
    for name, path in _files(folder, device):
        try:
            status = path.lstat()
        except FileNotFoundError:
            continue
        stats.append((name, status.st_ino, status.st_mtime_ns, status.st_size))
    return tuple(stats)
