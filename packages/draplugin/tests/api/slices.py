"""Read the slices of a driver, and wait for conditions on the API server."""

from __future__ import annotations

from typing import TypeVar

from draplugin.driver.slices import _ownership
from draplugin.kube import RESOURCESLICES, Api, Object

T = TypeVar("T")


async def slices_of(client: Api, driver: str) -> list[Object]:
    """Return the driver's slices."""
    return await client.list(RESOURCESLICES, field_selector=f"spec.driver={driver}")


async def pool_uids(client: Api, driver: str) -> dict[str, str]:
    """Return the UID of a slice of each of the driver's pools."""
    slices = await slices_of(client, driver)
    return {it["spec"]["pool"]["name"]: it["metadata"]["uid"] for it in slices}


def hurry_cleanup(monkeypatch) -> None:
    """Let the publishers of this process ask about other pools at once, and give up sooner."""
    monkeypatch.setattr(_ownership, "FIRST_QUESTION", 0.1)
    monkeypatch.setattr(_ownership, "QUESTION_INTERVAL", (0.2, 0.2))
    monkeypatch.setattr(_ownership, "ANSWER_TIMEOUT", 4.0)
