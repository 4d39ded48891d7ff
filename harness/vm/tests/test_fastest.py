"""Which way of running a guest is chosen. test_real_vm.py boots real guests."""

from __future__ import annotations

from contextlib import contextmanager
from pathlib import Path

import pytest

from harness.vm import accelerator, cli, machines, root

NO_COMPILER = root.BuildError("make could not build the kernel")
NO_BOOT = machines.GuestDiedError("the guest died while booting", "", Path())


@pytest.mark.parametrize(
    ("kvm", "uml_error", "expected"),
    [
        ("works", None, "kvm"),
        ("fails", None, "uml"),
        ("missing", None, "uml"),
        ("missing", NO_COMPILER, "tcg"),
        ("fails", NO_BOOT, "tcg"),
    ],
)
def test_kvm_comes_first_and_emulation_last_with_the_reason(
    kvm, uml_error, expected, monkeypatch, tmp_path
):
    @contextmanager
    def boot(root, accel):
        if accel == "kvm" and kvm == "fails":
            accelerator.remember_failure()
        if accel == "uml" and uml_error:
            raise uml_error
        yield

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.delenv("LAB_ACCEL", raising=False)
    monkeypatch.setattr(accelerator.os, "access", lambda *_: kvm != "missing")
    monkeypatch.setattr(root, "build", lambda _name: None)
    monkeypatch.setattr(machines, "boot", boot)
    assert cli.main(["fastest", str(tmp_path / "answer")]) == 0
    accel, *remarks = (tmp_path / "answer").read_text().splitlines()
    assert accel == expected
    reasons = [remark.partition("The reason: ")[2] for remark in remarks]
    assert reasons == (str(uml_error).splitlines()[:1] if uml_error else [])


def test_an_unknown_choice_is_refused_with_the_known_ones(monkeypatch):
    monkeypatch.setenv("LAB_ACCEL", "fast")
    with pytest.raises(root.BuildError, match="Use one of: qemu, kvm, tcg, icount, uml"):
        accelerator.best("forky")
