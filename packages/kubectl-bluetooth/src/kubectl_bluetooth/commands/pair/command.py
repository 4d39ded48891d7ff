"""`kubectl bluetooth pair`: let a radio search for devices, and pair the one the user chooses.

The command creates a PairingRequest, shows its progress, and writes the user's answers into it. The
time for which the radio searches is called the pairing window.
"""

from __future__ import annotations

import json
import secrets
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from types import FrameType
from typing import TYPE_CHECKING, Any

from ...cluster import lookup
from ...cluster.device_names import ask_for_name
from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...cluster.lookup import find
from ...model.kinds.adapters import ADAPTERS, Adapter
from ...model.kinds.pairing_requests import OPEN, PAIRED, REQUESTS, Request
from ...model.kinds.peripherals import PERIPHERALS, Peripheral
from ...model.names import GROUP, name_of
from ...problem import OK, UNFINISHED, Problem
from ...terminal import Terminal
from ...terminal.operator_timeout import OperatorTimeout
from ...terminal.output import write
from .dialog import Declined, Dialog, in_use, progress_lines

if TYPE_CHECKING:
    from .view import PairingView

_Handler = Callable[[int, FrameType | None], Any] | signal.Handlers

_SIGNALS = ("SIGINT", "SIGTERM", "SIGHUP")
TICK = 0.2  # seconds between two polls of the keyboard
# The reasons for a failed request after which another attempt would fail in the same way.
_FINAL = ("DeviceNotOwned", "InvalidSpec", "NotTrusted")
# The operator is expected to finish a request within this many seconds after its window closes.
_OVERDUE = 5.0
# The pairing of an approved device can outlast the window, for example while a passkey is typed.
_OVERDUE_WITH_DEVICE = 60.0
# The seconds for which the command waits to learn whether a cancellation was in time.
_CANCELLATION = 30.0


@dataclass(frozen=True)
class Options:
    """The command-line options of `kubectl bluetooth pair`."""

    # The address of the radio, in any spelling. If it is empty, a radio is chosen.
    adapter: str = ""
    # The address of the device to pair, in any spelling.
    device: str = ""
    # A shell pattern. The first device whose name matches it is paired.
    pattern: str = ""
    # How long the pairing window stays open.
    seconds: int = 180
    # The format in which the PairingRequest is printed after a successful pairing.
    output: str = ""


def pair(kubectl: Kubectl, terminal: Terminal, options: Options) -> int:
    """Create a PairingRequest, and guide the user through the pairing. Return the exit status.

    After a successful pairing, the command prints how to give the device to a workload, or a claim
    for the device.
    """
    terminal.wait()
    adapter = name_of(options.adapter) or _choose_adapter(kubectl, terminal)
    if options.device:
        _warn_if_used(kubectl, terminal, options.device, adapter)
    name = f"pair-{secrets.token_hex(4)}"
    with _closing(kubectl, terminal, name):
        kubectl.create(_manifest(name, adapter, options))
        terminal.say(f"Radio {adapter}, PairingRequest {name}")
        request = _Pairing(kubectl, terminal, name, options).follow()
    if request.phase != PAIRED:
        if request.reason not in _FINAL:
            terminal.say("To try again, run the same command.")
        return UNFINISHED
    if options.output:
        if terminal.interactive:
            terminal.say("The device is paired.")
        write(kubectl.get(REQUESTS, name), options.output)
        return OK
    return _after_pairing(kubectl, terminal, options, request.peripheral)


def _after_pairing(kubectl: Kubectl, terminal: Terminal, options: Options, device: str) -> int:
    """Ask for a name for a new Peripheral, and say how a pod gets it. Return the exit status."""
    # These imports would delay the first output.
    from ...cluster.claim_output import print_yaml
    from ...model.claims import printed_claim, single_claim, speakers
    from ...model.claims.selection import Selection
    from ...model.devices.participation import part_of
    from . import next_step

    paired = find(kubectl, device)
    # With --device or --name, a script may be running on this terminal.
    may_ask = terminal.interactive and not (options.device or options.pattern)
    if may_ask and not paired.alias:
        paired = ask_for_name(kubectl, terminal, paired)
    is_speaker = lookup.is_speaker(kubectl, paired)
    if not (is_speaker or paired.has_input):
        terminal.say(f"{paired.label} is paired. {single_claim.NO_INPUT}")
        return OK
    if not is_speaker:
        terminal.wait()
        paired = next_step.wait_for_inputs(kubectl, paired)
    if paired.ready.reason == "PairingIncomplete":
        raise Problem(f"{paired.label} does not work. {paired.advice}", UNFINISHED)
    if sys.stdout.isatty() and not is_speaker:
        terminal.say(f"{paired.label} is paired.")
        return next_step.suggest_next_step(kubectl, terminal, paired, may_ask=may_ask)
    devices = printed_claim.for_device(paired, Selection(), is_speaker=is_speaker)
    name = single_claim.request_name(paired)
    manifest = single_claim.with_devices(devices, name, False, kubectl.namespace)
    terminal.say(f"{speakers.ADVICE if is_speaker else 'This claim gives the device to a pod:'}\n")
    print_yaml(kubectl, terminal, manifest)
    terminal.say(f"\n{paired.label} is paired.")
    for line in part_of(next_step.wait_for_loan(kubectl, paired)).lines():
        terminal.say(line)
    for_deployment, for_pod = next_step.commands_for(paired, kubectl.namespace)
    for line in for_pod if is_speaker else (*for_deployment, *for_pod):
        terminal.say(line)
    return OK


