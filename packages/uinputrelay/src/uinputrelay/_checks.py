"""Validate JSON from other processes. Each error names the invalid member and the valid values.

The parameter ``where`` is the path of the value in the JSON document, for error messages. Unknown
members are ignored, so that newer versions of the other process can add some.

msgspec converts the values, as the annotations of their classes say. The text is still parsed and
written by the module json: digests depend on its output, and msgspec refuses the lone surrogates
that stand for the bytes of a device name that is not UTF-8.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Annotated, TypeVar

import msgspec
from msgspec import Meta

T = TypeVar("T")

INT32 = (-(1 << 31), (1 << 31) - 1)
UINT16 = (0, 0xFFFF)

Int32 = Annotated[int, Meta(ge=INT32[0], le=INT32[1])]
UInt16 = Annotated[int, Meta(ge=0, le=UINT16[1])]
Counter = Annotated[int, Meta(ge=0, le=(1 << 63) - 1)]
DeviceNumber = Annotated[int, Meta(ge=0, lt=1 << 20)]
ShortText = Annotated[str, Meta(max_length=64, pattern=r"\A[^\0]*\Z")]
Text = Annotated[str, Meta(max_length=4096, pattern=r"\A[^\0]*\Z")]
# An address is in upper case. It becomes part of a mirror's phys, so it has no space or slash.
Address = Annotated[str, Meta(max_length=64, pattern=r"\A(?!.*[a-z/])[!-~]+\Z")]


class InvalidValueError(ValueError):
    """A value is invalid. The message names the value and the valid ones."""


def convert(value: object, kind: type[T], where: str) -> T:
    """Convert a parsed JSON value to the type ``kind``."""
    try:
        return msgspec.convert(value, kind, str_keys=True)
    except (msgspec.ValidationError, UnicodeEncodeError) as error:
        raise InvalidValueError(f"{where}: {error}") from None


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
