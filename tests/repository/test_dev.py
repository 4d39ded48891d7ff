"""What `./dev` installs, and what it says if it cannot. tests/fresh has the real systems."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

from tools import needs, shell_scripts
from tools.dev import apt, main, plan, steps
from tools.needs import Need

ROOT = Path(__file__).parents[2]
LOCKED = "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)"
TOOL = Need("some-tool", ("some-tool", "some-server"))


def test_a_step_waits_until_another_program_has_finished_with_apt(tmp_path, monkeypatch, capsys):
    waits: list[float] = []
    monkeypatch.setattr(time, "sleep", waits.append)
    attempts = tmp_path / "attempts"
    apt = f'echo >> {attempts}; [ $(wc -l < {attempts}) = 3 ] || {{ echo "{LOCKED}"; exit 100; }}'
    steps.run("installing", ["sh", "-c", apt])
    assert len(waits) == 2
    assert capsys.readouterr().err.count("waiting until another program") == 1


def test_a_step_that_fails_for_another_reason_is_not_repeated(tmp_path: Path) -> None:
    attempts = tmp_path / "attempts"
    with pytest.raises(SystemExit, match=r"installing failed: .* exited with status 100"):
        steps.run("installing", ["sh", "-c", f"echo >> {attempts}; exit 100"])
    assert attempts.read_text() == "\n"


@pytest.mark.parametrize(
    ("arguments", "extras"),
    [
        ("-s images -- --platform linux/arm64", {"arm64"}),
        ("-s package -- operator-1.0.0", {"arm64"}),
        ("release arm64", {"arm64"}),
        ("-s pytest -- --shard=stock-node", {"stock"}),
        ("-- tests/stock -k reboot", {"stock"}),
        ("browser stock-node", {"browser", "stock"}),
        ("-- packages/operator/tests/api/browser", {"browser"}),
        ("-s images", set()),
    ],
)
def test_an_emulator_or_a_browser_is_only_installed_for_what_needs_it(arguments, extras):
    expected = {need for key in extras for need in needs.EXTRAS[key]}
    assert set(plan.extras(arguments.split())) == expected


@pytest.fixture
def archive(tmp_path, monkeypatch):
    """Return a function that publishes packages, each with these programs, to the real apt."""
    source = tmp_path / "archive"
    source.mkdir()
    (tmp_path / "sources.list").write_text(f"deb [trusted=yes] copy:{source} ./\n")
    settings = {
        "Dir::Etc::sourcelist": tmp_path / "sources.list",
        "Dir::Etc::sourceparts": "-",
        "Dir::Etc::parts": "-",
        "APT::Sandbox::User": "root",
    }
    (tmp_path / "apt.conf").write_text("".join(f'{k} "{v}";\n' for k, v in settings.items()))
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "my cache"))

    def publish(packages):
        index = ""
        for name, programs in packages.items():
            tree, deb = tmp_path / name, source / f"{name}.deb"
            control = f"Package: {name}\nVersion: 1\nArchitecture: all\nDescription: none\n"
            for folder in ("DEBIAN", "usr/bin"):
                (tree / folder).mkdir(parents=True)
            (tree / "DEBIAN").chmod(0o755)
            (tree / "DEBIAN/control").write_text(control)
            for program in programs:
                (tree / "usr/bin" / program).write_text(f'#!/bin/sh\necho {name} "$@"\n')
                (tree / "usr/bin" / program).chmod(0o755)
            subprocess.run(["dpkg-deb", "--build", tree, deb], check=True, capture_output=True)
            digest = subprocess.check_output(["sha256sum", deb], text=True).split()[0]
            index += (
                f"{control}Filename: {deb.name}\nSize: {deb.stat().st_size}\nSHA256: {digest}\n\n"
            )
        (source / "Packages").write_text(index)

    return publish


@pytest.mark.parametrize(
    ("packages", "source"),
    [
        ({"some-server": ["some-tool"]}, "some-server"),
        ({"some-server": [], "some-tool": ["some-tool"]}, "some-tool"),
        ({"some-server": ["some-tool"], "some-tools": []}, "some-server"),
    ],
)
def test_a_program_is_unpacked_from_the_package_that_has_it_on_this_system(
    archive, packages, source
):
    archive(packages)
    apt.unpack([TOOL])
    output = subprocess.check_output([apt.programs() / "some-tool", "a b"], text=True)
    assert output == f"{source} a b\n"


@pytest.mark.parametrize(
    ("packages", "sentence"),
    [
        ({"some-server": []}, "some-server does not have some-tool; .*apt-file search some-tool"),
        ({"other": []}, "apt has no package some-tool or some-server; "),
    ],
)
def test_a_program_that_has_moved_elsewhere_gets_a_sentence(archive, packages, sentence):
    archive(packages)
    with pytest.raises(SystemExit, match=sentence):
        apt.unpack([TOOL])
    assert list(apt.programs().iterdir()) == []


def test_a_broken_repository_of_a_vendor_stops_nothing(archive, tmp_path, capsys):
    archive({"some-tool": ["some-tool"]})
    (tmp_path / "vendor").mkdir()
    with (tmp_path / "sources.list").open("a") as sources:
        sources.write(f"deb copy:{tmp_path}/vendor stable main\n")
    apt.unpack([TOOL])
    assert (apt.programs() / "some-tool").exists()
    assert "going on despite this error of apt" in capsys.readouterr().err


def test_a_program_in_the_path_counts_wherever_it_is_from(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(SystemExit, match="lacks some-tool; install them with its package manager"):
        apt.install([TOOL])
    (tmp_path / "some-tool").touch(0o755)
    apt.install([TOOL])


@pytest.mark.ci
def test_a_user_without_root_gets_the_command_that_installs_what_is_missing(monkeypatch):
    monkeypatch.setattr(apt, "root_prefix", lambda: None)
    with pytest.raises(
        SystemExit, match=r"run: sudo apt-get update && sudo apt-get install some-tool$"
    ):
        apt.install([Need("sh"), TOOL])


@pytest.mark.parametrize("command", ["test all", "demo"])
def test_where_nothing_can_be_mounted_the_command_that_works_is_named(command, tmp_path):
    # What unshare does in a container without CAP_SYS_ADMIN.
    (tmp_path / "unshare").write_text("#!/bin/sh\nexit 1\n")
    (tmp_path / "unshare").chmod(0o755)
    arguments = [sys.executable, ROOT / "dev", *command.split()]
    environment = os.environ | {"PATH": str(tmp_path)}
    done = subprocess.run(arguments, env=environment, capture_output=True, text=True)
    (sentence,) = done.stderr.splitlines()
    assert (done.returncode, sentence.rpartition(": ")[2]) == (1, "./dev test")


def test_a_cache_that_cannot_be_made_gets_a_sentence(tmp_path, monkeypatch):
    (tmp_path / "file").touch()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "file"))
    monkeypatch.setattr(sys, "argv", ["dev", "test"])
    with pytest.raises(SystemExit, match=r"cannot set up: .*Not a directory.*XDG_CACHE_HOME"):
        main.main()


def test_shellcheck_gets_each_script_whatever_its_name(tmp_path):
    files = {
        "library.sh": "true",
        "with space": "#!/bin/sh -e",
        "init": "#!/bin/busybox sh",
        "run": "#!/usr/bin/env bash",
        "dev": "#!/usr/bin/env python3\n# sh",
        "ignored.sh": "true",
        ".gitignore": "ignored.sh",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    assert {*map(str, shell_scripts.scripts(tmp_path))} == {
        "library.sh",
        "with space",
        "init",
        "run",
    }
