"""The types that a driver works with: claims, devices, taints and prepared devices.

A driver's handler receives a Claim and returns Prepared devices. All types are immutable. Their
fields follow k8s.io/api resource/v1 types.go (ResourceClaim status.allocation) and the CDI
specification (container edits).
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from typing import Any, Literal, Protocol, runtime_checkable

from draplugin.api import ResourceClaim
from draplugin.api._codec import named
from draplugin.api.claim import DeviceRequestAllocationResult, DeviceToleration
from draplugin.api.slice import DeviceTaint

from ._fields import check_fields, check_items, check_type

# Types of the API under the names that drivers use.
Allocation = DeviceRequestAllocationResult
Taint = DeviceTaint
Toleration = DeviceToleration


class Refused(Exception):  # noqa: N818 - an expected result, not a bug
    """Raised by a handler if it cannot prepare or unprepare a claim.

    The user sees the text in the pod's event FailedPrepareDynamicResources, so it should say what
    to do. The kubelet retries with back-off until the pod is deleted. `reason` is one word in
    CamelCase, by which the metrics count the refusals.
    """

    def __init__(self, message: str = "", reason: str = "Refused") -> None:
        super().__init__(message)
        self.reason = reason


@dataclass(frozen=True, slots=True)
class ClaimRef:
    """The namespace, name and UID of a ResourceClaim. Only `uid` is unique over time."""

    namespace: str
    name: str
    uid: str

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"


@dataclass(frozen=True, slots=True)
class OpaqueConfig:
    """One block of opaque driver parameters from a claim or its class.

    The block applies to the listed `requests`, or to all requests if that list is empty.
    """

    source: Literal["FromClass", "FromClaim"]
    driver: str
    parameters: Any
    requests: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Claim:
    """A ResourceClaim, reduced to what one driver needs.

    `allocations` are the devices of this driver. `configs` are its opaque parameters in the order
    of the allocation; `parameters_for` decodes the parameters that apply to a device. `classes`
    maps the name of each request (or `request/subrequest`) to its class. `resource_claim` is the
    complete object.
    """

    namespace: str
    name: str
    uid: str
    allocations: tuple[Allocation, ...] = ()
    configs: tuple[OpaqueConfig, ...] = ()
    classes: Mapping[str, str] = field(default_factory=dict, hash=False)
    resource_claim: ResourceClaim | None = field(default=None, repr=False)

    @property
    def ref(self) -> ClaimRef:
        """The claim's namespace, name and UID."""
        return ClaimRef(self.namespace, self.name, self.uid)


@dataclass(frozen=True, slots=True)
class DeviceNode:
    """A device node for the container (CDI containerEdits.deviceNodes).

    `path` is the path in the container; set `host_path` if the path on the host differs. If `type`,
    `major` and `minor` are set, the container runtime does not read them from the host's device
    node. `permissions` is the access that the device cgroup allows; `rw` does not include mknod.
    `file_mode` is the mode of the node in the container, for example 0o666.
    """

    path: str
    host_path: str | None = None
    type: str | None = None
    major: int | None = None
    minor: int | None = None
    permissions: str = "rw"
    file_mode: int | None = None
    uid: int | None = None
    gid: int | None = None

    def __post_init__(self) -> None:
        check_fields(self, str, "path", "host_path", "type", "permissions")
        check_fields(self, int, "major", "minor", "file_mode", "uid", "gid")


@dataclass(frozen=True, slots=True)
class Mount:
    """A mount for the container (CDI containerEdits.mounts), by default a read-only bind mount.

    `type` names a file system such as `tmpfs`, which needs `options` without `bind`.
    """

    host_path: str
    container_path: str
    options: tuple[str, ...] = ("ro", "nosuid", "nodev", "bind")
    type: str | None = None

    def __post_init__(self) -> None:
        check_fields(self, str, "host_path", "container_path", "type")
        check_items(self, options=str)


#: The points in the life of a container at which the container runtime can run a `Hook`.
HookName = Literal[
    "prestart", "createRuntime", "createContainer", "startContainer", "poststart", "poststop"
]


