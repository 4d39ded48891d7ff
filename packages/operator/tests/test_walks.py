"""Random walks over the whole operator on two or three nodes; see simulation/walk.py.

To repeat one: WALK=SEED pytest packages/operator/tests/test_walks.py -k quick
"""

from __future__ import annotations

import logging
import os
import random

import pytest

from .simulation.fleet import Fleet
from .simulation.walk import Walk

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]

SHARDS = (pytest.mark.long("walks-1"), pytest.mark.long("walks-2"))


async def walk(seed: int, tmp_path, caplog) -> None:
    print(f"WALK={seed}")
    fleet = await Fleet.start(tmp_path, 2 + seed % 2)
    try:
        await Walk(fleet, seed).run()
    finally:
        await fleet.stop()
    assert not [r.getMessage() for r in caplog.records if r.exc_info and r.levelno >= logging.ERROR]


@pytest.mark.parametrize("number", range(1 if "WALK" in os.environ else 4))
async def test_a_few_quick_walks_lose_nothing(models, tmp_path, caplog, number: int) -> None:
    await walk(int(os.environ.get("WALK", random.randrange(10**9))), tmp_path, caplog)


@pytest.mark.parametrize(
    "seed",
    [pytest.param(n, marks=SHARDS[n // 1000]) for n in range(2000)],
)
async def test_two_thousand_walks_lose_nothing(models, tmp_path, caplog, seed: int) -> None:
    await walk(seed, tmp_path, caplog)
