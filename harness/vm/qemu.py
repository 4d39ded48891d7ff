"""Boot a virtual machine and run programs in it.

    with vm.boot() as machine:
        done = machine.run(["evtest", "/dev/input/event0"], timeout=60)

A program that fails is a normal result. If the guest hangs, panics or exits, `GuestDiedError` is
raised with the end of the kernel's output.
"""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import os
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

from harness.vm import accelerator, console, cpio, preload, results, root, setpriv
from harness.vm.disk import Disk
from harness.waiting import StateTimeoutError, wait_until
from tools.progress import print_progress

REPOSITORY = Path(__file__).resolve().parents[2]
GUEST = Path(__file__).parent / "guest"
RESULTS = "/results"

BOOT_SECONDS = 240.0
# The agent sends a message every 3 s. On a busy TCG guest it has been half a minute late.
SILENCE_SECONDS = 120.0
# Time between SIGTERM and SIGKILL for a program that has reached its timeout.
GRACE_SECONDS = 10.0

# Emulated, "fast" string instructions (ERMS) copy byte by byte, and SMAP doubles the misses of the TLB.
EMULATED_CPU = "max,la57=off,erms=off,smap=off,smep=off"
# Name of the accelerator -> QEMU's options.
ACCELERATORS = {
    "kvm": ("-accel", "kvm", "-cpu", "host"),
    "tcg": ("-accel", "tcg,thread=multi,tb-size=1024", "-cpu", EMULATED_CPU),
    # Each instruction takes 2 ns, so the CPU time in the guest does not depend on the host.
    "icount": (
        *("-accel", "tcg,thread=single,tb-size=1024", "-cpu", EMULATED_CPU),
        *("-smp", "1", "-icount", "shift=1,sleep=off"),
    ),
}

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
class Share:
    """A folder of the host that is mounted in the guest at the path `guest`.

    mode: "ro" for read-only; "rw" for read and write; "scratch" keeps changes in the guest's memory
    and leaves the host's folder unchanged.
    """

    host: Path
    guest: str
    mode: str = "ro"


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


Sink = Callable[[str, bytes], None]


def discard(_stream: str, _data: bytes) -> None:
    """Sink that prints nothing. The output is in `CompletedProgram` in any case."""


def print_now(stream: str, data: bytes) -> None:
    """Sink that prints the output immediately."""
    out = sys.stdout if stream == "stdout" else sys.stderr
    out.buffer.write(data)
    out.flush()


@dataclass(frozen=True)
class Options:
    """Options of a virtual machine. `disks` have folders of the guest, for example for its next boot."""

    root: str = "forky"
    memory: str = "4G"
    cpus: int = 2
    shares: tuple[Share, ...] = ()
    results: Path | None = None
    disks: tuple[Disk, ...] = ()
    append: str = ""
    boot_seconds: float = BOOT_SECONDS
    silence_seconds: float = SILENCE_SECONDS


