"""One mirrored node: its mirror, and its input node while the device is connected.

    no mirror ---> disconnected ---> not read <---> read
                        ^                |            |
                        +----------------+------------+

Without a mirror, ``error`` says why. The input node is not read while none of its event types is
desired. It is closed then, unless exclusive access is desired: then it stays grabbed, with an event
mask that lets nothing pass. A node that is watched for idle detection stays open too, and its
events are only counted.

While the input node is read, a thread of its own forwards the events. Each method that uses the
forwarder or the queue of the input node first calls ``pause``. The engine calls ``resume``.
"""

from __future__ import annotations

import errno
import logging
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial

from inputid import codes

from .._feedback.rumble import IS_INSTALLED, Rumble
from .._forwarding import use
from .._forwarding.deadzones import dead_zones
from .._forwarding.forwarder import Discarder, Forwarder
from .._forwarding.presses import Presses
from .._forwarding.thread import ForwardingThread, Receiver
from .._forwarding.translation import translation
from .._handover.store import DescriptorStore
from .._inputs.discovery import InputNode
from .._inputs.release import release
from .._inputs.source import Source, WrongDeviceError
from .._kernel.restpositions import StillPeriods, rest_positions
from .._mirrors.spec import can_rumble
from .._mirrors.split import is_gamepad, moved_keys
from .._mirrors.uinput import Mirror
from .._model import MirrorId, NodeState
from .._snapshot import Snapshot
from .kept import KeptInputs
from .plan import Node, NodeTarget, with_rests

_log = logging.getLogger("uinputrelay")

# Attempts to grab an input node, which are about 0.1 s apart. A container can write to the mirror,
# and must not be able to postpone the grab forever.
MAX_POSTPONED = 50


