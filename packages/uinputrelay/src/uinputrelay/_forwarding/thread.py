"""The thread that forwards the events of one input node.

The queue of an input node overflows after 16 ms at 8,000 events/s. The engine can need longer than
that when another device connects or a mirror is replaced, so events do not wait for the engine.

For nearly every frame there is nothing to decide: it is copied to the mirror. A compiled function,
forward.c, does that without the Python interpreter and its global lock. The container image has it.
Without it, the thread forwards each frame in Python.
"""

from __future__ import annotations

import ctypes
import errno
import logging
import os
import select
import threading
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Protocol

from inputid import codes

from .._limits import CODE_COUNTS
from .deadzones import DeadZones
from .forwarder import BATCH_BYTES, Counters
from .presses import Presses
from .translation import Translation
from .use import Uses

_log = logging.getLogger("uinputrelay")

COMPILED = Path(__file__).with_name("forward.so")
# Loaded at once, because the relay may be unable to read the file after dropping its privileges.
LIBRARY = ctypes.CDLL(str(COMPILED)) if COMPILED.exists() else None
# Edge-triggered: epoll reports the input node once for each wake-up by the kernel. That saves epoll
# a check of the node before each sleep, but it reports the node again only if the node is armed
# again or has new events.
_INPUT = select.EPOLLIN | select.EPOLLET
_Zone = ctypes.c_longlong * 3  # `struct dead_zone` of forward.c
_Rule = ctypes.c_longlong * 8  # `struct rule` of forward.c


class Receiver(Protocol):
    """The interface of ``Forwarder`` and ``Discarder`` that the forwarding thread uses."""

    counters: Counters
    before_next: Callable[[], None] | None
    dead_zones: DeadZones | None
    uses: Uses | None
    presses: Presses | None
    translation: Translation | None
    held: bytes

    @property
    def copy_target(self) -> int:
        """The descriptor to which whole frames can be copied, or -1."""

    def forward(self, data: bytes = b"") -> None:
        """Handle the events in ``data``. Without any, read and handle a batch of the input node."""


class ForwardingThread:
    """A thread that passes the events of the input node ``fd`` to ``forwarder``.

    No other thread may use ``forwarder`` until ``stop`` has returned.

    If the thread cannot continue, it ends and calls ``on_end``: with an OSError (ENODEV if the
    device was removed), or with None if there are events and the forwarder has a ``before_next``
    or has ``held`` them. Both involve other nodes, so the engine's thread has to continue.
    """

    def __init__(
        self,
        fd: int,
        forwarder: Receiver,
        on_end: Callable[[OSError | None], None],
        library: ctypes.CDLL | None = LIBRARY,
    ) -> None:
        """Start the thread. Raises OSError or RuntimeError if the process lacks the resources."""
        self._fd = fd
        self._forwarder = forwarder
        self._on_end = on_end
        self._library = library
        self._zones = _zones(forwarder.dead_zones)
        self._rules = _rules(forwarder.translation)
        self._events = ctypes.create_string_buffer(BATCH_BYTES)
        self._is_stopped = False
        with ExitStack() as descriptors:
            self._epoll = descriptors.enter_context(select.epoll())
            self._wakeup = os.eventfd(0, os.EFD_CLOEXEC)
            descriptors.callback(os.close, self._wakeup)
            self._epoll.register(fd, _INPUT)
            self._epoll.register(self._wakeup, select.EPOLLIN)
            self._thread = threading.Thread(target=self._run, name="forwarding", daemon=True)
            self._thread.start()
            self._descriptors = descriptors.pop_all()

    def stop(self) -> None:
        """End the thread and wait for it. It first forwards one more batch, if there is one."""
        self._is_stopped = True
        os.eventfd_write(self._wakeup, 1)
        self._thread.join()
        self._descriptors.close()

    def _run(self) -> None:
        try:
            if self._forwarder.before_next is None or self._forwarder.held:
                self._forward()
            elif self._fd in dict(self._epoll.poll()):
                self._on_end(None)
        except OSError as error:
            self._on_end(error)
        except Exception as error:
            _log.exception("unexpected error while forwarding events")
            self._on_end(OSError(errno.EIO, f"unexpected error: {error}"))

    def _forward(self) -> None:
        is_last = False
        while not (is_last or self._forwarder.held):
            events = self._wait()
            is_last = self._is_stopped
            with suppress(BlockingIOError):
                self._forwarder.forward(events)
            self._epoll.modify(self._fd, _INPUT)
        if self._forwarder.held:
            self._on_end(None)

    def _wait(self) -> bytes:
        """Wait until the Python forwarder is needed, and return the events already read for it.

        If possible, forward.c copies whole frames to the mirror meanwhile.
        """
        mirror = self._forwarder.copy_target
        if self._library is None or mirror < 0:
            self._epoll.poll(None, 2)
            return b""
        counters = ctypes.byref(self._forwarder.counters)
        uses = None if self._forwarder.uses is None else ctypes.byref(self._forwarder.uses)
        presses = self._forwarder.presses and ctypes.byref(self._forwarder.presses.counter)
        descriptors = (self._epoll.fileno(), self._fd, mirror)
        size = self._library.forward(
            *descriptors, self._zones, self._events, counters, uses, self._rules, presses
        )
        return self._events.raw[:size]


def _zones(dead_zones: DeadZones | None) -> object:
    """Convert dead zones to the C array ``zones`` that forward.c expects; None stays None."""
    if dead_zones is None:
        return None
    zones = (_Zone * CODE_COUNTS[codes.EV_ABS])()
    for code, (flat, centre) in dead_zones.zones.items():
        zones[code] = _Zone(centre - flat, centre + flat, centre)
    return zones


def _rules(translation: Translation | None) -> object:
    """Convert a translation to the C array ``rules`` that forward.c expects; None stays None."""
    if translation is None:
        return None
    rules = [_Rule(*source, *target) for source, target in translation.rules]
    return (_Rule * (len(rules) + 1))(*rules)
