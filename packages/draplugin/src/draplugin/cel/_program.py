"""Compile selectors and evaluate them on devices."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cache, lru_cache
from typing import Any

from draplugin.api import _quantity as quantity
from draplugin.api import _semver as semver

from . import _types as types
from ._ast import Node
from ._checker import check
from ._environment import COST_LIMIT, LENGTH_LIMIT, NEWEST, Environment, Version, environment
from ._errors import AbortedError, CompileError, EvaluationError, Issue
from ._interpreter import Frame, evaluate, fold_constants
from ._lexer import Source
from ._metering import Meter
from ._parser import parse
from ._validators import find_problems, find_unbounded
from ._values import Map, Value, type_name

# An expression can have 250 nested levels, each of which needs several Python frames.
_RECURSION = 25_000
# The steps that the type checker may take for each character. Only nested types need as many.
_STEPS_PER_CHARACTER = 50
# Its further steps, which suffice for lists of the greatest depth.
_SPARE_STEPS = 1_000_000
_PLAIN = re.compile(r"[^a-z]+|@in|contains|endsWith|hasValue|lowerAscii|or|orValue|size|startsWith")
_SURROGATE = re.compile("[\ud800-\udfff]")


@dataclass(frozen=True, slots=True, eq=False)
class Selector:
    """A compiled expression."""

    expression: str
    root: Node

    def matches(self, device: Mapping[str, Any] | Map, *, cost_limit: int = COST_LIMIT) -> bool:
        """Return whether the selector matches the device.

        `device` is a mapping as in a ResourceSlice, with the additional key `driver`. Raises
        `EvaluationError` or `AbortedError` if the scheduler would abort the allocation. Pass a
        lower `cost_limit` than the scheduler's to get `CostExceededError` earlier.
        """
        return matches_metered(self, device, Meter(cost_limit))


def matches_metered(selector: Selector, device: Mapping[str, Any] | Map, meter: Meter) -> bool:
    """Return whether the selector matches the device, and charge the cost to `meter`."""
    with deep_recursion():
        value = device if isinstance(device, Map) else device_value(device)
        try:
            result = evaluate(selector.root, Frame(meter, {"device": value}))
        except RecursionError:
            # A variable of `cel.bind` is evaluated where it is first read, so the depths of
            # variables that read each other add up. It takes more than LENGTH_LIMIT bytes.
            raise AbortedError("the variables of cel.bind are nested too deeply") from None
    if not isinstance(result, bool):
        raise EvaluationError(f"the result is of type {type_name(result)}, not bool")
    return result


@contextmanager
def deep_recursion() -> Iterator[None]:
    before = sys.getrecursionlimit()
    sys.setrecursionlimit(max(before, _RECURSION))
    try:
        yield
    finally:
        sys.setrecursionlimit(before)


@lru_cache(maxsize=512)
def compile_stored(expression: str, server: Version = NEWEST) -> Selector:
    """Compile a selector of an existing class or claim, as the scheduler does.

    Raises `CompileError`. The API server has checked the length when the object was created.
    """
    return _compile(expression, environment(stored=True, server=server), _SPARE_STEPS)


@lru_cache(maxsize=512)
def compile_new(
    expression: str, server: Version = NEWEST, list_attributes: bool = False
) -> Selector:
    """Compile a selector of a new object, as the API server of this version does.

    Raises `CompileError` if the expression is invalid or too long, or if its cost could be too
    high. `list_attributes` is the server's feature gate DRAListTypeAttributes.
    """
    if server >= (1, 32) and len(expression.encode(errors="replace")) > LENGTH_LIMIT:
        raise CompileError([Issue(-1, 0, f"longer than {LENGTH_LIMIT} bytes")])
    allowed = environment(stored=False, server=server, list_attributes=list_attributes)
    selector = _compile(expression, allowed, _SPARE_STEPS)
    if server >= (1, 32):
        _check_cost(selector)
    return selector


def compile_plain(expression: str) -> Selector:
    """Compile a selector whose time and memory grow only with its length.

    Use this for the selectors of users that you do not trust. A plain selector has no loops and no
    variables. It can use literals, operators, `has`, `contains`, `startsWith`, `endsWith`,
    `lowerAscii`, `size`, `hasValue`, `or` and `orValue`. Raises `CompileError` for any other.
    """
    return _compile(expression, _plain_environment(), _SPARE_STEPS // 1000)


@cache
def _plain_environment() -> Environment:
    env = environment(stored=True)
    functions = {name: found for name, found in env.functions.items() if _PLAIN.fullmatch(name)}
    macros = {key: macro for key, macro in env.macros.items() if key[0] == "has"}
    return replace(env, functions=functions, macros=macros)


def _check_cost(selector: Selector) -> None:
    # This is imported here because stored selectors do not need it.
    from ._cost import worst_case

    with deep_recursion():
        cost = worst_case(selector.root)
    if cost > COST_LIMIT:
        _raise_problems(Source(selector.expression), find_unbounded(selector.root))
        message = f"too complex: it could cost {cost:,} units, and the limit is {COST_LIMIT:,}"
        raise CompileError([Issue(-1, 0, message)])


def _compile(expression: str, env: Environment, spare_steps: int) -> Selector:
    source = Source(expression)
    if surrogate := _SURROGATE.search(expression):
        _raise_problems(source, [(surrogate.start(), "invalid UTF-8")])
    steps = spare_steps + _STEPS_PER_CHARACTER * len(expression)
    with deep_recursion():
        root = parse(source, env.macros)
        _raise_problems(source, check(root, env.functions, env.device, steps))
        _raise_problems(source, find_problems(root))
        if root.type != types.BOOL and root.type != env.attribute:
            message = f"must evaluate to bool or the unknown type, not {root.type}"
            raise CompileError([Issue(-1, 0, message)])
        _raise_problems(source, fold_constants(root))
    return Selector(expression, root)


def _raise_problems(source: Source, problems: list[tuple[int, str]]) -> None:
    if problems:
        raise CompileError(source.issue(offset, message) for offset, message in problems)


def device_value(device: Mapping[str, Any]) -> Map:
    """Convert a device to the value of the variable `device`; raises `EvaluationError`.

    One invalid attribute makes every expression fail, even `true`: all are converted first.
    """
    driver = str(device.get("driver", ""))
    fields = {
        "driver": driver,
        "allowMultipleAllocations": bool(device.get("allowMultipleAllocations")),
        "attributes": _group_by_domain(driver, device.get("attributes") or {}, _attribute),
        "capacity": _group_by_domain(driver, device.get("capacity") or {}, _capacity),
    }
    return Map(fields.items())


def _group_by_domain(driver: str, named: Mapping[str, Any], read: Any) -> Map:
    domains: dict[str, dict[str, Value]] = {}
    for name, value in named.items():
        domain, slash, identifier = name.partition("/")
        if not slash:
            domain = driver
            identifier = name
        domains.setdefault(domain, {})[identifier] = read(name, value)
    groups = ((domain, Map(entries.items())) for domain, entries in domains.items())
    return Map(groups, default=Map())


def _attribute(name: str, value: Mapping[str, Any]) -> Value:
    for kind, content in value.items():
        if content is None:
            continue
        if kind in ("int", "bool", "string"):
            plain: Value = content
            return plain
        if kind in ("ints", "bools", "strings"):
            return tuple(content)
        problem = f"attribute {name}: parse semantic version"
        if kind == "version":
            return _parsed(semver.parse, content, problem)
        if kind == "versions":
            return tuple(_parsed(semver.parse, text, problem) for text in content)
    raise EvaluationError(f"attribute {name}: unsupported attribute value")


def _capacity(name: str, value: Any) -> Value:
    # In v1alpha3 a capacity is only the quantity; later versions wrap it.
    text = value.get("value") if isinstance(value, Mapping) else value
    return _parsed(quantity.parse, str(text), f"capacity {name}")


def _parsed(parse: Callable[[str], Value], text: str, problem: str) -> Value:
    try:
        return parse(text)
    except ValueError as error:
        raise EvaluationError(f"{problem}: {error}") from None
