"""Forward health reports from the driver to the kubelet."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence

import pytest
from draplugin import DeviceHealth, cdi
from draplugin.driver._health import HealthFeed
from draplugin.driver._wire import SocketServer
from draplugin.testing import FakeKubelet

from .builders import DRIVER, NODE
from .driver import Fortune, make
from .scripted import ScriptedServer
from .shared.waiting import until

GOOD = DeviceHealth(NODE, "cookie-1", True)
BAD = DeviceHealth(NODE, "cookie-1", False, "broken", timeout=20)


class HealthDriver(Fortune):
    """A driver that reports the device health given by the test."""

    def __init__(self) -> None:
        super().__init__()
        self.reports: asyncio.Queue[Sequence[DeviceHealth] | Exception] = asyncio.Queue()
        self.started = 0

    async def health(self) -> AsyncIterator[Sequence[DeviceHealth]]:
        self.started += 1
        while True:
            report = await self.reports.get()
            if isinstance(report, Exception):
                raise report
            yield report


async def test_the_kubelet_receives_the_health_reports_of_a_driver(
    store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer
) -> None:
    driver = HealthDriver()
    async with make(driver, store, server.api(), kubelet):
        registered = await kubelet.registered(DRIVER)
        assert registered.info.services[2:] == (
            "v1.DRAResourceHealth",
            "v1alpha1.DRAResourceHealth",
        )
        driver.reports.put_nowait([GOOD])
        assert (await kubelet.device_health(DRIVER, NODE, "cookie-1")).healthy is True
        driver.reports.put_nowait([BAD])
        await until(lambda: registered.health[NODE, "cookie-1"] == BAD)


async def test_open_streams_do_not_delay_stop(
    store: cdi.Store, kubelet: FakeKubelet, server: ScriptedServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The plugin ends the streams itself, and does not let gRPC wait long for them."""
    graces: list[float] = []
    stop_server = SocketServer.stop

    async def record_grace(self: SocketServer, grace: float) -> None:
        graces.append(grace)
        await stop_server(self, grace)

    monkeypatch.setattr(SocketServer, "stop", record_grace)
    driver = HealthDriver()
    plugin = make(driver, store, server.api(), kubelet)
    await plugin.start()
    await kubelet.registered(DRIVER)
    driver.reports.put_nowait([GOOD])
    await kubelet.device_health(DRIVER, NODE, "cookie-1")
    # The kubelet can close its own stream when the socket disappears. This stream stays open.
    stream = plugin._health.stream()
    assert await anext(stream) == [GOOD]
    async with asyncio.timeout(30):  # only ends a hang
        await plugin.stop(grace=3600)
        assert [report async for report in stream] == []
    assert sum(graces) < 10


@pytest.mark.looptime
async def test_a_new_stream_starts_with_the_valid_reports() -> None:
    driver = HealthDriver()
    feed = HealthFeed(driver)
    feed.start()
    driver.reports.put_nowait([GOOD, DeviceHealth(NODE, "cookie-2", True, timeout=10)])
    await asyncio.sleep(15)
    stream = feed.stream()
    assert list(await anext(stream)) == [GOOD]
    await feed.stop()
    assert [report async for report in stream] == []


@pytest.mark.looptime
async def test_reports_of_a_hanging_monitor_are_not_repeated() -> None:
    driver = HealthDriver()
    feed = HealthFeed(driver)
    feed.start()
    driver.reports.put_nowait([GOOD])
    await asyncio.sleep(1)
    stream = feed.stream()
    await anext(stream)
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(3600):
            await anext(stream)
    await feed.stop()


@pytest.mark.looptime
async def test_a_failed_monitor_is_restarted_with_back_off() -> None:
    driver = HealthDriver()
    feed = HealthFeed(driver)
    feed.start()
    for _ in range(100):
        driver.reports.put_nowait(ValueError("broken"))
    await asyncio.sleep(60)
    assert 2 <= driver.started <= 20
    await feed.stop()


@pytest.mark.looptime
async def test_without_a_monitor_a_stream_stays_open_and_sends_nothing() -> None:
    feed = HealthFeed(None)
    feed.start()
    waiting = asyncio.ensure_future(anext(feed.stream(), None))
    await asyncio.sleep(3600)
    assert not waiting.done()
    await feed.stop()
    assert await waiting is None
