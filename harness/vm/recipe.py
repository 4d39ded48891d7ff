"""Recipes of the guests' root file systems: Debian release, packages and modules."""

from __future__ import annotations

import hashlib
import json
from dataclasses import asdict, dataclass, replace
from pathlib import Path

HERE = Path(__file__).parent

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
    # Shell commands that run in the root after the installation, in order. They can use apt.
    steps: tuple[str, ...] = ()
    # The kernel modules that the guest needs to mount its root. Dependencies are added.
    initramfs: tuple[str, ...] = ("virtio_pci", "virtio_blk", "ext4", "overlay")
    # The kernel modules to load at each boot, in this order.
    modules: tuple[str, ...] = ()
    # The name of the recipe whose kernel boots this root, or "" for the root's own kernel.
    kernel_of: str = ""

    def key(self) -> str:
        """Return a hash of everything that determines the content of the root."""
        recipe = asdict(self)
        # The modules are only read at boot and do not change the root.
        del recipe["modules"]
        facts = {"format": FORMAT, "recipe": recipe}
        digest = hashlib.sha256(json.dumps(facts, sort_keys=True).encode())
        if self.requirements:
            digest.update((HERE / self.requirements).read_bytes())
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

# btvirt numbers the links of each radio from 1, and passes packets on with the sender's number, so
# a radio can have only one link (BlueZ emulator/btdev.c: conn_new, send_acl). In this build the
# number follows from the indexes of both radios, which are the third bytes of their addresses.
_BTVIRT = """
mkdir /tmp/bluez && cd /tmp/bluez
sed 's/^deb /deb-src /' /etc/apt/sources.list >/etc/apt/sources.list.d/source.list
apt-get update && apt-get source --download-only --tar-only bluez
tar --extract --strip-components=1 --file bluez_*.orig.tar.*
sed -i 's/conn_link(dev, remote, handle,/conn_link(dev, remote, 1 + (dev->bdaddr[2] ^ remote->bdaddr[2]),/' \
    emulator/btdev.c
grep -q 'bdaddr.2. ^' emulator/btdev.c
bash -c 'gcc -O1 -w -I. -Ilib -D_GNU_SOURCE -DVERSION=\\"$(btvirt --version)\\" -o /usr/bin/btvirt \
    emulator/{main,serial,server,vhci,btdev,bthost,smp,phy,le}.c lib/bluetooth/{bluetooth,hci,uuid,sdp}.c \
    src/shared/{ad,util,queue,crypto,ecc,mainloop,mainloop-notify,io-mainloop,timeout-mainloop}.c'
rm -r /tmp/bluez /etc/apt/sources.list.d/source.list /var/lib/apt/lists/*
"""

_FORKY = Recipe(
    suite="forky",
    packages=(
        *_BASE,
        *_HOST,
        *_PYTHON,
        *_MEDIA_BUS,
        *_NODE,
        *_ADVISED,
        "bluez-test-tools",
        "libudev1",
    ),
    requirements="guest-requirements.txt",
    steps=(_BTVIRT,),
    modules=(*_DEVICES, *_PODS),
)

RECIPES = {
    "forky": replace(_FORKY, packages=(*_FORKY.packages, "linux-image-amd64")),
    # The oldest supported kernel. Its ext4 loads the checksum module only on demand, so the
    # initramfs has to name that module.
    "linux-5.10": replace(
        _FORKY,
        kernel_of="bullseye",
        packages=(*_FORKY.packages, "mount"),
        initramfs=("crc32c_generic", *_FORKY.initramfs),
    ),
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
        kernel_of="forky",
    ),
}
