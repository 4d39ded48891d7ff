"""Results of this package and of Kubernetes for the same selector and device, for comparison."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

from draplugin.cel import (
    AbortedError,
    CompileError,
    EvaluationError,
    compile_new,
    compile_stored,
)


@dataclass(frozen=True)
class Verdict:
    """The result for one selector and device.

    * `stored`: the result for an existing object: true, false, error or compile error.
    * `created`: whether the API server accepts the selector in a new object.
    """

    stored: str
    created: bool


def own_verdict(expression: str, device: dict[str, Any]) -> Verdict:
    """Return the result of draplugin.cel."""
    return Verdict(_evaluate(expression, device), _accepts(expression))


def _accepts(expression: str) -> bool:
    try:
        compile_new(expression)
    except CompileError:
        return False
    return True


def _evaluate(expression: str, device: dict[str, Any]) -> str:
    try:
        return str(compile_stored(expression).matches(device)).lower()
    except CompileError:
        return "compile error"
    except (EvaluationError, AbortedError):
        return "error"


def kubernetes_verdict(answer: dict[str, Any]) -> Verdict:
    """Convert an answer of Kubernetes' own library."""
    if answer["compile_error"] is not None:
        stored = "compile error"
    else:
        stored = "error" if answer["match"] is None else json.dumps(answer["match"])
    return Verdict(stored, answer["create_error"] is None)
