"""No test is lost: pytest finds each, each has a tier, and `./dev test` runs each tier."""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from pathlib import Path

import nox.registry
import pytest

import noxfile
from harness.tiers import NEEDS, tier
from tools.dev import plan
from tools.dev.shards import shards
from tools.needs import EXTRAS

ROOT = Path(__file__).parents[2]


def python_files() -> list[Path]:
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.py"]
    listed = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True)
    return [Path(name) for name in listed.stdout.split() if (ROOT / name).exists()]


def test_pytest_finds_each_file_that_has_tests() -> None:
    # Not the setting of this run, which the session `repository` narrows.
    tools = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]
    folders = tools["pytest"]["ini_options"]["testpaths"]
    lost = [
        path
        for path in python_files()
        if re.search(r"^ *(async )?def test_", (ROOT / path).read_text(), re.MULTILINE)
        and not (path.parts[0] in folders and path.name.startswith("test_"))
    ]
    assert lost == []


def test_the_folder_tests_has_only_tests() -> None:
    names = [path.name for path in python_files() if path.parts[0] == "tests"]
    assert [name for name in names if not name.startswith(("test_", "conftest."))] == []


@pytest.mark.parametrize(
    ("markers", "expected"),
    [
        ({}, "quick"),
        ({"timeout": (5,)}, "quick"),
        *(({need: ()}, "full") for need in sorted(NEEDS)),
        ({"cluster": (), "quick": ()}, "quick"),
        ({"cluster": (), "quick": (), "long": ("restarts",)}, "restarts"),
    ],
)
def test_the_markers_of_a_test_decide_its_tier(markers, expected) -> None:
    assert tier(markers, ["restarts"]) == expected


@pytest.mark.parametrize("marker", ["long", "long('misspelt')"])
def test_a_test_without_a_tier_fails_even_a_run_that_does_not_select_it(
    tmp_path: Path, marker: str
) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = long")
    (tmp_path / "test_x.py").write_text(f"import pytest\n@pytest.mark.{marker}\ndef test_x(): ...")
    options = ["--disable-plugin-autoload", "-pharness.tiers", "-m", "not long"]
    command = [sys.executable, "-m", "pytest", *options]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert "test_x.py::test_x belongs to no tier" in done.stderr


def sessions(arguments: str) -> set[str]:
    jobs = [job for stage in plan.stages(arguments.split()) for job in stage.values()]
    return {word for job in jobs for word in job if not word.startswith("-")}


class Recorder:
    """A session of nox that runs nothing."""

    posargs = ()

    def __init__(self, monkeypatch):
        self.commands = []
        monkeypatch.setattr(noxfile, "run", lambda _, *command, **variables: self.run(*command))

    def run(self, *command, **options):
        self.commands.append(command)


@pytest.mark.parametrize("marker", sorted(NEEDS))
def test_the_tier_full_runs_the_tests_of_each_marker(marker, monkeypatch) -> None:
    session, known = Recorder(monkeypatch), nox.registry.get()
    for name in sessions("full"):
        if "units" not in known[name].tags:
            known[name](session)
    selections = [each[each.index("-m") + 1] for each in session.commands if each[0] == "pytest"]
    markers = dict.fromkeys([*NEEDS, "long"], False) | {marker: True}
    assert any(eval(selection, markers) for selection in selections)


def test_the_tier_full_has_every_default_session() -> None:
    default = {name for name, session in nox.registry.get().items() if session.default}
    assert {"lint", "e2e"} <= default <= sessions("full")


@pytest.mark.parametrize("name", shards())
def test_each_shard_has_a_test_and_needs_what_dev_can_install(name, sources) -> None:
    shard = shards()[name]
    assert f'mark.long("{name}")' in sources or "--tier=quick" in shard.options
    assert set(shard.needs) <= EXTRAS.keys()


@pytest.fixture(scope="module")
def sources() -> str:
    return "".join((ROOT / path).read_text() for path in python_files())


def test_the_tier_long_runs_one_shard_after_the_other() -> None:
    stages = plan.stages(["long"])
    assert [name for (name,) in stages] == list(shards())
    assert {
        "old-kernel": ["-s", "long", "--", "--tier=old-kernel", "--lab-root=linux-5.10"]
    } in stages


@pytest.mark.parametrize(
    ("arguments", "job"),
    [
        ("-- -k window", "-s pytest -- -k window"),
        (
            "-- tests/contract/test_smoke.py::test_x",
            "-s pytest -- tests/contract/test_smoke.py::test_x",
        ),
        ("-- -x", "-s pytest -- --tier=quick -x"),
        ("units -- -k window", "-s units -- -k window"),
        ("quick -- -k window", "-s pytest -- --tier=quick -k window"),
        ("full -- -k window", "-s pytest -- --tier=quick --tier=full -k window"),
        ("long nodes -- -k radio", "-s pytest -- --tier=nodes -k radio"),
        ("long nodes --verbose", "--verbose -s long -- --tier=nodes"),
    ],
)
def test_a_test_that_is_named_is_found_in_any_tier_unless_a_tier_is_named_too(
    arguments, job
) -> None:
    ((planned,),) = (stage.values() for stage in plan.stages(arguments.split()))
    assert planned == job.split()


@pytest.mark.parametrize("arguments", ["fast", "long nothing", "quick full"])
def test_an_unknown_tier_is_refused_with_the_known_ones(arguments: str) -> None:
    with pytest.raises(SystemExit, match=r"unknown tier.*units, quick, full, long.*restarts"):
        plan.stages(arguments.split())
