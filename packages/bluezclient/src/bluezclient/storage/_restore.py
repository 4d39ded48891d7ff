"""Restores bonds into bluetoothd's storage before bluetoothd starts.

bluetoothd reads an adapter's storage only once, when it registers the adapter, and ignores files
that are written later. It creates a permanent device for every directory there, with or without
keys (measured with BlueZ 5.66). Therefore `restore` only writes directories that contain a usable
bond, and each one appears complete by a single rename. Whether bluetoothd has accepted a bond is
known only from D-Bus, see `Client.rejected_restores`.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from types import MappingProxyType
from typing import Literal

from bluezclient._address import Address
from bluezclient.storage._bond import (
    CACHE,
    INFO,
    Bond,
    adapter_directory,
    read_bond,
)
from bluezclient.storage._invalid_bond import reason_to_refuse


@dataclass(frozen=True, slots=True)
class RestoreReport:
    """The result of `restore` for each device address.

    `written`: the bond was written.
    `kept`: the bond on disk was kept, because it has keys and `prefer` is "disk".
    `removed`: the directory was removed, because the device is listed in `unpaired`.
    `refused`: the bond was not written, because bluetoothd or the kernel would not load it. The
    text gives the reason and what to do, without any key.
    `incomplete`: the bond was written, but these parts are missing. A BR/EDR gamepad without its
    service records may need to be paired again.
    """

    written: frozenset[Address]
    kept: frozenset[Address]
    removed: frozenset[Address]
    refused: Mapping[Address, str]
    incomplete: Mapping[Address, tuple[str, ...]]


def restore(
    root: Path,
    adapter: Address,
    bonds: Iterable[Bond],
    *,
    prefer: Literal["disk", "bond"] = "disk",
    unpaired: Iterable[Address] = (),
    static: bool = False,
    identity: bytes | None = None,
    addresses: bytes | None = None,
) -> RestoreReport:
    """Write bonds into bluetoothd's storage; bluetoothd must not be running.

    `prefer`: which bond to keep if there is already one with keys on disk.
    `unpaired`: devices whose directories must be removed.
    `static`, `identity`, `addresses`: see `AdapterFiles`.
    An invalid bond is reported, and the others are still written. Raises OSError if the storage
    cannot be written.
    """
    folder = _adapter_folder(root, adapter, static)
    removed = frozenset({device for device in unpaired if _remove(folder, device)})
    written: dict[Address, Bond] = {}
    kept: set[Address] = set()
    refused: dict[Address, str] = {}
    for bond in bonds:
        reason = reason_to_refuse(bond, adapter)
        if reason is not None:
            refused[bond.device] = reason
            continue
        on_disk = read_bond(root, adapter, bond.device)
        if prefer == "disk" and on_disk is not None and on_disk.usable:
            kept.add(bond.device)
            continue
        _write_bond(folder, bond)
        written[bond.device] = bond
    if identity:
        _make_folder(folder)
        _write(folder / "identity", identity)
    if addresses:
        _write(root / "addresses", addresses)
    incomplete = {device: bond.missing for device, bond in written.items() if bond.missing}
    return RestoreReport(
        frozenset(written),
        frozenset(kept),
        removed,
        MappingProxyType(refused),
        MappingProxyType(incomplete),
    )


def _adapter_folder(root: Path, adapter: Address, static: bool) -> Path:
    existing = adapter_directory(root, adapter)
    if existing.is_dir():
        return existing
    return root / (f"static-{adapter.colons}" if static else adapter.colons)


def _write_bond(folder: Path, bond: Bond) -> None:
    _make_folder(folder)
    if bond.files.get(CACHE):
        _make_folder(folder / CACHE)
        _write(folder / CACHE / bond.device.colons, bond.files[CACHE])
    home = folder / bond.device.colons
    other = {name: data for name, data in bond.files.items() if name not in (CACHE, INFO) and data}
    # Write `info` last, so that it never exists without the other files.
    files = {**other, INFO: bond.files[INFO]}
    if home.is_dir():
        home.chmod(0o700)
        for name, data in files.items():
            _write(home / name, data)
        return
    # bluetoothd ignores directories whose name is not an address (src/adapter.c, load_devices).
    new = Path(tempfile.mkdtemp(prefix=".restore-", dir=folder))
    try:
        for name, data in files.items():
            _write(new / name, data)
        new.rename(home)
    except BaseException:
        shutil.rmtree(new, ignore_errors=True)
        raise
    _sync_folder(folder)


def _make_folder(path: Path) -> None:
    path.mkdir(mode=0o700, parents=True, exist_ok=True)
    path.chmod(0o700)


def _write(path: Path, data: bytes) -> None:
    """Replace a file atomically and sync it to disk; mkstemp creates it with mode 0600."""
    handle, temporary = tempfile.mkstemp(prefix=path.name + ".", dir=path.parent)
    try:
        with os.fdopen(handle, "wb") as file:
            file.write(data)
            file.flush()
            os.fsync(file.fileno())
        Path(temporary).rename(path)
    except BaseException:
        with contextlib.suppress(FileNotFoundError):
            Path(temporary).unlink()
        raise
    _sync_folder(path.parent)


def _sync_folder(folder: Path) -> None:
    handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


def _remove(folder: Path, device: Address) -> bool:
    """Remove the bond and the cache of a device; return whether any of them existed."""
    home = folder / device.colons
    cache = folder / CACHE / device.colons
    existed = home.is_dir() or cache.exists()
    if home.is_dir():
        # Rename the directory first, so that bluetoothd never finds it partly deleted.
        trash = Path(tempfile.mkdtemp(prefix=".removed-", dir=folder))
        home.rename(trash / device.colons)
        _sync_folder(folder)
        shutil.rmtree(trash)
    cache.unlink(missing_ok=True)
    return existed
