"""The API server's estimate of what an expression can cost.

The API server refuses a new expression whose estimate exceeds the limit. The cost depends on the
sizes of strings, lists and maps, and each size is a range. A literal has an exact size. A value of
the device has the range that its declaration allows. Any other size is unbounded. A path
(`device.attributes.@values.x`) leads from an expression back to the declaration. Rules: cel-go
checker/cost.go, ext/lists.go, ext/sets.go at v0.29; k8s.io/apiserver/pkg/cel/library cost.go
(`EstimateCallCost`) at v0.37.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from draplugin.cel._ast import (
    ACCUMULATOR,
    Aggregate,
    Call,
    Comprehension,
    Ident,
    Literal,
    Node,
    Select,
)
from draplugin.cel._functions.library import Overload
from draplugin.cel._types import Type
from draplugin.cel._values import size

PER_CHARACTER = 0.1
PER_PATTERN_CHARACTER = 0.25
NEW_LIST = 10
NEW_MAP = 30
MAX = 2**64 - 1
# The length that the estimate assumes for the regular expression of a named format.
_NAME_PATTERN = 128
_SCALARS = frozenset({"bool", "double", "duration", "int", "timestamp", "uint"})
_TEXTS = frozenset({"string", "bytes"})


class Range(NamedTuple):
    """A range of sizes or costs from `least` to `most`; sums and products saturate at 2**64 - 1."""

    least: int
    most: int

    def plus(self, other: Range) -> Range:
        """Return the sum of two ranges."""
        return Range(min(self.least + other.least, MAX), min(self.most + other.most, MAX))

    def times(self, other: Range) -> Range:
        """Return the product of two ranges."""
        return Range(min(self.least * other.least, MAX), min(self.most * other.most, MAX))

    def scaled(self, factor: float) -> Range:
        """Return the range multiplied by a factor, rounded up."""
        return Range(_scaled(self.least, factor), _scaled(self.most, factor))

    def union(self, other: Range) -> Range:
        """Return the smallest range that covers both ranges."""
        return Range(min(self.least, other.least), max(self.most, other.most))


def _scaled(number: int, factor: float) -> int:
    product = float(number) * factor
    return MAX if product >= 2.0**64 else min(math.ceil(product), MAX)


def fixed(number: int) -> Range:
    """Return the range that contains only this number."""
    return Range(number, number)


ZERO = fixed(0)
ONE = fixed(1)
UNKNOWN = Range(0, MAX)
Path = tuple[str, ...]
# The limits of resource.k8s.io for the parts of a device, by their path.
_DECLARED = {
    "": 0,
    "driver": 63,
    "allowMultipleAllocations": 1,
    **{
        f"{part}{path}": most
        for part, value in (("attributes", 64), ("capacity", 0))
        for path, most in {
            "": 32,
            " @keys": 63,
            " @values": 32,
            " @values @keys": 32,
            " @values @values": value,
        }.items()
    },
}


def size_of(path: Path) -> Range | None:
    """Return the size range that the API allows for the part of `device` at `path`, or None."""
    if path[:1] != ("device",):
        return None
    # The server's estimator does not tell the items of a list from the values of a map.
    names = ["@values" if name == "@items" else name for name in path[1:]]
    if names[:2] == ["attributes", "@values"] and len(names) == 3 and names[2] != "@keys":
        names[2] = "@values"
    most = _DECLARED.get(" ".join(names))
    return None if most is None else Range(0, most)


@dataclass(frozen=True, slots=True)
class _Entries:
    """Sizes of the keys and values (or items) that a container holds."""

    kind: str
    key: Range
    value: Range


@dataclass(frozen=True, slots=True)
class _Local:
    path: Path
    size: Range | None
    entries: _Entries | None


@dataclass(frozen=True, slots=True)
class _Arg:
    """The facts about an argument on which the cost of a call can depend: path, type and size."""

    node: Node | None
    path: Path
    type: Type
    size: Range | None


@dataclass(frozen=True, slots=True)
class _Price:
    cost: Range
    size: Range | None = None


def worst_case(root: Node) -> int:
    """Return the highest cost that the API server estimates for a type-checked expression."""
    return _Estimator().cost(root).most


@dataclass(slots=True)
class _Estimator:
    paths: dict[Node, Path] = field(default_factory=dict)
    sizes: dict[Node, Range] = field(default_factory=dict)
    entries: dict[Node, _Entries] = field(default_factory=dict)
    locals: dict[str, list[_Local]] = field(default_factory=dict)

    def cost(self, node: Node) -> Range:
        match node:
            case Ident():
                self.paths[node] = self._path(node) or (node.name,)
                return ONE
            case Select():
                return self._select(node)
            case Call():
                return self._call(node)
            case Aggregate():
                return self._map(node) if node.is_map else self._list(node)
            case Comprehension():
                return self._bind(node) if node.is_bind else self._loop(node)
        return ZERO

    def _path(self, node: Node) -> Path:
        if isinstance(node, Ident):
            local = self._local(node.name)
            if local is not None:
                return local.path
        return self.paths.get(node, ())

    def _local(self, name: str) -> _Local | None:
        stack = self.locals.get(name)
        return stack[-1] if stack else None

    def _push(self, name: str, local: _Local) -> None:
        self.locals.setdefault(name, []).append(local)

    def _pop(self, *names: str) -> None:
        for name in filter(None, names):
            self.locals[name].pop()

    def _select(self, node: Select) -> Range:
        operand = self.cost(node.operand)
        if node.type.kind == "type" or node.test:
            return operand
        self.paths[node] = (*self._path(node.operand), node.field)
        priced = node.operand.type.kind in ("map", "struct", "param")
        return operand.plus(ONE) if priced else operand

    def _list(self, node: Aggregate) -> Range:
        total = ZERO
        item = ZERO if not node.entries else Range(MAX, 0)
        for part in (entry.value for entry in node.entries):
            total = total.plus(self.cost(part))
            item = item.union(self.size_or_unknown(part))
        self.entries[node] = _Entries("list", ONE, item)
        return total.plus(fixed(NEW_LIST))

    def _map(self, node: Aggregate) -> Range:
        total = ZERO
        key = value = ZERO if not node.entries else Range(MAX, 0)
        for entry in node.entries:
            assert entry.key is not None
            total = total.plus(self.cost(entry.key)).plus(self.cost(entry.value))
            key = key.union(self.size_or_unknown(entry.key))
            value = value.union(self.size_or_unknown(entry.value))
        self.entries[node] = _Entries("map", key, value)
        return total.plus(fixed(NEW_MAP))

    def _bind(self, node: Comprehension) -> Range:
        total = self.cost(node.over).plus(self.cost(node.initial))
        self._push(node.accumulator, self._named(node.initial))
        total = total.plus(self.cost(node.result))
        self._pop(node.accumulator)
        self._copy(node, node.result)
        return total

    def _named(self, node: Node) -> _Local:
        return _Local(self._path(node), self.size(node), self._entries(node))

    def _copy(self, target: Node, source: Node) -> None:
        found = self.size(source)
        entries = self._entries(source)
        if found is not None:
            self.sizes[target] = found
        if entries is not None:
            self.entries[target] = entries

    def _loop(self, node: Comprehension) -> Range:
        total = self.cost(node.over).plus(self.cost(node.initial))
        self._push(node.accumulator, self._named(node.initial))
        self._push_variables(node)
        per_iteration = self.cost(node.condition)
        per_iteration = self.cost(node.step).plus(per_iteration)
        self._pop(node.var, node.var2)
        total = total.plus(self.cost(node.result))
        self._pop(node.accumulator)
        count = self.size_or_unknown(node.over)
        self._size_of_loop(node, count)
        return total.plus(count.times(per_iteration))

    def _size_of_loop(self, node: Comprehension, count: Range) -> None:
        if isinstance(node.initial, Literal):
            found = self.size(node.initial)
            if found is not None:
                self.sizes[node] = found
        elif isinstance(node.initial, Aggregate):
            self.sizes[node] = count
            entries = self._entries(node.step)
            if entries is not None:
                self.entries[node] = entries

    def _push_variables(self, node: Comprehension) -> None:
        entries = self._entries(node.over)
        is_list = (entries.kind if entries else node.over.type.kind) == "list"
        path = self._path(node.over)
        key = _Local(
            (*path, "@indices" if is_list else "@keys"), entries.key if entries else None, None
        )
        value = _Local(
            (*path, "@items" if is_list else "@values"), entries.value if entries else None, None
        )
        if node.var2:
            self._push(node.var, key)
            self._push(node.var2, value)
        else:
            self._push(node.var, value if is_list else key)

    def size_or_unknown(self, node: Node) -> Range:
        """Return the size range of an expression, or an unbounded range if it is not known."""
        return self.size(node) or UNKNOWN

    def size(self, node: Node) -> Range | None:
        if node in self.sizes:
            return self.sizes[node]
        written = _written_size(node)
        if written is not None:
            return fixed(written)
        declared = size_of(self._path(node))
        if declared is not None:
            self.sizes[node] = declared
            return declared
        if _is_scalar(node.type):
            return ONE
        local = self._local(node.name) if isinstance(node, Ident) else None
        return local.size if local is not None else None

    def _entries(self, node: Node) -> _Entries | None:
        if node in self.entries:
            return self.entries[node]
        local = self._local(node.name) if isinstance(node, Ident) else None
        return local.entries if local is not None else None

    def _arg(self, node: Node) -> _Arg:
        path = self._path(node)
        if path and path[0] in (ACCUMULATOR, "__result__"):
            path = ()
        return _Arg(node, path, node.type, self.size(node))

    def _call(self, node: Call) -> Range:
        if node.function == "dyn":
            return self._dyn(node)
        costs = []
        args = []
        for argument in node.args:
            costs.append(self.cost(argument))
            args.append(self._arg(argument))
        total = ZERO
        target = None
        if node.target is not None:
            total = self.cost(node.target)
            target = self._arg(node.target)
        price = self._over_overloads(node, target, args, costs)
        if price.size is not None:
            self.sizes[node] = price.size
        return total.plus(price.cost)

    def _dyn(self, node: Call) -> Range:
        (argument,) = node.args
        cost = self.cost(argument)
        self._copy(node, argument)
        return cost.plus(ONE)

    def _over_overloads(
        self, node: Call, target: _Arg | None, args: list[_Arg], costs: list[Range]
    ) -> _Price:
        """Return the ranges of cost and result size over all overloads that the call may run."""
        total: Range | None = None
        found: Range | None = None
        for overload in map(_identifier, node.overloads) if node.overloads else [node.function]:
            price = self._price(node, overload, target, args, costs)
            total = price.cost if total is None else total.union(price.cost)
            if price.size is not None:
                found = price.size if found is None else found.union(price.size)
            item = _INDEXES.get(overload)
            if item is not None:
                entries = self._entries(node.args[0])
                found = entries.value if entries is not None else None
                self.paths[node] = (*self._path(node.args[0]), item)
            if found is None:
                found = self.size(node)
        assert total is not None
        return _Price(total, found)

    def _price(
        self, node: Call, overload: str, target: _Arg | None, args: list[_Arg], costs: list[Range]
    ) -> _Price:
        if overload in ("_&&_", "_||_"):
            return _Price(Range(costs[0].least, costs[0].plus(costs[1]).most))
        if overload == "_?_:_":
            return self._conditional(node, args, costs)
        price = self._function(node, overload, target, args)
        total = price.cost
        for cost in costs:
            total = total.plus(cost)
        return _Price(total, price.size)

    def _conditional(self, node: Call, args: list[_Arg], costs: list[Range]) -> _Price:
        left = self._entries(node.args[1])
        right = self._entries(node.args[2])
        if left is not None and right is not None:
            self.entries[node] = _merged(left, right)
        result = (args[1].size or UNKNOWN).union(args[2].size or UNKNOWN)
        return _Price(costs[0].plus(costs[1].union(costs[2])), result)

    def _function(self, node: Call, overload: str, target: _Arg | None, args: list[_Arg]) -> _Price:
        by_overload = _EXTENDED.get(overload)
        if by_overload is not None:
            found = by_overload(self, target, args)
            if found is not None:
                return found
        by_name = _KUBERNETES.get(node.function)
        if by_name is not None:
            found = by_name(self, target, args, overload)
            if found is not None:
                return found
        standard = _STANDARD.get(overload)
        if standard is not None:
            return standard(self, node, target, args)
        return _Price(ONE)

    def size_range(self, arg: _Arg) -> Range:
        """Return the size range of an argument from its expression or declaration, or unbounded."""
        return arg.size or size_of(arg.path) or UNKNOWN

    def items(self, arg: _Arg) -> _Arg | None:
        """Return an argument that stands for the items of a list, or None if they have no type."""
        if not arg.type.params:
            return None
        path = (*arg.path, "@items") if arg.path else ()
        return _Arg(None, path, arg.type.params[0], None)

    def joined(self, node: Call) -> None:
        """Record the size range of the items of a concatenation of two lists."""
        left = self._entries(node.args[0])
        right = self._entries(node.args[1])
        if left is not None and right is not None:
            self.entries[node] = _merged(left, right)


def _merged(a: _Entries, b: _Entries) -> _Entries:
    return _Entries(a.kind, a.key.union(b.key), a.value.union(b.value))


def _written_size(node: Node) -> int | None:
    if isinstance(node, Aggregate):
        return len(node.entries)
    if isinstance(node, Literal):
        found = size(node.value)
        return 1 if found is None else found
    return None


def _is_scalar(t: Type) -> bool:
    if t.name == "optional_type":
        return _is_scalar(t.params[0])
    return t.kind in _SCALARS


def _identifier(overload: Overload) -> str:
    """Return the key of an overload in this module's cost tables.

    The key is the function's name, followed by the type of its first or last parameter if the
    tables distinguish them.
    """
    is_sort = overload.name in ("sort", "@sortByAssociatedKeys")
    if is_sort and overload.params[-1].params[0].kind in _TEXTS:
        return "sort texts"
    kinds = [param.kind for param in overload.params] or [""]
    names = (f"{overload.name} {kinds[0]}", f"{overload.name} ... {kinds[-1]}")
    return next((name for name in names if name in _NAMED), overload.name)


_INDEXES = {"_[_] list": "@items", "_[_] map": "@values"}


def _scan(found: Range, factor: float = PER_CHARACTER) -> Range:
    return found.scaled(factor)


def _size(arg: _Arg) -> Range:
    return arg.size or UNKNOWN


def _affix(_: _Estimator, __: Call, ___: _Arg | None, args: list[_Arg]) -> _Price:
    return _Price(_scan(_size(args[0])))


def _to_bytes(_: _Estimator, __: Call, ___: _Arg | None, args: list[_Arg]) -> _Price:
    found = _size(args[0])
    return _Price(_scan(found), Range(found.least, found.most * 4 & MAX))


def _from_bytes(_: _Estimator, __: Call, ___: _Arg | None, args: list[_Arg]) -> _Price:
    found = _size(args[0])
    return _Price(_scan(found), Range(found.least // 4, found.most))


def _quoted(_: _Estimator, __: Call, ___: _Arg | None, args: list[_Arg]) -> _Price:
    found = _size(args[0])
    return _Price(_scan(found), Range(found.least + 2 & MAX, found.most * 2 + 2 & MAX))


def _in_list(_: _Estimator, __: Call, ___: _Arg | None, args: list[_Arg]) -> _Price:
    return _Price(_size(args[1]).scaled(1))


def _format(_: _Estimator, __: Call, target: _Arg | None, ___: list[_Arg]) -> _Price:
    assert target is not None
    return _Price(_scan(_size(target)))


def _pattern(text: Range, pattern: Range) -> Range:
    return _scan(text.plus(ONE)).times(pattern.scaled(PER_PATTERN_CHARACTER))


def _matches(_: _Estimator, __: Call, target: _Arg | None, args: list[_Arg]) -> _Price:
    text, pattern = [*([target] if target else []), *args]
    return _Price(_pattern(_size(text), _size(pattern)))


def _contains(_: _Estimator, __: Call, target: _Arg | None, args: list[_Arg]) -> _Price:
    assert target is not None
    return _Price(_scan(_size(target)).times(_scan(_size(args[0]))))


def _compared(_: _Estimator, __: Call, ___: _Arg | None, args: list[_Arg]) -> _Price:
    most = min(_size(args[0]).most, _size(args[1]).most)
    return _Price(_scan(Range(1 if most else 0, most)))


def _added(text: bool) -> Callable[..., _Price]:
    def price(estimator: _Estimator, node: Call, _: _Arg | None, args: list[_Arg]) -> _Price:
        found = _size(args[0]).plus(_size(args[1]))
        estimator.joined(node)
        return _Price(_scan(found) if text else ONE, found)

    return price


_STANDARD: dict[str, Callable[..., _Price]] = {
    "startsWith": _affix,
    "endsWith": _affix,
    "bytes string": _to_bytes,
    "string bytes": _from_bytes,
    "strings.quote": _quoted,
    "format": _format,
    "@in ... list": _in_list,
    "matches": _matches,
    "contains": _contains,
    "_+_ string": _added(text=True),
    "_+_ bytes": _added(text=True),
    "_+_ list": _added(text=False),
    "_==_": _compared,
    "_!=_": _compared,
    **{
        f"{order} {kind}": _compared
        for order in ("_<_", "_>_", "_<=_", "_>=_")
        for kind in ("string", "bytes")
    },
}


def _find(estimator: _Estimator, target: _Arg | None, args: list[_Arg], _: str) -> _Price | None:
    if target is None:
        return None
    text = estimator.size_range(target)
    cost = _pattern(text, estimator.size_range(args[0]))
    return _Price(cost, Range(0, text.most))


def _search(
    estimator: _Estimator, target: _Arg | None, _: list[_Arg], __: str, includes: bool = False
) -> _Price | None:
    if target is None:
        return None
    length = estimator.size_range(target)
    item = estimator.items(target)
    if item is None:
        # The target is a string or, for includes(), a value that may turn out to be a list.
        return _Price(length.times(ONE) if includes else _scan(length))
    per_item = ONE
    if item.type.kind in _TEXTS:
        per_item = per_item.plus(_scan(estimator.size_range(item)))
    return _Price(length.times(per_item))


def _includes(
    estimator: _Estimator, target: _Arg | None, args: list[_Arg], name: str
) -> _Price | None:
    return _search(estimator, target, args, name, includes=True)


def _scanned_target(
    estimator: _Estimator, target: _Arg | None, _: list[_Arg], __: str
) -> _Price | None:
    if target is None:
        return None
    found = estimator.size_range(target)
    return _Price(_scan(found), found)


def _scanned_argument(
    estimator: _Estimator, _: _Arg | None, args: list[_Arg], __: str
) -> _Price | None:
    return _Price(_scan(estimator.size_range(args[0]))) if args else None


def _url(estimator: _Estimator, _: _Arg | None, args: list[_Arg], __: str) -> _Price | None:
    found = estimator.size_range(args[0])
    return _Price(_scan(found), found)


def _replace(estimator: _Estimator, target: _Arg | None, args: list[_Arg], _: str) -> _Price | None:
    if target is None:
        return None
    text, old, new = (estimator.size_range(arg) for arg in (target, args[0], args[1]))
    count_least, kept_least = _replaced_least(text, old, new)
    count_most, kept_most = _replaced_most(text, old, new)
    result = Range(count_least, count_most).times(new).plus(Range(kept_least, kept_most))
    return _Price(_scan(text, 2 * PER_CHARACTER), result)


def _replaced_most(text: Range, old: Range, new: Range) -> tuple[int, int]:
    if old.least == 0:
        return min(text.most + 1, MAX), text.most
    if new.most <= old.least:
        return 0, text.most
    return _ceil(text.most, old.least), 0


def _replaced_least(text: Range, old: Range, new: Range) -> tuple[int, int]:
    if old.most == 0:
        return min(text.least + 1, MAX), text.least
    if old.most <= new.least:
        return 0, text.least
    return _ceil(text.least, old.most), 0


def _ceil(a: int, b: int) -> int:
    return min(math.ceil(float(a) / float(b)), MAX)


def _split(estimator: _Estimator, target: _Arg | None, args: list[_Arg], _: str) -> _Price | None:
    if target is None:
        return None
    text = estimator.size_range(target)
    most = text.most
    if len(args) > 1 and isinstance(args[1].node, Literal) and isinstance(args[1].node.value, int):
        most = args[1].node.value & MAX
    return _Price(_scan(text, 2 * PER_CHARACTER), Range(0, most))


def _join(estimator: _Estimator, target: _Arg | None, args: list[_Arg], _: str) -> _Price | None:
    if target is None:
        return None
    length = estimator.size_range(target)
    item = estimator.items(target)
    found = length.times(estimator.size_range(item)) if item is not None else ZERO
    if args:
        between = Range(max(length.least - 1, 0), max(length.most - 1, 0))
        found = found.plus(estimator.size_range(args[0]).times(between))
    return _Price(_scan(found), found)


def _canonical(estimator: _Estimator, _: _Arg | None, args: list[_Arg], __: str) -> _Price | None:
    return _Price(_scan(estimator.size_range(args[0]), 2 * PER_CHARACTER))


_BYTES = Range(4, 16)


def _contains_ip(
    estimator: _Estimator, _: _Arg | None, args: list[_Arg], overload: str
) -> _Price | None:
    cost = _scan(_BYTES.plus(_BYTES))
    if overload == "containsIP ... string":
        cost = cost.plus(_scan(estimator.size_range(args[0])))
    return _Price(cost)


def _contains_cidr(
    estimator: _Estimator, _: _Arg | None, args: list[_Arg], overload: str
) -> _Price | None:
    cost = _scan(_BYTES.plus(_BYTES)).plus(_scan(_BYTES)).plus(ONE)
    if overload == "containsCIDR ... string":
        cost = cost.plus(_scan(estimator.size_range(args[0])))
    return _Price(cost)


def _validate(estimator: _Estimator, _: _Arg | None, args: list[_Arg], __: str) -> _Price | None:
    text = _scan(estimator.size_range(args[0]))
    return _Price(text.scaled(_NAME_PATTERN * PER_PATTERN_CHARACTER))


def _one(*_: object) -> _Price:
    return _Price(ONE)


def _equality(_: _Estimator, __: _Arg | None, args: list[_Arg], ___: str) -> _Price | None:
    if args[0].type != args[1].type:
        return None
    name = args[0].type.name
    if name in ("net.IP", "net.CIDR", "kubernetes.Quantity", "kubernetes.Semver"):
        return _Price(ONE)
    if name == "kubernetes.NamedFormat":
        return _Price(_scan(Range(1, 64)))
    if name == "kubernetes.URL":
        found = ONE
        if args[1].size is not None:
            found = args[1].size
        return _Price(_scan(Range(1, found.most)))
    return None


#: The cost rules that Kubernetes defines by function name. If a rule returns None, the standard
#: rules of CEL apply.
_KUBERNETES: dict[str, Callable[..., _Price | None]] = {
    **dict.fromkeys(("find", "findAll"), _find),
    **dict.fromkeys(("isSorted", "sum", "max", "min", "indexOf", "lastIndexOf"), _search),
    "includes": _includes,
    "url": _url,
    **dict.fromkeys(("lowerAscii", "upperAscii", "substring", "trim"), _scanned_target),
    "replace": _replace,
    "split": _split,
    "join": _join,
    **dict.fromkeys(
        ("ip", "cidr", "isIP", "isCIDR", "quantity", "isQuantity", "semver", "isSemver"),
        _scanned_argument,
    ),
    "ip.isCanonical": _canonical,
    "containsIP": _contains_ip,
    "containsCIDR": _contains_cidr,
    "validate": _validate,
    "_==_": _equality,
    **dict.fromkeys(
        (
            *("masked", "prefixLength", "family", "isUnspecified", "isLoopback"),
            *("isLinkLocalMulticast", "isLinkLocalUnicast", "isGlobalUnicast", "format.named"),
            *("sign", "asInteger", "isInteger", "asApproximateFloat", "isGreaterThan"),
            *("isLessThan", "compareTo", "add", "sub", "major", "minor", "patch"),
            *("getScheme", "getHostname", "getHost", "getPort", "getEscapedPath", "getQuery"),
        ),
        _one,
    ),
}


def _new_list(factor: float, length: Range) -> _Price:
    return _Price(length.scaled(factor).plus(fixed(1 + NEW_LIST)), length)


def _number(arg: _Arg, default: int) -> int:
    node = arg.node
    if not isinstance(node, Literal) or type(node.value) is not int:
        return default
    return max(node.value, 0)


def _slice(estimator: _Estimator, target: _Arg | None, args: list[_Arg]) -> _Price | None:
    assert target is not None
    start = _number(args[0], 0)
    end = _number(args[1], estimator.size_range(target).most)
    return _new_list(1, fixed(end - start & MAX))


def _range(_: _Estimator, __: _Arg | None, args: list[_Arg]) -> _Price | None:
    return _new_list(1, fixed(_number(args[0], MAX)))


def _reverse(estimator: _Estimator, target: _Arg | None, _: list[_Arg]) -> _Price | None:
    assert target is not None
    return _new_list(1, estimator.size_range(target))


def _flatten(estimator: _Estimator, target: _Arg | None, args: list[_Arg]) -> _Price | None:
    assert target is not None
    depth = _number(args[0], MAX) if args else 1
    return _new_list(float(depth), estimator.size_range(target))


def _squared(factor: float) -> Callable[..., _Price | None]:
    def price(estimator: _Estimator, target: _Arg | None, args: Sequence[_Arg]) -> _Price | None:
        keys = args[0] if args else target
        assert keys is not None
        found = estimator.size_range(keys)
        return _new_list(factor, found.times(found))

    return price


def _sets(factor: int) -> Callable[..., _Price | None]:
    def price(estimator: _Estimator, _: _Arg | None, args: Sequence[_Arg]) -> _Price | None:
        product = estimator.size_range(args[0]).times(estimator.size_range(args[1]))
        return _Price(product.scaled(factor).plus(ONE))

    return price


_EXTENDED: dict[str, Callable[..., _Price | None]] = {
    "slice": _slice,
    "lists.range": _range,
    "reverse list": _reverse,
    "flatten": _flatten,
    "distinct": _squared(2),
    "sort": _squared(2),
    "@sortByAssociatedKeys": _squared(2),
    "sort texts": _squared(2 + PER_CHARACTER),
    "sets.contains": _sets(1),
    "sets.intersects": _sets(1),
    "sets.equivalent": _sets(2),
}
_NAMED = {*_INDEXES, *_STANDARD, *_EXTENDED, "containsIP ... string", "containsCIDR ... string"}
