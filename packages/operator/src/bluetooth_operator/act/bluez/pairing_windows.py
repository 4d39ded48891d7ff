"""Keeps one pairing window open on each radio that needs one, and pairs the approved devices.

All PairingRequests for a radio share its window. An open window only runs discovery, and the agent
rejects every device except the device that is being paired. Approved devices are paired one after
another. Each is paired only when discovery sees it, because an attempt to pair an absent device
would delay the others.
"""

from __future__ import annotations

import asyncio
import logging
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace

from bluezclient import (
    Address,
    AgentRegistration,
    BluezError,
    Client,
    Device,
    PairingWindow,
    Prompt,
    PromptKind,
    SeenDevice,
)
from bluezclient.classify import kind
from draplugin.kube import ApiError, Backoff

from ...claims.input_kind import ANNOUNCED_GAMEPADS
from ...kinds.reasons import Reason
from ...plan.controllers.radio_name import NINTENDO, may_be_switch_controller
from ...plan.pairing.window import DesiredWindow
from ...world import PairingFailure, WindowState
from .pairing_recorder import PairingRecorder
from .sensors import release

_log = logging.getLogger(__name__)

PAIRING_TIMEOUT = 60.0  # seconds
# The seconds between a pairing and the next discovery, which would disturb the new device while it
# connects for the first time.
REOPEN_AFTER = 3.0
LONGEST_WAIT = 20.0  # seconds until a window that keeps failing is opened again
# The seconds after a failed pairing until the device is paired again, if it is in pairing mode.
RETRY_AFTER = 10.0
MAX_SEEN = 64


class PairingWindows:
    """Opens and closes the pairing windows of this node's radios, and pairs the approved devices.

    While its window is open, a radio scans for devices and pairs only a device that a user has
    approved in a PairingRequest. `changed` is called whenever the state of a window changes.
    """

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
        # A closed window cleans up for some seconds, which would remove the device and the approval
        # of the radio's next window. So each window holds its radio's lock until it has ended.
        self._locks: defaultdict[Address, asyncio.Lock] = defaultdict(asyncio.Lock)

    def states(self) -> Mapping[str, WindowState]:
        """Return the state of the pairing window for each PairingRequest, by the request's UID."""
        return {uid: state for window in self._windows.values() for uid, state in window.states()}

    def set_desired(self, desired: Iterable[DesiredWindow]) -> None:
        """Open a window on each radio that these requests name, and close all other windows.

        The window pairs the approved device of each request as soon as it sees that device.
        """
        requests: dict[Address, dict[str, DesiredWindow]] = {}
        for request in desired:
            requests.setdefault(request.adapter, {})[request.uid] = request
        for adapter in self._windows.keys() - requests.keys():
            self._windows.pop(adapter).task.cancel()
        for adapter, sharing in requests.items():
            if adapter not in self._windows:
                self._windows[adapter] = _Window(
                    self._client,
                    self._agent,
                    self._recorder,
                    self._changed,
                    adapter,
                    self._locks[adapter],
                )
            self._windows[adapter].set_requests(sharing)

    async def stop(self) -> None:
        """Close all pairing windows, and wait until they are closed."""
        tasks = [window.task for window in self._windows.values()]
        self._windows = {}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


