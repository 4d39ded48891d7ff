"""Regular expressions with RE2, which Kubernetes uses.

Python's `re` is not a replacement: it accepts what RE2 refuses (look-around, back-references), and
a malicious pattern can make it run forever. So these functions need google-re2.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from ._errors import EvaluationError, UnavailableError


class PatternError(EvaluationError):
    """RE2 does not accept the pattern."""


@lru_cache(maxsize=256)
def compile_pattern(pattern: str) -> Any:
    """Compile a pattern; raises `PatternError`, or `UnavailableError` without google-re2."""
    try:
        import re2
    except ImportError:
        needed = "the extra draplugin[cel], which is the package google-re2"
        text = f"matches(), find() and findAll() in a selector need {needed}"
        raise UnavailableError(text) from None
    options = re2.Options()
    options.log_errors = False
    try:
        return re2.compile(pattern, options)
    except re2.error as error:
        raise PatternError(f"{pattern!r} is not a valid RE2 pattern: {_text(error)}") from None


def _text(error: Exception) -> str:
    text = error.args[0] if error.args else ""
    return text.decode(errors="replace") if isinstance(text, bytes) else str(text)


def find_all(text: str, pattern: str, limit: int = -1) -> tuple[str, ...]:
    """Return all matches; at most `limit` unless it is negative."""
    matches: list[str] = []
    end = -1
    for match in compile_pattern(pattern).finditer(text):
        # Like Go, ignore an empty match directly after another match.
        if match.end() > match.start() or match.start() != end:
            matches.append(match.group())
        end = match.end()
    return tuple(matches if limit < 0 else matches[:limit])
