"""Runtime values of CEL, with their equality and order.

bool, int (64 bits), float, str, bytes, None and tuple (for lists) are represented by Python's own
types. All others have a class here. Python's `==` is not CEL's: `True` equals 1 in Python.
Rules: cel-go common/types at v0.29.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from datetime import timedelta
from enum import Enum
from ipaddress import IPv4Address, IPv4Interface, IPv6Address, IPv6Interface
from types import UnionType
from typing import Any, TypeGuard
from urllib.parse import SplitResult

from draplugin.api._quantity import Quantity
from draplugin.api._semver import Version

from ._errors import EvaluationError
from ._types import CIDR, FORMAT, IP, QUANTITY, SEMVER, URL, Type

#: Any value that an expression can have.
Value = object

INT64 = range(-(2**63), 2**63)
UINT64 = range(2**64)
_MAX_SHOWN = 200  # characters


class Uint(int):
    """An unsigned 64-bit integer; results of Python's operators are signed."""

    __slots__ = ()


@dataclass(frozen=True, slots=True, order=True)
class Duration:
    """A span of time in nanoseconds."""

    nanos: int


@dataclass(frozen=True, slots=True, order=True)
class Timestamp:
    """A time in nanoseconds since 1970-01-01 UTC; `offset` is its time zone."""

    nanos: int
    offset: timedelta = field(default=timedelta(), compare=False)


@dataclass(frozen=True, slots=True, eq=False)
class Optional:
    """An optional value; `some` is False for `optional.none()`."""

    value: Value = None
    some: bool = True


NONE = Optional(some=False)


@dataclass(frozen=True, slots=True)
class Url:
    """A parsed URL."""

    parts: SplitResult


#: An IP address.
Address = IPv4Address | IPv6Address
#: An IP address with a prefix length; the host bits are kept.
Network = IPv4Interface | IPv6Interface


@dataclass(frozen=True, slots=True)
class Format:
    """A named format; `problems` validates a text."""

    name: str
    problems: Callable[[str], list[str]] = field(compare=False)


class Missing(Enum):
    """The type of `MISSING`, which stands for a value that does not exist."""

    MISSING = "missing"


MISSING = Missing.MISSING


class Map:
    """A map, which can have a `default` that `[]` and `.` return for unknown keys."""

    __slots__ = ("_entries", "default")

    def __init__(
        self, pairs: Iterable[tuple[Value, Value]] = (), default: Value | Missing = MISSING
    ) -> None:
        self._entries = {_key(key): (key, value) for key, value in pairs}
        self.default = default

    def find(self, key: Value) -> Value | Missing:
        """Return the value of a key, the default, or `MISSING`."""
        entry = self._entry(key)
        return self.default if entry is None else entry[1]

    def has(self, key: Value) -> bool:
        """Return whether the map contains the key; the default does not count."""
        return self._entry(key) is not None

    def with_entries(self, pairs: list[tuple[Value, Value]]) -> Map:
        """Return a copy with additional entries; raises `EvaluationError` if a key exists."""
        for key, _ in pairs:
            if self.has(key):
                raise EvaluationError(f"insert failed: key {value_text(key)} already exists")
        return Map([*self.items(), *pairs], self.default)

    def items(self) -> Iterator[tuple[Value, Value]]:
        """Iterate over keys and values."""
        return iter(self._entries.values())

    def __iter__(self) -> Iterator[Value]:
        return (key for key, _ in self._entries.values())

    def __len__(self) -> int:
        return len(self._entries)

    def _entry(self, key: Value) -> tuple[Value, Value] | None:
        return self._entries.get(_key(key)) if is_key(key) else None


def is_key(value: Value) -> bool:
    """Return whether a value can be the key of a map."""
    return isinstance(value, (bool, int, float, str))


def _key(value: Value) -> tuple[str, Value]:
    # Equal numbers are the same key, regardless of their type.
    if isinstance(value, bool):
        return ("bool", value)
    if isinstance(value, (int, float)):
        return ("number", value)
    if isinstance(value, str):
        return ("string", value)
    raise EvaluationError(f"unsupported key type: {type_name(value)}")


_TYPES: tuple[tuple[type | UnionType, str], ...] = (
    (bool, "bool"),
    (Uint, "uint"),
    (int, "int"),
    (float, "double"),
    (str, "string"),
    (bytes, "bytes"),
    (type(None), "null_type"),
    (tuple, "list"),
    (Map, "map"),
    (Duration, "google.protobuf.Duration"),
    (Timestamp, "google.protobuf.Timestamp"),
    (Optional, "optional_type"),
    (Quantity, QUANTITY.name),
    (Version, SEMVER.name),
    (Url, URL.name),
    (Network, CIDR.name),
    (Address, IP.name),
    (Format, FORMAT.name),
    (Type, "type"),
)


