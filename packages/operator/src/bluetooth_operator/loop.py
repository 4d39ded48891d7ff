"""The operator's reconcile loop, which observes, plans and acts.

A pass runs whenever something has changed, and at least once a minute. The loop is level-triggered:
each pass reads everything and decides everything again. So a missed pass, a killed process and an
event that arrived twice all lead to the same state.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from contextlib import AbstractContextManager

from draplugin import ClaimRef
from draplugin.kube import Backoff

from .plan.claims.faults import despite_faults
from .plan.plan import Plan
from .world import World

_log = logging.getLogger(__name__)

RESYNC = 60.0  # seconds
# The seconds between a change and its pass. Changes arrive in bursts, because bluetoothd sends one
# signal for each property, and this delay lets one pass handle a whole burst.
SETTLE = 0.05
# The longest pause after a failed pass, in seconds. No change starts a pass during that pause.
LONGEST_PAUSE = 5.0


class Loop:
    """The reconcile loop, which runs a pass after each call of `wake` and at each deadline.

    In a pass, `observe` returns the World, `decide` computes the plan, and `act` applies it. `act`
    returns the seconds until it needs the next pass, or None. Each pass runs inside the context
    manager that `measure` returns.
    """

    def __init__(
        self,
        observe: Callable[[], World],
        act: Callable[[Plan], float | None],
        measure: Callable[[], AbstractContextManager[None]],
        decide: Callable[[World], Plan],
    ) -> None:
        self._observe = observe
        self._act = act
        self._measure = measure
        self._decide = decide
        self._woken = asyncio.Event()
        # The claims that were faulty in the last pass, so that each fault is logged once.
        self._faulty: set[ClaimRef] = set()

    def wake(self) -> None:
        """Make the reconcile loop run again soon, because something may have changed.

        Any callback of the event loop may call this. Other threads use `wakeup.Wakeup`.
        """
        self._woken.set()

    async def run(self) -> None:
        """Reconcile after each change, at each deadline and at least once a minute.

        This runs until cancelled. A pass that raises is logged, and the loop continues after a
        back-off.
        """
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
        # This avoids asyncio.wait_for. Before Python 3.12 it swallows a cancellation that arrives
        # together with the event (cpython #86296), so that the operator would not end.
        try:
            async with asyncio.timeout(longest):
                await self._woken.wait()
        except TimeoutError:
            return
        await asyncio.sleep(SETTLE)

    def _pass(self) -> float:
        """Reconcile once, and return the seconds until the next pass of the loop is due.

        A pass reads the current state, computes the necessary changes, and starts to apply them.
        """
        world = self._observe()
        decided, faults = despite_faults(self._decide, world)
        for claim in faults.keys() - self._faulty:
            message = "claim %s causes an error, so it gets no guests, rumble, lights or axes"
            _log.error(message, claim, exc_info=faults[claim])
        self._faulty = set(faults)
        delays = [RESYNC]
        due = self._act(decided)
        if due is not None:
            delays.append(due)
        if decided.next_deadline is not None:
            delays.append(decided.next_deadline - world.now + SETTLE)
        # asyncio calls timers slightly too early (base_events.py, _run_once). Without a lower limit
        # the loop would then run passes without a pause until the deadline is reached.
        return max(min(delays), SETTLE)
