"""Read from a container's cgroup how close the container is to its memory limit.

`memory.current` and `memory.peak` include the page cache of each file that the container was the
first to read. That cache may fill the whole limit without harm, because the kernel drops it before
it kills a process. So this module subtracts what the kernel can reclaim on a node without swap:

* `active_file` and `inactive_file`, the filesystem-backed pages on the lists of the page reclaim
  algorithm. The field `file` would be wrong, because it includes tmpfs and shared memory.
* `slab_reclaimable`, the kernel's caches of such objects as dentries and inodes.

The fields are described in Linux, Documentation/admin-guide/cgroup-v2.rst, section "Memory
Interface Files", under `memory.stat` and `memory.events`.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

_RECLAIMABLE = ("active_file", "inactive_file", "slab_reclaimable")
_MIB = 2**20
# A container also needs room for the code that it runs, which is in the page cache.
_NEAR_LIMIT = 0.8


@dataclass(frozen=True)
class Memory:
    """The memory use of one container at one moment. The amounts are in MiB."""

    unreclaimable: float
    limit: float
    # The number of processes that an OOM killer has killed since the start of the container.
    oom_kills: int

    @property
    def is_near_limit(self) -> bool:
        """Whether the memory that the kernel cannot reclaim is at least 80% of the limit."""
        return self.unreclaimable >= _NEAR_LIMIT * self.limit


def read_memory(cgroup: Path) -> Memory:
    """Return the current memory use of the cgroup in this folder, which must have a limit."""
    current = int((cgroup / "memory.current").read_text())
    statistics = _read_counters(cgroup / "memory.stat")
    reclaimable = sum(statistics[name] for name in _RECLAIMABLE)
    return Memory(
        unreclaimable=(current - reclaimable) / _MIB,
        limit=int((cgroup / "memory.max").read_text()) / _MIB,
        oom_kills=_read_counters(cgroup / "memory.events")["oom_kill"],
    )


def read_peak(cgroup: Path) -> float:
    """Return the highest resident size of a cgroup's processes so far, in MiB.

    The kernel records a peak for each process (proc_pid_status(5), VmHWM). The result includes the
    mapped files, so it is an upper bound of the process's own memory.
    """
    peaks = []
    for pid in (cgroup / "cgroup.procs").read_text().split():
        with suppress(OSError, IndexError):  # a probe has ended
            status = Path("/proc", pid, "status").read_text()
            peaks.append(int(status.split("VmHWM:")[1].split()[0]))
    return max(peaks) / 1024


def _read_counters(path: Path) -> dict[str, int]:
    """Parse a file of a cgroup in which each line consists of a name and a number."""
    rows = (line.split() for line in path.read_text().splitlines())
    return {name: int(number) for name, number in rows}
