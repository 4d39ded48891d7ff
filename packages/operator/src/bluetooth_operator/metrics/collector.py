"""Derives Prometheus metrics of radios and controllers from the operator's observed state.

A metric of a single controller has only one label, its address, so that each controller adds a few
time series. The two exceptions have the value 1 and exist to be joined with the others: the name of
a controller, and its claims.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator

from bluezclient import DeviceDescription, readable
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from ..kinds.conditions import seconds
from ..kinds.peripheral import LastBattery
from ..plan.controllers.battery import battery, last_battery
from ..plan.controllers.controller import Controller, controllers, is_reachable
from ..plan.radio_ownership import local_radios, owned_adapters
from ..plan.radios.node_problem import node_problem
from ..world import World

# The samples of a metric. Each consists of the values of the labels, and the number.
Samples = Iterable[tuple[tuple[str, ...], float]]
PERIPHERAL = ("peripheral",)


class WorldCollector(Collector):
    """A Prometheus collector that derives the metrics of radios and controllers from a World.

    `latest` returns the latest World. No metric is exported while it returns None.
    """

    def __init__(self, latest: Callable[[], World | None]) -> None:
        self._latest = latest

    def describe(self) -> Iterator[Metric]:
        """Return the metrics without values, so that the registry learns their names."""
        return (family(name, help_, labels) for name, help_, labels, _ in METRICS)

    def collect(self) -> Iterator[Metric]:
        """Yield the Prometheus metrics of radios and controllers, from the last observed state.

        Nothing is yielded until the operator has observed its state once.
        """
        world = self._latest()
        if world is None:
            return
        for name, help_, labels, read in METRICS:
            metric = family(name, help_, labels)
            for values, number in read(world):
                metric.add_metric(values, number)
            yield metric


def family(
    name: str, help_: str, labels: tuple[str, ...]
) -> CounterMetricFamily | GaugeMetricFamily:
    """Return a metric without samples: a counter if its name ends in _total, or else a gauge."""
    kind = CounterMetricFamily if name.endswith("_total") else GaugeMetricFamily
    return kind(name, help_, labels=labels)


def _unlabelled(read: Callable[[World], float]) -> Callable[[World], Samples]:
    """Return a function that makes the one sample of a metric without labels, using `read`."""
    return lambda world: [((), float(read(world)))]


def _per_controller(
    read: Callable[[World, Controller], float | None],
) -> Callable[[World], Samples]:
    """Return a function that makes one sample for each controller, labelled with its address.

    `read` returns the value for a controller, or None to leave that controller out.
    """

    def samples(world: World) -> Samples:
        for controller in controllers(world):
            number = read(world, controller)
            if number is not None:
                yield (controller.address.colons,), float(number)

    return samples


def _radios(world: World) -> Samples:
    for address, radio in local_radios(world).items():
        yield (address.colons,), float(radio.powered)


def _hangs(world: World) -> Samples:
    for address in local_radios(world):
        yield (address.colons,), float(world.radio_faults.hangs.get(address, 0))


def _problem(world: World) -> Samples:
    problem = node_problem(world)
    if problem is not None:
        yield (problem[0],), 1.0


def _conditions(world: World) -> Samples:
    """Count the Peripherals of this node's radios by the type, status and reason of conditions."""
    owned = owned_adapters(world)
    conditions = Counter(
        (known.type, known.status, known.reason)
        for peripheral in world.objects.peripherals.values()
        if peripheral.adapter in owned
        for known in peripheral.status.conditions
    )
    return conditions.items()


def _names(world: World) -> Samples:
    for controller in controllers(world):
        device = controller.device
        peripheral = world.objects.peripherals.get(controller.address)
        known = peripheral.status.device_name if peripheral else ""
        name = DeviceDescription.from_device(device).name if device else None
        yield (controller.address.colons, readable(name or known)), 1.0


def _claims(world: World) -> Samples:
    for claimed in world.prepared:
        yield (claimed.address.colons, str(claimed.claim)), 1.0


def _battery(world: World, controller: Controller) -> float | None:
    percentage = battery(world, controller)
    return None if percentage is None else percentage / 100


def _of_last_battery(read: Callable[[World, LastBattery], float]) -> Callable[[World], Samples]:
    def sample(world: World, controller: Controller) -> float | None:
        last = last_battery(world, controller)
        return None if last is None else read(world, last)

    return _per_controller(sample)


