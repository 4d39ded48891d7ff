"""Functions of timestamps and durations; the default time zone is UTC, as in Kubernetes."""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime, timedelta

from .._errors import EvaluationError
from .._values import Duration, Timestamp, value_text
from .library import Library

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_OFFSET = re.compile(r"([+-]?)(\d{1,3}):(\d{1,3})", re.ASCII)
_ZONE_NAME = re.compile(r"[\w+/-]{0,64}", re.ASCII)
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


def _offset(zone: str, moment: datetime) -> timedelta:
    """Return the offset from UTC that a time zone, such as "+02:00" or "CET", has at a moment."""
    # This import takes 8 ms, and hardly any selector needs it.
    from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

    if match := _OFFSET.fullmatch(zone):
        span = timedelta(hours=int(match[2]), minutes=int(match[3]))
        return -span if match[1] == "-" else span
    with suppress(ZoneInfoNotFoundError, ValueError, OSError):
        if _ZONE_NAME.fullmatch(zone):
            return moment.astimezone(ZoneInfo(zone) if zone else UTC).utcoffset() or timedelta()
    raise EvaluationError(f"unknown time zone {value_text(zone)}")


def _part(name: str) -> Callable[..., int]:
    def part(value: Timestamp, zone: str = "") -> int:
        moment = _EPOCH + timedelta(microseconds=value.nanos // 1000)
        # An offset can lead beyond Python's years 1 to 9999. The calendar repeats after 400 years.
        shift = {1: 400, 9999: -400}.get(moment.year, 0)
        moment = moment.replace(year=moment.year + shift)
        result = _PARTS[name](moment + _offset(zone, moment))
        return result - shift if name == "getFullYear" else result

    return part


def _count(unit: int) -> Callable[[Duration], int]:
    """Return a function that counts the complete units in a duration."""

    def count(value: Duration) -> int:
        units = abs(value.nanos) // unit
        return -units if value.nanos < 0 else units

    return count


FUNCTIONS: Library = {
    **{f"timestamp.{name}() int": _part(name) for name in _PARTS},
    **{f"timestamp.{name}(string) int": _part(name) for name in _PARTS},
    **{f"duration.{name}() int": _count(unit) for name, unit in _UNITS.items()},
}
