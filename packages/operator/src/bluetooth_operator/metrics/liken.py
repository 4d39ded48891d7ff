"""Exports the metrics of liken's Go operator (its metrics.go), for the option `--liken-status`.

In those metrics, the label `peripheral` is the name of the Peripheral instead of the address with
colons. With this option the operator's own metrics use that name too, so that both can be joined.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from bluezclient import Address
from prometheus_client.core import Metric
from prometheus_client.registry import Collector

from .. import __version__
from ..kinds.liken_status import liken_reason
from ..plan.controllers.battery import battery
from ..plan.controllers.controller import controllers
from ..world import World
from .collector import Samples, family, relayed_events

_PERIPHERAL = ("peripheral",)
_SOURCE = ("source",)
# The labels and the help text of each metric, by its name.
METRICS = {
    "liken_build_info": (("component", "version"), "1 with the version of the operator"),
    "bluetooth_adapter_present": ((), "1 if bluetoothd shows a radio"),
    "bluetooth_observation_valid": (_SOURCE, "1 if bluetoothd answers"),
    "bluetooth_observation_last_success_timestamp_seconds": (_SOURCE, "When it last answered"),
    "bluetooth_peripheral_bonded": (_PERIPHERAL, "1 if bluetoothd has the keys"),
    "bluetooth_peripheral_claimed": (_PERIPHERAL, "1 if a claim is prepared"),
    "bluetooth_peripheral_battery_percent": (_PERIPHERAL, "Charge of a connected controller"),
    "bluetooth_input_events_total": (_PERIPHERAL, "Input events that were forwarded to pods"),
    "bluetooth_disconnects_total": (("peripheral", "reason"), "Connections that ended"),
    "bluetooth_wake_presses_total": (_PERIPHERAL, "Returns after a sleep"),
    "bluetooth_pair_attempts_total": (("result",), "Pairings, paired or refused"),
}


class LikenCollector(Collector):
    """A Prometheus collector for dashboards that were made for liken's Go operator.

    It yields the metrics of the collector `own`, and adds the metrics that the Go operator exports.
    """

    def __init__(self, own: Collector) -> None:
        self._own = own
        self._world: World | None = None
        self._answered: float | None = None
        self._disconnects: Counter[tuple[str, ...]] = Counter()
        self._wakes: Counter[tuple[str, ...]] = Counter()
        self._attempts: Counter[tuple[str, ...]] = Counter()

    def follow(self, world: World) -> None:
        """Store the observed state for the next scrape, and count newly ended pairings."""
        before = self._world.windows if self._world else {}
        for uid, window in world.windows.items():
            old = before.get(uid)
            if window.paired and not (old and old.paired):
                self._attempts["paired",] += 1
            elif window.failure and window.failure != (old and old.failure):
                self._attempts["refused",] += 1
        self._world = world
        self._answered = world.now if world.bluez.available else self._answered

    def count_disconnection(self, address: Address, reason: str) -> None:
        """Count one disconnection of a device, under the Go operator's name for this reason."""
        self._disconnects[address.dashes, liken_reason(reason)] += 1

    def count_wake(self, address: Address) -> None:
        """Count one reconnection of a device after it was asleep."""
        self._wakes[address.dashes,] += 1

    def collect(self) -> Iterator[Metric]:
        """Yield the operator's own metrics and the Go operator's metrics, with current values."""
        for own in self._own.collect():
            own.samples = [sample._replace(labels=_named(sample.labels)) for sample in own.samples]
            yield own
        if not self._world:
            return
        for name, samples in self._samples(self._world):
            labels, help_ = METRICS[name]
            metric = family(name, help_, labels)
            for values, number in samples:
                metric.add_metric(values, float(number))
            yield metric

    def _samples(self, world: World) -> Iterable[tuple[str, Samples]]:
        served = {(controller.address.dashes,): controller for controller in controllers(world)}
        charges = ((key, battery(world, controller)) for key, controller in served.items())
        events = ((key, relayed_events(world, controller)) for key, controller in served.items())
        answered = [] if self._answered is None else [(("bluez",), self._answered)]

        def of_served(counts: Counter[tuple[str, ...]]) -> Samples:
            # The counter is copied, because the metrics server runs in a thread of its own.
            return [(key, count) for key, count in dict(counts).items() if key[:1] in served]

        samples: dict[str, Samples] = {
            "liken_build_info": [(("bluetooth-operator", __version__), 1)],
            "bluetooth_adapter_present": [((), bool(world.bluez.adapters))],
            "bluetooth_observation_valid": [(("bluez",), world.bluez.available)],
            "bluetooth_observation_last_success_timestamp_seconds": answered,
            "bluetooth_peripheral_bonded": [
                (key, bool(controller.bonded)) for key, controller in served.items()
            ],
            "bluetooth_peripheral_claimed": [
                (key, bool(world.claims_on(controller.address)))
                for key, controller in served.items()
            ],
            "bluetooth_peripheral_battery_percent": [
                (key, charge) for key, charge in charges if charge is not None
            ],
            "bluetooth_input_events_total": [
                (key, count) for key, count in events if count is not None
            ],
            "bluetooth_disconnects_total": of_served(self._disconnects),
            "bluetooth_wake_presses_total": of_served(self._wakes),
            "bluetooth_pair_attempts_total": dict(self._attempts).items(),
        }
        return samples.items()


def _named(labels: dict[str, str]) -> dict[str, str]:
    """Return the labels with the address in `peripheral` replaced by the name of the Peripheral."""
    address = labels.get("peripheral")
    return {**labels, "peripheral": Address(address).dashes} if address else labels
