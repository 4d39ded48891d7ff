"""Convert between YAML and the JSON values that kubectl makes of it.

kubectl uses go.yaml.in/yaml/v2, which has its own rules for values without quotes (resolve.go), and
for anchors and merge keys (decode.go). PyYAML would read the address `11:22:33:44:55:00` as a
number, refuse an anchor that is defined twice, and keep a node for each value. So this module takes
only the events of PyYAML's parser, and builds the values itself.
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
_PARSER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_TAG = "tag:yaml.org,2002:"
_WORDS: dict[str, bool | None] = {
    spelling: value
    for value, words in {True: "y yes true on", False: "n no false off", None: " ~ null"}.items()
    for word in words.split(" ")
    for spelling in (word, word.capitalize(), word.upper())
}
_NOT_FINITE = re.compile(r"[-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN)")
# The number of digits is limited, because longer integers do not fit into 64 bits.
_INTEGER = re.compile(
    r"[-+]?(0[xX][0-9a-fA-F]{1,64}|0[oO]?[0-7]{1,64}|0[bB][01]{1,64}|[1-9][0-9]{0,19}|0)"
)
_FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
_DATE = re.compile(r"[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}")
_TYPES = {"bool": (bool,), "int": (int,), "float": (int, float), "null": (type(None),)}


class YamlError(ValueError):
    """The text cannot be read. `line` counts from 0."""

    def __init__(self, message: str, line: int) -> None:
        super().__init__(message)
        self.line = line


@dataclass(slots=True)
class Parsed:
    """A parsed document with its line numbers.

    `line` is the first line of the document, and `item_lines` the first line of each entry of its
    `items`. `duplicates` lists each repeated key with its line. `count` is the number of keys and
    values.
    """

    value: Any = None
    line: int = 0
    item_lines: list[int] = field(default_factory=list)
    duplicates: list[tuple[str, int]] = field(default_factory=list)
    count: int = 0


def dump(value: Any, *, inline: bool = False) -> str:
    """Return YAML from which kubectl reads this value."""
    text: str = yaml.dump(
        value, Dumper=_Dumper, sort_keys=False, width=2**30, default_flow_style=inline
    )
    return text.rstrip()


class _Dumper(yaml.SafeDumper):
    """A YAML dumper that quotes every string that kubectl would read as another type."""

    def represent_data(self, data: Any) -> Any:
        if isinstance(data, str) and (_plain(data) != data or "\n" in data):
            return self.represent_scalar(f"{_TAG}str", data, '"')
        return super().represent_data(data)


def load(text: str, counted: int = 0) -> Parsed:
    """Parse a text with at most one document; raises YamlError.

    `counted` is the number of keys and values in the earlier documents of the same file.
    """
    text = text.removeprefix("\ufeff")
    builder = _Builder(yaml.parse(text, Loader=_PARSER), counted)
    try:
        return builder.document()
    except yaml.reader.ReaderError as error:
        line = text.encode().count(b"\n", 0, error.position)
        raise YamlError("there is a control character", line) from None
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line if error.problem_mark else 0
        # At the end of the text, the mark is behind the last line.
        line = min(line, text.rstrip().count("\n"))
        problem = ", ".join(filter(None, (error.context, error.problem)))
        if "cannot start any token" in problem and error.problem_mark:
            # libyaml does not name the character, which is often an invisible tab.
            problem += f": {text[error.problem_mark.index :][:1]!r}"
        # libyaml reads ahead, and so it can reach its own, higher limit before the builder's.
        raise YamlError(TOO_DEEP if "nesting depth" in problem else problem, line) from None


def number(value: float) -> float | int:
    """Return a number as it is after Go has written it to JSON and read it again."""
    if isinstance(value, int) and -(2**63) <= value < 2**63:
        return value
    value = float(value)
    return int(value) if value.is_integer() and abs(value) < 2**63 else value


class _Builder:
    """Builds the value of one document from the parser's events, within the limits."""

    def __init__(self, events: Iterator[Any], counted: int) -> None:
        self._events = events
        self._most = MAX_VALUES - counted
        self._parsed = Parsed()
        # For each anchor: its value, the size of that value, and its levels of nesting.
        self._anchors: dict[str, tuple[Any, int, int]] = {}
        # The size counts each value, and a long string once more for every 100 characters.
        self._size = 0
        self._aliased = 0
        self._deepest = 0

    def document(self) -> Parsed:
        starts: Iterator[Any] = (
            event for event in self._events if isinstance(event, yaml.DocumentStartEvent)
        )
        if next(starts, None):
            first = next(self._events)
            self._parsed.line = first.start_mark.line
            self._parsed.value = self._value(first, 0)
        if second := next(starts, None):
            # kubectl would ignore the second document without a word.
            raise YamlError("a second object needs a line --- before it", second.start_mark.line)
        return self._parsed

    def _value(self, event: Any, depth: int, item_lines: list[int] | None = None) -> Any:
        if isinstance(event, yaml.AliasEvent):
            return self._alias(event, depth)
        size_before = self._size
        deepest_before = self._deepest
        self._deepest = depth
        self._add(event, 1)
        if isinstance(event, yaml.ScalarEvent):
            self._size += len(event.value) // 100
            value = _scalar(event)
        elif isinstance(event, yaml.SequenceStartEvent):
            value = self._sequence(depth + 1, item_lines)
        else:
            value = self._mapping(depth + 1)
        if event.anchor:
            self._anchors[event.anchor] = (value, self._size - size_before, self._deepest - depth)
        self._deepest = max(deepest_before, self._deepest)
        return value

    def _alias(self, event: Any, depth: int) -> Any:
        if event.anchor not in self._anchors:
            raise YamlError("an alias has no complete anchor before it", event.start_mark.line)
        value, size, levels = self._anchors[event.anchor]
        self._aliased += size
        if self._aliased > MAX_ALIASED:
            message = f"the aliases stand for more than {MAX_ALIASED} values"
            raise YamlError(message, event.start_mark.line)
        self._deepest = max(self._deepest, depth + levels)
        self._add(event, size)
        return value

    def _add(self, event: Any, size: int) -> None:
        self._size += size
        self._parsed.count += size
        if self._parsed.count > self._most:
            raise YamlError(TOO_MANY, event.start_mark.line)
        if self._deepest > MAX_DEPTH:
            raise YamlError(TOO_DEEP, event.start_mark.line)

    def _sequence(self, depth: int, lines: list[int] | None) -> list[Any]:
        items = []
        while not isinstance(event := next(self._events), yaml.SequenceEndEvent):
            if lines is not None:
                lines.append(event.start_mark.line)
            items.append(self._value(event, depth))
        return items

    def _mapping(self, depth: int) -> dict[str, Any]:
        members: dict[str, Any] = {}
        merged: set[str] = set()
        while not isinstance(event := next(self._events), yaml.MappingEndEvent):
            line = event.start_mark.line
            key = _key(self._value(event, depth), line)
            lines = self._parsed.item_lines if (key, depth) == ("items", 1) else None
            value = self._value(next(self._events), depth, lines)
            if key == "<<" and isinstance(event, yaml.ScalarEvent) and not event.style:
                # As in Go, a merge also overwrites the keys that were written before it.
                added = _merged(value, line)
                merged |= added.keys() - members.keys()
                members |= added
                continue
            if key in members and key not in merged:
                self._parsed.duplicates.append((key, line))
            merged.discard(key)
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
    if tag == "binary":
        try:
            return base64.b64decode(text.replace("\n", ""), validate=True).decode(errors="replace")
        except ValueError:
            raise YamlError("a value with !!binary is not base64", line) from None
    if tag == "timestamp" and not _DATE.match(text):
        raise YamlError("a value is not of the type !!timestamp", line)
    if tag not in _TYPES and (tag or event.style):
        return text
    if _NOT_FINITE.fullmatch(text):
        raise YamlError(f"JSON has no number {text}; put it in quotes", line)
    value = _plain(text)
    if tag and type(value) not in _TYPES[tag]:
        raise YamlError(f"a value is not of the type !!{tag}", line)
    return value


def _plain(text: str) -> Any:
    """Return the value of a text without quotes."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in "+-.0123456789":
        return text
    digits = text if text[0] == "." else text.replace("_", "")
    if match := _INTEGER.fullmatch(digits):
        integer = int(digits, 8 if re.fullmatch("0[0-7]+", match[1]) else 0)
        if -(2**63) <= integer < 2**64:
            return number(integer)
    is_number = _FLOAT.fullmatch(digits) and math.isfinite(float(digits))
    return number(float(digits)) if is_number else text
