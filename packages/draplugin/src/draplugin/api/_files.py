"""Read objects from YAML and JSON files, with the values that kubectl reads.

For example, `yes`, `on` and `n` are booleans, dates are strings, and the last of two equal keys
wins. The rules are from k8s.io/apimachinery pkg/util/yaml and k8s.io/cli-runtime pkg/resource.
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import chain, islice
from typing import Any

from . import _yaml
from ._codec import json_type
from ._text import FileError
from ._yaml import MAX_DEPTH, MAX_VALUES, Parsed, YamlError

#: The maximum number of objects in one file, including those that cannot be read.
MAX_OBJECTS = 100_000
# k8s.io/apiserver pkg/server/config.go, MaxRequestBodyBytes
_MAX_OBJECT_BYTES = 3 * 2**20
_SEPARATOR = re.compile(r"^---(.*)\n?", re.MULTILINE)
_INDENT = re.compile(r"^[ \t]*+(?=.)", re.MULTILINE)
_SPACE = re.compile(r"[ \t\r\n]*")
_LINE_END = re.compile(r"[ \t\r]*\n")
_SURROGATE = re.compile("[\ud800-\udfff]")
# The start of a key or a value in JSON: a string, an object, an array, a number or a word.
_JSON_VALUE = re.compile(r'"(?:[^"\\]++|\\.)*+"?|[{[]|[^\s,:"{}[\]]++')
_JOINED = "there is a byte order mark inside the file; save the joined files as UTF-8 without BOM"
_NOT_UTF8 = "a character is not in UTF-8; save the file as UTF-8"
_ABOUT_DEVICES = re.compile(
    r"resource\.k8s\.io/|(resourceClaims|deviceClassName)\W?:"
    r"|kind\W{1,9}(DeviceClass|ResourceClaim|ResourceSlice)"
)
# The line to which a document's line numbers are relative, its text, and its value or its error.
_Part = tuple[int, str, Parsed | YamlError]


@dataclass(frozen=True, slots=True)
class Document:
    """An object in a file and its first line, or the `problem` if it cannot be read.

    `duplicates` are the keys that occur twice, each with its line. `is_unrelated` says that
    the text with the problem mentions no devices, like most templates and patches in a repository.
    """

    file: str
    line: int
    object: dict[str, Any] = field(default_factory=dict, hash=False)
    problem: str = ""
    duplicates: tuple[tuple[str, int], ...] = ()
    is_unrelated: bool = False


def mentions_devices(text: str) -> bool:
    """Return whether a text names a kind or a field of dynamic resource allocation."""
    # A part in UTF-16 that was joined to a file in UTF-8 has a zero after each letter.
    return bool(_ABOUT_DEVICES.search(text.replace("\0", "")))


def read_documents(text: str, file: str = "") -> Iterator[Document]:
    """Yield a Document for each object in a YAML or JSON text; a list yields each of its items.

    An indentation that all lines share, as after pasting, is ignored.
    """
    documents = _documents(_dedented(text.replace("\r\n", "\n")), file)
    yield from islice(documents, MAX_OBJECTS)
    if further := next(documents, None):
        yield Document(file, further.line, problem=f"the file has over {MAX_OBJECTS:,} objects")


def _dedented(text: str) -> str:
    # textwrap.dedent keeps a string for each line, and empties lines of tabs that kubectl refuses.
    indents = {match[0] for match in _INDENT.finditer(text)}
    # What the first and the last string in sorted order share, all strings share.
    first, last = min(indents, default=""), max(indents, default="")
    differences = (place for place, character in enumerate(first) if character != last[place])
    margin = first[: next(differences, None)]
    return text.removeprefix(margin).replace(f"\n{margin}", "\n") if margin else text


def _documents(text: str, file: str) -> Iterator[Document]:
    for start, part, parsed in _values(text):
        try:
            if isinstance(parsed, YamlError):
                raise parsed
            duplicates = tuple((key, start + line) for key, line in parsed.duplicates)
            for line, obj in _objects(parsed.value, parsed.line, parsed.item_lines):
                if len(part) > _MAX_OBJECT_BYTES and _size(obj) > _MAX_OBJECT_BYTES:
                    raise FileError("an object has more than the 3 MiB that the API server accepts")
                yield Document(file, start + line, obj, duplicates=duplicates)
                duplicates = ()
        except (YamlError, FileError) as error:
            is_unrelated = not mentions_devices(part)
            yield Document(file, start + parsed.line, problem=str(error), is_unrelated=is_unrelated)


def _size(obj: dict[str, Any]) -> int:
    return len(json.dumps(obj, ensure_ascii=False, separators=(",", ":")))


def _values(text: str) -> Iterator[_Part]:
    """Yield the documents of a text in JSON or YAML.

    As long as the text is JSON, one object can follow another. YAML in flow style also begins with
    a brace, and YAML can follow the first object.
    """
    position = 0
    line = 1
    count = 0
    if _has_too_many_values(text):
        yield line, text, YamlError(_yaml.TOO_MANY, 0)
        return
    while text.startswith("{", start := _skip_space(text, position)):
        line += text.count("\n", position, start)
        position = start
        try:
            parsed, end = _json(text, start)
        except json.JSONDecodeError as error:
            if count < 2:
                break
            yield line, text[start:], YamlError(error.msg, text.count("\n", start, error.pos))
            return
        except YamlError as error:
            yield line, text[start:], error
            return
        yield line, text[start:end], parsed
        position = end
        line = line + text.count("\n", start, end)
        count = count + 1
    # After JSON, the decoder skips the rest of the line if it is empty (consumeWhitespace).
    if count and (rest := _LINE_END.match(text, position)):
        position = rest.end()
        line = line + 1
    yield from _yaml_values(text[position:], line)


def _has_too_many_values(text: str) -> bool:
    """Return whether a text begins like JSON, and has more than MAX_VALUES keys and values."""
    if len(text) <= MAX_VALUES or not text.startswith("{", _skip_space(text, 0)):
        return False
    return any(islice(_JSON_VALUE.finditer(text), MAX_VALUES, None))


def _skip_space(text: str, position: int) -> int:
    match = _SPACE.match(text, position)
    return match.end() if match else position


def _yaml_values(text: str, line: int) -> Iterator[_Part]:
    """Yield the documents of a text in YAML.

    The text is first split at the `---` lines, so that an error in one part does not hide the other
    parts.
    """
    start = 0
    counted = 0
    is_refused = False
    for match in chain(_SEPARATOR.finditer(text), [None]):
        is_wrong = match and match[1].strip()[:1] not in ("", "#")
        if match and match.start() == start and not is_wrong:
            # Like Go's YAMLReader, keep a separator that has no text before it.
            continue
        part = text[start : match.start() if match else None]
        try:
            parsed = _yaml_document(part, counted) if part.strip() else Parsed()
            counted += parsed.count
            yield line, part, parsed
        except YamlError as error:
            if str(error) == _yaml.TOO_MANY:
                yield line, text[start:], error
                return
            yield line, part, error
        line += part.count("\n")
        if is_wrong and not is_refused:
            # This error concerns the whole text, so it is reported only once.
            is_refused = True
            yield line, text, YamlError("only a comment can follow --- in its line", 0)
        start = match.end() if match else start
        line = line + 1


def _yaml_document(text: str, counted: int) -> Parsed:
    _require_utf8(text)
    # libyaml skips a byte order mark at the start of any line. kubectl reads it as part of a key.
    if (position := text.find("\n\ufeff")) >= 0:
        raise YamlError(_JOINED, text.count("\n", 0, position) + 1)
    return _yaml.load(text, counted)


def _require_utf8(text: str) -> None:
    """Refuse a byte that kubectl would replace without a word, which can change a selector."""
    if match := _SURROGATE.search(text):
        raise YamlError(_NOT_UTF8, text.count("\n", 0, match.start()))


def _json(text: str, start: int) -> tuple[Parsed, int]:
    parsed = Parsed()

    def members(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        result: dict[str, Any] = {}
        for key, value in pairs:
            if key in result:
                parsed.duplicates.append((key, 0))
            result[key] = value
        return result

    def refuse(_: str) -> None:
        raise json.JSONDecodeError("this is not valid JSON", text, start)

    decoder = json.JSONDecoder(
        object_pairs_hook=members, parse_int=_number, parse_float=_number, parse_constant=refuse
    )
    try:
        value, end = decoder.raw_decode(text, start)
    except RecursionError:
        raise _too_deep() from None
    _require_utf8(text[start:end])
    parsed.value = _checked(value, 0)
    return parsed, end


def _number(text: str) -> float | int:
    """Return a number as it is after Go has written it to JSON and read it again."""
    if not math.isfinite(float(text)):
        raise YamlError("a number is larger than 1e308", 0)
    return _yaml.number(int(text) if text.lstrip("-").isdigit() else float(text))


def _checked(value: Any, depth: int) -> Any:
    """Return the JSON value with lone surrogates, such as \\ud800, replaced by U+FFFD as in Go.

    Raises YamlError if the value is nested too deeply.
    """
    if depth > MAX_DEPTH:
        raise _too_deep()
    if isinstance(value, dict):
        return {_checked(key, depth): _checked(member, depth + 1) for key, member in value.items()}
    if isinstance(value, list):
        return [_checked(item, depth + 1) for item in value]
    return _SURROGATE.sub("\ufffd", value) if isinstance(value, str) else value


def _too_deep() -> YamlError:
    return YamlError(_yaml.TOO_DEEP, 0)


def _objects(value: Any, line: int, item_lines: list[int]) -> Iterator[tuple[int, dict[str, Any]]]:
    if value is None:
        return
    if not isinstance(value, dict):
        raise FileError(f"expected an object, found {json_type(value)}")
    kind = str(value.get("kind", ""))
    items = value.get("items", "")
    if not kind or not isinstance(items, list | None):
        yield line, value
        return
    # The items of a list such as DeviceClassList do not repeat its version.
    shared = {"apiVersion": value.get("apiVersion"), "kind": kind.removesuffix("List")}
    for index, item in enumerate(items or ()):
        is_typed = kind != "List" and isinstance(item, dict)
        item_line = item_lines[index] if index < len(item_lines) else line
        yield from _objects({**shared, **item} if is_typed else item, item_line, [])
