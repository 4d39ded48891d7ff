"""Only the memory that the kernel cannot reclaim counts against a container's limit."""

from pathlib import Path

import pytest

from harness.scenario.memory import Memory, read_memory

MIB = 2**20


def write_cgroup(
    folder: Path, *, anon: int = 0, shmem: int = 0, cache: int = 0, oom_kills: int = 0
) -> None:
    """Write the files of a cgroup with a limit of 100 MiB. The amounts are in MiB.

    The cgroup also uses 3 MiB of kernel memory, of which the kernel can reclaim 2.
    """
    statistics = {
        "anon": anon,
        "file": cache + shmem,
        "kernel": 3,
        "shmem": shmem,
        "inactive_anon": anon + shmem,
        "inactive_file": cache - cache // 2,
        "active_file": cache // 2,
        "slab_reclaimable": 2,
    }
    lines = (f"{name} {amount * MIB}\n" for name, amount in statistics.items())
    (folder / "memory.stat").write_text("".join(lines))
    (folder / "memory.current").write_text(f"{(anon + shmem + cache + 3) * MIB}\n")
    (folder / "memory.max").write_text(f"{100 * MIB}\n")
    (folder / "memory.events").write_text(f"max 7\noom 5\noom_kill {oom_kills}\n")


def test_a_page_cache_that_fills_the_limit_does_not_count(tmp_path: Path) -> None:
    write_cgroup(tmp_path, anon=20, cache=77)
    memory = read_memory(tmp_path)
    assert memory == Memory(unreclaimable=21, limit=100, oom_kills=0)
    assert not memory.is_near_limit


@pytest.mark.parametrize("kind", ["anon", "shmem"])
@pytest.mark.parametrize(("amount", "is_near_limit"), [(78, False), (79, True)])
def test_the_heap_and_tmpfs_count(
    tmp_path: Path, kind: str, amount: int, is_near_limit: bool
) -> None:
    write_cgroup(tmp_path, cache=10, **{kind: amount})
    assert read_memory(tmp_path).is_near_limit == is_near_limit


def test_a_killed_process_is_reported_although_its_memory_is_free_again(tmp_path: Path) -> None:
    write_cgroup(tmp_path, anon=1, oom_kills=1)
    assert read_memory(tmp_path).oom_kills == 1
