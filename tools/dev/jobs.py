"""Run the stages of `./dev test`, and print the progress and the result of each job."""

from __future__ import annotations

import subprocess
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from tools.progress import StatusLine, elapsed

from . import logs
from .plan import Stage
from .steps import log


@dataclass
class _Job:
    """One run of nox. If `file` is None, its output goes to this program's own output."""

    label: str
    command: list[str]
    file: Path | None
    is_running: bool = False
    passed: bool = False
    seconds: float = 0.0

    def run(self) -> _Job:
        """Run the job to its end, and return it."""
        start = time.monotonic()
        self.is_running = True
        self.passed = self._call() == 0
        self.is_running = False
        self.seconds = time.monotonic() - start
        return self

    def _call(self) -> int:
        if self.file is None:
            return subprocess.call(self.command)
        with self.file.open("ab") as file:
            return subprocess.call(self.command, stdin=subprocess.DEVNULL, stdout=file, stderr=file)

    def output(self) -> str:
        """Return what the job has written to its file so far."""
        if self.file is None or not self.file.exists():
            return ""
        return self.file.read_text(errors="replace")


def run_stages(nox: Path, stages: list[Stage], *, show_output: bool = False) -> list[str]:
    """Run all stages, print the result and the time of each job, and return the failed jobs.

    With `show_output`, the jobs print their output themselves, instead of writing it to log files.
    """
    began = time.monotonic()
    folder = None if show_output else logs.new_folder()
    if folder:
        log(f"the complete logs are in {folder}")
    all_jobs = []
    for stage in stages:
        jobs = []
        for label, arguments in stage.jobs.items():
            file = folder / f"{label}.log" if folder else None
            jobs.append(_Job(label, [str(nox), *arguments], file))
        _run_stage(jobs, stage.at_once or len(jobs), began)
        all_jobs += jobs
    _print_totals("".join(job.output() for job in all_jobs))
    log(f"{'together':23} {elapsed(time.monotonic() - began):>6}")
    return [job.label for job in all_jobs if not job.passed]


def _run_stage(jobs: list[_Job], at_once: int, began: float) -> None:
    """Run the jobs, and print each result as soon as it is known."""
    pool = ThreadPoolExecutor(at_once)
    status = StatusLine()
    try:
        waiting = {pool.submit(job.run) for job in jobs}
        while waiting:
            with suppress(TimeoutError):
                for future in as_completed(waiting, status.interval):
                    waiting.remove(future)
                    status.erase()
                    _print_result(future.result())
            _print_progress(status, jobs, time.monotonic() - began)
    finally:
        # After Ctrl-C, the jobs that still wait must not start.
        pool.shutdown(cancel_futures=True)


def _print_progress(status: StatusLine, jobs: list[_Job], seconds: float) -> None:
    running = [job for job in jobs if job.is_running and job.file]
    if not running:
        return
    parts = "; ".join(f"{job.label}: {logs.progress(job.output())}" for job in running)
    status.show(f"dev: [{elapsed(seconds)}] {parts}")


def _print_result(job: _Job) -> None:
    if job.file and not job.passed:
        print(logs.failure(job.output()), flush=True)
    result = f"{job.label:16} {'passed' if job.passed else 'FAILED'} {elapsed(job.seconds):>6}"
    log(f"{result}  {job.file}" if job.file and not job.passed else result)


def _print_totals(output: str) -> None:
    for reason, count in logs.skips(output).items():
        log(f"{count} skipped: {reason}")
    totals = logs.totals(output)
    if totals:
        counts = (f"{totals[outcome]} {outcome}" for outcome in ("passed", "failed", "skipped"))
        log(", ".join(counts))
