"""Evaluates the CEL selectors of claims, classes and taint rules, with a limit on the work.

Tenants write selectors, and the operator has one thread. The cost limit of Kubernetes does not
protect it, because that limit allows seconds of work in Python, and does not cover compiling. For
example, `[1].map(x, {x: x}).map(x, {x: x})` takes twice as long to compile with each further `map`.
So the work is counted in function calls, which also gives the same result on a slow machine.
"""

from __future__ import annotations

import hashlib
import json
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from enum import Enum
from inspect import CO_GENERATOR
from itertools import islice
from types import FrameType
from typing import NamedTuple

from draplugin import Device

from ... import names

# The limits on function calls. A selector that `kubectl bluetooth use` writes needs about 1,000.
CALLS_PER_SELECTOR = 25_000
CALLS_PER_DEVICE = 100_000
CALLS_PER_PASS = 2_000_000
# Each selector counts at least this much, so that all results of one pass fit into the cache.
_LEAST_CALLS = 2_000
_CACHE_SIZE = 2 * CALLS_PER_PASS // _LEAST_CALLS
# The limit in the cost units of CEL. It stops one call that would create a huge list or string.
_COST_LIMIT = 10_000
_PUBLISHED_ATTRIBUTES = 32
_TYPES = {bool: "bool", int: "int", str: "string"}


class Outcome(Enum):
    """The result of a selector for one device. The value ends the sentence "A selector ..."."""

    MATCHES = "matches the gamepad"
    EXCLUDES = "excludes the gamepad"
    FAILS = "fails for the gamepad"
    TOO_COSTLY = "is too costly for the operator to evaluate"
    UNSUPPORTED = "has a regular expression, which the operator cannot evaluate"


class _Result(NamedTuple):
    outcome: Outcome
    calls: int


# The results of earlier passes, by a digest of the expression and the device, the last used last.
_results: dict[bytes, _Result] = {}


class Matcher:
    """Evaluates selectors for one device during one pass, which has `devices` devices to check.

    Each device has its own share of the work. A cached result counts as much as a new one, so no
    outcome depends on the cache.
    """

    def __init__(self, device: Device, devices: int) -> None:
        published = islice(device.attributes.items(), _PUBLISHED_ATTRIBUTES)
        attributes = {name: {_type_of(value): value} for name, value in published}
        self._device = json.dumps({"driver": names.DRIVER, "attributes": attributes})
        self._calls_left = min(CALLS_PER_DEVICE, CALLS_PER_PASS // devices)
        self._outcomes: dict[str, Outcome] = {}
        # Whether a selector was skipped, because the device's share of the work was used up.
        self.has_skipped = False

    def outcome(self, expressions: Iterable[str]) -> Outcome:
        """Return the outcome of the first selector that does not match, or else MATCHES."""
        outcomes = map(self._outcome, expressions)
        return next((found for found in outcomes if found is not Outcome.MATCHES), Outcome.MATCHES)

    def _outcome(self, expression: str) -> Outcome:
        if expression not in self._outcomes:
            if self._calls_left <= 0:
                self.has_skipped = True
                return Outcome.TOO_COSTLY
            result = _cached(expression, self._device)
            self._calls_left -= max(result.calls, _LEAST_CALLS)
            self._outcomes[expression] = result.outcome
        return self._outcomes[expression]


def _type_of(value: object) -> str:
    return next(name for kind, name in _TYPES.items() if isinstance(value, kind))


def _cached(expression: str, device: str) -> _Result:
    key = hashlib.sha256(json.dumps([expression, device]).encode()).digest()
    _results[key] = _results.pop(key) if key in _results else _evaluate(expression, device)
    if len(_results) > _CACHE_SIZE:
        del _results[next(iter(_results))]
    return _results[key]


def _evaluate(expression: str, device: str) -> _Result:
    # The import takes more than a megabyte, which only a node with a free gamepad has to pay.
    from draplugin import cel

    cel.compile_stored("true")  # the first call builds the library of functions
    counter = _CallCounter()
    try:
        with counter.counting():
            selector = cel.compile_stored(expression)
            matches = selector.matches(json.loads(device), cost_limit=_COST_LIMIT)
        outcome = Outcome.MATCHES if matches else Outcome.EXCLUDES
    except (_TooManyCallsError, cel.CostExceededError, RecursionError):
        outcome = Outcome.TOO_COSTLY
    except cel.UnavailableError:
        outcome = Outcome.UNSUPPORTED
    except (cel.CompileError, cel.EvaluationError, cel.AbortedError):
        outcome = Outcome.FAILS
    # A tenant could fill that cache with large syntax trees.
    cel.compile_stored.cache_clear()
    return _Result(outcome, counter.calls)


class _TooManyCallsError(Exception):
    """Raised inside draplugin.cel when a selector has used up its function calls."""


@dataclass(slots=True)
class _CallCounter:
    """Counts the function calls in draplugin.cel, and interrupts it at the limit."""

    calls: int = 0

    @contextmanager
    def counting(self) -> Iterator[None]:
        """Count the calls of this thread within the block."""
        before = sys.getprofile()
        sys.setprofile(self._count)
        try:
            yield
        finally:
            sys.setprofile(before)

    def _count(self, frame: FrameType, event: str, _: object) -> None:
        if event != "call" or not frame.f_globals.get("__name__", "").startswith("draplugin.cel"):
            return
        self.calls += 1
        # Python ignores the exception if it is closing a generator, and then stops counting.
        if self.calls > CALLS_PER_SELECTOR and not frame.f_code.co_flags & CO_GENERATOR:
            raise _TooManyCallsError
