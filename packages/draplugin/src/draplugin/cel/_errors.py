"""Errors of expressions.

A compile error does not depend on a device. An evaluation error aborts the allocation unless a
logical operator ignores it. An `AbortedError` cannot be ignored.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass


@dataclass(frozen=True, slots=True, order=True)
class Issue:
    """An error in the text of an expression.

    `line` and `column` start at 1; columns are code points. Column 0 means that the error has no
    position: the line is then 1 for an empty expression and -1 if the whole expression is refused.
    """

    line: int
    column: int
    message: str

    def __str__(self) -> str:
        return f"{self.line}:{self.column}: {self.message}"


class ParseError(ValueError):
    """The text cannot be parsed; `offset` is the position of the error in code points."""

    def __init__(self, offset: int, message: str) -> None:
        super().__init__(message)
        self.offset = offset


class CompileError(ValueError):
    """The expression is invalid; `issues` lists the errors in the order of the text."""

    def __init__(self, issues: Iterable[Issue]) -> None:
        self.issues = tuple(sorted(set(issues)))
        super().__init__("; ".join(str(issue) for issue in self.issues))


class EvaluationError(Exception):
    """The evaluation failed for this device, for example because an attribute does not exist."""


class AbortedError(Exception):
    """The evaluation was aborted, which no logical operator ignores."""


class UnavailableError(Exception):
    """The expression needs a Python package that is not installed."""


class CostExceededError(AbortedError):
    """The evaluation exceeds the cost limit of the scheduler."""

    def __init__(self, limit: int) -> None:
        super().__init__(
            f"the expression exceeds the cost limit of {limit} for this device, as draplugin counts"
            " the cost; the scheduler may still evaluate it"
        )