def _is_flapping(world: World, controller: Controller) -> bool:
    link = world.bluez.links.get((controller.adapter, controller.address))
    return link is not None and link.flapping


def relayed_events(world: World, controller: Controller) -> int | None:
    """Return the number of events that pods have received, or None if the device can type.

    The metrics have no password, and a keyboard's counter would reveal the length and the rhythm of
    what a person types. A remote counts as a keyboard, because people enter PINs with it.
    """
    nodes = world.relay_state(controller.address).nodes
    if any(node.snapshot.can_type for node in nodes):
        return None
    return sum(node.events for node in nodes)


def _losses(world: World, controller: Controller) -> int:
    return sum(node.losses for node in world.relay_state(controller.address).nodes)


def _failed_nodes(world: World, controller: Controller) -> int:
    state = world.relay_state(controller.address)
    return sum(bool(error) for error in (state.error, *(node.error for node in state.nodes)))


METRICS: tuple[tuple[str, str, tuple[str, ...], Callable[[World], Samples]], ...] = (
    (
        "bluetooth_bluetoothd_up",
        "1 if bluetoothd answers",
        (),
        _unlabelled(lambda world: world.bluez.available),
    ),
    (
        "bluetooth_relay_up",
        "1 if the relay answers",
        (),
        _unlabelled(lambda world: world.relay is not None),
    ),
    (
        "bluetooth_api_server_up",
        "1 if the API server has accepted the last renewal of the node's Lease",
        (),
        _unlabelled(lambda world: world.is_lease_renewed),
    ),
    (
        "bluetooth_device_taints_supported",
        "0 if the API server drops the taints of devices",
        (),
        _unlabelled(lambda world: world.taints_supported),
    ),
    (
        "bluetooth_node_problem",
        "1 with the reason why the node has no radio, or a radio that cannot be used",
        ("reason",),
        _problem,
    ),
    ("bluetooth_adapter_powered", "1 if the radio is on", ("adapter",), _radios),
    (
        "bluetooth_adapter_hangs_total",
        "How often the radio has stopped answering commands",
        ("adapter",),
        _hangs,
    ),
    (
        "bluetooth_pairing_windows",
        "PairingRequests whose window is open",
        (),
        _unlabelled(lambda world: len(world.windows)),
    ),
    (
        "bluetooth_peripherals",
        "Peripherals of this node by condition, status and reason",
        ("condition", "status", "reason"),
        _conditions,
    ),
    (
        "bluetooth_peripheral_info",
        "1 with the name of the controller",
        (*PERIPHERAL, "name"),
        _names,
    ),
    (
        "bluetooth_peripheral_claim_info",
        "1 for each prepared claim, namespace/name, on the controller",
        (*PERIPHERAL, "claim"),
        _claims,
    ),
    (
        "bluetooth_peripheral_connected",
        "1 if the controller is connected",
        PERIPHERAL,
        _per_controller(is_reachable),
    ),
    (
        "bluetooth_peripheral_flapping",
        "1 if the connection ended three times within a minute",
        PERIPHERAL,
        _per_controller(_is_flapping),
    ),
    (
        "bluetooth_peripheral_battery_ratio",
        "Charge of a connected controller, from 0 to 1",
        PERIPHERAL,
        _per_controller(_battery),
    ),
    (
        "bluetooth_peripheral_last_battery_ratio",
        "Last known charge of a controller, from 0 to 1",
        PERIPHERAL,
        _of_last_battery(lambda _, last: last.percentage / 100),
    ),
    (
        "bluetooth_peripheral_last_battery_timestamp_seconds",
        "When the controller last had that charge",
        PERIPHERAL,
        _of_last_battery(lambda world, last: seconds(last.time) or world.now),
    ),
    (
        "bluetooth_peripheral_battery_low",
        "1 if that charge is low",
        PERIPHERAL,
        _of_last_battery(lambda _, last: last.low),
    ),
    (
        "bluetooth_peripheral_events_relayed_total",
        "Input events that were forwarded to pods, except for keyboards and remotes",
        PERIPHERAL,
        _per_controller(relayed_events),
    ),
    (
        "bluetooth_peripheral_event_losses_total",
        "How often the kernel dropped input events, because they were not read in time",
        PERIPHERAL,
        _per_controller(_losses),
    ),
    (
        "bluetooth_peripheral_failed_input_nodes",
        "Real device files that the relay cannot read, or cannot copy for pods",
        PERIPHERAL,
        _per_controller(_failed_nodes),
    ),
)
