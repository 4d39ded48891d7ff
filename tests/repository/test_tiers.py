"""No test is lost: pytest finds each, each has a tier, and `./dev test` runs each tier."""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from pathlib import Path
from types import SimpleNamespace

import nox.registry
import pytest

import noxfile
from harness.tiers import NEEDS, require_release, tier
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
        *(({need: ()}, "full") for need in ("cluster", "images", "lab", "vm")),
        *(({need: ()}, "ci") for need in ("api", "oracles")),
        ({"ci": ()}, "ci"),
        ({"api": (), "quick": (), "ci": ()}, "ci"),
        ({"cluster": (), "quick": ()}, "quick"),
        ({"cluster": (), "quick": (), "long": ("restarts",)}, "restarts"),
        ({"lab": (), "qemu": ("a console",)}, "full"),
        ({"lab": (), "qemu": ("a console",), "long": ("old-kernel",)}, "old-kernel"),
    ],
)
def test_the_markers_of_a_test_decide_its_tier(markers, expected) -> None:
    assert tier(markers, shards()) == expected


@pytest.mark.parametrize(
    ("markers", "message"),
    [
        ({"qemu": ()}, "needs one argument"),
        ({"qemu": ("a console",), "long": ("restarts",)}, 'needs a shard with uses = "qemu"'),
    ],
)
def test_a_test_that_needs_qemu_says_why_and_never_runs_beside_another_shard(markers, message):
    with pytest.raises(ValueError, match=message):
        tier(markers, shards())


@pytest.mark.parametrize(
    ("shard", "part", "right", "wrong"),
    [
        ("old-kernel", "kernel", "5.10.0-32-amd64", "5.100.1"),
        ("kubernetes-1.34", "kubernetes", "1.34.1", "1.37.2"),
        ("kubernetes-1.36", "kubernetes", "1.36.8", "1.34.1"),
    ],
)
def test_a_shard_fails_on_another_release_than_its_name_says(shard, part, right, wrong):
    config = SimpleNamespace(getoption=lambda *_: [shard, "quick"])
    require_release(config, part, right)
    with pytest.raises(pytest.exit.Exception, match=f"but {wrong} is running") as caught:
        require_release(config, part, wrong)
    assert caught.value.returncode == pytest.ExitCode.TESTS_FAILED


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


def stages(arguments: str, **machine) -> list[plan.Stage]:
    return plan.stages(plan.parse(arguments.split()), **machine)


def sessions(arguments: str, **machine) -> set[str]:
    jobs = [job for stage in stages(arguments, **machine) for job in stage.jobs.values()]
    return {word for job in jobs for word in job if not word.startswith("-")}


class Recorder:
    """A session of nox that runs nothing."""

    posargs = ()

    def __init__(self, monkeypatch):
        self.commands = []
        monkeypatch.setattr(noxfile, "run", lambda _, *command, **variables: self.run(*command))

    def run(self, *command, **options):
        self.commands.append(command)


@pytest.mark.parametrize("uml", [False, True])
@pytest.mark.parametrize("marker", sorted(NEEDS))
def test_the_tier_full_runs_the_tests_of_each_marker(marker, uml, monkeypatch) -> None:
    session, known = Recorder(monkeypatch), nox.registry.get()
    for name in sessions("full", uml=uml):
        if "units" not in known[name].tags:
            known[name](session)
    selections = [each[each.index("-m") + 1] for each in session.commands if each[0] == "pytest"]
    markers = dict.fromkeys([*NEEDS, "long"], False) | {marker: True}
    assert any(eval(selection, markers) for selection in selections)


@pytest.mark.parametrize(
    "markers",
    [
        "",
        "ci",
        "api",
        "api quick",
        "api quick ci",
        "oracles",
        "lab quick",
        "cluster quick",
        "vm quick",
    ],
)
def test_one_of_the_two_commands_of_ci_runs_a_test_with_these_markers(markers, monkeypatch) -> None:
    names = markers.split()
    values = {name: name in names for name in (*NEEDS, "long")}
    wanted = f"--tier={tier(dict.fromkeys(names, ()), shards())}"
    session, known = Recorder(monkeypatch), nox.registry.get()
    for stage in (*stages("quick"), *stages("ci")):
        for job in stage.jobs.values():
            if wanted in job:
                known[job[1]](session)
    selections = [command[command.index("-m") + 1] for command in session.commands]
    assert [bool(eval(selection, values)) for selection in selections].count(True) == 1


