"""Recipes of the guests' root file systems: Debian release, packages and modules."""

from __future__ import annotations

import hashlib
import json
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from harness.vm import btvirt

HERE = Path(__file__).parent
# The guest of `./dev demo` and `./dev test`. Debian 13 gets only corrections, so these commands
# also work on a later day.
STABLE = "trixie"
# The guest of most shards. It has the newest kernel and containerd 2, and shows the developers
# when a change in Debian breaks something.
TESTING = "forky"

# Increase this when a change of the builder gives another root for the same recipe.
FORMAT = 1


@dataclass(frozen=True)
class Recipe:
    """The recipe of one root file system."""

    # The name of the Debian release.
    suite: str
    # Debian packages, which are installed without their recommended packages.
    packages: tuple[str, ...]
    # The requirements file in this folder with the PyPI packages for /opt/venv, or "".
    requirements: str = ""
    # Shell commands that run in the root after the installation, in order.
    steps: tuple[str, ...] = ()
    # The source from which btvirt is compiled: `btvirt.TESTED` or `btvirt.NEWEST`. With "", the
    # root has only what its packages contain.
    btvirt_source: str = ""
    # Whether the programs from the product's image replace Debian's bluetoothd and btmon at boot.
    has_shipped_bluez: bool = False
    # The kernel modules that the guest needs to mount its root. Dependencies are added. Some
    # kernels, such as 6.12, load ext4's checksum module on demand, so it is not a listed dependency.
    initramfs: tuple[str, ...] = ("crc32c_generic", "virtio_pci", "virtio_blk", "ext4", "overlay")
    # The kernel modules to load at each boot, in this order.
    modules: tuple[str, ...] = ()
    # The name of the recipe whose kernel boots this root, or "" for the root's own kernel.
    kernel_of: str = ""

    def key(self) -> str:
        """Return a hash of everything that determines the content of the root."""
        recipe = asdict(self)
        # These fields are only read at boot and do not change the root.
        del recipe["modules"], recipe["has_shipped_bluez"]
        facts = {"format": FORMAT, "recipe": recipe}
        digest = hashlib.sha256(json.dumps(facts, sort_keys=True).encode())
        if self.requirements:
            digest.update((HERE / self.requirements).read_bytes())
        if self.btvirt_source:
            digest.update(btvirt.fingerprint().encode())
        if self.kernel_of:
            digest.update(RECIPES[self.kernel_of].key().encode())
        return digest.hexdigest()[:16]


_BASE = (
    "bluez",
    "busybox-static",
    "ca-certificates",
    "dbus",
    "evtest",
    "iproute2",
    "kmod",
    "procps",
    "python3",
    "udev",
)

# The programs of a host that react to keyboards.
_HOST = ("libinput10", "systemd")

# The filter between the bus of bluetoothd and the pods that play sound.
_MEDIA_BUS = ("xdg-dbus-proxy",)

# What a kubelet needs to run pods. containerd calls apparmor_parser on nodes with AppArmor.
_NODE = ("apparmor", "containerd", "runc", "containernetworking-plugins", "iptables")
# The programs that the product's messages tell users to run on a node.
_ADVISED = ("psmisc", "rfkill")

# The packages that are needed to build the Python packages without a wheel (evdev), and to import
# hid-tools.
_PYTHON = ("python3-venv", "python3-dev", "gcc", "libc6-dev", "linux-libc-dev", "libevdev2")

# rfcomm is included because a real node has loaded it if its own bluetoothd or a sound server has
# run there.
_DEVICES = ("uinput", "uhid", "evdev", "hci_vhci", "hidp", "hid_playstation", "rfcomm")
_PODS = ("overlay", "bridge", "veth")

_STABLE = Recipe(
    suite=STABLE,
    packages=(*_BASE, *_HOST, *_PYTHON, *_MEDIA_BUS, *_NODE, *_ADVISED, "libudev1"),
    requirements="guest-requirements.txt",
    btvirt_source=btvirt.TESTED,
    has_shipped_bluez=True,
    modules=(*_DEVICES, *_PODS),
)
_TESTING = replace(_STABLE, suite=TESTING, btvirt_source=btvirt.NEWEST)

RECIPES = {
    STABLE: replace(_STABLE, packages=(*_STABLE.packages, "linux-image-amd64")),
    TESTING: replace(_TESTING, packages=(*_TESTING.packages, "linux-image-amd64")),
    # The oldest supported kernel.
    "linux-5.10": replace(_TESTING, kernel_of="bullseye", packages=(*_TESTING.packages, "mount")),
    # This recipe only provides the kernel for "linux-5.10". Debian bullseye does not merge /usr.
    "bullseye": Recipe(
        suite="bullseye",
        packages=("busybox-static", "kmod", "linux-image-amd64"),
        steps=("cp /bin/busybox /usr/bin/", "ln -s ../../lib/modules /usr/lib/modules"),
    ),
    # The oldest supported versions: systemd 252, BlueZ 5.66, Python 3.11.
    "bookworm": Recipe(
        suite="bookworm",
        packages=(*_BASE, *_HOST, *_PYTHON, "bluez-test-tools", "libudev1"),
        requirements="guest-requirements-bookworm.txt",
        modules=_DEVICES,
        kernel_of=TESTING,
    ),
}
