"""Validation rules of a capacity's requestPolicy.

Source: k8s.io/kubernetes/pkg/apis/resource/validation at v1.37, `validateRequestPolicy`.
Fractions are rounded up before 1.38, which switches the gate DRAFractionalCapacityRange on.
"""

from __future__ import annotations

import math
from contextlib import suppress
from fractions import Fraction
from itertools import pairwise

from draplugin.api._quantity import QuantityError, amount
from draplugin.api.slice import CapacityRequestPolicy, CapacityRequestPolicyRange

from ._findings import FORBIDDEN, INVALID, REQUIRED, Field

_MAX_VALUES = 10


def check_request_policy(field: Field, policy: CapacityRequestPolicy, capacity: str) -> None:
    """Validate the request policy of a capacity whose total amount is `capacity`."""
    if policy.valid_values and policy.valid_range is not None:
        field.add(FORBIDDEN, "must have only one of validValues and validRange")
    elif policy.default is None and (policy.valid_values or policy.valid_range is not None):
        field.at("default").add(REQUIRED, "must be set with validValues or validRange")
    elif policy.default is not None:
        try:
            default = amount(policy.default)
            most = amount(capacity)
            if policy.valid_range is not None:
                _check_range(field.at("validRange"), policy.valid_range, default, most)
            elif policy.valid_values:
                _check_values(
                    field.at("validValues"), [*map(amount, policy.valid_values)], default, most
                )
        except QuantityError as error:
            field.add(INVALID, str(error))


def check_not_negative(field: Field, text: str) -> None:
    """Validate a counter or a requested amount, which may be negative only before 1.38."""
    with suppress(QuantityError):
        if field.server >= (1, 38) and amount(text) < 0:
            field.add(INVALID, "must not be negative", declarative=True)


def _check_values(field: Field, values: list[Fraction], default: Fraction, most: Fraction) -> None:
    for index, (before, value) in enumerate(pairwise(values), 1):
        if before > value:
            field.at(index).add(INVALID, "must not be less than the value before it")

    def check(at: Field, value: Fraction) -> None:
        if value > most:
            at.add(INVALID, "must not be more than the capacity")

    key = Fraction if field.server >= (1, 38) else math.ceil
    field.check_items(values, _MAX_VALUES, check, key=key, declarative=False)
    if default not in values or len(values) > _MAX_VALUES:
        field.add(INVALID, "must contain the default")


def _check_range(
    field: Field, valid: CapacityRequestPolicyRange, default: Fraction, most: Fraction
) -> None:
    if valid.min is None:
        field.at("min").add(REQUIRED, "must be set")
        return
    texts = {"min": valid.min, "max": valid.max, "step": valid.step}
    numbers = {
        "default": default,
        **{name: amount(text) for name, text in texts.items() if text is not None},
    }
    low = numbers["min"]
    high = numbers.get("max")
    for name, is_wrong, message in (
        ("min", low > most, "must not be more than the capacity"),
        ("default", default < low, "must not be less than min"),
        ("max", high is not None and low > high, "must not be less than min"),
        ("max", high is not None and high > most, "must not be more than the capacity"),
        ("default", high is not None and default > high, "must not be more than max"),
    ):
        if is_wrong:
            field.at(name).add(INVALID, message)
    has_fractions = field.server >= (1, 38) and any(number % 1 for number in numbers.values())
    too_fine = [name for name, number in numbers.items() if has_fractions and number * 1000 % 1]
    for name in too_fine:
        field.at(name).add(INVALID, "must be a whole number of thousandths")
    if "step" in numbers and not too_fine:
        _check_step(field, numbers, most, has_fractions=has_fractions)


def _check_step(
    field: Field, numbers: dict[str, Fraction], most: Fraction, *, has_fractions: bool
) -> None:
    if numbers["step"] <= 0:
        field.at("step").add(INVALID, "must be greater than zero")
        return
    if numbers["min"] + numbers["step"] > most:
        field.at("step").add(INVALID, "one step from min must not be more than the capacity")
    unit = 1000 if has_fractions else 1
    whole = {name: math.ceil(number * unit) for name, number in numbers.items()}
    outside = [
        name for name, number in numbers.items() if not (has_fractions or 0 <= number < 2**63)
    ]
    for name in outside:
        field.at(name).add(INVALID, "must be from 0 to 2^63 - 1")
    if outside:
        return
    for name in ("default", "max"):
        if name in whole and (whole[name] - whole["min"]) % whole["step"]:
            field.at("step").add(INVALID, f"{name} must be a whole number of steps from min")
