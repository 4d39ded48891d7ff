"""The CPU time of a process, as the benchmarks read it."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.cpu_time import cpu_nanoseconds


def work():
    sum(range(2_000_000))
    return time.thread_time_ns()


def test_the_time_of_a_thread_still_counts_after_its_end():
    before = cpu_nanoseconds(os.getpid())
    with ThreadPoolExecutor() as pool:
        spent = pool.submit(work).result()
    assert cpu_nanoseconds(os.getpid()) - before >= spent > 0


def test_the_error_names_a_process_that_does_not_exist():
    # Linux gives no process a number above 2**22 (PID_MAX_LIMIT).
    with pytest.raises(ProcessLookupError, match="process 5000000"):
        cpu_nanoseconds(5_000_000)
