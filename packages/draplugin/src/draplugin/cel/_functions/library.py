"""Declare functions: a library maps the signature of each overload to its implementation.

A signature has the form `receiver.name(arguments) result`; global functions have no receiver.
Single capital letters are type parameters.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache

from .. import _types as types
from .._types import Type
from .._values import Map, Optional, Value, type_name

Function = Callable[..., Value]
Library = Mapping[str, Function]

#: Types whose values have an order.
COMPARABLE = ("int", "uint", "double", "bool", "duration", "timestamp", "string", "bytes")
_WORDS: dict[str, Type] = {
    **{name: Type(name) for name in (*COMPARABLE, "dyn")},
    "Quantity": types.QUANTITY,
    "Semver": types.SEMVER,
    "URL": types.URL,
    "IP": types.IP,
    "CIDR": types.CIDR,
    "Format": types.FORMAT,
}
# A type with parameters, which can have parameters too, such as `optional(list(V))`.
_TYPE = r"\w+(?:\((?:[^()]|\([^()]*\))*\))?"
_SIGNATURE = re.compile(
    rf"(?:(?P<receiver>{'|'.join(_WORDS)}|\w+\(\S.*?\))\.)?(?P<name>[^ (]+)"
    rf"\((?P<arguments>.*)\) (?P<result>{_TYPE})"
)


@dataclass(frozen=True, slots=True)
class Overload:
    """One overload of a function; `params` include the receiver of a method."""

    name: str
    is_method: bool
    params: tuple[Type, ...]
    result: Type
    run: Function

    def takes(self, args: Sequence[Value]) -> bool:
        """Return whether the arguments have the types of the parameters."""
        return all(map(_is_instance, self.params, args))


@cache
def overload(signature: str, function: Function) -> Overload:
    """Create an Overload from a signature such as `string.size() int` and its implementation."""
    match = _SIGNATURE.fullmatch(signature)
    assert match is not None, signature
    receiver, name, arguments, result = match.groups()
    params = _types(f"{receiver}, {arguments}" if receiver else arguments)
    return Overload(name, bool(receiver), params, _type(result), function)


def _types(text: str) -> tuple[Type, ...]:
    return tuple(map(_type, re.findall(_TYPE, text)))


def _type(text: str) -> Type:
    if text in _WORDS:
        return _WORDS[text]
    if len(text) == 1:
        return types.param(text)
    head, _, inner = text.partition("(")
    params = _types(inner[:-1])
    return types.optional_of(*params) if head == "optional" else Type(head, params=params)


def _is_instance(t: Type, value: Value) -> bool:
    """Return whether a value is of the type `t`.

    Only the first member of a list or map is checked.
    """
    if t.kind in ("param", "dyn", "any"):
        return True
    if t.kind == "list":
        return isinstance(value, tuple) and (not value or _is_instance(t.params[0], value[0]))
    if t.kind == "map":
        return isinstance(value, Map) and all(
            _is_instance(t.params[0], key) and _is_instance(t.params[1], item)
            for key, item in [*value.items()][:1]
        )
    if t.name == "optional_type":
        inner = t.params[0]
        return isinstance(value, Optional) and (not value.some or _is_instance(inner, value.value))
    return type_name(value) == t.runtime_name
