"""Correct selectors that write the name of an attribute where its domain belongs.

`device.attributes` and `device.capacity` are maps of maps, and their first key is a domain. In
`device.attributes["joystick"] == true`, CEL therefore compares a map with a boolean, and reports
only that `==` has no such overload. The author meant `device.attributes["DRIVER"].joystick`.

Some forms of this mistake compile. For example, `has(device.attributes.joystick)` is true for every
device, because an unknown domain is an empty map.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from draplugin.api._formats import C_IDENTIFIER
from draplugin.cel import CompileError, Issue, UnavailableError, compile_stored
from draplugin.cel._ast import Call, Ident, Literal, Node, Select, children
from draplugin.cel._environment import environment
from draplugin.cel._lexer import KEYWORDS, Source, Token, tokenize
from draplugin.cel._parser import parse
from draplugin.cel._program import deep_recursion

from . import _guards as guards
from ._misspellings import Correction, installed

_GROUPS = {"device.attributes": "attributes", "device.capacity": "capacity"}
_NOUNS = {"attributes": "an attribute", "capacity": "a capacity"}
_INDEXES = ("_[_]", "_[?_]", "_?._")
# The fields that wrap a value in a ResourceSlice, but not in a selector.
_WRAPPERS = {"attributes": ("bool", "int", "string", "version"), "capacity": ("value",)}


@dataclass(frozen=True, slots=True)
class _Lookup:
    """A lookup of a constant `key` in `device.attributes` or `device.capacity`."""

    node: Node
    group: str
    key: str


@dataclass(frozen=True, slots=True)
class _Mistake:
    """A lookup that stands for a value, and the selection such as `.bool` that follows it."""

    lookup: _Lookup
    wrapper: Select | None = None


def domain_hint(
    expression: str, devices: Iterable[Mapping[str, Any]] = (), others: Iterable[str] = ()
) -> str:
    """Return a message with the corrected selector if it uses a name as a domain, otherwise "".

    The right domain is taken from `devices`, in the form that `Selector.matches` accepts, from the
    comparisons with `device.driver` in the expression and in `others`, the selectors that a device
    has to match as well, or from the installed drivers.
    """
    root, mistakes = _parsed(expression)
    if root is None or not mistakes:
        return ""
    source = Source(expression)
    tokens = tokenize(source)
    drivers = _drivers(root, others)
    devices = [device for device in devices if not drivers or str(device.get("driver")) in drivers]
    reasons: list[str] = []
    edits = set[tuple[int, int, str]]()
    is_complete = True
    for mistake in mistakes:
        lookup = mistake.lookup
        domain, name = _meant(lookup, devices, drivers)
        if not name and (mistake.wrapper or _is_test(lookup.node)):
            continue
        if _is_membership(lookup.node) and not domain:
            continue  # the key can be the name of a driver that is not known here
        reasons += _reasons(lookup, domain, name)
        is_complete = is_complete and bool(name)
        edits.update(_edits(mistake, tokens, domain or "DRIVER", name or "NAME"))
    if not reasons:
        return ""
    for start, end, text in sorted(edits, reverse=True):
        expression = expression[:start] + text + expression[end:]
    remaining = _issues(expression if is_complete else source.text)
    if remaining and (is_complete or _issues(expression)):
        reasons.append(f"another error remains: {remaining[0].message}")
    return str(Correction(tuple(dict.fromkeys(reasons)), expression))


def _reasons(lookup: _Lookup, domain: str, name: str) -> Iterator[str]:
    """Yield what is wrong with a lookup, and which parts of the correction are placeholders."""
    key = json.dumps(lookup.key)
    noun = _NOUNS[lookup.group]
    if name:
        yield f"the key of device.{lookup.group} is a domain, but {key} is {noun}"
    else:
        yield f"{key} is a domain; replace NAME with the name of {noun} in it"
    if not domain:
        yield "replace DRIVER with the name of the driver"


@lru_cache(maxsize=512)
def _parsed(expression: str) -> tuple[Node | None, tuple[_Mistake, ...]]:
    """Return the tree of an expression and its mistakes; the tree is None for a syntax error."""
    source = Source(expression)
    try:
        with deep_recursion():
            root = parse(source, environment(stored=True).macros)
    except CompileError:
        return None, ()
    return root, tuple(_mistakes(root, source, _issues(expression)))


def _issues(expression: str) -> Sequence[Issue]:
    try:
        compile_stored(expression)
    except CompileError as error:
        return error.issues
    except UnavailableError:
        pass
    return ()


def _mistakes(root: Node, source: Source, issues: Sequence[Issue]) -> Iterator[_Mistake]:
    """Yield the lookups that have a type error, or that only make sense for a single value."""
    positions = {(issue.line, issue.column) for issue in issues}

    def has_error(node: Node) -> bool:
        issue = source.issue(node.offset, "")
        return (issue.line, issue.column) in positions

    # The type of the result is an error without a position.
    if issues and (lookup := _lookup(root, {})):
        yield _Mistake(lookup)
    for node, names in guards.with_names(root):
        if _is_test(node) and (lookup := _lookup(node, names)):
            yield _Mistake(lookup)
        for child in children(node):
            value = names.get(child.name, child) if isinstance(child, Ident) else child
            lookup = _lookup(value, names)
            if lookup is None or _is_test(value):
                continue
            if isinstance(node, Select) and node.field in _WRAPPERS[lookup.group]:
                if not node.test:
                    yield _Mistake(lookup, node)
            elif not _reads_member(node, child) and (has_error(node) or has_error(child)):
                yield _Mistake(lookup)


def _lookup(node: Node, names: guards.Names) -> _Lookup | None:
    match node:
        case (
            Select(operand, key)
            | Call("_[_]" | "_[?_]" | "_?._", [operand, Literal(str(key))])
            | Call("@in", [Literal(str(key)), operand])
        ) if group := _GROUPS.get(guards.path_of(operand, names) or ""):
            return _Lookup(node, group, key)
    return None


def _is_membership(node: Node) -> bool:
    return isinstance(node, Call) and node.function == "@in"


def _is_test(node: Node) -> bool:
    return _is_membership(node) or (isinstance(node, Select) and node.test)


def _reads_member(node: Node, operand: Node) -> bool:
    """Return whether `node` uses `operand` as the map that it is."""
    if not isinstance(node, Call):
        return isinstance(node, Select)
    if _is_membership(node):
        return node.args[1] is operand
    return node.function in _INDEXES and node.args[0] is operand


def _drivers(root: Node, others: Iterable[str]) -> set[str]:
    """Return the names that the selectors compare with `device.driver` for equality."""
    roots = filter(None, [root, *(_parsed(other)[0] for other in others)])
    drivers = set()
    for node, names in (pair for tree in roots for pair in guards.with_names(tree)):
        match node:
            case Call("_==_", [read, Literal(str(name))] | [Literal(str(name)), read]):
                if guards.path_of(read, names) == "device.driver":
                    drivers.add(name)
    return drivers


def _meant(
    lookup: _Lookup, devices: Sequence[Mapping[str, Any]], drivers: set[str]
) -> tuple[str, str]:
    """Return the domain and the name that the key of a lookup stands for; "" if one is unknown."""
    key = lookup.key
    if "/" in key:
        domain, _, name = key.rpartition("/")
        return domain, name
    present = {str(device.get("driver") or "") for device in devices} - {""}
    published = set()
    for device in devices:
        named = device.get(lookup.group)
        if isinstance(named, Mapping):
            for qualified in named:
                domain, _, name = qualified.rpartition("/")
                published.add((domain or str(device.get("driver") or ""), name))
    known = {*drivers, *present, *installed(), *(domain for domain, _ in published)}
    domain, _, name = key.rpartition(".")
    if key not in known and domain and domain in known:
        return domain, name
    if key in known or not C_IDENTIFIER.match(key):
        return key, ""
    publishers = {domain for domain, name in published if name == key}
    describers = {driver for driver, spelling in installed().items() if key in spelling.attributes}
    # A test with `in` is valid for a domain, so only a published name proves that it is a mistake.
    guesses = () if _is_membership(lookup.node) else (drivers, describers, present)
    candidates = next((domains for domains in (publishers, *guesses) if domains), publishers)
    return candidates.pop() if len(candidates) == 1 else "", key


def _edits(
    mistake: _Mistake, tokens: Sequence[Token], domain: str, name: str
) -> Iterator[tuple[int, int, str]]:
    """Yield the start, the end and the new text of each part of the selector that has to change."""
    node = mistake.lookup.node
    index = f"[{json.dumps(domain)}]"
    if isinstance(node, Call) and _is_membership(node):
        key, group = node.args
        yield key.offset, _end(key.offset, tokens), json.dumps(name)
        end = _end(group.offset, tokens)
        yield end, end, index
        return
    optional = "?" if isinstance(node, Call) and "?" in node.function else ""
    is_field = C_IDENTIFIER.match(name) and name not in KEYWORDS
    member = f".{optional}{name}" if is_field else f"[{optional}{json.dumps(name)}]"
    start = node.offset
    if isinstance(node, Select):
        # The offset of a selection in `has()` is that of the macro, and not that of the dot.
        after = _end(node.operand.offset, tokens)
        start = next(
            token.offset for token in tokens if token.offset >= after and token.kind == "."
        )
    yield start, _end(start, tokens), index + member
    if mistake.wrapper:
        yield mistake.wrapper.offset, _end(mistake.wrapper.offset, tokens), ""


def _end(start: int, tokens: Sequence[Token]) -> int:
    """Return the end of the literal, name, selection or constant index that begins at `start`."""
    following = (token for token in tokens if token.offset >= start)
    last = next(following)
    kinds = {"[": ("]",), ".": ("name", "escaped")}.get(last.kind)
    if kinds:
        last = next(token for token in following if token.kind in kinds)
    return last.offset + len(last.text)
