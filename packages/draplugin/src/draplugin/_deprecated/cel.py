"""What `draplugin.cel` of beb849b offered and needs more than another name."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from draplugin.cel import COST_LIMIT
from draplugin.cel._cost import worst_case
from draplugin.cel.environment import Environment, environment
from draplugin.cel.metering import Meter
from draplugin.cel.program import _deep_recursion


@dataclass(frozen=True, slots=True)
class Result:
    match: bool
    cost: int


def selector(
    present: Callable[..., None],
    self: object,
    expression: str,
    environment: Environment,
    root: object,
    step: object,  # this and the cost are derived from the root
    max_cost: int,
) -> None:
    present(self, expression, root, _environment=environment)


class Selector:
    @property
    def environment(self: Any) -> Environment:
        return self._environment or environment(stored=True)

    @property
    def step(self: Any) -> object:
        """Its class was private, so a program could only pass it to the constructor."""
        return self.root

    @property
    def max_cost(self: Any) -> int:
        with _deep_recursion():
            return worst_case(self.root)

    def evaluate(self: Any, device: Mapping[str, Any]) -> Result:
        meter = Meter(COST_LIMIT)
        return Result(self._matches(device, meter), meter.cost)
