"""Reads the folder in which a computer's own bluetoothd keeps its bonds. Nothing here writes."""

from __future__ import annotations

import re
import socket
import struct
from dataclasses import dataclass, field
from pathlib import Path

from ..problem import USAGE, Problem
from ..shared.objects import is_address, name_of
from ..shared.text import readable
from . import bluez_info

FOLDER = Path("/var/lib/bluetooth")
CONFIG = Path("/etc/bluetooth/main.conf")
_LARGEST = 512 * 1024  # bytes of one bond; a Secret has at most 1 MiB
_LARGEST_CONFIG = 2**20  # bytes; the main.conf of BlueZ has about 13 KiB
_LONGEST_ALIAS = 248  # bytes, as in the CRD
# BlueZ, src/main.c, parse_privacy
_PRIVACY = {"on": "network"} | {
    mode: mode for mode in ("network", "device", "limited-network", "limited-device")
}


@dataclass(frozen=True)
class Bond:
    """`radio` and `device` are the names of their objects. `written` is the time of its `info`."""

    radio: str
    device: str
    files: dict[str, bytes] = field(repr=False)
    name: str = ""
    alias: str = ""
    kind: str = ""
    is_blocked: bool = False
    written: float = 0

    @property
    def label(self) -> str:
        """The name and the address of the device, for messages."""
        return f"{self.alias or self.name or 'A device'} ({self.device})"


@dataclass(frozen=True)
class Folder:
    """`identities` are the files with the identity keys, by radio. `skipped` are sentences."""

    bonds: list[Bond] = field(default_factory=list)
    identities: dict[str, bytes] = field(default_factory=dict, repr=False)
    skipped: list[str] = field(default_factory=list)
    radios: list[str] = field(default_factory=list)


def read(root: Path) -> Folder:
    """Raises Problem if the folder itself cannot be read."""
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
    # Without the temporary files of GLib and the copies of editors.
    paths = {it.name: it for it in folder.iterdir() if re.fullmatch("[a-z_]{1,64}", it.name)}
    paths["cache"] = folder.parent / "cache" / folder.name
    files = {name: content for name, path in paths.items() if (content := _content(path))}
    if "info" not in files:
        raise ValueError("it has no key")
    if sum(map(len, files.values())) > _LARGEST:
        raise ValueError("its files are too large")
    files["info"] = bluez_info.modernised(files["info"])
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
    """Return the content of a file, or nothing if it is missing or is reached through a link.

    Links are not followed because this runs as root, perhaps on a copy that another user has made.
    """
    if path.is_symlink() or path.parent.is_symlink() or not path.is_file():
        return b""
    with path.open("rb") as file:
        return file.read(_LARGEST + 1)


def _skip(found: Folder, path: Path, reason: str) -> None:
    found.skipped.append(readable(f"Skipped {path}: {reason}."))


def privacy(config: Path) -> str:
    """The value for an Adapter of the setting Privacy in main.conf; empty if it is off."""
    with config.open("rb") as file:
        data = file.read(_LARGEST_CONFIG + 1)
    if len(data) > _LARGEST_CONFIG:
        limit = f"{_LARGEST_CONFIG // 2**20} MiB"
        raise Problem(f"{config} has more than {limit}. Name the main.conf of BlueZ.", USAGE)
    content = data.decode("utf-8-sig", "replace")
    values = re.findall(r"(?m)^[ \t]*Privacy[ \t]*=[ \t]*(\S*)", content)
    return _PRIVACY.get(values[-1], "") if values else ""


def plugged_in() -> set[str]:
    """The radios of this computer; empty if they are not known."""
    names = (path.name for path in Path("/sys/class/bluetooth").glob("hci*"))
    indexes = [int(name[3:]) for name in names if name[3:].isdecimal()]
    try:
        radios = {_address(index) for index in indexes}
    except OSError:
        return set()
    # A radio that has never been switched on does not know its address.
    return radios if all(radio.strip("0-") for radio in radios) else set()


def _address(index: int) -> str:
    """HCIGETDEVINFO and struct hci_dev_info of Linux, include/net/bluetooth/hci_sock.h."""
    import fcntl  # Windows lacks it

    with socket.socket(31, socket.SOCK_RAW, 1) as hci:  # AF_BLUETOOTH, BTPROTO_HCI
        return fcntl.ioctl(hci, 0x800448D3, struct.pack("=H90x", index))[15:9:-1].hex("-")
