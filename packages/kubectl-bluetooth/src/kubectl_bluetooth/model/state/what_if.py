"""Makes changed copies of a cluster, to find out what would happen after a change."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..devices.ownership import RESERVED_FOR
from ..kinds.peripherals import Peripheral
from ..kinds.slices import Device
from ..kinds.taints import Taint
from ..names import GROUP
from ..workloads import SCREEN, Workload
from .cluster import ClusterState, once_per_state

_NO_INPUT_NODE = f"{GROUP}/no-input-node"


@once_per_state
def switched_on(cluster: ClusterState) -> ClusterState:
    """Return a copy of the cluster as it would be if the user switched all controllers on.

    Unlike `all_connected`, the copy also lacks the taints of a controller that is off.
    """

    def without_taints(device: Device) -> Device:
        taints = tuple(taint for taint in device.taints if not _is_for_sleep(taint))
        return device._replace(taints=taints)

    return _with_devices(all_connected(cluster), without_taints)


@once_per_state
def all_connected(cluster: ClusterState) -> ClusterState:
    """Return a copy of the cluster in which every Bluetooth device is marked as connected.

    The copy shows whether a claim would match if the user switched the controllers on.
    """
    return with_attribute(cluster, "connected", True)


def with_attribute(
    cluster: ClusterState, name: str, value: object, device: str = ""
) -> ClusterState:
    """Return a copy of the cluster in which a device's attribute `name` is set to `value`.

    If `device` is empty, the attribute is set on every device.
    """

    def changed(found: Device) -> Device:
        if device not in ("", found.name):
            return found
        return found._replace(attributes={**found.attributes, name: value})

    return _with_devices(cluster, changed)


def with_connected(cluster: ClusterState, name: str) -> ClusterState:
    """Return a copy of the cluster as it would be if the user switched one controller on.

    The operator then lists the controller before those that are off.
    """
    changed = with_attribute(cluster, "connected", True, name)
    first = {found.name for found in changed.controllers if found.is_on}

    def rank(device: Device) -> tuple[bool, bool]:
        return cluster.paired(device.name).is_shared, device.name not in first

    return _with_lists(changed, lambda devices: sorted(devices, key=rank))


def with_reservations(
    cluster: ClusterState, names: Collection[str], namespace: str
) -> ClusterState:
    """Return a copy of the cluster whose slices reserve these devices for a namespace."""

    def reserved(device: Device) -> Device:
        if device.name not in names:
            return device
        return device._replace(attributes={**device.attributes, RESERVED_FOR: namespace})

    return _with_devices(cluster, reserved)


def without_sharing(cluster: ClusterState, names: Collection[str]) -> ClusterState:
    """Return a copy of the cluster in which these keyboards of the node belong to pods."""

    def for_pods(device: Device) -> Device:
        known = cluster.paired(device.name)
        if known.name not in names or known.is_blocked or known.is_deleted:
            return device
        taints = tuple(taint for taint in device.taints if taint.key != _NO_INPUT_NODE)
        return Device(device.name, as_available(device.attributes, known), taints)

    peripherals = {
        name: replace(known, is_shared=False) if name in names else known
        for name, known in cluster.peripherals.items()
    }
    return replace(_with_devices(cluster, for_pods), peripherals=peripherals)


def without_device(cluster: ClusterState, name: str) -> ClusterState:
    """Return a copy of the cluster whose ResourceSlices do not list a device."""
    return _with_lists(cluster, lambda devices: (found for found in devices if found.name != name))


def on_node(cluster: ClusterState, node: str) -> ClusterState:
    """Return a copy of the cluster that has only the controllers of one node."""
    return replace(cluster, slices=[listed for listed in cluster.slices if listed.node == node])


def with_screens(cluster: ClusterState, screens: Mapping[Workload, str]) -> ClusterState:
    """Return a copy of the cluster in which some workloads are on these screens."""
    workloads = dict(cluster.workloads)
    for workload, screen in screens.items():
        item = workloads[workload]
        metadata = item.metadata._replace(labels={**item.labels, SCREEN: screen})
        workloads[workload] = replace(item, metadata=metadata)
    return replace(cluster, workloads=workloads)


def _with_devices(cluster: ClusterState, changed: Callable[[Device], Device]) -> ClusterState:
    """Return a copy of the cluster in which a function has changed each device."""
    return _with_lists(cluster, lambda devices: map(changed, devices))


def _with_lists(
    cluster: ClusterState, changed: Callable[[Sequence[Device]], Iterable[Device]]
) -> ClusterState:
    """Return a copy of the cluster in which a function has changed each slice's devices."""
    slices = [listed._replace(devices=tuple(changed(listed.devices))) for listed in cluster.slices]
    return replace(cluster, slices=slices)


def _is_for_sleep(taint: Taint) -> bool:
    """Return whether the operator removes a taint as soon as the controller connects."""
    return taint.key == f"{GROUP}/disconnected" or taint.value == "toleration-expired"


def as_available(attributes: Mapping[str, Any], known: Peripheral) -> dict[str, Any]:
    """Return the attributes that an unavailable controller would have if pods could get it.

    Without device taints, the operator hides the input of such a controller from the scheduler, and
    sets its `inputKind` to "unavailable". The Peripheral still describes that input.
    """
    available = {name: value for name, value in attributes.items() if name != "unavailable"}
    if available.get("inputKind") == "unavailable":
        del available["inputKind"]
        available |= dict.fromkeys(("input", *known.inputs), True)
    if known.input_kind:
        available["inputKind"] = known.input_kind
    return available
