"""The description of a guest: its size, its folders and its disks."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from harness.vm import root
from harness.vm.disk import Disk

BOOT_SECONDS = 240.0
# The agent sends a message every 3 s. On a busy TCG guest it has been half a minute late.
SILENCE_SECONDS = 120.0

# The part of the kernel's command line that is the same for QEMU and User-Mode Linux.
KERNEL_ARGUMENTS = (
    *("loglevel=5", "panic=-1", "oops=panic", "audit=0", "rdinit=/init"),
    # Less work for each page, and shorter waits when namespaces and cgroups change.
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
    """Options of a virtual machine. `disks` have folders of the guest, for example for its next boot.

    `accel` is a value of LAB_ACCEL, and overrides that variable. Under User-Mode Linux a guest
    has one processor, whatever `cpus` says.
    """

    root: str = "forky"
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
    """Everything that QEMU or User-Mode Linux needs to start one guest.

    shares: the shares of `options`, after those that every guest has.
    scripts: a cpio archive with the boot scripts, which is appended to the initramfs.
    logs: the folder for console.log, and for the messages of QEMU or User-Mode Linux in host.log.
    work: a temporary folder for sockets and the initramfs.
    """

    options: Options
    rootfs: root.Root
    shares: tuple[Share, ...]
    scripts: bytes
    logs: Path
    work: Path

    @property
    def console_log(self) -> Path:
        return self.logs / "console.log"

    @property
    def host_log(self) -> Path:
        return self.logs / "host.log"
