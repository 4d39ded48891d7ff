"""Decides whether a program is stopped, starting or running, or has failed.

The page reads no pods, and a workload says only whether its pod is ready right now. A program that
ends three seconds after each start is ready again and again. So the page keeps a `History` of each
workload, from every change that its watch reports, even while no phone looks.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum, auto
from typing import NamedTuple

from kubectl_bluetooth.model.forecast.turn import Turn
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.workloads import START_TIMEOUT

# A program has failed if so many runs in a row were shorter than `_LASTING_RUN`. One is not enough,
# because Kubernetes also starts a game again when its player quits it.
_SHORT_RUNS = 2
_LASTING_RUN = 60.0  # seconds


class State(StrEnum):
    """The states of a program, as every screen shows them."""

    STOPPED = auto()
    STARTING = auto()
    RUNNING = auto()
    FAILED = auto()


class Status(NamedTuple):
    """The state of a program, and what the household can do about it."""

    state: State = State.STOPPED
    # Why the program has failed, or why the page's last steps for it have. Usually empty.
    failure: str = ""
    # The keys of the programs that it has replaced.
    way_back: tuple[str, ...] = ()


@dataclass(frozen=True)
class Attempt:
    """The last steps that the page has begun for a program."""

    turn: Turn
    way_back: tuple[str, ...]
    # When the steps ended, in seconds since the epoch. None while they go on.
    ended_at: float | None = None
    # Why the steps have failed, for the household.
    failure: str = ""

    @property
    def is_busy(self) -> bool:
        """Whether the steps are going on."""
        return self.ended_at is None


@dataclass(frozen=True)
class History:
    """What the page has seen of a workload since its spec last changed. Times are epoch seconds."""

    item: WorkloadObject
    # When its pod became ready, or stopped being ready.
    since: float
    # When it was last started or restarted.
    started_at: float = 0.0
    # How many of its last runs were short.
    short_runs: int = 0

    @classmethod
    def first(cls, item: WorkloadObject, now: float) -> History:
        """Begin a history. A Deployment knows since when it has had no ready pod."""
        available = item.status.conditions.get("Available")
        is_current = item.status.observed_generation >= item.metadata.generation
        if is_current and available is not None and available.status == "False" and available.since:
            return cls(item, min(now, datetime.fromisoformat(available.since).timestamp()))
        return cls(item, now)

    def after(self, item: WorkloadObject, now: float) -> History:
        """Return the history after a change of the workload."""
        if _start_of(item) != _start_of(self.item):
            return History(item, now, now if item.replicas else self.started_at)
        if item.is_rolled_out == self.item.is_rolled_out:
            return replace(self, item=item)
        short_runs = self.short_runs
        if self.item.is_rolled_out:
            short_runs = short_runs + 1 if now - self.since < _LASTING_RUN else 0
        return History(item, now, self.started_at, short_runs)


def status(history: History, attempt: Attempt | None, now: float, can_start_at: float) -> Status:
    """Return the status of a program. The time for its start begins at `can_start_at` or later."""
    state, failure = _state(history, now, can_start_at)
    if attempt is None:
        return Status(state, failure)
    if attempt.ended_at is None:
        return Status(State.STARTING if attempt.turn.starts else state)
    # A later start, for example with kubectl, makes the failure of the page's steps obsolete.
    if attempt.failure and attempt.ended_at >= history.started_at and not failure:
        failure = attempt.failure
        state = State.FAILED if state is State.STOPPED else state
    return Status(state, failure, attempt.way_back)


def _state(history: History, now: float, can_start_at: float) -> tuple[State, str]:
    item = history.item
    if not item.replicas:
        return State.STOPPED, ""
    has_recovered = item.is_rolled_out and now - history.since >= _LASTING_RUN
    if history.short_runs >= _SHORT_RUNS and not has_recovered:
        return State.FAILED, "It keeps closing by itself."
    if item.is_rolled_out:
        return State.RUNNING, ""
    if now - max(history.since, can_start_at) < START_TIMEOUT:
        return State.STARTING, ""
    if item.status.ready_replicas:
        return State.RUNNING, ""  # Kubernetes has not replaced its old pod
    return State.FAILED, "It has not started within two minutes."


def _start_of(item: WorkloadObject) -> tuple[object, ...]:
    """Return a value that changes whenever somebody stops, starts or restarts a workload."""
    return item.metadata.uid, item.metadata.generation, item.replicas, item.template.annotations
