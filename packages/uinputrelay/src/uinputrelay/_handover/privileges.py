"""Drop the privileges that ``uinputrelay serve`` does not need.

A container has to be privileged to open /dev/uinput and input nodes that appear later. The process
itself needs none of that: the nodes belong to its own user, so file permissions are sufficient.

``drop`` drops all capabilities (permitted, effective, inheritable, bounding) and sets no_new_privs,
so that exec cannot regain them. It also denies core dumps and ptrace by other processes of the same
user, because typed text passes through this process. The system calls affect the calling thread, so
``drop`` must be called before another thread is started.

Two restrictions are not possible:

* Another user: input nodes and /dev/uinput belong to root, and each new mirror opens /dev/uinput.
* A filter for system calls: without capabilities, root can only access the files that it owns.
  Seccomp cannot filter by file name. Landlock can, but its rules apply to the current /dev/input
  folder, and the kernel deletes that folder with its last node and later creates another one
  (drivers/base/devtmpfs.c, delete_path).
"""

from __future__ import annotations

import ctypes
import os
import resource
import struct

# include/uapi/linux/prctl.h and capability.h
_PR_SET_DUMPABLE = 4
_PR_CAPBSET_DROP = 24
_PR_SET_NO_NEW_PRIVS = 38
_CAPABILITY_VERSION_3 = 0x20080522
_LAST_CAPABILITY = "/proc/sys/kernel/cap_last_cap"


def drop() -> None:
    """Irrevocably drop all capabilities, set no_new_privs, and deny core dumps and ptrace.

    Raises OSError if the kernel refuses.
    """
    libc = ctypes.CDLL(None, use_errno=True)
    if os.geteuid() == 0:
        # Without pathlib, which the parent process of the relay would load only for this.
        with open(_LAST_CAPABILITY) as file:  # noqa: PTH123
            last = int(file.read())
        for capability in range(last + 1):
            # EPERM without CAP_SETPCAP: the container's bounding set is already smaller then.
            libc.prctl(_PR_CAPBSET_DROP, capability, 0, 0, 0)
    header = struct.pack("@Ii", _CAPABILITY_VERSION_3, 0)
    _check(libc.capset(header, bytes(24)), "capset")
    _check(libc.prctl(_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "PR_SET_NO_NEW_PRIVS")
    _check(libc.prctl(_PR_SET_DUMPABLE, 0, 0, 0, 0), "PR_SET_DUMPABLE")


def raise_file_limit() -> None:
    """Raise the limit of open files to the hard limit.

    Each mirror, input node and placeholder is an open file. The usual soft limit of 1024 exists for
    programs that use select(2).
    """
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))


def _check(result: int, call: str) -> None:
    if result != 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{call}: {os.strerror(number)}")
