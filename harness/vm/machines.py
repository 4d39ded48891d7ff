"""Boot a virtual machine and run programs in it.

    with machines.boot() as machine:
        done = machine.run(["evtest", "/dev/input/event0"], timeout=60)

A program that fails is a normal result. If the guest hangs, panics or exits, `GuestDiedError` is
raised with the end of the kernel's output.
"""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import queue
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from harness.vm import accelerator, console, cpio, preload, results, root, shipped
from harness.vm.options import Boot, Options, Share
from harness.vm.qemu import Qemu
from harness.vm.uml import Uml
from tools.progress import print_progress

REPOSITORY = Path(__file__).resolve().parents[2]
GUEST = Path(__file__).parent / "guest"
RESULTS = "/results"

# The serial line of User-Mode Linux reports no further input once its buffer of 4,096 bytes has
# been full. So the agent never has more than two pieces of this many bytes to read.
_PIECE = 1536
# Time between SIGTERM and SIGKILL for a program that has reached its timeout.
GRACE_SECONDS = 10.0

PACKAGES = (
    *("inputid", "bluezclient", "uinputrelay", "draplugin", "operator"),
    "kubectl-bluetooth",
)
ENVIRONMENT = {
    "PATH": "/opt/venv/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    "LANG": "C.UTF-8",
    "LAB_GUEST": "1",
    "LAB_RESULTS": RESULTS,
    "VIRTUAL_ENV": "/opt/venv",
    "PYTHONPATH": ":".join(
        [*(f"{REPOSITORY}/packages/{name}/src" for name in PACKAGES), str(REPOSITORY)]
    ),
}


class GuestDiedError(Exception):
    """The guest hung, crashed or exited. `excerpt` is the relevant part of its console."""

    def __init__(self, reason: str, excerpt: str, logs: Path) -> None:
        super().__init__(f"{reason}\n--- console ---\n{excerpt}\n--- logs: {logs} ---")
        self.reason = reason
        self.excerpt = excerpt
        self.logs = logs


@dataclass(frozen=True)
class CompletedProgram:
    """The result of a program. After signal n the status is 128 + n, as in a shell."""

    argv: tuple[str, ...]
    status: int
    stdout: str
    stderr: str
    timed_out: bool = False

    def check(self) -> CompletedProgram:
        """Return this result. Raises AssertionError with the output if the program failed."""
        if self.status or self.timed_out:
            status = f"{self.status}{' (timeout)' * self.timed_out}"
            raise AssertionError(
                f"{' '.join(self.argv)} ended with {status}\n{self.stdout}{self.stderr}"
            )
        return self


Runner = Qemu | Uml
Sink = Callable[[str, bytes], None]


def discard(_stream: str, _data: bytes) -> None:
    """Ignore a program's output. `CompletedProgram` contains the output in any case."""


def print_now(stream: str, data: bytes) -> None:
    """Print a program's output immediately, to the same stream of this process."""
    out = sys.stdout if stream == "stdout" else sys.stderr
    out.buffer.write(data)
    out.flush()


@contextlib.contextmanager
def boot(**options: Any) -> Iterator[Machine]:
    """Boot a guest, yield it, and power it off at the end of the block.

    The keywords are the fields of `Options`. The guest sees the repository at the same path as the
    host, and its changes stay in the guest. /results is the host's folder `results`, by default a
    new folder. Raises root.BuildError if the root file system cannot be built, and GuestDiedError
    if the guest does not boot.
    """
    machine = start(Options(**options))
    try:
        yield machine
    finally:
        machine.stop()


def start(options: Options) -> Machine:
    """Boot a guest, which the caller has to stop. Raises the errors of `boot`."""
    machine = Machine(options)
    try:
        machine.start()
    except BaseException:
        machine.stop()
        raise
    return machine


class Program:
    """A program that runs in the guest."""

    def __init__(self, machine: Machine, number: int, argv: Sequence[str], sink: Sink) -> None:
        self.argv = tuple(argv)
        self._machine = machine
        self._number = number
        self._sink = sink
        self._events: queue.Queue[dict[str, Any] | None] = queue.Queue()
        self._output: dict[str, bytearray] = {"stdout": bytearray(), "stderr": bytearray()}
        self._status: int | None = None

    def handle(self, event: dict[str, Any] | None) -> None:
        """Process an event of this program, or None if the guest has ended."""
        if event and event["event"] == "output":
            data = base64.b64decode(event["data"])
            self._output[event["stream"]] += data
            self._sink(event["stream"], data)
        else:
            self._events.put(event)

    def signal(self, number: int) -> None:
        """Send a signal to the program and its child processes."""
        self._machine.send(op="signal", id=self._number, signal=int(number))

    def write(self, data: bytes) -> None:
        """Write to the program's standard input. Empty data closes it."""
        text = base64.b64encode(data).decode()
        self._machine.send(op="stdin", id=self._number, data=text)

    def resize(self, rows: int, columns: int) -> None:
        """Set the size of the program's terminal."""
        self._machine.send(op="resize", id=self._number, rows=rows, columns=columns)

    def wait(self, timeout: float | None = None) -> CompletedProgram:
        """Wait for the end of the program; end it after `timeout` seconds.

        Raises GuestDiedError if the guest ends first.
        """
        timed_out = False
        for seconds, number in ((timeout, signal.SIGTERM), (GRACE_SECONDS, signal.SIGKILL)):
            if self.ended(seconds):
                return self._result(timed_out)
            timed_out = True
            self.signal(number)
        if self.ended(GRACE_SECONDS):
            return self._result(timed_out)
        raise self._machine.died(f"{self.argv[0]} cannot be killed: the guest hangs")

    def ended(self, seconds: float | None) -> bool:
        """Wait up to `seconds` for the end of the program, and return whether it has ended."""
        if self._status is None:
            with contextlib.suppress(queue.Empty):
                event = self._events.get(timeout=seconds)
                if event is None:
                    raise self._machine.died("the guest exited")
                self._status = event["status"]
        return self._status is not None

    def _result(self, timed_out: bool) -> CompletedProgram:
        assert self._status is not None
        status = self._status if self._status >= 0 else 128 - self._status
        out, err = (bytes(self._output[name]).decode(errors="replace") for name in self._output)
        return CompletedProgram(self.argv, status, out, err, timed_out)


