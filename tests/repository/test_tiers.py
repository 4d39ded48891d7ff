"""No test is lost: pytest finds each, each has a shard, and `./dev test` runs each shard."""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from pathlib import Path
from types import SimpleNamespace

import pytest

from harness.tiers import home, is_selected, require_kernel
from tools.dev import plan
from tools.dev.shards import shards
from tools.needs import EXTRAS

ROOT = Path(__file__).parents[2]


def python_files() -> list[Path]:
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.py"]
    listed = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True)
    return [Path(name) for name in listed.stdout.split() if (ROOT / name).exists()]


def test_pytest_finds_each_file_that_has_tests() -> None:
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


def marked(words: str) -> dict[str, tuple[str, ...]]:
    """Return the markers in a text such as "lab release=waking"."""
    pairs = (word.partition("=") for word in words.split())
    return {name: (argument,) if argument else () for name, _, argument in pairs}


@pytest.mark.parametrize(
    ("file", "markers", "expected"),
    [
        ("packages/web/tests/test_x.py", "", "quick"),
        ("packages/web/tests/test_x.py", "ci", "host"),
        ("tools/tests/test_x.py", "", "host"),
        ("tools/tests/test_x.py", "quick", "quick"),
        ("tests/installer/test_x.py", "", "host"),
        ("tests/installer/test_x.py", "api", "installer"),
        ("tests/installer/test_x.py", "api ci", "host"),
        ("tests/deploy/test_x.py", "api", "host"),
        ("tests/deploy/test_x.py", "api quick", "quick host"),
        ("tests/deploy/test_x.py", "api quick ci", "host"),
        ("tests/deploy/test_switch.py", "api", "stories oldest"),
        ("tests/deploy/test_chart.py", "", "quick"),
        ("tests/deploy/test_chart.py", "api quick", "quick host"),
        ("tests/repository/test_installs.py", "", "stories"),
        ("tests/examples/test_alone.py", "lab", "kernel"),
        ("tests/deploy/test_switch.py", "api release=large-numbers", "large-numbers"),
        ("tests/images/test_x.py", "", "host"),
        ("tests/images/test_x.py", "images", "images"),
        ("packages/operator/tests/api/browser/test_x.py", "api", "browser"),
        ("packages/uinputrelay/tests/lab/test_x.py", "lab", "kernel"),
        ("packages/uinputrelay/tests/lab/test_x.py", "lab ci", "main-path"),
        ("packages/uinputrelay/tests/lab/test_x.py", "lab qemu=console", "only-qemu"),
        ("tests/contract/radio/test_x.py", "cluster", "radio"),
        ("tests/contract/radio/test_x.py", "cluster qemu=console release=waking", "waking"),
        ("tests/contract/pods/test_smoke.py", "cluster ci", "main-path oldest kubernetes-1.36 kubernetes-1.38"),
        ("tests/e2e/test_x.py", "vm", "processes"),
    ],
)  # fmt: skip
def test_the_folder_decides_which_shards_run_a_test_unless_a_marker_moves_it(
    file, markers, expected
) -> None:
    running = [
        name for name in shards() if is_selected(f"{file}::test_x[1]", marked(markers), name)
    ]
    assert running == expected.split()


@pytest.mark.parametrize(
    ("file", "markers", "message"),
    [
        ("tests/e2e/test_x.py", "lab qemu", "needs one argument"),
        ("tests/e2e/test_x.py", "lab qemu=console release=samples", 'a shard with uses = "qemu"'),
        ("tests/e2e/test_x.py", "lab release", "needs one of these shards: arm64"),
        ("tests/e2e/test_x.py", "lab release=radio", "needs one of these shards: arm64"),
        ("tests/e2e/test_x.py", "lab quick", "boots no guest"),
        ("tests/contract/test_x.py", "cluster", "no shard with a guest lists its folder"),
        ("tests/contract/radios/test_x.py", "cluster", "no shard with a guest lists its folder"),
    ],
)
def test_a_test_that_no_command_would_run_is_refused(file, markers, message):
    with pytest.raises(ValueError, match=message):
        home(f"{file}::test_x", marked(markers))


def test_a_test_without_a_shard_fails_even_a_run_that_does_not_select_it(tmp_path: Path) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = release")
    (tmp_path / "test_x.py").write_text("import pytest\n@pytest.mark.release\ndef test_x(): ...")
    options = ["--disable-plugin-autoload", "-pharness.tiers", "-m", "not release"]
    command = [sys.executable, "-m", "pytest", *options]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert "test_x.py::test_x belongs to no shard" in done.stderr


