"""The udevadm of Debian bookworm (systemd 252), which the host unpacks once and caches.

Only the package udev and its dependencies are unpacked, without configuring them. This takes about
15 seconds and 40 MB.
"""

from __future__ import annotations

import hashlib
import shutil
import subprocess
from pathlib import Path

# The path in the VM.
PLACE = Path("/opt/udev-252")

SUITE = "bookworm"
PACKAGES = "udev"
# Directories onto which those of the VM are mounted.
MOUNT_POINTS = ("dev", "proc", "run", "sys", "tmp")
# Increase this number to invalidate the cache after a change to this file.
FORMAT = 1


def root() -> Path:
    """Return the unpacked root directory, and build it if it is not in the cache."""
    from harness.vm.root import BuildError, cache
    from tools import mirrors, needs
    from tools.progress import print_progress

    key = hashlib.sha256(repr((SUITE, PACKAGES, MOUNT_POINTS, FORMAT)).encode()).hexdigest()[:16]
    place = cache() / f"udev-{SUITE}-{key}"
    if place.exists():
        return place
    if complaint := needs.complaint([needs.MMDEBSTRAP]):
        raise BuildError(complaint)
    print_progress(f"unpacking the udevadm of Debian {SUITE} (once)")
    cache().mkdir(parents=True, exist_ok=True)
    work = place.with_name(f"building-{place.name}")
    shutil.rmtree(work, ignore_errors=True)
    options = [f"--aptopt={line}" for line in mirrors.apt_options()]
    command = ["mmdebstrap", "--mode=root", "--variant=extract", *options]
    command += ['--aptopt=Apt::Install-Recommends "false"', f"--include={PACKAGES}"]
    done = subprocess.run(
        [*command, SUITE, str(work), mirrors.debian_mirror()],
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        raise BuildError(f"cannot unpack Debian {SUITE}'s udev\n{done.stderr[-2000:]}")
    for name in MOUNT_POINTS:
        (work / name).mkdir(exist_ok=True)
    work.rename(place)
    return place
