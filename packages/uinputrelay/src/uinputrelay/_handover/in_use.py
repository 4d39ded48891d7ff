"""Find out, without any privilege, whether a container still has device files of the mirrors.

Each such container mounts one empty file, the in-use file. A mount keeps a deleted file alive, and
the kernel ends an inotify watch only when the last mount has gone (fs/dcache.c,
dentry_unlink_inode). So a relay that has to end deletes the file, and waits for the end of its
watch. After the deletion, no further container with that mount can start.

The inotify descriptor passes from relay to relay. So a relay also waits for the containers that
have a file which an earlier relay has deleted.

The parent process imports this module, so it does without pathlib (see ``supervisor.py``).
"""

from __future__ import annotations

import ctypes
import errno
import os
import stat
from contextlib import suppress

from .store import DescriptorStore, Kept

IN_USE = "in-use"  # the name of the inotify descriptor, whose record is the path of the file
_IN_DELETE_SELF = 0x400  # include/uapi/linux/inotify.h


def watch(path: str, store: DescriptorStore) -> Kept:
    """Create the in-use file if it is missing, and return the watch on it. Raises OSError."""
    libc = ctypes.CDLL(None, use_errno=True)
    inherited = store.take(IN_USE)
    fd = libc.inotify_init1(os.O_CLOEXEC) if inherited is None else inherited.fd
    if fd < 0:
        raise _error(path)
    # The watch needs the permission to read. Other users get none, so that they cannot signal to
    # another container with a lock. The file is never opened, because a container could block that
    # (F_SETLEASE in fcntl(2)).
    with suppress(FileExistsError):
        os.mknod(path, stat.S_IFREG | stat.S_IRUSR)
    kept = Kept(fd, os.fsencode(path))
    if libc.inotify_add_watch(fd, kept.record, _IN_DELETE_SELF) < 0:
        raise _error(path)
    store.keep(IN_USE, fd, kept.record)
    return kept


def release(watched: Kept) -> bool:
    """Delete the in-use file if it exists, and return whether no container has it any more."""
    with suppress(FileNotFoundError):
        os.unlink(watched.record)  # noqa: PTH108
    with open(f"/proc/self/fdinfo/{watched.fd}") as watches:  # noqa: PTH123
        return "inotify wd:" not in watches.read()


def _error(path: str) -> OSError:
    """Return the last error of inotify. Its own texts for the limits mislead (inotify(7))."""
    number = ctypes.get_errno()
    limit = {errno.EMFILE: "instances", errno.ENOSPC: "watches"}.get(number)
    why = f"Raise the sysctl fs.inotify.max_user_{limit}." if limit else os.strerror(number)
    return OSError(number, f"cannot watch this file. {why}", path)
