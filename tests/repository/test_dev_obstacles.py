"""A machine on which a command cannot work is told so in one sentence, before anything happens."""

import os
import platform
import subprocess
import sys

import pytest

from tools import cache, needs
from tools.dev import apt, git, main, obstacles, plan

BUILT = ("../uv", "root-trixie-1", "buildah", "recent/store/1", "controlplane-1")


class SetUpReachedError(Exception):
    pass


@pytest.fixture
def refusal(commit, monkeypatch):
    """A function that returns why `./dev` refuses a command, or "", on a machine that is fine."""

    def install(_wanted):
        raise SetUpReachedError

    def run(command):
        monkeypatch.setattr(sys, "argv", ["dev", *command.split()])
        with pytest.raises((SystemExit, SetUpReachedError)) as caught:
            main.main()
        assert "\n" not in str(caught.value)
        return str(caught.value)

    commit()
    monkeypatch.setattr(os, "environ", dict(os.environ))
    os.environ.pop("UV_CACHE_DIR", None)
    monkeypatch.setattr(plan, "ROOT", git.ROOT)
    monkeypatch.setattr(platform, "machine", lambda: "x86_64")
    monkeypatch.setattr(needs, "why_no_mounts", lambda: "")
    monkeypatch.setattr(obstacles, "_free_bytes", lambda _: 10**12)
    monkeypatch.setattr(apt, "root_prefix", list)
    monkeypatch.setattr(apt, "install", install)
    return run


@pytest.mark.parametrize("command", ["demo", "test", "test all", "nox -l", "setup"])
def test_another_system_than_linux(refusal, monkeypatch, command):
    monkeypatch.setattr(sys, "platform", "darwin")
    assert "needs Linux, not darwin" in refusal(command)


@pytest.mark.parametrize(
    ("command", "is_refused"),
    [
        *((command, True) for command in ("demo", "test all", "test all radio")),
        *((command, False) for command in ("test", "test all host", "nox -s images")),
    ],
)
def test_another_processor_only_matters_for_the_guest(refusal, monkeypatch, command, is_refused):
    monkeypatch.setattr(platform, "machine", lambda: "aarch64")
    assert ("x86-64 processor, and this one is aarch64" in refusal(command)) is is_refused


@pytest.mark.parametrize(
    ("command", "is_refused"),
    [
        *((f"test {tier}", True) for tier in ("", "all", "release")),
        ("nox -s lint", True),
        ("demo", False),
        ("test -- -k window", False),
        ("nox -s types", False),
    ],
)
def test_a_folder_without_git_only_matters_for_what_uses_git(refusal, command, is_refused):
    (git.ROOT / ".git").rename(git.ROOT / "deleted")
    assert ("has no .git" in refusal(command)) is is_refused


@pytest.mark.parametrize(
    ("command", "is_refused"),
    [("test all", True), ("test all host", True), ("test release", True), ("test", False)],
)
def test_a_shallow_clone_only_matters_for_what_reads_a_release(refusal, command, is_refused):
    (git.ROOT / ".git/shallow").write_text(git.output("rev-parse", "HEAD") + "\n")
    assert ("git fetch --unshallow" in refusal(command)) is is_refused


@pytest.mark.parametrize(
    ("command", "gigabytes", "built", "is_refused"),
    [
        ("demo", 3, (), True),
        ("test all", 2, (), True),
        ("demo", 6, (), False),
        ("demo", 3, BUILT[:2], False),
        ("demo", 0.2, BUILT, False),
        ("test", 1, (), False),
        ("test", 0.1, (), True),
    ],
)
def test_the_disk_needs_room_only_for_what_is_still_to_be_built(
    refusal, monkeypatch, command, gigabytes, built, is_refused
):
    monkeypatch.setattr(obstacles, "_free_bytes", lambda _: int(gigabytes * 1e9))
    for path in built:
        (cache.home() / path).mkdir(parents=True)
    assert ("GB free; make room" in refusal(command)) is is_refused


def test_every_git_that_a_command_starts_accepts_the_clone_of_another_user(refusal, tmp_path):
    (tmp_path / "system").write_text("[user]\nname = Kept")
    # With this variable of git's own tests, each repository seems to belong to somebody else.
    os.environ |= {"GIT_TEST_ASSUME_DIFFERENT_OWNER": "1", "GIT_CONFIG_GLOBAL": os.devnull}
    os.environ["GIT_CONFIG_SYSTEM"] = str(tmp_path / "system")

    def succeeds(*arguments):
        command = ["git", "-C", git.ROOT, *arguments]
        return subprocess.run(command, env=os.environ, capture_output=True).returncode == 0

    assert not succeeds("ls-files")
    assert refusal("test") == ""
    assert succeeds("ls-files")
    assert succeeds("ls-remote", git.ROOT)
    assert succeeds("config", "user.name"), "the machine's own settings are lost"