def type_name(value: Value) -> str:
    """Return the name of the value's type, by which `type()` compares types."""
    return next((name for kind, name in _TYPES if isinstance(value, kind)), type(value).__name__)


def no_overload(function: str = "") -> EvaluationError:
    """Return the error for a function without an overload for its arguments."""
    return EvaluationError(f"no such overload: {function}" if function else "no such overload")


def is_number(value: Value) -> TypeGuard[int | float]:
    """Return whether the value is an int, uint or double."""
    return isinstance(value, (int, float)) and not isinstance(value, bool)


def equal(a: Value, b: Value) -> bool:
    """Return whether two values are equal in CEL.

    Values of different types can be equal only if both are numbers. If the left value has a type
    that Kubernetes defines, another type on the right is an error (apiserver/pkg/cel, quantity.go).
    """
    if a is None or b is None:
        return a is None and b is None
    if is_number(a) and is_number(b):
        return _numbers_equal(a, b)
    for kinds, same in _EQUAL:
        if isinstance(a, kinds):
            return same(a, b)
    raise no_overload("_==_")


def _numbers_equal(a: int | float, b: int | float) -> bool:
    if isinstance(a, float) or isinstance(b, float):
        # A double outside of 64 bits differs from every integer; others are compared as doubles.
        for one, other in ((a, b), (b, a)):
            if isinstance(other, int) and isinstance(one, float):
                return not math.isnan(one) and -(2.0**63) <= one <= 2.0**64 and one == float(other)
    return a == b


def _lists_equal(a: tuple[Value, ...], b: Value) -> bool:
    return isinstance(b, tuple) and len(a) == len(b) and all(map(members_equal, a, b))


def members_equal(a: Value, b: Value) -> bool:
    """Return whether two members of a list or map are equal.

    They also count as equal if comparing them is an error.
    """
    try:
        return equal(a, b)
    except EvaluationError:
        return True


def _maps_equal(a: Map, b: Value) -> bool:
    if not isinstance(b, Map) or len(a) != len(b):
        return False
    for key, value in a.items():
        other = b.find(key)
        if other is MISSING or not members_equal(value, other):
            return False
    return True


def _optionals_equal(a: Optional, b: Value) -> bool:
    if not isinstance(b, Optional) or not (a.some and b.some):
        return isinstance(b, Optional) and a.some == b.some
    return equal(a.value, b.value)


def _same_or_error(a: Value, b: Value) -> bool:
    if type_name(a) != type_name(b) or (isinstance(b, Quantity) and b.derived):
        raise no_overload("_==_")
    return a.compare(b) == 0 if isinstance(a, Quantity) and isinstance(b, Quantity) else a == b


_EQUAL: tuple[tuple[type | tuple[type, ...], Callable[..., bool]], ...] = (
    (
        (bool, str, bytes, Duration, Timestamp, int, float),
        lambda left, right: type(left) is type(right) and left == right,
    ),
    (tuple, _lists_equal),
    (Map, _maps_equal),
    (Optional, _optionals_equal),
    ((Quantity, Version, Url, IPv4Address, IPv6Address, Format), _same_or_error),
    (Type, lambda left, right: isinstance(right, Type) and left.runtime_name == right.runtime_name),
)


def contains(items: tuple[Value, ...], item: Value) -> bool:
    """Return whether a list contains an item; items that cannot be compared with it are ignored."""
    for other in items:
        try:
            if equal(item, other):
                return True
        except EvaluationError:
            continue
    return False


def compare(a: Value, b: Value) -> int:
    """Return -1, 0 or 1 if `a` is less than, equal to or greater than `b`.

    Raises `EvaluationError` for values without an order.
    """
    if is_number(a) and is_number(b):
        return _compare_numbers(a, b)
    if type(a) is not type(b) or not isinstance(a, (bool, str, bytes, Duration, Timestamp)):
        raise no_overload()
    # Go compares strings by their bytes.
    return _order(*(value.encode() if isinstance(value, str) else value for value in (a, b)))


def _compare_numbers(a: int | float, b: int | float) -> int:
    if math.isnan(a) or math.isnan(b):
        raise EvaluationError("NaN values cannot be ordered")
    if isinstance(a, float) != isinstance(b, float) and max(abs(a), abs(b)) < 2.0**64:
        return _order(float(a), float(b))
    return _order(a, b)


def _order(a: Any, b: Any) -> int:
    return bool(a > b) - bool(a < b)


def size(value: Value) -> int | None:
    """Return the length of a string (in code points), bytes, list or map, otherwise None."""
    return len(value) if isinstance(value, (str, bytes, tuple, Map)) else None


def value_text(value: Value) -> str:
    """Format a value for an error message, which has to be short however large the value is."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value)[:_MAX_SHOWN] if is_key(value) else f"a value of type {type_name(value)}"
