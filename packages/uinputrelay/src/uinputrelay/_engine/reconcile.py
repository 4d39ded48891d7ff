"""The engine: observes the input nodes, and executes what ``plan.py`` decides.

One thread runs the event loop. It reconciles whenever the desired state or the input nodes have
changed. Other threads forward the events, and are only interrupted if their own node changes.
Applying the same desired state again does not affect any mirror.
"""

from __future__ import annotations

import errno
import logging
import os
import socket
import time
from collections import deque
from collections.abc import Callable, Container, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from .._checks import InvalidValueError
from .._feedback.leds import Leds, folder_of
from .._feedback.rumble import IS_INSTALLED
from .._handover.store import DescriptorStore
from .._inputs.addresses import HidDevice
from .._inputs.cable import addresses_on_usb
from .._inputs.discovery import Discovery, InputNode
from .._inputs.grabs import Questions, is_ready
from .._inputs.matching import as_listed_part, nodes_by_id, with_listed_name
from .._inputs.ownership import Select, select_by_address
from .._inputs.release import disconnected
from .._inputs.snapshots import InputSnapshots
from .._inputs.source import Source, WrongDeviceError
from .._kernel.ioctls import require_64_bits
from .._lights import led_values
from .._mirrors.udevrule import UdevRule
from .._mirrors.uinput import UINPUT, Mirror
from .._model import DesiredPeripheral, DesiredState, MirrorId, NodeState, Observed, PeripheralState
from .._snapshot import Snapshot
from .cables import Cables
from .eventloop import IMMEDIATELY, RETRY, EventLoop
from .factory import MirrorFactory
from .hidraw import HidrawDevices
from .idle import IdleDevices
from .kept import KeptInputs, KeptMirrors, keep_desired, restore_desired
from .node import MirroredNode
from .plan import Found, Plan, attached_inputs, plan
from .players import Players
from .wakepress import WakePresses

_log = logging.getLogger("uinputrelay")

# Seconds from a udev message to the next reconcile, unless the message is about a new evdev node. A
# connecting controller causes dozens of messages, which are then handled together.
UDEV_DELAY = 0.01
MAX_RETRY = 5.0  # s; the delay doubles with each consecutive failure
_NO_COUNTS: dict[str, Any] = dict.fromkeys(("events", "frames", "losses", "reads"), 0)


