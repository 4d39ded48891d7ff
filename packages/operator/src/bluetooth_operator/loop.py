"""The one loop: observe, plan, act, whenever something has changed and at least once a minute.

It is level-triggered: each pass reads everything and decides everything again, so a pass that was
missed, a process that was killed and an event that arrived twice all lead to the same state.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext

from draplugin.kube import Backoff

from .plan.plan import Plan, plan
from .world import World

_log = logging.getLogger(__name__)

RESYNC = 60.0  # seconds
# Changes arrive in bursts (bluetoothd sends one signal a property); one pass serves a whole burst.
SETTLE = 0.05
LONGEST_PAUSE = 5.0  # seconds after a failed pass, in which no change starts another


class Loop:
    """Runs passes; `wake` asks for one soon, from any callback of the event loop.

    `observe` returns the World, `act` applies a plan and returns the seconds until it needs the
    next pass, or None. Each pass runs inside the context manager that `measure` returns.
    """

    def __init__(
        self,
        observe: Callable[[], World],
        act: Callable[[Plan], float | None],
        measure: Callable[[], AbstractContextManager[None]] = nullcontext,
        decide: Callable[[World], Plan] = plan,
    ) -> None:
        self._observe = observe
        self._act = act
        self._measure = measure
        self._decide = decide
        self._woken = asyncio.Event()

    def wake(self) -> None:
        """Ask for a pass: something may have changed."""
        self._woken.set()

    async def run(self) -> None:
        """Run pass after pass until cancelled. One that fails is logged and repeated."""
        backoff = Backoff(SETTLE, LONGEST_PAUSE)
        while True:
            self._woken.clear()
            try:
                with self._measure():
                    wait = self._pass()
            except Exception:
                _log.exception("a pass failed; the next one is in %.0f s at the latest", RESYNC)
                pause = backoff.next()
                await asyncio.sleep(pause)
                wait = RESYNC - pause
            else:
                backoff.reset()
            await self._sleep(wait)

    async def _sleep(self, longest: float) -> None:
        # Not asyncio.wait_for: until Python 3.12 it swallows a cancellation that arrives together
        # with the event (cpython #86296), and the operator would not end.
        try:
            async with asyncio.timeout(longest):
                await self._woken.wait()
        except TimeoutError:
            return
        await asyncio.sleep(SETTLE)

    def _pass(self) -> float:
        """Observe, plan and act once; returns the seconds until the next pass."""
        world = self._observe()
        decided = self._decide(world)
        delays = [RESYNC]
        due = self._act(decided)
        if due is not None:
            delays.append(due)
        if decided.next_deadline is not None:
            delays.append(decided.next_deadline - world.now + SETTLE)
        # asyncio calls timers slightly too early (base_events.py, _run_once). Without a lower limit
        # the loop would then run passes without a pause until the instant has come.
        return max(min(delays), SETTLE)
