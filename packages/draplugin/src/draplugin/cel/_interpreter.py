"""Evaluate a checked expression on a device.

Errors are raised as exceptions. In loops they are stored as values, because `&&`, `||`, `exists`
and `all` can still ignore them; the exception for the cost limit is never stored.
Rules: cel-go interpreter/planner.go, attributes.go, interpretable.go and decorators.go at v0.29.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import partial

from draplugin.api._semver import Version

from . import _ast as ast
from ._ast import Node, children, walk
from ._checker import Problem
from ._errors import AbortedError, EvaluationError
from ._metering import Meter, call_cost
from ._regex import compile_pattern
from ._values import (
    MISSING,
    NONE,
    Format,
    Map,
    Missing,
    Optional,
    Value,
    equal,
    is_key,
    no_overload,
    type_name,
    value_text,
)

_CONVERSIONS = frozenset(
    {"bool", "bytes", "double", "dyn", "duration", "int", "string", "timestamp", "type", "uint"}
)
# Functions with a regular expression as argument.
_PATTERNS = frozenset({"matches", "find", "findAll"})
_INDEXES = frozenset({"_[_]", "_[?_]"})
_PRIMITIVES = (bool, int, float, str)


@dataclass(slots=True)
class Deferred:
    """A value that is computed on first use.

    An error in the value therefore has no effect if the value is never used.
    """

    node: Node
    frame: Frame
    value: Value = MISSING

    def get(self) -> Value:
        """Return the value or, if its evaluation fails, the error."""
        if self.value is MISSING:
            self.value = _value_or_error(self.node, self.frame)
        return self.value


@dataclass(frozen=True, slots=True)
class Frame:
    """The state of an evaluation: the cost meter and the variables that are in scope."""

    meter: Meter
    variables: Mapping[str, Value]

    def read(self, name: str) -> Value:
        """Return the value of a variable; if it is an error, raise it."""
        value = self.variables.get(name, MISSING)
        if isinstance(value, Deferred):
            value = value.get()
        if value is MISSING:
            raise EvaluationError(f"no such attribute(s): {name}")
        if isinstance(value, EvaluationError):
            raise value
        return value

    def inner(self, added: Mapping[str, Value]) -> Frame:
        """Return the frame of an inner scope with these additional variables."""
        return Frame(self.meter, {**self.variables, **added})


def fold_constants(root: Node) -> list[Problem]:
    """Set `constant` of every node that can be evaluated without a device; return the errors.

    Kubernetes sets cel-go's option `OptOptimize`, which makes errors in constants compile errors.
    """
    problems = []
    for node in reversed([*walk(root)]):
        try:
            _fold(node)
        except EvaluationError as error:
            problems.append((node.offset, str(error)))
    return problems


def _fold(node: Node) -> None:
    if isinstance(node, ast.Literal):
        node.constant = node.value
    elif isinstance(node, ast.Call):
        second = node.operands[1].constant if len(node.operands) > 1 else MISSING
        if node.function in _INDEXES and second is not MISSING and not is_key(second):
            raise EvaluationError(f"invalid qualifier type: {type_name(second)}")
        if node.function in _PATTERNS:
            for argument in node.args:
                # Like cel-go, this also checks the text in `matches(text, pattern)`.
                if isinstance(argument, ast.Literal) and isinstance(argument.value, str):
                    compile_pattern(argument.value)
        if node.function == "@in" and second == ():
            node.constant = False
    is_folded = isinstance(node, ast.Aggregate) or (
        isinstance(node, ast.Call) and node.function in _CONVERSIONS
    )
    if is_folded and all(part.constant is not MISSING for part in children(node)):
        node.constant = evaluate(node, Frame(Meter(None), {}))


def evaluate(node: Node, frame: Frame) -> Value:
    """Evaluate a node; raises `EvaluationError` or `AbortedError`."""
    if node.constant is not MISSING:
        return node.constant
    match node:
        case ast.Ident():
            frame.meter.add(1)
            return frame.read(node.name.removeprefix("."))
        case ast.Select():
            read = _is_present if node.test else _member
            return read(node.operand, node.field, frame)
        case ast.Call():
            operator = _OPERATORS.get(node.function)
            return operator(*node.operands, frame) if operator else _call(node, frame)
        case ast.Aggregate():
            frame.meter.add(1 + len(node.entries))
            pairs = _pairs_of(node, frame)
            return Map(pairs) if node.is_map else tuple(value for _, value in pairs)
        case ast.Comprehension():
            return _loop(node, frame)
    raise AssertionError(f"the checker refuses {type(node).__name__}")


def _value_or_error(node: Node, frame: Frame) -> Value:
    try:
        return evaluate(node, frame)
    except EvaluationError as error:
        # A loop can raise a stored error once for each item, and its traceback would keep growing.
        return error.with_traceback(None)


def _is_present(operand: Node, name: str, frame: Frame) -> bool:
    """Evaluate `has(operand.name)`."""
    frame.meter.add(1)
    value = evaluate(operand, frame)
    if isinstance(value, Optional):
        value = value.value
    return _find(value, name, may_miss=True) is not MISSING


def _member(operand: Node, key: Node | str, frame: Frame, *, optional: bool = False) -> Value:
    """Evaluate `operand.name` or `operand[key]`.

    With `optional`, evaluate `operand.?name` or `operand[?key]` instead. A member of an optional
    value is optional too.
    """
    value = evaluate(operand, frame)
    if isinstance(value, Optional):
        if not value.some:
            return value
        value = value.value
        optional = True
    index = key if isinstance(key, str) else evaluate(key, frame)
    frame.meter.add(call_cost("_[_]", [index]))
    member = _find(value, index, may_miss=optional)
    if member is MISSING:
        return NONE
    return Optional(member) if optional else member


def _find(operand: Value, key: Value, may_miss: bool) -> Value | Missing:
    if not is_key(key):
        raise EvaluationError(f"invalid qualifier type: {type_name(key)}")
    value: Value | Missing = MISSING
    if isinstance(operand, Map):
        value = operand.find(key)
    elif isinstance(operand, tuple):
        index = _index(key)
        value = operand[index] if 0 <= index < len(operand) else MISSING
        if value is MISSING and not may_miss:
            raise EvaluationError(f"index out of bounds: {index}")
    if value is MISSING and not may_miss:
        raise EvaluationError(f"no such key: {value_text(key)}")
    return value


def _index(key: Value) -> int:
    if isinstance(key, float) and key.is_integer():
        return int(key)
    if isinstance(key, int) and not isinstance(key, bool):
        return key
    raise EvaluationError(f"unsupported index type '{type_name(key)}' in list")


def _conditional(condition: Node, if_true: Node, if_false: Node, frame: Frame) -> Value:
    chosen = evaluate(condition, frame)
    if not isinstance(chosen, bool):
        raise no_overload()
    return evaluate(if_true if chosen else if_false, frame)


def _logic(left: Node, right: Node, frame: Frame, *, stop: bool) -> Value:
    """Evaluate `&&`, which stops at false, or `||`, which stops at true.

    An error is raised only if the other side does not stop the evaluation.
    """
    error: EvaluationError | None = None
    for node in (left, right):
        value = _value_or_error(node, frame)
        if value is stop:
            return value
        if not isinstance(value, bool):
            error = error or (value if isinstance(value, EvaluationError) else no_overload())
    if error is not None:
        raise error
    return not stop


def _not_strictly_false(argument: Node, frame: Frame) -> bool:
    value = _value_or_error(argument, frame)
    frame.meter.add(1)
    return value is not False


def _equals(left: Node, right: Node, frame: Frame) -> bool:
    values = [evaluate(left, frame), evaluate(right, frame)]
    frame.meter.add(call_cost("_==_", values))
    return equal(*values)


def _differs(left: Node, right: Node, frame: Frame) -> bool:
    values = [evaluate(left, frame), evaluate(right, frame)]
    frame.meter.add(call_cost("_==_", values))
    try:
        return not equal(*values)
    except EvaluationError:
        # `!=` is true if `==` is an error.
        return True


def _or_else(optional: Node, other: Node, frame: Frame, *, unwrap: bool) -> Value:
    """Evaluate `optional.or` and `optional.orValue`, whose argument is evaluated only if needed."""
    value = evaluate(optional, frame)
    if not isinstance(value, Optional):
        raise no_overload()
    if value.some:
        return value.value if unwrap else value
    alternative = evaluate(other, frame)
    if not unwrap and not isinstance(alternative, Optional):
        raise no_overload()
    return alternative


def _call(node: ast.Call, frame: Frame) -> Value:
    """Evaluate the operands of a call, and run the overload that accepts them.

    If there are at most two operands, both are evaluated even if the first is an error.
    """
    read = evaluate if len(node.operands) > 2 else _value_or_error
    values = [read(operand, frame) for operand in node.operands]
    for index, value in enumerate(values):
        if isinstance(value, EvaluationError):
            if len(node.overloads) == 1 and _is_type_dependent(node.function, index):
                raise AbortedError(f"internal error: {value}")
            raise value
    if node.function == "@in" and len(node.overloads) == 1:
        _check_membership(values[0], node.args[1].constant)
    frame.meter.add(call_cost(node.function, values))
    for overload in node.overloads:
        if overload.takes(values):
            return overload.run(*values)
    raise no_overload(node.function)


def _is_type_dependent(function: str, index: int) -> bool:
    """Return whether cel-go aborts the evaluation if this argument is an error.

    To determine the cost of these functions, it needs the type of the argument (ext/lists.go).
    """
    return (function, index) in (
        *(("sort", 0), ("distinct", 0)),
        *(("@sortByAssociatedKeys", 1), ("flatten", 1)),
    )


def _check_membership(item: Value, items: Value | Missing) -> None:
    """Raise EvaluationError if cel-go cannot look up `item` in the constant list `items`.

    cel-go evaluates `x in [constants]` with a Go map, and some types cannot be the key of such a
    map.
    """
    is_lookup = isinstance(items, tuple) and all(
        isinstance(member, _PRIMITIVES) for member in items
    )
    if is_lookup and isinstance(item, (bytes, Version, Format)):
        raise EvaluationError(f"a value of type {type_name(item)} cannot be looked up in a list")


def _pairs_of(node: ast.Aggregate, frame: Frame) -> list[tuple[Value, Value]]:
    """Evaluate a map or list literal to (key, value) pairs; for a list, the keys are None."""
    pairs: list[tuple[Value, Value]] = []
    for entry in node.entries:
        key = None if entry.key is None else evaluate(entry.key, frame)
        value = evaluate(entry.value, frame)
        if entry.optional:
            if not isinstance(value, Optional):
                raise EvaluationError("expected an optional value")
            if not value.some:
                if node.is_map:
                    frame.meter.add(len(pairs) * call_cost("_==_", [key]))
                    pairs = [pair for pair in pairs if not equal(pair[0], key)]
                continue
            value = value.value
        pairs.append((key, value))
    return pairs


def _loop(node: ast.Comprehension, frame: Frame) -> Value:
    items = evaluate(node.over, frame)
    inner = frame.inner({node.accumulator: Deferred(node.initial, frame)})
    for first, second in _pairs(items, bool(node.var2)):
        iteration = inner.inner({node.var: first, node.var2: second})
        if _value_or_error(node.condition, iteration) is False:
            break
        inner = inner.inner({node.accumulator: _value_or_error(node.step, iteration)})
    return evaluate(node.result, inner)


def _pairs(items: Value, two: bool) -> Iterable[tuple[Value, Value]]:
    if isinstance(items, Map):
        return items.items()
    if not isinstance(items, tuple):
        raise EvaluationError(f"got '{type_name(items)}', expected iterable type")
    return enumerate(items) if two else ((item, None) for item in items)


# Operators that do not always evaluate all operands, or accept errors as operands.
_OPERATORS: dict[str, Callable[..., Value]] = {
    "_&&_": partial(_logic, stop=False),
    "_||_": partial(_logic, stop=True),
    "_?_:_": _conditional,
    "_==_": _equals,
    "_!=_": _differs,
    "_[_]": _member,
    "_[?_]": partial(_member, optional=True),
    "_?._": partial(_member, optional=True),
    "or": partial(_or_else, unwrap=False),
    "orValue": partial(_or_else, unwrap=True),
    ast.NOT_STRICTLY_FALSE: _not_strictly_false,
}
