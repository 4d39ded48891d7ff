"""The pools that a node can access, in the order in which the scheduler tries them.

Only the newest generation of a pool counts. The scheduler allocates nothing from a pool that misses
slices or has two devices of the same name (structured/internal/incubating at v0.37).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator
from dataclasses import dataclass

from draplugin.api import ResourceSlice
from draplugin.api.slice import Device

from ._cluster import ClusterState, Node
from ._matching import DeviceId


@dataclass(frozen=True, slots=True)
class OfferedDevice:
    """A device in a slice that a node can access.

    `accessible` is false if the device's own node selection excludes that node.
    """

    id: DeviceId
    device: Device
    accessible: bool


@dataclass(frozen=True, slots=True)
class Pool:
    """A pool as seen from one node.

    `devices` lists the devices of the slices that the node can access, in the order in which the
    scheduler tries them. `slices` lists all slices of the newest generation, including slices for
    other nodes. `problem` says why the scheduler cannot use the pool.
    """

    driver: str
    name: str
    devices: tuple[OfferedDevice, ...]
    slices: tuple[ResourceSlice, ...]
    problem: str = ""


def pools(cluster: ClusterState, node: Node) -> list[Pool]:
    """Return the pools that a node can access, sorted by driver and name.

    Pools that contain a device with binding conditions come last.
    """
    index = cluster.pools_by_node()
    candidates = {**index.get(None, {}), **index.get(node.name, {})}
    accessible = [pool for key, slices in candidates.items() if (pool := _pool(*key, slices, node))]
    return sorted(accessible, key=lambda pool: (_has_binding(pool), pool.driver, pool.name))


def pool_view(node_pools: Iterable[Pool]) -> Hashable:
    """Return a key that is equal for nodes that can access the same devices."""
    return tuple(
        (
            *(pool.driver, pool.name, pool.problem),
            tuple((id(offered.device), offered.accessible) for offered in pool.devices),
        )
        for pool in node_pools
    )


def distinct_nodes(cluster: ClusterState, nodes: Iterable[Node]) -> Iterator[Node]:
    """Yield the nodes, without those that access the same devices as an earlier node."""
    seen = set()
    for node in nodes:
        view = pool_view(pools(cluster, node))
        if view not in seen:
            seen.add(view)
            yield node


def _pool(driver: str, name: str, slices: list[ResourceSlice], node: Node) -> Pool | None:
    newest = max(slice_.spec.pool.generation for slice_ in slices)
    current = [slice_ for slice_ in slices if slice_.spec.pool.generation == newest]
    accessible = [slice_ for slice_ in current if _is_slice_accessible(slice_, node)]
    if not accessible:
        return None
    devices = tuple(
        OfferedDevice(
            DeviceId(driver, name, device.name),
            device,
            not slice_.spec.per_device_node_selection or node.can_access(device),
        )
        for slice_ in sorted(accessible, key=lambda slice_: slice_.metadata.name)
        for device in slice_.spec.devices or ()
    )
    return Pool(driver, name, devices, tuple(current), _problem(accessible, current))


def _is_slice_accessible(resource_slice: ResourceSlice, node: Node) -> bool:
    spec = resource_slice.spec
    if spec.per_device_node_selection:
        return any(map(node.can_access, spec.devices or ()))
    return node.can_access(spec)


def _problem(accessible: list[ResourceSlice], current: list[ResourceSlice]) -> str:
    expected = accessible[0].spec.pool.resource_slice_count
    if expected not in (len(accessible), len(current)):
        return f"incomplete: {len(current)} of {expected} slices"
    names = Counter(device.name for slice_ in accessible for device in slice_.spec.devices or ())
    duplicate = next((name for name, count in names.items() if count > 1), None)
    return f"invalid: two devices are named {duplicate}" if duplicate else ""


def _has_binding(pool: Pool) -> bool:
    return any(offered.device.binding_conditions for offered in pool.devices)
