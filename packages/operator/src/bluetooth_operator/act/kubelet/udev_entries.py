"""Writes the files that containers have as udev's database, and mounts them.

Each entry is a mount of its own, because one of the folder would hide those of another claim.
Claims share a file with the same text, so none has to be removed.
"""

from __future__ import annotations

import hashlib
import os
from dataclasses import replace
from pathlib import Path
from tempfile import NamedTemporaryFile

from draplugin import Mount, Prepared

from ... import names
from ...claims.delivery import Delivery, for_user_namespace

_READ_ONLY = ("ro", "nosuid", "nodev", "noexec", "bind")


def deliver(device: Prepared, delivery: Delivery, cdi: Path) -> Prepared:
    """Return the device with this delivery. `cdi` is the folder of CDI files. Raises OSError."""
    # Container runtimes do not read the folders in it (container-device-interface, scanSpecDirs).
    folder = cdi / names.DRIVER / "udev"
    mounts = tuple(
        Mount(str(_file_with(text, folder)), f"/run/udev/data/c{number}", _READ_ONLY)
        for number, text in delivery.entries.items()
    )
    device = replace(device, device_nodes=delivery.device_nodes, mounts=mounts)
    return for_user_namespace(device) if delivery.is_mounted else device


def _file_with(text: str, folder: Path) -> Path:
    path = folder / hashlib.sha256(text.encode()).hexdigest()[:16]
    if not path.exists():
        folder.mkdir(parents=True, exist_ok=True)
        with NamedTemporaryFile("w", dir=folder, prefix=".", delete=False) as file:
            file.write(text)
            os.fchmod(file.fileno(), 0o444)
        Path(file.name).replace(path)
    return path
