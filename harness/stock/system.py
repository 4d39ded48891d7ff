"""Build the node's system disk. It has only Debian's packages, so no edit of the source changes it."""

from __future__ import annotations

import subprocess
from pathlib import Path

from harness.vm.disk import Disk
from tools import cache, mirrors
from tools.progress import print_progress

USER = "user"
USER_ID = 1000
_SUITE = "trixie"
_PACKAGES = (
    *("linux-image-amd64", "zstd", "systemd-sysv", "libpam-systemd", "dbus", "udev", "apparmor"),
    *(
        "bluez",
        "dbus-broker",
        "rfkill",
        "sudo",
        "openssh-server",
        "python3",
        "ca-certificates",
        "evtest",
    ),
    *("docker.io", "docker-cli", "docker-buildx"),
    # k3s has these built in.
    *("iptables", "containernetworking-plugins"),
    # Only warm.sh uses it.
    "crun",
)
# An initramfs with all drivers takes a minute to build, and as long to unpack without KVM.
_SMALL_INITRAMFS = """
mkdir -p "$1/etc/initramfs-tools/conf.d"
cd "$1/etc/initramfs-tools"
echo MODULES=list >conf.d/modules
printf '%s\\n' virtio_pci virtio_blk crc32c_generic ext4 >modules
"""
_OPTIONS = (
    "--mode=root",
    "--variant=important",
    "--dpkgopt=force-unsafe-io",
    *(f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("doc", "locale", "man")),
    f"--include={','.join(_PACKAGES)}",
    f"--essential-hook={_SMALL_INITRAMFS}",
    # dbus-daemon is Debian's default, and one test changes to the other.
    '--customize-hook=chroot "$1" systemctl disable dbus-broker',
    '--customize-hook=chroot "$1" systemctl --global disable dbus-broker',
    f'--customize-hook=chroot "$1" useradd -m -u {USER_ID} -s /bin/bash -G sudo {USER}',
)
_MEGABYTES = 12_000


def build() -> Path:
    """Return the folder in the cache with `tree/`, and `root.img` with the same files."""
    return cache.entry(f"stock-system-{cache.key(_SUITE, *_OPTIONS)}", _make)


def _make(folder: Path) -> None:
    print_progress(f"installing Debian {_SUITE} for the stock node, which takes minutes")
    apt = [f"--aptopt={line}" for line in mirrors.apt_options()]
    target = (_SUITE, str(folder / "tree"), mirrors.debian_mirror())
    subprocess.run(["mmdebstrap", *_OPTIONS, *apt, *target], stdin=subprocess.DEVNULL, check=True)
    Disk(folder / "root.img").create(_MEGABYTES, folder / "tree")
