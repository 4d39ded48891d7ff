"""The environment in which the conformance suite runs a driver: a node, claims and a kubelet."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import secrets
import shutil
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

from draplugin._deprecated import with_old_names
from draplugin.driver.environment import NodeEnvironment
from draplugin.driver.model import ClaimRef
from draplugin.kube import EVENTS, NODES, RESOURCECLAIMS, RESOURCESLICES, Api, Object
from draplugin.kube.kubeconfig import Kubeconfig
from draplugin.kube.resources import uid_of
from draplugin.kube.transport import Endpoint, Transport
from draplugin.testing import FakeKubelet, Timings
from draplugin.testing.kubelet import RegisteredPlugin

T = TypeVar("T")
DriverFactory = Callable[[NodeEnvironment], contextlib.AbstractAsyncContextManager[object]]
TIMEOUT = 20.0
POLL = 0.05
# The consumer for which test claims are reserved. It is not a pod, because a controller manager
# removes the reservations of pods that do not exist.
CONSUMER = {"apiGroup": "draplugin.invalid", "resource": "consumers", "name": "c", "uid": "c"}
_LABEL = "draplugin.invalid/conformance"
_numbers = itertools.count(1)


async def eventually(condition: Callable[[], Awaitable[T]], failure: str) -> T:
    """Poll `condition` until it returns a true value, and return that value.

    Raises AssertionError with the text `failure` after `TIMEOUT` seconds.
    """
    try:
        async with asyncio.timeout(TIMEOUT):
            while not (value := await condition()):  # noqa: ASYNC110 - there is no event to wait for
                await asyncio.sleep(POLL)
    except TimeoutError:
        raise AssertionError(f"within {TIMEOUT:.0f} s, {failure}") from None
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


@with_old_names
@dataclass
class Harness:
    """A node with a fake kubelet; `running()` starts the driver on it."""

    admin: Api
    node: str
    namespace: str
    kubelet: FakeKubelet
    credentials: BlockableCredentials
    environment: NodeEnvironment
    make: DriverFactory
    plugin: RegisteredPlugin | None = None

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[str]:
        """Run the driver; yield its name when it is registered and has published devices."""
        async with self.make(self.environment):
            slices = await self.published()
            driver = str(slices[0]["spec"]["driver"])
            self.plugin = await self.kubelet.registered(driver, TIMEOUT, after=self.plugin)
            yield driver

    async def slices(self) -> list[Object]:
        """Return the node's slices."""
        return await self.admin.list(RESOURCESLICES, field_selector=f"spec.nodeName={self.node}")

    async def published(self) -> list[Object]:
        """Wait until the node's pools are complete, and return their slices."""

        async def complete() -> list[Object]:
            slices = await self.slices()
            pools = [slice_["spec"]["pool"] for slice_ in slices]
            return (
                slices
                if all(pools.count(pool) == pool["resourceSliceCount"] for pool in pools)
                else []
            )

        return await eventually(complete, "the driver published no complete pool")

    async def devices(self) -> list[tuple[str, str]]:
        """Return the pool and the name of each published device."""
        return [
            (str(slice_["spec"]["pool"]["name"]), str(device["name"]))
            for slice_ in await self.published()
            for device in slice_["spec"].get("devices") or ()
        ]

    async def create_claim(
        self, driver: str, device: tuple[str, str] | None = None, request: str = "device"
    ) -> ClaimRef:
        """Create a claim with `device` allocated, by default the first published device."""
        pool, name = device or (await self.devices())[0]
        base, slash, sub = request.partition("/")
        device_class: Object = {"deviceClassName": "conformance"}
        spec: Object = {"name": base, "exactly": device_class}
        if slash:
            spec = {"name": base, "firstAvailable": [{"name": sub, **device_class}]}
        body = {
            "metadata": {
                "name": f"{self.node}-{next(_numbers)}",
                "namespace": self.namespace,
                "labels": {_LABEL: self.node},
            },
            "spec": {"devices": {"requests": [spec]}},
        }
        created = await self.admin.create(RESOURCECLAIMS, body)
        result = {"request": request, "driver": driver, "pool": pool, "device": name}
        # Unless the allocation selects the node, the server does not let a driver on that node
        # write the status of a device.
        on_node = {"key": "metadata.name", "operator": "In", "values": [self.node]}
        selector = {"nodeSelectorTerms": [{"matchFields": [on_node]}]}
        created["status"] = {
            "allocation": {"devices": {"results": [result]}, "nodeSelector": selector},
            "reservedFor": [CONSUMER],
        }
        await self.admin.replace(RESOURCECLAIMS, created, subresource="status")
        return ClaimRef(self.namespace, created["metadata"]["name"], uid_of(created))

    def cdi_edits(self) -> dict[str, Any]:
        """Return the container edits of all devices in the CDI files, by CDI device ID."""
        found: dict[str, Any] = {}
        for path in sorted(self.environment.cdi_dir.glob("*.json")):
            spec = json.loads(path.read_text())
            for device in spec["devices"]:
                found[f"{spec['kind']}={device['name']}"] = device["containerEdits"]
        return found

    def reboot(self) -> None:
        """Delete the CDI files, as a reboot does with /var/run."""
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
        timings = Timings(call=10.0, retry_initial=0.1, retry_maximum=1.0, health_reconnect=0.2)
        kubelet = await stack.enter_async_context(FakeKubelet(root, timings=timings, wipe=wipe))
        environment = NodeEnvironment(api, node, kubelet.root, root / "cdi")
        yield Harness(admin, node, namespace, kubelet, credentials, environment, make)


async def _delete_claims(admin: Api, namespace: str, node: str) -> None:
    """Delete the claims of a test, and the events that its driver has created."""
    claims = await admin.list(RESOURCECLAIMS, namespace, label_selector=f"{_LABEL}={node}")
    for claim in claims:
        await admin.delete(RESOURCECLAIMS, claim["metadata"]["name"], namespace)
    for event in await admin.list(EVENTS, namespace, field_selector="regarding.kind=ResourceClaim"):
        if node in f"{event['regarding'].get('name')} {event.get('reportingInstance')}":
            await admin.delete(EVENTS, event["metadata"]["name"], namespace)
