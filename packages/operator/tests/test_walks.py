"""Random walks over the whole operator on two or three nodes; see simulation/walk.py.

To repeat one with its log: WALK=SEED pytest packages/operator/tests/test_walks.py -k quick
"""

from __future__ import annotations

import asyncio
import os
import random
import tempfile
from functools import partial
from pathlib import Path

import looptime
import pytest

from .conftest import first_is_quick
from .simulation.fleet import Fleet
from .simulation.guests import GuestWalk
from .simulation.walk import Walk

# 200 walks find a fault that affects 2% of all walks with a chance of 98%. A release runs 2,000.
WALKS = int(os.environ.get("WALKS", "200"))


@pytest.fixture
def walk(models, caplog: pytest.LogCaptureFixture, capsys: pytest.CaptureFixture[str]):
    """Runs one walk on a clock that starts at 0. Only the output of the last one is kept."""

    async def run(seed: int, folder: Path, kind: type[Walk]) -> None:
        fleet = await Fleet.start(folder, 1 if kind is GuestWalk else 2 + seed % 2)
        try:
            await kind(fleet, seed).run()
        finally:
            await fleet.stop()

    def run_alone(seed: int, kind: type[Walk] = Walk) -> None:
        caplog.clear()
        capsys.readouterr()
        print(f"WALK={seed}")
        new_loop = partial(looptime.new_event_loop, noop_cycles=0)
        with tempfile.TemporaryDirectory() as folder, asyncio.Runner(loop_factory=new_loop) as loop:
            loop.run(run(seed, Path(folder), kind))
        assert not [record.getMessage() for record in caplog.records if record.exc_info]

    return run_alone


# In the first of the long seeds, an Adapter is deleted while its node is offline. In the second,
# a restore brings back a Peripheral without an Adapter. In the third, a pad is blocked in the
# middle of its pairing. In the last, a pad of a blocked radio is unpaired while its PairingRequest
# is still open.
FIXED_SEEDS = first_is_quick([*range(6), 2916315866, 1484397396, 1054357265, 3548578189])


@pytest.mark.parametrize("seed", [int(os.environ["WALK"])] if "WALK" in os.environ else FIXED_SEEDS)
def test_a_few_quick_walks_lose_nothing(walk, seed: int) -> None:
    walk(seed)


GUEST_SEEDS = [int(os.environ["WALK"])] if "WALK" in os.environ else first_is_quick([*range(4)])


@pytest.mark.parametrize("seed", GUEST_SEEDS)
def test_a_few_quick_walks_lend_only_what_is_permitted(walk, seed: int) -> None:
    walk(seed, GuestWalk)


COUNTS = [
    pytest.param(30, marks=pytest.mark.ci),
    pytest.param(WALKS, marks=pytest.mark.release("large-numbers"), id="many"),
]


@pytest.mark.timeout(30 * WALKS)
@pytest.mark.parametrize("count", COUNTS)
def test_many_walks_lose_nothing(walk, capsys: pytest.CaptureFixture[str], count: int) -> None:
    first = random.getrandbits(32)
    with capsys.disabled():
        print(f"\n{count} walks with the seeds {first} to {first + count - 1}")
    for seed in range(first, first + count):
        walk(seed)


@pytest.mark.timeout(30 * WALKS)
@pytest.mark.parametrize("count", COUNTS)
def test_many_walks_lend_only_what_is_permitted(walk, count: int) -> None:
    first = random.getrandbits(32)
    for seed in range(first, first + max(count // 4, 1)):
        walk(seed, GuestWalk)
