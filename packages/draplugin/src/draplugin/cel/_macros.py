"""Macros: calls that the parser replaces by comprehensions or presence tests.

All nodes that a macro creates have the offset of its call, as in cel-go.
Rules: cel-go parser/macro.go, cel/library.go, ext/{bindings,comprehensions,lists}.go at v0.29.
"""

from __future__ import annotations

import copy
from collections.abc import Callable
from dataclasses import dataclass
from itertools import islice

from . import _ast as ast
from ._ast import ACCUMULATOR, NOT_STRICTLY_FALSE, Aggregate, Comprehension, Ident, Literal, Node
from ._errors import ParseError
from ._values import Value

_SORT_INPUT = "@__sortBy_input__"
_TARGET = "@target"
# Like cel-go, `optMap` copies its target, so each further `.optMap()` doubles the tree. A target
# with more nodes than this is bound to a variable instead, which gives the same result.
_MAX_COPIED = 100


@dataclass(frozen=True, slots=True)
class Factory:
    """Creates the nodes that replace the call at `offset`."""

    offset: int

    @property
    def result(self) -> Node:
        """A new node that reads the accumulator of a loop."""
        return Ident(ACCUMULATOR, offset=self.offset)

    def literal(self, value: Value) -> Node:
        """Create a literal."""
        return Literal(value, offset=self.offset)

    def list_of(self, *items: Node) -> Node:
        """Create a list."""
        return Aggregate([ast.Entry(item) for item in items], offset=self.offset)

    def empty_map(self) -> Node:
        """Create a map without entries."""
        return Aggregate([], is_map=True, offset=self.offset)

    def call(self, function: str, *args: Node, target: Node | None = None) -> Node:
        """Create a call of a function or operator or, with a target, of a method."""
        return ast.Call(function, [*args], target, offset=self.offset)

    def bind(self, name: str, value: Node, result: Node) -> Node:
        """Create a comprehension that does not loop, but binds a name to a value in `result`."""
        stop = self.literal(False)
        same = Ident(name, offset=self.offset)
        parts = (self.list_of(), "#unused", "", name, value, stop, same, result)
        return Comprehension(*parts, is_bind=True, offset=self.offset)


#: Expands a call, given its target and arguments; None means that it is not a macro call.
Macro = Callable[[Factory, Node | None, list[Node]], Node | None]
#: Returns the initial accumulator of a loop, the condition to continue, and the next accumulator,
#: given the variables and the other arguments of the macro.
_Body = Callable[[Factory, list[Node], list[Node]], tuple[Node, Node, Node]]


def _name(node: Node) -> str:
    if not isinstance(node, Ident):
        raise ParseError(node.offset, "the variable of a macro must be a simple name")
    return node.name


def _loop(count: int, body: _Body) -> Macro:
    """Return a macro that loops over its target with `count` variables."""

    def expand(new: Factory, target: Node | None, args: list[Node]) -> Node:
        assert target is not None
        variables = args[:count]
        names = [_name(argument) for argument in args[:count]]
        for index, name in enumerate(names):
            if name in names[:index]:
                raise ParseError(variables[index].offset, f"duplicate variable name: {name}")
            if name in (ACCUMULATOR, "__result__"):
                raise ParseError(variables[index].offset, f"{name} is the result of the loop")
        parts = body(new, variables, args[count:])
        name, second = [*names, ""][:2]
        return Comprehension(
            target, name, second, ACCUMULATOR, *parts, new.result, offset=new.offset
        )

    return expand


def _all(new: Factory, _: list[Node], rest: list[Node]) -> tuple[Node, Node, Node]:
    is_open = new.call(NOT_STRICTLY_FALSE, new.result)
    return new.literal(True), is_open, new.call("_&&_", new.result, *rest)


def _exists(new: Factory, _: list[Node], rest: list[Node]) -> tuple[Node, Node, Node]:
    is_open = new.call(NOT_STRICTLY_FALSE, new.call("!_", new.result))
    return new.literal(False), is_open, new.call("_||_", new.result, *rest)


def _count(new: Factory, _: list[Node], rest: list[Node]) -> tuple[Node, Node, Node]:
    incremented = new.call("_+_", new.result, new.literal(1))
    return new.literal(0), new.literal(True), _if(new, rest, incremented)


def _collect(new: Factory, _: list[Node], rest: list[Node]) -> tuple[Node, Node, Node]:
    *condition, item = rest
    extended = new.call("_+_", new.result, new.list_of(item))
    return new.list_of(), new.literal(True), _if(new, condition, extended)


