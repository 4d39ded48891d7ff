"""What `draplugin.cel` of beb849b offered and needs more than another name."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from draplugin.cel import COST_LIMIT
from draplugin.cel.metering import Meter


@dataclass(frozen=True, slots=True)
class Result:
    match: bool
    cost: int


class Selector:
    def evaluate(self: Any, device: Mapping[str, Any]) -> Result:
        meter = Meter(COST_LIMIT)
        return Result(self._matches(device, meter), meter.cost)
