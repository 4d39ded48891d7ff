"""A cache for build results. An entry is either complete or absent.

The name of an entry ends with the hash of its inputs, so changed inputs give a new entry.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import shutil
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

_DIGITS = 16
_RECENT = 6
# The entries that this process keeps from being deleted -> the descriptor that holds the lock.
_reserved: dict[Path, int] = {}


def home() -> Path:
    """Return the cache folder of this repository (XDG Base Directory specification)."""
    base = os.environ.get("XDG_CACHE_HOME") or str(Path.home() / ".cache")
    folder = Path(base) / "bluetooth.liken.sh"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def key(*parts: bytes | str | Path) -> str:
    """Return a short hash of the parts in this order. For a path, the file's content is hashed."""
    total = hashlib.sha256()
    for part in parts:
        data = part.read_bytes() if isinstance(part, Path) else part
        data = data.encode() if isinstance(data, str) else data
        # With the lengths, ("ab", "c") and ("a", "bc") have different hashes.
        total.update(len(data).to_bytes(8, "big") + data)
    return total.hexdigest()[:_DIGITS]


@contextmanager
def lock(path: Path, *, shared: bool = False) -> Iterator[None]:
    """Hold a lock on a file during the block. It also ends if the process dies.

    Several holders can have a `shared` lock at the same time, but not together with an exclusive one.
    """
    with path.open("a") as handle:
        fcntl.flock(handle, fcntl.LOCK_SH if shared else fcntl.LOCK_EX)
        yield


def entry(name: str, make: Callable[[Path], None], folder: Path | None = None) -> Path:
    """Return the folder `name` in the cache; call `make` to fill it if it does not exist.

    `make` gets an empty temporary folder, which is renamed when `make` returns and deleted when
    it raises.
    """
    folder = home() if folder is None else folder
    final = folder / name
    if final.is_dir():
        return final
    with lock(folder / f".{name}.lock"):
        if not final.is_dir():
            _make_entry(final, make)
    return final


def recent_entry(
    kind: str,
    digits: str,
    make: Callable[[Path], None],
    *,
    keep: int = _RECENT,
    reserve: bool = False,
) -> Path:
    """Return the cache folder for the hash `digits`; call `make` to fill it if it does not exist.

    Use this instead of `entry` for results that change with each edit. Only the `keep` most recently
    used entries of each `kind` are kept. With `reserve`, the entry is also kept for as long as this
    process runs.
    """
    folder = home() / "recent" / kind
    folder.mkdir(parents=True, exist_ok=True)
    with lock(folder / ".lock"):
        final = folder / digits
        if not final.is_dir():
            _make_entry(final, make)
        os.utime(final)
        if reserve and final not in _reserved:
            _reserved[final] = os.open(final, os.O_RDONLY)
            fcntl.flock(_reserved[final], fcntl.LOCK_SH)
        by_use = sorted(folder.glob("[!.]*"), key=lambda path: path.stat().st_mtime_ns)
        for old in by_use[:-keep]:
            if not _is_reserved(old):
                shutil.rmtree(old)
    return final


def _is_reserved(folder: Path) -> bool:
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    finally:
        os.close(descriptor)
    return False


def _make_entry(final: Path, make: Callable[[Path], None]) -> None:
    draft = Path(tempfile.mkdtemp(prefix=f".{final.name}.", dir=final.parent))
    try:
        make(draft)
        draft.chmod(0o755)
        draft.rename(final)
    except BaseException:
        shutil.rmtree(draft, ignore_errors=True)
        raise
