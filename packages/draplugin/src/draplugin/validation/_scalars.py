"""Check times and quantities, which the API server parses while it decodes an object."""

from __future__ import annotations

import calendar
import re
from typing import Any

from draplugin.api import _quantity as quantity
from draplugin.api._codec import json_type

# metav1.Time uses Go's time.Parse, which accepts more than RFC 3339: an hour with one digit, a
# comma before the fraction, and offsets up to 24:60. It accepts no leap second (time/format.go).
_TIME = re.compile(
    r"(\d{4})-(0[1-9]|1[0-2])-(\d\d)T(?:[01]?\d|2[0-3]):[0-5]\d:[0-5]\d(?:[.,]\d+)?"
    r"(?:Z|[+-](?:[01]\d|2[0-4]):(?:[0-5]\d|60))",
    re.ASCII,
)
# Quantity.UnmarshalJSON trims white space, but does not decode escape sequences. It therefore
# refuses the white space that kubectl escapes in JSON, such as the line break after YAML's `|`.
_ESCAPED = re.compile(r"[\x00-\x1f\u2028\u2029]")


def time_problem(value: Any) -> str:
    """Return why the API server cannot decode a JSON value as a time, or ""."""
    example = "a time such as 2026-01-02T15:04:05Z"
    if not isinstance(value, str):
        return f"must be {example}, not {json_type(value)}"
    if match := _TIME.fullmatch(value):
        year, month, day = map(int, match.groups())
        # Python has no year 0, and the calendar repeats after 400 years.
        if 1 <= day <= calendar.monthrange(2000 + year % 400, month)[1]:
            return ""
    return f"{value!r} is not {example}"


def quantity_problem(value: Any) -> str:
    """Return why the API server cannot decode a JSON value as a quantity, or ""."""
    if isinstance(value, bool) or not isinstance(value, int | float | str):
        return f"must be a quantity, not {json_type(value)}"
    if _ESCAPED.search(str(value)):
        return f"{value!r} is not a quantity, because it contains a line break or control character"
    try:
        quantity.parse(str(value).strip())
    except quantity.QuantityError as error:
        return str(error)
    return ""
