"""Plan the writes that bring the slices on the server to the desired devices, without any I/O.

Pool generations follow the Go controller (resourceslicecontroller.go of
k8s.io/dynamic-resource-allocation). Consumers use only the slices with the highest generation of a
pool, and only if their number equals `resourceSliceCount`. A change to a single slice therefore
keeps the generation, while any other change gives all slices the next generation. Slice names are
deterministic, so that a new instance of the driver updates the slices of the previous instance.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from typing import Any

from draplugin.api._codec import encode
from draplugin.api._limits import MAX_DEVICES, MAX_DEVICES_WITH_TAINTS
from draplugin.api._versions import Object
from draplugin.api.nodes import NodeSelector
from draplugin.kube._resources import NODES, RESOURCESLICES, Resource

from .._model import Device, Taint
from ._objects import Counters, content, counter_slices, device_object, is_list
from ._ownership import with_owner


@dataclass(frozen=True, slots=True)
class Pool:
    """A resource pool of one driver; `node` is empty if the pool is for several nodes.

    `name` defaults to the name of the node. `prefix` is the name of the pool's first slice, and
    defaults to `<node>-<driver>`.
    """

    driver: str
    node: str
    name: str = ""
    prefix: str = ""
    _: KW_ONLY
    # A pool without a node and without a selector is for all nodes.
    selector: NodeSelector | None = field(default=None, repr=False)
    owner: str = field(default="", repr=False)
    deleted_with: tuple[Resource, str] | None = field(default=None, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "name", self.name or self.node)
        object.__setattr__(self, "prefix", self.prefix or f"{self.node}-{self.driver}")

    def slice_name(self, index: int = 0) -> str:
        """Return the name of a slice: `<prefix>` for index 0, `<prefix>-2` for index 1."""
        return self.prefix + (f"-{index + 1}" if index else "")

    def parent(self) -> tuple[Resource, str] | None:
        """Return the object together with which the garbage collector deletes the slices."""
        return (NODES, self.node) if self.node else self.deleted_with

    def references(self, uid: str | None) -> list[Object]:
        """Return the owner references of the slices, if the parent has this UID."""
        parent = self.parent()
        if not parent or not uid:
            return []
        resource, name = parent
        kind = {"apiVersion": resource.api_version, "kind": resource.kind}
        return [{**kind, "name": name, "uid": uid, "controller": True}]

    def _nodes(self) -> Object:
        """Return the field of a slice's spec that says which nodes can use the devices."""
        if self.node:
            return {"nodeName": self.node}
        return {"nodeSelector": encode(self.selector)} if self.selector else {"allNodes": True}


@dataclass(frozen=True, slots=True)
class Plan:
    """The slices to delete, update and create, in this order. An empty plan is false."""

    deletes: tuple[Object, ...] = ()
    updates: tuple[Object, ...] = ()
    creates: tuple[Object, ...] = ()
    generation: int = 0

    def __bool__(self) -> bool:
        return bool(self.deletes or self.updates or self.creates)


#: The last write of each slice, by name: the devices as sent and as the server stored them.
LastWrites = Mapping[str, tuple[Any, Any]]


def split(devices: Sequence[Device], most: int = MAX_DEVICES_WITH_TAINTS) -> list[Sequence[Device]]:
    """Split the devices, in their order, into groups of at most `most`, one for each slice.

    The default is the API's limit for a slice with a tainted device. With the higher limit for
    other slices, the first taint would rewrite all slices. Without devices, the result is one empty
    group, because an empty slice shows that the driver runs on the node.
    """
    is_advanced = any(
        device.taints or device.consumes_counters or any(map(is_list, device.attributes.values()))
        for device in devices
    )
    size = min(most, MAX_DEVICES_WITH_TAINTS if is_advanced else MAX_DEVICES)
    return [devices[start : start + size] for start in range(0, max(len(devices), 1), size)]


def plan(
    pool: Pool,
    desired: Sequence[Sequence[Device]] | None,
    current: Iterable[Object],
    *,
    owner_uid: str | None,
    last_writes: LastWrites,
    counters: Counters | None = None,
) -> Plan:
    """Return the writes that change the slices `current` into `desired`.

    `current` are the slices that the pool replaces. `desired` lists the devices of each slice, or
    is None to delete all slices. The server stores some values in another form, such as `1024Mi` as
    `1Gi`; with `last_writes`, a slice that differs only in this way is not written again.
    `counters` are the pool's counter sets, which the API requires to be in slices without devices.
    """
    stored = {slice_["metadata"]["name"]: slice_ for slice_ in current}
    devices = {
        pool.slice_name(index): devices_of(part, stored.values())
        for index, part in enumerate(desired or ())
    }
    counter_sets = {
        pool.slice_name(index): part
        for index, part in enumerate(counter_slices(counters or {}), len(devices))
        if desired is not None
    }
    contents = devices | counter_sets
    count = len(contents)
    usable = {
        name: slice_
        for name, slice_ in stored.items()
        if name in contents and _can_update(slice_, pool)
    }
    deletes = tuple(slice_ for name, slice_ in stored.items() if name not in usable)
    missing = [name for name in contents if name not in usable]
    changed = [
        name
        for name, slice_ in usable.items()
        if not _is_current(slice_, contents[name], count, owner_uid, last_writes)
        or not pool._nodes().items() <= slice_["spec"].items()
    ]
    generations = {slice_["spec"]["pool"]["generation"] for slice_ in usable.values()}
    generation = max(generations, default=0)
    if missing or len(changed) > 1 or len(generations) > 1:
        changed = list(usable)
        generation = generation + 1

    def body_of(name: str) -> Object:
        base = usable.get(name)
        body = slice_object(pool, name, contents[name], count, generation, owner_uid, base)
        if name in counter_sets:
            body["spec"]["sharedCounters"] = body["spec"].pop("devices")
        return body

    return Plan(
        deletes=deletes,
        updates=tuple(body_of(name) for name in changed),
        creates=tuple(body_of(name) for name in missing),
        generation=generation,
    )


