"""Arithmetic and comparisons; integer overflow and division by zero are errors."""

from __future__ import annotations

import math
import operator
from collections.abc import Callable
from itertools import product

from .._errors import EvaluationError
from .._values import INT64, UINT64, Duration, Timestamp, Uint, Value, compare
from .library import COMPARABLE, Library

_YEAR_1 = -62135596800
_YEAR_9999 = 253402300799
_NANOS = 10**9


def checked_int(value: int, message: str = "integer overflow") -> int:
    """Return the number if it fits into 64 bits; raises `EvaluationError` otherwise."""
    if value not in INT64:
        raise EvaluationError(message)
    return value


def checked_timestamp(nanos: int) -> Timestamp:
    """Return a timestamp in the years 1 to 9999; raises `EvaluationError` otherwise."""
    if not _YEAR_1 <= nanos // _NANOS <= _YEAR_9999:
        raise EvaluationError("timestamp overflow")
    return Timestamp(nanos)


def checked_uint(value: int) -> Uint:
    """Return the unsigned number if it fits into 64 bits; raises `EvaluationError` otherwise."""
    if value not in UINT64:
        raise EvaluationError("unsigned integer overflow")
    return Uint(value)


def _divide_int(a: int, b: int) -> int:
    if b == 0:
        raise EvaluationError("division by zero")
    quotient = abs(a) // abs(b)
    return quotient if (a < 0) == (b < 0) else -quotient


def _remainder(a: int, b: int) -> int:
    if b == 0:
        raise EvaluationError("modulus by zero")
    if (a, b) == (INT64.start, -1):
        raise EvaluationError("integer overflow")
    return a - b * _divide_int(a, b)


def _divide(a: float, b: float) -> float:
    if b == 0:
        if a == 0 or math.isnan(a):
            return math.nan
        return math.copysign(math.inf, a) * math.copysign(1, b)
    return a / b


def _int(operation: Callable[[int, int], int]) -> Callable[[int, int], int]:
    return lambda left, right: checked_int(operation(left, right))


def _uint(operation: Callable[[int, int], int]) -> Callable[[Uint, Uint], Uint]:
    return lambda left, right: checked_uint(operation(left, right))


def _subtract_timestamps(a: Timestamp, b: Timestamp) -> Duration:
    return Duration(checked_int(a.nanos - b.nanos, "timestamp overflow"))


_NUMBERS = ("int", "uint", "double")
_ORDERS: dict[str, Callable[[int], bool]] = {
    "_<_": lambda order: order < 0,
    "_<=_": lambda order: order <= 0,
    "_>_": lambda order: order > 0,
    "_>=_": lambda order: order >= 0,
}


def _comparison(accepts: Callable[[int], bool]) -> Callable[[Value, Value], bool]:
    return lambda left, right: accepts(compare(left, right))


def _comparisons() -> Library:
    pairs = {*product(_NUMBERS, repeat=2), *zip(COMPARABLE, COMPARABLE, strict=True)}
    return {
        f"{operator}({left}, {right}) bool": _comparison(accepts)
        for operator, accepts in _ORDERS.items()
        for left, right in sorted(pairs)
    }


FUNCTIONS: Library = {
    **_comparisons(),
    "!_(bool) bool": lambda operand: not operand,
    "_+_(int, int) int": _int(operator.add),
    "_+_(uint, uint) uint": _uint(operator.add),
    **{
        f"_+_({kind}, {kind}) {kind}": operator.add
        for kind in ("double", "string", "bytes", "list(A)")
    },
    "_+_(duration, duration) duration": lambda left, right: Duration(
        checked_int(left.nanos + right.nanos)
    ),
    "_+_(duration, timestamp) timestamp": lambda duration, timestamp: checked_timestamp(
        timestamp.nanos + duration.nanos
    ),
    "_+_(timestamp, duration) timestamp": lambda timestamp, duration: checked_timestamp(
        timestamp.nanos + duration.nanos
    ),
    "_-_(int, int) int": _int(operator.sub),
    "_-_(uint, uint) uint": _uint(operator.sub),
    "_-_(double, double) double": operator.sub,
    "_-_(duration, duration) duration": lambda left, right: Duration(
        checked_int(left.nanos - right.nanos)
    ),
    "_-_(timestamp, duration) timestamp": lambda timestamp, duration: checked_timestamp(
        timestamp.nanos - duration.nanos
    ),
    "_-_(timestamp, timestamp) duration": _subtract_timestamps,
    "_*_(int, int) int": _int(operator.mul),
    "_*_(uint, uint) uint": _uint(operator.mul),
    "_*_(double, double) double": operator.mul,
    "_/_(int, int) int": _int(_divide_int),
    "_/_(uint, uint) uint": _uint(_divide_int),
    "_/_(double, double) double": _divide,
    "_%_(int, int) int": _remainder,
    "_%_(uint, uint) uint": _uint(_remainder),
    "-_(int) int": lambda operand: checked_int(-operand),
    "-_(double) double": operator.neg,
}
