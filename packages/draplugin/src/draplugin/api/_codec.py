"""Convert between JSON objects and dataclasses, based on the annotations of the dataclasses.

Like the API server, it reports the paths of unknown fields and of values of the wrong type.
"""

from __future__ import annotations

import contextlib
import dataclasses
import enum
import json
import os
import types
import typing
from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass, field
from functools import cache
from typing import Any, TypeVar

from . import _quantity as quantity

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class RawJson:
    """A JSON value as text, for parameters that only a driver interprets."""

    text: str

    def parsed(self) -> Any:
        """Parse the value."""
        return json.loads(self.text)


@dataclass(frozen=True, slots=True)
class DecodeProblem:
    """A problem found while decoding: an unknown field (`unknown` is true) or an invalid value."""

    path: str
    message: str
    unknown: bool = False


class DecodeError(ValueError):
    """An object has unknown fields or values of the wrong type, which `problems` lists."""

    def __init__(self, problems: typing.Iterable[DecodeProblem]) -> None:
        self.problems = tuple(problems)
        super().__init__(
            "; ".join(f"{problem.path}: {problem.message}" for problem in self.problems)
        )


def named(json_name: str, **options: Any) -> Any:
    """Declare a dataclass field whose JSON name is not its Python name in camel case."""
    return field(metadata={"json": json_name}, **options)


# The message of a problem with a field that has no default and no value.
_MISSING = "is required"
#: Metadata of fields that Kubernetes writes even if they are empty.
REQUIRED = {"required": True}


def required(**options: Any) -> Any:
    """Declare a dataclass field with the metadata `REQUIRED`."""
    return field(metadata=REQUIRED, **options)


@dataclass(frozen=True, slots=True)
class _Field:
    name: str
    json: str
    type: Any
    required: bool
    default: bool
    named: bool


@cache
def fields_of(cls: type) -> dict[str, _Field]:
    """Return the fields of a dataclass by JSON name."""
    hints = typing.get_type_hints(cls)
    fields = {}
    for item in dataclasses.fields(cls):
        name = item.metadata.get("json", _camel(item.name))
        none = dataclasses.MISSING
        default = item.default is not none or item.default_factory is not none
        required = item.metadata.get("required", False)
        is_named = "json" in item.metadata
        fields[name] = _Field(item.name, name, hints[item.name], required, default, is_named)
    return fields


def without_type(cls: type, block: Any) -> Any:
    """Return a driver's parameters without the `apiVersion` and `kind` that `cls` does not declare.

    By Kubernetes' convention, users write both into each block.
    """
    if not (isinstance(block, Mapping) and dataclasses.is_dataclass(cls)):
        return block
    undeclared = {"apiVersion", "kind"} - fields_of(cls).keys()
    return {name: value for name, value in block.items() if name not in undeclared}


def block_problems(cls: type, block: Any) -> list[DecodeProblem]:
    """Return the problems of one block of parameters, except for fields that another can set."""
    problems = decode(cls, without_type(cls, block), strict=True, null_is_unset=False)[1]
    return [it for it in problems if it.message != _MISSING or "." in it.path]


def _camel(name: str) -> str:
    first, *rest = name.split("_")
    return first + "".join(word.capitalize() for word in rest)


def decode(
    annotation: type[T],
    value: Any,
    path: str = "",
    *,
    strict: bool = False,
    null_is_unset: bool = True,
) -> tuple[T, list[DecodeProblem]]:
    """Convert a JSON value to a dataclass; return it with the problems found.

    By default, the API server's rules apply. `strict` selects the rules for values that only a
    driver interprets: null is not accepted as an object, and `4.0` is accepted as an integer. If
    there are problems, the result can be incomplete.
    """
    decoder = _Decoder(strict, null_is_unset)
    decoded: T = decoder.value(annotation, value, path)
    return decoded, decoder.problems