class MirroredNode:
    """One mirror with its forwarder, and with its input node while the device is connected.

    * ``index`` is the last part of the mirror's phys.
    * ``was_desired`` is set once the desired state has listed the node.
    * ``before_start`` is called once, before the first event is read.
    * ``replaced`` and ``reserved`` are explained in ``NodeState``.
    * ``awaits_release`` means that the input node cannot be grabbed yet, because a key is pressed.
    * ``inputs`` stores the open input node for a later relay.
    * ``part_of`` is set for a second mirror, which gets the keyboard keys of another node (see
      ``_mirrors.split``) and has no input node. It is the id of the node that forwards to it.
    * ``rumble`` answers the force feedback requests of the mirror, if it has force feedback.
    * ``seat`` is the node whose mirror gets the events: this node, or another of its group of
      players (see ``players.py``).
    """

    def __init__(
        self,
        mirror_id: MirrorId,
        snapshot: Snapshot,
        index: int,
        inputs: KeptInputs | None = None,
    ) -> None:
        self.mirror_id = mirror_id
        self.snapshot = snapshot
        self.index = index
        self.was_desired = False
        self.replaced = self.reserved = False
        self.part_of: MirrorId | None = None
        self.awaits_release = False
        self.target = NodeTarget()
        self.seat = self
        self.mirror: Mirror | None = None
        self.forwarder: Forwarder | None = None
        self.rumble: Rumble | None = None
        self.input_node: InputNode | None = None
        self.source: Source | None = None
        self.error = ""
        self.before_start: Callable[[], None] | None = None
        self._inputs = inputs or KeptInputs(DescriptorStore())
        self._thread: ForwardingThread | None = None
        self._watch: use.UseWatch | None = None
        self._applied: tuple[NodeTarget, Snapshot] | None = None
        self._grabs_postponed = 0
        self._last_detached = ""  # sysfs may still list it after a read returned ENODEV
        self._flats: dict[int, int] = {}
        self._still_periods = StillPeriods(snapshot)

    @property
    def address(self) -> str:
        """The address of the peripheral."""
        return self.mirror_id.address

    @property
    def is_read(self) -> bool:
        """Whether events of the input node are being forwarded."""
        return self.source is not None and self.target.is_read

    @property
    def is_taken(self) -> bool:
        """Whether there is an input node, and it is grabbed if exclusive access is desired."""
        is_grabbed = self.source is not None and bool(self.source.is_exclusive)
        return self.input_node is not None and (is_grabbed or not self.target.exclusive)

    @property
    def is_watched(self) -> bool:
        """Whether the input node is watched for idle detection, which ``was_used`` needs."""
        return self._watch is not None

    def was_used(self) -> bool:
        """Return whether a person may have used the input node since the last call."""
        try:
            return self._watch is None or self._watch.was_used(self.snapshot)
        except OSError:  # the device was removed
            return True

    def resume(self, on_end: Callable[[MirroredNode, Source, OSError | None], None]) -> None:
        """Start the forwarding thread if events are forwarded or watched, and it is not running.

        A failure sets ``error``. ``ForwardingThread`` explains when ``on_end`` is called.
        """
        source = self.source
        forwarder = self.forwarder
        if self._thread or source is None or forwarder is None:
            return
        try:
            receiver: Receiver = forwarder
            if not forwarder.is_forwarding:
                if self._watch is None:
                    return
                receiver = Discarder(source.fd, self._watch.events)
            self._thread = ForwardingThread(source.fd, receiver, partial(on_end, self, source))
        except (OSError, RuntimeError) as error:
            self._fail(f"cannot start forwarding: {error}")

    def pause(self) -> None:
        """End the forwarding thread. The kernel queues the events until ``resume``."""
        thread = self._thread
        self._thread = None
        if thread is not None:
            thread.stop()

    def forward_batch(self) -> None:
        """Forward one batch of events in the calling thread, if there is one. Raises OSError."""
        self.pause()
        if self.forwarder is not None:
            with suppress(BlockingIOError):
                self.forwarder.forward()

    def set_before_start(self, call: Callable[[], None]) -> None:
        """Register a callback that runs once, before the first event of the input node is read."""
        self.before_start = call

    def set_before_next(self, call: Callable[[], None] | None) -> None:
        """Register a callback that runs once, before the next events are forwarded.

        None removes a callback that was registered earlier.
        """
        if self.forwarder is not None and (call or self.forwarder.before_next):
            self.pause()
            self.forwarder.before_next = call

    def use_stored(self, snapshot: Snapshot) -> None:
        """Adopt the client's snapshot, but keep the rest positions that the relay has found."""
        self.snapshot = with_rests(snapshot, self.snapshot)

    def facts(self) -> Node:
        """Return the current state of this node as an immutable ``Node``, the input of ``plan``."""
        outdated = self.mirror is not None and self.mirror.is_outdated
        flags = (self.was_desired, self.replaced, self.reserved, outdated)
        facts = (self.snapshot, self.index, self.input_node, self.target)
        return Node(*facts, *flags, has_rumble=self.rumble is not None)

    def follow(self, planned: Node, *, renew: bool) -> list[Mirror]:
        """Copy the snapshot, the target and the flags of the planned node, but not its input node.

        With ``renew``, also remove the mirror and return it in a list, for the caller to destroy.
        Otherwise the list is empty.
        """
        self.use_stored(planned.snapshot)
        taken = self.take_mirror() if renew else []
        self.target = planned.target
        self.was_desired = planned.was_desired
        self.replaced = planned.replaced
        self.reserved = planned.reserved
        self.part_of = planned.part_of
        return taken

    def set_keyboard(self, keyboard: Mirror | None) -> None:
        """Forward this node's keyboard keys to the second mirror ``keyboard``; None stops that.

        A failure sets ``error``.
        """
        if self.forwarder is not None and self.forwarder.keyboard is not keyboard:
            self.pause()
            try:
                self.forwarder.set_keyboard(keyboard, moved_keys(self.snapshot))
            except OSError as error:
                self.fail(error)

    def look_for_rests(self, now: float) -> None:
        """Sample the axes to find their rest positions. ``now`` is in seconds.

        This reads the state of the mirror, since reading the pressed keys of the input node would
        discard its queued events.
        """
        mirror = self.seat.mirror
        is_exact = self.forwarder is not None and self.forwarder.translation is None
        if self.is_read and mirror is not None and is_exact and self._still_periods.has_axes:
            self._still_periods.observe(mirror.state(), now)

    def _set_rests(self, forwarder: Forwarder) -> None:
        """Use the rest positions that were found while the device was connected."""
        rests = self._still_periods.new_rests()
        if rests:
            self.snapshot = replace(self.snapshot, rests=rests)
            forwarder.rests = rest_positions(self.snapshot)

    def set_mirror(self, mirror: Mirror, rumble: Rumble | None = None) -> None:
        """Assign a mirror to this node, create its forwarder, and clear ``error``."""
        self.mirror = mirror
        self.rumble = rumble
        self._flats = {}
        presses = Presses(self.snapshot.absinfo) if is_gamepad(self.snapshot) else None
        self.forwarder = Forwarder(mirror, rest_positions(self.snapshot), presses)
        self.error = ""

    @property
    def holds_press(self) -> bool:
        """Whether a press waits until ``await_press`` lets it pass."""
        return self.forwarder is not None and bool(self.forwarder.held)

    def take_press(self) -> bool:
        """Return whether this is a gamepad on which there was a press since the last call."""
        presses = self.forwarder.presses if self.forwarder else None
        return presses is not None and presses.take()

    def await_press(self, is_wanted: bool) -> None:
        """Let the forwarding thread end before it forwards the next press, or let presses pass.

        A failure sets ``error``.
        """
        if self.forwarder is None or self.forwarder.awaits_press == is_wanted:
            return
        self.pause()
        try:
            if is_wanted:
                self.forwarder.await_press()
            else:
                self.forwarder.admit()
        except OSError as error:
            self.fail(error)

    def await_next_press(self) -> None:
        """Let the presses so far pass and forget them, and wait for the next press.

        A failure sets ``error``.
        """
        self.await_press(False)
        self.await_press(True)
        self.take_press()

    def leave_seat(self) -> None:
        """Release all that the device holds on the mirror that it feeds, and stop its rumble.

        ``take_seat`` has to follow. A failure sets ``error``.
        """
        self.pause()
        if self.seat.rumble is not None:
            self.seat.rumble.drive(None)
        try:
            if self.forwarder is not None:
                self.forwarder.leave_mirror()
        except OSError as error:
            self.fail(error)

    def take_seat(self, seat: MirroredNode) -> None:
        """Feed the mirror of the node ``seat`` from now on. A failure sets ``error``."""
        self.seat = seat
        try:
            if self.forwarder is not None and seat.mirror is not None:
                self.forwarder.enter_mirror(seat.mirror, translation(self.snapshot, seat.snapshot))
        except OSError as error:
            self.fail(error)

    def _end_exchange(self) -> None:
        """Return this node to its own mirror, and pass its seat on to the node that fed it.

        This precedes the end of a mirror. That node would otherwise write to its descriptor, whose
        number the next mirror can get. No other node moves, so the other players notice nothing.
        """
        seat = self.seat
        if seat is self:
            return
        exchanged = [self]
        while exchanged[-1].seat not in exchanged:
            exchanged.append(exchanged[-1].seat)
        successor = exchanged[-1]
        self.leave_seat()
        successor.leave_seat()
        self.take_seat(self)
        successor.take_seat(seat)

    def lack_mirror(self, error: OSError) -> None:
        """Record in ``error`` why the mirror could not be created, and log the first failure."""
        if not self.error:
            _log.warning("%s: cannot create the mirror: %s", self.address, error)
        self.error = f"cannot create the mirror: {error}"

    def take_mirror(self) -> list[Mirror]:
        """Remove the mirror from this node and return it in a list, which is empty without one.

        The mirror is not destroyed, and the input node stays open.
        """
        if self.mirror is None or self.forwarder is None:
            return []
        self._end_exchange()
        self.pause()
        if self.is_read:
            self._set_rests(self.forwarder)
        self._stop_rumble()
        self._end_watch()
        if self.source is not None and not self.forwarder.is_forwarding:
            # The next forwarder must not receive events that were queued only for idle detection.
            with suppress(OSError):
                self.source.mask(frozenset())
                self.source.discard()
        taken = self.mirror
        self.mirror = None
        self.forwarder = None
        return [taken]

    def _stop_rumble(self) -> None:
        rumble = self.rumble
        self.rumble = None
        if rumble is not None:
            rumble.stop()

    def pass_output(self) -> None:
        """Handle what programs write to the mirror.

        Rumble is directed to the input node while it is desired, but never from the mirror of a
        guest. A mirror without force feedback discards its queued output, such as LED events.
        """
        if self.seat.rumble is not None:
            rumbles = self.target.rumble and not self.seat.target.guest
            self.seat.rumble.drive(self.input_node if rumbles else None)
        elif self.seat.mirror is not None:
            self.seat.mirror.drain()

    def attach(self, input_node: InputNode) -> bool:
        """Make ``input_node`` the input node of this mirror, and return whether that is a change.

        Return False, and do nothing, if it is already attached or was just detached.
        """
        attached = self.input_node.sysfs_path if self.input_node else ""
        if input_node.sysfs_path in (attached, self._last_detached):
            return False
        self.detach()
        self.input_node = input_node
        self.replaced = False
        _log.info("%s: connected as %s (%r)", self.address, input_node.path, self.snapshot.name)
        return True

    def detach(self, *, may_return: bool = False) -> None:
        """Close the input node, and release all keys, contacts and axes of the mirror.

        With ``may_return``, the input node still exists and can be attached again.
        """
        if self.input_node is None:
            return
        _log.info("%s: disconnected from %s", self.address, self.input_node.path)
        self._last_detached = "" if may_return else self.input_node.sysfs_path
        self.input_node = None
        self.error = ""
        self.before_start = None
        self.awaits_release = False
        self._grabs_postponed = 0
        self.pass_output()
        self._close_source()

    def release(self) -> None:
        """Release the pressed keys, contacts and axes of the input node, and forward these events.

        A failure sets ``error``.
        """
        if self.input_node is None:
            return
        self.pause()
        try:
            release(self.input_node, self.snapshot)
            if self.forwarder is not None:
                self.forwarder.forward_queue()
        except (WrongDeviceError, FileNotFoundError):
            self.detach()
        except OSError as error:
            self.fail(error)

    def press_now(self) -> None:
        """Send a wake press to the mirror, if the input node is being read."""
        if self.is_read and self.forwarder is not None:
            self.pause()
            self.forwarder.press(codes.KEY_UNKNOWN)

    def reconcile(self) -> None:
        """Open, configure or close the input node as ``target`` requires.

        A failure sets ``error``.
        """
        try:
            if not self._forwards_as_desired():
                self.pause()
                self._apply_target()
        except WrongDeviceError as error:
            self._fail(str(error))
        except OSError as error:
            self.fail(error)

    def _forwards_as_desired(self) -> bool:
        """Return whether the forwarding thread is running with the desired settings.

        The axis settings are read from the kernel, because programs of the host can change them.
        """
        return (
            self._thread is not None
            and self.source is not None
            and self._applied == (self.target, self.snapshot)
            and self.source.is_exclusive == self.target.exclusive
            and self.source.has_axes(self.target.axes)
        )

    def _apply_target(self) -> None:
        if self.forwarder is None or self.mirror is None or self.input_node is None:
            return
        flats = self._desired_flats()
        self.forwarder.set_dead_zones(dead_zones(self.snapshot, flats))
        if self.target.is_read or self.target.exclusive or self.target.watched:
            source = self.source or self._open(self.input_node)
            self._read(self.forwarder, source)
            self._set_watch(self.forwarder, source, self.input_node)
        else:
            self._stop_reading()
        self._copy_flats(self.mirror, flats)
        self._applied = self.target, self.snapshot
        self.error = ""

    def _open(self, input_node: InputNode) -> Source:
        """Open the input node."""
        self.source = source = self._inputs.open(input_node, self.mirror_id, self.snapshot)
        if self.target.exclusive and not input_node.settled:
            # Even while a key is down: only the console reads a node that udev has not announced.
            source.set_exclusive(True)
        source.set_axes(self.target.axes, source.discard)
        return source

    def _read(self, forwarder: Forwarder, source: Source) -> None:
        """Forward the desired event types."""
        if self.target.is_read and not forwarder.is_forwarding:
            self._still_periods = StillPeriods(self.snapshot)
            call = self.before_start
            self.before_start = None
            if call is not None:
                call()
        elif forwarder.is_forwarding and not self.target.is_read:
            self._set_rests(forwarder)
        forwarder.start(source, self.target.types)
        source.set_axes(self.target.axes, forwarder.forward_queue)
        self._set_exclusive(forwarder, source)

    def _set_watch(self, forwarder: Forwarder, source: Source, input_node: InputNode) -> None:
        if not self.target.watched:
            self._end_watch()
        elif self._watch is None:
            self._watch = use.UseWatch(input_node, self.snapshot)
        forwarder.uses = self._watch.events if self._watch else None
        if not self.target.is_read:
            source.mask(use.counted_types(self.snapshot) if self.target.watched else frozenset())

    def _end_watch(self) -> None:
        watch = self._watch
        self._watch = None
        if watch is not None:
            watch.close()

    def _set_exclusive(self, forwarder: Forwarder, source: Source) -> None:
        """Grab the input node or release it, as desired.

        While a key is pressed, the grab is postponed for some seconds, because other programs would
        never learn that the key was released. If key events are forwarded, the pressed keys are
        read from the mirror. Reading them from the input node would discard its queued key events.
        """
        self.awaits_release = False
        if self.target.exclusive and not source.is_exclusive:
            has_keys = self.target.is_read and self.target.includes_keys
            is_pressed = bool(forwarder.state().keys if has_keys else source.keys())
            self._grabs_postponed += 1
            self.awaits_release = is_pressed and self._grabs_postponed < MAX_POSTPONED
        if not self.awaits_release:
            self._grabs_postponed = 0
            source.set_exclusive(self.target.exclusive)

    def _stop_reading(self) -> None:
        """Restore the axis settings that the device first reported, and close the input node."""
        if self.source is not None:
            self.source.set_axes({}, self.source.discard)
            self._close_source()

    def _close_source(self) -> None:
        self.pause()
        self._end_watch()
        source = self.source
        self.source = None
        if source is None:
            return
        source.close()
        try:
            if self.forwarder is not None:
                self._set_rests(self.forwarder)
                self.forwarder.stop()
        except OSError as error:
            _log.warning("%s: cannot read the state of the mirror: %s", self.address, error)

    def _desired_flats(self) -> dict[int, int]:
        return {
            code: axis.flat
            for code, axis in self.target.axes.items()
            if axis.flat is not None and code in self.snapshot.absinfo
        }

    def _copy_flats(self, mirror: Mirror, flats: dict[int, int]) -> None:
        """Give readers of the mirror the same flat as the input node has."""
        if flats != self._flats:
            first = {code: self.snapshot.absinfo[code].flat for code in self._flats}
            mirror.set_flat({**first, **flats})
            self._flats = flats

    def fail(self, error: OSError) -> None:
        """Stop reading after an error. The next call of ``reconcile`` retries.

        After ENODEV the input node is detached: the device was removed.
        """
        if error.errno == errno.ENODEV:
            self.detach()
            return
        path = self.input_node.path if self.input_node and error.filename is None else ""
        self._fail(f"{path}: {error}" if path else str(error))

    def _fail(self, message: str) -> None:
        if message != self.error:
            _log.warning("%s: %s; retrying", self.address, message)
        self.error = message
        self._close_source()

    def close_input(self) -> None:
        """Close the input node, and release what it holds on the mirror."""
        self.pause()
        try:
            self._stop_reading()
        except OSError:  # the device was removed
            self._close_source()

    def close(self, *, destroy: bool = False) -> None:
        """Close the input node and the mirror.

        With ``destroy``, the mirror is destroyed, so that no later relay inherits it.
        """
        self.close_input()
        self._end_exchange()
        self._stop_rumble()
        if self.mirror is not None:
            if destroy:
                self.mirror.destroy()
            else:
                self.mirror.close()
            self.mirror = None
        self.forwarder = None

    def state(self) -> NodeState:
        """Return the observed state."""
        mirror = self.mirror
        forwarder = self.forwarder
        return NodeState(
            snapshot=self.snapshot,
            path=mirror.path if mirror else None,
            major=mirror.major if mirror else None,
            minor=mirror.minor if mirror else None,
            device=mirror.device if mirror else "",
            connected=self.input_node is not None,
            events=forwarder.counters.events if forwarder else 0,
            frames=forwarder.counters.frames if forwarder else 0,
            losses=forwarder.losses if forwarder else 0,
            reads=forwarder.counters.reads if forwarder else 0,
            error=self.error,
            differences=mirror.differences if mirror else (),
            input_path=self.input_node.path if self.input_node else None,
            replaced=self.replaced,
            reserved=self.reserved,
            rumble=self.rumble is not None,
            can_rumble=IS_INSTALLED and can_rumble(self.snapshot),
            joystick=mirror.joystick if mirror and is_gamepad(self.snapshot) else None,
        )
