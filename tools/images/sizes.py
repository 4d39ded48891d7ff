"""Show where the bytes of the images are: by layer, and by folder within each layer."""

from __future__ import annotations

import json
import re
import tarfile
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

MEGABYTE = 1e6
_LARGEST = 6  # folders that are listed for each layer
# The part of a path that a file is counted under.
_FOLDER = re.compile(
    r"opt/venv/lib/[^/]+/site-packages/[^/]+|usr/(?:lib|share)/[^/]+|[^/]+(?:/[^/]+)?"
)


@dataclass(frozen=True)
class Layer:
    """One layer of an image, with its sizes in bytes."""

    digest: str
    compressed: int
    # The unpacked size of the files in each folder.
    folders: Counter[str]


def layers(archive: Path) -> list[Layer]:
    """Return the layers of the image in an OCI archive, the base image first."""
    with tarfile.open(archive) as tar:
        [image] = _json(tar, "index.json")["manifests"]
        described = _json(tar, _blob(image["digest"]))["layers"]
        return [
            Layer(layer["digest"], layer["size"], _folders(_open(tar, _blob(layer["digest"]))))
            for layer in described
        ]


def _blob(digest: str) -> str:
    return f"blobs/{digest.replace(':', '/')}"


def _json(tar: tarfile.TarFile, name: str) -> dict[str, Any]:
    content: dict[str, Any] = json.load(_open(tar, name))
    return content


def _open(tar: tarfile.TarFile, name: str) -> IO[bytes]:
    file = tar.extractfile(name)
    assert file, f"{name} is not a file"
    return file


def _folders(layer: IO[bytes]) -> Counter[str]:
    sizes: Counter[str] = Counter()
    with tarfile.open(fileobj=layer, mode="r|*") as tar:
        for member in tar:
            sizes[folder(member.name)] += member.size
    return sizes


def folder(path: str) -> str:
    """Return the folder or Python package that the size of this file is counted under."""
    match = _FOLDER.match(path)
    return match[0] if match else path


def total(archives: Sequence[Path]) -> int:
    """Return the compressed size of the images in bytes. A layer that images share counts once."""
    sizes = {layer.digest: layer.compressed for archive in archives for layer in layers(archive)}
    return sum(sizes.values())


def report(archives: Sequence[Path]) -> Iterator[str]:
    """Yield a line for each layer: compressed megabytes, its images, and its largest folders."""
    users: dict[str, list[str]] = {}
    found: dict[str, Layer] = {}
    for archive in archives:
        for layer in layers(archive):
            found[layer.digest] = layer
            users.setdefault(layer.digest, []).append(archive.stem)
    for digest, layer in found.items():
        largest = layer.folders.most_common(_LARGEST)
        folders = ", ".join(f"{name} {size / MEGABYTE:.1f}" for name, size in largest)
        images = ", ".join(users[digest])
        yield f"{layer.compressed / MEGABYTE:6.1f} MB  {images}; unpacked: {folders}"
    yield f"{total(archives) / MEGABYTE:6.1f} MB  together"
