"""Limit the work of one evaluation.

Every step costs one unit, and a function costs in addition what it reads or creates: one unit for
each item of a list that it visits, and for each ten characters or copied items. The cost is checked
before the function is called, so that no expression can occupy much memory or time. Kubernetes
instead defines a separate cost for every function. It uses the same limit, which no practical
selector comes near.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ._errors import CostExceededError
from ._functions.formatting import Clause, parse_clauses
from ._values import Map, Value, size

_PER_UNIT = 10


class Meter:
    """The accumulated cost of one evaluation; `limit` None means no limit."""

    __slots__ = ("cost", "limit")

    def __init__(self, limit: int | None) -> None:
        self.cost = 0
        self.limit = limit

    def add(self, units: int) -> None:
        """Add cost; raises `CostExceededError` if the total exceeds the limit."""
        self.cost += units
        if self.limit is not None and self.cost > self.limit:
            raise CostExceededError(self.limit)


def call_cost(function: str, args: Sequence[Value]) -> int:
    """Return the cost of a call with these arguments, whose types need not fit the function."""
    return 1 + _RULES.get(function, _visited)(*args)


def _length(value: Value) -> int:
    return size(value) or 0


def _visited(*args: Value) -> int:
    return sum(
        _length(value) if isinstance(value, (tuple, Map)) else _length(value) // _PER_UNIT
        for value in args
    )


def _joined(items: Value, separator: Value = "") -> int:
    parts = items if isinstance(items, tuple) else ()
    return len(parts) + (sum(map(_length, parts)) + len(parts) * _length(separator)) // _PER_UNIT


def _replaced(text: Value, old: Value, new: Value, *_: Value) -> int:
    if not (isinstance(text, str) and isinstance(old, str)):
        return 0
    return (len(text) + text.count(old) * _length(new)) // _PER_UNIT


def _formatted(text: Value, args: Value) -> int:
    clauses = parse_clauses(text) if isinstance(text, str) else ()
    decimals = sum(part.precision or 0 for part in clauses if isinstance(part, Clause))
    return _visited(text, args) + decimals // _PER_UNIT


_RULES: dict[str, Callable[..., int]] = {
    "_+_": lambda left, right: (_length(left) + _length(right)) // _PER_UNIT,
    **dict.fromkeys(
        # These compare all items with each other.
        ("distinct", "sort", "@sortByAssociatedKeys"),
        lambda *args: 2 * max(map(_length, args)) ** 2,
    ),
    **dict.fromkeys(
        ("sets.contains", "sets.equivalent", "sets.intersects"),
        lambda left, right: _length(left) * _length(right),
    ),
    "lists.range": lambda count: max(count, 0) if isinstance(count, int) else 0,
    "join": _joined,
    "replace": _replaced,
    "format": _formatted,
}
