"""Reads the folder in which a computer's own bluetoothd stores its bonds, and never changes it.

The folder is usually /var/lib/bluetooth. It contains a folder for each radio, which contains a
folder for each paired device. The module also reads the privacy setting from BlueZ's main.conf, and
finds the radios that are plugged in.
"""

from __future__ import annotations

import re
import socket
import struct
from dataclasses import dataclass, field
from pathlib import Path

from ...model.names import is_address, name_of
from ...model.text import readable
from ...problem import USAGE, Problem
from . import bluez_info

FOLDER = Path("/var/lib/bluetooth")
CONFIG = Path("/etc/bluetooth/main.conf")
_LARGEST = 512 * 1024  # bytes of one bond; a Secret can store at most 1 MiB
_LARGEST_CONFIG = 2**20  # bytes; the main.conf of BlueZ is about 13 KiB long
_LONGEST_ALIAS = 248  # bytes, as in the CRD
# Maps the setting Privacy in main.conf to an Adapter's `spec.privacy` (BlueZ, src/main.c,
# parse_privacy).
_PRIVACY = {"on": "network"} | {
    mode: mode for mode in ("network", "device", "limited-network", "limited-device")
}


@dataclass(frozen=True)
class Bond:
    """The bond of one device with one radio, as read from bluetoothd's folder."""

    # The address of the radio, spelled as the name of its Adapter.
    radio: str
    # The address of the device, spelled as the name of its Peripheral.
    device: str
    # The content of the bond's files, by file name. The file `info` contains the keys.
    files: dict[str, bytes] = field(repr=False)
    # The name that the device reports.
    name: str = ""
    # The name that a user has given to the device.
    alias: str = ""
    # A word such as "keyboard"; see `bluez_info.kind`.
    kind: str = ""
    is_blocked: bool = False
    # The modification time of the file `info`, in seconds since the epoch.
    written: float = 0

    @property
    def label(self) -> str:
        """The name and the address of the device, for messages."""
        return f"{self.alias or self.name or 'A device'} ({self.device})"


@dataclass(frozen=True)
class Folder:
    """The bonds, identity keys and radios that were found in bluetoothd's folder."""

    bonds: list[Bond] = field(default_factory=list)
    # The content of each radio's file `identity`, by the name of the radio's Adapter.
    identities: dict[str, bytes] = field(default_factory=dict, repr=False)
    # A sentence for each entry that cannot be imported, with the reason.
    skipped: list[str] = field(default_factory=list)
    # The names of the radios' folders.
    radios: list[str] = field(default_factory=list)


def read(root: Path) -> Folder:
    """Read the bonds and identity keys of all radios from bluetoothd's folder `root`.

    Damaged or unsupported entries are listed in the result's `skipped`. Raises Problem if the
    folder cannot be read, if a permission is missing, or if `root` is the folder of a single radio.
    """
    found = Folder()
    try:
        entries = sorted(root.iterdir())
        if {"cache", "settings"} & {entry.name for entry in entries} and is_address(root.name):
            raise Problem(f"{root} is the folder of one radio. Name {root.parent}.", USAGE)
        for entry in entries:
            _read_radio(entry, found)
    except OSError as error:
        advice = " Put sudo before this command." if isinstance(error, PermissionError) else ""
        raise Problem(
            f"{error.filename} cannot be read: {error.strerror}.{advice}", USAGE
        ) from None
    return found


def _read_radio(folder: Path, found: Folder) -> None:
    """Add the bonds and the identity key in bluetoothd's folder of one radio to `found`.

    For an entry that cannot be imported, a sentence with the reason is added to `found.skipped`.
    """
    if folder.name.startswith("static-"):
        _skip(found, folder, "the operator cannot use a radio without an address of its own")
    elif _is_folder(folder):
        found.radios.append(folder.name)
        for entry in sorted(folder.iterdir()):
            try:
                _read_entry(entry, found)
            except PermissionError:
                raise
            except OSError as error:
                _skip(found, entry, f"{error.filename}: {error.strerror}")
            except ValueError as error:
                _skip(found, entry, str(error))
    elif folder.is_dir():
        _skip(found, folder, "it is not the folder of a radio")


def _read_entry(entry: Path, found: Folder) -> None:
    """Add one entry of a radio's folder to `found`, if it is a bond or the identity key.

    Raises ValueError with the reason if the entry cannot be imported.
    """
    if entry.name == "identity":
        content = _content(entry)
        if not re.search(rb"(?m)^IdentityResolvingKey=[0-9A-Fa-f]{32}$", content):
            raise ValueError("it has no identity key")
        found.identities[name_of(entry.parent.name)] = content
    elif _is_folder(entry):
        found.bonds.append(_bond(entry))
    elif entry.is_dir() and entry.name != "cache":
        raise ValueError("it is not the folder of a device")


