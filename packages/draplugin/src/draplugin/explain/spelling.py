"""Find values that no device can have, but that are another spelling of one that it can.

What is right comes from the published devices, and from the packages of installed drivers.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from typing import Any

from draplugin.api import ResourceSlice
from draplugin.cel import CompileError, UnavailableError, compile_stored
from draplugin.cel.ast import Aggregate, Call, Comprehension, Literal, Node, children

from . import guards

__all__ = [
    "ENTRY_POINTS",
    "Correction",
    "Known",
    "Spelling",
    "Value",
    "compared",
    "correct_selector",
    "installed",
    "similar_name",
]

#: Entry points are named like a driver, and refer to a `Spelling`.
ENTRY_POINTS = "draplugin.spelling"
Value = str | int | bool
_STRING = r"""[rR](?P<raw>'{3}|"{3}|['"]).*?(?P=raw)|(?P<q>'{3}|"{3}|['"])(?:\\.|[^\\])*?(?P=q)"""
_LITERAL = re.compile(rf"{_STRING}|-?\w+", re.DOTALL)
_STRING_OR_SPACE = rf"(?s){_STRING}|(?P<space>(?:\s|//[^\n]*)+)"
_DRIVER = "device.driver"


@dataclass(frozen=True, slots=True)
class Spelling:
    """How a driver writes what it publishes.

    `attributes` has a function for each name, which returns a value as a device would have it, or
    None if it cannot tell. `taints` are the keys of the driver's taints. `claim_annotation` is the
    annotation, if the driver has one, with which a pod names a ResourceClaimTemplate.
    `remedies` says by key what to do about the taints that no claim should tolerate.
    """

    attributes: Mapping[str, Callable[[Value], Value | None]] = field(default_factory=dict)
    taints: tuple[str, ...] = ()
    claim_annotation: str = ""
    remedies: Mapping[str, str] = field(default_factory=dict)


@cache
def installed() -> Mapping[str, Spelling]:
    """Return the spelling of each installed driver."""
    from importlib.metadata import entry_points

    found = {}
    for entry in entry_points(group=ENTRY_POINTS):
        try:
            found[entry.name] = entry.load()
        except (ImportError, AttributeError):
            continue
    return found


@dataclass(frozen=True, slots=True)
class Known:
    """The drivers, the keys of taints, and each attribute's values with a device that has them."""

    drivers: frozenset[str]
    taints: frozenset[str]
    values: Mapping[str, Mapping[Value, str]]

    @classmethod
    def of(cls, slices: Iterable[ResourceSlice]) -> Known:
        """Collect what these slices and the installed drivers have."""
        drivers = set(installed())
        taints = {key for spelling in installed().values() for key in spelling.taints}
        values: dict[str, dict[Value, str]] = {}
        for spec in (resource_slice.spec for resource_slice in slices):
            drivers.add(spec.driver)
            for device in spec.devices or ():
                taints.update(taint.key for taint in device.taints)
                for qualified, has in device.attributes.items():
                    domain, _, name = qualified.rpartition("/")
                    known = values.setdefault(
                        f'device.attributes["{domain or spec.driver}"].{name}', {}
                    )
                    for value in (has.string_value, has.int_value, has.bool_value):
                        if value is not None:
                            known.setdefault(value, f"{spec.driver}/{spec.pool.name}/{device.name}")
        return cls(frozenset(drivers), frozenset(taints), values)


@dataclass(frozen=True, slots=True)
class Correction:
    """Why a selector does not do what it is meant to, and the selector that does."""

    reasons: tuple[str, ...]
    expression: str

    def __str__(self) -> str:
        return f"{'; '.join(self.reasons)}; write: {_one_line(self.expression)}"


def correct_selector(expression: str, known: Known) -> Correction | None:
    """Return the selector with the right spellings; None if it has them, as far as is known."""
    reasons = []
    corrected = expression
    for path, literal in sorted(compared(expression), key=lambda pair: -pair[1].offset):
        meant, reason = _meant(path, literal.value, known)
        if reason and (token := _LITERAL.match(expression, literal.offset)):
            reasons.append(reason)
            corrected = corrected[: token.start()] + _text(meant) + corrected[token.end() :]
    # A list cannot have values of two types, for example.
    is_valid = reasons and compared(corrected)
    return Correction(tuple(dict.fromkeys(reversed(reasons))), corrected) if is_valid else None


def _one_line(expression: str) -> str:
    """Remove line breaks and comments, and keep the content of strings."""
    line = re.sub(_STRING_OR_SPACE, lambda it: " " if it["space"] else it[0], expression)
    return _printable(line.strip())


def _printable(text: str) -> str:
    """Use CEL's escapes for what cannot be copied from a terminal, such as a no-break space."""
    return "".join(c if c.isprintable() else ascii(c)[1:-1] for c in text)


def compared(expression: str) -> list[tuple[str, Literal]]:
    """Return each attribute, or the driver, with a value that it is compared with."""
    try:
        return list(
            {id(pair[1]): pair for pair in _compared(compile_stored(expression).root, {})}.values()
        )
    except (CompileError, UnavailableError, RecursionError):
        return []


def _compared(node: Node, names: guards.Names) -> Iterator[tuple[str, Literal]]:
    if isinstance(node, Comprehension) and node.is_bind:
        names = {**names, node.accumulator: node.initial}
    if isinstance(node, Call) and node.function in ("_==_", "_!=_", "@in"):
        for read, other in (node.args, reversed(node.args)):
            values = (
                [entry.value for entry in other.entries]
                if isinstance(other, Aggregate)
                else [other]
            )
            if path := guards.path_of(read, names):
                literals = (value for value in values if isinstance(value, Literal))
                yield from ((path, it) for it in literals if type(it.value) in (str, int, bool))
    for child in children(node):
        yield from _compared(child, names)


def _meant(path: str, value: Any, known: Known) -> tuple[Value, str]:
    """Return the value that was meant and the reason for it, or no reason if it may be right."""
    if path == _DRIVER:
        driver = similar_name(str(value), known.drivers)
        return driver, driver and f"there is no driver {_text(value)}"
    leaf = guards.LEAF.fullmatch(path)
    published = known.values.get(path, {})
    if leaf is None or any(_is_same(value, other) for other in published):
        return value, ""
    for other, device in published.items():
        if _folded(other) == _folded(value) != "":
            return other, f"{device} has {leaf[3]} {_text(other)}, not {_text(value)}"
    spell = installed().get(leaf[2], Spelling()).attributes.get(leaf[3])
    meant = spell(value) if spell and leaf[1] == "attributes" else None
    if meant is None or _is_same(meant, value):
        return value, ""
    return meant, f"{leaf[3]} is never {_text(value)}"


def similar_name(name: str, known: Iterable[str]) -> str:
    """Return the driver or taint of which this is a misspelling, or an empty text."""
    names = sorted(known)
    if not name or not names or name in names or len(name) > 400:
        return ""
    from difflib import get_close_matches

    domain, slash, last = name.lower().rpartition("/")
    # The keys of one driver differ only after its long name.
    alike = {
        other.rpartition("/")[2]: other
        for other in names
        if not slash or get_close_matches(domain, [other.rpartition("/")[0]], 1, 0.85)
    }
    return next((alike[match] for match in get_close_matches(last, alike, 1, 0.85)), "")


def _is_same(first: Value, second: Value) -> bool:
    return type(first) is type(second) and first == second


def _folded(value: Value) -> str:
    return re.sub(r"(?<=\w)[-_:\s]+(?=\w)", "", str(value).strip().casefold())


def _text(value: Value) -> str:
    return _printable(json.dumps(value, ensure_ascii=False))
