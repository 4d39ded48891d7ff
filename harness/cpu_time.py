"""Reads how much CPU time another process has used, for the benchmarks."""

from __future__ import annotations

import ctypes
import os
import time


def cpu_nanoseconds(pid: int) -> int:
    """Return the CPU time of all threads of a process, including the threads that have ended.

    A sum over /proc/PID/task would lose the time of each thread that ends, and would fail if one
    ends while the files are read. So this reads the clock of the process (clock_getcpuclockid(3)).
    """
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, f"cannot read the CPU time of process {pid}: {os.strerror(error)}")
    return time.clock_gettime_ns(clock.value)