@contextlib.contextmanager
def boot(**options: Any) -> Iterator[Machine]:
    """Boot a guest and power it off at the end of the block. Takes the fields of `Options`.

    The guest has the repository at the same path as the host, and changes stay in the guest.
    /results is the host's folder `results`, by default a new one. Raises root.BuildError if the
    root file system cannot be built and GuestDiedError if the guest does not boot.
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
        self.qemu: subprocess.Popen[bytes] | None = None
        self._socket: socket.socket | None = None
        # Not TMPDIR, which in a test run is long: a unix socket's path ends at 107 bytes.
        self._work = Path(tempfile.mkdtemp(prefix="lab-vm-", dir="/tmp"))
        self._versions: dict[str, str] = {}

    # -- start and stop

    def start(self) -> None:
        """Boot the guest and wait until it can run programs."""
        rootfs = root.build(self.options.root)
        self.logs.mkdir(parents=True, exist_ok=True)
        initrd = self._work / "initrd"
        initrd.write_bytes(rootfs.initramfs.read_bytes() + _boot_archive(rootfs, self._work))
        for disk in self.options.disks:
            disk.create()
        self._start_qemu(rootfs, accelerator.best(), initrd)
        self._connect()
        threading.Thread(target=self._listen, daemon=True).start()
        self._await_agent()
        self._mount_shares()
        print_progress(
            f"the guest has booted: Linux {self._versions['kernel']}, "
            f"Python {self._versions['python']}"
        )

    def stop(self) -> None:
        """Save the kernel log and power off. Does nothing if the guest did not boot."""
        with contextlib.suppress(GuestDiedError, OSError):
            if self._ready.is_set() and not self._gone.is_set():
                dmesg = self.run(["dmesg"], sink=discard, timeout=20)
                (self.logs / "dmesg.log").write_text(dmesg.stdout)
                self.send(op="poweroff")
        if self.qemu:
            try:
                self.qemu.wait(15 if self._ready.is_set() and not self._reason else 0)
            except subprocess.TimeoutExpired:
                self.qemu.kill()
                self.qemu.wait()
        if self._socket:
            self._socket.close()
        shutil.rmtree(self._work, ignore_errors=True)

    def died(self, reason: str) -> GuestDiedError:
        """Return the error for the end of this guest, with the kernel's error if there is one."""
        text = self.console()
        kernel_error = console.find_kernel_error(text)
        reason = self._reason or reason
        if kernel_error:
            reason = f"{reason} (kernel error)"
        if self.qemu and self.qemu.poll() not in (None, 0):
            reason += f"; {(self.logs / 'qemu.log').read_text(errors='replace').strip()}"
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
        with self._sending:
            try:
                self._socket.sendall(json.dumps(message).encode() + b"\n")
            except OSError as error:
                raise self.died("the guest exited") from error

    # -- boot

    def _start_qemu(self, rootfs: root.Root, accel: str, initrd: Path) -> None:
        """Start QEMU; if KVM does not work, start it again with TCG."""
        print_progress(f"booting {rootfs.name} with {accel} (console: {self.logs}/console.log)")
        with (self.logs / "qemu.log").open("wb") as log:
            self.qemu = subprocess.Popen(
                [*setpriv.END_WITH_PARENT, *self._command(rootfs, accel, initrd)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        if accel == "kvm" and not self._has_console_output(self.qemu):
            print_progress("KVM cannot run the guest's kernel on this machine")
            accelerator.remember_failure()
            self.qemu.kill()
            self.qemu.wait()
            self._start_qemu(rootfs, "tcg", initrd)

    def _has_console_output(self, qemu: subprocess.Popen[bytes]) -> bool:
        """Wait for the first output on the console. Returns False if none appears."""

        def has_stopped() -> bool:
            log = (self.logs / "qemu.log").read_text(errors="replace")
            return qemu.poll() is not None or accelerator.STOPPED in log

        with contextlib.suppress(StateTimeoutError):
            wait_until(
                lambda: self.console() or has_stopped(), seconds=accelerator.FIRST_OUTPUT_SECONDS
            )
        return bool(self.console())

    def _shares(self) -> tuple[Share, ...]:
        repository = Share(REPOSITORY, str(REPOSITORY), "scratch")
        return (repository, Share(self.results, RESULTS, "rw"), *self.options.shares)

    def _command(self, rootfs: root.Root, accel: str, initrd: Path) -> list[str]:
        """Return the command line of QEMU."""
        append = (
            "console=ttyS0 loglevel=5 panic=-1 oops=panic mitigations=off audit=0"
            # Less work for each page, and shorter waits when namespaces and cgroups change.
            " init_on_alloc=0 rcupdate.rcu_expedited=1 cgroup_favordynmods=true"
            # guest/boot.sh starts the other processors, and says why.
            " maxcpus=1"
            # QEMU 7.2 finds translated code by its virtual address. With random addresses it translates
            # each program and library again at each start, which then takes 2 to 5 times as long.
            " norandmaps"
            # Debian also enables TOMOYO and others, which have no policy but check each opened file.
            " lsm=landlock,yama,apparmor"
            f" random.trust_cpu=on tsc=reliable rdinit=/init {self.options.append}"
        )
        command = [
            *("qemu-system-x86_64", "-nodefaults", "-no-user-config", "-display", "none"),
            *("-M", "q35,vmport=off,i8042=off", "-no-reboot", "-rtc", "base=utc"),
            *("-m", self.options.memory, "-smp", str(self.options.cpus), *ACCELERATORS[accel]),
            *("-kernel", str(rootfs.vmlinuz), "-initrd", str(initrd), "-append", append),
            *("-serial", f"file:{self.logs}/console.log"),
            *("-drive", f"file={rootfs.image},format=raw,if=virtio,readonly=on,cache=unsafe"),
            *("-device", "virtio-rng-pci", "-device", "virtio-serial-pci"),
            *("-chardev", f"socket,id=agent,path={self._work}/agent,server=on,wait=off"),
            *("-device", "virtserialport,chardev=agent,nr=1,name=lab.agent"),
            *("-netdev", "user,id=net", "-device", "virtio-net-pci,netdev=net,romfile="),
        ]
        for disk in self.options.disks:
            command += disk.qemu_arguments()
        for number, share in enumerate(self._shares()):
            command += _share_arguments(number, share)
        return command

    def _connect(self) -> None:
        """Connect to the agent's socket, which QEMU creates shortly after its start."""
        assert self.qemu
        while self.qemu.poll() is None:
            connection = socket.socket(socket.AF_UNIX)
            try:
                connection.connect(f"{self._work}/agent")
            except OSError:
                connection.close()
                time.sleep(0.02)
            else:
                self._socket = connection
                return
        raise self.died("QEMU did not start")

    def _await_agent(self) -> None:
        end = time.monotonic() + self.options.boot_seconds
        while not self._ready.wait(0.2):
            if self._gone.is_set():
                raise self.died("the guest died while booting")
            if time.monotonic() > end:
                seconds = self.options.boot_seconds
                raise self.died(f"the guest did not boot within {seconds:.0f} s")

    def _mount_shares(self) -> None:
        lines = ["set -e"]
        for number, share in enumerate(self._shares()):
            lines += _mount_lines(number, share)
        for number, disk in enumerate(self.options.disks, 1):
            lines += disk.mount_lines(number)
        done = self.run(["sh", "-c", "\n".join(lines)], cwd="/", sink=discard, timeout=60)
        if done.status:
            raise self.died(f"the folders cannot be mounted: {done.stderr}")

    # -- messages of the agent

    def _listen(self) -> None:
        """Thread: pass events to their programs until the guest exits or sends nothing for long."""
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
            case "output" | "exit":
                self._programs[event["id"]].handle(event)

    def _end_programs(self) -> None:
        if self.qemu and not self._reason:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.qemu.wait(10)  # the console log is complete when QEMU has exited
        self._gone.set()
        for program in list(self._programs.values()):
            program.handle(None)


def _boot_archive(rootfs: root.Root, work: Path) -> bytes:
    """Return a cpio archive with the files of /lab: boot scripts, agent, libraries, list of modules."""
    files = {"init": cpio.file((GUEST / "init").read_bytes(), 0o755)}
    for name in ("boot.sh", "agent.py"):
        files[f"lab/{name}"] = cpio.file((GUEST / name).read_bytes(), 0o755)
    for path in (preload.WITHOUT_FREE, preload.ONE_RADIO):
        files[path.lstrip("/")] = cpio.file(preload.compile_library(path, work))
    files["lab/modules"] = cpio.file("\n".join(rootfs.recipe.modules).encode())
    return cpio.archive(files)


def _share_arguments(number: int, share: Share) -> list[str]:
    # Only root can set the file owners that the guest requests. Otherwise QEMU stores them as
    # extended attributes.
    model = "none" if os.geteuid() == 0 else "mapped-xattr"
    readonly = "" if share.mode == "rw" else ",readonly=on"
    local = f"local,id=share{number},path={share.host},security_model={model},multidevs=remap"
    return [
        *("-fsdev", local + readonly),
        *("-device", f"virtio-9p-pci,fsdev=share{number},mount_tag=share{number}"),
    ]


def _mount_lines(number: int, share: Share) -> list[str]:
    """Return the shell commands that mount one share in the guest."""
    read_write = "trans=virtio,version=9p2000.L,msize=512000"
    if share.mode == "rw":
        return [f"mkdir -p '{share.guest}'", _mount_9p(number, share.guest, read_write)]
    # The host's files do not change while tests run, and without the cache every import would read
    # them from the host again.
    read_only = f"{read_write},ro,cache=loose"
    if share.mode == "ro":
        return [f"mkdir -p '{share.guest}'", _mount_9p(number, share.guest, read_only)]
    folder = f"/run/lab/share{number}"
    layers = f"lowerdir={folder}/lower,upperdir={folder}/upper,workdir={folder}/work"
    return [
        f"mkdir -p '{share.guest}' {folder}/lower {folder}/upper {folder}/work",
        _mount_9p(number, f"{folder}/lower", read_only),
        f"mount -t overlay -o {layers} none '{share.guest}'",
    ]


def _mount_9p(number: int, path: str, options: str) -> str:
    return f"mount -t 9p -o {options} share{number} '{path}'"
