"""A call of PluginClient raises CancelledError if its task is cancelled, and only then."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

import grpc
import grpc.aio
import pytest
from draplugin.driver._wire import HEALTH_SERVICES
from draplugin.testing._pluginclient import PluginClient

CALL_ERROR = grpc.aio.AioRpcError(
    grpc.StatusCode.UNAVAILABLE, grpc.aio.Metadata(), grpc.aio.Metadata()
)


class Channel:
    """A channel whose cancelled calls raise AioRpcError instead of CancelledError, as in grpcio."""

    def __init__(self) -> None:
        self.waiting = asyncio.Event()

    def unary_unary(self, *_: object, **__: object) -> Callable[..., Any]:
        return lambda *_, **__: self._end()

    def unary_stream(self, *_: object, **__: object) -> Callable[..., Any]:
        return lambda *_, **__: self._stream()

    async def _end(self) -> None:
        self.waiting.set()
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            raise CALL_ERROR from None

    async def _stream(self) -> AsyncIterator[None]:
        await self._end()
        yield None


async def call_once(client: PluginClient) -> None:
    await client.get_info(timeout=30)


async def watch(client: PluginClient) -> None:
    async for _ in client.watch_health(HEALTH_SERVICES[-1]):
        pass


@pytest.fixture
async def client(tmp_path: Path) -> AsyncIterator[PluginClient]:
    async with PluginClient(tmp_path / "missing.sock") as created:
        real, created._channel = created._channel, Channel()
        yield created
        created._channel = real


@pytest.mark.parametrize("call", [call_once, watch])
async def test_a_cancellation_at_the_end_of_a_call_raises_cancelled_error(
    client: PluginClient, call: Callable[[PluginClient], Any]
) -> None:
    task = asyncio.ensure_future(call(client))
    await client._channel.waiting.wait()
    task.cancel()
    await asyncio.wait({task})
    assert task.cancelled()


@pytest.mark.parametrize("call", [call_once, watch])
@pytest.mark.parametrize("is_cancelled", [False, True])
async def test_closing_the_client_fails_a_call_unless_its_task_is_cancelled_too(
    kubelet_root: Path, call: Callable[[PluginClient], Any], is_cancelled: bool
) -> None:
    path = kubelet_root / "mute.sock"
    connections: asyncio.Queue[asyncio.StreamWriter] = asyncio.Queue()
    async with await asyncio.start_unix_server(lambda _, out: connections.put_nowait(out), path):
        async with PluginClient(path) as real:
            task = asyncio.ensure_future(call(real))
            connection = await connections.get()
            if is_cancelled:
                task.cancel()
        await asyncio.wait({task})
        connection.close()
    assert task.cancelled() == is_cancelled
    if not is_cancelled:
        assert task.exception().code() == grpc.StatusCode.CANCELLED


@pytest.mark.parametrize("call", [call_once, watch])
async def test_a_failed_call_raises_its_error_in_a_task_cancelled_earlier(
    tmp_path: Path, call: Callable[[PluginClient], Any]
) -> None:
    async def clean_up_with_a_call() -> None:
        try:
            await asyncio.Event().wait()
        finally:
            async with PluginClient(tmp_path / "missing.sock") as real:
                await call(real)

    task = asyncio.ensure_future(clean_up_with_a_call())
    await asyncio.sleep(0)
    task.cancel()
    await asyncio.wait({task})
    assert isinstance(task.exception(), grpc.aio.AioRpcError)
