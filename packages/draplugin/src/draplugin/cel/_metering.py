"""Limit the work of one evaluation.

Every step costs one unit, and a function costs in addition what it reads or creates: one unit for
each item of a list that it can visit, at any depth, and for each ten characters or copied items.
The cost is checked before the function is called, so that no expression can occupy much memory or
time. Kubernetes instead defines a separate cost for every function. It uses the same limit, which
no practical selector comes near.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from draplugin.api._quantity import Quantity
from draplugin.api._semver import Version

from ._environment import COST_LIMIT
from ._errors import CostExceededError
from ._functions.formatting import Clause, parse_clauses
from ._values import Map, Optional, Url, Value, size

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
    """Return the cost of reading values completely, or any cost above the limit.

    A list can contain one large value many times, so its length says nothing about that cost.
    """
    cost = 0
    unread = list(args)
    while unread and cost <= COST_LIMIT:
        match value := unread.pop():
            case str() | bytes():
                cost += len(value) // _PER_UNIT
            case tuple():
                cost += len(value)
                unread += value
            case Map():
                cost += len(value)
                unread += (part for pair in value.items() for part in pair)
            case Optional(inner) | Url(inner) | Version(pre=inner):
                unread.append(inner)
            case Quantity():
                cost += value.unscaled.bit_length() // _PER_UNIT
    return cost


def _shallow(*args: Value) -> int:
    """Return the cost of a call that passes the items of its arguments on without reading them."""
    return sum(len(value) for value in args if isinstance(value, (tuple, Map)))


def _compared(left: Value, right: Value) -> int:
    """Return the cost of comparing each item of one list with each item of another."""
    return _length(left) * _visited(right) + _visited(left)


def _searched(text: Value, pattern: Value, *_: Value) -> int:
    """Return the cost of a search that can compare the whole pattern at each position."""
    return _visited(text, pattern) + _visited(text) * _length(pattern) // _PER_UNIT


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
    **dict.fromkeys(("size", "first", "last", "slice", "reverse", "dyn"), _shallow),
    **dict.fromkeys(
        # These compare all items with each other.
        ("distinct", "sort", "@sortByAssociatedKeys"),
        lambda *args: 2 * _compared(args[-1], args[-1]),
    ),
    **dict.fromkeys(("sets.contains", "sets.equivalent", "sets.intersects"), _compared),
    **dict.fromkeys(("matches", "find", "lastIndexOf"), _searched),
    # These can create a string for each character.
    "findAll": lambda text, *rest: _searched(text, *rest) + _length(text),
    "split": lambda text, *_: _length(text),
    "lists.range": lambda count: max(count, 0) if isinstance(count, int) else 0,
    "join": _joined,
    "replace": _replaced,
    "format": _formatted,
}