class Engine:
    """Creates the mirrors of a desired state, and forwards the events of input nodes to them.

    Only ``submit``, ``refresh``, ``ping``, ``stop`` and ``has_reserved_numbers`` are thread-safe.

    * ``phys_prefix`` identifies the mirrors: their phys is ``<prefix>/<address>/<index>``.
    * ``select`` decides which input nodes belong to a peripheral, by default from the addresses of
      HID devices.
    * ``hid_record`` is a file that stores these addresses over a restart of the process (see
      ``_inputs.addresses``).
    * With ``mirror_unlisted``, input nodes that the desired state does not list are mirrored too.
    * ``on_change`` is called from the engine's thread with the whole observed state whenever
      anything but a counter has changed.
    * ``store`` contains the mirrors and the desired state of an earlier engine, with which this
      engine continues.
    * ``udev_rule`` hides devices from the host. The engine updates its exceptions, which are the
      peripherals that are not ``exclusive``.
    * ``grabs`` is the listening socket on which bluetoothd asks whether it can deliver the first
      keys of a device (see ``_inputs.grabs``).
    * ``in_use_file`` is only reported in the observed state.
    """

    def __init__(
        self,
        *,
        phys_prefix: str = "uinputrelay",
        select: Select = select_by_address,
        hid_record: Path | None = None,
        mirror_unlisted: bool = True,
        on_change: Callable[[Observed], None] | None = None,
        clock: Callable[[], float] = time.monotonic,
        uinput: str = UINPUT,
        store: DescriptorStore | None = None,
        udev_rule: UdevRule | None = None,
        grabs: socket.socket | None = None,
        in_use_file: str = "",
    ) -> None:
        require_64_bits()
        self._select = select
        self._mirror_unlisted = mirror_unlisted
        self._on_change = on_change
        self._udev_rule = udev_rule
        self._inbox: deque[DesiredState] = deque()
        self._calls: deque[Callable[[], None]] = deque()
        self._may_resume = False
        self._refresh = False
        self._desired = DesiredState()
        self._digest = ""
        self._instance = os.urandom(16).hex()
        self._in_use_file = in_use_file
        self._reported: Observed | None = None
        self._store = store or DescriptorStore()
        self._kept_inputs = KeptInputs(self._store)
        self._nodes: dict[MirrorId, MirroredNode] = {}
        self._wake_presses = WakePresses(self._nodes)
        self._idle = IdleDevices(self._nodes)
        self._players = Players(self._nodes, self._store, clock)
        self._on_usb: frozenset[str] = frozenset()
        kept_mirrors = KeptMirrors(self._store, phys_prefix)
        self._mirrors = MirrorFactory(phys_prefix, uinput, kept_mirrors)
        self._errors: dict[str, str] = {}
        self._waiting_for_udev: set[str] = set()
        self._failures = 0
        self._discovery = Discovery(f"{phys_prefix}/", hid_record=hid_record, store=self._store)
        self._loop = EventLoop(
            reconcile=self._reconcile,
            on_wake=self._handle_thread_calls,
            on_look=self._look,
            clock=clock,
        )
        self._snapshots = InputSnapshots(self._loop.schedule, clock)
        self._leds = Leds(self._store, self._loop.schedule, clock)
        for fd in self._discovery.fds:
            self._loop.watch(fd, self._handle_udev_events)
        self._questions = Questions(grabs, self._loop)
        self._cables = Cables(self._nodes, hides=udev_rule is not None)
        # This comes before the mirrors, which would discard these entries of the store.
        self._hidraw = HidrawDevices(
            phys_prefix, self._nodes, self._store, self._loop, self._call_soon
        )
        self._continue(kept_mirrors)

    def _continue(self, kept_mirrors: KeptMirrors) -> None:
        """Use the mirrors and the desired state of an earlier relay."""
        for kept in kept_mirrors.restore():
            node = MirroredNode(kept.mirror_id, kept.snapshot, kept.index, self._kept_inputs)
            node.set_mirror(kept.mirror, kept.rumble)
            self._nodes[kept.mirror_id] = node
        self._continued = list(self._nodes.values())
        desired = restore_desired(self._store)
        if desired is not None:
            self.submit(desired)

    def _finish_continuing(self) -> None:
        """Release the keys of devices that have disconnected since the earlier relay ended."""
        self._kept_inputs.close_others()
        for node in self._continued:
            if node.forwarder is not None and node.source is None and node.part_of is None:
                node.forwarder.stop()
        self._continued.clear()

    def apply(self, desired: DesiredState) -> Observed:
        """Make the mirrors match the whole desired state, and return the whole observed state."""
        self._wake_presses.set_peripherals(desired.peripherals)
        lost = disconnected(self._desired, desired)
        self._desired = desired
        self._digest = desired.digest
        # Store the state before it is reported as applied. If the relay is killed afterwards, the
        # next relay must not return to the previous state, which may forward no events.
        keep_desired(self._store, desired)
        if self._udev_rule is not None:
            self._udev_rule.set_shared(
                (item.address for item in desired.peripherals if not item.exclusive),
                (item.address for item in desired.peripherals if item.exclusive and item.cable),
            )
        # A new thread could forward an event before the wake press that has to precede it.
        with self._resuming(may_resume=False):
            self._reconcile()
            self._finish_continuing()
            for node in self._nodes.values():
                if node.address in lost:
                    node.release()
            self._wake_presses.update()
        self._resume_all()
        return self.observe()

    def observe(self) -> Observed:
        """Return the whole observed state."""
        return Observed(
            peripherals=tuple(map(self._peripheral_state, self._desired.peripherals)),
            placeholders=self._mirrors.placeholders,
            desired_digest=self._digest,
            instance=self._instance,
            in_use_file=self._in_use_file,
        )

    def step(self, timeout: float = 0) -> None:
        """Forward events for up to ``timeout`` seconds, and reconcile if it is due."""
        with self._forwarding():
            self._loop.step(timeout)

    def run(self) -> None:
        """Forward and reconcile until ``stop``. An exception is logged, and the mirrors stay."""
        with self._forwarding():
            self._loop.run()

    def submit(self, desired: DesiredState) -> None:
        """Apply a desired state from another thread; ``on_change`` gets the observed state."""
        self._inbox.append(desired)
        self._loop.wake()

    @property
    def has_reserved_numbers(self) -> bool:
        """Whether the desired state reserves a device number. Can be read from any thread."""
        return bool(self._desired.reserved or self._desired.reserved_joysticks)

    def refresh(self) -> None:
        """Call ``on_change`` if a counter has changed. Can be called from any thread."""
        self._refresh = True
        self._loop.wake()

    def ping(self, respond: Callable[[], None]) -> None:
        """Call ``respond`` from the engine's thread, which shows that it does not hang."""
        self._call_soon(respond)

    def watch(self, on_change: Callable[[Observed], None]) -> None:
        """Replace ``on_change``. Must be called before ``run``."""
        self._on_change = on_change

    def stop(self) -> None:
        """Make ``run`` return. Can be called from any thread."""
        self._loop.stop()

    def close(self) -> None:
        """Close every input node and every mirror.

        A mirror continues to exist if another process, such as the relay's parent, has it open.
        """
        self._hidraw.close()
        # A node releases its keys on mirrors of other nodes, so no mirror is closed before that.
        for node in self._nodes.values():
            node.close_input()
        for node in self._nodes.values():
            node.close()
        self._mirrors.close()
        self._nodes.clear()
        self._questions.close()
        self._discovery.close()
        self._loop.close()

    # The threads that forward events

    @contextmanager
    def _forwarding(self) -> Iterator[None]:
        """Run the forwarding threads during the block. None outlives ``step`` or ``run``."""
        try:
            with self._resuming(may_resume=True):
                self._resume_all()
                yield
        finally:
            for node in self._nodes.values():
                node.pause()

    @contextmanager
    def _resuming(self, *, may_resume: bool) -> Iterator[None]:
        """Allow or forbid new forwarding threads during the block. Running threads continue."""
        before = self._may_resume
        self._may_resume = may_resume
        try:
            yield
        finally:
            self._may_resume = before

    def _resume(self, node: MirroredNode) -> None:
        if self._may_resume:
            node.resume(lambda *ended: self._call_soon(partial(self._handle_thread_end, *ended)))
        if node.error:
            self._loop.schedule(MAX_RETRY)

    def _resume_all(self) -> None:
        for node in self._nodes.values():
            self._resume(node)
        self._idle.keep_only_watched()
        self._loop.set_looking(
            any(node.is_read or node.is_watched for node in self._nodes.values())
        )

    def _handle_thread_end(self, node: MirroredNode, source: Source, error: OSError | None) -> None:
        """Handle the end of a node's forwarding thread, and start the threads again.

        Without an ``error``, the thread has ended so that the engine can send a wake press or
        choose a gamepad's player, and then forward the events. With an ``error``, the input node is
        closed.
        """
        if node.source is not source:  # it was closed meanwhile
            return
        try:
            if error is not None:
                raise error
            if node.holds_press and self._players.update(self._desired, self._cables.is_used):
                self._loop.schedule(IMMEDIATELY)  # for the rumble, the lights and the report
            node.forward_batch()
        except OSError as failure:
            node.fail(failure)
            self._loop.schedule(IMMEDIATELY if failure.errno == errno.ENODEV else RETRY)
        self._resume_all()

    # Callbacks of the event loop

    def _call_soon(self, call: Callable[[], None]) -> None:
        """Queue ``call`` to run in the engine's thread. Can be called from any thread."""
        self._calls.append(call)
        self._loop.wake()

    def _handle_thread_calls(self) -> None:
        """Handle calls from other threads: respond, apply new states, or report counters."""
        try:
            for _ in range(len(self._calls)):
                self._calls.popleft()()
            for _ in range(len(self._inbox)):  # the first state may come from an earlier relay
                self._apply_next()
        except BaseException:
            self._loop.wake()  # handle the remaining calls and states in the next step
            raise
        if self._refresh and self.observe() != self._reported:
            self._reported = None
            self._report()
        self._refresh = False

    def _apply_next(self) -> None:
        """Apply the oldest desired state that ``submit`` has queued.

        If that fails and no newer state is queued, the state is queued again, because the client
        does not send it again.
        """
        desired = self._inbox.popleft()
        self._reported = None  # report even if nothing changed
        try:
            self.apply(desired)
        except BaseException:
            if not self._inbox:
                self._inbox.appendleft(desired)
            raise

    def _handle_udev_events(self) -> None:
        # Until a new node is grabbed, its keys go to the console.
        self._loop.schedule(IMMEDIATELY if self._discovery.drain() else UDEV_DELAY)
        self._snapshots.read_again(self._discovery.take_announced())

    def _look(self, now: float) -> None:
        for node in self._nodes.values():
            with suppress(OSError):  # the mirror has no device file yet
                node.look_for_rests(now)
        before = self._idle.among(self._desired.peripherals)
        self._idle.look(now)
        if self._idle.among(self._desired.peripherals) != before:
            self._report()

    # Reconciling

    def _reconcile(self) -> None:
        """Observe all input nodes and make the mirrors match the desired state, if there is one."""
        self._loop.restart_timer()
        probing = self._discovery.probing()
        input_nodes = self._discovery.scan()
        self._snapshots.set_existing(input_nodes)
        self._on_usb = addresses_on_usb()
        if self._digest:
            self._update_mirrors(input_nodes)
        if self._questions.is_asked:
            self._answer_bluetoothd(probing, input_nodes)
        self._report()

    def _answer_bluetoothd(self, probing: set[HidDevice], input_nodes: list[InputNode]) -> None:
        """Let bluetoothd deliver the keys of each device whose input nodes are all taken.

        ``probing`` was observed before ``input_nodes``. If it has changed since then, the list may
        be incomplete. During ``apply``, the forwarding threads do not run yet.
        """
        if probing != self._discovery.probing() or not self._may_resume:
            self._loop.schedule(IMMEDIATELY)
            return
        taken = {
            node.input_node.sysfs_path
            for node in self._nodes.values()
            if node.input_node and node.is_taken
        }
        self._questions.answer(lambda question: is_ready(question, probing, input_nodes, taken))

    def _update_mirrors(self, input_nodes: list[InputNode]) -> None:
        present = {input_node.sysfs_path for input_node in input_nodes}
        self._detach_absent(present)
        logged = self._errors
        self._errors = {}
        self._waiting_for_udev = set()
        wired = self._cables.choose(self._desired.peripherals, input_nodes, self._found)
        known = {mirror_id: node.facts() for mirror_id, node in self._nodes.items()}
        attached = attached_inputs(self._desired, known, self._kept_inputs.attached())
        found = {
            peripheral.address: wired.get(peripheral.address)
            or self._find(peripheral, input_nodes, attached)
            for peripheral in self._desired.peripherals
        }
        options = {"mirror_unlisted": self._mirror_unlisted, "offers_rumble": IS_INSTALLED}
        planned = plan(self._desired, known, found, attached, **options)
        self._errors |= planned.errors
        for delay in planned.delays:
            self._loop.schedule(delay)
        complete = self._set_nodes(planned)
        self._read_inputs(planned)
        self._cables.recover(self._desired.peripherals, found)
        # This comes before the lights, because the reset of a gamepad repeats the present ones.
        complete &= self._hidraw.update(self._desired)
        self._set_lights()
        self._retry_failed(logged, complete=complete)
        # A node that this pass has attached was matched with its new snapshot already.
        if changed := self._snapshots.take_changed() & attached.keys():
            self._detach_absent(present - changed, may_return=True)
            self._loop.schedule(IMMEDIATELY)

    def _detach_absent(self, present: set[str], *, may_return: bool = False) -> None:
        """Detach every input node whose sysfs path is not in ``present``."""
        for node in self._nodes.values():
            if node.input_node is not None and node.input_node.sysfs_path not in present:
                node.detach(may_return=may_return)

    def _find(
        self, peripheral: DesiredPeripheral, input_nodes: list[InputNode], attached: Container[str]
    ) -> list[Found]:
        """Return the input nodes of a device, each with its snapshot and its age."""
        selected, error = self._select(peripheral, input_nodes, attached)
        if error:
            self._errors[peripheral.address] = error
        names = {input_node.name for input_node in selected}
        snapshots = (
            (input_node, self._snapshot(peripheral, input_node)) for input_node in selected
        )

        def as_listed(found: Snapshot) -> Snapshot:
            return as_listed_part(with_listed_name(found, peripheral, names), peripheral)

        return [
            Found(input_node, found and as_listed(found), self._snapshots.age(input_node))
            for input_node, found in snapshots
        ]

    def _found(self, peripheral: DesiredPeripheral, input_node: InputNode) -> Found:
        snapshot = self._snapshot(peripheral, input_node)
        return Found(input_node, snapshot, self._snapshots.age(input_node))

    def _snapshot(self, peripheral: DesiredPeripheral, input_node: InputNode) -> Snapshot | None:
        """Return the snapshot of an input node, or None while it cannot be read."""
        known = {node.snapshot.fingerprint for node in peripheral.nodes}
        try:
            snapshot = self._snapshots.get(input_node, known)
        except (OSError, WrongDeviceError, InvalidValueError) as error:
            self._errors[peripheral.address] = f"{input_node.path}: {error}"
            return None
        if snapshot is None:
            self._waiting_for_udev.add(peripheral.address)
        return snapshot

    def _set_nodes(self, planned: Plan) -> bool:
        """Add and remove nodes and their mirrors as planned.

        Return whether the device numbers could be allocated.
        """
        keyboards = planned.keyboards()
        for mirror_id, existing in self._nodes.items():
            if mirror_id not in keyboards or keyboards[mirror_id] in planned.renewed:
                existing.set_keyboard(None)
        for mirror_id in [known_id for known_id in self._nodes if known_id not in planned.nodes]:
            self._nodes[mirror_id].close(destroy=True)
            del self._nodes[mirror_id]
        released: list[Mirror] = []
        for planned_id, node in planned.nodes.items():
            if planned_id not in self._nodes:
                self._nodes[planned_id] = MirroredNode(
                    planned_id, node.snapshot, node.index, self._kept_inputs
                )
            released += self._nodes[planned_id].follow(node, renew=planned_id in planned.renewed)
        reserved = self._desired.reserved, self._desired.reserved_joysticks
        complete = self._mirrors.create_missing(self._nodes, *reserved)
        for mirror_id in keyboards.keys() & self._nodes.keys():
            self._nodes[mirror_id].set_keyboard(self._nodes[keyboards[mirror_id]].mirror)
        # Destroy the old mirrors last, so that the new mirrors get other numbers.
        for mirror in released:
            mirror.destroy(wait=False)
        return complete

    def _read_inputs(self, planned: Plan) -> None:
        """Attach the input nodes in their order of registration, and read them as planned."""
        pairs = [
            (self._nodes[mirror_id], node.input_node)
            for mirror_id, node in planned.nodes.items()
            if node.input_node
        ]
        for node, input_node in sorted(pairs, key=lambda pair: pair[1].order):
            if node.attach(input_node):
                self._wake_presses.input_appeared(node)
        self._players.update(self._desired, self._cables.is_used)
        for node in self._nodes.values():
            node.reconcile()
            self._resume(node)
            node.pass_output()
            if node.awaits_release:
                self._loop.schedule(RETRY)
        self._resume_all()

    def _set_lights(self) -> None:
        lights = self._players.lights(self._desired)
        self._leds.update(
            {
                folder_of(node.input_node): values
                for node in self._nodes.values()
                if node.input_node and (values := led_values(node.snapshot, lights[node.address]))
            }
        )

    def _retry_failed(self, logged: dict[str, str], *, complete: bool) -> None:
        """Log new errors, and reconcile again with exponential back-off while there are any."""
        for address, error in self._errors.items():
            if logged.get(address) != error:
                _log.warning("%s: %s; retrying", address, error)
        if complete and not self._errors and not any(node.error for node in self._nodes.values()):
            self._failures = 0
            return
        self._failures += 1
        self._loop.schedule(min(RETRY * 2 ** min(self._failures, 10), MAX_RETRY))

    # The observed state

    def _peripheral_state(self, peripheral: DesiredPeripheral) -> PeripheralState:
        """Return the observed state of a peripheral, with its desired nodes first and in order."""
        order = list(nodes_by_id(peripheral))
        order += [
            mirror_id
            for mirror_id in self._nodes
            if mirror_id.address == peripheral.address and mirror_id not in order
        ]
        states = tuple(
            self._node_state(self._nodes[mirror_id])
            for mirror_id in order
            if mirror_id in self._nodes
        )
        return PeripheralState(
            peripheral.address,
            states,
            self._errors.get(peripheral.address, ""),
            idle=bool(self._idle.among([peripheral])),
            on_usb=peripheral.address in self._on_usb,
            on_cable=self._cables.is_used(peripheral.address),
            hidraw=self._hidraw.state(peripheral.address),
            waits_for_udev=peripheral.address in self._waiting_for_udev,
            seat=self._players.seat_of(peripheral.address),
            possible_seats=self._players.seats_for(peripheral.address),
            granted_seat=self._players.granted_seat_of(peripheral.address),
            guest=self._players.is_guest(peripheral.address),
            can_join=self._players.can_join(peripheral.address),
        )

    def _node_state(self, node: MirroredNode) -> NodeState:
        if node.part_of is None:
            return node.state()
        whole = self._nodes[node.part_of].state()
        return replace(node.state(), connected=whole.connected, input_path=whole.input_path)

    def _report(self) -> None:
        """Call ``on_change`` if more than counters changed since the last call."""
        if self._on_change is None:
            return
        observed = self.observe()
        before = self._reported
        if before is None or _without_counters(observed) != _without_counters(before):
            self._reported = observed
            self._on_change(observed)


def _without_counters(observed: Observed) -> Observed:
    return replace(
        observed,
        peripherals=tuple(
            replace(
                peripheral,
                nodes=tuple(replace(node, **_NO_COUNTS) for node in peripheral.nodes),
            )
            for peripheral in observed.peripherals
        ),
    )
