"""Whether a device satisfies the selectors and taints of a request, regardless of other claims."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from enum import StrEnum
from typing import Any

from draplugin.api._codec import encode
from draplugin.api.claim import DeviceRequestAllocationResult, RequestSpec
from draplugin.api.slice import Device, DeviceTaint
from draplugin.cel import AbortedError, CompileError, EvaluationError, compile_stored
from draplugin.cel._environment import COST_LIMIT
from draplugin.cel._metering import Meter
from draplugin.cel._program import matches_metered

#: A device of a claim, as in the claim's status.
AllocatedDevice = DeviceRequestAllocationResult
#: The limit of the total cost of all evaluations within `limited_cost`. Each evaluation counts only
#: with the cost that exceeds _ORDINARY_COST, the cost of a long ordinary selector.
MAX_TOTAL_COST = 3_000_000
_ORDINARY_COST = 300
_left: ContextVar[int | None] = ContextVar("cost that is left", default=None)


@dataclass(frozen=True, slots=True, order=True)
class DeviceId:
    """The driver, pool and name that identify a device in a cluster."""

    driver: str
    pool: str
    device: str

    @classmethod
    def of(cls, allocated: AllocatedDevice) -> DeviceId:
        """Return the ID of an allocated device."""
        return cls(allocated.driver, allocated.pool, allocated.device)

    def __str__(self) -> str:
        return f"{self.driver}/{self.pool}/{self.device}"


class Status(StrEnum):
    """The state of a device with regard to a request, as shown in the column STATUS."""

    ALLOCATED = "allocated"
    CHOSEN = "chosen"
    AVAILABLE = "available"
    IN_USE = "in use"
    TAINTED = "tainted"
    TOO_SMALL = "too small"
    NO_MATCH = "no match"
    ERROR = "error"
    OTHER_NODE = "other node"
    BAD_POOL = "bad pool"


@dataclass(frozen=True, slots=True)
class SelectorResult:
    """The result of evaluating the selectors of a request on a device.

    `reason` is empty if all selectors match. Otherwise it names the first selector that is not
    true, and its result. If `is_error` is set, the scheduler aborts the allocation.
    """

    reason: str = ""
    expression: str = ""
    is_error: bool = False


def selector_input(driver: str, device: Device) -> Mapping[str, Any]:
    """Return the part of a device that selectors can read, as `draplugin.cel` expects it."""
    return {
        "driver": driver,
        "attributes": encode(device.attributes),
        "capacity": encode(device.capacity),
        "allowMultipleAllocations": device.allow_multiple_allocations,
    }


def evaluate(expression: str, device: Mapping[str, Any]) -> bool | str:
    """Return the selector's result, or the text of the error that would abort an allocation."""
    meter = Meter(COST_LIMIT)
    try:
        return matches_metered(compile_stored(expression), device, meter)
    except CompileError as error:
        return f"does not compile: {error}"
    except (EvaluationError, AbortedError) as error:
        return str(error)
    finally:
        _spend(meter.cost - _ORDINARY_COST)


class TooCostlyError(Exception):
    """The selectors together cost more than `limited_cost` allows."""


@contextmanager
def limited_cost() -> Iterator[None]:
    """Raise TooCostlyError if the selectors evaluated in this `with` block cost too much in total.

    The total needs a limit because a single evaluation can take seconds.
    """
    token = _left.set(MAX_TOTAL_COST)
    try:
        yield
    finally:
        _left.reset(token)


def _spend(cost: int) -> None:
    if cost > 0 and (left := _left.get()) is not None:
        _left.set(left - cost)
        if left < cost:
            raise TooCostlyError(
                f"the selectors take more than {MAX_TOTAL_COST} steps in all; simplify them"
            )


def untolerated_taint(device: Device, spec: RequestSpec) -> str:
    """Return the first taint that excludes the device, as `key=value:effect`; empty if none."""
    for taint in device.taints:
        if taint.effect not in ("NoSchedule", "NoExecute"):
            continue
        if not any(toleration.tolerates(taint) for toleration in spec.tolerations):
            return taint_text(taint)
    return ""


def taint_text(taint: DeviceTaint) -> str:
    """Return a taint as `key=value:effect`."""
    value = f"={taint.value}" if taint.value else ""
    return f"{taint.key}{value}:{taint.effect}"
