"""Check with a real API server that it accepts all devices that `sanitize()` returns."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from draplugin import Device
from draplugin.driver.slices._plan import Pool, devices_of, dropped_fields, slice_object, split
from draplugin.driver.slices._validate import sanitize
from draplugin.kube import RESOURCESLICES, Api
from hypothesis import HealthCheck, given, settings

from ..devices import DRIVER, device_lists

pytestmark = pytest.mark.api
POOL = Pool(DRIVER, "node")


@settings(
    max_examples=150,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.function_scoped_fixture],
)
@given(devices=device_lists)
def test_the_server_accepts_all_sanitized_devices(api: Path, devices: list[Device]) -> None:
    kept, _ = sanitize(devices, DRIVER)

    async def accepted() -> None:
        async with await Api.connect(api) as client:
            chunks = split(kept)
            for index, chunk in enumerate(chunks):
                name = POOL.slice_name(index)
                body = slice_object(POOL, name, devices_of(chunk, ()), len(chunks), 1, None)
                stored = await client.create(RESOURCESLICES, body, dry_run=True)
                assert dropped_fields(body, stored) == frozenset()
                assert len(stored["spec"].get("devices") or ()) == len(chunk)

    asyncio.run(accepted())