@dataclass(slots=True)
class _Decoder:
    strict: bool
    null_is_unset: bool
    problems: list[DecodeProblem] = field(default_factory=list)

    def value(self, annotation: Any, value: Any, path: str) -> Any:
        # Most values are plain strings or numbers, so they skip the slower questions below.
        if annotation is str or annotation is int or annotation is bool:
            return self._scalar(annotation, value, path)
        if annotation is RawJson and isinstance(value, RawJson):
            return value
        if annotation is RawJson:
            return RawJson(json.dumps(value, ensure_ascii=False, separators=(",", ":")))
        if annotation is Any:
            return value
        if dataclasses.is_dataclass(annotation):
            return self._object(annotation, value, path)
        origin = typing.get_origin(annotation)
        arguments = typing.get_args(annotation)
        if origin in (typing.Union, types.UnionType):
            return self._union(arguments, value, path)
        if origin is typing.Literal:
            return self._literal(arguments, value, path)
        return self._instance(origin or annotation, arguments, value, path)

    def _instance(self, kind: Any, arguments: tuple[Any, ...], value: Any, path: str) -> Any:
        if isinstance(kind, typing.NewType):
            return self.value(kind.__supertype__, value, path)
        if issubclass(kind, enum.Enum):
            return self._member_of(kind, value, path)
        if issubclass(kind, Mapping):
            key, item = arguments or (str, Any)
            entries = self._mapping(item, value, path).items()
            return {self._key(key, name, f"{path}[{name}]"): entry for name, entry in entries}
        if kind is tuple and len(arguments) > 1 and ... not in arguments:
            return self._fixed(arguments, value, path)
        if issubclass(kind, (Sequence, Set)) and not issubclass(kind, str):
            items = self._items(arguments[0] if arguments else Any, value, path)
            return kind(items) if kind in (tuple, set, frozenset) else items
        if kind in _NAMES:
            return self._scalar(kind, value, path)
        return self._from_text(kind, value, path)

    def _member_of(self, kind: type[enum.Enum], value: Any, path: str) -> Any:
        # Python's enum lookup would return the member with the value 1 for True.
        with contextlib.suppress(ValueError):
            if isinstance(kind(value).value, bool) == isinstance(value, bool):
                return kind(value)
        return self._literal(tuple(member.value for member in kind), value, path)

    def _key(self, kind: Any, name: str, path: str) -> Any:
        """Convert the key of a JSON object to the type `kind`.

        Keys in JSON are always strings, even if they stand for numbers.
        """
        if typing.get_origin(kind) is typing.Literal:
            options = typing.get_args(kind)
            by_text = {json.dumps(option): option for option in options if type(option) is not str}
            return self._literal(options, by_text.get(name, name), path)
        if kind in (str, Any, object) or not isinstance(kind, type):
            return name
        key: Any = name
        if issubclass(kind, (int, float)):
            with contextlib.suppress(TypeError, ValueError):
                key = int(name) if str(name).removeprefix("-").isdecimal() else json.loads(name)
        return self.value(kind, key if isinstance(key, (int, float)) else name, path)

    def _fixed(self, kinds: tuple[Any, ...], value: Any, path: str) -> tuple[Any, ...]:
        if not isinstance(value, list) or len(value) != len(kinds):
            self._add(path, f"must be a list of {len(kinds)} items")
            return ()
        return tuple(
            self.value(kind, value[index], f"{path}[{index}]") for index, kind in enumerate(kinds)
        )

    def _from_text(self, kind: Any, value: Any, path: str) -> Any:
        """Decode a path, an address, a UUID or a subclass of str."""
        if type(value) is kind:
            return value
        if not issubclass(kind, (str, os.PathLike)) and kind.__module__ not in (
            "ipaddress",
            "uuid",
        ):
            raise TypeError(f"{path}: a field of the type {kind.__name__} cannot be decoded")
        if not isinstance(value, str):
            self._add(path, f"must be a string, not {json_type(value)}")
            return None
        try:
            return kind(value)
        except ValueError as error:
            self._add(path, str(error))
            return None

    def _add(self, path: str, message: str, *, unknown: bool = False) -> None:
        self.problems.append(DecodeProblem(path, message, unknown))

    def _union(self, members: tuple[Any, ...], value: Any, path: str) -> Any:
        """Decode the value as the first type of the union that accepts it.

        If no type accepts it, the problems of the first type are reported.
        """
        if value is None and self.null_is_unset:
            return None
        first, *others = (member for member in members if member is not type(None))
        if not others:
            return self.value(first, value, path)
        for member in (first, *others):
            attempt = _Decoder(self.strict, self.null_is_unset)
            decoded = attempt.value(member, value, path)
            if not attempt.problems:
                return decoded
        return self.value(first, value, path)

    def _object(self, cls: Any, value: Any, path: str) -> Any:
        if not isinstance(value, Mapping):
            if value is not None or self.strict:
                self._add(path, f"must be an object, not {json_type(value)}")
                if self.strict:
                    return None
            value = {}
        fields = fields_of(cls)
        arguments = {}
        # A driver's parameters may also be written with the Python names of its fields.
        spelled = {
            known_field.name: known_field
            for known_field in fields.values()
            if self.strict and not known_field.named
        } | fields
        for name, item in value.items():
            if name not in spelled:
                accepted = f"; accepted: {', '.join(sorted(fields))}" if self.strict else ""
                self._add(_join(path, name), f"unknown field{accepted}", unknown=True)
            elif item is not None or not self.null_is_unset:
                target = spelled[name]
                arguments[target.name] = self.value(target.type, item, _join(path, name))
        missing = [
            known_field
            for known_field in fields.values()
            if not known_field.default and known_field.name not in arguments
        ]
        for item in missing:
            self._add(_join(path, item.json), _MISSING)
        # Do not create the object from values of wrong types, because its own checks rely on the
        # types.
        wrong = self.strict and any(not problem.unknown for problem in self.problems)
        try:
            return None if missing or wrong else cls(**arguments)
        except ValueError as error:
            self._add(path, str(error))
            return None

    def _literal(self, accepted: tuple[Any, ...], value: Any, path: str) -> Any:
        for option in accepted:
            if type(option) is type(value) and option == value:
                return option
        listed = ", ".join(map(str, accepted))
        self._add(path, f"{value!r} is not accepted; accepted: {listed}")
        return None

    def _items(self, annotation: Any, value: Any, path: str) -> list[Any]:
        if not isinstance(value, list):
            self._add(path, f"must be a list, not {json_type(value)}")
            return []
        return [
            self.value(annotation, self._member(item), f"{path}[{index}]")
            for index, item in enumerate(value)
        ]

    def _mapping(self, annotation: Any, value: Any, path: str) -> Mapping[str, Any]:
        if not isinstance(value, Mapping):
            self._add(path, f"must be an object, not {json_type(value)}")
            return {}
        return {
            name: self.value(annotation, self._member(item), f"{path}[{name}]")
            for name, item in value.items()
        }

    def _member(self, item: Any) -> Any:
        return {} if item is None and not self.strict else item

    def _scalar(self, cls: Any, value: Any, path: str) -> Any:
        if cls is QuantityText and type(value) in (int, float, str):
            # A quantity can be written as a number.
            try:
                quantity.parse(str(value).strip())
            except quantity.QuantityError as error:
                self._add(path, str(error))
            return QuantityText(value)
        is_whole = self.strict and type(value) is float and value.is_integer()
        if cls is int and (type(value) is int or is_whole):
            if not self.strict and not -(2**63) <= value < 2**63:
                self._add(path, "must fit into 64 bits")
            return int(value)
        if type(value) is cls or (cls is float and type(value) is int):
            return cls(value)
        if issubclass(cls, str) and isinstance(value, str):
            return cls(value)
        if value != {} or self.strict:
            self._add(path, f"must be {_NAMES[cls]}, not {json_type(value)}")
        return cls()