@dataclass
class Machine:
    """A virtual machine. Use `boot()` to start one."""

    options: Options
    logs: Path = field(init=False)
    results: Path = field(init=False)

    def __post_init__(self) -> None:
        self.results = results.folder(self.options.results).resolve()
        self.logs = self.results / "vm"
        self._programs: dict[int, Program] = {}
        self._numbers = itertools.count(1)
        self._ready = threading.Event()
        self._gone = threading.Event()
        self._reason = ""
        self._sending = threading.Lock()
        # How many bytes the host has sent, and how many of them the agent has read.
        self._sent = 0
        self._read = 0
        self.runner: Runner | None = None
        self._socket: socket.socket | None = None
        # Use /tmp and not TMPDIR, which is long in a test run. The path of a unix socket is limited
        # to 107 bytes.
        self._work = Path(tempfile.mkdtemp(prefix="lab-vm-", dir="/tmp"))
        self._versions: dict[str, str] = {}

    @property
    def kernel(self) -> str:
        """The release of the running kernel, as `uname -r` prints it."""
        return self._versions["kernel"]

    # -- start and stop

    def start(self) -> None:
        """Boot the guest and wait until it can run programs."""
        rootfs = root.build(self.options.root)
        self.logs.mkdir(parents=True, exist_ok=True)
        for disk in self.options.disks:
            disk.create()
        scripts = _boot_archive(rootfs, self._work)
        plan = Boot(self.options, rootfs, self._shares(), scripts, self.logs, self._work)
        accel = self.options.accel or accelerator.best(self.options.root)
        self.runner = Uml(plan) if accel == accelerator.UML else Qemu(plan, accel)
        self._socket = self.runner.connect()
        if not self._socket:
            raise self.died(f"{self.runner.name} did not start")
        threading.Thread(target=self._listen, daemon=True).start()
        self._await_agent()
        self._mount_shares(self.runner)
        print_progress(
            f"the guest has booted: Linux {self.kernel}, Python {self._versions['python']}"
        )

    def stop(self) -> None:
        """Save the kernel log and power off. Does nothing if the guest did not boot."""
        with contextlib.suppress(GuestDiedError, OSError):
            if self._ready.is_set() and not self._gone.is_set():
                dmesg = self.run(["dmesg"], sink=discard, timeout=20)
                (self.logs / "dmesg.log").write_text(dmesg.stdout)
                self.send(op="poweroff")
        if self.runner:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.runner.process.wait(15 if self._ready.is_set() and not self._reason else 0)
            self.runner.stop()
        if self._socket:
            self._socket.close()
        shutil.rmtree(self._work, ignore_errors=True)

    def died(self, reason: str) -> GuestDiedError:
        """Return a `GuestDiedError` for this guest, with the kernel's error if there is one."""
        text = self.console()
        kernel_error = console.find_kernel_error(text)
        reason = self._reason or reason
        if kernel_error:
            reason = f"{reason} (kernel error)"
        if self.runner and self.runner.process.poll() not in (None, 0):
            reason += f"; {(self.logs / 'host.log').read_text(errors='replace').strip()}"
        return GuestDiedError(reason, kernel_error or console.tail(text), self.logs)

    def console(self) -> str:
        """Return the output of the guest's console so far."""
        log = self.logs / "console.log"
        return log.read_text(errors="replace") if log.exists() else ""

    # -- programs

    def begin(
        self,
        argv: Sequence[str],
        *,
        env: Mapping[str, str] | None = None,
        cwd: str | None = None,
        sink: Sink = print_now,
        pty: bool = False,
    ) -> Program:
        """Start a program without waiting for its end."""
        if self._gone.is_set():
            raise self.died("the guest exited")
        number = next(self._numbers)
        program = Program(self, number, argv, sink)
        self._programs[number] = program
        self.send(
            op="run",
            id=number,
            argv=list(argv),
            env={**ENVIRONMENT, **(env or {})},
            cwd=cwd or str(REPOSITORY),
            pty=pty,
        )
        return program

    def run(
        self,
        argv: Sequence[str],
        *,
        timeout: float | None = 600,
        env: Mapping[str, str] | None = None,
        cwd: str | None = None,
        sink: Sink = print_now,
    ) -> CompletedProgram:
        """Run a program to its end, or for `timeout` seconds."""
        program = self.begin(argv, env=env, cwd=cwd, sink=sink)
        program.write(b"")
        return program.wait(timeout)

    def send(self, **message: Any) -> None:
        """Send a message to the agent in the guest. guest/agent.py lists the messages."""
        if not self._socket:
            raise self.died("the guest was not started")
        data = json.dumps(message).encode() + b"\n"
        with self._sending:
            for start in range(0, len(data), _PIECE):
                piece = data[start : start + _PIECE]
                while self._sent - self._read > _PIECE:
                    if self._gone.wait(0.002):
                        raise self.died("the guest exited")
                self._sent += len(piece)
                try:
                    self._socket.sendall(piece)
                except OSError as error:
                    raise self.died("the guest exited") from error

    # -- boot

    def _shares(self) -> tuple[Share, ...]:
        repository = Share(REPOSITORY, str(REPOSITORY), "scratch")
        return (repository, Share(self.results, RESULTS, "rw"), *self.options.shares)

    def _await_agent(self) -> None:
        end = time.monotonic() + self.options.boot_seconds
        while not self._ready.wait(0.2):
            if self._gone.is_set():
                raise self.died("the guest died while booting")
            if time.monotonic() > end:
                seconds = self.options.boot_seconds
                raise self.died(f"the guest did not boot within {seconds:.0f} s")

    def _mount_shares(self, runner: Runner) -> None:
        lines = ["set -e"]
        for number, share in enumerate(self._shares()):
            lines += _mount_lines(runner, number, share)
        for number, disk in enumerate(self.options.disks, 1):
            lines += disk.mount_lines(runner.disks, number)
        done = self.run(["sh", "-c", "\n".join(lines)], cwd="/", sink=discard, timeout=60)
        if done.status:
            raise self.died(f"the folders cannot be mounted: {done.stderr}")

    # -- messages of the agent

    def _listen(self) -> None:
        """Pass the agent's events to their programs until the guest exits or stays silent too long.

        This method runs in its own thread.
        """
        assert self._socket
        self._socket.settimeout(1.0)
        pending = b""
        silent = 0.0
        while not self._reason:
            try:
                chunk = self._socket.recv(1 << 20)
            except TimeoutError:
                # Count the timeouts instead of reading the clock, which also advances while the
                # host is suspended.
                silent += 1.0
                self._notice_silence(silent)
                continue
            except OSError:
                break
            if not chunk:
                break
            silent = 0.0
            *lines, pending = (pending + chunk).split(b"\n")
            for line in lines:
                self._dispatch(json.loads(line))
        self._end_programs()

    def _notice_silence(self, silent: float) -> None:
        if self._ready.is_set() and silent > self.options.silence_seconds:
            self._reason = f"the guest hangs: no message from it for {silent:.0f} s"

    def _dispatch(self, event: dict[str, Any]) -> None:
        match event["event"]:
            case "ready":
                self._versions = event
                self._ready.set()
            case "read":
                self._read += event["bytes"]
            case "output" | "exit":
                self._programs[event["id"]].handle(event)

    def _end_programs(self) -> None:
        if self.runner and not self._reason:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.runner.process.wait(10)  # the console log is complete after its exit
        self._gone.set()
        for program in list(self._programs.values()):
            program.handle(None)


