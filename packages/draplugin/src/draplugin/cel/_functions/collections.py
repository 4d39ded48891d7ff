"""Functions of lists, maps, sets and optionals.

Rules: cel-go ext/lists.go, ext/sets.go, cel/library.go; k8s.io/apiserver/pkg/cel/library lists.go.
"""

from __future__ import annotations

from functools import cmp_to_key, partial, reduce
from itertools import pairwise

from .. import _values as values
from .._errors import EvaluationError
from .._values import NONE, Duration, Optional, Uint, Value, contains
from .arithmetic import FUNCTIONS as _ARITHMETIC
from .library import COMPARABLE, Library

Items = tuple[Value, ...]
# A longer list would exceed the cost limit of any selector.
_MAX_RANGE = 10_000_000


def _slice(items: Items, start: int, end: int) -> Items:
    if start < 0 or end < 0 or start > end or end > len(items):
        raise EvaluationError(f"cannot slice({start}, {end}) of a list of length {len(items)}")
    return items[start:end]


def _flatten(items: Items, depth: int = 1) -> Items:
    if depth < 0:
        raise EvaluationError("level must be non-negative")
    flat: list[Value] = []
    for item in items:
        if isinstance(item, tuple) and depth > 0:
            flat.extend(_flatten(item, depth - 1))
        else:
            flat.append(item)
    return tuple(flat)


def _sort_by(items: Items, keys: Items) -> Items:
    if len(keys) != len(items):
        raise EvaluationError("the list and its keys must have the same length")
    if keys and any(values.type_name(key) != values.type_name(keys[0]) for key in keys):
        raise EvaluationError("list elements must have the same type")

    def by_key(a: int, b: int) -> int:
        return values.compare(keys[a], keys[b])

    order = sorted(range(len(items)), key=cmp_to_key(by_key))
    return tuple(items[index] for index in order)


def _range(count: int) -> Items:
    if not 0 <= count <= _MAX_RANGE:
        raise EvaluationError(f"lists.range: the length {count} is not supported")
    return tuple(range(count))


def _distinct(items: Items) -> Items:
    distinct: list[Value] = []
    for item in items:
        if not contains(tuple(distinct), item):
            distinct.append(item)
    return tuple(distinct)


def _is_sorted(items: Items) -> bool:
    return all(values.compare(left, right) <= 0 for left, right in pairwise(items))


def _extreme(name: str, sign: int, items: Items) -> Value:
    if not items:
        raise EvaluationError(f"{name} called on empty list")
    best = items[0]
    for item in items[1:]:
        if values.compare(item, best) * sign > 0:
            best = item
    return best


_ZEROS: dict[str, Value] = {"int": 0, "uint": Uint(0), "double": 0.0, "duration": Duration(0)}


def _sum(kind: str, zero: Value, items: Items) -> Value:
    if any(values.type_name(item) != values.type_name(zero) for item in items):
        raise values.no_overload("sum")
    return reduce(_ARITHMETIC[f"_+_({kind}, {kind}) {kind}"], items, zero)


def _index_of(items: Items, item: Value, step: int = 1) -> int:
    """Return the first index of the item or, with `step` -1, the last one."""
    for index in range(len(items))[::step]:
        if values.equal(items[index], item):
            return index
    return -1


def _includes(target: Value, item: Value) -> bool:
    if isinstance(target, tuple):
        return contains(target, item)
    return values.equal(target, item)


def _sets_contain(items: Items, part: Items) -> bool:
    return all(contains(items, item) for item in part)


def _is_zero(value: Value) -> bool:
    if isinstance(value, Duration):
        return value.nanos == 0
    if isinstance(value, Optional):
        return not value.some
    return not value


def _value(optional: Optional) -> Value:
    if not optional.some:
        raise EvaluationError("optional.none() dereference")
    return optional.value


def _unwrap(items: Items) -> Items:
    return tuple(item.value for item in items if isinstance(item, Optional) and item.some)


#: The functions of optional values and sets, and the list functions of Kubernetes' own library.
FUNCTIONS: Library = {
    **dict.fromkeys(("size(list(A)) int", "list(A).size() int"), len),
    **dict.fromkeys(("size(map(A, B)) int", "map(A, B).size() int"), len),
    "@in(A, list(A)) bool": lambda item, items: contains(items, item),
    "@in(A, map(A, B)) bool": lambda key, target: target.has(key),
    **{f"list({kind}).isSorted() bool": _is_sorted for kind in COMPARABLE},
    **{f"list({kind}).max() {kind}": partial(_extreme, "max", 1) for kind in COMPARABLE},
    **{f"list({kind}).min() {kind}": partial(_extreme, "min", -1) for kind in COMPARABLE},
    **{f"list({kind}).sum() {kind}": partial(_sum, kind, zero) for kind, zero in _ZEROS.items()},
    "list(A).indexOf(A) int": _index_of,
    "list(A).lastIndexOf(A) int": partial(_index_of, step=-1),
    "sets.contains(list(T), list(T)) bool": _sets_contain,
    "sets.equivalent(list(T), list(T)) bool": (
        lambda left, right: _sets_contain(left, right) and _sets_contain(right, left)
    ),
    "sets.intersects(list(T), list(T)) bool": lambda left, right: any(
        contains(right, item) for item in left
    ),
    "optional.of(V) optional(V)": Optional,
    "optional.ofNonZeroValue(V) optional(V)": lambda value: (
        NONE if _is_zero(value) else Optional(value)
    ),
    "optional.none() optional(V)": lambda: NONE,
    "optional(V).value() V": _value,
    "optional(V).hasValue() bool": lambda optional: optional.some,
    "list(V).last() optional(V)": lambda items: Optional(items[-1]) if items else NONE,
    "list(V).first() optional(V)": lambda items: Optional(items[0]) if items else NONE,
    "optional.unwrap(list(optional(V))) list(V)": _unwrap,
    "list(optional(V)).unwrapOpt() list(V)": _unwrap,
}
MAP_INSERT: Library = {
    "cel.@mapInsert(map(K, V), K, V) map(K, V)": lambda target, key, value: target.with_entries(
        [(key, value)]
    ),
    "cel.@mapInsert(map(K, V), map(K, V)) map(K, V)": lambda target, added: target.with_entries(
        [*added.items()]
    ),
}
LISTS: Library = {
    "list(T).slice(int, int) list(T)": _slice,
    "list(list(T)).flatten() list(T)": _flatten,
    "list(dyn).flatten(int) list(dyn)": _flatten,
    **{
        f"list({kind}).sort() list({kind})": lambda items: _sort_by(items, items)
        for kind in COMPARABLE
    },
    **{f"list(T).@sortByAssociatedKeys(list({kind})) list(T)": _sort_by for kind in COMPARABLE},
    "lists.range(int) list(int)": _range,
    "list(T).reverse() list(T)": lambda items: items[::-1],
    "list(T).distinct() list(T)": _distinct,
}
INCLUDES: Library = {"dyn.includes(dyn) bool": _includes}
