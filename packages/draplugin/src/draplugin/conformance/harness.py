"""The environment in which the conformance suite runs a driver: a node, claims and a kubelet."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import secrets
import shutil
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypeVar

from draplugin.api._codec import decode
from draplugin.api.nodes import NodeSelector
from draplugin.driver._environment import NodeEnvironment
from draplugin.driver._model import ClaimRef
from draplugin.kube import EVENTS, NODES, RESOURCECLAIMS, RESOURCESLICES, Api, Object
from draplugin.kube._kubeconfig import Kubeconfig
from draplugin.kube._resources import uid_of
from draplugin.kube._transport import Endpoint, Transport
from draplugin.testing import FakeKubelet, Timings
from draplugin.testing._kubelet import RegisteredPlugin

from . import _claims

__all__ = [
    "BlockableCredentials",
    "DriverFactory",
    "Harness",
    "eventually",
    "start_harness",
]

T = TypeVar("T")
DriverFactory = Callable[[NodeEnvironment], contextlib.AbstractAsyncContextManager[object]]
_TIMEOUT = 20.0
_POLL = 0.05
# The consumer for which test claims are reserved. It is not a pod, because a controller manager
# removes the reservations of pods that do not exist.
_CONSUMER = {"apiGroup": "draplugin.invalid", "resource": "consumers", "name": "c", "uid": "c"}
_WITHOUT_NODE = "spec.nodeName="
_numbers = itertools.count(1)


async def eventually(condition: Callable[[], Awaitable[T]], failure: str) -> T:
    """Poll `condition` until it returns a true value, and return that value.

    Raises AssertionError with the text `failure` after 20 seconds.
    """
    try:
        async with asyncio.timeout(_TIMEOUT):
            while not (value := await condition()):  # noqa: ASYNC110 - there is no event to wait for
                await asyncio.sleep(_POLL)
    except TimeoutError:
        raise AssertionError(f"within {_TIMEOUT:.0f} s, {failure}") from None
    return value


class BlockableCredentials(Kubeconfig):
    """Credentials for the driver that a test can block, to simulate an unreachable API server."""

    _blocked = False

    @contextlib.contextmanager
    def blocked(self) -> Iterator[None]:
        """Let all requests of the driver fail until the `with` block ends."""
        self._blocked = True
        try:
            yield
        finally:
            self._blocked = False

    async def endpoint(self, refused: Endpoint | None = None, /) -> Endpoint:
        """Return the kubeconfig's endpoint, or raise ConnectionError while blocked."""
        if self._blocked:
            raise ConnectionError("this test runs without the API server")
        return await super().endpoint(refused)


