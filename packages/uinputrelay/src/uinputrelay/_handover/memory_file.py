"""Files in memory, in which data is handed over to the next relay."""

from __future__ import annotations

import os

_MFD_CLOEXEC = 1  # linux/memfd.h


def memory_file(name: str) -> int:
    """Create an anonymous file in memory (memfd), and return its descriptor. Raises OSError.

    Such a file needs no writable folder.
    """
    if hasattr(os, "memfd_create"):
        return os.memfd_create(name)
    # A Python that was built for glibc before 2.27, such as conda-forge's, lacks os.memfd_create.
    # The glibc with which it runs provides the function. ctypes is imported only here, to save
    # memory in the relay's parent process.
    import ctypes

    libc = ctypes.CDLL(None, use_errno=True)
    fd: int = libc.memfd_create(os.fsencode(name), _MFD_CLOEXEC)
    if fd < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return fd
