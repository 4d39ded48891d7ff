"""Functions of timestamps and durations; the default time zone is UTC, as in Kubernetes."""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta, timezone, tzinfo

from .._errors import EvaluationError
from .._values import Duration, Timestamp
from .library import Library

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_OFFSET = re.compile(r"([+-]?)(\d{2}):(\d{2})\Z", re.ASCII)
_PARTS: dict[str, Callable[[datetime], int]] = {
    "getFullYear": lambda moment: moment.year,
    "getMonth": lambda moment: moment.month - 1,
    "getDayOfYear": lambda moment: moment.timetuple().tm_yday - 1,
    "getDayOfMonth": lambda moment: moment.day - 1,
    "getDate": lambda moment: moment.day,
    "getDayOfWeek": lambda moment: moment.isoweekday() % 7,
    "getHours": lambda moment: moment.hour,
    "getMinutes": lambda moment: moment.minute,
    "getSeconds": lambda moment: moment.second,
    "getMilliseconds": lambda moment: moment.microsecond // 1000,
}
# The nanoseconds of each unit in which a duration can be read.
_UNITS = {
    "getHours": 3600 * 10**9,
    "getMinutes": 60 * 10**9,
    "getSeconds": 10**9,
    "getMilliseconds": 10**6,
}


def _zone(name: str) -> tzinfo:
    # This import takes 8 ms, and hardly any selector needs it.
    from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

    match = _OFFSET.match(name)
    if match:
        span = timedelta(hours=int(match[2]), minutes=int(match[3]))
        return timezone(-span if match[1] == "-" else span)
    try:
        return ZoneInfo(name) if name else UTC
    except (ZoneInfoNotFoundError, ValueError, OSError):
        raise EvaluationError(f"unknown time zone {name}") from None


def _part(read: Callable[[datetime], int]) -> Callable[..., int]:
    def part(value: Timestamp, zone: str = "UTC") -> int:
        moment = _EPOCH + timedelta(microseconds=value.nanos // 1000)
        return read(moment.astimezone(_zone(zone)))

    return part


def _count(unit: int) -> Callable[[Duration], int]:
    """Return a function that counts the complete units in a duration."""

    def count(value: Duration) -> int:
        units = abs(value.nanos) // unit
        return -units if value.nanos < 0 else units

    return count


FUNCTIONS: Library = {
    **{f"timestamp.{name}() int": _part(read) for name, read in _PARTS.items()},
    **{f"timestamp.{name}(string) int": _part(read) for name, read in _PARTS.items()},
    **{f"duration.{name}() int": _count(unit) for name, unit in _UNITS.items()},
}
