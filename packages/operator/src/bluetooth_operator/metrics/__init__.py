"""The operator's metrics, which are collected only with the option `--metrics-address`.

The module `exporter` serves them for Prometheus, and docs/reference/metrics.md lists them. That
module is imported only if metrics are on, because `prometheus-client` needs memory and slows the
start. Metrics of a state are derived from the latest World; only events are counted.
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
    """The hooks through which the operator collects metrics. This base class collects nothing.

    It is used while metrics are off. `exporter.Metrics` overrides the hooks.
    """

    recorder: Recorder = Recorder()

    def observing(self, observe: Observe) -> Observe:
        """Return `observe` unchanged, because this base class collects no metrics.

        `observe` returns the operator's current state. A subclass wraps it to update the metrics.
        """
        return observe

    def executing(self, execute: Execute) -> Execute:
        """Return `execute` unchanged, because this base class collects no metrics.

        `execute` performs one action, such as a write to the API server. A subclass wraps it to
        count the actions.
        """
        return execute

    def measure_pass(self) -> AbstractContextManager[None]:
        """Return a context manager that does nothing. A subclass times a reconcile pass here."""
        return nullcontext()
