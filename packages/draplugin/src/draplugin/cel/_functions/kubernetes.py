"""Functions of quantities and versions.

Rules: k8s.io/apiserver/pkg/cel/library, quantity.go and semverlib.go.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from draplugin.api import _quantity as quantity
from draplugin.api import _semver as semver
from draplugin.api._quantity import Quantity
from draplugin.api._semver import Version

from .._errors import EvaluationError
from .._values import Value
from .arithmetic import checked_int
from .conversions import is_valid
from .library import Library


def _checked(function: Callable[..., Value]) -> Callable[..., Value]:
    """Wrap `function` so that it raises `EvaluationError` instead of `ValueError`."""

    def call(*args: Any, **options: Any) -> Value:
        try:
            return function(*args, **options)
        except ValueError as error:
            raise EvaluationError(str(error)) from None

    return call


_quantity = _checked(quantity.parse)


def _as_integer(value: Quantity) -> int:
    integer = value.as_integer()
    if integer is None:
        raise EvaluationError("cannot convert value to integer")
    return integer


@_checked
def _add(value: Quantity, other: Quantity | int, sign: int = 1) -> Quantity:
    return value.plus(Quantity(other, 0) if isinstance(other, int) else other, sign)


@_checked
def _version(text: str, tolerant: bool = False) -> Version:
    return semver.parse_tolerant(text) if tolerant else semver.parse(text)


def _wrapped(number: int) -> int:
    # Go's conversion of an unsigned to a signed 64-bit integer wraps around.
    return checked_int(number if number < 2**63 else number - 2**64)


def _order(kind: str) -> Library:
    return {
        f"{kind}.isGreaterThan({kind}) bool": lambda left, right: left.compare(right) > 0,
        f"{kind}.isLessThan({kind}) bool": lambda left, right: left.compare(right) < 0,
        f"{kind}.compareTo({kind}) int": lambda left, right: left.compare(right),
    }


FUNCTIONS: Library = {
    **_order("Quantity"),
    "quantity(string) Quantity": _quantity,
    "isQuantity(string) bool": is_valid(_quantity),
    "sign(Quantity) int": Quantity.sign,
    "Quantity.asApproximateFloat() double": Quantity.as_float,
    "Quantity.asInteger() int": _as_integer,
    "Quantity.isInteger() bool": lambda value: value.as_integer() is not None,
    **{f"Quantity.add({kind}) Quantity": _add for kind in ("Quantity", "int")},
    **{f"Quantity.sub({kind}) Quantity": partial(_add, sign=-1) for kind in ("Quantity", "int")},
    **_order("Semver"),
    "semver(string) Semver": _version,
    "isSemver(string) bool": is_valid(_version),
    "Semver.major() int": lambda value: _wrapped(value.major),
    "Semver.minor() int": lambda value: _wrapped(value.minor),
    "Semver.patch() int": lambda value: _wrapped(value.patch),
}
TOLERANT_VERSIONS: Library = {
    "semver(string, bool) Semver": _version,
    "isSemver(string, bool) bool": is_valid(_version),
}
