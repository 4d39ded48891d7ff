"""Find values in selectors that are probably misspelt, and suggest the right spelling.

For example, a selector compares an attribute with "AA-BB", but the device publishes "aa:bb". The
right spellings come from the published devices, and from the packages of installed drivers.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from draplugin.api import ResourceSlice
from draplugin.cel import CompileError, UnavailableError, compile_stored
from draplugin.cel._ast import Aggregate, Call, Literal, Node

from . import _guards as guards
from .spelling import Spelling, Value

#: The group of entry points that refer to a `Spelling`. Each is named after its driver.
ENTRY_POINTS = "draplugin.spelling"
_STRING = r"""[rR](?P<raw>'{3}|"{3}|['"]).*?(?P=raw)|(?P<q>'{3}|"{3}|['"])(?:\\.|[^\\])*?(?P=q)"""
_LITERAL = re.compile(rf"{_STRING}|-?\w+", re.DOTALL)
_STRING_OR_SPACE = rf"(?s){_STRING}|(?P<space>(?:\s|//[^\n]*)+)"
_DRIVER = "device.driver"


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
    """The driver names, taint keys and attribute values that are known to exist.

    `values` maps the path of each attribute to its published values, and each value to one device
    that publishes it.
    """

    drivers: frozenset[str]
    taints: frozenset[str]
    values: Mapping[str, Mapping[Value, str]]

    @classmethod
    def of(cls, slices: Iterable[ResourceSlice]) -> Known:
        """Collect the known names and values from these slices and the installed drivers."""
        drivers = set(installed())
        taints = {key for spelling in installed().values() for key in spelling.taints}
        values: dict[str, dict[Value, str]] = {}
        for spec in (resource_slice.spec for resource_slice in slices):
            drivers.add(spec.driver)
            for device in spec.devices or ():
                taints.update(taint.key for taint in device.taints)
                for qualified, attribute in device.attributes.items():
                    domain, _, name = qualified.rpartition("/")
                    known = values.setdefault(
                        f'device.attributes["{domain or spec.driver}"].{name}', {}
                    )
                    for value in (
                        attribute.string_value,
                        attribute.int_value,
                        attribute.bool_value,
                    ):
                        if value is not None:
                            known.setdefault(value, f"{spec.driver}/{spec.pool.name}/{device.name}")
        return cls(frozenset(drivers), frozenset(taints), values)


@dataclass(frozen=True, slots=True)
class Correction:
    """A corrected selector `expression`, with the `reasons` why the original was wrong."""

    reasons: tuple[str, ...]
    expression: str

    def __str__(self) -> str:
        return f"{'; '.join(self.reasons)}; write: {one_line(self.expression)}"


def correct_selector(expression: str, known: Known) -> Correction | None:
    """Return a correction of the misspelt values in a selector, or None if none are found."""
    reasons = []
    corrected = expression
    for path, literal in sorted(compared(expression), key=lambda pair: -pair[1].offset):
        meant, reason = _meant(path, literal.value, known)
        if reason and (token := _LITERAL.match(expression, literal.offset)):
            reasons.append(reason)
            corrected = corrected[: token.start()] + _text(meant) + corrected[token.end() :]
    # The corrected selector may not compile, for example if a list then mixes two types.
    is_valid = reasons and compared(corrected)
    return Correction(tuple(dict.fromkeys(reversed(reasons))), corrected) if is_valid else None


def one_line(expression: str) -> str:
    """Return a CEL expression as one printable line without comments.

    The strings in the expression keep their values.
    """
    line = re.sub(_STRING_OR_SPACE, lambda match: " " if match["space"] else match[0], expression)
    return _printable(line.strip())


def _printable(text: str) -> str:
    """Replace unprintable characters, such as a no-break space, with CEL's escape sequences.

    They could not be copied from a terminal otherwise.
    """
    return "".join(
        character if character.isprintable() else ascii(character)[1:-1] for character in text
    )


def compared(expression: str) -> list[tuple[str, Literal]]:
    """Return the comparisons with literals in a selector, as pairs of a path and the literal.

    The path is `device.driver` or an attribute, for example. The result is empty if the selector
    does not compile.
    """
    try:
        root = compile_stored(expression).root
    except (CompileError, UnavailableError):
        return []
    pairs = (pair for node, names in guards.with_names(root) for pair in _compared(node, names))
    return list({id(pair[1]): pair for pair in pairs}.values())


def _compared(node: Node, names: guards.Names) -> Iterator[tuple[str, Literal]]:
    if isinstance(node, Call) and node.function in ("_==_", "_!=_", "@in"):
        for read, other in (node.args, reversed(node.args)):
            values = (
                [entry.value for entry in other.entries]
                if isinstance(other, Aggregate)
                else [other]
            )
            if path := guards.path_of(read, names):
                literals = (value for value in values if isinstance(value, Literal))
                yield from (
                    (path, literal)
                    for literal in literals
                    if type(literal.value) in (str, int, bool)
                )


def _meant(path: str, value: Any, known: Known) -> tuple[Value, str]:
    """Return the value that the author probably meant, and why the written value is wrong.

    The reason is empty if the written value may be right.
    """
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
    """Return the known driver name or taint key that `name` probably misspells, or ""."""
    names = sorted(known)
    if not name or not names or name in names or len(name) > 400:
        return ""
    from difflib import get_close_matches

    domain, slash, last = name.lower().rpartition("/")
    # The taint keys of one driver share its long domain, so the domain and the rest are compared
    # separately.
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
