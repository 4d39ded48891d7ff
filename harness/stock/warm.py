"""Fill the build cache of the node's Docker on the host, where builds are many times faster.

The node's own dockerd builds the images, so the unchanged commands of `./install` find every step.
"""

from __future__ import annotations

import subprocess
from pathlib import Path

from harness.stock import native, source
from harness.vm.disk import Disk
from harness.vm.setpriv import END_WITH_PARENT
from tools import cache
from tools.progress import print_progress

_MEGABYTES = 12_000


def write_disk(image: Path, system: Path, clone: Path, hub: str, log: Path) -> None:
    """Write a disk for /var/lib/docker that has the steps of this clone and of its update."""
    # All runs share the folder, so that an edit repeats only the steps that depend on it.
    folder = system / "docker"
    folder.mkdir(exist_ok=True)
    folders = {"/var/lib/docker": folder, "/mnt": clone}
    release = clone.with_name(source.RELEASE)
    if release.exists():
        folders["/release"] = release
    script = ("sh", "/mnt/harness/stock/warm.sh", hub, source.UPDATE)
    with cache.lock(system / "docker.lock"):
        print_progress(f"filling Docker's build cache (log: {log})")
        _run_with_network(native.command(system / "tree", folders, *script), log)
        Disk(image).create(_MEGABYTES, folder)


def _run_with_network(command: list[str], log: Path) -> None:
    """Run the command with the addresses of QEMU's user network, which slirp4netns also has."""
    with (
        log.open("w") as output,
        subprocess.Popen(command, stdout=subprocess.PIPE, stderr=output) as builds,
    ):
        assert builds.stdout
        assert builds.stdout.readline(), f"cannot create the namespaces: {log.read_text()}"
        slirp = [*END_WITH_PARENT, "slirp4netns", "--configure", str(builds.pid), "tap0"]
        with subprocess.Popen(slirp, stdout=output, stderr=output) as network:
            try:
                assert builds.wait() == 0, f"the builds failed: {log.read_text()[-3000:]}"
            finally:
                builds.kill()
                network.kill()
