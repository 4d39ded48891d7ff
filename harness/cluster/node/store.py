"""Unpack container images on the host, into a disk with containerd's folder for the guest.

An emulated machine takes minutes to unpack an image, and the host takes seconds. The containerd of the
guest's root file system does it, so that both have the same version.
"""

from __future__ import annotations

import contextlib
import json
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from harness.vm.disk import Disk
from harness.vm.root import on_host
from harness.waiting import wait_until
from tools import cache
from tools.progress import print_progress

# The folder of containerd in the guest, which is the default one.
FOLDER = "/var/lib/containerd"

_SOCKET_SECONDS = 60.0
_IMPORT_SECONDS = 600.0
# Space for the files that containers write.
_FREE_MEGABYTES = 1024


class StoreError(RuntimeError):
    """The images could not be unpacked. The message has the end of containerd's output."""


def disk(tree: Path, archives: Sequence[Path]) -> Disk:
    """Return a disk on which the images of the OCI archives are imported; build it if necessary.

    `tree` is the root file system of the guest. What the guest writes to the disk is lost at its end.
    """
    key = cache.key(tree.parent.name, *archives, Path(__file__))
    entry = cache.recent_entry("store", key, lambda folder: _make(tree, archives, folder))
    return Disk(entry / "disk.img", (FOLDER,), volatile=True)


def _make(tree: Path, archives: Sequence[Path], folder: Path) -> None:
    print_progress("unpacking the images for the guest")
    content = folder / "content"
    root = content / FOLDER.removeprefix("/")
    root.mkdir(parents=True)
    with containerd(tree, root) as address:
        for archive in archives:
            _run(tree, "ctr", "-a", address, "-n", "k8s.io", "images", "import", "--local", archive)
    used = subprocess.run(["du", "-sm", content], capture_output=True, text=True, check=True)
    size = int(used.stdout.split()[0]) * 5 // 4 + _FREE_MEGABYTES
    Disk(folder / "disk.img").create(size, content)
    shutil.rmtree(content)


@contextlib.contextmanager
def containerd(tree: Path, root: Path) -> Iterator[str]:
    """Run a containerd that only stores images, and yield the address of its socket."""
    with tempfile.TemporaryDirectory(prefix="cluster-store-") as name:
        folder = Path(name)
        address = folder / "socket"
        log = folder / "log"
        (folder / "config.toml").write_text(
            f'version = 2\nroot = "{root}"\nstate = "{folder}/state"\n'
            f'disabled_plugins = {json.dumps(_UNNEEDED)}\n[grpc]\naddress = "{address}"\n'
        )
        command = [*on_host(tree, "containerd"), "--config", f"{folder}/config.toml"]
        with log.open("wb") as output:
            process = subprocess.Popen(command, stdout=output, stderr=output)
        try:
            _wait_for_socket(address, process, log)
            yield str(address)
        finally:
            process.terminate()
            process.wait(30)


# Plugins that run containers. They would look for a network configuration and for other programs.
_UNNEEDED = (
    "io.containerd.cri.v1.images",
    "io.containerd.cri.v1.runtime",
    "io.containerd.grpc.v1.cri",
    "io.containerd.nri.v1.nri",
    "io.containerd.podsandbox.controller.v1.podsandbox",
)


def _wait_for_socket(address: Path, process: subprocess.Popen[bytes], log: Path) -> None:
    def failure(_text: str = "") -> StoreError:
        tail = "\n".join(log.read_text(errors="replace").splitlines()[-10:])
        return StoreError(f"containerd cannot run on this machine:\n{tail}")

    def listens() -> bool:
        if process.poll() is not None:
            raise failure()
        with socket.socket(socket.AF_UNIX) as probe:
            return probe.connect_ex(str(address)) == 0

    wait_until(listens, seconds=_SOCKET_SECONDS, error=failure)


def _run(tree: Path, name: str, *arguments: str | Path) -> None:
    command = [*on_host(tree, name), *map(str, arguments)]
    done = subprocess.run(
        command, capture_output=True, text=True, timeout=_IMPORT_SECONDS, check=False
    )
    if done.returncode:
        raise StoreError(f"{name} {' '.join(map(str, arguments))}: {done.stderr.strip()}")
