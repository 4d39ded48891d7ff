"""Find attributes and capacities that a selector reads without checking that they exist.

`has(x) && x == 1` is safe in either order, because `&&` ignores an error on one side if the other
side is false. Likewise, a side of `||` can rely on what exists if the other side is false.

No function here calls itself, because a valid selector can be deeper than Python's call stack.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from functools import reduce

from draplugin.cel._ast import Call, Comprehension, Ident, Literal, Node, Select, children, walk

# Paths that are known to exist.
Known = frozenset[str]
_NONE: Known = frozenset()
# Names that `cel.bind` defines, with their values.
Names = dict[str, Node]
#: A path that `unguarded` returns: `attributes` or `capacity`, the domain, and the name.
LEAF = re.compile(r'device\.(attributes|capacity)\["([^"]*)"\]\.([^.]*)')


def unguarded(root: Node) -> list[str]:
    """Return the attributes and capacities that are read without a check, without duplicates."""
    return list(dict.fromkeys(_reads(root)))


def names_read(root: Node) -> list[tuple[str, str, str]]:
    """Return (group, domain, name) of each attribute and capacity that the expression reads.

    The group is `attributes` or `capacity`.
    """
    paths = dict.fromkeys(_paths(root))
    return [(match[1], match[2], match[3]) for path in paths if (match := LEAF.match(path))]


def _paths(root: Node) -> Iterator[str]:
    for node, names in with_names(root):
        path = path_of(node, names)
        if path is None and isinstance(node, Call) and node.function in ("_?._", "_[?_]"):
            path = path_of(replace(node, function="_[_]"), names)
        if path is not None:
            yield path


def with_names(root: Node) -> Iterator[tuple[Node, Names]]:
    """Yield every node of a tree, with the names that `cel.bind` defines there."""
    stack: list[tuple[Node, Names]] = [(root, {})]
    while stack:
        node, names = stack.pop()
        if isinstance(node, Comprehension) and node.is_bind:
            names = {**names, node.accumulator: node.initial}
        yield node, names
        stack.extend((child, names) for child in reversed([*children(node)]))


def reads_driver(root: Node) -> bool:
    """Return whether the expression reads `device.driver`."""
    return any(
        isinstance(node, Select) and path_of(node, {}) == "device.driver" for node in walk(root)
    )


def path_of(node: Node, names: Names) -> str | None:
    """Return the path that a node reads, such as `device.attributes["d"].x`, otherwise None.

    Names that `cel.bind` defines are resolved.
    """
    steps: list[Node] = []
    resolved = set()
    while True:
        match node:
            case Ident(name) if name in names and name not in resolved:
                resolved.add(name)
                node = names[name]
            case Ident("device"):
                return reduce(_extended, reversed(steps), "device")
            case Select(operand) | Call("_[_]", [operand, Literal()]):
                steps.append(node)
                node = operand
            case _:
                return None


def _extended(path: str, step: Node) -> str:
    """Return the path after a field selection or an index with a literal."""
    match step:
        case Call(_, [_, Literal(key)]):
            return f"{path}.{key}" if path.count(".") > 1 else f'{path}["{key}"]'
    assert isinstance(step, Select)
    return f"{path}.{step.field}"


def _reads(root: Node) -> Iterator[str]:
    stack: list[tuple[Node, Known, Names]] = [(root, _NONE, {})]
    while stack:
        node, known, names = stack.pop()
        if isinstance(node, Select) and node.test:
            stack.append((node.operand, known, names))
        elif (path := path_of(node, names)) is not None:
            # Only an attribute or capacity can be missing: an unknown domain is an empty map.
            if LEAF.match(path) and path not in known:
                yield path
        elif isinstance(node, Comprehension) and node.is_bind:
            stack.append((node.result, known, {**names, node.accumulator: node.initial}))
        else:
            stack.extend((*pair, names) for pair in reversed([*_with_known(node, known, names)]))


def _with_known(node: Node, known: Known, names: Names) -> Iterator[tuple[Node, Known]]:
    """Yield each child of a node, with the paths that it can safely assume to exist.

    In `has(x) && x == 1`, the right side can assume `x`, because an error there is ignored if `x`
    is missing.
    """
    match node:
        case Call("_&&_" | "_||_", [left, right]):
            value = node.function == "_&&_"
            yield left, known | _implied(right, names, value)
            yield right, known | _implied(left, names, value)
        case Call("_?_:_", [condition, if_true, if_false]):
            yield condition, known
            yield if_true, known | _implied(condition, names, True)
            yield if_false, known | _implied(condition, names, False)
        case Call("_?._" | "_[?_]", [operand, _]):
            if path_of(operand, names) is None:
                yield operand, known
        case _:
            yield from ((child, known) for child in children(node))


def _implied(node: Node, names: Names, value: bool) -> Known:
    """Return the paths that must exist if the expression `node` evaluates to `value`."""
    paths = set()
    stack = [(node, value)]
    while stack:
        node, value = stack.pop()
        match node:
            case Call("!_", [negated]):
                stack.append((negated, not value))
            case Call(function, [left, right]) if function == ("_&&_" if value else "_||_"):
                stack += [(left, value), (right, value)]
            case Select(operand, name, test=True) | Call("@in", [Literal(name), operand]) if value:
                if path := path_of(operand, names):
                    paths.add(f"{path}.{name}")
    return frozenset(paths)
