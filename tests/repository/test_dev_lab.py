"""Which guest and which Kubernetes `./dev test` asks for, and what it remembers of the shards."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tools import needs
from tools.dev import apt, git, jobs, lab, main, passes, plan, steps

ROOT = Path(__file__).parents[2]


@pytest.fixture
def nox(tmp_path, monkeypatch):
    """A stand-in for nox that finds User-Mode Linux, in an environment without any choice."""
    environment = {k: v for k, v in os.environ.items() if k not in (lab.ACCEL, lab.NO_COMPILE)}
    monkeypatch.setattr(os, "environ", environment)
    program = tmp_path / "nox"
    program.write_text('#!/bin/sh\necho uml > "$4"\n')
    program.chmod(0o755)
    return program


@pytest.mark.parametrize(
    ("arguments", "accel", "compiles"),
    [
        ("", None, False),
        ("-- -x", None, False),
        ("-- -k window", None, True),
        ("full", "uml", True),
        ("long restarts", "uml", True),
        ("long old-kernel walks", None, True),
    ],
)
def test_only_the_slow_tiers_build_a_kernel_or_kubernetes(nox, arguments, accel, compiles):
    lab.prepare(nox, plan.parse(arguments.split()))
    assert os.environ.get(lab.ACCEL) == accel
    assert (lab.NO_COMPILE not in os.environ) is compiles


def test_the_users_choice_of_qemu_is_kept(nox):
    os.environ[lab.ACCEL] = "qemu"
    request = plan.parse(["long", "restarts"])
    lab.prepare(nox, request)
    assert (os.environ[lab.ACCEL], lab.may_use_uml(request)) == ("qemu", False)


def test_the_tests_go_on_if_the_tools_for_user_mode_linux_cannot_be_installed(
    nox, monkeypatch, capsys
):
    def install(wanted):
        if wanted == needs.UML:
            steps.fail("apt has no package bubblewrap")

    monkeypatch.setattr(apt, "install", install)
    monkeypatch.setattr(apt, "unpack", lambda _: None)
    monkeypatch.setattr(needs, "why_no_mounts", lambda: "")
    monkeypatch.setattr(main, "_install_nox", lambda: nox.parent)
    assert main._set_up("test", ["full"], plan.parse(["full"])) == nox
    assert "will not work: apt has no package bubblewrap" in capsys.readouterr().err


def test_continuous_integration_gets_the_newest_kubernetes_before_its_tests():
    commands = [line for line in (ROOT / ".ci/run").read_text().splitlines() if line[:2] == "./"]
    assert commands == ["./dev nox -s kubernetes", "./dev test", "./dev test ci"]


def run_shard(script):
    jobs.run_stages(Path("/bin/sh"), [plan.Stage({"nodes": ["-c", script]})], ["nodes"])
    return passes.describe("nodes")


def test_a_shard_shows_the_commit_of_its_last_pass_and_how_old_that_is(commit):
    first = commit()
    assert run_shard("exit 1") == "no pass is recorded on this machine"
    assert run_shard("true").endswith(f"at {first} (the current commit)")
    commit()
    commit()
    assert run_shard("exit 1").endswith(f"at {first} (2 commits ago)")
    last = commit()
    run_shard("true")
    commit("--amend", "-m", "Other")
    assert passes.describe("nodes").endswith(f"{last} (not in the history of the current commit)")
    assert not passes.source().has_changes


@pytest.mark.parametrize("during_the_run", [False, True])
def test_a_pass_with_edited_files_is_not_credited_to_the_commit_alone(commit, during_the_run):
    commit()
    edited = git.ROOT / "edited"
    if not during_the_run:
        edited.touch()
    assert "with uncommitted changes" in run_shard(f"touch {edited}")


@pytest.mark.parametrize(
    ("arguments", "recorded"),
    [
        ("long nodes move", ["nodes", "move"]),
        ("long nodes -- -k radio", []),
        ("long nodes --list", []),
        ("full", []),
    ],
)
def test_only_a_run_of_a_whole_shard_counts_as_its_pass(arguments, recorded):
    assert plan.parse(arguments.split()).whole_shards == recorded


@pytest.mark.parametrize("content", ["", "[]", '{"commit": "abc"}'])
def test_a_damaged_record_counts_as_no_pass(commit, content):
    commit()
    run_shard("true")
    passes._file("nodes").write_text(content)
    assert passes.describe("nodes") == "no pass is recorded on this machine"
