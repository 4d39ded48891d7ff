"""Read the state of a driver's hardware, and restore it after a test."""

from __future__ import annotations

import contextlib
import copy
from collections.abc import AsyncIterator

from draplugin.driver._model import ClaimRef
from draplugin.kube._resources import uid_of

from .._claims import claims_of
from ..harness import Harness


def hardware_state(harness: Harness) -> object:
    """Return a copy of the hardware's state, or None if the driver reports no state."""
    # The function can return the driver's own dictionary, which changes later.
    return copy.deepcopy(harness.hardware(harness.environment)) if harness.hardware else None


@contextlib.asynccontextmanager
async def restoring_hardware(harness: Harness) -> AsyncIterator[None]:
    """Unprepare all claims at the end if the hardware has changed, and require its old state.

    Many rules end with a prepared claim. The next test has a new node, on which the driver
    would take the changed state of the hardware for the original one.
    """
    before = hardware_state(harness)
    yield
    if hardware_state(harness) == before:
        return
    await harness.kubelet.restart()
    async with harness.running() as driver:
        for claim in await claims_of(harness.admin, harness.node):
            metadata = claim["metadata"]
            ref = ClaimRef(metadata["namespace"], metadata["name"], uid_of(claim))
            await harness.kubelet.unprepare(driver, ref)
    after = hardware_state(harness)
    if after != before:
        raise AssertionError(
            f"all claims of the test are unprepared, but the hardware is {after!r} instead of "
            f"{before!r}; record each change with draplugin.UndoLog before you make it"
        )
