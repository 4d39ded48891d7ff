"""The sandbox and the kernel options of User-Mode Linux. test_real_vm.py boots a real guest."""

from __future__ import annotations

import io
import os
from contextlib import ExitStack
from pathlib import Path

import pytest

from harness.vm import root, uml, uml_kernel
from harness.vm.disk import Disk
from harness.vm.options import Boot, Options, Share
from harness.vm.recipe import RECIPES


def test_the_kernel_can_write_only_to_the_results_and_to_a_lasting_disk(monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    shares = (
        Share(Path("/repository"), "/repository", "scratch"),
        Share(Path("/results"), "/results", "rw"),
        Share(Path("/binaries"), "/run/k8s/bin"),
    )
    disks = (Disk(Path("/lasting.img")), Disk(Path("/images.img"), volatile=True))
    rootfs = root.Root("forky", RECIPES["forky"], Path("/root"))
    boot = Boot(Options(disks=disks), rootfs, shares, b"", Path("/logs"), Path("/work"))
    command = uml._sandbox_command(boot, Path("/linux"))
    writable = [command[n + 1] for n, word in enumerate(command) if word == "--bind"]
    assert writable == ["/results", "/lasting.img"]
    # With CAP_SYS_ADMIN, the kernel's process could make its mounts writable again.
    assert "--bounding-set=-all,+dac_override,+chown,+fowner" in command


def test_the_kernel_locks_only_a_lasting_disk():
    """Other guests use the other images at the same time. The flag c turns the lock off."""
    disks = (Disk(Path("/lasting.img")), Disk(Path("/images.img"), volatile=True))
    rootfs = root.Root("forky", RECIPES["forky"], Path("/root"))
    boot = Boot(Options(disks=disks), rootfs, (), b"", Path("/logs"), Path("/work"))
    assert [word for word in uml._kernel_command(boot, 3) if word.startswith("ubd")] == [
        "ubd0rc=/disks/0",
        "ubd1=/disks/1",
        "ubd2c=/tmp/changes2,/disks/2",
    ]


def test_a_guest_gets_the_processor_that_the_fewest_others_use(monkeypatch):
    # Real guests of this machine must not take part.
    monkeypatch.setattr(uml, "_RESERVATION", f"test-{os.getpid()}")
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: {4, 7})
    with ExitStack() as guests:
        assert [guests.enter_context(uml._free_processor()) for _ in range(4)] == [4, 7, 4, 7]
    with uml._free_processor() as later:
        assert later == 4


def test_a_program_of_the_host_ends_with_its_child_processes(tmp_path):
    reading, writing = os.pipe()
    script = f"sleep 600 & echo started > /dev/fd/{writing}; wait"
    with os.fdopen(reading) as pipe:
        with uml._running(["sh", "-c", script], tmp_path / "log", tmp_path / "log", writing):
            os.close(writing)
            assert pipe.readline() == "started\n"
        # The pipe ends only when no process has it open.
        assert pipe.read() == ""


def test_an_option_that_the_kernels_source_has_dropped_ends_the_build(tmp_path, monkeypatch):
    accepted = uml_kernel.OPTIONS.read_text().replace("CONFIG_HIDRAW=y", "")
    (tmp_path / ".config").write_text(accepted)
    monkeypatch.setattr(uml_kernel, "_run", lambda *_: None)
    with pytest.raises(root.BuildError, match="does not accept CONFIG_HIDRAW=y"):
        uml_kernel._compile(tmp_path, tmp_path, io.StringIO())
