"""Find the kernel of a root file system, and build the initramfs that it boots from."""

from __future__ import annotations

import lzma
from collections.abc import Iterable, Iterator
from pathlib import Path

from harness.vm import cpio


def vmlinuz(tree: Path) -> Path:
    """Return the path of the only kernel in /boot of the root file system."""
    (kernel,) = (tree / "boot").glob("vmlinuz-*")
    return kernel


def modules_folder(tree: Path) -> Path:
    """Return /lib/modules/RELEASE of the only kernel in the root file system."""
    (folder,) = (tree / "usr/lib/modules").iterdir()
    return folder


def busybox(tree: Path) -> bytes:
    """Return the statically linked busybox of the root file system."""
    return (tree / "usr/bin/busybox").read_bytes()


def initramfs(tree: Path, names: Iterable[str], shell: bytes) -> bytes:
    """Return a cpio archive with a shell and the named kernel modules.

    /modules.order lists the modules in the order for insmod. `machines.py` adds the boot scripts at
    each boot, so that changing them does not need a new root file system.
    """
    modules = modules_folder(tree)
    files = {"bin/busybox": cpio.file(shell, 0o755)}
    order = []
    for path in load_order((modules / "modules.dep").read_text(), names):
        module = f"modules/{Path(path).name.split('.')[0]}.ko"
        files[module] = cpio.file(_decompressed(modules / path))
        order.append(f"/{module}")
    files["modules.order"] = cpio.file("\n".join(order).encode())
    return cpio.archive(files)


def load_order(modules_dep: str, names: Iterable[str]) -> list[str]:
    """Return the paths of the named modules and their dependencies, in the order for insmod.

    modules.dep lists all dependencies of a module after the colon, in reverse order of loading
    (kmod, modules.dep(5)). A name that is not listed is built into the kernel.
    """
    needs = dict(_entries(modules_dep))
    by_name = {_name(path): path for path in needs}
    ordered: dict[str, None] = {}
    for name in names:
        path = by_name.get(name)
        if path:
            ordered.update(dict.fromkeys([*reversed(needs[path]), path]))
    return list(ordered)


def _entries(modules_dep: str) -> Iterator[tuple[str, list[str]]]:
    for line in modules_dep.splitlines():
        path, _, rest = line.partition(":")
        yield path, rest.split()


def _name(path: str) -> str:
    return Path(path).name.split(".")[0].replace("-", "_")


def _decompressed(path: Path) -> bytes:
    data = path.read_bytes()
    return lzma.decompress(data) if path.suffix == ".xz" else data
