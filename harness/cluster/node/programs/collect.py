"""Copy the Python files and libraries that the pad reader needs, for its container image.

`collect.py TREE FOLDER` runs with the Python of TREE, the root file system of the lab's guest. It
imports the modules of the reader, and copies the files that Python has loaded from TREE to the same
paths under FOLDER. It also compiles the modules, because in an emulated machine that would be slow at
each start of a pod.
"""

from __future__ import annotations

import importlib
import importlib.util
import py_compile
import shutil
import sys
from pathlib import Path

# Python imports traceback to print an exception.
_PROGRAMS = ("pad_reader", "traceback")
# evdev imports asyncio, which works without these. OpenSSL would be a third of the image.
_LEFT_OUT = ("_ssl", "_hashlib")


def loaded() -> set[Path]:
    """Return the files of all modules and shared libraries in this process."""
    modules = {getattr(module, "__file__", None) for module in list(sys.modules.values())}
    lines = Path("/proc/self/maps").read_text().splitlines()
    mapped = {line.split(maxsplit=5)[5] for line in lines if line.count("/")}
    return {Path(name) for name in modules | mapped if name}


def copy(source: Path, target: Path, container_path: str) -> None:
    """Copy one file. Compile a module to bytecode that is used without a check of its time stamp."""
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    if source.suffix == ".so" or ".so." in source.name:
        target.chmod(0o755)
    if source.suffix == ".py":
        py_compile.compile(
            str(source),
            importlib.util.cache_from_source(str(target)),
            container_path,
            doraise=True,
            invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH,
        )


def link(source: Path, target: Path) -> None:
    """Create the symbolic links under which the loader looks for a library."""
    for path in source.parent.glob(f"{source.name.partition('.so')[0]}.so*"):
        if path.is_symlink() and path.resolve() == source:
            target.with_name(path.name).symlink_to(source.name)


def main() -> None:
    """Import the programs and copy all files that were loaded from the tree."""
    # None makes an import fail, as it will in the container (reference of sys.modules).
    sys.modules.update(dict.fromkeys(_LEFT_OUT))  # type: ignore[arg-type]
    for name in _PROGRAMS:
        importlib.import_module(name)
    tree = Path(sys.argv[1])
    folder = Path(sys.argv[2])
    for source in loaded():
        if source.is_relative_to(tree) and not source.is_relative_to(Path(__file__).parent):
            path = source.relative_to(tree)
            copy(source, folder / path, f"/{path}")
            link(source, folder / path)


if __name__ == "__main__":
    main()
