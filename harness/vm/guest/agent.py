"""The agent in the guest: runs programs for the host, over a serial port.

This file is copied into the guest at each boot and runs with the Python of its root, so it uses
only the standard library. Both sides send one JSON object per line.

    host -> guest   {"op": "run", "id", "argv", "env", "cwd", "pty"}
                    {"op": "stdin", "id", "data"}    data is base64; "" closes
                    {"op": "signal", "id", "signal"} to the program's whole session
                    {"op": "resize", "id", "rows", "columns"}
                    {"op": "poweroff"}
    guest -> host   {"event": "ready", "kernel", "python", "time"} once
                    {"event": "alive"} every few seconds
                    {"event": "read", "bytes"} after each read from the port
                    {"event": "output", "id", "stream", "data"}
                    {"event": "exit", "id", "status"}; negative: the signal that ended it
"""

from __future__ import annotations

import base64
import contextlib
import fcntl
import json
import os
import platform
import pty
import signal
import struct
import subprocess
import sys
import termios
import threading
import time
import tty
from pathlib import Path
from typing import Any, BinaryIO

# A glob pattern for the kernel's name of the serial port. udev's link to the port can be missing on
# a busy host.
PORT = os.environ["LAB_PORT"]
PORT_SECONDS = 60.0
ALIVE_SECONDS = 3.0
# A child process that left the session may keep a pipe open. The agent waits at most this long for
# the pipe to close.
DRAIN_SECONDS = 5.0


class Port:
    """The connection to the host. Any thread can send messages."""

    def __init__(self) -> None:
        # The driver adds a port when QEMU has announced it, which is after modprobe has returned.
        end = time.monotonic() + PORT_SECONDS
        while not (path := next(Path("/dev").glob(PORT), None)):
            if time.monotonic() > end:
                sys.exit(f"lab: the kernel has no /dev/{PORT}")
            time.sleep(0.05)
        self._fd = os.open(path, os.O_RDWR | os.O_NOCTTY)
        if os.isatty(self._fd):  # a terminal would echo the messages, and cut long lines
            tty.setraw(self._fd)
        self._lock = threading.Lock()

    def send(self, **message: Any) -> None:
        data = json.dumps(message).encode() + b"\n"
        with self._lock:
            while data:
                data = data[os.write(self._fd, data) :]

    def lines(self) -> Any:
        """Yield the messages of the host. Never returns."""
        pending = b""
        while True:
            chunk = os.read(self._fd, 65536)
            if not chunk:  # the host has not opened the port
                time.sleep(0.1)
                continue
            self.send(event="read", bytes=len(chunk))
            *lines, pending = (pending + chunk).split(b"\n")
            for line in lines:
                yield json.loads(line)


class Program:
    """A program that runs for the host, connected through pipes or a terminal."""

    def __init__(self, port: Port, message: dict[str, Any]) -> None:
        self._port = port
        self._id = message["id"]
        self._master: int | None = None
        self._process = self._start(message)
        readers = [
            threading.Thread(target=self._pump, args=(name, fd), daemon=True)
            for name, fd in self._outputs()
        ]
        for reader in readers:
            reader.start()
        threading.Thread(target=self._watch, args=(readers,), daemon=True).start()

    def _start(self, message: dict[str, Any]) -> subprocess.Popen[bytes]:
        streams: Any = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        slave = -1
        if message.get("pty"):
            self._master, slave = pty.openpty()
            streams = dict.fromkeys(("stdin", "stdout", "stderr"), slave)

        def own_terminal() -> None:
            fcntl.ioctl(0, termios.TIOCSCTTY, 0)

        process = subprocess.Popen(
            message["argv"],
            env=message["env"],
            cwd=message["cwd"],
            start_new_session=True,
            preexec_fn=own_terminal if slave >= 0 else None,
            bufsize=0,
            **streams,
        )
        if slave >= 0:
            os.close(slave)
        return process

    def _outputs(self) -> list[tuple[str, int]]:
        if self._master is not None:
            return [("stdout", self._master)]
        streams = {"stdout": self._process.stdout, "stderr": self._process.stderr}
        return [(name, stream.fileno()) for name, stream in streams.items() if stream]

    def _pump(self, name: str, fd: int) -> None:
        while True:
            try:
                chunk = os.read(fd, 32768)
            except OSError:  # EIO means that every process has closed the terminal
                return
            if not chunk:
                return
            data = base64.b64encode(chunk).decode()
            self._port.send(event="output", id=self._id, stream=name, data=data)

    def _watch(self, readers: list[threading.Thread]) -> None:
        status = self._process.wait()
        self.signal(signal.SIGKILL)  # end the remaining processes of its session
        end = time.monotonic() + DRAIN_SECONDS
        for reader in readers:
            reader.join(max(0.0, end - time.monotonic()))
        self._port.send(event="exit", id=self._id, status=status)

    def handle(self, message: dict[str, Any]) -> None:
        """Execute a message for this program."""
        match message["op"]:
            case "stdin":
                self.feed(base64.b64decode(message["data"]))
            case "signal":
                self.signal(message["signal"])
            case "resize":
                self.resize(message["rows"], message["columns"])

    def signal(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._process.pid, number)

    def feed(self, data: bytes) -> None:
        stdin: BinaryIO | None = self._process.stdin  # type: ignore[assignment]
        try:
            if self._master is not None:
                os.write(self._master, data or b"\x04")
            elif stdin and data:
                stdin.write(data)
            elif stdin:
                stdin.close()
        except OSError:  # the program has closed its input or has ended
            pass

    def resize(self, rows: int, columns: int) -> None:
        if self._master is not None:
            size = struct.pack("HHHH", rows, columns, 0, 0)
            fcntl.ioctl(self._master, termios.TIOCSWINSZ, size)


def serve(port: Port) -> None:
    """Execute the messages of the host until "poweroff"."""
    programs: dict[int, Program] = {}
    for message in port.lines():
        if message["op"] == "poweroff":
            return
        if message["op"] == "run":
            try:
                programs[message["id"]] = Program(port, message)
            except OSError as error:
                report_failed_start(port, message, error)
        elif program := programs.get(message["id"]):
            program.handle(message)


def report_failed_start(port: Port, message: dict[str, Any], error: OSError) -> None:
    """Report an error message and status 127, as a shell does."""
    text = f"{message['argv'][0]}: cannot be started: {error}\n".encode()
    data = base64.b64encode(text).decode()
    port.send(event="output", id=message["id"], stream="stderr", data=data)
    port.send(event="exit", id=message["id"], status=127)


def send_alive(port: Port) -> None:
    while True:
        time.sleep(ALIVE_SECONDS)
        port.send(event="alive")


def main() -> None:
    port = Port()
    port.send(
        event="ready",
        kernel=platform.release(),
        python=platform.python_version(),
        time=time.time(),
    )
    threading.Thread(target=send_alive, args=(port,), daemon=True).start()
    serve(port)


if __name__ == "__main__":
    main()
    sys.exit(0)
