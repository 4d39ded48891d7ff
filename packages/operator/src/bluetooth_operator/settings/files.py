"""Writes both files into the storage directory, where the links in bluetoothd's image point."""

from __future__ import annotations

import shutil
from pathlib import Path

from ..kinds.adapter import NO_PRIVACY
from .keys import INPUT, MAIN
from .lines import Settings, check
from .values import content

FOLDER = "settings"
_COPIES = "user"
# The manifests of 0.2.0 mount the ConfigMap in bluetoothd's container, whose `wait-for` copies it.
_OF_SIDECAR = "sidecar"


def begin(root: Path, config_map: Path) -> None:
    """Write the files of a new pod. It keeps a copy of the ConfigMap, which changes at any time."""
    copies = root / FOLDER / _COPIES
    shutil.rmtree(copies, ignore_errors=True)
    copies.mkdir(parents=True)
    for name, entry in (_entries(config_map) or _entries(root / FOLDER / _OF_SIDECAR)).items():
        (copies / name).write_bytes(entry)
    write(root, NO_PRIVACY)


def read(root: Path) -> Settings:
    """The user's settings that bluetoothd has in this pod."""
    return check(_entries(root / FOLDER / _COPIES))


def write(root: Path, privacy: str) -> None:
    """Write the files with this value of `Adapter.spec.privacy`. bluetoothd must be stopped."""
    folder = root / FOLDER
    settings = read(root)
    folder.mkdir(exist_ok=True)
    for name in (MAIN, INPUT):
        (folder / f"{name}.new").write_text(content(name, settings, privacy), encoding="utf-8")
        (folder / f"{name}.new").replace(folder / name)


def _entries(folder: Path) -> dict[str, bytes]:
    """The kubelet's own entries in a volume are folders."""
    return {path.name: path.read_bytes() for path in folder.glob("*") if path.is_file()}
