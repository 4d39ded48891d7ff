"""A part of `./dev test` imports only the files that can contain its tests, and loses no test."""

import subprocess
import sys

import pytest

from harness.collection import is_needed

UNIT = "def test_a(): ..."
ONE_API_TEST = f"@pytest.mark.api\ndef test_b(): ...\n{UNIT}"
ONLY_API = f"pytestmark = pytest.mark.api\n{UNIT}"
QUICK_IN_THE_LAB = f"pytestmark = [\n    pytest.mark.quick,\n    pytest.mark.lab,\n]\n{UNIT}"


@pytest.mark.parametrize(
    ("text", "markers", "shard", "expected"),
    [
        (UNIT, "units", "quick", True),
        (ONE_API_TEST, "units", "quick", True),
        (f"pytestmark = [pytest.mark.asyncio]\n{ONE_API_TEST}", "units", "quick", True),
        (ONLY_API, "units", "quick", False),
        (QUICK_IN_THE_LAB, "units", "quick", False),
        (UNIT, "api oracles", "", False),
        (ONE_API_TEST, "api oracles", "", True),
        (ONE_API_TEST, "api oracles", "quick", False),
        (ONE_API_TEST, "api oracles", "host", True),
        (QUICK_IN_THE_LAB, "lab cluster", "quick", True),
        (QUICK_IN_THE_LAB, "api", "quick", False),
    ],
)
def test_which_files_a_part_imports(text, markers, shard, expected):
    assert is_needed(text, markers.split(), only_quick=shard == "quick") is expected


def run_pytest(folder, *options):
    (folder / "pytest.ini").write_text("[pytest]\nmarkers = api\npythonpath = .")
    plugins = ("--disable-plugin-autoload", "-pharness.tiers", "-pharness.collection")
    command = [sys.executable, "-m", "pytest", *plugins, *options]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True)


def test_a_file_that_is_not_needed_is_not_imported(tmp_path):
    (tmp_path / "test_api.py").write_text(f"import pytest\n{ONLY_API}")
    (tmp_path / "test_other.py").write_text("raise SystemError")
    assert " 1 passed in " in run_pytest(tmp_path, "--files-with=api").stdout


@pytest.mark.parametrize(
    "text",
    [f"from markers import needs_server\n@needs_server\n{UNIT}", f"'''\n{ONLY_API}\n'''\n{UNIT}"],
    ids=["a marker from another file", "a marker in a string"],
)
def test_a_test_that_a_part_would_miss_fails_the_run_that_collects_everything(tmp_path, text):
    (tmp_path / "markers.py").write_text("import pytest\nneeds_server = pytest.mark.api")
    (tmp_path / "test_x.py").write_text(text)
    done = run_pytest(tmp_path, "-m", "not api")
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert "would miss test_x.py::test_a" in done.stdout + done.stderr
