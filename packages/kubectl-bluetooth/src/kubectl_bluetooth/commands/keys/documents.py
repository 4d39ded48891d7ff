"""Turns the bytes of a JSON or YAML file into its documents.

No message quotes the file, because the file can contain keys.
"""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Iterator
from itertools import chain
from typing import Any

_DEEPEST = 100  # levels of nesting
_TOO_DEEP = f"it is nested more than {_DEEPEST} levels deep"
_MOST_ALIASED = 100_000  # values
# What can stand between two objects in JSON: white space, and the separator of YAML.
_BETWEEN = re.compile(r"(?:\s++|---)*+")
_JSON = re.compile(r'\s*{\s*"')
# What an editor or a web page can add to a file, and the remedy.
_PASTED = {
    "(?m)^ *```": "remove the lines with ```",
    "\xa0": "replace the no-break spaces with spaces",
    "(?m)^ *\t|\t$": "replace the tabs with spaces",
}


class DamagedError(ValueError):
    """A file is damaged. The message never contains a part of a key."""


def parse(data: bytes) -> Iterator[Any]:
    """Yield each document of a file in JSON or YAML. Raises DamagedError.

    The file can be in the encodings that `json.loads` accepts. Windows PowerShell, for example,
    writes the output of a command in UTF-16.
    """
    try:
        text = data.decode(json.detect_encoding(data))
    except UnicodeDecodeError:
        raise DamagedError("it is not text in UTF-8 or UTF-16") from None
    try:
        for document in _json(text) if _JSON.match(text) else _yaml(text):
            _check_value(document)
            yield document
    except RecursionError:
        raise DamagedError(_TOO_DEEP) from None


def _json(text: str) -> Iterator[Any]:
    """Yield each value of a JSON text. kubectl prints several objects one after the other."""
    decoder = json.JSONDecoder()
    end = 0
    while (between := _BETWEEN.match(text, end)) and between.end() < len(text):
        try:
            document, end = decoder.raw_decode(text, between.end())
        except json.JSONDecodeError as error:
            raise _syntax_error("JSON", text, error.lineno) from None
        yield document


def _yaml(text: str) -> Iterator[Any]:
    """Yield each document of a YAML text that is not empty, even if the whole text is indented."""
    import yaml  # only now, because the import takes time and most backups are JSON

    class Loader(yaml.SafeLoader):
        def resolve(self, kind: Any, value: Any, implicit: Any) -> Any:
            # As for kubectl, a timestamp and the address 11:22:33:44:55:00 are strings.
            if kind is yaml.ScalarNode and re.search(r":|^=$|^\d{4}-", value):
                return self.DEFAULT_SCALAR_TAG
            return super().resolve(kind, value, implicit)  # type: ignore[no-untyped-call]

        def construct_document(self, node: yaml.Node) -> Any:
            _check_aliases(node)
            return super().construct_document(node)

    text = textwrap.dedent(text.replace("\r\n", "\n"))
    try:
        yield from filter(None, yaml.load_all(text, Loader))
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        raise DamagedError(f"its line {line} has a control character") from None
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        raise _syntax_error("YAML", text, line) from None


def _syntax_error(language: str, text: str, line: int) -> DamagedError:
    """Return the error for a line. PyYAML's own message is not used, because it can quote a key."""
    advice = [remedy for mark, remedy in _PASTED.items() if re.search(mark, text)]
    return DamagedError("; ".join([f"its line {line} is not valid {language}", *advice]))


def _check_aliases(root: Any) -> None:
    """Raise DamagedError if the aliases below a node of PyYAML expand to too many values.

    An alias is the same node as its anchor, so a node that is reached again is such a value.
    """
    seen = {root}
    aliased = 0
    pending = [root]
    while pending:
        node = pending.pop()
        if node.id == "scalar":
            continue
        for child in chain.from_iterable(node.value) if node.id == "mapping" else node.value:
            if child in seen:
                aliased += 1
            if aliased > _MOST_ALIASED:
                raise DamagedError(f"its aliases stand for more than {_MOST_ALIASED:,} values")
            seen.add(child)
            pending.append(child)


def _check_value(value: Any, level: int = 1) -> None:
    """Raise DamagedError if a value is nested too deeply, or has a type that JSON lacks."""
    if not isinstance(value, dict | list):
        if not isinstance(value, str | int | float | None):
            raise DamagedError("it has a YAML tag such as !!binary")
        return
    if level > _DEEPEST:
        raise DamagedError(_TOO_DEEP)
    for member in value.values() if isinstance(value, dict) else value:
        _check_value(member, level + 1)
