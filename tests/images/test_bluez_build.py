"""The build of BlueZ on later days, with the real apt and signed archives of a tiny BlueZ."""

import os
import re
import shutil
import subprocess
from datetime import date, timedelta

import pytest

from harness.bluetooth.controllers import layout
from harness.bluetooth.controllers.models import MODELS
from harness.signed_archives import PROGRAMS, SOURCE_DAY, archive, signing_keys
from tools.images import build

pytestmark = pytest.mark.skipif(
    not all(map(shutil.which, PROGRAMS)), reason=f"needs {', '.join(PROGRAMS)}"
)

SCRIPTS = build.RECIPES / "bluetooth-bluetoothd/bluez"
SETTINGS = dict(re.findall("^(TESTED_.*)=(.*)", (SCRIPTS / "build").read_text(), re.MULTILINE))
TESTED = SETTINGS["TESTED_PACKAGE"]
UPSTREAM = TESTED.rpartition("-")[0]
TESTED_DAY = date.fromisoformat(SETTINGS["TESTED_DAY"])
UNTESTED = {"version": "5.99-1"}
PATCH = """Keep the light on.

Upstream-Version: 5.100
Upstream-Pattern: src/light.c switch\\(\\s+ON\\)

--- a/src/light.c
+++ b/src/light.c
@@ -1,3 +1,3 @@
 before
-off
+on
 after
--- a/src/timer.c
+++ b/src/timer.c
@@ -1 +1 @@
-short
+long
"""
FAULTY = {"src/light.c": "before\noff\nafter\n", "src/timer.c": "short\n"}


@pytest.fixture(scope="module")
def keys():
    with signing_keys() as folder:
        yield folder


@pytest.fixture
def scripts(tmp_path):
    """The real scripts, with one patch that fits the tiny BlueZ."""
    folder = tmp_path / "scripts"
    shutil.copytree(SCRIPTS, folder, ignore=shutil.ignore_patterns("*.patch"))
    (folder / "patches/01-light.patch").write_text(PATCH)
    return folder


@pytest.fixture
def run_build(tmp_path, keys, scripts):
    def run(mirror, *history):
        """Build from the mirror. `history` has the snapshot of each day since TESTED_DAY."""
        # The machine's own settings could switch a check of apt off.
        (tmp_path / "apt.conf").write_text(
            'Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null";'
        )
        today = TESTED_DAY
        for number, snapshot in enumerate(history):
            today = TESTED_DAY + timedelta(number)
            package = {"version": TESTED, "more": FAULTY} | snapshot
            archive(tmp_path / f"{today:%Y%m%d}", keys, expires=2016, **package)
        environment = {
            "PATH": os.environ["PATH"],
            "APT_CONFIG": str(tmp_path / "apt.conf"),
            "DEBIAN_KEYRING": str(keys / "keyring.gpg"),
            "PACKAGES_DAY": str(today),
            "BLUEZ_MIRROR": archive(tmp_path / "mirror", keys, **{"more": FAULTY} | mirror),
            "BLUEZ_SNAPSHOT": f"copy:{tmp_path}/YYYYMMDD",
        }
        command = ["sh", scripts / "build", tmp_path / "image"]
        return subprocess.run(command, env=environment, stderr=subprocess.PIPE, text=True)

    return run


@pytest.fixture
def built(run_build, tmp_path):
    def run(mirror, *history):
        """Return the version and the warning of the image."""
        done = run_build(mirror, *history)
        assert done.returncode == 0, done.stderr
        (version,) = versions(tmp_path / "image")
        return version, (tmp_path / "image/etc/bluetooth/warning").read_text()

    return run


def versions(image):
    """Return the versions that the programs, doctor and the bill of materials would show."""
    programs = ("usr/libexec/bluetooth/bluetoothd", "usr/bin/btmon")
    return {
        *(subprocess.check_output(image / program, text=True).strip() for program in programs),
        (image / "etc/bluetooth/image").read_text().split()[0],
        re.search("Version: (.*)", (image / "var/lib/dpkg/status.d/bluez").read_text())[1],
    }


@pytest.mark.parametrize("version", [f"{TESTED}+b1", f"{UPSTREAM}-99"])
def test_a_newer_revision_of_the_tested_version_comes_from_the_mirror(built, tmp_path, version):
    assert built({"version": version}, {}) == (version, "\n")
    description = (tmp_path / "image/etc/bluetooth/image").read_text()
    assert description.startswith(f"{version} {TESTED_DAY} {SOURCE_DAY}\n")
    documents = tmp_path / "image/usr/share/doc/bluez"
    assert (documents / "copyright").read_text() == "GPL"
    assert (documents / "changes/outcomes").read_text() == "applied 01-light.patch\n"
    assert (documents / "changes/patches/01-light.patch").read_text() == PATCH


