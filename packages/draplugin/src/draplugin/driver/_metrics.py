"""Metrics of a driver, optionally for Prometheus.

Only `PrometheusRecorder` imports `prometheus-client`, so that other drivers do not need it.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from prometheus_client import CollectorRegistry


class Recorder:
    """The interface that receives the metrics of a driver. This base class discards them."""

    def claim(self, operation: str, *, ok: bool, seconds: float) -> None:
        """Record a prepare or unprepare call (`operation`) for one claim."""

    def claim_refused(self, operation: str, reason: str) -> None:
        """Record why a prepare or unprepare call failed; `reason` is one word in CamelCase."""

    def registered(self, registered: bool) -> None:
        """Record whether the plugin is registered with the kubelet."""

    def published(self, devices: int, slices: int) -> None:
        """Record the number of devices and slices after they were published."""

    def publish_failed(self, cause: str) -> None:
        """Record a failed attempt to publish; `cause` is the name of the exception's class."""

    def omitted(self, items: int) -> None:
        """Record how many devices, attributes, capacities and taints were not published."""


class PrometheusRecorder(Recorder):
    """Exports metrics with the prefix `draplugin_` and the label `driver` to Prometheus."""

    def __init__(self, driver: str, registry: CollectorRegistry) -> None:
        from prometheus_client import Counter, Gauge, Histogram

        self._driver = driver
        counter = partial(Counter, registry=registry)
        labels = ["driver", "operation"]
        text = "Claims that the kubelet asked to prepare or unprepare, by result"
        self._claims = counter("draplugin_claim_requests", text, [*labels, "result"])
        text = "Claims that could not be prepared or unprepared, by reason"
        self._refusals = counter("draplugin_claim_refusals", text, [*labels, "reason"])
        text = "Failed attempts to publish ResourceSlices, by cause"
        self._failures = counter("draplugin_publish_failures", text, ["driver", "cause"])
        self._seconds = Histogram(
            "draplugin_claim_duration_seconds",
            "Duration of a prepare or unprepare call for one claim",
            labels,
            buckets=(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 45),
            registry=registry,
        )
        gauges = {
            "registered": "1 if the plugin is registered with the kubelet",
            "published_devices": "Devices in the node's ResourceSlices",
            "published_slices": "ResourceSlices of the node's pool",
            "omitted_items": "Devices, attributes, capacities and taints not published",
        }
        self._gauges = {
            name: Gauge(f"draplugin_{name}", text, ["driver"], registry=registry).labels(driver)
            for name, text in gauges.items()
        }
        # The counters exist from the start, so that `rate()` includes the first failure.
        for operation in ("prepare", "unprepare"):
            self._seconds.labels(driver, operation)
            for result in ("ok", "error"):
                self._claims.labels(driver, operation, result)

    def claim(self, operation: str, *, ok: bool, seconds: float) -> None:
        """Count a prepare or unprepare call for one claim, and record its duration."""
        self._claims.labels(self._driver, operation, "ok" if ok else "error").inc()
        self._seconds.labels(self._driver, operation).observe(seconds)

    def claim_refused(self, operation: str, reason: str) -> None:
        """Count a failed prepare or unprepare call by its reason."""
        self._refusals.labels(self._driver, operation, reason).inc()

    def registered(self, registered: bool) -> None:
        """Set the gauge that shows whether the plugin is registered with the kubelet."""
        self._gauges["registered"].set(int(registered))

    def published(self, devices: int, slices: int) -> None:
        """Set the gauges of the number of published devices and slices."""
        self._gauges["published_devices"].set(devices)
        self._gauges["published_slices"].set(slices)

    def publish_failed(self, cause: str) -> None:
        """Count a failed attempt to publish by its cause."""
        self._failures.labels(self._driver, cause).inc()

    def omitted(self, items: int) -> None:
        """Set the gauge of how many devices, attributes, capacities and taints were omitted."""
        self._gauges["omitted_items"].set(items)