@dataclass(frozen=True, slots=True)
class Hook:
    """A program that the container runtime runs for each container (CDI containerEdits.hooks).

    `hook_name` says when it runs: `createRuntime`, `createContainer`, `startContainer`,
    `poststart`, `poststop` or `prestart`, which the OCI runtime specification describes. `path` is
    an absolute path on the node; only for `startContainer` is it a path in the container. `args`
    begins with the program's name, as for execv(3). The runtime stops the program after `timeout`
    seconds.

    A hook runs with the privileges of the container runtime. Never build its path or its arguments
    from unchecked parameters of a claim.
    """

    hook_name: HookName
    path: str
    args: tuple[str, ...] = ()
    env: Mapping[str, str] = field(default_factory=dict, hash=False)
    timeout: int | None = None

    def __post_init__(self) -> None:
        check_fields(self, str, "hook_name", "path")
        check_items(self, args=str)
        check_type("Hook.env", self.env, Mapping)
        check_fields(self, int, "timeout")


@dataclass(frozen=True, slots=True)
class NetDevice:
    """A network interface that is moved from the node into the pod (CDI containerEdits.netDevices).

    `host_interface_name` is its name on the node, and `name` its name in the pod. It needs a
    container runtime that knows CDI 1.1.0. With an older one, the claim's containers do not start.
    """

    host_interface_name: str
    name: str

    def __post_init__(self) -> None:
        check_fields(self, str, "host_interface_name", "name")


@dataclass(frozen=True, slots=True)
class Prepared:
    """A device that is prepared for a claim, and the changes to the claim's containers.

    `pool` and `device` identify one allocation of the claim. `requests` are the names of the
    requests that the device belongs to; if empty, they are taken from the allocation.
    `device_nodes`, `env`, `mounts`, `hooks` and `net_devices` are added to each container that uses
    the claim. `additional_gids` are supplementary groups for its processes, and need a container
    runtime that knows CDI 0.7.0. Give each device its own variables: if two devices set one
    variable to different values, a container gets only one value, and the plugin logs a warning.

    `annotations` hold the driver's own state. They are stored in the CDI file, and
    `cdi.Store.devices()` returns them, even after a restart of the driver. They are lost if
    `prepare` does not return or the node reboots, so use `UndoLog` for changes of the hardware.
    Keys are names with an optional domain (`inputs`, `example.com/inputs`), values are arbitrary
    text. A value that is not a string raises TypeError.

    `status` is written to the claim's `status.devices` (`data`, `conditions`, `networkData`) and is
    not stored locally. `share_id` and `admin_access` are filled in from the allocation.
    """

    device: str
    pool: str
    requests: tuple[str, ...] = ()
    device_nodes: tuple[DeviceNode, ...] = ()
    env: Mapping[str, str] = field(default_factory=dict, hash=False)
    mounts: tuple[Mount, ...] = ()
    annotations: Mapping[str, str] = field(default_factory=dict, hash=False)
    share_id: str | None = named("shareID", default=None)
    admin_access: bool = False
    status: Mapping[str, Any] | None = field(default=None, hash=False, compare=False)
    _: KW_ONLY
    hooks: tuple[Hook, ...] = ()
    additional_gids: tuple[int, ...] = ()
    net_devices: tuple[NetDevice, ...] = ()

    def __post_init__(self) -> None:
        check_fields(self, str, "device", "pool", "share_id")
        check_items(self, requests=str, device_nodes=DeviceNode, mounts=Mount)
        check_items(self, hooks=Hook, additional_gids=int, net_devices=NetDevice)
        check_fields(self, Mapping, "status")
        for key, value in dict(self.annotations).items():
            check_type(f"Prepared.annotations[{key!r}]", value, str)

    @property
    def has_edits(self) -> bool:
        """Whether the device changes containers at all; only then does it get a CDI device ID."""
        return bool(
            self.device_nodes
            or self.env
            or self.mounts
            or self.hooks
            or self.additional_gids
            or self.net_devices
        )


