"""The gRPC services of the plugin; converts protobuf messages to the types of this package.

The names in `supported_versions` differ from the names of the services: for the entry
`v1.DRAPlugin`, the kubelet calls `k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin`. It uses the first
entry that it knows, so the newest version comes first. Only v1beta1 has no `share_id`.
"""

from __future__ import annotations

import os
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import grpc
import grpc.aio

from .._proto import dra_pb2, health_pb2, registration_pb2
from ._claimqueue import ShuttingDown
from ._model import ClaimRef
from ._sockets import MAX_PATH_BYTES, BoundSocket, hidden_path, move_into_place

PLUGIN_TYPE = "DRAPlugin"
REGISTRATION = "pluginregistration.Registration"
DRA_SERVICES: Mapping[str, str] = {
    "v1.DRAPlugin": "k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin",
    "v1beta1.DRAPlugin": "k8s.io.kubelet.pkg.apis.dra.v1beta1.DRAPlugin",
}
HEALTH_SERVICES = ("v1.DRAResourceHealth", "v1alpha1.DRAResourceHealth")


@dataclass(frozen=True, slots=True)
class PreparedDevice:
    """A prepared device as the kubelet receives it."""

    requests: tuple[str, ...]
    pool: str
    device: str
    cdi_ids: tuple[str, ...]
    share_id: str | None = None


@dataclass(frozen=True, slots=True)
class PrepareResult:
    """The result of preparing one claim: its devices, or an error message."""

    devices: tuple[PreparedDevice, ...] = ()
    error: str = ""


@dataclass(frozen=True, slots=True)
class DeviceHealth:
    """The health of a device, as reported to the kubelet.

    `healthy` is None if the health is unknown. The kubelet discards a report after `timeout`
    seconds (after 30 s before Kubernetes 1.35), so a driver must repeat it in time. It truncates
    `message` to 1024 characters. `updated` is the time of the last change (Unix time).
    """

    pool: str
    device: str
    healthy: bool | None
    message: str = ""
    timeout: int = 30
    updated: int = 0


#: Prepares or unprepares claims and returns a result for each UID.
ClaimCall = Callable[[Sequence[ClaimRef]], Awaitable[Mapping[str, PrepareResult]]]
HealthSource = Callable[[], AsyncIterator[Sequence[DeviceHealth]]]


def registration_service(
    info: Callable[[], tuple[str, Path, Sequence[str]]], on_result: Callable[[bool, str], None]
) -> grpc.GenericRpcHandler:
    """Return the service for the registration socket.

    `info` returns the driver's name, the path of the DRA socket and the supported services.
    `on_result` is called with two arguments: whether the kubelet has registered the plugin, and its
    error message if it has not.
    """
    pb = registration_pb2

    async def get_info(_: Any, __: Any) -> pb.PluginInfo:
        name, endpoint, services = info()
        return pb.PluginInfo(
            type=PLUGIN_TYPE, name=name, endpoint=str(endpoint), supported_versions=services
        )

    async def notify(status: pb.RegistrationStatus, _: Any) -> pb.RegistrationStatusResponse:
        on_result(status.plugin_registered, status.error)
        return pb.RegistrationStatusResponse()

    return _service(
        REGISTRATION,
        GetInfo=_unary(get_info, pb.InfoRequest),
        NotifyRegistrationStatus=_unary(notify, pb.RegistrationStatus),
    )


def dra_service(
    name: str, prepare_claims: ClaimCall, unprepare_claims: ClaimCall
) -> grpc.GenericRpcHandler:
    """Return one version of the DRA service; `name` is a key of DRA_SERVICES."""
    pb = dra_pb2
    with_share_id = name == "v1.DRAPlugin"

    def to_message(device: PreparedDevice) -> dra_pb2.Device:
        return pb.Device(
            request_names=device.requests,
            pool_name=device.pool,
            device_name=device.device,
            cdi_device_ids=device.cdi_ids,
            share_id=device.share_id if with_share_id else None,
        )

    async def prepare(request: dra_pb2.NodePrepareResourcesRequest, context: Any) -> Any:
        results = await _or_abort(context, prepare_claims(_refs(request.claims)))
        claims = {
            uid: pb.NodePrepareResourceResponse(
                devices=map(to_message, () if result.error else result.devices), error=result.error
            )
            for uid, result in results.items()
        }
        return pb.NodePrepareResourcesResponse(claims=claims)

    async def unprepare(request: dra_pb2.NodeUnprepareResourcesRequest, context: Any) -> Any:
        results = await _or_abort(context, unprepare_claims(_refs(request.claims)))
        claims = {
            uid: pb.NodeUnprepareResourceResponse(error=result.error)
            for uid, result in results.items()
        }
        return pb.NodeUnprepareResourcesResponse(claims=claims)

    return _service(
        DRA_SERVICES[name],
        NodePrepareResources=_unary(prepare, dra_pb2.NodePrepareResourcesRequest),
        NodeUnprepareResources=_unary(unprepare, dra_pb2.NodeUnprepareResourcesRequest),
    )