@pytest.mark.parametrize("days_of_untested", [0, 1, 4])
def test_the_last_tested_revision_is_preferred_to_an_untested_version(built, days_of_untested):
    revisions = [{}, {"version": f"{UPSTREAM}-98"}, {"version": f"{UPSTREAM}-99"}]
    version, warning = built(UNTESTED, *revisions, *[UNTESTED] * days_of_untested)
    assert version == f"{UPSTREAM}-99"
    assert "5.99-1, with which this release was not tested" in warning
    assert "lacks any later security updates" in warning


def test_a_revision_that_does_not_compile_gives_way_to_the_tested_one(built):
    broken = {"version": f"{UPSTREAM}-99", "code": "syntax error"}
    assert built(broken, {}, broken)[0] == TESTED


BAD_DAYS = {
    "it does not compile": {"code": "syntax error"},
    "it does not start": {"code": "return 1;"},
    "the mirror lacks it": {"name": "other"},
    "it is too old": {"version": "5.82-1.1"},
    "it is an older revision": {"version": f"{UPSTREAM}-0"},
    "a stranger has signed it": {"signer": "stranger"},
    "it was altered after the signing": {"is_altered": True},
    "its signature has expired": {"expires": 2016},
}


@pytest.mark.parametrize("day", BAD_DAYS)
def test_the_tested_bluez_replaces_an_unusable_one_with_a_warning(built, day):
    version, warning = built({"version": f"{UPSTREAM}-99"} | BAD_DAYS[day], {})
    assert version == TESTED
    assert "lacks any later security updates" in warning


@pytest.mark.parametrize("history", [[], [{"code": "syntax error"}]], ids=["unreachable", "broken"])
def test_an_untested_version_is_the_last_resort(built, history):
    version, warning = built(UNTESTED, *history)
    assert version == "5.99-1"
    assert "No tested BlueZ could be" in warning


@pytest.mark.parametrize("snapshot", [{"signer": "stranger"}, {"version": "5.85-1"}], ids=str)
def test_a_forged_or_older_snapshot_ends_the_build(run_build, tmp_path, snapshot):
    done = run_build({"name": "other", "version": TESTED}, snapshot)
    assert done.returncode == 1
    assert "can reach both addresses" in done.stderr
    assert not (tmp_path / "image").exists()


def test_the_package_in_the_snapshot_is_a_tested_version():
    assert UPSTREAM in (SCRIPTS / "tested").read_text().splitlines()


def test_the_lab_would_notice_a_version_that_cuts_a_report_map_off_after_512_bytes():
    keyboard = MODELS["keyboard"]
    assert keyboard.is_le
    assert len(layout.descriptor(keyboard.reports[:1])) > 512


def test_a_missing_patch_is_named_in_the_one_line_that_the_user_sees(built):
    _, warning = built(UNTESTED | {"more": {}})
    assert "No tested BlueZ could be" in warning
    assert "01-light.patch does not fit BlueZ 5.99-1" in warning
    assert warning.endswith("lacks this correction: Keep the light on.\n")
    assert warning.count("\n") == 1


@pytest.mark.parametrize(
    ("version", "source", "outcome"),
    [
        ("5.99-1", {}, "applied"),
        ("5.100-1", {}, "upstream"),
        ("5.99-1", {"src/light.c": "before\noff\nafter\nswitch(\n\tON)\n"}, "upstream"),
        ("5.99-1", {"src/timer.c": "rewritten\n"}, "missing"),
        ("5.99-1", {"src/light.c": "elsewhere\noff\nafter\n"}, "missing"),
    ],
    ids=["fits", "upstream's release", "upstream's wording", "half fits", "other surroundings"],
)
def test_a_patch_is_applied_whole_or_not_at_all(scripts, tmp_path, version, source, outcome):
    (tmp_path / "src").mkdir()
    files = FAULTY | source
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    command = ["sh", scripts / "apply-patches", version]
    output = subprocess.check_output(command, cwd=tmp_path, text=True)
    assert output == f"{outcome} 01-light.patch\n"
    if outcome == "applied":
        files = {"src/light.c": "before\non\nafter\n", "src/timer.c": "long\n"}
    assert {f"src/{path.name}": path.read_text() for path in tmp_path.glob("src/*")} == files


@pytest.mark.parametrize("path", sorted(SCRIPTS.glob("patches/*")), ids=lambda path: path.name)
def test_a_patch_begins_with_a_sentence_and_dates_its_change_as_the_gpl_requires(path):
    text = path.read_text()
    assert re.fullmatch(r"\d\d-[a-z-]+\.patch", path.name)
    assert re.match(r"[A-Z].*\.\n\n", text)
    assert re.search(r"^\+.* by bluetooth\.liken\.sh, \d{4}-\d\d-\d\d", text, re.MULTILINE)
