"""Run a guest under User-Mode Linux (UML), a Linux kernel that is an ordinary program of the host.

The guest's programs run on the host's processor without emulation, and only their system calls and
page faults are slow. The guest uses the same root image and the same network addresses as in QEMU.

UML does not protect the host. Root in the guest can mount any folder that the kernel's process can
see: the option `hostfs=` only sets a prefix, which a path can escape with `..` (Linux,
fs/hostfs/hostfs_kern.c). So bubblewrap gives that process a file system of its own, in which only
the results folder and the persistent disks can be written.
"""

from __future__ import annotations

import contextlib
import errno
import itertools
import os
import signal
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness.vm import setpriv, uml_kernel
from harness.vm.options import KERNEL_ARGUMENTS, Boot
from harness.waiting import wait_until
from tools.progress import print_progress

_SANDBOX = (
    *("bwrap", "--die-with-parent", "--new-session", "--clearenv"),
    # Each process of the guest is a process of the host. They all end with this namespace.
    *("--unshare-pid", "--unshare-net", "--unshare-ipc"),
    # The kernel's libraries. UML starts itself again through /proc/self/exe.
    *("--ro-bind", "/usr", "/usr", "--ro-bind", "/lib", "/lib", "--ro-bind", "/lib64", "/lib64"),
    *("--proc", "/proc", "--dev", "/dev"),
    # UML keeps the guest's memory in a file in TMPDIR.
    *("--tmpfs", "/tmp", "--setenv", "TMPDIR", "/tmp", "--setenv", "HOME", "/tmp"),
)
# Root keeps only its capabilities for files, which it needs because under sudo the repository
# belongs to another user. setpriv drops the others, because bubblewrap's --cap-drop does not change
# the bounding set. Each exec would then switch address randomisation on again
# (security/commoncap.c), and UML would restart itself forever to switch it off.
_LIMIT_ROOT = (
    "setpriv",
    "--inh-caps=-all",
    "--bounding-set=-all,+dac_override,+chown,+fowner",
    "--",
)
_KERNEL_ARGUMENTS = (
    *KERNEL_ARGUMENTS,
    # Without seccomp, UML catches system calls with ptrace, which is slower.
    *("seccomp=on", "noreboot", "initrd=/work/initrd", "hostfs=/shares"),
    *("con=null", "con0=null,fd:1", "console=tty0", "ssl=null"),
    "vec0:transport=bess,dst=/work/network,depth=128,gro=1",
    # The kernel passes the arguments that it does not know to guest/init as variables.
    *("LAB_ROOT=/dev/ubda", "LAB_PORT=ttyS0"),
)
# The start of the name of the socket with which a guest reserves a processor of the host.
_RESERVATION = "bluetooth.liken.sh/lab-processor"


class Uml:
    """The UML kernel of one guest, and its network. Creating the object starts both."""

    name = "User-Mode Linux"
    disks = "/dev/ubd"

    def __init__(self, boot: Boot) -> None:
        kernel = uml_kernel.build()
        print_progress(f"booting {boot.rootfs.name} with uml (console: {boot.console_log})")
        (boot.work / "initrd").write_bytes(kernel.initramfs(boot.rootfs) + boot.scripts)
        network_log = boot.logs / "network.log"
        self._agent, guest_end = socket.socketpair()
        with contextlib.ExitStack() as stack, guest_end:
            stack.callback(self._agent.close)
            stack.enter_context(_running(_network_command(boot), network_log, network_log))
            wait_until((boot.work / "network").exists, "the socket of slirp4netns")
            processor = stack.enter_context(_free_processor())
            command = [
                # Each system call of the guest switches between two processes of the host, which
                # is quickest if both are on the same processor.
                *("taskset", "--cpu-list", str(processor)),
                *_sandbox_command(boot, kernel.program),
                *_kernel_command(boot, guest_end.fileno()),
            ]
            self.process = stack.enter_context(
                _running(command, boot.console_log, boot.host_log, guest_end.fileno())
            )
            self._resources = stack.pop_all()

    def connect(self) -> socket.socket | None:
        """Return the connection to the guest's agent, which is the guest's serial line."""
        return self._agent

    def mount_command(self, number: int, path: str, *, writable: bool) -> str:
        """Return the guest's command that mounts the share with this number at `path`."""
        return f"mount -t hostfs -o {'rw' if writable else 'ro'},hostfs={number} none '{path}'"

    def stop(self) -> None:
        """Kill the kernel if it still runs, and its network."""
        self._resources.close()


