"""The string functions of CEL itself and of version 2 of the string extensions.

Indices count code points. Rules: cel-go ext/strings.go at v0.29.
"""

from __future__ import annotations

from string import ascii_lowercase, ascii_uppercase

from .._errors import EvaluationError
from .._literals import SIMPLE_ESCAPES
from .._regex import compile_pattern, find_all
from .._values import Value, value_text
from .formatting import format_string
from .library import Library

_LOWER = str.maketrans(ascii_uppercase, ascii_lowercase)
_UPPER = str.maketrans(ascii_lowercase, ascii_uppercase)
# White space as Go defines it; Python's strip() removes a few more characters.
_SPACE = (
    "\t\n\v\f\r \u0085\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006"
    "\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000"
)
_ESCAPES = str.maketrans(
    {
        **{character: f"\\{letter}" for letter, character in SIMPLE_ESCAPES.items()},
        **{character: f"\\{character}" for character in '\\"'},
    }
)


def _in_range(index: int, last: int) -> int:
    if not 0 <= index <= last:
        raise EvaluationError(f"index out of range: {index}")
    return index


def _index_of(text: str, part: str, start: int = 0) -> int:
    if start < 0:
        raise EvaluationError(f"index out of range: {start}")
    if not part:
        return min(start, len(text))
    return text.find(part, start)


def _last_index_of(text: str, part: str, start: int | None = None) -> int:
    if start is None:
        return len(text) if not part else text.rfind(part)
    if start < 0:
        raise EvaluationError(f"index out of range: {start}")
    if not part:
        return min(start, len(text))
    return -1 if start >= len(text) else text.rfind(part, 0, start + len(part))


def _split(text: str, separator: str, count: int = -1) -> tuple[str, ...]:
    if count == 0:
        return ()
    if separator:
        return tuple(text.split(separator, count - 1 if count > 0 else -1))
    if count < 0 or count >= len(text):
        return tuple(text)
    return (*text[: count - 1], text[count - 1 :])


def _substring(text: str, start: int, end: int | None = None) -> str:
    last = len(text) if end is None else end
    if start > last and end is not None:
        raise EvaluationError(f"invalid substring range. start: {start}, end: {end}")
    return text[_in_range(start, len(text)) : _in_range(last, len(text))]


def _join(items: tuple[Value, ...], separator: str = "") -> str:
    for item in items:
        if not isinstance(item, str):
            raise EvaluationError(f"join: invalid input: {value_text(item)}")
    return separator.join(str(item) for item in items)


def _matches(text: str, pattern: str) -> bool:
    return compile_pattern(pattern).search(text) is not None


FUNCTIONS: Library = {
    **{f"size({kind}) int": len for kind in ("string", "bytes")},
    **{f"{kind}.size() int": len for kind in ("string", "bytes")},
    "string.contains(string) bool": str.__contains__,
    "string.endsWith(string) bool": str.endswith,
    "string.startsWith(string) bool": str.startswith,
    "matches(string, string) bool": _matches,
    "string.matches(string) bool": _matches,
    "string.find(string) string": lambda text, pattern: (*find_all(text, pattern, 1), "")[0],
    "string.findAll(string) list(string)": find_all,
    "string.findAll(string, int) list(string)": find_all,
    "string.charAt(int) string": lambda text, index: text[_in_range(index, len(text)) :][:1],
    "string.indexOf(string) int": _index_of,
    "string.indexOf(string, int) int": _index_of,
    "string.lastIndexOf(string) int": _last_index_of,
    "string.lastIndexOf(string, int) int": _last_index_of,
    "string.lowerAscii() string": lambda text: text.translate(_LOWER),
    "string.upperAscii() string": lambda text: text.translate(_UPPER),
    "string.replace(string, string) string": str.replace,
    "string.replace(string, string, int) string": str.replace,
    "string.split(string) list(string)": _split,
    "string.split(string, int) list(string)": _split,
    "string.substring(int) string": _substring,
    "string.substring(int, int) string": _substring,
    "string.trim() string": lambda text: text.strip(_SPACE),
    "string.format(list(dyn)) string": format_string,
    "strings.quote(string) string": lambda text: f'"{text.translate(_ESCAPES)}"',
    "list(string).join() string": _join,
    "list(string).join(string) string": _join,
}
