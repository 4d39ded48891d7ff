"""Writes the files that a container sees as udev's database, and adds mounts for them.

Each entry is mounted on its own, because a mount of the whole folder would hide the entries of
another claim. A file is named after the hash of its text and shared by all claims that need that
text, so no file has to be removed.
"""

from __future__ import annotations

import hashlib
import os
from dataclasses import replace
from pathlib import Path
from tempfile import NamedTemporaryFile

from draplugin import Mount, Prepared

from ... import names
from ...claims.delivery import BY_REQUEST, INPUT_FOLDER, Delivery
from ...claims.in_use_file import IN_USE_PATH
from ...claims.user_namespace import for_user_namespace

_READ_ONLY = ("ro", "nosuid", "nodev", "noexec", "bind")
_PRIVATE = ("nosuid", "noexec", "mode=755", "size=64k")


def deliver(device: Prepared, delivery: Delivery, cdi: Path) -> Prepared:
    """Return a copy of `device` with the device nodes and udev entries that `delivery` lists.

    Each entry of udev's database is written to a file below `cdi`, the folder of the CDI files, and
    mounted into the container. For a pod with a user namespace, the device nodes are mounted too.
    Of the mounts that `device` had, only the relay's in-use file stays. Raises OSError.
    """
    # Container runtimes do not read the subfolders of the CDI folder (container-device-interface,
    # scanSpecDirs).
    folder = cdi / names.DRIVER / "udev"
    mounts = tuple(
        Mount(str(_file_with(text, folder)), f"/run/udev/data/c{number}", _READ_ONLY)
        for number, text in delivery.entries.items()
    )
    mounts += tuple(mount for mount in device.mounts if mount.container_path == IN_USE_PATH)
    device = replace(device, device_nodes=delivery.device_nodes, mounts=mounts)
    if delivery.is_mounted:
        return for_user_namespace(device)
    if private := _private_folder(delivery):
        return replace(device, mounts=(*mounts, Mount("tmpfs", private, _PRIVATE, "tmpfs")))
    return device


def _private_folder(delivery: Delivery) -> str:
    """Return the folder that needs a file system of the container, or "" if none does.

    The runtime creates missing device files after it has made the mounts (runc, prepareRootfs). If
    the container mounts the node's /dev/input, a file with a name that the node lacks would stay on
    the node, where every user could open it. CDI makes only the last of several mounts with one
    path, so a file system at /dev/input replaces the container's own mount.
    """
    if delivery.renames_joystick:
        return INPUT_FOLDER
    has_names = any(node.path.startswith(BY_REQUEST) for node in delivery.device_nodes)
    return BY_REQUEST if has_names else ""


def _file_with(text: str, folder: Path) -> Path:
    """Return the path of a read-only file in `folder` with this text, creating it if needed."""
    path = folder / hashlib.sha256(text.encode()).hexdigest()[:16]
    if not path.exists():
        folder.mkdir(parents=True, exist_ok=True)
        with NamedTemporaryFile("w", dir=folder, prefix=".", delete=False) as file:
            file.write(text)
            os.fchmod(file.fileno(), 0o444)
        Path(file.name).replace(path)
    return path
