"""Validate JSON from other processes. Each error names the invalid member and the valid values.

The parameter ``where`` is the path of the value in the JSON document, for error messages. Unknown
members are ignored, so that newer versions of the other process can add some.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TypeVar

T = TypeVar("T")

INT32 = (-(1 << 31), (1 << 31) - 1)
UINT16 = (0, 0xFFFF)
COUNTER = (0, (1 << 63) - 1)


class InvalidValueError(ValueError):
    """A value is invalid. The message names the value and the valid ones."""


def integer(value: object, where: str, minimum: int, maximum: int) -> int:
    """Return ``value`` if it is an int in this range. JSON's true and 1.0 are not integers."""
    if type(value) is not int or not minimum <= value <= maximum:
        raise InvalidValueError(
            f"{where}: expected an integer in {minimum}..{maximum}, got {printable(value)}"
        )
    return value


def text(value: object, where: str, maximum: int) -> str:
    """Return ``value`` if it is text of at most ``maximum`` characters without NUL."""
    if not isinstance(value, str) or len(value) > maximum or "\0" in value:
        raise InvalidValueError(
            f"{where}: expected text of at most {maximum} characters, got {printable(value)}"
        )
    return value


def boolean(value: object, where: str) -> bool:
    """Return ``value`` if it is a bool."""
    if not isinstance(value, bool):
        raise InvalidValueError(f"{where}: expected true or false, got {printable(value)}")
    return value


def items(value: object, where: str, maximum: int) -> list[object]:
    """Return ``value`` if it is an array of at most ``maximum`` items."""
    if not isinstance(value, list) or len(value) > maximum:
        raise InvalidValueError(
            f"{where}: expected an array of at most {maximum} items, got {printable(value)}"
        )
    return value


def members(value: object, where: str) -> dict[str, object]:
    """Return ``value`` if it is a JSON object."""
    if not isinstance(value, dict) or not all(isinstance(key, str) for key in value):
        raise InvalidValueError(f"{where}: expected an object, got {printable(value)}")
    return value


def member(members: dict[str, object], name: str, where: str) -> object:
    """Return a required member of a JSON object."""
    if name not in members:
        raise InvalidValueError(f"{where}: {name} is missing")
    return members[name]


def number_key(key: str, where: str, minimum: int, maximum: int) -> int:
    """Read the name of a JSON member as a number."""
    if not (key.isascii() and key.isdigit()):
        raise InvalidValueError(f"{where}: expected a number as name, got {printable(key)}")
    return integer(int(key[:12]), where, minimum, maximum)


def unique(values: Iterable[T], where: str) -> tuple[T, ...]:
    """Return the values as a tuple if all are different."""
    result = tuple(values)
    if len(set(result)) != len(result):
        raise InvalidValueError(f"{where}: the same value twice")
    return result


def printable(value: object) -> str:
    """Format a value for an error message: shortened, with unprintable characters escaped."""
    printed = ascii(value)
    return printed if len(printed) <= 60 else f"{printed[:57]}..."
