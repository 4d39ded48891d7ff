"""A fake kubelet for tests, which calls a plugin through its real sockets.

It behaves like the kubelet of Kubernetes 1.34 to 1.37 (pkg/kubelet/cm/dra and
pkg/kubelet/pluginmanager):

* It finds plugins by their socket files and ignores hidden ones.
* It calls GetInfo with a timeout of one second and retries with back-off.
* It uses the first service in the plugin's list that it knows.
* It prepares all claims of a pod in one call, and needs a result for exactly these, within 45 s.
* It prepares a claim only once, and again after a restart of the kubelet.
* It deletes the node's slices when it starts, and a driver's slices 30 s after it disconnected.
* It reconnects a health stream after five seconds.

It runs no containers. The times can be shortened for tests.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import grpc
import grpc.aio

from draplugin.driver import _wire as wire
from draplugin.driver._model import ClaimRef
from draplugin.driver._wire import DeviceHealth, PreparedDevice

from ._pluginclient import PluginClient, PluginInfo

# Default timeout in seconds for expected events; only a failing test waits that long.
EVENT_TIMEOUT = 30.0


@dataclass(frozen=True, slots=True)
class Timings:
    """The kubelet's timeouts and intervals in seconds."""

    poll: float = 0.02
    get_info: float = 1.0
    notify: float = 5.0
    call: float = 45.0
    retry_initial: float = 0.5
    retry_maximum: float = 122.0
    wipe: float = 30.0
    health_reconnect: float = 5.0


Identity = tuple[int, int]


class PrepareFailed(Exception):  # noqa: N818 - as in the kubelet's event
    """A claim was not prepared; the kubelet creates the event FailedPrepareDynamicResources."""


class UnprepareFailed(Exception):  # noqa: N818 - like PrepareFailed
    """A claim was not unprepared; the pod remains in state Terminating."""


@dataclass(slots=True)
class RegisteredPlugin:
    """A registered plugin."""

    info: PluginInfo
    service: str
    client: PluginClient
    health: dict[tuple[str, str], DeviceHealth] = field(default_factory=dict)


