"""Unpack container images on the host, into disks with containerd's folder for the guest.

An emulated machine takes minutes to unpack an image, and the host takes seconds. The containerd of the
guest's root file system does it, so that both have the same version.

The product's images change with each edit, while images such as RetroArch's are large and rarely
change. The unpacked layers of such stable images are therefore on a second disk, which an edit
leaves alone. The guest mounts that disk as containerd's folder of layers, and each of the product's
layers from the main disk into it. The main disk also has the databases, which list all images.

A pod with a user namespace can use only the stable images. containerd maps its ids with one mount
of the whole folder, which leaves out the mounts inside it (core/mount/mount_linux.go).
"""

from __future__ import annotations

import contextlib
import json
import shutil
import socket
import subprocess
import tarfile
import tempfile
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from harness.vm.disk import Disk
from harness.vm.root import on_host
from harness.waiting import wait_until
from tools import cache
from tools.progress import print_progress

# The folder of containerd in the guest, which is the default one.
FOLDER = "/var/lib/containerd"

# The subfolder of FOLDER that contains a numbered folder for each unpacked layer.
_SNAPSHOTS = "io.containerd.snapshotter.v1.overlayfs/snapshots"
# The tests of one source use up to this many combinations of images.
_COMBINATIONS = 8
_SOCKET_SECONDS = 60.0
_IMPORT_SECONDS = 600.0
# Space for the files that containers write.
_FREE_MEGABYTES = 1024


class StoreError(RuntimeError):
    """The images could not be unpacked. The message has the end of containerd's output."""


def disks(tree: Path, archives: Sequence[Path], stable: Sequence[Path] = ()) -> tuple[Disk, ...]:
    """Return the disks with the images of all these OCI archives; build them if necessary.

    `tree` is the root file system of the guest. The `stable` archives are not unpacked again when
    `archives` change. The guest has to mount the disks in the returned order, and what it writes to
    them is lost at its end. The disks stay in the cache for as long as this process runs.
    """
    # containerd needs the files of a layer to unpack another layer on top of it, so images that
    # begin with the same layer have to be on the same disk.
    first_layers = {layer for archive in archives for layer in _first_layers(archive)}
    separate = [archive for archive in stable if first_layers.isdisjoint(_first_layers(archive))]
    archives = [*archives, *(archive for archive in stable if archive not in separate)]
    if not separate:
        return (Disk(_main_entry(tree, archives, None) / "disk.img", (FOLDER,), volatile=True),)
    make = partial(_make_stable, tree, separate)
    key = _key(tree, separate)
    entry = cache.recent_entry("stable-store", key, make, keep=_COMBINATIONS, reserve=True)
    main = _main_entry(tree, archives, entry / "root")
    snapshots = f"{FOLDER}/{_SNAPSHOTS}"
    layers = tuple(f"{snapshots}/{layer}" for layer in (main / "layers").read_text().split())
    return (
        Disk(main / "disk.img", (FOLDER,), volatile=True),
        Disk(entry / "disk.img", (snapshots,), volatile=True),
        Disk(main / "disk.img", layers, volatile=True),
    )


def _main_entry(tree: Path, archives: Sequence[Path], start: Path | None) -> Path:
    """Return the cache entry with containerd's folder: `start` with the archives imported."""

    def make(folder: Path) -> None:
        print_progress("unpacking the images for the guest")
        content = folder / "content"
        root = content / FOLDER.removeprefix("/")
        if start:
            shutil.copytree(start, root)
        root.mkdir(parents=True, exist_ok=True)
        with containerd(tree, root) as address:
            for archive in archives:
                _ctr(tree, address, "images", "import", "--local", archive)
        filled = (layer.parent.name for layer in (root / _SNAPSHOTS).glob("*/fs"))
        (folder / "layers").write_text(" ".join(sorted(filled)))
        _pack(content, folder / "disk.img")

    databases = sorted(start.glob("*/*.db")) if start else []
    key = cache.key(_key(tree, archives), *databases)
    return cache.recent_entry("store", key, make, keep=_COMBINATIONS, reserve=True)


def _make_stable(tree: Path, archives: Sequence[Path], folder: Path) -> None:
    """Write the unpacked layers to disk.img, and the rest of containerd's folder to `root`."""
    print_progress("unpacking the images that rarely change for the guest")
    root = folder / "root"
    root.mkdir()
    with containerd(tree, root) as address:
        for archive in archives:
            _ctr(tree, address, "images", "import", "--local", "--discard-unpacked-layers", archive)
        # Deleting a lease with --sync waits for the garbage collector, which deletes the packed layers.
        _ctr(tree, address, "leases", "create", "--id=collect")
        _ctr(tree, address, "leases", "delete", "--sync", "collect")
    content = folder / "content"
    snapshots = content / FOLDER.removeprefix("/") / _SNAPSHOTS
    snapshots.mkdir(parents=True)
    for layer in sorted((root / _SNAPSHOTS).iterdir()):
        layer.rename(snapshots / layer.name)
        layer.mkdir()
    _pack(content, folder / "disk.img")


def _pack(content: Path, image: Path) -> None:
    """Create a disk image with the files of the folder `content`, and delete the folder."""
    used = subprocess.run(["du", "-sm", content], capture_output=True, text=True, check=True)
    size = int(used.stdout.split()[0]) * 5 // 4 + _FREE_MEGABYTES
    Disk(image).create(size, content)
    shutil.rmtree(content)


def _key(tree: Path, archives: Sequence[Path]) -> str:
    """Return a cache key without reading gigabytes: an index contains the digests of its images."""
    indexes = (json.dumps(_read(archive, "index.json")) for archive in archives)
    return cache.key(tree.parent.name, *indexes, Path(__file__))


def _first_layers(archive: Path) -> Iterator[str]:
    """Yield the digest of the uncompressed first layer of each image in an OCI archive."""

    def blob(descriptor: dict[str, Any]) -> dict[str, Any]:
        return _read(archive, f"blobs/{descriptor['digest'].replace(':', '/')}")

    for manifest in _read(archive, "index.json")["manifests"]:
        yield blob(blob(manifest)["config"])["rootfs"]["diff_ids"][0]


def _read(archive: Path, name: str) -> dict[str, Any]:
    with tarfile.open(archive) as tar:
        file = tar.extractfile(name)
        assert file, f"{name} is not a file"
        content: dict[str, Any] = json.load(file)
    return content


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


def _ctr(tree: Path, address: str, *arguments: str | Path) -> None:
    command = [*on_host(tree, "ctr"), "-a", address, "-n", "k8s.io", *map(str, arguments)]
    done = subprocess.run(
        command, capture_output=True, text=True, timeout=_IMPORT_SECONDS, check=False
    )
    if done.returncode:
        raise StoreError(f"ctr {' '.join(map(str, arguments))}: {done.stderr.strip()}")
