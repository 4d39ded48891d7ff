"""The programs and files that the checks need on this machine.

`./dev` installs them, and the harness reports which are missing.
"""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import sysconfig
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import NamedTuple


class Need(NamedTuple):
    """A requirement: the name of a program, or a glob pattern for the absolute path of a file."""

    name: str
    # The Debian packages that may provide it, because files move between packages. The first
    # package that apt knows is used. The default is `name`.
    packages: tuple[str, ...] = ()

    @property
    def candidates(self) -> tuple[str, ...]:
        return self.packages or (self.name,)

    def exists(self) -> bool:
        if self.name.startswith("/"):
            return any(Path("/").glob(self.name[1:]))
        return bool(shutil.which(self.name) or shutil.which(self.name, path="/usr/sbin:/sbin"))


_VERSION = sysconfig.get_python_version()
# evdev and the relay's forward.so are compiled when the environment is made.
PYTHON = (
    Need("git"),
    Need("gcc"),
    Need("/usr/include/linux/uinput.h", ("linux-libc-dev",)),
    Need("/usr/include/stdlib.h", ("libc6-dev",)),
    Need(f"{sysconfig.get_path('include')}/Python.h", (f"python{_VERSION}-dev",)),
    Need(f"{sysconfig.get_path('stdlib')}/ensurepip/__init__.py", (f"python{_VERSION}-venv",)),
    Need("/etc/ssl/certs/ca-certificates.crt", ("ca-certificates",)),
)
MMDEBSTRAP = Need("mmdebstrap")
QEMU = Need("qemu-system-x86_64", ("qemu-system-x86",))
MACHINE = (QEMU, MMDEBSTRAP, Need("mke2fs", ("e2fsprogs",)), Need("cpio"))
# To build the User-Mode Linux kernel, and to run it in a sandbox with a network.
UML = (
    *(Need(name) for name in ("make", "bc", "bison", "flex", "slirp4netns")),
    Need("xz", ("xz-utils",)),
    Need("depmod", ("kmod",)),
    Need("bwrap", ("bubblewrap",)),
    MMDEBSTRAP,
)
# The buildah of Debian 13 cannot create a container without netavark, which its package only
# recommends.
IMAGES = (Need("buildah"), Need("/usr/lib*/podman/netavark", ("netavark",)), MMDEBSTRAP)
_BUS = Need("dbus-daemon", ("dbus-daemon", "dbus"))
LAB = (
    *MACHINE,
    *IMAGES,
    Need("/usr/share/keyrings/debian-archive-keyring.*", ("debian-archive-keyring",)),
    Need("mount"),
    _BUS,
    Need("dbus-send", ("dbus-bin", "dbus")),
    # This package creates the user messagebus, under which the image's dbus-daemon runs.
    Need("/usr/share/dbus-1/system.conf", ("dbus-system-bus-common", "dbus")),
    Need("xdg-dbus-proxy"),
    # The tests of BlueZ's build sign a Debian archive, and compile a package from it.
    *(Need(name) for name in ("gpg", "gpg-agent", "make", "bzip2")),
)
# To run programs for a Raspberry Pi on a PC.
EMULATOR = (
    Need("/usr/lib/binfmt.d/qemu-aarch64.conf", ("qemu-user-static", "qemu-user-binfmt")),
    Need("arch-test"),
)
# Further requirements of some shards. The keys are the names in `needs` of tests/shards.toml.
EXTRAS = {
    "arm64": (
        *EMULATOR,
        Need("aarch64-linux-gnu-gcc", ("gcc-aarch64-linux-gnu",)),
        Need("/usr/aarch64-linux-gnu/include/stdlib.h", ("libc6-dev-arm64-cross",)),
    ),
    "browser": (Need("chromium"),),
    "stock": (
        Need("slirp4netns"),
        Need("ssh", ("openssh-client",)),
        Need("/usr/bin/busybox", ("busybox-static",)),
    ),
}
# These programs are unpacked into the cache instead of installed. That needs no root, and starts no
# server.
UNPACKED = (
    _BUS,
    Need("busybox", ("busybox-static",)),
    Need("promtool", ("promtool", "prometheus")),
    Need("docker-registry"),
)


def missing(needs: Iterable[Need]) -> list[Need]:
    """Return the requirements that this machine lacks, without duplicates."""
    return [need for need in dict.fromkeys(needs) if not need.exists()]


def complaint(needs: Iterable[Need], command: str = "./dev setup") -> str:
    """Return a sentence that names the missing requirements and the command that installs them.

    The result is "" if nothing is missing.
    """
    names = ", ".join(need.name for need in missing(needs))
    return names and f"this machine lacks {names}; run: sudo {command}"


def why_no_guest() -> str:
    """Return why this processor cannot build the virtual machine, or "" if it can."""
    if platform.machine() == "x86_64":
        return ""
    return f"the virtual machine needs an x86-64 processor, and this one is {platform.machine()}"


@cache
def why_no_mounts() -> str:
    """Return why this process cannot create a mount namespace, or "" if it can."""
    if os.geteuid() != 0:
        return "you are not root"
    done = subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False)
    return "this container does not allow it" if done.returncode else ""
