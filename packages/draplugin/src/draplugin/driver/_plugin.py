"""The kubelet plugin: serve the kubelet's calls and register the driver with it.

The kubelet finds the registration socket in its directory, asks there for the path of the DRA
socket, and connects to that immediately. At start the DRA socket is therefore created first; at
stop the registration socket is removed first, then running calls end, then the DRA socket is
removed. ResourceSlices and CDI files stay in place for running pods and for the next instance of
the driver. When a stopped kubelet is back, it registers the plugin again.
"""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Literal

from draplugin.kube import RESOURCECLAIMS, Backoff

from . import _wire as wire
from . import cdi
from ._claimservice import ClaimService
from ._environment import NodeEnvironment
from ._health import HealthFeed, HealthHandler
from ._instance_lock import InstanceLock
from ._metrics import Recorder
from ._model import Claim, ClaimRef, Handler, Prepared
from ._orphans import OrphanCollector
from ._sockets import check_driver_name, remove_stale_sockets, socket_paths
from ._status import StatusWriter
from ._undo import UndoLog, claims_in_use
from ._wire import DRA_SERVICES, HEALTH_SERVICES, SocketServer

_log = logging.getLogger("draplugin")
EVENT_INTERVAL = 300.0
RETRY_INTERVAL = 10.0
RegistrationState = Literal["stopped", "unavailable", "waiting", "registered", "refused"]


@dataclass(frozen=True, slots=True)
class Registration:
    """The state of the plugin's registration with the kubelet.

    In state `unavailable`, the sockets cannot be created, and `error` says why. In state `waiting`,
    they exist but the kubelet has not registered the plugin yet. In state `refused`, `error` is the
    kubelet's reason. `since` is the time of the last change (Unix time).
    """

    state: RegistrationState = "stopped"
    error: str = ""
    since: float = 0.0


