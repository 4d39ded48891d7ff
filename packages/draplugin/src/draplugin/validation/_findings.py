"""Collect validation errors with the field paths that the API server reports.

All rules are written for the v1 form of an object. The API server reports paths in the form of its
internal types, which correspond to v1 since Kubernetes 1.33. Only declarative rules (1.37) report
them in the form of the API version that was sent. `Field` converts the paths accordingly.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import TypeVar

from draplugin.cel import Version

T = TypeVar("T")

REQUIRED = "FieldValueRequired"
INVALID = "FieldValueInvalid"
UNSUPPORTED = "FieldValueNotSupported"
DUPLICATE = "FieldValueDuplicate"
FORBIDDEN = "FieldValueForbidden"
TOO_LONG = "FieldValueTooLong"
TOO_MANY = "FieldValueTooMany"
#: The reason that 1.31 reports for a name that is not a C identifier.
TYPE_INVALID = "FieldValueTypeInvalid"
#: Reasons that only this package uses: the server refuses such objects without a list of fields.
UNKNOWN = "UnknownField"
MISTYPED = "WrongType"


@dataclass(frozen=True, slots=True, order=True)
class Cause:
    """A problem of one field: its path and the reason as the server reports them, and a message."""

    field: str
    reason: str
    message: str

    def __str__(self) -> str:
        return f"{self.field}: {self.message}"


_EXACTLY = re.compile(r"(devices\.requests\[\d+\])\.exactly\b")
_DEVICE = re.compile(r"^(spec\.devices\[\d+\])\.(?!name\b)")


@dataclass(frozen=True, slots=True)
class Field:
    """A field of the object that is being validated, to which the rules add their errors.

    `path` is the field's path in v1 form, and `server` the Kubernetes version whose behaviour is
    imitated. All fields of one object share the list `causes`, which collects the errors.
    """

    api_version: str
    server: Version
    path: str = ""
    causes: list[Cause] = field(default_factory=list)

    def at(self, *steps: str | int) -> Field:
        """Return the field below this one at a name, an index or a map key (as `[name]`)."""
        path = "".join([self.path, *map(_step, steps)]).removeprefix(".")
        return replace(self, path=path)

    def add(self, reason: str, message: str, *, declarative: bool = False) -> None:
        """Add an error; `declarative` is set for rules that 1.37 evaluates declaratively."""
        is_old = self.api_version in ("v1alpha3", "v1beta1")
        uses_sent_form = self.server < (1, 33) or (declarative and self.server >= (1, 37))
        path = to_v1beta1_path(self.path) if is_old and uses_sent_form else self.path
        self.causes.append(Cause(path, reason, message))

    def invalid(self, problems: Iterable[str], *, declarative: bool = False) -> None:
        """Add an error with the reason FieldValueInvalid for each message in `problems`."""
        for problem in problems:
            self.add(INVALID, problem, declarative=declarative)

    def check_items(
        self,
        items: Sequence[T],
        maximum: int,
        check: Callable[[Field, T], None],
        *,
        key: Callable[[T], object] | None = None,
        key_field: str = "",
        declarative: bool = True,
    ) -> None:
        """Validate a list: its length, each item with `check`, and that its keys are unique.

        If there are more than `maximum` items, newer servers report only that. Kubernetes 1.31 also
        checks the items, reports the reason `TOO_LONG`, and reports duplicates at `key_field`.
        """
        is_1_31 = self.server < (1, 32)
        if maximum < len(items) and not is_1_31:
            self.add(TOO_MANY, f"must have at most {maximum} items", declarative=declarative)
            return
        for index, item in enumerate(items):
            check(self.at(index), item)
        if maximum < len(items):
            self.add(TOO_LONG, f"must have at most {maximum} items")
        if key is not None:
            steps = [key_field] if is_1_31 and key_field else []
            self.check_unique([key(item) for item in items], *steps, declarative=declarative)

    def check_unique(self, keys: Sequence[object], *at: str, declarative: bool = False) -> None:
        """Add an error for each duplicate key in a list."""
        for index, key in enumerate(keys):
            if key in keys[:index]:
                message = f"duplicate value {key}"
                self.at(index, *at).add(DUPLICATE, message, declarative=declarative)


def to_v1beta1_path(path: str) -> str:
    """Convert a path from v1 form to the form of v1beta1 and v1alpha3."""
    return _DEVICE.sub(r"\1.basic.", _EXACTLY.sub(r"\1", path))


def _step(step: str | int) -> str:
    if isinstance(step, int):
        return f"[{step}]"
    return step if step.startswith("[") else f".{step}"
