"""Kubernetes quantities such as `500m` or `4Gi`, with exact arithmetic.

Kubernetes stores a quantity either as a 64-bit integer with a decimal exponent or as a decimal of
any size. Selectors can see the difference: `asInteger` and `isInteger` only work for the first.
Rules: k8s.io/apimachinery/pkg/api/resource, quantity.go and amount.go at v0.37.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from decimal import Decimal
from fractions import Fraction

_DECIMAL = {unit: 3 * power for power, unit in enumerate(("n", "u", "m", "", *"kMGTPE"), -3)}
_BINARY = {"Ki": 10, "Mi": 20, "Gi": 30, "Ti": 40, "Pi": 50, "Ei": 60}
_TEXT = re.compile(
    r"(?P<value>(?P<sign>[+-]?)0*(?P<num>[0-9]*)(?:\.(?P<denom>[0-9]*))?)"
    r"(?P<suffix>[eEinumkKMGTP]*[+-]?[0-9]*)\Z",
    re.ASCII,
)
_EXPONENT = re.compile(r"[eE]([+-]?[0-9]+)\Z", re.ASCII)
_INT64 = range(-(2**63), 2**63)
_MAX = 2**63 - 1
_MAX_DECIMAL_DIGITS = 18  # decimal digits that always fit into 64 bits
_NANO = -9
# Quantities whose exponents differ by more than this can be compared, but not added.
_MAX_EXPONENT_DIFFERENCE = 20_000
#: The maximum number of digits of a quantity. The API server has no limit, but the time of a
#: calculation grows with the number of digits.
MAX_DIGITS = 1000


class QuantityError(ValueError):
    """The text is not a valid quantity, or the operation is not possible."""


@dataclass(frozen=True, slots=True, eq=False)
class Quantity:
    """A Kubernetes quantity with the value `unscaled` * 10 ** `exponent`.

    `small` is true if Kubernetes stores the quantity as a 64-bit integer. `derived` marks the
    result of an addition or subtraction, which is an error on the right side of `==` in a selector
    (apiserver/pkg/cel/library, quantity.go: `add` returns a pointer, `Equal` does not expect a
    pointer).
    """

    unscaled: int
    exponent: int
    small: bool = True
    derived: bool = False

    def compare(self, other: Quantity) -> int:
        """Return -1, 0 or 1 if this quantity is less than, equal to or greater than the other."""
        left = self._decimal()
        right = other._decimal()
        return (left > right) - (left < right)

    def sign(self) -> int:
        """Return the sign: -1, 0 or 1."""
        return (self.unscaled > 0) - (self.unscaled < 0)

    def as_integer(self) -> int | None:
        """Return the value if it is stored as a 64-bit integer, otherwise None."""
        if not self.small or self.exponent < 0:
            return None
        if self.exponent > _MAX_DECIMAL_DIGITS and self.unscaled:
            return None
        value = self.unscaled * 10 ** min(self.exponent, _MAX_DECIMAL_DIGITS)
        return value if value in _INT64 else None

    def as_float(self) -> float:
        """Return the nearest floating-point number."""
        return float(self._decimal())

    def plus(self, other: Quantity, sign: int = 1) -> Quantity:
        """Add a quantity, or subtract it with `sign` -1; raises `QuantityError`."""
        if self.small and other.small:
            if other.unscaled == 0:
                return replace(self, derived=True)
            if self.unscaled == 0:
                return Quantity(sign * other.unscaled, other.exponent, derived=True)
        left, right, exponent = _aligned(self, other)
        total = left + sign * right
        small = (
            self.small and other.small and all(number in _INT64 for number in (left, right, total))
        )
        return Quantity(total, exponent, small, derived=True)

    def _decimal(self) -> Decimal:
        # Building the Decimal from its digits is exact, whereas arithmetic with decimals rounds.
        sign, digits, _ = Decimal(self.unscaled).as_tuple()
        return Decimal((sign, digits, self.exponent))


def amount(text: str) -> Fraction:
    """Parse a quantity into a number; raises `QuantityError`."""
    value = parse(str(text).strip() or "0")
    if abs(value.exponent) > MAX_DIGITS:
        raise QuantityError(f"a quantity can have at most {MAX_DIGITS} digits")
    return value.unscaled * Fraction(10) ** value.exponent


def parse(text: str) -> Quantity:
    """Parse a quantity as the API server does; raises `QuantityError`."""
    if not text:
        raise QuantityError("quantities must not be empty")
    if len(text) > MAX_DIGITS:
        raise QuantityError(f"a quantity can have at most {MAX_DIGITS} digits")
    match = _TEXT.match(text)
    if match is None:
        raise QuantityError(f"{text!r} is not a number with a unit such as 500m, 4Gi or 1e3")
    base, exponent = _suffix(match["suffix"])
    num = match["num"] or "0"
    denom = match["denom"] or ""
    unscaled = int(num + denom)
    scale = -len(denom)
    if base == 10:
        precision = _MAX_DECIMAL_DIGITS - len(num + denom)
        scale = scale + exponent
    else:
        precision = -1 if denom else 15 - len(num) - exponent * 3 // 10 - 1
        unscaled <<= exponent
    sign = -1 if match["sign"] == "-" else 1
    if precision >= 0 and scale >= _NANO and unscaled in _INT64:
        return Quantity(sign * unscaled, scale)
    if not any(char.isdigit() for char in match["value"]):
        raise QuantityError(f"{text!r} has a unit but no number")
    if unscaled and scale < _NANO:
        unscaled = _round_up(unscaled, _NANO - scale)
        scale = _NANO
    if base == 2 and unscaled > _MAX * 10**-scale:
        unscaled = _MAX
        scale = 0
    return Quantity(sign * unscaled, scale, small=False)


def _suffix(suffix: str) -> tuple[int, int]:
    if suffix in _DECIMAL:
        return 10, _DECIMAL[suffix]
    if suffix in _BINARY:
        return 2, _BINARY[suffix]
    match = _EXPONENT.match(suffix)
    if match is None or int(match[1]) not in _INT64:
        raise QuantityError(
            f"{suffix!r} is not a unit; use one of n u m k M G T P E Ki Mi Gi Ti Pi Ei"
        )
    # The server keeps 32 bits of the exponent.
    return 10, (int(match[1]) + 2**31) % 2**32 - 2**31


def _round_up(unscaled: int, digits: int) -> int:
    """Return `unscaled` / 10 ** `digits`, rounded up, without computing a huge power of ten."""
    return 1 if digits > len(str(unscaled)) else int(-(-unscaled // 10**digits))


def _aligned(left: Quantity, right: Quantity) -> tuple[int, int, int]:
    exponent = min(left.exponent, right.exponent)
    if max(left.exponent, right.exponent) - exponent > _MAX_EXPONENT_DIFFERENCE:
        raise QuantityError("the exponents of the quantities differ too much")
    return (
        left.unscaled * 10 ** (left.exponent - exponent),
        right.unscaled * 10 ** (right.exponent - exponent),
        exponent,
    )
