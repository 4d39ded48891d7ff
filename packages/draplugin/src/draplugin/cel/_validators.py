"""Find format strings with unsuitable arguments, and lists or maps with members of several types.

Rules: cel-go cel/validator.go and ext/formatting.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from ._ast import Aggregate, Call, Literal, Node, children, walk
from ._checker import Problem
from ._errors import EvaluationError
from ._functions.formatting import VERBS, Clause, parse_clauses
from ._types import Type, unwrap_optional

_FIXED_SIZE = frozenset({"bool", "double", "duration", "int", "timestamp", "uint"})


def find_problems(root: Node) -> list[Problem]:
    """Return the errors in format strings and in list and map literals of a type-checked tree."""
    problems: list[Problem] = []
    for node in walk(root):
        match node:
            case Call("format", [Aggregate(entries, is_map=False)], Literal(str(text))):
                problems.extend(_check_format(node, text, [entry.value for entry in entries]))
    for node in _outside_format(root):
        problems.extend(_check_member_types(node))
    return problems


def find_unbounded(root: Node) -> list[Problem]:
    """Return the comparisons that the API server refuses in a new expression.

    In the server's cost estimate, the size of types and of most optional values is unbounded
    (checker/cost.go).
    """
    return [
        (node.offset, "too complex: the size of the compared values is not limited")
        for node in walk(root)
        if isinstance(node, Call)
        and node.function in ("_==_", "_!=_")
        and all(_is_unbounded(argument.type) for argument in node.args)
    ]


def _is_unbounded(t: Type) -> bool:
    return t.kind == "type" or (t.name == "optional_type" and t.params[0].kind not in _FIXED_SIZE)


def _outside_format(node: Node) -> Iterator[Node]:
    stack = [node]
    while stack:
        current = stack.pop()
        yield current
        if not (isinstance(current, Call) and current.function == "format"):
            stack.extend(children(current))


def _check_member_types(node: Node) -> Iterator[Problem]:
    """Yield the errors of a list or map literal whose keys or values are of mixed types."""
    if not isinstance(node, Aggregate):
        return
    keys = [(entry.key, entry.key.type) for entry in node.entries if entry.key is not None]
    values = []
    for entry in node.entries:
        value = entry.value
        member_type = entry.value.type
        if entry.optional and member_type.is_dyn:
            # cel-go v0.29 panics here, so no server accepts it.
            yield value.offset, f"expected an optional value but found '{member_type}'"
        values.append((value, unwrap_optional(member_type)[0] if entry.optional else member_type))
    for typed in (keys, values):
        for member, member_type in typed[1:]:
            if member_type != typed[0][1]:
                yield member.offset, f"expected type '{typed[0][1]}' but found '{member_type}'"


def _check_format(node: Node, text: str, args: list[Node]) -> Iterator[Problem]:
    try:
        clauses = [part for part in parse_clauses(text) if isinstance(part, Clause)]
    except EvaluationError as error:
        yield node.offset, str(error)
        return
    for index, clause in enumerate(clauses):
        if index >= len(args):
            yield node.offset, f"index {index} out of range"
            return
        unsuitable = _find_unsuitable(args[index], clause)
        if unsuitable is not None:
            yield (
                unsuitable.offset,
                f"a value of type '{unsuitable.type}' cannot be formatted with %{clause.verb}",
            )
            return
    if len(args) > len(clauses):
        count = f"expected {len(clauses)}, got {len(args)}"
        yield node.offset, f"too many arguments supplied to string.format ({count})"


def _find_unsuitable(node: Node, clause: Clause) -> Node | None:
    if node.type.kind != "dyn" and node.type.kind not in VERBS[clause.verb][0]:
        return node
    if clause.verb == "s" and isinstance(node, Aggregate):
        return next(filter(None, (_find_unsuitable(part, clause) for part in children(node))), None)
    return None