@dataclass
class Harness:
    """A node with a fake kubelet; `running()` starts the driver on it.

    `hardware` returns the state of the driver's hardware, for the rules that compare it.
    `parameters` are the default of `create_claim()`.
    """

    admin: Api
    node: str
    namespace: str
    kubelet: FakeKubelet
    credentials: BlockableCredentials
    environment: NodeEnvironment
    make: DriverFactory
    plugin: RegisteredPlugin | None = None
    hardware: Callable[[NodeEnvironment], object] | None = None
    parameters: Mapping[str, Any] | None = None
    # The UIDs of the slices for several nodes that the cluster had before the test.
    _earlier_slices: frozenset[str] = field(default=frozenset(), init=False, repr=False)

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[str]:
        """Run the driver; yield its name when it is registered and has published devices."""
        async with self.make(self.environment):
            slices = await self.published()
            driver = str(slices[0]["spec"]["driver"])
            self.plugin = await self.kubelet.registered(driver, _TIMEOUT, after=self.plugin)
            yield driver

    async def slices(self) -> list[Object]:
        """Return the slices of the node, and the driver's other slices that the node can reach."""
        slices = await self.admin.list(RESOURCESLICES, field_selector=f"spec.nodeName={self.node}")
        if shared := await self._shared_slices():
            labels = (await self.admin.get(NODES, self.node))["metadata"].get("labels") or {}
            slices += [item for item in shared if _can_reach(self.node, labels, item["spec"])]
        return slices

    async def _shared_slices(self) -> list[Object]:
        """Return the slices for several nodes that the driver has created during this test."""
        return [
            item
            for item in await self.admin.list(RESOURCESLICES, field_selector=_WITHOUT_NODE)
            if uid_of(item) not in self._earlier_slices
            if (self.kubelet.plugins_dir / item["spec"]["driver"]).is_dir()
        ]

    async def _delete_shared_slices(self) -> None:
        for item in await self._shared_slices():
            await self.admin.delete(RESOURCESLICES, item["metadata"]["name"])

    async def published(self) -> list[Object]:
        """Wait until the node has a pool and all its pools are complete; return their slices.

        A driver can still publish further pools afterwards.
        """

        async def complete() -> list[Object]:
            slices = await self.slices()
            pools = [slice_["spec"]["pool"] for slice_ in slices]
            return (
                slices
                if all(pools.count(pool) == pool["resourceSliceCount"] for pool in pools)
                else []
            )

        return await eventually(
            complete, "the driver published no complete pool that this node can reach"
        )

    async def devices(self) -> list[tuple[str, str]]:
        """Return the pool and the name of each published device."""
        return list(_devices_of(await self.published()))

    async def create_claim(
        self,
        driver: str,
        device: tuple[str, str] | str | None = None,
        request: str = "device",
        *,
        devices: Sequence[tuple[str, str] | str] = (),
        parameters: Mapping[str, Any] | Sequence[Mapping[str, Any] | None] | None = None,
        admin_access: bool = False,
    ) -> ClaimRef:
        """Create a claim to which `device` or all `devices` are allocated.

        A device is the name of a published device, or a pool and a name. The default is the first
        published device. Each device gets its own request: `request`, then `device-2`, and so on.
        `parameters` are the driver's opaque parameters: a mapping for all devices, or a list with
        one mapping or None for each device. Of a shared device, the claim gets a new share with the
        default capacity. A claim with `admin_access` is in the namespace `draplugin-admin-access`.
        """
        if device is not None and devices:
            raise TypeError("create_claim() takes either device or devices, not both")
        chosen = [await self._pool_and_name(item) for item in devices or (device,)]
        requests = _claims.request_names(request, len(chosen))
        given = self.parameters if parameters is None else parameters
        configs = _claims.configs(driver, requests, given)
        namespace = await _claims.admin_namespace(self.admin) if admin_access else self.namespace
        asked = [_claims.request(name, admin_access=admin_access) for name in requests]
        body = {
            "metadata": {
                "name": f"{self.node}-{next(_numbers)}",
                "namespace": namespace,
                "labels": {_claims.LABEL: self.node},
            },
            "spec": {"devices": {"requests": asked, "config": configs}},
        }
        created = await self.admin.create(RESOURCECLAIMS, body)
        published = _devices_of(await self.slices())
        results = [
            {"request": request_name, "driver": driver, "pool": pool, "device": name}
            | ({"adminAccess": True} if admin_access else {})
            | _claims.share(published.get((pool, name), {}))
            for request_name, (pool, name) in zip(requests, chosen, strict=True)
        ]
        created["status"] = {
            "allocation": _claims.allocation(self.node, results, configs),
            "reservedFor": [_CONSUMER],
        }
        await self.admin.replace(RESOURCECLAIMS, created, subresource="status")
        return ClaimRef(namespace, created["metadata"]["name"], uid_of(created))

    async def _pool_and_name(self, device: tuple[str, str] | str | None) -> tuple[str, str]:
        """Return the pool and the name of a device, and wait for it if only its name is known."""
        if device and not isinstance(device, str):
            return device

        async def matching() -> list[tuple[str, str]]:
            return [found for found in await self.devices() if not device or found[1] == device]

        found = await eventually(matching, f"the driver published no device {device or 'at all'}")
        if device and len(found) > 1:
            raise ValueError(f"several pools have a device {device}; pass a pool and a name")
        return found[0]

    def cdi_edits(self) -> dict[str, Any]:
        """Return the container edits of all devices in the CDI files, by CDI device ID."""
        found: dict[str, Any] = {}
        for path in sorted(self.environment.cdi_dir.glob("*.json")):
            spec = json.loads(path.read_text())
            for device in spec["devices"]:
                found[f"{spec['kind']}={device['name']}"] = device["containerEdits"]
        return found

    def reboot(self) -> None:
        """Delete the CDI files, as a reboot does with /var/run. The kubelet's directory stays."""
        shutil.rmtree(self.environment.cdi_dir, ignore_errors=True)


