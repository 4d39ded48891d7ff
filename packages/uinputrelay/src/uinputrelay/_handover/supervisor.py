"""The parent process of ``uinputrelay serve``, which keeps a duplicate of each descriptor.

    relay runs ---it ends---------------> the next relay inherits the descriptors
        |
        +-------another relay connects--> the relay is killed and its descriptors are sent;
                                          if the other relay ends, the next one inherits them

At SIGTERM, this process sends END_REQUEST to the relay, which may go on for a while so that another
relay can take over. A relay that gets SIGTERM itself ends at once. A container runtime signals only
this process, whereas systemd signals every process when the node shuts down (systemd.kill(5)).
If the relay crashes after SIGTERM while a container has its devices (see ``in_use.py``), it is
restarted and gets END_REQUEST again.

This process does nothing else, so that nothing can make it end. It imports as little as possible,
because it runs on each node. It uses 5 MiB of private memory.
"""

from __future__ import annotations

import os
import select
import signal
import socket
import sys
import time
from collections.abc import Callable
from contextlib import suppress

from . import in_use, privileges
from .store import HANDOFF, DescriptorStore, Kept, receive, send

HANG = 180.0  # s without a packet, after which the relay is killed; as in deploy/base/probes.yaml
STABLE = 10.0  # s; a relay that ended sooner is restarted after DELAY
DELAY = 1.0  # s; it doubles while relays keep ending soon
_LONGEST_DELAY = 4.0  # s; pods get no input meanwhile
_TIMEOUT = 10.0  # s for another relay to receive a descriptor
_ENDING = (signal.SIGTERM, signal.SIGINT)
END_REQUEST = signal.SIGUSR1  # its default action ends a relay that has no handler yet