def _boot_archive(rootfs: root.Root, work: Path) -> bytes:
    """Return a cpio archive with /init and /lab: the files that can change at each boot."""
    files = {"init": cpio.file((GUEST / "init").read_bytes(), 0o755)}
    for name in ("boot.sh", "agent.py"):
        files[f"lab/{name}"] = cpio.file((GUEST / name).read_bytes(), 0o755)
    for path in (preload.WITHOUT_FREE, preload.ONE_RADIO):
        files[path.lstrip("/")] = cpio.file(preload.compile_library(path, work))
    if rootfs.recipe.has_shipped_bluez:
        for path, content in shipped.programs().items():
            files[f"lab/shipped/{path}"] = cpio.file(content, 0o755)
    files["lab/modules"] = cpio.file("\n".join(rootfs.recipe.modules).encode())
    return cpio.archive(files)


def _mount_lines(runner: Runner, number: int, share: Share) -> list[str]:
    """Return the shell commands that mount one share in the guest."""
    if share.mode != "scratch":
        mount = runner.mount_command(number, share.guest, writable=share.mode == "rw")
        return [f"mkdir -p '{share.guest}'", mount]
    folder = f"/run/lab/share{number}"
    layers = f"lowerdir={folder}/lower,upperdir={folder}/upper,workdir={folder}/work"
    return [
        f"mkdir -p '{share.guest}' {folder}/lower {folder}/upper {folder}/work",
        runner.mount_command(number, f"{folder}/lower", writable=False),
        f"mount -t overlay -o {layers} none '{share.guest}'",
    ]
