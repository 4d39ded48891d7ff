"""Split the text of an expression into tokens.

The longest token wins, as in the grammar of cel-go (parser/gen/CEL.g4 at v0.29).
"""

from __future__ import annotations

import re
from bisect import bisect_right
from dataclasses import dataclass

from ._errors import CompileError, Issue

_ESCAPE = (
    r"""\\(?:[abfnrtv"'\\?`]|[0-3][0-7][0-7]|[xX][0-9a-fA-F]{2}"""
    r"""|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8})"""
)
_STRINGS = (
    rf'"""(?:{_ESCAPE}|[^\\])*?"""',
    rf"'''(?:{_ESCAPE}|[^\\])*?'''",
    rf'"(?:{_ESCAPE}|[^\\"\n\r])*"',
    rf"'(?:{_ESCAPE}|[^\\'\n\r])*'",
)
_RAW_STRINGS = (r'"""[\s\S]*?"""', r"'''[\s\S]*?'''", r'"[^"\n\r]*"', r"'[^'\n\r]*'")
_STRING = f"(?:{'|'.join(_STRINGS)}|[rR](?:{'|'.join(_RAW_STRINGS)}))"
_RULES = (
    ("skip", r"[\t \r\n\f]+|//[^\n]*"),
    (
        "float",
        r"[0-9]+\.[0-9]+(?:[eE][+-]?[0-9]+)?|[0-9]+[eE][+-]?[0-9]+|\.[0-9]+(?:[eE][+-]?[0-9]+)?",
    ),
    ("uint", r"0x[0-9a-fA-F]+[uU]|[0-9]+[uU]"),
    ("int", r"0x[0-9a-fA-F]+|[0-9]+"),
    ("bytes", rf"[bB]{_STRING}"),
    ("string", _STRING),
    ("name", r"[A-Za-z_][A-Za-z0-9_]*"),
    ("escaped", r"`[A-Za-z0-9_.\-/ ]+`"),
    ("op", r"==|!=|<=|>=|&&|\|\||[<>\[\]{}().,\-!?:+*/%]"),
)
_TOKEN = re.compile("|".join(f"(?P<{name}>{rule})" for name, rule in _RULES), re.ASCII)
#: Words that have their own tokens and cannot be names.
KEYWORDS = frozenset({"in", "true", "false", "null"})


@dataclass(frozen=True, slots=True)
class Token:
    """A token of an expression, at an `offset` in code points.

    `kind` is the name of a lexer rule such as `int`, the text of an operator or keyword, or `end`.
    """

    kind: str
    text: str
    offset: int


class Source:
    """The text of an expression, which converts offsets to lines and columns."""

    def __init__(self, text: str) -> None:
        self.text = text
        self._starts = [0, *(result.end() for result in re.finditer("\n", text))]

    def issue(self, offset: int, message: str) -> Issue:
        """Create an issue at an offset; a negative offset refers to the whole expression."""
        if offset < 0:
            return Issue(-1, 0, message)
        line = bisect_right(self._starts, offset)
        return Issue(line, offset - self._starts[line - 1] + 1, message)


def tokenize(source: Source) -> list[Token]:
    """Return the tokens of an expression and a final `end`; raises `CompileError`."""
    result = []
    offset = 0
    text = source.text
    while offset < len(text):
        match = _TOKEN.match(text, offset)
        if match is None:
            raise CompileError([source.issue(offset, f"unexpected character {text[offset]!r}")])
        if match.lastgroup != "skip":
            result.append(_token(match.lastgroup or "", match.group(), offset))
        offset = match.end()
    return [*result, Token("end", "", offset)]


def _token(rule: str, text: str, offset: int) -> Token:
    kind = text if rule == "op" or text in KEYWORDS else rule
    return Token(kind, text, offset)
