"""The syntax tree of an expression, which the parser creates and the checker annotates with types.

The parser expands macros, as cel-go does, so a tree contains calls and comprehensions instead.
Nodes are compared by identity, because equal parts of an expression can have different types.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ._types import DYN, Type
from ._values import MISSING, Missing, Value

if TYPE_CHECKING:
    from ._functions.library import Overload

#: Names from cel-go's common/operators and parser/macro.go.
NOT_STRICTLY_FALSE = "@not_strictly_false"
ACCUMULATOR = "@result"


@dataclass(slots=True, eq=False, kw_only=True)
class Node:
    """A part of an expression, which begins at the `offset` in code points.

    The checker sets `type`. `constant` is the value, if it does not depend on the device.
    """

    offset: int
    type: Type = DYN
    constant: Value | Missing = MISSING


@dataclass(slots=True, eq=False)
class Literal(Node):
    """A literal value in an expression, such as `1` or `"text"`."""

    value: Value


@dataclass(slots=True, eq=False)
class Ident(Node):
    """The name of a variable or type."""

    name: str


@dataclass(slots=True, eq=False)
class Select(Node):
    """A field selection `operand.field` or, if `test` is set, the test `has(operand.field)`."""

    operand: Node
    field: str
    test: bool = False


@dataclass(slots=True, eq=False)
class Call(Node):
    """A call of a function, method (with `target`) or operator; the checker sets `overloads`."""

    function: str
    args: list[Node]
    target: Node | None = None
    overloads: tuple[Overload, ...] = ()

    @property
    def operands(self) -> list[Node]:
        """The target, if there is one, and the arguments."""
        return self.args if self.target is None else [self.target, *self.args]


@dataclass(slots=True, eq=False)
class Entry:
    """One entry of a list literal (`value`) or of a map literal (`key: value`).

    `optional` is true if the entry is written with a leading `?`.
    """

    value: Node
    optional: bool = False
    key: Node | None = None


@dataclass(slots=True, eq=False)
class Aggregate(Node):
    """A list literal such as `[a, ?b]`, or a map literal such as `{key: value, ?key: value}`."""

    entries: list[Entry]
    is_map: bool = False


@dataclass(slots=True, eq=False)
class Comprehension(Node):
    """A loop over `over`, into which all macros for lists and maps are expanded.

    With `is_bind`, it has no items and only binds the accumulator, as `cel.bind` and others do.
    """

    over: Node
    var: str
    var2: str
    accumulator: str
    initial: Node
    condition: Node
    step: Node
    result: Node
    is_bind: bool = False


def children(node: Node) -> Iterator[Node]:
    """Iterate over the direct children, in the order of the text."""
    match node:
        case Select():
            yield node.operand
        case Call():
            yield from node.operands
        case Aggregate():
            for entry in node.entries:
                yield from (part for part in (entry.key, entry.value) if part is not None)
        case Comprehension():
            yield from (node.over, node.initial, node.condition, node.step, node.result)


def walk(node: Node) -> Iterator[Node]:
    """Iterate over the node and all its descendants."""
    stack = [node]
    while stack:
        current = stack.pop()
        yield current
        stack.extend(reversed(list(children(current))))


def qualified_name(node: Node | None) -> str | None:
    """Return `a.b.c` if the node consists only of names and dots, otherwise None."""
    names: list[str] = []
    while isinstance(node, Select) and not node.test:
        names.append(node.field)
        node = node.operand
    if not isinstance(node, Ident):
        return None
    return ".".join([node.name, *reversed(names)])
