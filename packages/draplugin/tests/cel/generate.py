"""Random expressions and devices, and a way to reduce those that show a difference.

Expressions are trees of templates (see templates.py). A failing expression is reduced by replacing
it with its parts. Most expressions have correct types; some read missing attributes, have type
errors or call unknown functions.
"""

from __future__ import annotations

import random
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from .templates import QUANTITIES, STRINGS, TEMPLATES, VERSIONS

DRIVERS = ("dra.example.com", "gpu.example.com")
DOMAINS = (*DRIVERS, "ext.example.com", "nope")
NAMES = ("model", "count", "ok", "ver", "family", "size")
_PLACEHOLDER = re.compile(r"<([a-z]+(?: [a-z]+)*)>")


@dataclass(frozen=True)
class Expr:
    """An expression: a template for `str.format` with a `{}` for each part."""

    template: str
    parts: tuple[Expr, ...] = ()

    def __str__(self) -> str:
        return self.template.format(*self.parts)


Pair = tuple[Expr, dict[str, Any]]


def pairs(seed: int, count: int) -> list[Pair]:
    """Generate `count` pairs of an expression and a device."""
    rng = random.Random(seed)
    return [
        (_Generator(rng).expression("boolean", rng.randint(1, 4)), device(rng))
        for _ in range(count)
    ]


# Each of these expressions is an integer if `{}` is an integer.
_WRAPPERS = (
    *("({})", "{}+1", "{}*1", "1+({})", "1+1*({})", "-({})", "int({})", "[{}][0]"),
    *("(0<({})?1:0)", "(true?1:{})", "(true&&{}>0||false?1:0)", "[1].map(x,{}).size()"),
)


def deep_expressions(seed: int, count: int) -> Iterator[str]:
    """Generate expressions whose depth is near one of the parser's limits."""
    rng = random.Random(seed)
    for _ in range(count):
        wrappers = rng.sample(_WRAPPERS, rng.randint(1, 3))
        text = "1"
        for _ in range(rng.choice((82, 83, 84, 123, 124, 125, 170, 248, 249, 250))):
            text = rng.choice(wrappers).format(text)
        yield f"{text}>0"


def device(rng: random.Random) -> dict[str, Any]:
    """Generate a device as in a ResourceSlice, with its driver."""
    driver = rng.choice(DRIVERS)
    attributes = {}
    for name in rng.sample(NAMES, rng.randint(1, len(NAMES))):
        domain = rng.choice(("", "", "", "ext.example.com/"))
        attributes[domain + name] = _value(rng, name)
    capacity = {
        name: {"value": rng.choice(QUANTITIES)}
        for name in rng.sample(("memory", "cores", "ext.example.com/slots"), rng.randint(0, 3))
    }
    generated: dict[str, Any] = {"driver": driver, "attributes": attributes, "capacity": capacity}
    if rng.random() < 0.3:
        generated["allowMultipleAllocations"] = rng.random() < 0.5
    return generated


def _value(rng: random.Random, name: str) -> dict[str, Any]:
    kinds: dict[str, Callable[[], Any]] = {
        "string": lambda: rng.choice(STRINGS),
        "int": lambda: rng.choice((0, 1, 3, -1, 64, 2**63 - 1)),
        "bool": lambda: rng.random() < 0.5,
        "version": lambda: rng.choice(VERSIONS),
    }
    usual = {"model": "string", "count": "int", "ok": "bool", "ver": "version"}
    kind = usual.get(name) if rng.random() < 0.8 else None
    kind = kind or rng.choice(tuple(kinds))
    return {kind: kinds[kind]()}


class _Generator:
    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.variables: list[tuple[str, str]] = []

    def make(self, kind: str, depth: int) -> Expr:
        if self.rng.random() < 0.03:
            kind = self.rng.choice(("string", "number", "boolean", "strings", "quantity"))
        return self.expression(kind, depth - 1)

    def expression(self, kind: str, depth: int) -> Expr:
        """Generate an expression of a kind with at most `depth` levels of composite templates."""
        variable = self._variable(kind)
        if variable is not None:
            return variable
        simple, composite = TEMPLATES[kind]
        is_simple = not composite or depth <= 0 or self.rng.random() < 0.2
        return self._fill(self.rng.choice(simple if is_simple else composite), depth)

    def _fill(self, template: str, depth: int) -> Expr:
        pieces = _PLACEHOLDER.split(template)
        text = "{}".join(piece.replace("{", "{{").replace("}", "}}") for piece in pieces[::2])
        return Expr(text, tuple(self._part(name, depth) for name in pieces[1::2]))

    def _part(self, name: str, depth: int) -> Expr:
        if name == "domain":
            return Expr(f'"{self.rng.choice(DOMAINS)}"')
        if name == "name":
            return Expr(self.rng.choice(NAMES))
        if name == "capacity":
            return Expr(self.rng.choice(("memory", "cores", "slots")))
        if name.startswith("in "):
            return self._within(name, depth)
        return self.make(name, depth)

    def _within(self, name: str, depth: int) -> Expr:
        _, variable, kind, result = name.split()
        self.variables.append((variable, kind))
        try:
            return self.make(result, depth)
        finally:
            self.variables.pop()

    def _variable(self, kind: str) -> Expr | None:
        names = [name for name, other in self.variables if other == kind]
        return Expr(self.rng.choice(names)) if names and self.rng.random() < 0.5 else None


def smaller(pair: Pair) -> Iterator[Pair]:
    """Iterate over simpler pairs, the simplest first."""
    expression, device = pair
    for simpler in _simpler(expression):
        yield simpler, device
    for kind in ("attributes", "capacity"):
        for name in device.get(kind, {}):
            rest = {key: value for key, value in device[kind].items() if key != name}
            yield expression, {**device, kind: rest}


def _simpler(expression: Expr) -> Iterator[Expr]:
    yield from expression.parts
    for leaf in ("true", '"a"', "1"):
        if str(expression) != leaf and len(str(expression)) > len(leaf):
            yield Expr(leaf)
    for index, part in enumerate(expression.parts):
        for simpler in _simpler(part):
            parts = (*expression.parts[:index], simpler, *expression.parts[index + 1 :])
            yield replace(expression, parts=parts)
