"""Evaluates the common CEL selectors of claims and DeviceClasses, to explain scheduler decisions.

The subset of CEL that these selectors use is close to Python. This module translates it token by
token, parses the result with `ast`, and evaluates each node of the tree at most once. For example,
`!has(a.b)` becomes `~ _has ( _a ["b"] )`, because `~` binds as tightly as CEL's `!`.

Anything that it does not understand evaluates to None, which means "unknown". `draplugin explain`
understands all of CEL.
"""

from __future__ import annotations

import ast
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from enum import Enum
from functools import lru_cache
from typing import Any, NamedTuple

from .names import GROUP

# The escape sequences that mean the same in CEL and in Python.
_ESCAPE = r"""\\[abfnrtvxuU0-3"'\\]"""
_TOKEN = re.compile(
    rf"""(?P<space>\s+|//[^\n]*)
    |(?P<string>"(?!"")(?:{_ESCAPE}|[^"\\])*+"|'(?!'')(?:{_ESCAPE}|[^'\\])*+')
    |(?P<plain>[0-9]++(?![\w.])|in\b|[=!]=|[<>]=?|[-+*/%()\[\]{{}},:])
    |(?P<name>\w++(?!["']))|\.(?P<method>\w++)(?=\s*\()|\.(?P<field>\w+)|\.\?(?P<optional>\w+)
    |(?P<and>&&)|(?P<or>\|\|)|(?P<not>!+)|(?P<unknown>[\s\S]+)""",
    re.ASCII | re.VERBOSE,
)
_IN_PYTHON = {
    "space": "",
    "string": "({})",  # without parentheses, Python would join two strings
    "plain": "{}",
    "name": "_{}",  # a name of CEL can be a keyword of Python
    "method": "._{}",
    "field": '["{}"]',
    "optional": '.optional("{}")',
    "and": "and",
    "or": "or",
    "unknown": "?",  # a syntax error
}
_ON_TEXT = {"_startsWith": str.startswith, "_endsWith": str.endswith, "_contains": str.__contains__}
# The web page runs for months, and tenants write the selectors, so the caches have a limit. The
# tree of one selector can take two megabytes.
_MOST_TREES = 8
_MOST_RESULTS = 2048


class Verdict(Enum):
    """What the scheduler says about selectors for one device."""

    MATCHES = "matches"
    EXCLUDES = "excludes"
    # A selector reads an attribute that the device lacks, for example. That aborts the allocation.
    FAILS = "fails"
    UNKNOWN = "unknown"


class _Optional(NamedTuple):
    """The result of `a.?b`. Its value is FAILS if `a` lacks the field."""

    value: Any


def may_match(expression: str, attributes: Mapping[str, Any]) -> bool:
    """Return whether a CEL selector may match a device of this driver with these attributes.

    The result is also true if this module cannot evaluate the selector.
    """
    return verdict([expression], attributes) in (Verdict.MATCHES, Verdict.UNKNOWN)


def verdict(expressions: Iterable[str], attributes: Mapping[str, Any]) -> Verdict:
    """Return the verdict of the first selector that excludes a device or fails for it.

    Without such a selector, the result is UNKNOWN if any selector is, and otherwise MATCHES.
    """
    result = Verdict.MATCHES
    for expression in expressions:
        found = _result(expression, _read_by(expression, attributes))
        if found in (Verdict.EXCLUDES, Verdict.FAILS):
            return found
        if found is Verdict.UNKNOWN:
            result = found
    return result


def _read_by(expression: str, attributes: Mapping[str, Any]) -> tuple[tuple[str, Any], ...]:
    """Return the attributes that a selector can read. Most devices have the same values in them."""
    if "\\" in expression:  # an escape sequence can spell any name
        return tuple(attributes.items())
    return tuple(item for item in attributes.items() if item[0].rpartition("/")[2] in expression)


@lru_cache(maxsize=_MOST_RESULTS)
def _result(expression: str, read: tuple[tuple[str, Any], ...]) -> Verdict:
    # In Kubernetes, every domain exists, even if the device has no attribute in it.
    domains: dict[str, dict[str, Any]] = defaultdict(dict)
    for qualified, value in read:
        domain, _, name = qualified.rpartition("/")
        domains[domain or GROUP][name] = value
    device = {
        "driver": GROUP,
        "attributes": domains,
        "capacity": None,
        "allowMultipleAllocations": False,
    }
    try:
        result = _value(_parsed(expression), {"_device": device, "_true": True, "_false": False})
    except RecursionError:
        return Verdict.UNKNOWN
    if isinstance(result, bool):
        return Verdict.MATCHES if result else Verdict.EXCLUDES
    return Verdict.UNKNOWN if result is None else Verdict.FAILS