class _Window:
    """Scans on one radio in a background task, and pairs the approved devices one at a time.

    All PairingRequests for the radio share this pairing window. It is opened again after each
    attempt to pair, and after an error.
    """

    def __init__(
        self,
        client: Client,
        agent: AgentRegistration,
        recorder: PairingRecorder,
        changed: Callable[[], None],
        adapter: Address,
        lock: asyncio.Lock,
    ) -> None:
        self._client = client
        self._agent = agent
        self._changed = changed
        self._adapter = adapter
        self._recorder = recorder
        self._requests: Mapping[str, DesiredWindow] = {}
        self._pairings: dict[str, WindowState] = {}
        self._attempts: Counter[str] = Counter()
        self._awaiting_retry: set[str] = set()
        # The first number that each request's user had to type on the device.
        self._first_codes: dict[str, str] = {}
        # The device whose pairing was last aborted, if its attempt had begun.
        self._aborted: Device | None = None
        self._problem = ""
        self._seen: dict[Address, SeenDevice] = {}
        self._window: PairingWindow | None = None
        self._running: tuple[str, asyncio.Task[None]] | None = None
        self._woken = asyncio.Event()
        self.task = asyncio.create_task(self._run(lock), name=f"pairing window of {adapter}")

    def states(self) -> Iterable[tuple[str, WindowState]]:
        """Yield the UID of each request that shares this window, with the state for that request.

        The state contains all devices that were seen, but only the pairing of the request's device.
        """
        window = self._window
        bonding = window.pairing.address if window and window.pairing else None
        seen = tuple(self._all_seen().values())
        problem = self._problem or (window.problem if window else "")
        for uid in self._requests:
            state = replace(self._pairings.get(uid, WindowState()), seen=seen, problem=problem)
            if state.approved is not None and window is not None:
                state = replace(state, bonding=bonding, prompt=window.prompt)
            yield uid, replace(state, has_failed_code=self._has_failed_code(uid, state))

    def _has_failed_code(self, uid: str, state: WindowState) -> bool:
        """Return whether a request's first passkey or PIN is gone, and its device is not bonded."""
        device = self._window.pairing if self._window and state.approved else None
        if uid not in self._first_codes or state.paired or (device and device.bonded):
            return False
        return state.prompt is None or state.prompt.code != self._first_codes[uid]

    def set_requests(self, requests: Mapping[str, DesiredWindow]) -> None:
        """Set the requests that share this window, and abort a pairing that is not wanted."""
        self._requests = requests
        if self._running is not None and self._window is not None:
            uid, pairing = self._running
            if _has_to_abort(requests.get(uid), self._window) and not pairing.cancelling():
                self._aborted = self._window.pairing
                pairing.cancel()
        self._pairings = {uid: state for uid, state in self._pairings.items() if uid in requests}
        self._woken.set()

    async def _run(self, lock: asyncio.Lock) -> None:
        await lock.acquire()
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
            lock.release()

    async def _open(self) -> None:
        """Start scanning on the radio, wait for an approved device, and try once to pair it."""
        opened = self._client.pairing_window(self._adapter, self._agent, on_prompt=self._answer)
        async with opened as window:
            self._window = window
            self._problem = ""
            self._changed()
            await self._pair_while_requested(window, await self._next())

    async def _pair_while_requested(self, window: PairingWindow, request: DesiredWindow) -> None:
        """Pair the device of a request; `set_requests` can abort that."""
        pairing = asyncio.create_task(self._pair(window, request), name=f"pair {request.device}")
        self._running = request.uid, pairing
        try:
            await asyncio.wait([pairing])
        finally:
            self._running = None
            if not pairing.cancelling():
                pairing.cancel()
            await asyncio.wait([pairing])
        if not pairing.cancelled():
            pairing.result()
        elif self._pairings.get(request.uid, WindowState()).approved is not None:
            # The bond can have been made in the moment of the abort.
            device = self._client.state.devices.get(self._aborted.path) if self._aborted else None
            if device is not None and device.bonded:
                self._paired(request, device)
            else:
                del self._pairings[request.uid]
                self._changed()

    async def _next(self) -> DesiredWindow:
        """Wait for a request that still has to pair its approved device, and return it.

        The device must be in pairing mode, and can have an old bond. The namespace with the fewest
        attempts so far goes first. A device that never answers delays all others for a minute, so
        one namespace could otherwise occupy the radio.
        """
        while True:
            self._woken.clear()
            ready = [
                request
                for request in self._requests.values()
                if self._may_pair(request.uid)
                and self._is_in_pairing_mode(request.device)
                and not self._awaits_name(request)
            ]
            if ready:
                request = min(ready, key=lambda request: self._attempts[request.namespace])
                self._attempts[request.namespace] += 1
                return request
            await self._woken.wait()

    def _may_pair(self, uid: str) -> bool:
        """Return whether a request has had no attempt yet, or its failed attempt may be retried."""
        state = self._pairings.get(uid)
        return state is None or (state.failure is not None and uid not in self._awaiting_retry)

    def _is_in_pairing_mode(self, address: Address | None) -> bool:
        """Return whether discovery sees a device now, and it is not connected with an old bond."""
        device = self._window.find(address) if self._window and address else None
        if device is None or device.rssi is None:
            return False
        if not device.bonded:
            return True
        # The signal strength can come from another program's scan, perhaps long ago. The window
        # does not list a device that only such a scan has seen.
        listed = self._window.seen if self._window else ()
        return not device.connected and any(seen.address == address for seen in listed)

    def _awaits_name(self, request: DesiredWindow) -> bool:
        """Return whether the plan still has to name the radio for the approved device.

        If a device is approved before it is seen, this window learns its model before the plan.
        """
        if request.has_chosen_name or request.device is None:
            return False
        state = self._client.state
        device = state.device(request.device, self._adapter)
        radio = state.adapter(self._adapter)
        if device is None or radio is None:
            return False
        return may_be_switch_controller(device) and radio.alias != NINTENDO

    async def _pair(self, window: PairingWindow, request: DesiredWindow) -> None:
        device = request.device
        assert device is not None
        self._aborted = None
        self._set(request, WindowState(approved=device))
        try:
            await self._recorder.begin(request, device)
        except (ApiError, OSError) as error:
            message = f"it was not begun, because its bond could not be saved: {error}"
            self._failed(request, PairingFailure(Reason.BOND_NOT_SAVED, message))
            return
        try:
            paired = await window.pair(device, deadline=PAIRING_TIMEOUT)
        except BluezError as error:
            failure = PairingFailure(_reason(error), str(error), error.bond_removed)
            self._failed(request, failure)
            return
        except Exception as error:
            # The request would otherwise count as being paired forever, and never expire.
            self._failed(request, PairingFailure(Reason.PAIRING_FAILED, repr(error)))
            raise
        self._paired(request, paired)
        await asyncio.shield(release(self._client, paired))

    def _paired(self, request: DesiredWindow, paired: Device) -> None:
        """Log and record a successful pairing."""
        _log.info("paired %s", paired.address, extra=_log_keys(request))
        with suppress(OSError):  # the next pass writes the ledger again, and reports a failure
            self._recorder.paired(request, paired.address)
        self._set(request, WindowState(paired=paired.address))

    def _failed(self, request: DesiredWindow, failure: PairingFailure) -> None:
        """Log and record a failed pairing, and allow a new attempt after `RETRY_AFTER` seconds."""

        def retry() -> None:
            self._awaiting_retry.discard(request.uid)
            self._woken.set()

        message = "pairing %s failed: %s: %s"
        _log.warning(
            message, request.device, failure.reason, failure.message, extra=_log_keys(request)
        )
        self._awaiting_retry.add(request.uid)
        asyncio.get_running_loop().call_later(RETRY_AFTER, retry)
        self._set(request, WindowState(failure=failure))

    async def _answer(self, prompt: Prompt) -> bool | str | None:
        """Return the answer to bluetoothd's prompt about the device that is being paired.

        A passkey or PIN that is only shown needs no answer, and a gamepad is confirmed at once. For
        any other prompt this waits until the user has answered in `spec.confirm` of the request.
        """
        self._changed()
        if prompt.kind in (PromptKind.SHOW_PASSKEY, PromptKind.SHOW_PIN):
            if self._running is not None:
                self._first_codes.setdefault(self._running[0], prompt.code)
            return None
        if prompt.kind is PromptKind.CONFIRM and self._has_no_display():
            return True
        # A device shows a new passkey at each attempt, so an earlier answer cannot be right.
        outdated = self._confirmed() if prompt.kind is PromptKind.ENTER_PASSKEY else ""
        while (code := self._confirmed()) in ("", outdated) or prompt.code not in ("", code):
            self._woken.clear()
            await self._woken.wait()
        return True if prompt.kind is PromptKind.CONFIRM else code

    def _has_no_display(self) -> bool:
        """Return whether the device that is being paired announces itself as a gamepad.

        Some gamepads claim to have a display (`DisplayYesNo`), but cannot show a passkey.
        Confirming their pairing without the user is as secure as pairing a gamepad that claims to
        have no display, which needs no confirmation at all.
        """
        device = self._window.pairing if self._window else None
        return (
            device is not None
            and kind(device.class_of_device, device.appearance) in ANNOUNCED_GAMEPADS
        )

    def _confirmed(self) -> str:
        """Return `spec.confirm` of the request whose device is being paired, or an empty string."""
        request = self._requests.get(self._running[0]) if self._running else None
        return request.confirm if request else ""

    def _set(self, request: DesiredWindow, state: WindowState) -> None:
        self._pairings[request.uid] = state
        self._changed()

    def _all_seen(self) -> dict[Address, SeenDevice]:
        """Return at most `MAX_SEEN` of the devices that this radio's scans have found, by address.

        The scan starts again after each attempt to pair. The devices of the current scan come
        first, and the devices of earlier scans follow.
        """
        now = {seen.address: seen for seen in self._window.seen} if self._window else {}
        seen = [*now.items(), *((key, old) for key, old in self._seen.items() if key not in now)]
        return dict(seen[:MAX_SEEN])


def _has_to_abort(request: DesiredWindow | None, window: PairingWindow) -> bool:
    """Return whether the running pairing has to end, because its request is gone or cancelled.

    A cancelled pairing that has changed a key goes on, unless it waits for the user.
    """
    if request is None:
        return True
    return request.is_canceled and (window.prompt is not None or not window.has_changed_keys)


def _log_keys(request: DesiredWindow) -> dict[str, str]:
    return {"adapter": str(request.adapter), "peripheral": str(request.device)}


def _reason(error: BluezError) -> Reason:
    """Return the reason for a PairingRequest's condition after this error of a pairing."""
    return Reason(error.reason) if error.reason in set(Reason) else Reason.PAIRING_FAILED
