"""Where the source of btvirt comes from on a later day, with the real apt and local archives."""

import hashlib
import shutil
import subprocess

import pytest

from harness.signed_archives import PROGRAMS, archive, signing_keys
from harness.vm import btvirt
from tools import mirrors

pytestmark = pytest.mark.skipif(
    not all(map(shutil.which, PROGRAMS)), reason=f"needs {', '.join(PROGRAMS)}"
)

BUILD_FILES = {"configure.ac": "", "Makefile.tools": ""}


@pytest.fixture(scope="module")
def keys():
    with signing_keys() as folder:
        yield folder


@pytest.fixture
def unpack(tmp_path, keys, monkeypatch):
    """A function that returns the text of the source that a build gets from these archives."""

    def tarball(text):
        (tmp_path / "bluez").mkdir(exist_ok=True)
        for name, content in (BUILD_FILES | {"main.c": text}).items():
            (tmp_path / "bluez" / name).write_text(content)
        return subprocess.check_output(["tar", "-cz", "-C", tmp_path, "bluez"])

    def run(wanted=btvirt.TESTED, *, mirror=None, snapshot=None, **testing):
        files = {"tested": tarball("tested"), "altered": tarball("altered")}
        url = archive(tmp_path / "mirror", keys, version="5.99-1", more=BUILD_FILES, **testing)
        for place, content in {"mirror": mirror, "snapshot": snapshot}.items():
            if content:
                (tmp_path / place / btvirt._FILE).parent.mkdir(parents=True)
                (tmp_path / place / btvirt._FILE).write_bytes(files[content])
        # The machine's own settings could switch a check of apt off.
        (tmp_path / "apt.conf").write_text(
            'Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null";'
        )
        monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
        monkeypatch.setenv("DEBIAN_KEYRING", str(keys / "keyring.gpg"))
        monkeypatch.setattr(mirrors, "debian_mirror", lambda: url)
        monkeypatch.setattr(btvirt, "_SNAPSHOT", f"copy:{tmp_path}/snapshot")
        monkeypatch.setattr(btvirt, "_SHA256", hashlib.sha256(files["tested"]).hexdigest())
        with (tmp_path / "log").open("w") as log:
            btvirt.unpack_source(wanted, tmp_path / "source", log)
        return (tmp_path / "source/main.c").read_text()

    return run


@pytest.mark.parametrize(
    ("mirror", "snapshot"), [("tested", None), (None, "tested"), ("altered", "tested")]
)
def test_the_tested_source_is_taken_from_wherever_it_is(unpack, capsys, mirror, snapshot):
    assert unpack(mirror=mirror, snapshot=snapshot) == "tested"
    assert "Warning" not in capsys.readouterr().err


@pytest.mark.parametrize("snapshot", [None, "altered"])
def test_without_the_tested_source_the_newest_is_taken_with_a_warning(unpack, capsys, snapshot):
    assert "5.99-1" in unpack(snapshot=snapshot)
    assert "Warning: neither Debian's mirror nor" in capsys.readouterr().err


@pytest.mark.parametrize("fault", [{"signer": "stranger"}, {"is_altered": True}], ids=str)
def test_a_newest_source_that_debian_has_not_signed_is_refused(unpack, tmp_path, fault):
    with pytest.raises(subprocess.CalledProcessError):
        unpack(**fault)
    assert not (tmp_path / "source").exists()


def test_the_guest_from_debian_testing_tries_the_newest_source_without_a_warning(unpack, capsys):
    assert "5.99-1" in unpack(btvirt.NEWEST, mirror="tested")
    assert "Warning" not in capsys.readouterr().err