class FakeKubelet:
    """A fake kubelet with the directories `root/plugins` and `root/plugins_registry`.

    `supported` are the services that it knows. `wipe` is called to delete the node's slices, with
    the name of a driver or None for all. `log` collects messages about registrations and streams.
    If `health` is false, the kubelet does not watch the health of devices.
    """

    def __init__(
        self,
        root: Path,
        *,
        supported: Sequence[str] = tuple(wire.DRA_SERVICES),
        health: bool = True,
        timings: Timings | None = None,
        wipe: Callable[[str | None], Awaitable[None]] | None = None,
    ) -> None:
        self.root = root
        self.plugins_dir = root / "plugins"
        self.registry_dir = root / "plugins_registry"
        self.timings = timings or Timings()
        self.log: list[str] = []
        self.supported = tuple(supported)
        self._health = health
        self._wipe = wipe
        # The task of each socket registers its plugin and watches the health of its devices.
        self._sockets: dict[Path, tuple[Identity, asyncio.Task[None]]] = {}
        self._plugins: list[RegisteredPlugin] = []
        self._wiping: dict[str, asyncio.Task[None]] = {}
        self._prepared: dict[str, tuple[PreparedDevice, ...]] = {}
        self._changed = asyncio.Condition()
        self._watch: asyncio.Task[None] | None = None
        self.plugins_dir.mkdir(parents=True, exist_ok=True)
        self.registry_dir.mkdir(parents=True, exist_ok=True)

    async def __aenter__(self) -> FakeKubelet:
        await self.start()
        return self

    async def __aexit__(self, *exc: object) -> None:
        await self.stop()

    async def start(self) -> None:
        """Delete the node's slices and start watching for plugins."""
        if self._wipe is not None:
            await self._wipe(None)
        self._watch = asyncio.get_running_loop().create_task(self._watch_registry())

    async def stop(self) -> None:
        """Stop without notifying the plugins, and forget which claims are prepared."""
        self._plugins.clear()
        followers = [task for _, task in self._sockets.values()]
        await _end(self._watch, *self._wiping.values(), *followers)
        self._sockets.clear()
        self._wiping.clear()
        self._prepared.clear()

    async def restart(self) -> None:
        """Stop and start; plugins are registered again, and claims are prepared again."""
        await self.stop()
        self.log.append("restarted")
        await self.start()

    async def registered(
        self, driver: str, timeout: float = EVENT_TIMEOUT, *, after: RegisteredPlugin | None = None
    ) -> RegisteredPlugin:
        """Wait until a plugin of the driver is registered, and return the latest one.

        To wait for a restarted plugin, pass its last registration as `after`.
        """
        async with asyncio.timeout(timeout), self._changed:
            await self._changed.wait_for(
                lambda: self.instances(driver) and self._plugin(driver) is not after
            )
        return self._plugin(driver)

    async def unregistered(self, driver: str, timeout: float = EVENT_TIMEOUT) -> None:
        """Wait until no plugin of the driver is registered."""
        async with asyncio.timeout(timeout), self._changed:
            await self._changed.wait_for(lambda: not self.instances(driver))

    def instances(self, driver: str) -> list[PluginInfo]:
        """Return all registered instances of the driver, the oldest first."""
        return [plugin.info for plugin in self._plugins if plugin.info.name == driver]

    async def prepare(
        self, driver: str, *claims: ClaimRef
    ) -> dict[str, tuple[PreparedDevice, ...]]:
        """Prepare the claims as for a new pod, and return the devices of each claim by UID.

        Sends only claims that are not prepared yet. Raises PrepareFailed like the real kubelet.
        """
        unprepared = [claim for claim in claims if claim.uid not in self._prepared]
        if unprepared:
            plugin = self._plugin(driver, PrepareFailed)
            try:
                results = await plugin.client.prepare(plugin.service, unprepared, self.timings.call)
            except grpc.aio.AioRpcError as error:
                raise PrepareFailed(f"NodePrepareResources: {_text(error)}") from error
            errors = {uid: result.error for uid, result in results.items()}
            for uid in _succeeded("NodePrepareResources", unprepared, errors, PrepareFailed):
                self._prepared[uid] = results[uid].devices
        return {claim.uid: self._prepared[claim.uid] for claim in claims}

    async def unprepare(self, driver: str, *claims: ClaimRef) -> None:
        """Unprepare the claims, as at the end of the last pod that uses them."""
        plugin = self._plugin(driver, UnprepareFailed)
        try:
            errors = await plugin.client.unprepare(plugin.service, claims, self.timings.call)
        except grpc.aio.AioRpcError as error:
            raise UnprepareFailed(f"NodeUnprepareResources: {_text(error)}") from error
        for uid in _succeeded("NodeUnprepareResources", claims, errors, UnprepareFailed):
            self._prepared.pop(uid, None)

    def _plugin(self, driver: str, error: type[Exception] = LookupError) -> RegisteredPlugin:
        found = [plugin for plugin in self._plugins if plugin.info.name == driver]
        if not found:
            raise error(f"DRA driver {driver} is not registered")
        return found[-1]

    async def _watch_registry(self) -> None:
        while True:
            present = _sockets(self.registry_dir)
            for path, (identity, task) in [*self._sockets.items()]:
                if present.get(path) != identity:
                    del self._sockets[path]
                    await _end(task)
            for path, identity in present.items():
                if path not in self._sockets:
                    task = asyncio.get_running_loop().create_task(self._follow(path))
                    self._sockets[path] = identity, task
            await asyncio.sleep(self.timings.poll)

    async def _follow(self, path: Path) -> None:
        """Register and watch the plugin of a socket, and retry with back-off if that fails."""
        wait = self.timings.retry_initial
        while True:
            try:
                await self._serve(path)
            except (grpc.aio.AioRpcError, ValueError) as error:
                self.log.append(f"registration of {path.name} failed: {_text(error)}")
            await asyncio.sleep(wait)
            wait = min(wait * 2, self.timings.retry_maximum)

    async def _serve(self, path: Path) -> None:
        """Register the plugin, and watch the health of its devices until this is cancelled."""
        plugin = None
        try:
            async with PluginClient(path) as client:
                info = await client.get_info(self.timings.get_info)
                if problem := self._problem(info):
                    await client.notify(False, problem, self.timings.notify)
                    raise ValueError(problem)
                service = next(service for service in info.services if service in self.supported)
                plugin = RegisteredPlugin(info, service, PluginClient(info.endpoint))
                await _end(self._wiping.pop(info.name, None))
                self._plugins.append(plugin)
                await self._notify(f"registered {info.name} with {service}")
                await client.notify(True, "", self.timings.notify)
            await (self._watch_health(plugin) if self._health else asyncio.Event().wait())
        finally:
            if plugin is not None:
                await self._disconnect(plugin)

    def _problem(self, info: PluginInfo) -> str:
        if info.type != wire.PLUGIN_TYPE:
            return f"no handler registered for plugin type: {info.type} at socket {info.endpoint}"
        if not any(service in self.supported for service in info.services):
            return f"none of the services {', '.join(info.services)} is supported"
        if any(info.endpoint == other.endpoint for other in self.instances(info.name)):
            return f"endpoint {info.endpoint} is already registered"
        return ""

    async def _notify(self, message: str) -> None:
        """Log a change, and wake the tests that wait for it."""
        self.log.append(message)
        async with self._changed:
            self._changed.notify_all()

    async def _disconnect(self, plugin: RegisteredPlugin) -> None:
        await plugin.client.close()
        if plugin not in self._plugins:
            # The kubelet is stopping.
            return
        self._plugins.remove(plugin)
        driver = plugin.info.name
        if not self.instances(driver) and self._wipe is not None:
            wiping = self._wipe_later(driver, self._wipe)
            self._wiping[driver] = asyncio.get_running_loop().create_task(wiping)
        await self._notify(f"unregistered {driver}")

    async def _wipe_later(self, driver: str, wipe: Callable[[str | None], Awaitable[None]]) -> None:
        await asyncio.sleep(self.timings.wipe)
        self.log.append(f"wiped slices of {driver}")
        await wipe(driver)

    async def _watch_health(self, registered: RegisteredPlugin) -> None:
        offered = [name for name in registered.info.services if name in wire.HEALTH_SERVICES]
        service = offered[0] if offered else wire.HEALTH_SERVICES[-1]
        while True:
            try:
                async for report in registered.client.watch_health(service):
                    registered.health |= {(health.pool, health.device): health for health in report}
                    async with self._changed:
                        self._changed.notify_all()
                self.log.append("health stream ended")
            except grpc.aio.AioRpcError as error:
                self.log.append(f"health stream failed: {error.code().name}")
            registered.health.clear()
            await asyncio.sleep(self.timings.health_reconnect)

    async def device_health(
        self, driver: str, pool: str, device: str, timeout: float = EVENT_TIMEOUT
    ) -> DeviceHealth:
        """Wait until the plugin has reported the device's health, and return it."""
        plugin = self._plugin(driver)
        async with asyncio.timeout(timeout), self._changed:
            await self._changed.wait_for(lambda: (pool, device) in plugin.health)
        return plugin.health[pool, device]


