"""Builds conditions and timestamps in the form that the Kubernetes API conventions prescribe."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from .json_conversion import renamed, required_text

# The length at which a message is cut. meta/v1 Condition allows 32768 bytes, but people read only
# one line.
MAX_MESSAGE = 1024
_LAST_SECOND = 253_402_300_799


@dataclass(frozen=True, slots=True)
class Condition:
    """One entry in `status.conditions` of a Kubernetes object.

    `status` is the string True, False or Unknown. `reason` is a CamelCase word that programs
    compare, and `message` tells a user what happened and what to do.
    """

    type: str = ""
    status: str = "Unknown"
    reason: str = ""
    message: str = required_text()
    observed_generation: int = renamed("observedGeneration", 0)
    last_transition_time: str = renamed("lastTransitionTime", "")

    @property
    def holds(self) -> bool:
        """Whether the status of this condition is True."""
        return self.status == "True"


def condition(type_: str, holds: bool | None, reason: str, message: str = "") -> Condition:
    """Return a condition that has no transition time and no observed generation yet.

    Its status is True or False according to `holds`, and Unknown if `holds` is None.
    """
    status = {True: "True", False: "False", None: "Unknown"}[holds]
    return Condition(type_, status, reason, message)


def settle(
    conditions: Iterable[Condition], known: Iterable[Condition], generation: int, now: float
) -> tuple[Condition, ...]:
    """Return the conditions with the observed generation and their transition times filled in.

    `known` are the conditions that the object has now. A condition keeps its `lastTransitionTime`
    from there if its status is unchanged, and otherwise gets `now`. A restarted operator thus
    writes exactly the same conditions again. Long messages are cut.
    """
    since = {(old.type, old.status): old.last_transition_time for old in known}
    return tuple(
        replace(
            new,
            message=new.message[:MAX_MESSAGE],
            observed_generation=generation,
            last_transition_time=since.get((new.type, new.status)) or rfc3339(now),
        )
        for new in conditions
    )


def rfc3339(seconds: float) -> str:
    """Convert seconds since the epoch to an RFC 3339 time in UTC.

    A time after the year 9999 becomes the last second of that year.
    """
    return datetime.fromtimestamp(min(seconds, _LAST_SECOND), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def seconds(text: str) -> float | None:
    """Convert an RFC 3339 time to seconds since the epoch; None if the text is not a time."""
    try:
        return datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()
    except (ValueError, OverflowError):
        return None