def _warn_if_used(kubectl: Kubectl, terminal: Terminal, device: str, adapter: str) -> None:
    """Print a warning if a pod is using the device through another radio than `adapter`.

    The function does not ask for confirmation, because a script may be running on this terminal.
    """
    try:
        known = Peripheral.parse(kubectl.get(PERIPHERALS, name_of(device)))
    except KubectlError:
        return  # the device is new, or the user may not read Peripherals
    is_used = known.claims or known.player  # a guest has a player without a claim
    if is_used and known.connected.status == "True" and name_of(known.radio) != adapter:
        terminal.say(in_use(known.address, known.node))


def _manifest(name: str, adapter: str, options: Options) -> Object:
    """Return the manifest of a PairingRequest that asks the operator to pair with radio `adapter`.

    `options` supplies how long the radio searches, and the device's address if the user has given
    one.
    """
    spec = {"adapter": adapter, "device": options.device, "windowSeconds": options.seconds}
    return {
        "apiVersion": f"{GROUP}/v1alpha1",
        "kind": "PairingRequest",
        "metadata": {"name": name},
        "spec": spec,
    }


@contextmanager
def _closing(kubectl: Kubectl, terminal: Terminal, name: str) -> Iterator[None]:
    """Cancel the PairingRequest `name` if the context ends with an exception, even with Ctrl-C.

    Within the context, SIGTERM and SIGHUP act like Ctrl-C.
    """
    is_ending = False

    def interrupt(*_: object) -> None:
        # Raise only once. A second exception would interrupt the cleanup, and can leave a lock
        # held.
        nonlocal is_ending
        if not is_ending:
            is_ending = True
            raise KeyboardInterrupt

    # `kill` and closing the terminal end the program like Ctrl-C.
    with _handling(interrupt, *_SIGNALS):
        try:
            yield
        except KubectlError:
            # The same problem can prevent the cancellation. The user has to see the first error.
            with suppress(KubectlError):
                terminal.say(_cancel(kubectl, name))
            raise
        except BaseException:
            # A second Ctrl-C must not end kubectl, which inherits the ignored signals.
            with _handling(signal.SIG_IGN, *_SIGNALS):
                terminal.say("Closing the pairing window ...")
                terminal.say(_cancel(kubectl, name))
            raise


def _cancel(kubectl: Kubectl, name: str) -> str:
    """Cancel a PairingRequest, and return the sentences that say whether that was in time."""
    patch = f"--patch={json.dumps({'spec': {'cancel': True}})}"
    request = Request(name)
    with suppress(KubectlError):  # the request may not exist; the deletion reports other errors
        written = kubectl.run("patch", REQUESTS, name, "--type=merge", patch, "--output=json")
        request = Request.parse(json.loads(written))
    if not request.may_be_too_late:
        kubectl.delete(REQUESTS, name)
        return "The pairing window is closed."
    end = time.monotonic() + _CANCELLATION
    while not request.finished and time.monotonic() < end:
        time.sleep(TICK)
        request = Request.parse(kubectl.get(REQUESTS, name))
    if request.phase == PAIRED:
        return f"It was too late to cancel: {request.device} is paired."
    if request.finished:
        return request.sentence
    return (
        f"It may be too late to cancel, because the pairing of {request.device} has not ended yet."
        f' To see how it ends, run "kubectl describe pairingrequest {name} -n {kubectl.namespace}".'
    )


@contextmanager
def _handling(handler: _Handler, *names: str) -> Iterator[None]:
    """Install a handler for the named signals within the context, and then restore the old ones.

    Signals that the system lacks, as Windows does for some, are skipped.
    """
    numbers = [getattr(signal, name) for name in names if hasattr(signal, name)]
    known = [signal.signal(number, handler) for number in numbers]
    try:
        yield
    finally:
        for number, previous in zip(numbers, known, strict=True):
            signal.signal(number, previous)


