"""Runs the actions of a plan concurrently, and retries each failed action with back-off.

There is no queue, because an action that is still needed appears in the next plan again. The runner
remembers only which actions are running, which have failed and how long they have to wait, and
which were completed a moment ago.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass

from draplugin.kube import ApiError, Conflict, NotFound, Unavailable

from ..plan.actions import Action, NoAnswer, log_keys
from .rate_limiter import RateLimiter

_log = logging.getLogger(__name__)

FIRST_WAIT = 1.0  # seconds
LONGEST_WAIT = 60.0
LONGEST_RETRY_AFTER = 120.0
# The seconds for which a successful action is not repeated. After a write it takes milliseconds
# until the watch reports the changed object. Until then each plan still contains the action.
WATCH_DELAY = 2.0


@dataclass(slots=True)
class _Attempt:
    """The result of the last action on one target, and when that action may run again."""

    action: Action
    wait_until: float
    limiter: RateLimiter
    failures: int = 0
    error: Exception | None = None


class RetryingRunner:
    """Runs actions in the background, one at a time for each target, with back-off after errors.

    The target is the label of what an action changes, such as the status of one object. `execute`
    performs one action. `changed` is called when an action has ended, and again when it may be
    retried. A failed action runs again only if it is submitted again.

    A conflict at the API server is normal, and the changed object then leads to a different action.
    If the same action conflicts again, a watch has missed the change, and `relist` is called.
    """

    def __init__(
        self,
        execute: Callable[[Action], Awaitable[None]],
        changed: Callable[[], None],
        relist: Callable[[], None],
    ) -> None:
        self._relist = relist
        self._execute = execute
        self._changed = changed
        self._running: dict[str, asyncio.Task[None]] = {}
        self._attempts: dict[str, _Attempt] = {}

    def submit(self, actions: Iterable[Action]) -> None:
        """Start each action in the background, unless its target is busy or has to wait.

        The target is the label of what an action changes. It is busy while another action with that
        label runs. It waits during a back-off, during its rate limit, and briefly after the same
        action has succeeded. A skipped action is not queued.
        """
        loop = asyncio.get_running_loop()
        now = loop.time()
        self._attempts = {
            target: attempt
            for target, attempt in self._attempts.items()
            if attempt.wait_until + LONGEST_WAIT > now
        }
        for action in actions:
            if action.target not in self._running and not self._has_to_wait(action, now):
                task = loop.create_task(self._run(action), name=action.target)
                self._running[action.target] = task

    def failures(self) -> dict[str, str]:
        """Return the last error message for the actions that failed at least three times in a row.

        The key is the action's `target`, a label of what it changes. An action is left out if its
        last error only means that the API server is unavailable.
        """
        return {
            target: str(attempt.error).rstrip(".") or type(attempt.error).__name__
            for target, attempt in self._attempts.items()
            if attempt.failures > 2 and not isinstance(attempt.error, Unavailable)
        }

    def _has_to_wait(self, action: Action, now: float) -> bool:
        attempt = self._attempts.get(action.target)
        if attempt is None:
            return False
        if attempt.action == action or (attempt.error and not _is_outdated(attempt.error)):
            return attempt.wait_until > now
        return attempt.limiter.next(now) > now

    async def _run(self, action: Action) -> None:
        loop = asyncio.get_running_loop()
        before = self._attempts.get(action.target) or _Attempt(action, 0.0, RateLimiter())
        before.limiter.count(loop.time())
        try:
            await self._execute(action)
        except Exception as error:
            attempt = self._failed(action, error, before)
        else:
            # The action itself is not logged, because a status can contain a passkey.
            _log.debug("%s succeeded", action.target, extra=log_keys(action))
            earliest = before.limiter.next(loop.time())
            attempt = _Attempt(action, max(loop.time() + WATCH_DELAY, earliest), before.limiter)
        finally:
            self._running.pop(action.target, None)
        self._attempts[action.target] = attempt
        loop.call_at(attempt.wait_until, self._changed)
        self._changed()

    def _failed(self, action: Action, error: Exception, before: _Attempt) -> _Attempt:
        """Log a failed action, and return a record of the error and of when it may be retried.

        The wait doubles with each failure, up to a limit. If the same action fails again because
        its object is outdated, the watches are told to list their objects again.
        """
        is_outdated = _is_outdated(error)
        is_first_conflict = is_outdated and (before.action != action or before.error is None)
        failures = 1 if is_first_conflict else 1 + before.failures
        if is_outdated and not is_first_conflict:
            self._relist()
        asked = error.retry_after if isinstance(error, ApiError) else None
        wait = min(FIRST_WAIT * 2 ** min(failures - 1, 16), LONGEST_WAIT)
        wait = max(wait, min(asked or 0, LONGEST_RETRY_AFTER))
        level = (
            logging.DEBUG if is_first_conflict or isinstance(error, NoAnswer) else logging.WARNING
        )
        cause = f"{type(error).__name__}: {error}"
        message = "%s failed; retrying in %.0f s: %s"
        _log.log(level, message, action.target, wait, cause, extra=log_keys(action))
        until = asyncio.get_running_loop().time() + wait
        return _Attempt(action, until, before.limiter, failures, error)

    async def stop(self) -> None:
        """Cancel the running actions, and wait until they have ended.

        Nothing is lost, because the next plan contains each action that is still needed.
        """
        tasks = list(self._running.values())
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


def _is_outdated(error: Exception) -> bool:
    """Return whether an error shows that the action was planned from an outdated object."""
    return isinstance(error, Conflict | NotFound)
