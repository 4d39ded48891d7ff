"""The samples in tests/stored, which has one sample for each shape of stored data.

A sample is in the folder of the first version that wrote it in that shape. So the samples of 0.4.0
are the folders from 0.1.0 to 0.4.0, laid over each other. The samples are written from fixed
values, so every difference between two samples of the same name counts as another shape.
"""

from __future__ import annotations

import json
import shutil
from collections.abc import Mapping
from pathlib import Path

STORED = Path(__file__).parents[2] / "tests" / "stored"
# The commit beb849b. Its folder is not a layer of later versions, because only it has the file
# NAME.releasing.
FORMAT_1 = "0.0.0"


def order(version: str) -> tuple[int, ...]:
    """Return the key by which versions are sorted."""
    return tuple(map(int, version.split(".")))


def versions(stored: Path = STORED) -> list[str]:
    """Return the versions that have written a new shape, the oldest first."""
    return sorted((folder.name for folder in stored.glob("*.*.*") if read(folder)), key=order)


def read(folder: Path) -> dict[str, bytes]:
    """Return the content of each file below a folder, by its relative path."""
    files = (path for path in sorted(folder.rglob("*")) if path.is_file())
    return {str(path.relative_to(folder)): path.read_bytes() for path in files}


def write(folder: Path, files: Mapping[str, bytes]) -> None:
    """Write files to their relative paths below a folder."""
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def samples_of(version: str, stored: Path = STORED) -> dict[str, bytes]:
    """Return all samples that a version writes, by name."""
    if version == FORMAT_1:
        return read(stored / FORMAT_1)
    samples: dict[str, bytes] = {}
    for layer in versions(stored):
        if order(FORMAT_1) < order(layer) <= order(version):
            samples |= read(stored / layer)
    return samples


def new_shapes(written: Mapping[str, bytes], known: Mapping[str, bytes]) -> list[str]:
    """Return the names of the written samples that `known` lacks, or has in another shape."""
    return [
        name
        for name, content in written.items()
        if name not in known or _shape(name, content) != _shape(name, known[name])
    ]


def _shape(name: str, content: bytes) -> object:
    """Return the content of a sample, without the random bytes of an encrypted Secret."""
    if "encrypted" not in name:
        return content
    secret = json.loads(content)
    return secret | {"data": {key: len(value) for key, value in secret["data"].items()}}


def store(written: Mapping[str, bytes], version: str, stored: Path = STORED) -> list[str]:
    """Make the folder of an unreleased version hold exactly its new shapes; return their names."""
    folder = stored / version
    present = read(folder)
    changed = new_shapes(written, present)
    shutil.rmtree(folder, ignore_errors=True)
    names = new_shapes(written, samples_of(version, stored))
    write(folder, {name: written[name] if name in changed else present[name] for name in names})
    return names
