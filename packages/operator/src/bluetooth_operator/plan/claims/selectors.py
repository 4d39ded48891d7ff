"""Evaluates the CEL selectors of claims, classes and taint rules, with a limit on the work.

Tenants write selectors, and the operator has one thread and little memory. The cost limit of
Kubernetes does not protect it, because that limit allows seconds of work in Python. So the operator
evaluates only the selectors that `draplugin.cel.compile_plain` accepts. Their work grows only with
their length, and is counted in characters, which gives the same result on a slow machine.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable
from enum import Enum
from itertools import islice

from draplugin import Device

from ... import names

# The limits in characters. A selector that `kubectl bluetooth use` writes has about 80.
LENGTH_PER_SELECTOR = 4_000
LENGTH_PER_DEVICE = 10_000
LENGTH_PER_PASS = 100_000
# Each selector counts at least this much, so that all results of one pass fit into the cache.
_LEAST_LENGTH = 100
_CACHE_SIZE = 2 * LENGTH_PER_PASS // _LEAST_LENGTH
_PUBLISHED_ATTRIBUTES = 32
_TYPES = {bool: "bool", int: "int", str: "string"}


class Outcome(Enum):
    """The result of a selector for one device. The value ends the sentence "A selector ..."."""

    MATCHES = "matches the gamepad"
    EXCLUDES = "excludes the gamepad"
    FAILS = "fails for the gamepad"
    TOO_LONG = "is too long for the operator to evaluate"
    UNSUPPORTED = "has a loop or a function that the operator does not evaluate"


# The results of earlier passes, by a digest of the expression and the device, the last used last.
_results: dict[bytes, Outcome] = {}


class Matcher:
    """Evaluates selectors for one device during one pass, which has `devices` devices to check.

    Each device has its own share of the work. A cached result counts as much as a new one, so no
    outcome depends on the cache.
    """

    def __init__(self, device: Device, devices: int) -> None:
        published = islice(device.attributes.items(), _PUBLISHED_ATTRIBUTES)
        attributes = {name: {_type_of(value): value} for name, value in published}
        self._device = json.dumps({"driver": names.DRIVER, "attributes": attributes})
        self._length_left = min(LENGTH_PER_DEVICE, LENGTH_PER_PASS // devices)
        self._outcomes: dict[str, Outcome] = {}
        # Whether a selector was skipped, because the device's share of the work was used up.
        self.has_skipped = False

    def outcome(self, expressions: Iterable[str]) -> Outcome:
        """Return the outcome of the first selector that does not match, or else MATCHES."""
        outcomes = map(self._outcome, expressions)
        return next((found for found in outcomes if found is not Outcome.MATCHES), Outcome.MATCHES)

    def _outcome(self, expression: str) -> Outcome:
        if len(expression) > LENGTH_PER_SELECTOR:
            return Outcome.TOO_LONG
        if expression not in self._outcomes:
            if self._length_left <= 0:
                self.has_skipped = True
                return Outcome.TOO_LONG
            self._length_left -= max(len(expression), _LEAST_LENGTH)
            self._outcomes[expression] = _cached(expression, self._device)
        return self._outcomes[expression]


def _type_of(value: object) -> str:
    return next(name for kind, name in _TYPES.items() if isinstance(value, kind))


def _cached(expression: str, device: str) -> Outcome:
    key = hashlib.sha256(json.dumps([expression, device]).encode()).digest()
    _results[key] = _results.pop(key) if key in _results else _evaluate(expression, device)
    if len(_results) > _CACHE_SIZE:
        del _results[next(iter(_results))]
    return _results[key]


def _evaluate(expression: str, device: str) -> Outcome:
    # The import takes more than a megabyte, which only a node with a free gamepad has to pay.
    from draplugin import cel

    try:
        matches = cel.compile_plain(expression).matches(json.loads(device))
    except cel.EvaluationError:
        return Outcome.FAILS
    except (cel.CompileError, cel.AbortedError):
        return Outcome.UNSUPPORTED
    return Outcome.MATCHES if matches else Outcome.EXCLUDES
