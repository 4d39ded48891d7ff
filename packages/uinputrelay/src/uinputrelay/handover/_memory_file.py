"""Files in memory, in which data is handed over to the next relay."""

from __future__ import annotations

import os

_MFD_CLOEXEC = 1  # linux/memfd.h


def memory_file(name: str) -> int:
    """Return the descriptor of a new file, which needs no writable folder. Raises OSError."""
    if hasattr(os, "memfd_create"):
        return os.memfd_create(name)
    # A Python that is built for glibc before 2.27 lacks it, such as that of conda-forge. The glibc
    # with which it runs has it. The import is here because of the parent's memory.
    import ctypes

    libc = ctypes.CDLL(None, use_errno=True)
    fd: int = libc.memfd_create(os.fsencode(name), _MFD_CLOEXEC)
    if fd < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return fd
