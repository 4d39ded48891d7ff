"""Format strings, such as `"%d of %s".format([1, "a"])`.

Rules: cel-go ext/formatting.go at v0.29, version 2, with the English locale.
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from .._errors import EvaluationError
from .._literals import parse_digits
from .._values import Duration, Map, Timestamp, Value, type_name
from .conversions import as_text

_CLAUSE = re.compile(
    r"%(?:(?P<escaped>%)|(?P<rest>(?:\.(?P<precision>[0-9]*))?(?P<verb>.?)))", re.S
)
_DEFAULT_PRECISION = 6
_PRINTABLE = (
    *("list", "map", "int", "uint", "double", "bool", "string"),
    *("timestamp", "bytes", "duration", "type", "null"),
)


@dataclass(frozen=True, slots=True)
class Clause:
    """A formatting clause, such as `%.2f`: its verb and, if specified, its precision."""

    verb: str
    precision: int | None


def parse_clauses(text: str) -> Iterator[str | Clause]:
    """Split a format string into text and clauses; raises `EvaluationError`."""
    offset = 0
    for match in _CLAUSE.finditer(text):
        yield text[offset : match.start()]
        offset = match.end()
        yield "%" if match["escaped"] else _clause(match)
    yield text[offset:]


def _clause(match: re.Match[str]) -> Clause:
    verb = match["verb"]
    precision = match["precision"]
    if precision == "":
        raise EvaluationError("could not find end of precision specifier")
    if verb not in VERBS:
        raise EvaluationError(f'unrecognized formatting clause "{verb}"')
    return Clause(verb, None if precision is None else parse_digits(precision))


def format_string(text: str, args: tuple[Value, ...]) -> str:
    """Replace the clauses of a format string by the arguments; raises `EvaluationError`."""
    out = []
    index = 0
    for part in parse_clauses(text):
        if isinstance(part, str):
            out.append(part)
            continue
        if index >= len(args):
            raise EvaluationError(f"index {index} out of range")
        out.append(_format(args[index], part))
        index += 1
    return "".join(out)


def _format(value: Value, clause: Clause) -> str:
    kinds, convert = VERBS[clause.verb]
    if clause.verb != "s" and type_name(value) not in kinds:
        raise EvaluationError(f"%{clause.verb} does not accept a value of type {type_name(value)}")
    precision = _DEFAULT_PRECISION if clause.precision is None else clause.precision
    return convert(value, precision)


def _string(value: Value, _: int = 0) -> str:
    if isinstance(value, tuple):
        return "[" + ", ".join(map(_member, value)) + "]"
    if isinstance(value, Map):
        return _map(value)
    return "null" if value is None else as_text(value)


def _member(value: Value) -> str:
    if isinstance(value, (Timestamp, Duration)):
        kind = "timestamp" if isinstance(value, Timestamp) else "duration"
        return f'{kind}("{_string(value)}")'
    if isinstance(value, float):
        return f"{value:.6f}" if math.isfinite(value) else f'"{as_text(value)}"'
    text = _string(value)
    if isinstance(value, str):
        return json.dumps(text, ensure_ascii=False)
    return "b" + json.dumps(text) if isinstance(value, bytes) else text


def _map(value: Map) -> str:
    for key in value:
        if isinstance(key, float):
            raise EvaluationError("no formatting function for map key of type double")
    pairs = sorted((_member(key), _member(item)) for key, item in value.items())
    return "{" + ", ".join(f"{key}:{item}" for key, item in pairs) + "}"


def _number(value: Value) -> float:
    if isinstance(value, str) and value not in ("NaN", "Infinity", "-Infinity"):
        raise EvaluationError(f"{value!r} is not a number")
    return float(value)  # type: ignore[arg-type]


def _fixed(value: Value, precision: int) -> str:
    number = _number(value)
    return f"{number:,.{precision}f}" if math.isfinite(number) else _non_finite_symbol(number)


def _scientific(value: Value, precision: int) -> str:
    number = _number(value)
    if not math.isfinite(number):
        return _non_finite_symbol(number)
    digits, _, power = f"{number:.{precision}e}".partition("e")
    return f"{digits}\u202f\u00d7\u202f10{power}"


def _non_finite_symbol(value: float) -> str:
    return "NaN" if math.isnan(value) else ("∞" if value > 0 else "-∞")


def _integer(form: str) -> Callable[[Value, int], str]:
    """Return a function that formats an integer with the Python format specification `form`."""
    return lambda value, _: format(value, form)


def _hex(value: Value, _: int) -> str:
    if isinstance(value, str):
        value = value.encode()
    return value.hex() if isinstance(value, bytes) else _integer("x")(value, 0)


#: For each verb, the types that it accepts, and its function, which gets a value and a precision.
VERBS: dict[str, tuple[tuple[str, ...], Callable[[Value, int], str]]] = {
    "s": (_PRINTABLE, _string),
    "d": (("int", "uint"), _integer("d")),
    "f": (("double", "string"), _fixed),
    "e": (("double", "string"), _scientific),
    "b": (("int", "uint", "bool"), _integer("b")),
    "x": (("int", "uint", "string", "bytes"), _hex),
    "X": (("int", "uint", "string", "bytes"), lambda value, _: _hex(value, 0).upper()),
    "o": (("int", "uint"), _integer("o")),
}