class Plugin:
    """The kubelet plugin of a DRA driver on the node of `environment`.

    `handler` prepares and unprepares devices, and `store` records the prepared claims in CDI files.
    `recorder` receives metrics. With `events`, refused claims get a Kubernetes event. With
    `collect_orphans`, claims that no longer exist in the API are unprepared.
    """

    def __init__(
        self,
        environment: NodeEnvironment,
        driver: str,
        handler: Handler,
        store: cdi.Store,
        *,
        recorder: Recorder | None = None,
        events: bool = True,
        collect_orphans: bool = True,
    ) -> None:
        self.driver = check_driver_name(driver)
        self.store = store
        self._undo = UndoLog(environment, driver)
        self._node = environment.node
        self._api = environment.api
        self._directory = environment.plugins_dir.absolute() / driver
        self._registry = environment.registry_dir.absolute()
        self._sockets = socket_paths(driver, self._directory, self._registry, environment.pod_uid)
        self._recorder = recorder or Recorder()
        self._events = events
        self._status = StatusWriter(self._api, driver)
        self._collect_orphans = collect_orphans
        #: The current registration with the kubelet.
        self.registration = Registration()
        self._reports_health = isinstance(handler, HealthHandler)
        self._health = HealthFeed(handler if isinstance(handler, HealthHandler) else None)
        self._last_events: dict[tuple[str, str], float] = {}
        self._background: set[asyncio.Task[object]] = set()
        self._servers: tuple[SocketServer, SocketServer] | None = None
        self._claims = ClaimService(
            driver,
            handler,
            self._api,
            store,
            recorder=self._recorder,
            on_refused=self._send_event,
            on_prepared=self._write_status,
            lock=InstanceLock(self._directory),
            undo=self._undo,
        )

    @property
    def services(self) -> tuple[str, ...]:
        """The gRPC services that the plugin offers to the kubelet, preferred version first."""
        return (*DRA_SERVICES, *(HEALTH_SERVICES if self._reports_health else ()))

    @property
    def listening(self) -> bool:
        """Whether both sockets exist and belong to this plugin; suitable for a liveness probe."""
        return self._servers is not None and all(server.in_place for server in self._servers)

    async def start(self) -> None:
        """Create both sockets and return; the kubelet registers the plugin later.

        If that fails, `registration` is `unavailable`, and the plugin retries with a back-off of 5
        to 30 seconds.
        """
        if self._servers is not None:
            raise RuntimeError("the plugin is already started")
        claims = self._claims
        claims.queue.start()
        self._health.start()
        calls = (claims.prepare_claims, claims.unprepare_claims)
        dra = SocketServer(
            [
                *(wire.dra_service(name, *calls) for name in DRA_SERVICES),
                *(wire.health_service(name, self._health.stream) for name in HEALTH_SERVICES),
            ]
        )
        registration = wire.registration_service(
            lambda: (self.driver, self._sockets.dra, self.services), self._on_registration_result
        )
        self._servers = (dra, SocketServer([registration]))
        try:
            if not await self._create_sockets(*self._servers):
                self._start_task(self._retry_sockets(*self._servers), "sockets")
        except BaseException:
            await self.stop(0)
            raise
        if self._collect_orphans:
            self._start_task(self._orphans().run(), "orphans")

    async def _create_sockets(self, dra: SocketServer, registration: SocketServer) -> bool:
        try:
            await asyncio.to_thread(self._prepare_directories)
            # The kubelet can register the plugin before start() returns.
            self._set_registration("waiting")
            await dra.start(self._sockets.dra)
            await registration.start(self._sockets.registration)
        except OSError as error:
            await dra.stop(0)
            if self.registration.error != str(error):
                _log.error("cannot create the sockets of %s: %s; retrying", self.driver, error)
                self._set_registration("unavailable", str(error))
            return False
        return True

    async def _retry_sockets(self, dra: SocketServer, registration: SocketServer) -> None:
        backoff = Backoff(RETRY_INTERVAL / 2, 3 * RETRY_INTERVAL)
        created = False
        while not created:
            await asyncio.sleep(backoff.next())
            created = await self._create_sockets(dra, registration)

    async def stop(self, grace: float = 10.0) -> None:
        """Unregister from the kubelet, and cancel calls that still run after `grace` seconds.

        The ResourceSlices and the CDI files stay in place.
        """
        servers = self._servers
        self._servers = None
        if servers is None:
            return
        dra, registration = servers
        try:
            await registration.stop(0)
            for task in tuple(self._background):
                task.cancel()
            await asyncio.gather(*self._background, return_exceptions=True)
            await self._claims.queue.stop(grace)
            await self._health.stop()
            await dra.stop(1.0)
        finally:
            # Delete the socket even if stop() itself is cancelled. Otherwise the kubelet would
            # continue to connect to it.
            dra.unlink()
        self._set_registration("stopped")

    async def __aenter__(self) -> Plugin:
        await self.start()
        return self

    async def __aexit__(self, *exc: object) -> None:
        await self.stop()

    async def update_claim(self, uid: str, change: Callable[[Prepared], Prepared]) -> bool:
        """Replace each device of a prepared claim with `change(device)`, and rewrite its CDI file.

        Use this if device numbers have changed. Running containers keep the old numbers; containers
        that start later get the new ones. The update waits until the kubelet's calls for the claim
        have ended. `change` runs in a thread. If it sets a device's `status`, that is written to
        the claim in the background; the other devices keep their status.

        Returns whether the file has changed. The result is False if `change` alters no device, if
        the claim is unknown or being unprepared, or if the plugin is stopped. Raises OSError or
        cdi.CdiError if the file cannot be read or written.
        """
        return await self._claims.update(uid, change)

    def _on_registration_result(self, registered: bool, error: str) -> None:
        if registered:
            _log.info("%s is registered with the kubelet", self.driver)
            self._set_registration("registered")
        else:
            _log.error("the kubelet refuses to register %s: %s", self.driver, error)
            self._set_registration("refused", error)

    def _set_registration(self, state: RegistrationState, error: str = "") -> None:
        self.registration = Registration(state, error, time.time())
        self._recorder.registered(state == "registered")

    def _write_status(self, claim: Claim, devices: Sequence[Prepared]) -> None:
        if any(device.status is not None for device in devices):
            self._start_task(self._status.write(claim, devices), "status")

    def _orphans(self) -> OrphanCollector:
        return OrphanCollector(
            self._api,
            prepared=lambda: [
                claim.ref for claim in claims_in_use(self.store, self._undo, strict=False)
            ],
            busy=self._claims.queue.busy,
            unprepare=self._claims.unprepare_if,
        )

    def _prepare_directories(self) -> None:
        if not self._registry.is_dir():
            raise FileNotFoundError(
                f"{self._registry} does not exist; kubelet_root must be the kubelet's --root-dir,"
                " at the same path in the driver's container"
            )
        self._directory.mkdir(mode=0o750, parents=True, exist_ok=True)
        for path in remove_stale_sockets(self.driver, self._directory, self._registry):
            _log.info("removed the socket of an earlier instance: %s", path)

    def _send_event(self, claim: ClaimRef, message: str) -> None:
        """Create an event about a refused claim, and repeat it only after five minutes."""
        now = asyncio.get_running_loop().time()
        recent = {
            key: sent for key, sent in self._last_events.items() if now - sent < EVENT_INTERVAL
        }
        self._last_events = {(claim.uid, message): now, **recent}
        if not self._events or (claim.uid, message) in recent:
            return
        event = self._api.event(
            {"apiVersion": RESOURCECLAIMS.api_version, "kind": "ResourceClaim", **asdict(claim)},
            reason="ClaimPrepareFailed",
            note=message,
            action="Prepare",
            # The API server refuses longer names.
            instance=f"{self.driver}/{self._node}"[:128],
        )
        self._start_task(event, "event")

    def _start_task(self, work: Coroutine[Any, Any, object], name: str) -> None:
        task: asyncio.Task[object] = asyncio.get_running_loop().create_task(work, name=name)
        self._background.add(task)
        task.add_done_callback(self._task_done)

    def _task_done(self, task: asyncio.Task[object]) -> None:
        self._background.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            _log.error("%s failed: %r", task.get_name(), error, exc_info=error)
