"""Take bluetoothd and btmon out of the product's image, so that the guest runs what users get."""

from __future__ import annotations

import json
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

from harness.vm import root
from tools import cache
from tools.images import build, buildah

_IMAGE = "bluetooth-bluetoothd"
_PROGRAMS = ("usr/libexec/bluetooth/bluetoothd", "usr/bin/btmon")


def programs() -> dict[str, bytes]:
    """Return the content of each program by its path, and build the image if necessary.

    Raises root.BuildError.
    """
    try:
        archive = build.archive(_IMAGE)
    except buildah.BuildError as error:
        raise root.BuildError(f"cannot build the image {_IMAGE}: {error}") from error
    # The name of the archive's folder is the hash of the image's sources.
    folder = cache.recent_entry("bluez", archive.parent.name, lambda new: _extract(archive, new))
    return {path: (folder / path).read_bytes() for path in _PROGRAMS}


def _extract(archive: Path, folder: Path) -> None:
    for layer in _layers(archive):
        with tarfile.open(fileobj=layer) as files:
            for member in files:
                if member.name in _PROGRAMS:
                    (folder / member.name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / member.name).write_bytes(_open(files, member.name).read())


def _layers(archive: Path) -> Iterator[IO[bytes]]:
    """Yield the layers of the only image in an OCI archive, from the lowest one."""
    with tarfile.open(archive) as files:

        def blob(descriptor: dict[str, Any]) -> IO[bytes]:
            return _open(files, f"blobs/{descriptor['digest'].replace(':', '/')}")

        (manifest,) = json.load(_open(files, "index.json"))["manifests"]
        yield from map(blob, json.load(blob(manifest))["layers"])


def _open(files: tarfile.TarFile, name: str) -> IO[bytes]:
    content = files.extractfile(name)
    assert content, f"{name} is not a regular file"
    return content
