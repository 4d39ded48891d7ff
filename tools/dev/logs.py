"""Keep the complete output of each job of `./dev test`, and find what matters in that output.

A job is one run of nox, whose sessions may run pytest. The functions here read the usual output of
these two programs.
"""

from __future__ import annotations

import re
import shutil
import tempfile
import time
from collections import Counter
from pathlib import Path

from tools import cache

_KEPT_FOLDERS = 20
_MOST_LINES = 150
_SESSION = re.compile(r"^nox > Running session (\S+)$", re.MULTILINE)
# The percentage is at the end of a line, but before the test's name if -v and workers are used.
_PERCENT = re.compile(r"\[ *(\d+)%\]")
# pytest's last line, such as "=== 1 failed, 2 passed in 0.12s ===". With -q it has no "=".
_TOTALS = re.compile(r"^=* ?((?:\d+ \w+,? )+)in [\d.]+s\b", re.MULTILINE)
_SKIPPED = re.compile(r"^SKIPPED \[(\d+)\] \S+ (?:Skipped: )?(.*)$", re.MULTILINE)
# With -v pytest prints FAILED or ERROR after the name of a test, and with -q the letter F or E.
_FAILED_TEST = re.compile(r"\b(?:FAILED|ERROR)\b|^[.sxX]*[FE][.sxXFE]* *\[ *\d+%\]$", re.MULTILINE)
_FIRST_REPORT = re.compile(r"^=+ (?:ERRORS|FAILURES) =+$", re.MULTILINE)
_DURATIONS = re.compile(r"^=+ slowest .*?(?=^=+ )", re.MULTILINE | re.DOTALL)
_COMMAND = re.compile(r"^nox > (?!Command |Session |Ran |\* )", re.MULTILINE)


def new_folder() -> Path:
    """Return a new folder in the cache for the logs of one run, and delete the oldest folders."""
    runs = cache.home() / "test-logs"
    runs.mkdir(exist_ok=True)
    for old in sorted(runs.iterdir())[: -_KEPT_FOLDERS + 1]:
        shutil.rmtree(old, ignore_errors=True)
    folder = Path(tempfile.mkdtemp(prefix=time.strftime("%Y%m%d-%H%M%S-"), dir=runs))
    folder.chmod(0o755)
    return folder


def progress(log: str) -> str:
    """Return how far a job is: pytest's percentage, or else the name of the running session."""
    sessions = list(_SESSION.finditer(log))
    if not sessions:
        return "starting"
    output = log[sessions[-1].end() :]
    percentages = _PERCENT.findall(output)
    if not percentages:
        return "0 %" if "/pytest " in output else sessions[-1][1]
    failed = ", with a failure" if _FAILED_TEST.search(output) else ""
    return f"{percentages[-1]} %{failed}"


def totals(log: str) -> Counter[str]:
    """Return how many tests have `passed`, `failed` and were `skipped`. An error is a failure."""
    counts: Counter[str] = Counter()
    for line in _TOTALS.findall(log):
        for number, outcome in re.findall(r"(\d+) (\w+)", line):
            counts["failed" if outcome.startswith("error") else outcome] += int(number)
    return counts


def skips(log: str) -> Counter[str]:
    """Return how many tests were skipped for each reason."""
    counts: Counter[str] = Counter()
    for number, reason in _SKIPPED.findall(log):
        counts[reason] += int(number)
    return counts


def failure(log: str) -> str:
    """Return the details of a failed job: pytest's reports, or the output of the last command.

    The middle of a long text is left out, so that the first error and the final list both remain.
    """
    start = max((command.start() for command in _COMMAND.finditer(log)), default=0)
    if report := _FIRST_REPORT.search(log, start):
        start = report.start()
    lines = _DURATIONS.sub("", log[start:]).splitlines()
    if len(lines) > _MOST_LINES:
        gap = f"[{len(lines) - _MOST_LINES} more lines are in the log]"
        lines = [*lines[: _MOST_LINES // 2], gap, *lines[-_MOST_LINES // 2 :]]
    return "\n".join(lines)
