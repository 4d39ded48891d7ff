"""Check the counters and request policies by which claims share hardware.

A device with an invalid counter or policy is not published at all. If only that part were omitted,
the scheduler would allocate more than exists. With an unknown counter, it would ignore the whole
pool.
"""

from __future__ import annotations

from draplugin.api import _formats as formats
from draplugin.api import _quantity as quantity

from .._model import Capacity, Device
from ._objects import Counters

_COUNTERS_IN_A_SET = 32  # ResourceSliceMaxCountersPerCounterSet


def checked_counters(counters: Counters) -> Counters:
    """Return a copy of the counter sets. Raises ValueError if the API server would refuse them."""
    for name, amounts in counters.items():
        if not 0 < len(amounts) <= _COUNTERS_IN_A_SET:
            raise ValueError(f"counter set {name} must have 1 to {_COUNTERS_IN_A_SET} counters")
        for label in (name, *amounts):
            if problems := formats.label_problems(label):
                raise ValueError(f"counter set {name}: the name {label!r} {problems[0]}")
        for counter, amount in amounts.items():
            _check_amount(f"counter {counter} of {name}", amount)
    return {name: dict(amounts) for name, amounts in counters.items()}


def sharing_problem(device: Device, counters: Counters) -> str:
    """Return why a device cannot be in a pool with these counters, or an empty string."""
    try:
        for name, amounts in checked_counters(device.consumes_counters).items():
            if unknown := amounts.keys() - counters.get(name, {}).keys():
                return f"the pool has no counter {min(unknown)} in a counter set {name}"
        for name, capacity in device.capacity.items():
            if isinstance(capacity, Capacity):
                optional = (capacity.default, capacity.minimum, capacity.maximum, capacity.step)
                for amount in (
                    capacity.value,
                    *capacity.valid_values,
                    *(value for value in optional if value is not None),
                ):
                    _check_amount(f"capacity {name}", amount)
    except ValueError as error:
        return str(error)
    return ""


def _check_amount(label: str, amount: object) -> None:
    if not isinstance(amount, str):
        raise ValueError(f"{label}: {type(amount).__name__} is not str")
    try:
        quantity.parse(amount)
    except ValueError as error:
        raise ValueError(f"{label}: {error}") from None