@dataclass(frozen=True, slots=True)
class PreparedClaim:
    """A claim that is prepared on this node, as read from its CDI file."""

    ref: ClaimRef
    devices: tuple[Prepared, ...]


class Semver(str):
    """The value of a version attribute in the format of semver.org 2.0.0 (`1.2.0`, not `1.2`)."""

    __slots__ = ()


#: The value of a device attribute: a bool, a 64-bit int, or at most 64 bytes of str or Semver.
AttributeValue = bool | int | str | Semver


@dataclass(frozen=True, slots=True)
class Capacity:
    """A capacity of a shared device, with the amounts that one claim can get (`requestPolicy`).

    All are quantities such as `4Gi`. A claim that requests no amount gets `default`. A request is
    rounded up to one of `valid_values`, or else into the range of `minimum`, `maximum` and `step`.
    """

    value: str
    _: KW_ONLY
    default: str | None = None
    valid_values: Sequence[str] = ()
    minimum: str | None = None
    maximum: str | None = None
    step: str | None = None


@dataclass(frozen=True, slots=True)
class Device:
    """A device to publish in a ResourceSlice.

    Attribute names are `domain/name`, or `name` alone in the driver's own domain. Capacities are
    Kubernetes quantities such as `4Gi`. The limits of resource.k8s.io/v1 apply. The publisher omits
    values that exceed them and reports these omissions.

    An attribute can be a list of one type (feature gate DRAListTypeAttributes). A partition of a
    larger device lists how much it uses of the pool's shared counters in `consumes_counters`:
    `{"gpu-0": {"memory": "20Gi"}}`. A pod is bound only when all `binding_conditions` are true in
    the device's status of its claim, and is scheduled again if one of `binding_failure_conditions`
    is true. `node_allocatable_resources` is the API's field as JSON (feature gate
    DRANodeAllocatableResources).
    """

    name: str
    attributes: Mapping[str, AttributeValue | Sequence[AttributeValue]] = field(
        default_factory=dict, hash=False
    )
    taints: tuple[Taint, ...] = ()
    capacity: Mapping[str, str | Capacity] = field(default_factory=dict, hash=False)
    allow_multiple_allocations: bool = False
    _: KW_ONLY
    consumes_counters: Mapping[str, Mapping[str, str]] = field(default_factory=dict, hash=False)
    binds_to_node: bool = False
    binding_conditions: Sequence[str] = ()
    binding_failure_conditions: Sequence[str] = ()
    node_allocatable_resources: Mapping[str, Any] = field(default_factory=dict, hash=False)

    def __post_init__(self) -> None:
        check_fields(self, str, "name")
        check_items(self, taints=Taint, binding_conditions=str, binding_failure_conditions=str)


@runtime_checkable
class Handler(Protocol):
    """The interface that a driver implements.

    Both methods must be idempotent: they can be called again for the same claim at any time, even
    after a restart of the driver, the kubelet or the node. Calls for one claim never overlap; calls
    for different claims run concurrently. Only `Plugin.stop()` cancels a call; the kubelet's
    deadlines do not.
    """

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        """Prepare all devices in `claim.allocations` and return them.

        The plugin has already checked that the claim exists and that none of its devices is
        prepared for another claim, and it writes the CDI file afterwards. Raise Refused with a
        message for the user if a device cannot be prepared. Any other exception also fails the
        claim, and is logged with its traceback. Before each change of the hardware, record how to
        undo it with `UndoLog.record()`.
        """
        ...

    async def unprepare(self, ref: ClaimRef) -> None:
        """Undo `prepare()`, using only local state; do nothing if the claim is unknown.

        `UndoLog.entries(ref)` returns what `prepare()` has recorded, even if it failed or the node
        has rebooted. `cdi.Store.devices(ref.uid)` returns the devices that `prepare()` returned
        since the last reboot. When this method is called, new containers no longer get the devices.
        If it raises Refused, the kubelet calls again later.
        """
        ...
