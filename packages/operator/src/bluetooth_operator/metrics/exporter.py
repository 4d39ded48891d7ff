"""Counts events, and serves all metrics over HTTP."""

from __future__ import annotations

import logging
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from bluezclient import Address
from draplugin import PrometheusRecorder
from draplugin.kube import Conflict
from prometheus_client import (
    CollectorRegistry,
    Counter,
    Gauge,
    Histogram,
    ProcessCollector,
    disable_created_metrics,
    start_http_server,
)

from .. import names
from ..config import Config
from ..plan.actions import (
    Action,
    IfAbandoned,
    NoAnswer,
    SetAdapterAlias,
    SetPairable,
    SetPowered,
    WriteStatus,
)
from ..plan.controllers.connected_condition import last_disconnection
from ..plan.controllers.controller import Controller, controllers
from ..plan.controllers.wake_press import is_awake
from ..world import World
from . import Execute, Measurements, Observe
from .bonds import BondCollector
from .collector import WorldCollector
from .liken import LikenCollector

_log = logging.getLogger(__name__)


class Metrics(Measurements):
    """The Prometheus metrics of the operator, in a registry of their own.

    The metrics of a state come from the last World that the loop observed. `bluetooth` is
    bluetoothd's storage directory. `liken` adds the metrics of liken's Go operator.
    """

    def __init__(self, bluetooth: Path, *, liken: bool) -> None:
        # The series with the suffix _created would double the number of time series.
        disable_created_metrics()  # type: ignore[no-untyped-call]
        self.registry = registry = CollectorRegistry()
        self.recorder = PrometheusRecorder(names.DRIVER, registry)
        self._world: World | None = None
        self._awake: Mapping[Address, tuple[Controller, bool | None]] = {}
        ProcessCollector(registry=registry)
        own = WorldCollector(lambda: self._world)
        self._liken = LikenCollector(own)
        registry.register(self._liken if liken else own)
        registry.register(BondCollector(lambda: self._world, bluetooth))
        self._passes = Histogram(
            "bluetooth_pass_duration_seconds",
            "Duration of one pass of the operator's loop",
            buckets=(0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1),
            registry=registry,
        )
        self._failed_passes = Counter(
            "bluetooth_pass_failures", "Passes that ended with an error", registry=registry
        )
        self._actions = Counter(
            "bluetooth_actions",
            "Calls to the API server, to bluetoothd and for CDI files; failed ones are retried",
            ["action", "result"],
            registry=registry,
        )
        self._events = Counter(
            "bluetooth_events",
            "Changes of Adapters, Peripherals and PairingRequests, as kubectl describe shows them",
            ["kind", "reason"],
            registry=registry,
        )
        self._disconnections = Counter(
            "bluetooth_disconnections",
            "Connections of controllers that ended, by reason",
            ["reason"],
            registry=registry,
        )
        self._wakes = Counter(
            "bluetooth_wakes",
            "Returns of controllers after at least ten seconds asleep, which cause a wake press",
            registry=registry,
        )
        self._minor_version = Gauge(
            "bluetooth_kubernetes_minor_version",
            "The minor version of the API server, such as 34 for 1.34, or 0 until it is known",
            registry=registry,
        )

    def observing(self, observe: Observe) -> Observe:
        """Return a wrapper of `observe` that updates the metrics from each observed state."""

        def observed() -> World:
            world = observe()
            self._follow(world)
            return world

        return observed

    def _follow(self, world: World) -> None:
        """Store the observed state for the next scrape, and count what changed since the last call.

        The counters are for controllers that have disconnected, and for controllers that have
        reconnected after sleeping.
        """
        before = self._awake
        self._world = world
        self._liken.follow(world)
        self._minor_version.set(world.kubernetes[1] if world.kubernetes else 0)
        self._awake = {
            controller.address: (controller, is_awake(world, controller))
            for controller in controllers(world)
        }
        for address, (controller, was_awake) in before.items():
            _, awake = self._awake.get(address, (controller, None))
            if was_awake and not awake:
                reason, _ = last_disconnection(world, controller)
                self._disconnections.labels(reason).inc()
                self._liken.count_disconnection(address, reason)
            elif awake and was_awake is False:
                self._wakes.inc()
                self._liken.count_wake(address)

    def executing(self, execute: Execute) -> Execute:
        """Return a function that calls `execute`, and counts each action by its result.

        It also counts the Kubernetes events of each successful write of a status.
        """

        async def counted(action: Action) -> None:
            name = type(action.action if isinstance(action, IfAbandoned) else action).__name__
            try:
                await execute(action)
            except NoAnswer:
                self._actions.labels(name, "unanswered").inc()
                raise
            except Exception as error:
                result = "conflict" if isinstance(error, Conflict) else "error"
                if not self._sets_up_unused_radio(action):
                    self._actions.labels(name, result).inc()
                raise
            self._actions.labels(name, "ok").inc()
            if isinstance(action, WriteStatus):
                for event in action.events:
                    self._events.labels(action.resource.kind, event.reason).inc()

        return counted

    def _sets_up_unused_radio(self, action: Action) -> bool:
        """Return whether an action configures an unused radio, whose faults must raise no alert."""
        if self._world is None:
            return False
        kinds = SetPowered | SetPairable | SetAdapterAlias
        return isinstance(action, kinds) and self._world.is_unused(action.adapter)

    @contextmanager
    def measure_pass(self) -> Iterator[None]:
        """Measure the duration of one pass of the loop, and count the pass if it raises."""
        with self._failed_passes.count_exceptions(), self._passes.time():
            yield


@contextmanager
def serving(
    address: tuple[str, int], bluetooth: Path = Config.bluetooth, *, liken: bool = False
) -> Iterator[Metrics]:
    """Serve metrics at http://HOST:PORT/metrics until the `with` block ends.

    If the address cannot be used, the error is only logged, because controllers work without
    metrics.
    """
    host, port = address
    metrics = Metrics(bluetooth, liken=liken)
    try:
        server, thread = start_http_server(port, host, metrics.registry)
    except OSError as error:
        _log.error(
            "cannot serve metrics on port %d of %s: %s. Change --metrics-address.",
            port,
            host,
            error.strerror or error,
        )
        yield metrics
        return
    _log.info("serving metrics on port %d of %s", port, host)
    try:
        yield metrics
    finally:
        server.shutdown()
        server.server_close()
        thread.join()