@lru_cache(maxsize=_MOST_TREES)
def _parsed(expression: str) -> ast.expr:
    """Parse a CEL expression as Python. If that fails, return a node that evaluates to None."""
    text = " ".join(map(_in_python, _TOKEN.finditer(expression)))
    try:
        return ast.parse(f"({text})", mode="eval").body
    # Python's parser reports an overflow of its stack as a MemoryError.
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return ast.Constant(None)


def _in_python(token: re.Match[str]) -> str:
    kind = token.lastgroup or "unknown"
    if kind == "not":
        return "~" if len(token[0]) % 2 else ""  # CEL's parser drops each pair
    return _IN_PYTHON[kind].format(token[kind])


def _value(node: ast.expr, names: Mapping[str, Any]) -> Any:
    """Evaluate a parsed CEL expression with the variables in `names`, or return None or FAILS."""

    def of(inner: ast.expr) -> Any:
        return _value(inner, names)

    match node:
        case ast.Constant(value):
            return value
        case ast.Name(name):
            return names.get(name)
        case ast.Subscript(owner, ast.Constant(str(name))):
            return _field(of(owner), name)
        case ast.Call(ast.Attribute(owner, "optional"), [ast.Constant(str(name))]):
            fields = of(owner)
            return _Optional(_field(fields, name)) if isinstance(fields, Mapping) else None
        case ast.Call(ast.Attribute(owner, "_orValue"), [default]):
            optional = of(owner)
            value = optional.value if isinstance(optional, _Optional) else None
            return of(default) if value is Verdict.FAILS else value
        case ast.Call(ast.Name("_has"), [ast.Subscript(owner, ast.Constant(str(name)))]):
            fields = of(owner)
            found = _field(fields, name) if isinstance(fields, Mapping) else None
            return None if found is None else found is not Verdict.FAILS
        case ast.BoolOp(operator, operands):
            return _logic([*map(of, operands)], decisive=isinstance(operator, ast.Or))
        case ast.UnaryOp(ast.Invert(), operand):
            return _operation(node, [of(operand)])
        case ast.Compare(left, [ast.In()], [ast.List([_, *_] as items)]):
            values = [*map(of, items)]
            return None if Verdict.FAILS in values else _operation(node, [of(left), *values])
        case ast.Compare(left, [_], [right]) | ast.Call(ast.Attribute(left), [right]):
            return _operation(node, [of(left), of(right)])
    return None


def _field(owner: Any, name: str) -> Any:
    try:
        return owner[name] if isinstance(owner, Mapping) else None
    except KeyError:
        return Verdict.FAILS


def _logic(values: list[Any], *, decisive: bool) -> Any:
    """Evaluate `||`, which true decides, or `&&`. Each ignores an error if it is decided."""
    if any(value is decisive for value in values):
        return decisive
    if None in values:
        return None
    return not decisive if all(isinstance(value, bool) for value in values) else Verdict.FAILS


def _operation(node: ast.expr, values: list[Any]) -> Any:
    """Apply an operator or a method to its evaluated operands."""
    if not all(isinstance(value, int | str) or value is Verdict.FAILS for value in values):
        return None
    first, *others = values
    # In Python, but not in CEL, true equals 1.
    is_among = any(type(other) is type(first) and other == first for other in others)
    result: Any
    match node:
        case ast.UnaryOp() if isinstance(first, bool) or first is Verdict.FAILS:
            result = not first
        case ast.Compare(_, [ast.Eq()]) | ast.Compare(_, [ast.In()], [ast.List()]):
            result = is_among
        case ast.Compare(_, [ast.NotEq()]):
            result = not is_among
        case ast.Call(ast.Attribute(_, name)) if name in _ON_TEXT:
            are_texts = all(isinstance(value, str) for value in values)
            result = _ON_TEXT[name](*values) if are_texts else Verdict.FAILS
        case _:
            return None
    return Verdict.FAILS if Verdict.FAILS in values else result
