"""Copies of the samples of each version. docs/contributing/compatibility.md describes them."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

import pytest

from tools.compatibility import examples, layers

SAMPLES = {version: layers.samples_of(version) for version in layers.versions()}
FORMAT_2 = [version for version in SAMPLES if version != layers.FORMAT_1]
# A release works beside this version, and can be rolled back to it.
PREVIOUS = examples.previous_release()


def having(name: str) -> list[str]:
    """Return the versions that have a sample with this name, or in the folder with this name."""
    versions = [
        version
        for version, samples in SAMPLES.items()
        if any(name in (path, path.partition("/")[0]) for path in samples)
    ]
    assert versions, f"no version has the sample {name}"
    return versions


def for_each(name: str):
    """Run a test with `stored` for each version that has this sample."""
    return pytest.mark.parametrize("stored", having(name), indirect=True)


@dataclass
class Samples:
    folder: Path

    @classmethod
    def of(cls, version: str, folder: Path):
        layers.write(folder, layers.samples_of(version))
        return cls(folder)

    def text(self, name: str) -> bytes:
        return (self.folder / f"{name}.json").read_bytes()

    def json(self, name: str):
        return json.loads(self.text(name))


@pytest.fixture
def stored(request, tmp_path) -> Samples:
    """The samples of the version that `for_each` has chosen."""
    return Samples.of(request.param, tmp_path)


@pytest.fixture
def newest(tmp_path) -> Samples:
    """The newest sample of each kind. test_shapes.py checks that the code writes exactly these."""
    return Samples.of(FORMAT_2[-1], tmp_path)
