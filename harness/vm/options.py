"""The description of a guest: its size, its folders and its disks."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from harness.vm import root
from harness.vm.disk import Disk
from harness.vm.recipe import STABLE

BOOT_SECONDS = 240.0
# The agent sends a message every 3 s. On a busy TCG guest it has been half a minute late.
SILENCE_SECONDS = 120.0

# The part of the kernel's command line that is the same for QEMU and User-Mode Linux.
KERNEL_ARGUMENTS = (
    *("loglevel=5", "panic=-1", "oops=panic", "audit=0", "rdinit=/init"),
    # These options reduce the kernel's work for each memory page, and shorten the waits when
    # namespaces and cgroups change.
    *("init_on_alloc=0", "rcupdate.rcu_expedited=1", "cgroup_favordynmods=true"),
)


@dataclass(frozen=True)
class Share:
    """A folder of the host that is mounted in the guest at the path `guest`.

    mode: "ro" for read-only; "rw" for read and write; "scratch" keeps changes in the guest's memory
    and leaves the host's folder unchanged.
    """

    host: Path
    guest: str
    mode: str = "ro"


@dataclass(frozen=True)
class Options:
    """The options of a virtual machine.

    `disks` store folders of the guest, for example for its next boot. `accel` is a value of
    LAB_ACCEL, and overrides that variable. Under User-Mode Linux a guest gets one processor,
    whatever `cpus` says.
    """

    root: str = STABLE
    memory: str = "4G"
    cpus: int = 2
    shares: tuple[Share, ...] = ()
    results: Path | None = None
    disks: tuple[Disk, ...] = ()
    append: str = ""
    accel: str = ""
    boot_seconds: float = BOOT_SECONDS
    silence_seconds: float = SILENCE_SECONDS


@dataclass(frozen=True)
class Boot:
    """Everything that QEMU or User-Mode Linux needs to start one guest."""

    options: Options
    rootfs: root.Root
    # The shares that every guest gets, followed by `options.shares`.
    shares: tuple[Share, ...]
    # A cpio archive with the boot scripts, which is appended to the initramfs.
    scripts: bytes
    # The folder for console.log, and for host.log with the messages of QEMU or User-Mode Linux.
    logs: Path
    # A temporary folder for sockets and the initramfs.
    work: Path

    @property
    def console_log(self) -> Path:
        return self.logs / "console.log"

    @property
    def host_log(self) -> Path:
        return self.logs / "host.log"
