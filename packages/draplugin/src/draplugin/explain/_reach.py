"""Find devices that a claim cannot get because of how their pool was published.

Either no node can reach the pool, or several nodes have published pools with one name.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from draplugin.api import ResourceClaim, ResourceSlice
from draplugin.api.nodes import NodeSelector, NodeSelectorRequirement
from draplugin.api.slice import Device, ResourceSliceSpec

from ._cluster import ClusterState, Node
from ._matching import DeviceId, Status
from ._rows import Row

_Selection = ResourceSliceSpec | Device
_OPERATORS = {"In": "=", "NotIn": "!=", "Gt": ">", "Lt": "<"}


def unreachable_rows(cluster: ClusterState, claim: ResourceClaim) -> Iterator[Row]:
    """Yield a row without a node for each matching device that no known node can reach."""
    nodes = cluster.known_nodes()
    for device_id, device, selection in _devices(cluster):
        if any(node.can_access(selection) for node in nodes):
            continue
        for option in claim.spec.devices.options:
            if not cluster.match(device_id, device, option).reason:
                reason = f"needs {_needed_node(selection)}"
                yield Row(option.name, "", str(device_id), Status.OTHER_NODE, reason)


def needs_unknown_labels(cluster: ClusterState, rows: Sequence[Row]) -> bool:
    """Return whether the labels of nodes decide about one of these devices, and are not known."""
    if cluster.nodes:
        return False
    names = {row.device for row in rows}
    return any(
        str(device_id) in names and _reads_labels(selection.node_selector)
        for device_id, _, selection in _devices(cluster)
    )


def may_select(cluster: ClusterState, selector: NodeSelector | None, node: Node) -> bool:
    """Return whether a selector matches a node, or could match the labels that are not known."""
    if selector is None or (not cluster.nodes and _reads_labels(selector)):
        return True
    return selector.matches(node.name, node.labels)


def colliding_nodes(slices: Sequence[ResourceSlice]) -> list[str]:
    """Return the nodes that each have a whole pool among these slices, if there are several.

    One pool may have slices on several nodes. But then no node has all of its slices.
    """
    by_node: dict[str, list[ResourceSlice]] = {}
    for resource_slice in slices:
        if resource_slice.spec.node_name:
            by_node.setdefault(resource_slice.spec.node_name, []).append(resource_slice)
    nodes = sorted(
        node
        for node, own in by_node.items()
        if len(own) >= max(item.spec.pool.resource_slice_count for item in own)
    )
    return nodes if len(nodes) > 1 else []


def collision_text(driver: str, pool: str, nodes: Sequence[str]) -> str:
    """Return the sentence about a pool that several nodes publish."""
    return (
        f"the nodes {', '.join(nodes)} each publish a pool {driver}/{pool}, and the scheduler takes"
        " them for one pool"
    )


def collisions(cluster: ClusterState, claim: ResourceClaim) -> Iterator[str]:
    """Yield a sentence about each pool that several nodes publish, if it has a matching device."""
    for (driver, pool), slices in _pools(cluster).items():
        nodes = colliding_nodes(slices)
        if nodes and any(
            not cluster.match(DeviceId(driver, pool, device.name), device, option).reason
            for resource_slice in slices
            for device in resource_slice.spec.devices or ()
            for option in claim.spec.devices.options
        ):
            yield collision_text(driver, pool, nodes)


def _pools(cluster: ClusterState) -> dict[tuple[str, str], list[ResourceSlice]]:
    by_node = cluster.pools_by_node().values()
    return {key: slices for pools in by_node for key, slices in pools.items()}


def _devices(cluster: ClusterState) -> Iterator[tuple[DeviceId, Device, _Selection]]:
    """Yield each device of the newest generation of its pool, with what selects its nodes."""
    for (driver, pool), slices in _pools(cluster).items():
        newest = max(item.spec.pool.generation for item in slices)
        for spec in (item.spec for item in slices if item.spec.pool.generation == newest):
            for device in spec.devices or ():
                selection = device if spec.per_device_node_selection else spec
                yield DeviceId(driver, pool, device.name), device, selection


def _reads_labels(selector: NodeSelector | None) -> bool:
    return selector is not None and any(
        term.match_expressions for term in selector.node_selector_terms
    )


def _needed_node(selection: _Selection) -> str:
    if selection.node_name:
        return f"the node {selection.node_name}"
    terms = selection.node_selector.node_selector_terms if selection.node_selector else ()
    alternatives = (
        " and ".join(map(_requirement, (*term.match_expressions, *term.match_fields)))
        for term in terms
    )
    return f"a node with {', or '.join(filter(None, alternatives)) or 'a selection that is empty'}"


def _requirement(requirement: NodeSelectorRequirement) -> str:
    key = requirement.key
    if requirement.operator not in _OPERATORS:
        return f"the label {key}" if requirement.operator == "Exists" else f"no label {key}"
    what = "the field" if key == "metadata.name" else "the label"
    return f"{what} {key}{_OPERATORS[requirement.operator]}{'|'.join(requirement.values)}"
