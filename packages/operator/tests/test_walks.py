"""Random walks over the whole operator on two or three nodes; see simulation/walk.py.

To repeat one with its log: WALK=SEED pytest packages/operator/tests/test_walks.py -k quick
"""

from __future__ import annotations

import asyncio
import os
import tempfile
from functools import partial
from pathlib import Path

import looptime
import pytest

from .simulation.fleet import Fleet
from .simulation.walk import Walk


@pytest.fixture
def walk(models, caplog: pytest.LogCaptureFixture, capsys: pytest.CaptureFixture[str]):
    """Runs one walk on a clock that starts at 0. Only the output of the last one is kept."""

    async def run(seed: int, folder: Path) -> None:
        fleet = await Fleet.start(folder, 2 + seed % 2)
        try:
            await Walk(fleet, seed).run()
        finally:
            await fleet.stop()

    def run_alone(seed: int) -> None:
        caplog.clear()
        capsys.readouterr()
        print(f"WALK={seed}")
        new_loop = partial(looptime.new_event_loop, noop_cycles=0)
        with tempfile.TemporaryDirectory() as folder, asyncio.Runner(loop_factory=new_loop) as loop:
            loop.run(run(seed, Path(folder)))
        assert not [record.getMessage() for record in caplog.records if record.exc_info]

    return run_alone


@pytest.mark.parametrize("seed", [int(os.environ["WALK"])] if "WALK" in os.environ else range(6))
def test_a_few_quick_walks_lose_nothing(walk, seed: int) -> None:
    walk(seed)


@pytest.mark.timeout(3600)
@pytest.mark.parametrize(
    "first",
    [
        pytest.param(0, marks=pytest.mark.long("walks-1")),
        pytest.param(1000, marks=pytest.mark.long("walks-2")),
    ],
)
def test_a_thousand_walks_lose_nothing(walk, first: int) -> None:
    for seed in range(first, first + 1000):
        walk(seed)
