"""Run a program in the background of a test and keep its output in a log file."""

from __future__ import annotations

import errno
import os
import signal
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from harness.waiting import wait_until

POLL_SECONDS = 0.05
STOP_SECONDS = 20.0


class DaemonError(Exception):
    """A daemon failed to start, reach a state or stop. The message includes the end of its log."""


class Daemon:
    """One background program. It can be started again after it has ended, with the same log."""

    def __init__(self, name: str, argv: Sequence[str], logs: Path) -> None:
        self.name = name
        self.argv = list(argv)
        self.log = logs / f"{name}.log"
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int:
        """The process ID of the running program."""
        assert self._process, f"{self.name} was not started"
        return self._process.pid

    @property
    def running(self) -> bool:
        """Whether the program was started and has not ended."""
        return self._process is not None and self._process.poll() is None

    def launch(self, environment: Mapping[str, str] | None = None) -> None:
        """Start the program without waiting for it; use `wait_until` for that."""
        assert not self.running, f"{self.name} is already running"
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                self.argv,
                env={**os.environ, **(environment or {})},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                # SIGPIPE stays ignored, as under systemd (systemd.exec(5), IgnoreSIGPIPE).
                # Otherwise btvirt would die when an emulated controller closes its socket.
                restore_signals=False,
            )

    def wait_until(self, done: Callable[[], bool], expected: str, seconds: float = 60.0) -> None:
        """Wait until `done` returns true.

        Raises DaemonError after `seconds`, or if the program ends. `expected` names the state in
        the error message.
        """

        def look() -> bool:
            is_done = done()
            if not is_done and not self.running:
                raise self.error(f"ended while waiting for {expected}")
            return is_done

        wait_until(look, expected, seconds=seconds, interval=POLL_SECONDS, error=self.error)

    def stop(self) -> None:
        """Send SIGTERM and wait. Raises DaemonError if the program had ended or does not end."""
        if self._process is None:
            return
        if self._process.poll() is not None:
            error = self.error(f"had already ended with status {self._process.returncode}")
            self._process = None
            raise error
        self._process.terminate()
        try:
            self._process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()
            raise self.error("had to be killed") from None
        self._process = None

    def kill(self, number: int = signal.SIGKILL) -> None:
        """Send SIGKILL or another signal, and wait until the program has ended."""
        if self._process is not None:
            self._process.send_signal(number)
            self._process.wait()
            self._process = None

    def output(self) -> str:
        """Return everything that the program has printed so far."""
        return read_log(self.log)

    def error(self, text: str) -> DaemonError:
        """Return an error with this text and the end of the log."""
        tail = self.output().splitlines()[-15:]
        return DaemonError("\n".join([f"{self.name} {text} ({self.log})", *tail]))


def read_log(log: Path) -> str:
    """Return the content of a log file, or "" if it does not exist yet."""
    while True:
        try:
            return log.read_text(errors="replace") if log.exists() else ""
        except OSError as error:
            # Linux 7.2 returns ENODATA if a file on 9p grows between stat and read.
            if error.errno != errno.ENODATA:
                raise
