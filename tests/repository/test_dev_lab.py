"""Which guest `./dev test` asks for."""

from __future__ import annotations

import os

import pytest

from tools import needs
from tools.dev import apt, lab, main, plan, steps


@pytest.fixture
def nox(tmp_path, monkeypatch):
    """A stand-in for nox that finds User-Mode Linux, in an environment without any choice."""
    environment = {k: v for k, v in os.environ.items() if k != lab.ACCEL}
    monkeypatch.setattr(os, "environ", environment)
    program = tmp_path / "nox"
    program.write_text('#!/bin/sh\necho uml > "$4"\n')
    program.chmod(0o755)
    return program


@pytest.mark.parametrize(
    ("arguments", "accel"),
    [
        ("", None),
        ("-- -k window", None),
        ("all", "uml"),
        ("all radio", "uml"),
        ("all host main-path", None),
        ("release old-kernel rebuild", None),
    ],
)
def test_only_a_shard_that_can_use_user_mode_linux_builds_its_kernel(nox, arguments, accel):
    lab.prepare(nox, plan.parse(arguments.split()))
    assert os.environ.get(lab.ACCEL) == accel


def test_the_users_choice_of_qemu_is_kept(nox):
    os.environ[lab.ACCEL] = "qemu"
    request = plan.parse(["all", "radio"])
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
    assert main._set_up("test", ["all"], plan.parse(["all"])) == nox
    assert "will not work: apt has no package bubblewrap" in capsys.readouterr().err


def test_the_quick_tests_install_nothing_for_the_guest(monkeypatch):
    monkeypatch.setattr(apt, "root_prefix", list)
    assert main._for_the_lab("test", [], plan.parse([])) == []
    assert needs.QEMU in main._for_the_lab("test", ["all"], plan.parse(["all"]))