@pytest.mark.parametrize("marker", ["cluster", "images", "lab", "vm"])
def test_a_test_that_the_tier_ci_would_not_run_cannot_join_it(marker) -> None:
    with pytest.raises(ValueError, match="the tier ci has no virtual machine"):
        tier({marker: (), "ci": ()}, shards())


def test_the_tier_full_has_every_default_session() -> None:
    default = {name for name, session in nox.registry.get().items() if session.default}
    assert {"lint", "e2e"} <= default <= sessions("full")


@pytest.mark.parametrize("name", shards())
def test_each_shard_has_a_test_and_needs_what_dev_can_install(name, sources) -> None:
    shard = shards()[name]
    # The session `long` passes "-m long", so a shard of other tests needs a selection of its own.
    assert f'mark.long("{name}")' in sources or {"--tier=quick", "-m"} <= set(shard.options)
    assert set(shard.needs) <= EXTRAS.keys()
    assert shard.uses in ("lab", "qemu", "one core", "all cores")


@pytest.fixture(scope="module")
def sources() -> str:
    return "".join((ROOT / path).read_text() for path in python_files())


@pytest.mark.parametrize("uml", [False, True])
@pytest.mark.parametrize("arguments", ["long", "long -- -x"])
def test_the_tier_long_runs_each_shard_once_with_its_own_options(arguments, uml) -> None:
    jobs = [job for stage in stages(arguments, uml=uml) for job in stage.jobs.items()]
    assert sorted(name for name, _ in jobs if name != "builds") == sorted(shards())
    for name, shard in shards().items():
        assert " ".join([f"--tier={name}", *shard.options]) in " ".join(dict(jobs)[name])


@pytest.mark.parametrize(
    ("uml", "cores", "expected"),
    [
        (True, 8, ["builds", "2 of: move rebuild restarts walks", "old-kernel", "debian"]),
        (True, 1, ["builds", "1 of: move rebuild restarts walks", "old-kernel", "debian"]),
        (False, 8, ["2 of: rebuild walks", "restarts", "old-kernel", "move", "debian"]),
    ],
)
def test_two_shards_run_at_once_but_nothing_runs_beside_qemu(uml, cores, expected) -> None:
    planned = stages("long restarts old-kernel walks move debian rebuild", uml=uml, cores=cores)
    assert expected == [
        (f"{stage.at_once} of: " if stage.at_once else "") + " ".join(sorted(stage.jobs))
        for stage in planned
    ]


def test_the_tier_full_runs_the_tests_that_need_qemu_after_the_others_and_alone() -> None:
    *_, others, marked = stages("full", uml=True)
    assert list(others.jobs.values()) == [
        ["-s", "lab", "--", "--qemu-tests=without"],
        ["-s", "cluster", "--", "--qemu-tests=without"],
    ]
    assert list(marked.jobs.values()) == [["-s", "e2e", "--", "--qemu-tests=only"]]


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
        ("full -- -k window", "-s pytest -- --tier=quick --tier=ci --tier=full -k window"),
        ("long nodes -- -k radio", "-s long -- --tier=nodes -k radio"),
        ("long old-kernel -- -x", "-s long -- --tier=old-kernel --lab-root=linux-5.10 -x"),
        ("long nodes --verbose", "--verbose -s long -- --tier=nodes"),
    ],
)
def test_a_test_that_is_named_is_found_in_any_tier_unless_a_tier_is_named_too(
    arguments, job
) -> None:
    ((planned,),) = (stage.jobs.values() for stage in stages(arguments))
    assert planned == job.split()


@pytest.mark.parametrize("arguments", ["fast", "long nothing", "quick full"])
def test_an_unknown_tier_is_refused_with_the_known_ones(arguments: str) -> None:
    with pytest.raises(
        SystemExit, match=r"unknown tier.*units, quick, ci, full, changed, long.*restarts"
    ):
        stages(arguments)


def test_a_search_by_name_in_all_shards_is_refused_with_the_commands_that_work() -> None:
    with pytest.raises(SystemExit, match="Name the shard"):
        stages("long -- -k radio")


@pytest.mark.parametrize("name", [name for name, shard in shards().items() if shard.kernel])
def test_a_shard_about_one_kernel_names_its_guest(name: str) -> None:
    """Otherwise it would get Debian testing, and refuse to run."""
    assert any(option.startswith("--lab-root=") for option in shards()[name].options)