@contextlib.asynccontextmanager
async def start_harness(
    kubeconfig: Path, root: Path, make: DriverFactory, admin: Api | None = None
) -> AsyncIterator[Harness]:
    """Yield a Harness with a new Node object, a fake kubelet in `root`, and API clients.

    `admin` is an existing client with administrator rights to use instead of a new client.
    """
    node = f"conformance-{secrets.token_hex(4)}"
    namespace = "default"
    async with contextlib.AsyncExitStack() as stack:
        if admin is None:
            admin = await stack.enter_async_context(
                await Api.connect(kubeconfig, manager="conformance")
            )
        credentials = BlockableCredentials(kubeconfig)
        api = await stack.enter_async_context(Api(Transport(credentials), manager="driver"))

        async def wipe(_: str | None) -> None:
            for item in await admin.list(RESOURCESLICES, field_selector=f"spec.nodeName={node}"):
                await admin.delete(RESOURCESLICES, item["metadata"]["name"])

        await admin.create(NODES, {"metadata": {"name": node}})
        stack.push_async_callback(admin.delete, NODES, node)
        stack.push_async_callback(wipe, None)
        stack.push_async_callback(_delete_claims, admin, namespace, node)
        # The plugin waits ten seconds for another claim's device before it refuses.
        timings = Timings(call=_TIMEOUT, retry_initial=0.1, retry_maximum=1.0, health_reconnect=0.2)
        kubelet = await stack.enter_async_context(FakeKubelet(root, timings=timings, wipe=wipe))
        environment = NodeEnvironment(api, node, kubelet.root, root / "cdi")
        harness = Harness(admin, node, namespace, kubelet, credentials, environment, make)
        earlier = await admin.list(RESOURCESLICES, field_selector=_WITHOUT_NODE)
        harness._earlier_slices = frozenset(map(uid_of, earlier))
        stack.push_async_callback(harness._delete_shared_slices)
        yield harness


def _devices_of(slices: Sequence[Object]) -> dict[tuple[str, str], Object]:
    """Return the devices of these slices by their pool and their name."""
    return {
        (slice_["spec"]["pool"]["name"], device["name"]): device
        for slice_ in slices
        for device in slice_["spec"].get("devices") or ()
    }


def _can_reach(node: str, labels: Mapping[str, str], spec: Object) -> bool:
    """Return whether a node can use the devices of a slice that names no node."""
    if not spec.get("nodeSelector"):
        return bool(spec.get("allNodes"))
    selector, _ = decode(NodeSelector, spec["nodeSelector"])
    return selector.matches(node, labels)


async def _delete_claims(admin: Api, namespace: str, node: str) -> None:
    """Delete the claims of a test, and the events that its driver has created."""
    for claim in await _claims.claims_of(admin, node):
        metadata = claim["metadata"]
        await admin.delete(RESOURCECLAIMS, metadata["name"], metadata["namespace"])
    for event in await admin.list(EVENTS, namespace, field_selector="regarding.kind=ResourceClaim"):
        if node in f"{event['regarding'].get('name')} {event.get('reportingInstance')}":
            await admin.delete(EVENTS, event["metadata"]["name"], namespace)
