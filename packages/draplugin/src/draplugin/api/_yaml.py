"""Convert YAML to the JSON values that kubectl makes of it.

kubectl uses go.yaml.in/yaml/v2, a port of libyaml with its own rules for scalars (resolve.go) and
for merge keys (decode.go). This module therefore takes only the parser events from libyaml, and
builds the values itself.
"""

from __future__ import annotations

import base64
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import yaml

#: The maximum nesting depth of objects and lists. The deepest field of a pod is at level 12.
MAX_DEPTH = 100
TOO_DEEP = f"it is nested more than {MAX_DEPTH} levels deep"
#: The maximum number of values to which the aliases of one document may expand.
MAX_ALIASED = 100_000
# The size of a file does not limit the memory enough, because "{}" takes 64 bytes in Python.
MAX_VALUES = 3_000_000
TOO_MANY = f"it has more than {MAX_VALUES:,} keys and values"
JOINED = "there is a byte order mark inside the file; save the joined files as UTF-8 without BOM"
_PARSER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
# The byte order mark.
BOM = "\ufeff"
# A Unicode noncharacter that replaces byte order marks inside a text while libyaml parses it.
_INNER_BOM = "\ufdd0"
_TAG = "tag:yaml.org,2002:"
_WORDS: dict[str, Any] = {
    **dict.fromkeys(
        ("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True
    ),
    **dict.fromkeys(
        ("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False
    ),
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
}
_NOT_FINITE = re.compile(r"[-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN)")
# The number of digits is limited, because longer integers do not fit into 64 bits.
_INTEGER = re.compile(
    r"([-+]?)(0[xX][0-9a-fA-F]{1,64}|0[oO]?[0-7]{1,64}|0[bB][01]{1,64}|[1-9][0-9]{0,19}|0)"
)
_FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
_TYPES = {"bool": (bool,), "int": (int,), "float": (int, float), "null": (type(None),)}


class YamlError(ValueError):
    """The text cannot be read. `line` counts from 0, and the message quotes no value."""

    def __init__(self, message: str, line: int) -> None:
        super().__init__(message)
        self.line = line


@dataclass(slots=True)
class Parsed:
    """A parsed document with its line numbers.

    `line` is the first line of the document, and `item_lines` the first line of each entry of its
    `items`. `duplicates` lists each repeated key with its line. `has_ignored_rest` is true if text
    follows that kubectl ignores.
    """

    value: Any = None
    line: int = 0
    item_lines: list[int] = field(default_factory=list)
    duplicates: list[tuple[str, int]] = field(default_factory=list)
    has_ignored_rest: bool = False


def dump(value: Any, *, inline: bool = False) -> str:
    """Return YAML from which kubectl reads this value."""
    text: str = yaml.dump(
        value, Dumper=_Dumper, sort_keys=False, width=2**30, default_flow_style=inline
    )
    return text.rstrip()


class _Dumper(yaml.SafeDumper):
    """A YAML dumper that quotes every string that kubectl would read as another type.

    PyYAML leaves `y` and `1e3` without quotes, and kubectl reads them as a boolean and a number.
    """

    def represent_data(self, data: Any) -> Any:
        if isinstance(data, str) and (_plain(data) != data or "\n" in data):
            return self.represent_scalar(f"{_TAG}str", data, '"')
        return super().represent_data(data)


def first_document(text: str) -> Parsed:
    """Parse the first document in a text that stood between two `---` lines.

    kubectl ignores whatever follows that document; `has_ignored_rest` says whether anything does.
    """
    found = documents(text)
    first = next(found, Parsed())
    try:
        first.has_ignored_rest = any(other.value is not None for other in found)
    except YamlError:
        first.has_ignored_rest = not text.rstrip().rpartition("\n")[2].startswith("%YAML")
    return first


def documents(text: str) -> Iterator[Parsed]:
    """Iterate over the documents of a text; raises YamlError."""
    # libyaml skips a byte order mark at the start of any line. Go skips only the first mark of the
    # text and treats the others as content, so they are hidden from libyaml.
    text = text.removeprefix(BOM).replace(BOM, _INNER_BOM)
    try:
        events = yaml.parse(text, Loader=_PARSER)
        for event in events:
            if isinstance(event, yaml.DocumentStartEvent):
                yield _Builder(events).document()
    except yaml.reader.ReaderError as error:
        line = text.encode(errors="replace").count(b"\n", 0, error.position)
        raise YamlError("there is a control character", line) from None
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line if error.problem_mark else 0
        # At the end of the text, the mark is behind the last line.
        line = min(line, text.rstrip().count("\n"))
        problem = ", ".join(filter(None, (error.context, error.problem)))
        if _INNER_BOM in text:
            problem += f"; {JOINED}"
        raise YamlError(TOO_DEEP if "nesting depth" in problem else problem, line) from None


def number(value: float) -> float | int:
    """Return a number as it is after Go has written it to JSON and read it again."""
    if isinstance(value, int) and -(2**63) <= value < 2**63:
        return value
    value = float(value)
    return int(value) if value.is_integer() and abs(value) < 2**63 else value


class _Builder:
    def __init__(self, events: Iterator[Any]) -> None:
        self._events = events
        self._parsed = Parsed()
        # For each anchor name: its value, the number of values that it contains, and its depth.
        self._anchors: dict[str, tuple[Any, int, int]] = {}
        self._count = self._aliased = self._deepest = 0

    def document(self) -> Parsed:
        first = next(self._events)
        self._parsed.line = first.start_mark.line
        self._parsed.value = self._value(first, 0)
        return self._parsed

    def _value(self, event: Any, depth: int, lines: list[int] | None = None) -> Any:
        if isinstance(event, yaml.AliasEvent):
            return self._alias(event, depth)
        count = self._count
        deepest = self._deepest
        self._deepest = depth
        self._count += 1
        if self._count > MAX_VALUES:
            raise YamlError(TOO_MANY, event.start_mark.line)
        self._check_depth(event)
        if isinstance(event, yaml.ScalarEvent):
            value = _scalar(event)
        elif isinstance(event, yaml.SequenceStartEvent):
            value = self._sequence(depth + 1, [] if lines is None else lines)
        else:
            value = self._mapping(depth + 1)
        if event.anchor:
            self._anchors[event.anchor] = value, self._count - count, self._deepest - depth
        self._deepest = max(deepest, self._deepest)
        return value

    def _alias(self, event: Any, depth: int) -> Any:
        if event.anchor not in self._anchors:
            raise YamlError("an alias has no complete anchor before it", event.start_mark.line)
        value, count, levels = self._anchors[event.anchor]
        self._count += count
        self._aliased += count
        self._deepest = max(self._deepest, depth + levels)
        self._check_depth(event)
        if self._aliased > MAX_ALIASED:
            message = f"the aliases stand for more than {MAX_ALIASED} values"
            raise YamlError(message, event.start_mark.line)
        return value

    def _check_depth(self, event: Any) -> None:
        if self._deepest > MAX_DEPTH:
            raise YamlError(TOO_DEEP, event.start_mark.line)

    def _sequence(self, depth: int, lines: list[int]) -> list[Any]:
        items = []
        while not isinstance(event := next(self._events), yaml.SequenceEndEvent):
            lines.append(event.start_mark.line)
            items.append(self._value(event, depth))
        return items

    def _mapping(self, depth: int) -> dict[str, Any]:
        members: dict[str, Any] = {}
        written = set()
        while not isinstance(event := next(self._events), yaml.MappingEndEvent):
            line = event.start_mark.line
            key = _key(self._value(event, depth), line)
            lines = self._parsed.item_lines if (key, depth) == ("items", 1) else None
            value = self._value(next(self._events), depth, lines)
            if key == "<<" and isinstance(event, yaml.ScalarEvent) and not event.style:
                # As in Go, a merge also overwrites the keys that were written before it.
                members |= _merged(value, line)
                continue
            if key in written:
                self._parsed.duplicates.append((key, line))
            written.add(key)
            members[key] = value
        return members


def _merged(value: Any, line: int) -> dict[str, Any]:
    parts = value if isinstance(value, list) else [value]
    if not all(isinstance(part, dict) for part in parts):
        raise YamlError("<< needs an object or a list of objects", line)
    return {key: member for part in reversed(parts) for key, member in part.items()}


def _key(value: Any, line: int) -> str:
    if value is None or isinstance(value, dict | list):
        raise YamlError("a key is empty, a list or an object", line)
    return str(value).lower() if isinstance(value, bool) else str(value)


def _scalar(event: Any) -> Any:
    text = event.value
    tag = (event.tag or "").removeprefix(_TAG)
    line = event.start_mark.line
    text = text.replace(_INNER_BOM, BOM)
    if tag == "binary":
        try:
            return base64.b64decode(text.replace("\n", ""), validate=True).decode(errors="replace")
        except ValueError:
            raise YamlError("a value with !!binary is not base64", line) from None
    if tag not in _TYPES and (tag or event.style):
        return text
    if _NOT_FINITE.fullmatch(text):
        raise YamlError(f"JSON has no number {text}; put it in quotes", line)
    value = _plain(text)
    if tag and type(value) not in _TYPES[tag]:
        raise YamlError(f"a value is not of the type !!{tag}", line)
    return value


def _plain(text: str) -> Any:
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in "+-.0123456789":
        return text
    digits = text if text[0] == "." else text.replace("_", "")
    if match := _INTEGER.fullmatch(digits):
        integer = int(digits, 8 if re.fullmatch("0[0-7]+", match[2]) else 0)
        if -(2**63) <= integer < 2**64:
            return number(integer)
    is_number = _FLOAT.fullmatch(digits) and math.isfinite(float(digits))
    return number(float(digits)) if is_number else text
