"""Type conversions such as `int(x)` and `string(x)` (cel-go common/types, `ConvertToType`)."""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta, timezone
from types import UnionType

from .._errors import EvaluationError
from .._literals import parse_digits
from .._types import Type
from .._values import INT64, UINT64, Address, Duration, Timestamp, Uint, Value, type_name
from .arithmetic import checked_int, checked_timestamp, checked_uint
from .library import COMPARABLE, Library

_INTEGER = re.compile(r"[+-]?[0-9]+\Z", re.ASCII)
_FLOAT = re.compile(
    r"[+-]?(?:(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:e[+-]?[0-9]+)?|inf|infinity|nan)\Z",
    re.ASCII | re.IGNORECASE,
)
_TRUE = frozenset({"1", "t", "T", "true", "TRUE", "True"})
_FALSE = frozenset({"0", "f", "F", "false", "FALSE", "False"})
_UNITS = {
    "ns": 1,
    "us": 10**3,
    "µs": 10**3,
    "μs": 10**3,
    "ms": 10**6,
    "s": 10**9,
    "m": 60 * 10**9,
    "h": 3600 * 10**9,
}
_DURATION_PART = re.compile(
    r"(?P<whole>[0-9]*)(?:\.(?P<part>[0-9]*))?(?P<unit>ns|us|µs|μs|ms|s|m|h)"
)
_TIMESTAMP = re.compile(
    r"(\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2})(?:[.,](\d+))?(Z|[+-]\d{2}:[0-5]\d)\Z", re.ASCII
)
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def _conversion_error(value: Value, target: str) -> EvaluationError:
    return EvaluationError(f"type conversion error from '{type_name(value)}' to '{target}'")


def is_valid(parse: Callable[..., Value]) -> Callable[..., bool]:
    """Return a function that says whether `parse` accepts its arguments."""

    def check(*args: Value) -> bool:
        try:
            parse(*args)
        except EvaluationError:
            return False
        return True

    return check


def parse_int(text: str) -> int:
    """Parse a decimal 64-bit integer; raises `EvaluationError`."""
    if _INTEGER.match(text):
        sign = -1 if text.startswith("-") else 1
        if (value := sign * parse_digits(text.lstrip("+-"))) in INT64:
            return value
    raise _conversion_error(text, "int")


def _parse_uint(text: str) -> Uint:
    if not text.isdecimal() or not text.isascii() or parse_digits(text) not in UINT64:
        raise _conversion_error(text, "uint")
    return Uint(parse_digits(text))


def _parse_double(text: str) -> float:
    if not _FLOAT.match(text):
        raise _conversion_error(text, "double")
    value = float(text)
    if math.isinf(value) and "inf" not in text.lower():
        raise _conversion_error(text, "double")
    return value


def _parse_bool(text: str) -> bool:
    if text not in _TRUE | _FALSE:
        raise _conversion_error(text, "bool")
    return text in _TRUE


def parse_duration(text: str) -> Duration:
    """Parse `1h30m` or `-1.5s` like Go's time.ParseDuration; raises `EvaluationError`."""
    rest = text[1:] if text[:1] in ("+", "-") else text
    if rest == "0":
        return Duration(0)
    total = 0
    offset = 0
    while offset < len(rest):
        match = _DURATION_PART.match(rest, offset)
        if match is None or not (match["whole"] or match["part"]):
            raise _conversion_error(text, "google.protobuf.Duration")
        unit = _UNITS[match["unit"]]
        part = (match["part"] or "")[:30]  # further digits are far below a nanosecond
        total += parse_digits(match["whole"]) * unit
        total += int(part or "0") * unit // 10 ** len(part)
        offset = match.end()
    if not rest or total not in INT64:
        raise _conversion_error(text, "google.protobuf.Duration")
    return Duration(-total if text.startswith("-") else total)


def parse_timestamp(text: str) -> Timestamp:
    """Parse a timestamp in RFC 3339 format; raises `EvaluationError`."""
    match = _TIMESTAMP.match(text)
    try:
        if match is None:
            raise ValueError(text)
        moment = datetime.fromisoformat(match[1] + match[3])
    except ValueError:
        raise _conversion_error(text, "google.protobuf.Timestamp") from None
    seconds = (moment - _EPOCH) // timedelta(seconds=1)
    nanos = checked_timestamp(seconds * 10**9 + int((match[2] or "0")[:9].ljust(9, "0"))).nanos
    return Timestamp(nanos, moment.utcoffset() or timedelta())


