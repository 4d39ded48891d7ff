"""A client for the plugin's sockets that makes the same gRPC calls as the kubelet."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import grpc
import grpc.aio

from draplugin._proto import dra_pb2, health_pb2, registration_pb2
from draplugin.driver import _wire as wire
from draplugin.driver._model import ClaimRef
from draplugin.driver._wire import DeviceHealth, PreparedDevice, PrepareResult

_HEALTH = {health_pb2.HEALTHY: True, health_pb2.UNHEALTHY: False}


@dataclass(frozen=True, slots=True)
class PluginInfo:
    """A plugin's response to GetInfo."""

    type: str
    name: str
    endpoint: str
    services: tuple[str, ...]


class PluginClient:
    """A connection to one socket of a plugin; methods raise grpc.aio.AioRpcError on failure."""

    def __init__(self, path: Path | str) -> None:
        self.path = Path(path)
        self._channel: Any = grpc.aio.insecure_channel(f"unix:{path}")
        self._is_closed = False

    async def __aenter__(self) -> PluginClient:
        return self

    async def __aexit__(self, *exc: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close the connection. Calls that are still running fail with the code CANCELLED."""
        self._is_closed = True
        await self._channel.close()

    async def get_info(self, timeout: float = 1.0) -> PluginInfo:
        """Call GetInfo; the kubelet uses a timeout of one second."""
        reply = await self._call(
            f"/{wire.REGISTRATION}/GetInfo",
            registration_pb2.InfoRequest(),
            registration_pb2.PluginInfo,
            timeout,
        )
        return PluginInfo(reply.type, reply.name, reply.endpoint, tuple(reply.supported_versions))

    async def notify(self, registered: bool, error: str = "", timeout: float = 5.0) -> None:
        """Call NotifyRegistrationStatus with the result of the registration."""
        await self._call(
            f"/{wire.REGISTRATION}/NotifyRegistrationStatus",
            registration_pb2.RegistrationStatus(plugin_registered=registered, error=error),
            registration_pb2.RegistrationStatusResponse,
            timeout,
        )

    async def prepare(
        self, service: str, claims: Sequence[ClaimRef], timeout: float = 45.0
    ) -> Mapping[str, PrepareResult]:
        """Call NodePrepareResources and return the result for each UID.

        `service` is a name from `supported_versions`, for example `v1.DRAPlugin`.
        """
        reply = await self._call(
            f"/{wire.DRA_SERVICES[service]}/NodePrepareResources",
            dra_pb2.NodePrepareResourcesRequest(claims=_claims(claims)),
            dra_pb2.NodePrepareResourcesResponse,
            timeout,
        )
        return {
            uid: PrepareResult(tuple(map(_device, entry.devices)), entry.error)
            for uid, entry in reply.claims.items()
        }

    async def unprepare(
        self, service: str, claims: Sequence[ClaimRef], timeout: float = 45.0
    ) -> Mapping[str, str]:
        """Call NodeUnprepareResources; return an error message for each UID, empty for success."""
        reply = await self._call(
            f"/{wire.DRA_SERVICES[service]}/NodeUnprepareResources",
            dra_pb2.NodeUnprepareResourcesRequest(claims=_claims(claims)),
            dra_pb2.NodeUnprepareResourcesResponse,
            timeout,
        )
        return {uid: entry.error for uid, entry in reply.claims.items()}

    async def watch_health(self, service: str) -> AsyncGenerator[list[DeviceHealth], None]:
        """Call NodeWatchResources and yield reports until the plugin ends the stream."""
        call = self._channel.unary_stream(
            f"/{service}/NodeWatchResources",
            request_serializer=health_pb2.NodeWatchResourcesRequest.SerializeToString,
            response_deserializer=health_pb2.NodeWatchResourcesResponse.FromString,
        )
        with self._cancellable():
            async for reply in call(health_pb2.NodeWatchResourcesRequest()):
                yield [_health(device) for device in reply.devices]

    async def _call(self, method: str, request: Any, reply: Any, timeout: float) -> Any:
        call = self._channel.unary_unary(
            method,
            request_serializer=type(request).SerializeToString,
            response_deserializer=reply.FromString,
        )
        with self._cancellable():
            return await call(request, timeout=timeout)

    @contextmanager
    def _cancellable(self) -> Iterator[None]:
        """Make a gRPC call raise CancelledError only if its task is cancelled.

        grpcio raises the wrong exception in two cases, which this corrects.

        If the task is cancelled at the moment when its call ends, grpcio raises the error of the
        call (grpc/aio/_call.py: `_read` in 1.51, unary calls also in 1.85). The task would then
        continue as after a failed call.

        If another task closes the channel, grpcio raises CancelledError in a task that nobody has
        cancelled. That task gets an AioRpcError instead.
        """
        task = asyncio.current_task()
        before = task.cancelling() if task else 0

        def is_cancelled() -> bool:
            return task is not None and task.cancelling() > before

        try:
            yield
        except grpc.aio.AioRpcError:
            if is_cancelled():
                raise asyncio.CancelledError from None
            raise
        except asyncio.CancelledError:
            if is_cancelled() or not self._is_closed:
                raise
            raise grpc.aio.AioRpcError(
                grpc.StatusCode.CANCELLED,
                grpc.aio.Metadata(),
                grpc.aio.Metadata(),
                details="the connection to the plugin was closed during the call",
            ) from None


def _claims(refs: Sequence[ClaimRef]) -> list[dra_pb2.Claim]:
    return [dra_pb2.Claim(namespace=ref.namespace, name=ref.name, uid=ref.uid) for ref in refs]


def _device(device: dra_pb2.Device) -> PreparedDevice:
    return PreparedDevice(
        requests=tuple(device.request_names),
        pool=device.pool_name,
        device=device.device_name,
        cdi_ids=tuple(device.cdi_device_ids),
        share_id=device.share_id if device.HasField("share_id") else None,
    )


def _health(device: health_pb2.DeviceHealth) -> DeviceHealth:
    return DeviceHealth(
        pool=device.device.pool_name,
        device=device.device.device_name,
        healthy=_HEALTH.get(device.health),
        message=device.message,
        timeout=device.health_check_timeout_seconds,
        updated=device.last_updated_time,
    )