class QuantityText(str):
    """A Kubernetes quantity as text, such as `4Gi`; draplugin.api._quantity parses it."""

    __slots__ = ()


_NAMES: dict[Any, str] = {
    str: "a string",
    int: "an integer",
    float: "a number",
    bool: "true or false",
    QuantityText: "a quantity",
}


def json_type(value: Any) -> str:
    """Return the JSON type of a value, with its article, for an error message."""
    if isinstance(value, bool):
        return "a boolean"
    if isinstance(value, float) and not value.is_integer():
        return "a fraction"
    for cls, name in ((str, "a string"), (int, "a number"), (float, "a number"), (list, "a list")):
        if isinstance(value, cls):
            return name
    return "null" if value is None else "an object"


def _join(path: str, name: str) -> str:
    return f"{path}.{name}" if path else name


def encode(value: Any) -> Any:
    """Convert a dataclass to a JSON object, without its empty fields."""
    if type(value) in (str, int, bool):
        return value
    if isinstance(value, RawJson):
        return value.parsed()
    if dataclasses.is_dataclass(value):
        return _encode_object(value)
    if isinstance(value, (tuple, list)):
        return [encode(item) for item in value]
    if isinstance(value, Mapping):
        return {name: encode(item) for name, item in value.items()}
    return str(value) if isinstance(value, str) else value


def _encode_object(value: Any) -> dict[str, Any]:
    encoded = {}
    cls: type = type(value)
    for item in fields_of(cls).values():
        content = getattr(value, item.name)
        empty = content in ("", (), {}) or (type(content) is int and not content)
        if content is not None and (not empty or item.required or _is_optional(item.type)):
            encoded[item.json] = encode(content)
    return encoded


def _is_optional(annotation: Any) -> bool:
    return type(None) in typing.get_args(annotation)
