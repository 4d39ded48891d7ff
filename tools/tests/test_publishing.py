"""What a tag releases, apart from the images: the shard `installations` installs those."""

import hashlib
import re
import subprocess
import sys
import tarfile
import zipfile

import pytest
import yaml

from tools import release
from tools.publishing.locations import Locations
from tools.publishing.package import package

pytestmark = pytest.mark.timeout(600)
LOCATIONS = Locations("https://example.org/o/r", "localhost:5000", "https://example.org/manual")


def packaged(name, folder, *architectures):
    package(f"{name}-{release.versions()[name]}", folder, LOCATIONS, architectures)


@pytest.mark.release("arm64")
def test_the_relay_gets_a_wheel_that_pypi_accepts_for_each_architecture(tmp_path):
    packaged("uinputrelay", tmp_path, "amd64", "arm64")
    names = [wheel.name for wheel in tmp_path.glob("wheels/*.whl")]
    assert len(names) == 2
    for machine in ("x86_64", "aarch64"):
        assert any(re.search(rf"manylinux_2_(5|17)_{machine}", name) for name in names)


def test_the_archive_for_krew_has_its_checksum_and_runs_without_other_packages(tmp_path):
    packaged("kubectl-bluetooth", tmp_path, "amd64")
    (platform,) = yaml.safe_load((tmp_path / "files/bluetooth.yaml").read_text())["spec"][
        "platforms"
    ]
    archive = tmp_path / "files" / platform["uri"].rpartition("/")[2]
    assert hashlib.sha256(archive.read_bytes()).hexdigest() == platform["sha256"]
    with tarfile.open(archive) as content:
        content.extractall(tmp_path, filter="data")
    command = [sys.executable, "-IS", tmp_path / platform["bin"], "version"]
    assert release.versions()["kubectl-bluetooth"] in subprocess.check_output(command, text=True)
    (tmp_path / "backup.yaml").write_text("kind: Pod\nmetadata: {name: a}\n")
    restore = [*command[:-1], "restore", "--kubeconfig=/dev/null", tmp_path / "backup.yaml"]
    assert b"There is no key" in subprocess.run(restore, capture_output=True, check=False).stderr
    with zipfile.ZipFile(tmp_path / platform["bin"]) as program:
        assert [name for name in program.namelist() if name.endswith(".so")] == []
