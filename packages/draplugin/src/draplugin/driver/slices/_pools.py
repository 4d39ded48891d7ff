"""Publish all pools of an owner with one watch. A pool is for one node, some nodes or all nodes.

Each pool is retried on its own, so a pool that the API server refuses does not delay the others.
`_ownership` explains how a publisher finds the pools that its owner has given up.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping
from dataclasses import KW_ONLY, dataclass, field

from draplugin.api import _formats as formats
from draplugin.api._limits import MAX_DEVICES_WITH_TAINTS
from draplugin.api.nodes import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from draplugin.kube import Api
from draplugin.kube._background import BackgroundTask
from draplugin.kube._resources import Resource

from .._metrics import Recorder
from .._model import Device
from ._cleanup import Cleanup
from ._objects import Counters, own_device
from ._plan import Pool
from ._publisher import PoolWriter, Publication
from ._scope import Scope
from ._sharing import checked_counters


@dataclass(frozen=True, slots=True)
class DevicePool:
    """The devices of a pool, and the nodes whose pods can use them.

    Set one of `node`, `node_selector` and `all_nodes`; the default is the node of the publisher.
    `node_selector` has the labels that a node needs, such as `{"example.com/floor": "2"}`, or is a
    `draplugin.api.nodes.NodeSelectorTerm`. `counters` are the amounts that partitions consume.
    `prefix` is the name of the first slice, by default `<pool>-<driver>` with dots for slashes.
    Raises ValueError if an argument is invalid.
    """

    devices: Iterable[Device]
    _: KW_ONLY
    node: str | None = None
    node_selector: Mapping[str, str] | NodeSelectorTerm | None = None
    all_nodes: bool = False
    counters: Counters = field(default_factory=dict)
    prefix: str | None = None

    def __post_init__(self) -> None:
        if (self.node is not None) + (self.node_selector is not None) + bool(self.all_nodes) > 1:
            raise ValueError("a pool can have only one of node, node_selector and all_nodes")
        if self.node is not None:
            _check("node", self.node, formats.subdomain_problems)
        _selector(self.node_selector)
        object.__setattr__(self, "devices", tuple(map(own_device, self.devices)))
        object.__setattr__(self, "counters", checked_counters(self.counters))


class PoolPublisher(BackgroundTask):
    """Publishes all pools of one owner as ResourceSlices, and restores slices that are deleted.

    A driver on a node passes `node`, and its pools are for that node. A central publisher passes
    `owner`, a name that stays the same across restarts and upgrades, and each of its pools selects
    nodes. With both arguments, a process has its own pools beside another process on that node.

    The owner's pools that no running process publishes are deleted about a minute after the start,
    or up to 11 minutes after the end of a process that was still running. A slice with the label of
    another owner is never changed. A named owner adopts the unlabelled slices of the pools that it
    publishes. Nothing is written before `set_pools()` or `publish()` is called, and `stop()` keeps
    the slices.

    Kubernetes deletes a pool for one node together with the Node. It deletes the other pools
    together with `deleted_with`, a cluster-scoped object such as `(DEVICECLASSES, "printer")`. A
    driver that never taints a device can raise `max_devices`, the size of a slice, to 128.
    """

    def __init__(
        self,
        api: Api,
        driver: str,
        *,
        node: str | None = None,
        owner: str | None = None,
        deleted_with: tuple[Resource, str] | None = None,
        max_devices: int = MAX_DEVICES_WITH_TAINTS,
        recorder: Recorder | None = None,
    ) -> None:
        if not node and not owner:
            raise ValueError("pass node for the pools of one node, or owner for any other pools")
        if owner:
            _check("owner", owner, formats.value_problems)
        if deleted_with and deleted_with[0].namespaced:
            raise ValueError(
                f"a {deleted_with[0].kind} is in a namespace and cannot own a slice; use a"
                " cluster-scoped object for deleted_with, such as a DeviceClass"
            )
        self._driver = driver
        self._deleted_with = deleted_with
        self._max_devices = max_devices
        self._scope = Scope(api, driver, node or "", owner or "")
        # The writer of a removed pool stays until it has deleted the pool's slices.
        self._writers: dict[str, PoolWriter] = {}
        self._wake = asyncio.Event()
        self._totals = _Totals(recorder or Recorder(), self._writers, self._wake.set)
        self._cleanup = Cleanup(self._scope, self._writers.__contains__)

    @property
    def publications(self) -> Mapping[str, Publication]:
        """The result of the last attempt to publish each pool, by the name of the pool."""
        return {
            name: writer.result()
            for name, writer in self._writers.items()
            if not writer.is_withdrawn()
        }

    def set_pools(self, pools: Mapping[str, DevicePool]) -> None:
        """Replace the pools to publish, and delete the pools that only the last call had.

        The keys are the names of the pools, which must be unique among all pools of the driver in
        the cluster. Raises ValueError, and changes nothing, if a pool is invalid.
        """
        targets = {name: self._target(name, pool) for name, pool in pools.items()}
        for name, target in targets.items():
            if name not in self._writers:
                self._writers[name] = PoolWriter(
                    self._scope, target, self._max_devices, self._totals
                )
            self._writers[name].set_desired(target, pools[name].devices, pools[name].counters)
        for name, writer in self._writers.items():
            if name not in targets:
                writer.set_desired(writer.pool, None, None)
        self._cleanup.enable()
        self._wake.set()

    async def publish(self, pools: Mapping[str, DevicePool]) -> Mapping[str, Publication]:
        """Set the pools like `set_pools`, and wait until the API server stores all of them.

        API errors are retried, even after a timeout that the caller sets with `asyncio.timeout`.
        """
        self.set_pools(pools)
        for writer in tuple(self._writers.values()):
            await writer.wait_published()
        return self.publications

    def relist(self) -> None:
        """List the slices again, in case their watch is broken; see `Reflector.relist`."""
        self._scope.watch.relist()

    async def run(self) -> None:
        """Watch and publish until cancelled."""
        async with self._scope.watch, self._cleanup:
            try:
                while True:
                    self._wake.clear()
                    await self._start_and_stop_writers()
                    await self._wake.wait()
            finally:
                await asyncio.gather(*(writer.stop() for writer in self._writers.values()))

    async def _start_and_stop_writers(self) -> None:
        for name, writer in tuple(self._writers.items()):
            if writer.is_withdrawn() and writer.is_published():
                del self._writers[name]
                await writer.stop()
            else:
                writer.start()

    def _target(self, name: str, pool: DevicePool) -> Pool:
        """Return the fields that the slices of a pool have, apart from its devices."""
        for part in name.split("/"):
            _check("pool name", part, formats.subdomain_problems)
        prefix = pool.prefix or f"{name.replace('/', '.')}-{self._driver.lower()}"
        _check("slice name", prefix, formats.subdomain_problems)
        is_for_several = pool.node_selector is not None or pool.all_nodes
        node = "" if is_for_several else pool.node or self._scope.node
        if not node and not is_for_several:
            raise ValueError(f"pool {name} needs one of node, node_selector and all_nodes")
        if self._scope.node and node != self._scope.node:
            raise ValueError(
                f"pool {name} is not only for node {self._scope.node}; publish it with a"
                " PoolPublisher that has an owner and no node"
            )
        return Pool(
            self._driver,
            node,
            name,
            prefix,
            selector=_selector(pool.node_selector),
            owner=self._scope.owner,
            deleted_with=self._deleted_with,
        )


class _Totals(Recorder):
    """Passes the sums of all pools to a recorder, and calls `changed` after each publication."""

    def __init__(
        self, recorder: Recorder, writers: Mapping[str, PoolWriter], changed: Callable[[], None]
    ) -> None:
        self._recorder = recorder
        self._writers = writers
        self._changed = changed

    def published(self, devices: int, slices: int) -> None:  # noqa: ARG002
        self._changed()
        results = self._results()
        self._recorder.published(
            sum(result.devices for result in results), sum(result.slices for result in results)
        )

    def omitted(self, items: int) -> None:  # noqa: ARG002
        self._recorder.omitted(
            sum(len(result.omissions) + len(result.dropped_fields) for result in self._results())
        )

    def publish_failed(self, cause: str) -> None:
        self._recorder.publish_failed(cause)

    def _results(self) -> list[Publication]:
        return [writer.publication for writer in self._writers.values()]


def _selector(given: Mapping[str, str] | NodeSelectorTerm | None) -> NodeSelector | None:
    """Return the API's form of a node selector, which has exactly one term in a slice."""
    if given is None:
        return None
    if not isinstance(given, NodeSelectorTerm):
        labels = sorted(given.items())
        given = NodeSelectorTerm(
            tuple(NodeSelectorRequirement(key, "In", (value,)) for key, value in labels)
        )
    if not given.match_expressions and not given.match_fields:
        raise ValueError("an empty node_selector matches no node; for every node, use all_nodes")
    for requirement in given.match_expressions:
        _check("label", requirement.key, formats.key_problems)
        for value in requirement.values:
            _check("label value", value, formats.value_problems)
    return NodeSelector((given,))


def _check(what: str, text: object, problems_of: Callable[[str], list[str]]) -> None:
    if problems := problems_of(text) if isinstance(text, str) else ["must be a string"]:
        raise ValueError(f"the {what} {text!r} {problems[0]}")
