"""The build of BlueZ on later days, with the real apt and signed archives of a tiny BlueZ."""

import os
import re
import shutil
import subprocess

import pytest

from harness.signed_archives import FAULT, PROGRAMS, archive, signing_keys
from tools.images import build

pytestmark = pytest.mark.skipif(
    not all(map(shutil.which, PROGRAMS)), reason=f"needs {', '.join(PROGRAMS)}"
)

SCRIPTS = build.RECIPES / "bluetooth-bluetoothd/bluez"
TESTED = re.search("^TESTED_PACKAGE=(.*)", (SCRIPTS / "build").read_text(), re.MULTILINE)[1]
TODAY = "2030-01-01"


@pytest.fixture(scope="module")
def keys():
    with signing_keys() as folder:
        yield folder


@pytest.fixture
def run_build(tmp_path, keys):
    def run(mirror, snapshot):
        # The machine's own settings could switch a check of apt off.
        (tmp_path / "apt.conf").write_text(
            'Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null";'
        )
        snapshot = {"version": TESTED} | snapshot
        environment = {
            "PATH": os.environ["PATH"],
            "APT_CONFIG": str(tmp_path / "apt.conf"),
            "DEBIAN_KEYRING": str(keys / "keyring.gpg"),
            "PACKAGES_DAY": TODAY,
            "BLUEZ_MIRROR": archive(tmp_path / "mirror", keys, **mirror),
            "BLUEZ_SNAPSHOT": archive(tmp_path / "snapshot", keys, expires=2016, **snapshot),
        }
        command = ["sh", SCRIPTS / "build", tmp_path / "image"]
        return subprocess.run(command, env=environment, stderr=subprocess.PIPE, text=True)

    return run


def versions(image):
    """Return the versions that the programs, doctor and the bill of materials would show."""
    programs = ("usr/libexec/bluetooth/bluetoothd", "usr/bin/btmon")
    return {
        *(subprocess.check_output(image / program, text=True).strip() for program in programs),
        (image / "etc/bluetooth/image").read_text().split()[0],
        re.search("Version: (.*)", (image / "var/lib/dpkg/status.d/bluez").read_text())[1],
    }


@pytest.mark.parametrize(
    ("version", "device", "changed"),
    [
        ("5.87-5+b1", FAULT, "src/device.c"),
        ("5.99-1", FAULT, "src/device.c"),
        ("5.99-1", "rewritten", "none"),
    ],
    ids=["rebuilt by Debian", "newer with a known fault", "newer, and no correction applies"],
)
def test_the_newest_bluez_is_built(run_build, tmp_path, version, device, changed):
    done = run_build({"version": version, "device": device}, {})
    assert done.returncode == 0, done.stderr
    image = tmp_path / "image"
    assert versions(image) == {version}
    assert TODAY in (image / "etc/bluetooth/image").read_text()
    assert (image / "etc/bluetooth/warning").read_text() == "\n"
    assert (image / "usr/share/doc/bluez/copyright").read_text() == "GPL"
    assert (image / "usr/share/doc/bluez/changes/README").read_text().endswith(f": {changed}\n")


BAD_DAYS = {
    "it does not compile": {"code": "syntax error"},
    "it does not start": {"code": "return 1;"},
    "the mirror lacks it": {"name": "other"},
    "it is too old": {"version": "5.82-1.1"},
    "a stranger has signed it": {"signer": "stranger"},
    "it was altered after the signing": {"is_altered": True},
    "its signature has expired": {"expires": 2016},
}


@pytest.mark.parametrize("day", BAD_DAYS)
def test_the_tested_bluez_replaces_an_unusable_one_with_a_warning(run_build, tmp_path, day):
    done = run_build({"version": "5.99-1"} | BAD_DAYS[day], {})
    assert done.returncode == 0, done.stderr
    image = tmp_path / "image"
    assert versions(image) == {TESTED}
    assert TODAY not in (image / "etc/bluetooth/image").read_text()
    assert "lacks any later security updates" in (image / "etc/bluetooth/warning").read_text()


@pytest.mark.parametrize("snapshot", [{"signer": "stranger"}, {"version": "5.85-1"}], ids=str)
def test_a_forged_or_older_snapshot_ends_the_build(run_build, tmp_path, snapshot):
    done = run_build({"name": "other", "version": TESTED}, snapshot)
    assert done.returncode == 1
    assert "can reach both addresses" in done.stderr
    assert not (tmp_path / "image").exists()


def test_the_package_in_the_snapshot_is_a_tested_version():
    assert TESTED.rpartition("-")[0] in (SCRIPTS / "tested").read_text().splitlines()