def health_service(name: str, source: HealthSource) -> grpc.GenericRpcHandler:
    """Return one version of the health service; `name` is in HEALTH_SERVICES."""

    async def watch(_: Any, __: Any) -> AsyncIterator[health_pb2.NodeWatchResourcesResponse]:
        async for devices in source():
            yield health_pb2.NodeWatchResourcesResponse(devices=map(_health_message, devices))

    method = grpc.unary_stream_rpc_method_handler(
        watch,
        request_deserializer=health_pb2.NodeWatchResourcesRequest.FromString,
        response_serializer=health_pb2.NodeWatchResourcesResponse.SerializeToString,
    )
    return grpc.method_handlers_generic_handler(name, {"NodeWatchResources": method})


def _health_message(device: DeviceHealth) -> health_pb2.DeviceHealth:
    states = {None: health_pb2.UNKNOWN, True: health_pb2.HEALTHY, False: health_pb2.UNHEALTHY}
    return health_pb2.DeviceHealth(
        device=health_pb2.DeviceIdentifier(pool_name=device.pool, device_name=device.device),
        health=states[device.healthy],
        last_updated_time=device.updated,
        health_check_timeout_seconds=device.timeout,
        message=device.message,
    )


class SocketServer:
    """A gRPC server on a unix socket; the file appears when the server accepts connections."""

    def __init__(self, services: Sequence[grpc.GenericRpcHandler]) -> None:
        self._services = services
        self._server: Any = None
        self._placed: BoundSocket | None = None

    async def start(self, path: Path) -> None:
        """Serve on `path` and replace an existing socket."""
        if len(os.fsencode(path)) > MAX_PATH_BYTES:
            raise ValueError(f"{path} is longer than {MAX_PATH_BYTES} bytes")
        self._server = server = grpc.aio.server()
        server.add_generic_rpc_handlers(tuple(self._services))
        hidden = hidden_path(path)
        try:
            server.add_insecure_port(f"unix:{hidden}")
            await server.start()
            # The kubelet runs as root, and no other program needs access.
            hidden.chmod(0o600)
            self._placed = move_into_place(hidden, path)
        except BaseException as error:
            await self.stop(0)
            hidden.unlink(missing_ok=True)
            if isinstance(error, RuntimeError):
                # grpc-core does not say why it cannot bind; usually the directory is not writable.
                raise OSError(f"cannot create the socket {path}: {error}") from error
            raise

    @property
    def in_place(self) -> bool:
        """Whether the file at the socket's path still belongs to this server."""
        return self._placed is not None and self._placed.in_place

    def unlink(self) -> None:
        """Delete the socket file unless another instance has replaced it; keep serving."""
        if self._placed is not None:
            self._placed.remove()

    async def stop(self, grace: float) -> None:
        """Delete the socket file, refuse new calls, and wait `grace` seconds for running ones."""
        self.unlink()
        server = self._server
        self._server = None
        if server is not None:
            await server.stop(grace)


def _service(name: str, **methods: Any) -> grpc.GenericRpcHandler:
    return grpc.method_handlers_generic_handler(name, methods)


def _unary(call: Callable[[Any, Any], Awaitable[Any]], request: Any) -> Any:
    return grpc.unary_unary_rpc_method_handler(
        call,
        request_deserializer=request.FromString,
        response_serializer=lambda message: message.SerializeToString(),
    )


def _refs(claims: Sequence[dra_pb2.Claim]) -> list[ClaimRef]:
    return [ClaimRef(claim.namespace, claim.name, claim.uid) for claim in claims]


async def _or_abort(context: Any, call: Awaitable[Any]) -> Any:
    try:
        return await call
    except ShuttingDown as error:
        await context.abort(grpc.StatusCode.UNAVAILABLE, str(error))