def test_a_shard_fails_on_another_kernel_than_the_one_that_it_is_about():
    config = SimpleNamespace(getoption=lambda *_: "old-kernel")
    require_kernel(config, "5.10.0-32-amd64")
    with pytest.raises(pytest.exit.Exception, match=r"but 5\.100\.1 is running") as caught:
        require_kernel(config, "5.100.1")
    assert caught.value.returncode == pytest.ExitCode.TESTS_FAILED


@pytest.mark.parametrize("name", shards())
def test_a_shard_names_only_what_exists(name) -> None:
    shard = shards()[name]
    assert shard.tier in ("all", "release")
    assert shard.uses in ("lab", "qemu", "one core", "all cores")
    assert set(shard.needs) <= EXTRAS.keys()
    for place in (*shard.folders, *shard.repeats):
        path, _, function = place.partition("::")
        assert (ROOT / path).exists(), place
        assert not function or f"def {function}(" in (ROOT / path).read_text(), place
    # Otherwise it would get Debian testing, and refuse to run.
    assert not shard.kernel or any(option.startswith("--lab-root=") for option in shard.options)


def stages(arguments: str, **machine) -> list[plan.Stage]:
    return plan.stages(plan.parse(arguments.split()), **machine)


@pytest.mark.parametrize("uml", [False, True])
def test_the_two_tiers_together_run_each_shard_once(uml) -> None:
    planned = [*stages("all", uml=uml), *stages("release", uml=uml)]
    labels = [label for stage in planned for label in stage.jobs if label != "builds"]
    assert sorted(labels) == sorted({"checks", "units", "api", *shards()} - {"quick"})


def test_the_quick_tests_use_the_oldest_kubernetes_whatever_the_cache_contains() -> None:
    (stage,) = stages("")
    assert stage == stages("all")[0]
    assert " ".join(stage.jobs["api"]) == "-s api -- --kubernetes=1.34 --shard=quick"


@pytest.mark.parametrize(
    ("uml", "cores", "expected"),
    [
        (True, 8, ["builds", "5 of: play radio installer browser", "host", "only-qemu"]),
        (True, 1, ["builds", "3 of: play radio installer browser", "host", "only-qemu"]),
        (False, 2, ["5 of: installer browser", "host", "play", "radio", "only-qemu"]),
    ],
)
def test_several_shards_run_at_once_but_nothing_runs_beside_qemu(uml, cores, expected) -> None:
    planned = stages("all only-qemu radio installer play browser host", uml=uml, cores=cores)
    assert expected == [
        (f"{stage.at_once} of: " if stage.at_once else "") + " ".join(stage.jobs)
        for stage in planned
    ]


@pytest.mark.parametrize(
    ("cores", "gigabytes", "at_once"), [(2, 64, 5), (4, 8, 5), (4, 16, 6), (4, 64, 9)]
)
def test_more_than_five_shards_at_once_need_both_cores_and_memory(cores, gigabytes, at_once):
    (stage,) = stages("all installer browser", cores=cores, gigabytes=gigabytes)
    assert stage.at_once == at_once


@pytest.mark.parametrize(
    ("arguments", "job"),
    [
        ("-- -k window", "-s pytest -- -k window"),
        ("-- tests/e2e/test_kills.py::test_x", "-s pytest -- tests/e2e/test_kills.py::test_x"),
        ("-- -x", "-s pytest -- --kubernetes=1.34 --shard=quick -x"),
        ("all quick -- -k window", "-s pytest -- --kubernetes=1.34 --shard=quick -k window"),
        ("all radio -- -k sleep", "-s pytest -- --shard=radio -k sleep"),
        ("release old-kernel -- -x", "-s pytest -- --shard=old-kernel --lab-root=linux-5.10 -x"),
        ("all radio --verbose", "--verbose -s pytest -- --shard=radio"),
    ],
)
def test_a_test_that_is_named_is_found_in_any_shard_unless_a_shard_is_named_too(
    arguments, job
) -> None:
    ((planned,),) = (stage.jobs.values() for stage in stages(arguments))
    assert [word for word in planned if "testpaths" not in word] == job.split()


@pytest.mark.parametrize("arguments", ["long", "all nothing", "all arm64", "radio"])
def test_an_unknown_tier_or_shard_is_refused_with_the_known_ones(arguments: str) -> None:
    with pytest.raises(SystemExit, match=r"(?s)unknown tier.*test all \[.*radio.*release \[arm64"):
        stages(arguments)


def test_a_search_by_name_in_all_shards_is_refused_with_the_commands_that_work() -> None:
    with pytest.raises(SystemExit, match="Name the shard"):
        stages("all -- -k radio")
