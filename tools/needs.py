"""What the checks need on this machine. `./dev` installs it, and the harness says what is missing."""

from __future__ import annotations

import os
import shutil
import subprocess
import sysconfig
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import NamedTuple


class Need(NamedTuple):
    """A program, or a pattern for a file with its absolute path."""

    name: str
    # Files move between packages. The first of these that apt knows counts; the default is the name.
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
MACHINE = (QEMU, MMDEBSTRAP, Need("mke2fs", ("e2fsprogs",)))
# To build the User-Mode Linux kernel, and to run it in a sandbox with a network.
UML = (
    *(Need(name) for name in ("make", "bc", "bison", "flex", "slirp4netns")),
    Need("xz", ("xz-utils",)),
    Need("depmod", ("kmod",)),
    Need("bwrap", ("bubblewrap",)),
    MMDEBSTRAP,
)
# The buildah of Debian 13 makes no container without netavark, which its package only recommends.
IMAGES = (Need("buildah"), Need("/usr/lib*/podman/netavark", ("netavark",)), MMDEBSTRAP)
_BUS = Need("dbus-daemon", ("dbus-daemon", "dbus"))
LAB = (
    *MACHINE,
    *IMAGES,
    Need("/usr/share/keyrings/debian-archive-keyring.*", ("debian-archive-keyring",)),
    Need("mount"),
    _BUS,
    Need("dbus-send", ("dbus-bin", "dbus")),
    # Its package creates the user messagebus, as whom the bus of the image runs.
    Need("/usr/share/dbus-1/system.conf", ("dbus-system-bus-common", "dbus")),
    Need("xdg-dbus-proxy"),
)
# To run programs for a Raspberry Pi on a PC.
EMULATOR = (
    Need("/usr/lib/binfmt.d/qemu-aarch64.conf", ("qemu-user-static", "qemu-user-binfmt")),
    Need("arch-test"),
)
# By the names that tests/shards.toml uses.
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
# These are unpacked into the cache. That needs no root, and starts no server.
UNPACKED = (
    _BUS,
    Need("busybox", ("busybox-static",)),
    Need("promtool", ("promtool", "prometheus")),
    Need("docker-registry"),
)


def missing(needs: Iterable[Need]) -> list[Need]:
    """Return those that this machine lacks, each once."""
    return [need for need in dict.fromkeys(needs) if not need.exists()]


def complaint(needs: Iterable[Need], command: str = "./dev setup") -> str:
    """Return a sentence with what is missing and the command that installs it, or nothing."""
    names = ", ".join(need.name for need in missing(needs))
    return names and f"this machine lacks {names}; run: sudo {command}"


@cache
def why_no_mounts() -> str:
    """Return why this process cannot have mounts of its own, as a container has, or nothing."""
    if os.geteuid() != 0:
        return "you are not root"
    done = subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False)
    return "this container does not allow it" if done.returncode else ""