def slice_object(
    pool: Pool,
    name: str,
    devices: Sequence[Object],
    count: int,
    generation: int,
    owner_uid: str | None,
    base: Object | None = None,
) -> Object:
    """Return a ResourceSlice; an update keeps the other metadata of `base`, the stored slice."""
    metadata = dict(base["metadata"]) if base else {"name": name}
    if references := pool.references(owner_uid):
        metadata["ownerReferences"] = references
    body = {
        "apiVersion": RESOURCESLICES.api_version,
        "kind": RESOURCESLICES.kind,
        "metadata": metadata,
        "spec": {
            "driver": pool.driver,
            **pool._nodes(),
            "pool": {"name": pool.name, "generation": generation, "resourceSliceCount": count},
            "devices": list(devices),
        },
    }
    return with_owner(body, pool.owner) if pool.owner else body


def devices_of(devices: Sequence[Device], current: Iterable[Object]) -> list[Object]:
    """Convert devices to API objects; taints that exist in `current` keep their `timeAdded`."""
    times = _taint_times(current)
    return [device_object(device, _with_times(device, times)) for device in devices]


def dropped_fields(sent: Object, stored: Object) -> frozenset[str]:
    """Return the device fields that were sent but that the server did not store.

    The server silently drops a field whose feature gate is off, such as `taints` without
    DRADeviceTaints (off by default from 1.33 to 1.35).
    """
    kept = {device["name"]: device for device in stored["spec"].get("devices") or ()}
    lost = {"sharedCounters"} & (sent["spec"].keys() - stored["spec"].keys())
    return frozenset(lost).union(
        name
        for device in sent["spec"].get("devices") or ()
        for name, value in device.items()
        if value and not (kept.get(device["name"]) or {}).get(name)
    )


_TaintKey = tuple[str, str, str, str]


def _taint_times(current: Iterable[Object]) -> dict[_TaintKey, str]:
    return {
        (device["name"], taint["key"], taint.get("value") or "", taint["effect"]): added
        for slice_ in current
        for device in slice_["spec"].get("devices") or ()
        for taint in device.get("taints") or ()
        if (added := taint.get("timeAdded"))
    }


def _with_times(device: Device, times: Mapping[_TaintKey, str]) -> list[Taint]:
    return [
        replace(
            taint,
            time_added=taint.time_added
            or times.get((device.name, taint.key, taint.value, taint.effect)),
        )
        for taint in device.taints
    ]


def _can_update(slice_: Object, pool: Pool) -> bool:
    # These fields are immutable: a slice that differs must be deleted and created again.
    spec = slice_["spec"]
    fields = (spec["driver"], spec.get("nodeName") or "", spec["pool"]["name"])
    is_deleted = bool(slice_["metadata"].get("deletionTimestamp"))
    return fields == (pool.driver, pool.node, pool.name) and not is_deleted


def _is_current(
    stored: Object,
    devices: Sequence[Object],
    count: int,
    owner_uid: str | None,
    last_writes: LastWrites,
) -> bool:
    owners = [owner["uid"] for owner in stored["metadata"].get("ownerReferences") or ()]
    is_owned = not owner_uid or owner_uid in owners
    if stored["spec"]["pool"]["resourceSliceCount"] != count or not is_owned:
        return False
    stored_devices = content(stored)
    if stored_devices == list(devices):
        return True
    # The server stores some values in another form (1000m as 1), adds the times of taints and
    # drops fields whose feature gate is off. Such a slice is up to date.
    last_write = last_writes.get(stored["metadata"]["name"])
    return last_write == (without_times(devices), without_times(stored_devices))


def without_times(devices: Sequence[Object]) -> list[Object]:
    """Return the devices without the `timeAdded` of their taints, for comparison."""
    return [
        {
            **device,
            "taints": [
                {key: value for key, value in taint.items() if key != "timeAdded"}
                for taint in taints
            ],
        }
        if (taints := device.get("taints"))
        else device
        for device in devices
    ]