def _double_to_int(value: float) -> int:
    if not -(2.0**63) < value < 2.0**63:
        raise EvaluationError("integer overflow")
    return int(value)


def _double_to_uint(value: float) -> Uint:
    if not 0 <= value < 2.0**64:
        raise EvaluationError("unsigned integer overflow")
    return Uint(value)


def _utf8(value: bytes) -> str:
    try:
        return value.decode()
    except UnicodeDecodeError:
        raise EvaluationError("invalid UTF-8 in bytes, cannot convert to string") from None


def double_text(value: float) -> str:
    """Format a double like Go's `%g`."""
    if math.isnan(value):
        return "NaN"
    if math.isinf(value):
        return "+Inf" if value > 0 else "-Inf"
    if value == 0:
        return "-0" if math.copysign(1, value) < 0 else "0"
    shortest = next(
        text for precision in range(17) if float(text := f"{value:.{precision}e}") == value
    )
    digits, _, power = shortest.partition("e")
    if not -4 <= int(power) < 6:
        return f"{digits}e{power}"
    decimals = max(len(digits.lstrip("-").replace(".", "")) - 1 - int(power), 0)
    return f"{value:.{decimals}f}"


def _duration_text(value: Duration) -> str:
    seconds, nanos = divmod(abs(value.nanos), 10**9)
    fraction = f".{nanos:09d}".rstrip("0") if nanos else ""
    return f"{'-' if value.nanos < 0 else ''}{seconds}{fraction}s"


def _timestamp_text(value: Timestamp) -> str:
    seconds, nanos = divmod(value.nanos, 10**9)
    moment = (_EPOCH + timedelta(seconds=seconds)).astimezone(timezone(value.offset))
    fraction = f".{nanos:09d}".rstrip("0") if nanos else ""
    text = moment.isoformat()
    return text[:19] + fraction + (text[19:] if value.offset else "Z")


def as_text(value: Value) -> str:
    """Return `string(value)`; raises `EvaluationError` for lists, maps and other such types."""
    for kind, convert in _TEXTS:
        if isinstance(value, kind):
            return convert(value)
    raise _conversion_error(value, "string")


_TEXTS: tuple[tuple[type | UnionType, Callable[..., str]], ...] = (
    (bool, lambda value: "true" if value else "false"),
    (str, lambda value: value),
    (int, str),
    (float, double_text),
    (bytes, _utf8),
    (Duration, _duration_text),
    (Timestamp, _timestamp_text),
    (Address, str),
    (Type, lambda value: value.runtime_name),
)


def _unchanged(value: Value) -> Value:
    return value


def _type_of(value: Value) -> Type:
    if isinstance(value, Type):
        return Type("type")
    return Type("value", type_name(value))


FUNCTIONS: Library = {
    "type(A) type(A)": _type_of,
    "dyn(A) dyn": _unchanged,
    **{f"{kind}({kind}) {kind}": _unchanged for kind in COMPARABLE},
    "bool(string) bool": _parse_bool,
    "bytes(string) bytes": str.encode,
    **{f"double({kind}) double": float for kind in ("int", "uint")},
    "double(string) double": _parse_double,
    "duration(string) duration": parse_duration,
    "int(double) int": _double_to_int,
    "int(duration) int": lambda value: value.nanos,
    "int(string) int": parse_int,
    "int(timestamp) int": lambda value: value.nanos // 10**9,
    "int(uint) int": lambda value: checked_int(int(value)),
    "timestamp(int) timestamp": lambda value: checked_timestamp(value * 10**9),
    "timestamp(string) timestamp": parse_timestamp,
    "uint(double) uint": _double_to_uint,
    "uint(int) uint": checked_uint,
    "uint(string) uint": _parse_uint,
    **{f"string({kind}) string": as_text for kind in (*COMPARABLE, "IP", "CIDR")},
}
