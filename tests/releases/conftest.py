"""Copies of the samples, for the tests of formats that the first two releases lack."""

from __future__ import annotations

import json
import shutil
from dataclasses import dataclass
from pathlib import Path

import pytest

from tools.compatibility import samples

HERE = Path(__file__).parent
# The two releases before 0.2.0 are named by their commits.
VERSIONS = sorted(path.parent.name for path in HERE.glob("*.*.*/data"))
SINCE_0_3 = [*(version for version in VERSIONS if version != "0.2.0"), "today"]


@dataclass
class Samples:
    folder: Path

    def json(self, name: str):
        return json.loads((self.folder / f"{name}.json").read_bytes())


@pytest.fixture(scope="session")
def samples_of_today(tmp_path_factory) -> Path:
    """The folder with the samples that today's code has written. Only for copying."""
    folder = tmp_path_factory.mktemp("today")
    samples.write(folder)
    return folder


@pytest.fixture
def written_today(samples_of_today, tmp_path) -> Samples:
    shutil.copytree(samples_of_today, tmp_path, dirs_exist_ok=True)
    return Samples(tmp_path)


@pytest.fixture
def unmarked() -> Samples:
    """The samples of 0.2.0, which has no marker for logins, effects and privacy. Only for reading."""
    return Samples(HERE / "0.2.0/data")


@pytest.fixture(params=[*VERSIONS, "today"])
def stored(request, tmp_path) -> Samples:
    """The samples of each release since 0.2.0, and those of today's code."""
    if request.param == "today":
        return request.getfixturevalue("written_today")
    shutil.copytree(HERE / request.param / "data", tmp_path, dirs_exist_ok=True)
    return Samples(tmp_path)
