"""Keeps one pairing window open on each radio that needs one, and pairs the approved devices.

The requests for a radio share its window. An open window only runs discovery, and the agent rejects
every device except the one that is being paired. Approved devices are paired one after another,
each when it is seen: the pairing of a device that is not there would hold up the others.
"""

from __future__ import annotations

import asyncio
import logging
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace

from bluezclient import (
    Address,
    AgentRegistration,
    BluezError,
    Client,
    PairingWindow,
    Prompt,
    PromptKind,
    SeenDevice,
)
from bluezclient.classify import kind
from draplugin.kube import ApiError, Backoff

from ...claims.input_kind import ANNOUNCED_GAMEPADS
from ...kinds.reasons import Reason
from ...plan.pairing.window import DesiredWindow
from ...world import PairingFailure, WindowState
from .pairing_recorder import PairingRecorder
from .sensors import release

_log = logging.getLogger(__name__)

PAIRING_TIMEOUT = 60.0  # seconds
# Discovery disturbs a new device while it connects for the first time.
REOPEN_AFTER = 3.0
LONGEST_WAIT = 20.0  # seconds until a window that keeps failing is opened again
# After a failed pairing the device is paired again if it is still in pairing mode, or again.
RETRY_AFTER = 10.0
MAX_SEEN = 64


class Windows:
    """The pairing windows of this operator; calls `changed` whenever the state of one changes."""

    def __init__(
        self,
        client: Client,
        agent: AgentRegistration,
        recorder: PairingRecorder,
        changed: Callable[[], None],
    ) -> None:
        self._client = client
        self._agent = agent
        self._recorder = recorder
        self._changed = changed
        self._windows: dict[Address, _Window] = {}

    def states(self) -> Mapping[str, WindowState]:
        """The window as each request sees it, by the UID of the request."""
        return {uid: state for window in self._windows.values() for uid, state in window.states()}

    def set_desired(self, desired: Iterable[DesiredWindow]) -> None:
        """Open these windows, approve their devices, and close all others."""
        requests: dict[Address, dict[str, DesiredWindow]] = {}
        for request in desired:
            requests.setdefault(request.adapter, {})[request.uid] = request
        for adapter in self._windows.keys() - requests.keys():
            self._windows.pop(adapter).task.cancel()
        for adapter, sharing in requests.items():
            if adapter not in self._windows:
                window = _Window(self._client, self._agent, self._recorder, self._changed, adapter)
                self._windows[adapter] = window
            self._windows[adapter].set_requests(sharing)

    async def stop(self) -> None:
        """Close all windows and wait until they are closed."""
        tasks = [window.task for window in self._windows.values()]
        self._windows = {}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


