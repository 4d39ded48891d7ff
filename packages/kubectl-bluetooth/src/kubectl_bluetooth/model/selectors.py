"""Evaluates the common CEL selectors of claims and DeviceClasses, to explain scheduler decisions.

The subset of CEL that these selectors use has the syntax of Python, except for operators such as
`&&`. This module replaces those operators, parses the result with `ast`, and evaluates the tree.
Anything that it does not understand evaluates to None, which means "unknown". `draplugin explain`
understands all of CEL.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from .objects import GROUP

_TOKEN = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|&&|\|\||!(?!=)|\.\?|//[^\n]*""")
_IN_PYTHON = {"&&": " and ", "||": " or ", "!": " not ", ".?": "."}
# The web page runs for months, and tenants write the selectors, so the caches have a limit.
_MOST_SELECTORS = 512
_MOST_RESULTS = 8192


def may_match(expression: str, attributes: Mapping[str, Any]) -> bool:
    """Return whether a CEL selector may match a device of this driver with these attributes.

    The result is also true if this module cannot evaluate the selector.
    """
    return _result(expression, _read_by(expression, attributes)) is not False


def is_understood(expression: str, attributes: Mapping[str, Any]) -> bool:
    """Return whether this module can evaluate a CEL selector, given all attributes of a device."""
    return isinstance(_result(expression, _read_by(expression, attributes)), bool)


def _read_by(expression: str, attributes: Mapping[str, Any]) -> tuple[tuple[str, Any], ...]:
    """Return the attributes that a selector can read. Most devices have the same values in them."""
    return tuple((name, attributes[name]) for name in _words_in(expression) if name in attributes)


@lru_cache(maxsize=_MOST_SELECTORS)
def _words_in(expression: str) -> frozenset[str]:
    """Return the names of the fields in a selector, and its strings, which can name a field too."""
    words = set()
    for node in ast.walk(_parsed(expression)):
        match node:
            case ast.Attribute(_, name) | ast.Constant(str(name)):
                words.add(name)
    return frozenset(words)


@lru_cache(maxsize=_MOST_RESULTS)
def _result(expression: str, read: tuple[tuple[str, Any], ...]) -> Any:
    device = {"driver": GROUP, "attributes": {GROUP: dict(read)}, "allowMultipleAllocations": False}
    return _value(_parsed(expression), {"device": device, "true": True, "false": False})


@lru_cache(maxsize=_MOST_SELECTORS)
def _parsed(expression: str) -> ast.expr:
    """Parse a CEL expression as Python. If that fails, return a node that evaluates to None."""
    text = _TOKEN.sub(
        lambda token: "" if token[0][0] == "/" else _IN_PYTHON.get(token[0], token[0]), expression
    )
    try:
        return ast.parse(f"({text})", mode="eval").body
    except (SyntaxError, ValueError, RecursionError):
        return ast.Constant(None)


# The value of an attribute that the device lacks. In contrast, None means that the value is
# unknown.
_MISSING = object()


def _value(node: ast.expr, names: Mapping[str, Any]) -> Any:
    """Evaluate a parsed CEL expression with the variables in `names`. None means unknown."""

    def of(inner: ast.expr) -> Any:
        return _value(inner, names)

    match node:
        case ast.Constant(value):
            return value
        case ast.Name(name):
            return names.get(name)
        case ast.List(items):
            return [*map(of, items)]
        case ast.Attribute(inner, name) | ast.Subscript(inner, ast.Constant(str(name))):
            owner = of(inner)
            return owner.get(name, _MISSING) if isinstance(owner, Mapping) else None
        case ast.Call(ast.Name("has"), [inner]):
            return None if of(inner) is None else of(inner) is not _MISSING
        case ast.Call(ast.Attribute(inner, "orValue"), [default]):
            return of(default) if of(inner) is _MISSING else of(inner)
        case _:
            return _operation(node, [*map(of, _operands(node))])


def _operands(node: ast.expr) -> list[ast.expr]:
    return [child for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr)]


def _operation(node: ast.expr, values: list[Any]) -> bool | None:
    """Apply a logical operator or a comparison to its evaluated operands. None means unknown."""
    is_known = None not in values
    match node:
        case ast.BoolOp(operator):
            decisive = isinstance(operator, ast.Or)
            if any(value is decisive for value in values):
                return decisive
            return (not decisive) if is_known else None
        case ast.UnaryOp(ast.Not()) if is_known:
            return not values[0]
        case ast.Compare(_, [ast.Eq() | ast.NotEq() as operator]) if is_known:
            return bool(values[0] == values[1]) == isinstance(operator, ast.Eq)
        case ast.Compare(_, [ast.In()]) if is_known and isinstance(values[1], list):
            return values[0] in values[1]
        case _:
            return None
