"""Run the stages of `./dev test`, and print the result of each job."""

from __future__ import annotations

import subprocess
import time
from collections import deque
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from . import passes
from .plan import Stage
from .steps import log

_REPEATED_LINES = 80


def _run_job(nox: Path, label: str, arguments: list[str], last_lines: deque[str] | None) -> bool:
    """Run nox with these arguments, and return whether it passed.

    If `last_lines` is given, each line of output is printed with `label` and appended to it.
    """
    if last_lines is None:
        return subprocess.run([nox, *arguments], check=False).returncode == 0
    with subprocess.Popen(
        [nox, *arguments],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    ) as process:
        for line in process.stdout or ():
            last_lines.append(f"{label:6} | {line}")
            print(last_lines[-1], end="", flush=True)
    return process.returncode == 0


def run_stages(nox: Path, stages: list[Stage], shards: Collection[str] = ()) -> list[str]:
    """Run all stages, print the result and the time of each job, and return the failed jobs.

    A pass is recorded for each job whose label is one of `shards`.
    """
    results: list[tuple[str, bool, float]] = []
    began = time.monotonic()
    # The end of a failed job is printed again, because the output of other jobs has buried it.
    failures: list[str] = []

    def run_timed(label: str, stage: Stage) -> None:
        start = time.monotonic()
        last_lines: deque[str] | None = (
            deque(maxlen=_REPEATED_LINES) if len(stage.jobs) > 1 else None
        )
        source = passes.source()
        passed = _run_job(nox, label, stage.jobs[label], last_lines)
        if passed and label in shards:
            passes.record(label, source)
        if last_lines and not passed:
            failures.extend(last_lines)
        results.append((label, passed, time.monotonic() - start))

    for stage in stages:
        pool = ThreadPoolExecutor(stage.at_once or len(stage.jobs))
        try:
            list(pool.map(partial(run_timed, stage=stage), stage.jobs))
        finally:
            # After Ctrl-C, the jobs that still wait must not start.
            pool.shutdown(cancel_futures=True)
    print(*failures, sep="", end="", flush=True)
    for label, passed, seconds in results:
        log(f"{label:16} {'passed' if passed else 'FAILED'} {seconds:5.0f} s")
    log(f"{'together':23} {time.monotonic() - began:5.0f} s")
    return [label for label, passed, _ in results if not passed]