def _choose_adapter(kubectl: Kubectl, terminal: Terminal) -> str:
    """Return the name of the Adapter to pair with, and ask the user if there are several.

    Unused radios never count, and radios that are not ready count only if no radio is ready. Raises
    Problem if there is no radio, or if there are several and no terminal on which to ask.
    """
    adapters = [Adapter.parse(item) for item in kubectl.items(ADAPTERS)]
    used = [adapter for adapter in adapters if not adapter.is_unused]
    if adapters and not used:
        raise Problem(
            "Every radio is marked as unused. Plug in another radio, or run"
            f' "kubectl edit adapter {adapters[0].name}", and remove spec.unused.'
        )
    usable = [adapter for adapter in used if adapter.ready.status == "True"] or used
    if not usable:
        raise Problem('The cluster has no radio. "kubectl bluetooth doctor" says why.')
    if len(usable) == 1:
        return usable[0].name
    listed = [
        f"{key}  {adapter.name}  on node {adapter.node}" for key, adapter in enumerate(usable, 1)
    ]
    text = "\n".join(["The cluster has several radios:", *listed])
    if not terminal.interactive:
        raise Problem(f"{text}\nChoose one with --adapter.")
    terminal.say(f"{text}\nWhich one is near the device? Press its key.")
    with terminal.live():
        while True:
            for key in terminal.read():
                if key.isdecimal() and 1 <= int(key) <= len(usable):
                    return usable[int(key) - 1].name
            time.sleep(TICK)


class _Pairing:
    """Watches one PairingRequest until it ends, shows its state, and sends the user's answers."""

    def __init__(self, kubectl: Kubectl, terminal: Terminal, name: str, options: Options) -> None:
        self._kubectl = kubectl
        self._terminal = terminal
        self._name = name
        self._seconds = options.seconds
        self._dialog = Dialog(options.pattern)
        self._started_at = time.monotonic()
        self._opened_at: float | None = None
        self._operator_timeout = OperatorTimeout(terminal)
        self._first_seen_at: dict[str, float] = {}

    def follow(self) -> Request:
        """Watch the PairingRequest and interact with the user, and return the finished request.

        Raises Problem if the request is deleted, if the user declines the number, if the window
        does not open, or if the operator does not answer.
        """
        request = Request(self._name)
        with self._terminal.live():
            for event in self._kubectl.watch(REQUESTS, self._name, tick=TICK):
                if event is not None and event.type == "DELETED":
                    raise Problem("The PairingRequest was deleted.", UNFINISHED)
                if event is not None and event.object:
                    known = request
                    request = Request.parse(event.object)
                    self._report(known, request)
                if request.finished:
                    break
                self._check_window(request)
                self._answer(request)
                self._terminal.show(self._view(request))
        return request

    def _check_window(self, request: Request) -> None:
        """Raise Problem if the radio does not start to search, or the operator does not answer.

        The operator's reason for a window that does not open has already been printed.
        """
        waited = time.monotonic() - self._started_at
        longest = self._seconds + (_OVERDUE_WITH_DEVICE if request.device else _OVERDUE)
        is_over = self._opened_at is not None and time.monotonic() > self._opened_at + longest
        self._operator_timeout.check(request.is_answered and not is_over)
        is_late = request.is_answered and self._opened_at is None and waited > self._seconds
        if is_late or request.reason in ("AdapterUnknown", "AdapterUnused"):
            raise Problem("The radio was not available for pairing.", UNFINISHED)

    def _report(self, known: Request, request: Request) -> None:
        """Print what has changed in the PairingRequest since its earlier version `known`.

        Also record when the pairing window opened and when each nearby device was first seen, for
        the times in the live display.
        """
        for line in progress_lines(
            known, request, self._terminal.interactive, self._dialog.pattern
        ):
            self._terminal.say(line)
        now = time.monotonic()
        if request.phase == OPEN and self._opened_at is None:
            self._opened_at = now
        for device in request.seen:
            self._first_seen_at.setdefault(device.address, now)

    def _answer(self, request: Request) -> None:
        """Read the pressed keys, and write the user's answer, if any, into the request's spec."""
        try:
            answer = self._dialog.answer(request, self._terminal.read())
        except Declined:
            message = "The numbers differ, so another device may be pretending to be yours."
            raise Problem(message, UNFINISHED) from None
        if answer is None:
            return
        self._kubectl.patch(REQUESTS, self._name, answer)

    def _view(self, request: Request) -> PairingView:
        from .view import PairingView

        # Do not use status.windowClosesAt, because the cluster's clock can differ from the user's.
        now = time.monotonic()
        opened_at = self._opened_at
        remaining = None if opened_at is None else opened_at + self._seconds - now
        ages = {address: now - seen_at for address, seen_at in self._first_seen_at.items()}
        return PairingView(request, self._dialog, remaining, ages)