@contextlib.contextmanager
def _running(
    command: list[str], output: Path, errors: Path, *descriptors: int
) -> Iterator[subprocess.Popen[bytes]]:
    """Run a program with its output in these files; kill its process group after the block."""
    output.unlink(missing_ok=True)
    errors.unlink(missing_ok=True)
    with output.open("ab") as stdout, errors.open("ab") as stderr:
        process = subprocess.Popen(
            [*setpriv.END_WITH_PARENT, *command],
            stdin=subprocess.DEVNULL,
            stdout=stdout,
            stderr=stderr,
            pass_fds=descriptors,
            process_group=0,
        )
    try:
        yield process
    finally:
        # Kill the whole group. Until the guest connects, slirp4netns runs a child process that
        # would outlive it.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@contextlib.contextmanager
def _free_processor() -> Iterator[int]:
    """Yield a processor that the fewest other guests use."""
    processors = itertools.cycle(sorted(os.sched_getaffinity(0)))
    for place, processor in enumerate(processors):
        # Reserve a place with an abstract socket name. Only one socket can bind such a name, and
        # the name is free again when its process ends.
        with socket.socket(socket.AF_UNIX) as reservation:
            try:
                reservation.bind(f"\0{_RESERVATION}-{place}")
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
                continue
            yield processor
            return


def _network_command(boot: Boot) -> list[str]:
    """Return the command for the guest's network, in which 10.0.2.2 is the host, as in QEMU."""
    return ["slirp4netns", "--target-type=bess", f"{boot.work}/network"]


def _sandbox_command(boot: Boot, program: Path) -> list[str]:
    """Return the command prefix that lets the kernel see only the files of this guest."""
    # Path in the sandbox -> path on the host.
    read_only = {"/linux": program, "/work": boot.work, "/disks/0": boot.rootfs.image}
    writable: dict[str, Path] = {}
    for number, share in enumerate(boot.shares):
        (writable if share.mode == "rw" else read_only)[f"/shares/{number}"] = share.host
    for number, disk in enumerate(boot.options.disks, 1):
        (read_only if disk.volatile else writable)[f"/disks/{number}"] = disk.image
    command = list(_SANDBOX)
    for option, paths in (("--ro-bind", read_only), ("--bind", writable)):
        for inside, outside in paths.items():
            command += [option, str(outside), inside]
    return [*command, "--remount-ro", "/", "--", *(_LIMIT_ROOT if os.geteuid() == 0 else ())]


def _kernel_command(boot: Boot, agent: int) -> list[str]:
    """Return the command line of UML. `agent` is the file descriptor for the serial line."""
    # The flag r means read-only, and c lets several guests open the same image.
    disks = ["ubd0rc=/disks/0"]
    for number, disk in enumerate(boot.options.disks, 1):
        if disk.volatile:
            # With two files, UML writes all changes to the first. Without c, it would lock the
            # second, and a guest in QEMU could not open that image meanwhile.
            disks.append(f"ubd{number}c=/tmp/changes{number},/disks/{number}")
        else:
            disks.append(f"ubd{number}=/disks/{number}")
    return [
        *("/linux", f"mem={boot.options.memory}", f"ssl0=fd:{agent}"),
        *disks,
        *_KERNEL_ARGUMENTS,
        *boot.options.append.split(),
    ]
