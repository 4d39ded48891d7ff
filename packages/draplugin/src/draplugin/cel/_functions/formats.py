"""Named formats: `format.dns1123Label().validate(x)` returns an optional list of errors.

Patterns: k8s.io/apimachinery/pkg/util/validation; k8s.io/kube-openapi/pkg/validation/strfmt.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import date
from functools import partial

from draplugin.api._formats import key_problems, label_problems, subdomain_problems, value_problems

from .._errors import EvaluationError
from .._values import NONE, Format, Optional, Value
from .conversions import parse_timestamp
from .library import Library
from .network import parse_url

_LABEL_1035 = r"[a-z]([-a-z0-9]*[a-z0-9])?"
_UUID = r"[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}"
_BASE64 = r"(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=|[A-Za-z0-9+/]{4})"
_DATE = r"\d{4}-\d{2}-\d{2}"
Problems = list[str]


def _pattern(rule: str, max_bytes: int, description: str) -> Callable[[str], Problems]:
    pattern = re.compile(rf"{rule}\Z", re.ASCII)

    def problems(text: str) -> Problems:
        too_long = (
            [] if len(text.encode()) <= max_bytes else [f"must be no more than {max_bytes} bytes"]
        )
        return too_long if pattern.match(text) else [*too_long, f"must be {description}"]

    return problems


def _prefix(check: Callable[[str], Problems]) -> Callable[[str], Problems]:
    # A prefix can end with a dash, because the generated part follows it.
    def problems(text: str) -> Problems:
        return check(text[:-1] + "a" if len(text) > 1 and text.endswith("-") else text)

    return problems


def _raised(parse: Callable[[str], Value], text: str) -> Problems:
    try:
        parse(text)
    except EvaluationError as error:
        return [str(error)]
    return []


def _date(text: str) -> Problems:
    try:
        valid = re.fullmatch(_DATE, text, re.ASCII) is not None and date.fromisoformat(text)
    except ValueError:
        valid = False
    return [] if valid else ["invalid date"]


_uuid_lower = _pattern(_UUID, 64, "a UUID")
_label_1035 = _pattern(_LABEL_1035, 63, "a lower-case DNS label that begins with a letter")

#: The formats by their names in expressions.
_FORMATS: dict[str, Format] = {
    "dns1123Label": Format("DNS1123Label", label_problems),
    "dns1123Subdomain": Format("DNS1123Subdomain", subdomain_problems),
    "dns1035Label": Format("DNS1035Label", _label_1035),
    "qualifiedName": Format("QualifiedName", key_problems),
    "dns1123LabelPrefix": Format("DNS1123LabelPrefix", _prefix(label_problems)),
    "dns1123SubdomainPrefix": Format("DNS1123SubdomainPrefix", _prefix(subdomain_problems)),
    "dns1035LabelPrefix": Format("DNS1035LabelPrefix", _prefix(_label_1035)),
    "labelValue": Format("LabelValue", value_problems),
    "uri": Format("URI", partial(_raised, parse_url)),
    "uuid": Format("uuid", lambda text: _uuid_lower(text.lower())),
    "byte": Format("byte", _pattern(_BASE64, 2**31, "base64")),
    "date": Format("date", _date),
    "datetime": Format("datetime", lambda text: _raised(parse_timestamp, text.upper())),
}


def _validate(checked: Format, text: str) -> Optional:
    problems = checked.problems(text)
    return Optional(tuple(problems)) if problems else NONE


FUNCTIONS: Library = {
    **{f"format.{name}() Format": partial(_FORMATS.get, name) for name in _FORMATS},
    "format.named(string) optional(Format)": lambda name: (
        Optional(_FORMATS[name]) if name in _FORMATS else NONE
    ),
    "Format.validate(string) optional(list(string))": _validate,
}
