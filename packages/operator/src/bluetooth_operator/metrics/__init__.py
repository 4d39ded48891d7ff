"""What the operator measures while it runs: nothing without the option `--metrics-address`.

The module `exporter` serves metrics for Prometheus; docs/reference/metrics.md lists them.
It is imported only when they are on, because `prometheus-client` needs memory and time at the
start. States are derived from the World, and only events are counted.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager, nullcontext

from draplugin import Recorder

from ..plan.actions import Action
from ..world import World

Observe = Callable[[], World]
Execute = Callable[[Action], Awaitable[None]]


class Measurements:
    """Measures nothing."""

    recorder: Recorder = Recorder()

    def observing(self, observe: Observe) -> Observe:
        """Return a function that does the same as `observe` and measures each World."""
        return observe

    def executing(self, execute: Execute) -> Execute:
        """Return a function that does the same as `execute` and counts the actions."""
        return execute

    def measure_pass(self) -> AbstractContextManager[None]:
        """Measure one pass of the loop."""
        return nullcontext()
