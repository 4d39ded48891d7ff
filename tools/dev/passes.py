"""Record in the cache on which commit each shard last passed on this machine."""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import NamedTuple

from tools import cache

from . import git


class Source(NamedTuple):
    """The state of the repository. `commit` is empty if the folder is not a git repository."""

    commit: str
    has_changes: bool


class Pass(NamedTuple):
    """A run in which all tests of a shard passed. `day` is a date such as 2026-12-31."""

    commit: str
    has_changes: bool
    day: str


def source() -> Source:
    """Return the current commit, and whether files differ from it."""
    return Source(git.output("rev-parse", "HEAD"), bool(git.output("status", "--porcelain")))


def record(shard: str, at_start: Source) -> None:
    """Store that a shard has just passed. `at_start` is the state in which it was started."""
    # After an edit or a commit during the run, the tests may have seen parts of both states.
    has_changes = at_start.has_changes or source() != at_start
    passed = Pass(at_start.commit, has_changes, time.strftime("%Y-%m-%d"))
    _file(shard).parent.mkdir(exist_ok=True)
    _file(shard).write_text(json.dumps(passed._asdict()))


def last(shard: str) -> Pass | None:
    """Return the last pass of a shard, or None if there is no readable record."""
    try:
        return Pass(**json.loads(_file(shard).read_text()))
    except (OSError, ValueError, TypeError):
        return None


def describe(shard: str) -> str:
    """Return a sentence that says when a shard last passed, and how old that commit is."""
    passed = last(shard)
    if passed is None:
        return "no pass is recorded on this machine"
    if not passed.commit:
        return f"passed on {passed.day}, outside a git repository"
    changes = " with uncommitted changes" if passed.has_changes else ""
    return f"passed on {passed.day} at {passed.commit[:8]}{changes} ({_distance(passed.commit)})"


def _distance(commit: str) -> str:
    # The counts of the commits that only `commit` contains, and that only HEAD contains.
    match git.output("rev-list", "--count", "--left-right", f"{commit}...HEAD").split():
        case ["0", "0"]:
            return "the current commit"
        case ["0", "1"]:
            return "1 commit ago"
        case ["0", count]:
            return f"{count} commits ago"
    return "not in the history of the current commit"


def _file(shard: str) -> Path:
    return cache.home() / "passed-shards" / f"{shard}.json"