class _Window:
    """The window of one radio, and the task that keeps it open."""

    def __init__(
        self,
        client: Client,
        agent: AgentRegistration,
        recorder: PairingRecorder,
        changed: Callable[[], None],
        adapter: Address,
    ) -> None:
        self._client = client
        self._agent = agent
        self._changed = changed
        self._adapter = adapter
        self._recorder = recorder
        self._requests: Mapping[str, DesiredWindow] = {}
        self._pairings: dict[str, WindowState] = {}
        self._write_limiter: Counter[str] = Counter()
        self._resting: set[str] = set()
        self._problem = ""
        self._seen: dict[Address, SeenDevice] = {}
        self._window: PairingWindow | None = None
        self._running: tuple[str, asyncio.Task[None]] | None = None
        self._woken = asyncio.Event()
        self.task = asyncio.create_task(self._run(), name=f"pairing window of {adapter}")

    def states(self) -> Iterable[tuple[str, WindowState]]:
        """The state for each request: what was seen, and the pairing of its own device."""
        window = self._window
        bonding = window.pairing.address if window and window.pairing else None
        seen = tuple(self._all_seen().values())
        problem = self._problem or (window.problem if window else "")
        for uid in self._requests:
            state = replace(self._pairings.get(uid, WindowState()), seen=seen, problem=problem)
            if state.approved is not None and window is not None:
                state = replace(state, bonding=bonding, prompt=window.prompt)
            yield uid, state

    def set_requests(self, requests: Mapping[str, DesiredWindow]) -> None:
        """Set the requests that share the window; ends the pairing of one that is gone."""
        self._requests = requests
        if self._running is not None and self._running[0] not in requests:
            self._running[1].cancel()
        self._pairings = {uid: state for uid, state in self._pairings.items() if uid in requests}
        self._woken.set()

    async def _run(self) -> None:
        unsubscribe = self._client.subscribe(lambda _: self._woken.set())
        backoff = Backoff(REOPEN_AFTER / 2, LONGEST_WAIT)
        try:
            while True:
                try:
                    await self._open()
                    backoff.reset()
                except BluezError as error:
                    keys = {"adapter": str(self._adapter)}
                    _log.warning(
                        "the pairing window of %s closed: %s", self._adapter, error, extra=keys
                    )
                    self._problem = str(error)
                    self._changed()
                except Exception:
                    _log.exception("the pairing window of %s failed", self._adapter)
                self._seen = self._all_seen()
                self._window = None
                await asyncio.sleep(backoff.next(at_least=REOPEN_AFTER))
        finally:
            unsubscribe()

    async def _open(self) -> None:
        """Open the window until one device was paired or could not be paired."""
        opened = self._client.pairing_window(self._adapter, self._agent, on_prompt=self._answer)
        async with opened as window:
            self._window = window
            self._problem = ""
            self._changed()
            await self._pair_while_requested(window, await self._next())

    async def _pair_while_requested(self, window: PairingWindow, request: DesiredWindow) -> None:
        """Pair the device of a request; `set_requests` cancels that when the request is gone."""
        pairing = asyncio.create_task(self._pair(window, request), name=f"pair {request.device}")
        self._running = request.uid, pairing
        try:
            await asyncio.wait([pairing])
        finally:
            self._running = None
            pairing.cancel()
            await asyncio.wait([pairing])
        if not pairing.cancelled():
            pairing.result()

    async def _next(self) -> DesiredWindow:
        """Wait for an approved device that is in pairing mode and was not paired yet.

        The namespaces take turns: a device that never answers holds up the others for a minute.
        """
        while True:
            self._woken.clear()
            ready = [
                request
                for request in self._requests.values()
                if self._may_pair(request.uid) and self._is_in_pairing_mode(request.device)
            ]
            if ready:
                request = min(ready, key=lambda request: self._write_limiter[request.namespace])
                self._write_limiter[request.namespace] += 1
                return request
            await self._woken.wait()

    def _may_pair(self, uid: str) -> bool:
        """Whether the device is not paired yet, and the last attempt ended a while ago."""
        state = self._pairings.get(uid)
        return state is None or (state.failure is not None and uid not in self._resting)

    def _is_in_pairing_mode(self, address: Address | None) -> bool:
        """Whether discovery sees the device now, and it is not connected with an older bond."""
        device = self._window.find(address) if self._window and address else None
        if device is None or device.rssi is None:
            return False
        if not device.bonded:
            return True
        # The window does not list one that only another program's scan has heard, perhaps long ago.
        listed = self._window.seen if self._window else ()
        return not device.connected and any(seen.address == address for seen in listed)

    async def _pair(self, window: PairingWindow, request: DesiredWindow) -> None:
        device = request.device
        assert device is not None
        keys = {"adapter": str(request.adapter), "peripheral": str(device)}
        self._set(request, WindowState(approved=device))
        try:
            await self._recorder.begin(request, device)
        except (ApiError, OSError) as error:
            message = f"it was not begun, because its bond could not be saved: {error}"
            self._failed(request, PairingFailure(Reason.BOND_NOT_SAVED, message), keys)
            return
        try:
            paired = await window.pair(device, deadline=PAIRING_TIMEOUT)
        except BluezError as error:
            failure = PairingFailure(_reason(error), str(error), error.bond_removed)
            self._failed(request, failure, keys)
            return
        _log.info("paired %s", paired.address, extra=keys)
        with suppress(OSError):  # the next pass writes the ledger again, and reports a failure
            self._recorder.paired(request, paired.address)
        self._set(request, WindowState(paired=paired.address))
        await asyncio.shield(release(self._client, paired))

    def _failed(
        self, request: DesiredWindow, failure: PairingFailure, keys: Mapping[str, str]
    ) -> None:
        def retry() -> None:
            self._resting.discard(request.uid)
            self._woken.set()

        message = "pairing %s failed: %s: %s"
        _log.warning(message, request.device, failure.reason, failure.message, extra=keys)
        self._resting.add(request.uid)
        asyncio.get_running_loop().call_later(RETRY_AFTER, retry)
        self._set(request, WindowState(failure=failure))

    async def _answer(self, prompt: Prompt) -> bool | str | None:
        """Answer a prompt about the device that is being paired, once the user has answered it."""
        self._changed()
        if prompt.kind in (PromptKind.SHOW_PASSKEY, PromptKind.SHOW_PIN):
            return None
        if prompt.kind is PromptKind.CONFIRM and self._has_no_display():
            return True
        # A device shows another passkey at each attempt.
        outdated = self._confirmed() if prompt.kind is PromptKind.ENTER_PASSKEY else ""
        while (code := self._confirmed()) in ("", outdated) or prompt.code not in ("", code):
            self._woken.clear()
            await self._woken.wait()
        return True if prompt.kind is PromptKind.CONFIRM else code

    def _has_no_display(self) -> bool:
        """Whether the device is a gamepad. Some claim to have a display (`DisplayYesNo`).

        This is as secure as a pairing with a gamepad that claims to have none, which needs no
        confirmation at all.
        """
        device = self._window.pairing if self._window else None
        return (
            device is not None
            and kind(device.class_of_device, device.appearance) in ANNOUNCED_GAMEPADS
        )

    def _confirmed(self) -> str:
        """`spec.confirm` of the request whose device is being paired."""
        request = self._requests.get(self._running[0]) if self._running else None
        return request.confirm if request else ""

    def _set(self, request: DesiredWindow, state: WindowState) -> None:
        self._pairings[request.uid] = state
        self._changed()

    def _all_seen(self) -> dict[Address, SeenDevice]:
        """The devices seen now, and then those seen before the window was opened again."""
        now = {seen.address: seen for seen in self._window.seen} if self._window else {}
        seen = [*now.items(), *((key, old) for key, old in self._seen.items() if key not in now)]
        return dict(seen[:MAX_SEEN])


def _reason(error: BluezError) -> Reason:
    """The condition reason for a failed pairing."""
    return Reason(error.reason) if error.reason in set(Reason) else Reason.PAIRING_FAILED