def _sockets(directory: Path) -> dict[Path, Identity]:
    found = {}
    for path in sorted(directory.iterdir()):
        with contextlib.suppress(FileNotFoundError):
            if not path.name.startswith(".") and path.is_socket():
                # The next instance's socket can get the same inode, so the time is compared too.
                found[path] = (path.lstat().st_ino, path.lstat().st_ctime_ns)
    return found


def _succeeded(
    call: str, claims: Sequence[ClaimRef], errors: Mapping[str, str], failure: type[Exception]
) -> Iterator[str]:
    """Yield the UIDs of the claims that succeeded, and raise `failure` at the first error.

    Like the kubelet, this also raises `failure` if a result is missing or is for an unknown claim.
    """
    names = {claim.uid: claim.name for claim in claims}
    for uid, text in errors.items():
        if uid not in names:
            raise failure(f"{call} returned result for unknown claim UID {uid}")
        if text:
            raise failure(f"{call} failed for ResourceClaim {names[uid]}: {text}")
        yield uid
    if skipped := len(names) - len(errors):
        raise failure(f"{call} skipped {skipped} ResourceClaims")


def _text(error: Exception) -> str:
    if isinstance(error, grpc.aio.AioRpcError):
        return f"{error.code().name}: {error.details()}"
    return str(error)


async def _end(*tasks: asyncio.Task[None] | None) -> None:
    running = [task for task in tasks if task is not None]
    for task in running:
        task.cancel()
    await asyncio.gather(*running, return_exceptions=True)