def _filter(new: Factory, variables: list[Node], rest: list[Node]) -> tuple[Node, Node, Node]:
    return _collect(new, variables, [*rest, *variables])


def _collect_map(new: Factory, variables: list[Node], rest: list[Node]) -> tuple[Node, Node, Node]:
    *condition, value = rest
    extended = new.call("cel.@mapInsert", new.result, variables[0], value)
    return new.empty_map(), new.literal(True), _if(new, condition, extended)


def _collect_entries(new: Factory, _: list[Node], rest: list[Node]) -> tuple[Node, Node, Node]:
    *condition, entry = rest
    extended = new.call("cel.@mapInsert", new.result, entry)
    return new.empty_map(), new.literal(True), _if(new, condition, extended)


def _if(new: Factory, condition: list[Node], step: Node) -> Node:
    """Return a loop step that runs `step` only for items for which the condition is true.

    `condition` contains one node, or is empty if the step always runs.
    """
    return new.call("_?_:_", *condition, step, new.result) if condition else step


def _exists_one(count: int) -> Macro:
    def expand(new: Factory, target: Node | None, args: list[Node]) -> Node | None:
        loop = _loop(count, _count)(new, target, args)
        assert isinstance(loop, Comprehension)
        loop.result = new.call("_==_", new.result, new.literal(1))
        return loop

    return expand


def _has(new: Factory, _: Node | None, args: list[Node]) -> Node:
    (argument,) = args
    if not isinstance(argument, ast.Select) or argument.test:
        raise ParseError(argument.offset, "has() takes a field selection such as has(a.b)")
    return ast.Select(argument.operand, argument.field, test=True, offset=new.offset)


def _bind(new: Factory, target: Node | None, args: list[Node]) -> Node | None:
    if not isinstance(target, Ident) or target.name != "cel":
        return None
    return new.bind(_name(args[0]), args[1], args[2])


def _opt_flat_map(new: Factory, target: Node | None, args: list[Node]) -> Node:
    assert target is not None
    if next(islice(ast.walk(target), _MAX_COPIED, None), None):
        mapped = _opt_flat_map(new, Ident(_TARGET, offset=new.offset), args)
        return new.bind(_TARGET, target, mapped)
    value = new.call("value", target=copy.deepcopy(target))
    mapped = new.bind(_name(args[0]), value, args[1])
    return new.call("_?_:_", new.call("hasValue", target=target), mapped, new.call("optional.none"))


def _opt_map(new: Factory, target: Node | None, args: list[Node]) -> Node:
    return _opt_flat_map(new, target, [args[0], new.call("optional.of", args[1])])


def _sort_by(new: Factory, target: Node | None, args: list[Node]) -> Node:
    assert target is not None
    if isinstance(target, Literal) or (isinstance(target, Aggregate) and target.is_map):
        raise ParseError(target.offset, "sortBy needs a list")
    keys = _loop(1, _collect)(new, Ident(_SORT_INPUT, offset=new.offset), args)
    assert keys is not None
    unsorted = Ident(_SORT_INPUT, offset=new.offset)
    return new.bind(_SORT_INPUT, target, new.call("@sortByAssociatedKeys", keys, target=unsorted))


#: Macros by name, number of arguments, and whether they are methods.
Macros = dict[tuple[str, int, bool], Macro]
STANDARD: Macros = {
    ("has", 1, False): _has,
    ("all", 2, True): _loop(1, _all),
    ("exists", 2, True): _loop(1, _exists),
    ("exists_one", 2, True): _exists_one(1),
    ("map", 2, True): _loop(1, _collect),
    ("map", 3, True): _loop(1, _collect),
    ("filter", 2, True): _loop(1, _filter),
    ("bind", 3, True): _bind,
    ("optMap", 2, True): _opt_map,
    ("optFlatMap", 2, True): _opt_flat_map,
}
SORTING: Macros = {("sortBy", 2, True): _sort_by}
TWO_VARIABLES: Macros = {
    ("all", 3, True): _loop(2, _all),
    ("exists", 3, True): _loop(2, _exists),
    ("existsOne", 3, True): _exists_one(2),
    ("exists_one", 3, True): _exists_one(2),
    ("transformList", 3, True): _loop(2, _collect),
    ("transformList", 4, True): _loop(2, _collect),
    ("transformMap", 3, True): _loop(2, _collect_map),
    ("transformMap", 4, True): _loop(2, _collect_map),
    ("transformMapEntry", 3, True): _loop(2, _collect_entries),
    ("transformMapEntry", 4, True): _loop(2, _collect_entries),
}