class Supervisor:
    """Runs the function ``relay`` in a child process, and restarts it until SIGTERM arrives."""

    def __init__(self, relay: Callable[[DescriptorStore], int]) -> None:
        self._relay = relay
        self._kept: dict[str, Kept] = {}
        self._child = 0
        self._is_ending = False
        self._has_started = False
        self._delay = DELAY
        # Python writes to this pipe for each signal. Otherwise a signal that arrives just before a
        # call of poll would have no effect until poll returns.
        self._signals, self._signals_in = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)

    def run(self) -> int:
        """Run the relay in a child process, restart it when it ends, and return the exit status.

        This method also returns in the child process, when the relay ends. A relay that could not
        start is not restarted. That is the case if no descriptor is stored, or if it has exited
        with an error before any relay has reported that it is alive.
        """
        privileges.raise_file_limit()
        signal.set_wakeup_fd(self._signals_in)
        for number in _ENDING:
            signal.signal(number, lambda *_: self._end())
        while True:
            started = time.monotonic()
            channel, other_end = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
            # Block the signals during the fork. Python ignores an exception in the hooks of fork,
            # such as the hook of logging. And the signal handler needs the child's process id.
            signal.pthread_sigmask(signal.SIG_BLOCK, _ENDING)
            self._child = os.fork()
            if self._child == 0:
                channel.close()
                return self._run_relay(other_end)
            signal.pthread_sigmask(signal.SIG_UNBLOCK, _ENDING)
            other_end.close()
            privileges.drop()
            with channel:
                successor = self._serve(channel)
                status = self._wait(channel)
            if successor is not None:
                self._hand_over(successor)
            if self._is_ending and (successor is not None or self._may_end(status)):
                return 0
            if successor is not None:
                _log("WARNING the other relay has ended; continuing")
            elif not self._kept or (status > 0 and not self._has_started):
                return abs(status)
            else:
                _log(f"WARNING the relay ended with status {status}; restarting it")
                self._pause(time.monotonic() - started)

    def _may_end(self, status: int) -> bool:
        """Return whether the mirrors may disappear, after the relay has ended with this status."""
        watched = self._kept.get(in_use.IN_USE)
        has_crashed = status != 0 and -status not in _ENDING
        return not has_crashed or watched is None or in_use.release(watched)

    def _pause(self, lifetime: float) -> None:
        """Wait before the next start, if the last relay has ended soon after its own start."""
        if lifetime >= STABLE:
            self._delay = DELAY
            return
        time.sleep(self._delay)
        self._delay = min(2 * self._delay, _LONGEST_DELAY)

    def _run_relay(self, channel: socket.socket) -> int:
        signal.set_wakeup_fd(-1)
        for number in _ENDING:
            signal.signal(number, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, _ENDING)
        return self._relay(DescriptorStore(channel, self._kept))

    def _end(self) -> None:
        """Handle SIGTERM: ask the relay to end, and end this process after it."""
        self._is_ending = True
        if self._child:
            with suppress(ProcessLookupError):  # `waitpid` has just returned
                os.kill(self._child, END_REQUEST)
        elif in_use.IN_USE not in self._kept:
            raise SystemExit(0)

    def _serve(self, channel: socket.socket) -> socket.socket | None:
        """Store the descriptors that the relay sends, until it ends or hangs or another connects.

        A relay that hangs is killed. If another relay connects to take over, kill the running relay
        and return the new connection. Otherwise return None.
        """
        while True:
            handoff = self._kept[HANDOFF].fd if HANDOFF in self._kept else -1
            ready = self._poll(HANG, channel.fileno(), handoff)
            if channel.fileno() in ready:
                if not self._receive(channel):
                    return None
            elif handoff in ready:
                os.kill(self._child, signal.SIGKILL)
                with socket.socket(fileno=os.dup(handoff)) as listener:
                    return listener.accept()[0]
            elif ready:
                continue  # after a signal
            else:
                _log(f"WARNING the relay has not responded for {HANG:.0f} s")
                os.kill(self._child, signal.SIGKILL)
                return None

    def _poll(self, timeout: float | None, *fds: int) -> list[int]:
        """Wait for at most ``timeout`` seconds, and return the descriptors that are readable.

        A signal also ends the wait. The result then contains the descriptor of the signal pipe.
        """
        poll = select.poll()
        for fd in (self._signals, *fds):
            if fd >= 0:
                poll.register(fd, select.POLLIN)
        ready = [fd for fd, _ in poll.poll(None if timeout is None else timeout * 1000)]
        if self._signals in ready:
            os.read(self._signals, 64)
        return ready

    def _receive(self, channel: socket.socket) -> bool:
        """Receive one packet from the relay, and store or close the descriptor that it names.

        An empty name means that the relay is alive. Return False if the relay has ended.
        """
        packet = receive(channel)
        if packet is None:
            return False
        name, kept = packet
        if name:
            previous = self._kept.pop(name, None)
            if previous is not None:
                os.close(previous.fd)
            if kept is not None:
                self._kept[name] = kept
        else:
            self._has_started = True
            if self._is_ending and self._child:  # a restarted relay has not got the request yet
                os.kill(self._child, END_REQUEST)
        return True

    def _wait(self, channel: socket.socket) -> int:
        """Wait for the end of the relay, receive what it has sent, and return its exit status."""
        _, status = os.waitpid(self._child, 0)
        self._child = 0
        while self._receive(channel):
            pass
        return os.waitstatus_to_exitcode(status)

    def _hand_over(self, successor: socket.socket) -> None:
        """Send all descriptors to another relay, and wait until that relay has ended.

        The duplicates stay here, so that a relay that fails at its start does not end any mirror.
        After SIGTERM, this method does not wait.
        """
        _log("INFO another relay takes over")
        with successor, suppress(OSError):
            successor.settimeout(_TIMEOUT)
            for name, kept in self._kept.items():
                send(successor, name, kept)
            send(successor, "")
            while not self._is_ending:
                if successor.fileno() in self._poll(None, successor.fileno()):
                    return


def _log(line: str) -> None:
    print(line, file=sys.stderr, flush=True)