def _bond(folder: Path) -> Bond:
    """Read the bond in a device's folder. Raises ValueError with the reason if it is unusable."""
    # The pattern excludes the temporary files of GLib and the backup copies of editors.
    paths = {
        entry.name: entry for entry in folder.iterdir() if re.fullmatch("[a-z_]{1,64}", entry.name)
    }
    paths["cache"] = folder.parent / "cache" / folder.name
    files = {name: content for name, path in paths.items() if (content := _content(path))}
    if "info" not in files:
        raise ValueError("it has no key")
    if sum(map(len, files.values())) > _LARGEST:
        raise ValueError("its files are too large")
    files["info"] = bluez_info.in_current_spelling(files["info"])
    try:
        info = bluez_info.parse(files["info"])
    except ValueError as error:
        raise ValueError(f"in its file info, {error}") from None
    name, alias = (readable(bluez_info.text(info, key)).strip() for key in ("Name", "Alias"))
    if defect := bluez_info.defect(info, folder.name):
        raise ValueError(f"{defect} ({name})" if name else defect)
    return Bond(
        name_of(folder.parent.name),
        name_of(folder.name),
        files,
        name,
        alias.encode()[:_LONGEST_ALIAS].decode(errors="ignore"),
        bluez_info.kind(info),
        bluez_info.text(info, "Blocked").strip().lower() in ("true", "1"),
        paths["info"].stat().st_mtime,
    )


def _is_folder(path: Path) -> bool:
    """Return whether a path is the folder of a radio or a device.

    bluetoothd names these folders by their addresses, in upper case.
    """
    is_named = re.fullmatch("([0-9A-F]{2}:){5}[0-9A-F]{2}", path.name) and path.name.strip("0:")
    return bool(is_named) and path.is_dir() and not path.is_symlink()


def _content(path: Path) -> bytes:
    """Return the content of a file; empty if it is missing or is reached through a symbolic link.

    Links are not followed because this runs as root, perhaps on a copy that another user has made.
    Reading stops one byte beyond the size limit of a bond.
    """
    if path.is_symlink() or path.parent.is_symlink() or not path.is_file():
        return b""
    with path.open("rb") as file:
        return file.read(_LARGEST + 1)


def _skip(found: Folder, path: Path, reason: str) -> None:
    found.skipped.append(readable(f"Skipped {path}: {reason}."))


def privacy(config: Path) -> str:
    """Read the setting Privacy from BlueZ's main.conf, and return it as an Adapter's spec.privacy.

    The result is empty if privacy is off. Raises OSError, or Problem for an unreadable file.
    """
    with config.open("rb") as file:
        data = file.read(_LARGEST_CONFIG + 1)
    if len(data) > _LARGEST_CONFIG:
        limit = f"{_LARGEST_CONFIG // 2**20} MiB"
        raise Problem(f"{config} has more than {limit}. Name the main.conf of BlueZ.", USAGE)
    if b"\0" in data:  # as in UTF-16
        raise Problem(f"{config} is not text in UTF-8. Save it as UTF-8.", USAGE)
    content = data.decode("utf-8-sig", "replace")
    values = re.findall(r"(?m)^[ \t]*Privacy[ \t]*=[ \t]*(\S*)", content)
    return _PRIVACY.get(values[-1], "") if values else ""


def plugged_in() -> set[str]:
    """Return the addresses of this computer's radios, spelled as the names of their Adapters.

    The result is empty unless the address of every radio can be determined.
    """
    names = (path.name for path in Path("/sys/class/bluetooth").glob("hci*"))
    indexes = [int(name[3:]) for name in names if name[3:].isdecimal()]
    try:
        radios = {_address(index) for index in indexes}
    except OSError:
        return set()
    # A radio that has never been switched on does not know its address.
    return radios if all(radio.strip("0-") for radio in radios) else set()


def _address(index: int) -> str:
    """Ask the kernel for the address of the radio hci`index`, and return it with dashes.

    See HCIGETDEVINFO and struct hci_dev_info in Linux, include/net/bluetooth/hci_sock.h.
    """
    import fcntl  # Windows lacks it

    with socket.socket(31, socket.SOCK_RAW, 1) as hci:  # AF_BLUETOOTH, BTPROTO_HCI
        return fcntl.ioctl(hci, 0x800448D3, struct.pack("=H90x", index))[15:9:-1].hex("-")
