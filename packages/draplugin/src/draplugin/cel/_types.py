"""Static types of CEL and the rules for assigning one to another.

The checker binds type parameters, such as `A`, to types. A failed attempt changes no binding.
Rules: cel-go checker/types.go at v0.29.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

_NULLABLE = frozenset({"opaque", "struct", "any", "duration", "timestamp"})


@dataclass(frozen=True, slots=True)
class Type:
    """A type: its kind, its name if there are several types of the kind, and its parameters."""

    kind: str
    name: str = ""
    params: tuple[Type, ...] = ()

    def __str__(self) -> str:
        if self.kind in {"list", "map", "type"} and self.params:
            return f"{self.kind}({', '.join(map(str, self.params))})"
        if self.kind == "opaque":
            inner = f"({', '.join(map(str, self.params))})" if self.params else ""
            return self.name + inner
        return _SHOWN.get(self.kind, self.name or self.kind)

    @property
    def is_dyn(self) -> bool:
        """Whether the type is only known at runtime."""
        return self.kind in {"dyn", "any"}

    @property
    def runtime_name(self) -> str:
        """The name by which `type(x)` compares types."""
        return self.name or _RUNTIME.get(self.kind, self.kind)


_SHOWN = {"null": "null", "error": "!error!", "any": "any"}
_RUNTIME = {
    "null": "null_type",
    "duration": "google.protobuf.Duration",
    "timestamp": "google.protobuf.Timestamp",
    "any": "google.protobuf.Any",
}

ANY = Type("any")
BOOL = Type("bool")
BYTES = Type("bytes")
DOUBLE = Type("double")
DURATION = Type("duration")
DYN = Type("dyn")
ERROR = Type("error")
INT = Type("int")
NULL = Type("null")
STRING = Type("string")
TIMESTAMP = Type("timestamp")
UINT = Type("uint")
QUANTITY = Type("struct", "kubernetes.Quantity")
SEMVER = Type("struct", "kubernetes.Semver")
URL = Type("struct", "kubernetes.URL")
FORMAT = Type("struct", "kubernetes.NamedFormat")
IP = Type("opaque", "net.IP")
CIDR = Type("opaque", "net.CIDR")
DEVICE = Type("struct", "kubernetes.DRADevice")

#: Types that an expression can use as values, by name.
NAMED: dict[str, Type] = {
    named_type.runtime_name: named_type
    for named_type in (
        *(BOOL, BYTES, DOUBLE, DURATION, INT, NULL, STRING, TIMESTAMP, UINT, IP, CIDR),
    )
}


def list_of(item: Type) -> Type:
    """Return the type of lists with these items."""
    return Type("list", params=(item,))


def map_of(key: Type, value: Type) -> Type:
    """Return the type of maps with these keys and values."""
    return Type("map", params=(key, value))


def optional_of(item: Type) -> Type:
    """Return the type of optional values."""
    return Type("opaque", "optional_type", (item,))


def type_of(item: Type) -> Type:
    """Return the type of a type."""
    return Type("type", params=(item,))


def param(name: str) -> Type:
    """Return a type parameter."""
    return Type("param", name)


NAMED |= {
    "list": list_of(DYN),
    "map": map_of(DYN, DYN),
    "type": Type("type"),
    "optional_type": optional_of(DYN),
}


def unwrap_optional(t: Type) -> tuple[Type, bool]:
    """Return the type of the value in an optional, and whether `t` is an optional type."""
    if t.kind == "opaque" and t.name == "optional_type":
        return t.params[0], True
    return t, False


class TooComplexError(Exception):
    """The types of an expression need more steps than the checker may take."""


class Bindings(dict[Type, Type]):
    """The type of each bound parameter, and the `steps` that the checker has left.

    The steps need a limit because each `.map(x, {x: x})` doubles the size of a type.
    """

    def __init__(self, steps: Iterator[int]) -> None:
        super().__init__()
        self.steps = steps

    def step(self) -> None:
        """Count one step; raises `TooComplexError` if none is left."""
        if next(self.steps, None) is None:
            raise TooComplexError


def assignable(
    bound: Bindings, expected: Sequence[Type], actual: Sequence[Type]
) -> Bindings | None:
    """Return bindings with which each actual type is assignable to its expected type, or None."""
    attempt = Bindings(bound.steps)
    attempt.update(bound)
    return attempt if _all_assignable(attempt, expected, actual) else None


def substitute(bound: Bindings, t: Type, free_to_dyn: bool = False) -> Type:
    """Replace the bound type parameters in `t` with their bindings.

    With `free_to_dyn`, unbound parameters are replaced with dyn.
    """
    bound.step()
    if t.kind == "param":
        if t in bound:
            return substitute(bound, bound[t], free_to_dyn)
        return DYN if free_to_dyn else t
    if t.params:
        return Type(
            t.kind, t.name, tuple(substitute(bound, inner, free_to_dyn) for inner in t.params)
        )
    return t


def with_new_names(t: Type, number: int) -> Type:
    """Return the type with `number` appended to its parameter names.

    This gives each call its own type parameters.
    """
    name = f"{t.name}{number}" if t.kind == "param" else t.name
    return Type(t.kind, name, tuple(with_new_names(inner, number) for inner in t.params))


def most_general(a: Type, b: Type) -> Type:
    """Return the less specific of two compatible types."""
    return a if _less_specific(a, b) else b


def _less_specific(a: Type, b: Type) -> bool:
    if a.is_dyn or a.kind == "param":
        return True
    if (a.kind, a.name, len(a.params)) != (b.kind, b.name, len(b.params)):
        return a.kind == b.kind == "type"
    return a.kind == "type" or all(map(_less_specific, a.params, b.params))


def _all_assignable(bound: Bindings, left: Sequence[Type], right: Sequence[Type]) -> bool:
    return len(left) == len(right) and all(
        _assignable(bound, left_type, right_type)
        for left_type, right_type in zip(left, right, strict=True)
    )


def _assignable(bound: Bindings, a: Type, b: Type) -> bool:
    bound.step()
    if b.kind == "param" and _bind(bound, a, b):
        return True
    if a.kind == "param":
        return _bind(bound, b, a)
    if {a.kind, b.kind} & {"dyn", "any", "error"}:
        return True
    if a.kind == "null" or b.kind == "null":
        other = b if a.kind == "null" else a
        return other.kind in _NULLABLE or other.kind == "null"
    if a.kind == "type":
        return b.kind == "type"
    return (a.kind, a.name) == (b.kind, b.name) and _all_assignable(bound, a.params, b.params)


def _bind(bound: Bindings, t: Type, parameter: Type) -> bool:
    """Bind a parameter, or make its binding more general; return whether that is possible."""
    before = bound.get(parameter)
    if t in (parameter, before):
        return True
    if before is not None:
        if not _assignable(bound, t, before):
            return False
        t = most_general(t, before)
    if _free_of(bound, parameter, t):
        bound[parameter] = t
        return True
    return before is not None


def _free_of(bound: Bindings, parameter: Type, within: Type) -> bool:
    bound.step()
    if parameter == within:
        return False
    if within.kind == "param":
        return within not in bound or _free_of(bound, parameter, bound[within])
    return all(_free_of(bound, parameter, inner) for inner in within.params)
