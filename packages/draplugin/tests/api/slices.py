"""Read the slices of a driver, and wait for conditions on the API server."""

from __future__ import annotations

from typing import TypeVar

from draplugin.kube import RESOURCESLICES, Api, Object

T = TypeVar("T")


async def slices_of(client: Api, driver: str) -> list[Object]:
    """Return the driver's slices."""
    return await client.list(RESOURCESLICES, field_selector=f"spec.driver={driver}")
