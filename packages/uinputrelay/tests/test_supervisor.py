"""The parent process of the relay, with relays that only keep pipes.

The descriptors of pipes stand for those of mirrors: a message that a relay has not read yet is still
in its pipe when the next relay reads it.
"""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import IO

import pytest
from uinputrelay import DesiredState
from uinputrelay._handover import in_use
from uinputrelay._handover.store import DescriptorStore
from uinputrelay._protocol import desired_line

# Prints what it does. The first relay creates a pipe; the next ones print what they read from it.
RELAY = """
import os, sys
from pathlib import Path
from uinputrelay._daemon import listen
from uinputrelay._handover.store import HANDOFF, DescriptorStore
from uinputrelay._handover.supervisor import Supervisor
import socket

def relay(store):
    path, word = sys.argv[1:]
    if word == "fail":
        return 3
    if not store.inherited:
        store.take_over(path)
    store.socket(HANDOFF, lambda: listen(Path(path), kind=socket.SOCK_SEQPACKET)).close()
    kept = store.take("pipe")
    if kept is None:
        out, into = os.pipe()
        store.keep("pipe", out, b"record")
        os.write(into, word.encode())
        store.keep("into", into)
        if word == "once":
            store.report_alive()
            return 3
    else:
        print("inherited", os.read(kept.fd, 9).decode(), kept.record.decode(), flush=True)
        os.write(store.take("into").fd, word.encode())
    print("running", os.getpid(), flush=True)
    store.channel.recv(1)  # until the parent ends

if sys.argv[2] in ("before", "after_in_parent"):
    os.register_at_fork(**{sys.argv[2]: lambda: os.kill(os.getpid(), 15) or sum(range(9))})
sys.exit(Supervisor(relay).run())
"""


class Process:
    """A parent process with its relay. ``word`` is what the relay writes into the pipe."""

    def __init__(self, path: Path, word: str, program: str) -> None:
        command = [sys.executable, "-c", program, str(path), word]
        self.parent = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        assert self.parent.stdout is not None
        self.output: IO[str] = self.parent.stdout

    def line(self) -> str:
        return self.output.readline().strip()

    def relay(self) -> int:
        """Wait until the relay runs, and return its process id."""
        word, pid = self.line().split()
        assert word == "running"
        return int(pid)

    def end(self) -> int:
        self.parent.terminate()
        return self.parent.wait(30)


@pytest.fixture
def path() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="relay-", dir="/tmp") as folder:
        yield Path(folder, "handoff")


Start = Callable[..., Process]


@pytest.fixture
def start(path: Path) -> Iterator[Start]:
    """Start processes that are killed at the end."""
    processes: list[Process] = []

    def make(word: str, program: str = RELAY) -> Process:
        processes.append(Process(path, word, program))
        return processes[-1]

    yield make
    for process in processes:
        process.parent.kill()
        process.parent.wait()
        process.output.close()


def _has_ended(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return True
    return False


def test_a_killed_relay_is_restarted_and_inherits_its_descriptors(start: Start) -> None:
    process = start("first")
    os.kill(process.relay(), signal.SIGKILL)
    assert process.line() == "inherited first record"
    os.kill(process.relay(), signal.SIGKILL)
    assert process.line() == "inherited first record"
    last = process.relay()
    assert process.end() == 0
    assert _has_ended(last)


def test_another_relay_takes_over_and_the_first_continues_when_that_has_ended(start: Start) -> None:
    first = start("first")
    replaced = first.relay()
    second = start("second")
    assert second.line() == "inherited first record"
    second.relay()
    assert _has_ended(replaced)
    os.kill(second.parent.pid, signal.SIGKILL)
    assert first.line() == "inherited second record"
    first.relay()
    assert first.end() == 0


def test_a_replaced_relay_can_be_ended(start: Start) -> None:
    first = start("first")
    first.relay()
    second = start("second")
    assert second.line() == "inherited first record"
    running = second.relay()
    assert first.end() == 0
    assert not _has_ended(running)
    os.kill(running, signal.SIGKILL)
    assert second.line() == "inherited second record"
    second.relay()
    assert second.end() == 0


def test_a_relay_that_cannot_start_is_not_restarted(start: Start) -> None:
    process = start("fail")
    assert process.parent.wait(30) == 3


def test_a_relay_that_disconnects_at_once_does_not_end_the_running_one_for_long(
    start: Start, path: Path
) -> None:
    process = start("first")
    process.relay()
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as other:
        other.connect(str(path))
    assert process.line() == "inherited first record"
    process.relay()
    assert process.end() == 0


def test_serve_ends_with_an_error_if_the_socket_for_the_handover_cannot_be_created(
    path: Path,
) -> None:
    missing = path.parent / "missing" / "handoff"
    command = [
        sys.executable,
        "-m",
        "uinputrelay",
        "serve",
        f"--socket={path}",
        f"--handoff={missing}",
    ]
    done = subprocess.run(command, capture_output=True, text=True, timeout=30, check=False)
    assert (done.returncode, done.stderr) == (
        1,
        f"uinputrelay: {missing}: No such file or directory\n",
    )


@pytest.mark.parametrize("hook", ["before", "after_in_parent"])
def test_sigterm_ends_both_processes_also_during_the_fork(start: Start, hook: str) -> None:
    assert start(hook).parent.wait(30) == 0


def test_a_relay_that_fails_after_it_was_alive_is_restarted(start: Start) -> None:
    process = start("once")
    assert process.line() == "inherited once record"
    process.relay()
    assert process.end() == 0


# The real daemon and its handling of signals, with an engine that has no devices.
LINGERING = """
import asyncio, logging, os, socket, sys, threading
from pathlib import Path
from uinputrelay import Observed
from uinputrelay._daemon import Daemon, listen
from uinputrelay._handover import in_use
from uinputrelay._handover.store import HANDOFF
from uinputrelay._handover.supervisor import Supervisor
from uinputrelay._serve import _serve_until_stopped

path, word = sys.argv[1:]
logging.basicConfig(stream=sys.stdout, level=logging.INFO, format="%(message)s")

class Engine:
    has_reserved_numbers = word not in ("unused", "watching")
    stopped = threading.Event()
    run, stop = stopped.wait, stopped.set
    def watch(self, publish): self.publish = publish
    def refresh(self): pass
    def ping(self, respond): respond()
    def close(self): print("closed", flush=True)
    def submit(self, desired):
        self.has_reserved_numbers = bool(desired.reserved)
        self.publish(Observed((), desired_digest=desired.digest))

def relay(store):
    if not store.inherited:
        store.take_over(path)
    watched = in_use.watch(path + ".in-use", store) if word == "watching" else None
    store.socket(HANDOFF, lambda: listen(Path(path), kind=socket.SOCK_SEQPACKET)).close()
    out, into = os.pipe()
    store.keep("pipe", out, b"record")
    store.keep("into", into)
    os.write(into, word.encode())
    def alive():
        store.report_alive()
        print("running", os.getpid(), flush=True)
    daemon = Daemon(Engine(), path + ".clients", on_alive=alive)
    linger = 1 if word == "short" else 600
    asyncio.run(_serve_until_stopped(daemon, store.channel, linger, watched, "End the game."))
    return 0

sys.exit(Supervisor(relay).run())
"""


def test_a_relay_with_reserved_numbers_hands_over_after_sigterm_and_then_ends(start: Start) -> None:
    first = start("first", LINGERING)
    first.relay()
    first.parent.terminate()
    assert "waiting up to 600 s" in first.line()
    second = start("second")
    assert second.line() == "inherited first record"
    running = second.relay()
    assert first.parent.wait(30) == 0
    assert not _has_ended(running)


@pytest.mark.parametrize(("word", "waits"), [("unused", False), ("short", True)])
def test_without_a_successor_a_relay_ends_at_once_or_after_its_time(
    start: Start, word: str, waits: bool
) -> None:
    process = start(word, LINGERING)
    process.relay()
    assert process.end() == 0
    output = process.output.read()
    assert ("waiting" in output, output.endswith("closed\n")) == (waits, True)


def test_a_relay_does_not_wait_if_both_processes_get_sigterm_as_in_a_shutdown(start: Start) -> None:
    process = start("first", LINGERING)
    relay = process.relay()
    process.parent.terminate()
    os.kill(relay, signal.SIGTERM)
    assert process.parent.wait(30) == 0


def test_a_waiting_relay_ends_with_the_last_reservation(start: Start, path: Path) -> None:
    process = start("first", LINGERING)
    process.relay()
    process.parent.terminate()
    assert "waiting" in process.line()
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(f"{path}.clients")
        client.sendall(desired_line(DesiredState()))
        assert process.parent.wait(30) == 0


def container(path: Path) -> IO[bytes]:
    """Stand in for a container: an open descriptor keeps the in-use file alive, as a mount does."""
    return Path(f"{path}.in-use").open("rb")


def assert_that_it_waits(process: Process) -> None:
    """Read the log up to the message about the containers. A relay that ends does not write it."""
    lines = (line for line in iter(process.line, "") if not line.startswith("running"))
    assert next(lines).endswith("next input devices of this machine. End the game.")


def test_without_a_successor_a_relay_ends_with_the_last_container(start: Start, path: Path) -> None:
    process = start("watching", LINGERING)
    process.relay()
    with container(path):
        process.parent.terminate()
        assert_that_it_waits(process)
        with pytest.raises(FileNotFoundError):
            container(path)
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(f"{path}.clients")
            client.sendall(desired_line(DesiredState()))
            assert client.recv(1), "the relay still serves its client"
    assert process.parent.wait(30) == 0


def test_without_a_container_a_relay_does_not_wait(start: Start) -> None:
    process = start("watching", LINGERING)
    process.relay()
    assert process.end() == 0
    assert "waiting" not in process.output.read()


def test_a_late_successor_takes_over_and_waits_for_the_same_container(
    start: Start, path: Path
) -> None:
    first = start("watching", LINGERING)
    first.relay()
    with container(path):
        first.parent.terminate()
        assert_that_it_waits(first)
        second = start("watching", LINGERING)
        second.relay()
        assert first.parent.wait(30) == 0
        container(path).close()
        second.parent.terminate()
        assert_that_it_waits(second)
    assert second.parent.wait(30) == 0


def test_a_replaced_relay_does_not_wait_and_leaves_the_file(start: Start, path: Path) -> None:
    first = start("watching", LINGERING)
    first.relay()
    with container(path):
        start("watching", LINGERING).relay()
        assert first.end() == 0
        container(path).close()


def test_a_relay_that_crashes_while_it_waits_goes_on_waiting(start: Start, path: Path) -> None:
    process = start("watching", LINGERING)
    relay = process.relay()
    with container(path):
        process.parent.terminate()
        assert_that_it_waits(process)
        os.kill(relay, signal.SIGKILL)
        assert_that_it_waits(process)
    assert process.parent.wait(30) == 0


def test_sigterm_between_two_relays_does_not_end_the_mirrors(start: Start, path: Path) -> None:
    signals_itself = "Supervisor._pause = lambda *_: signal.raise_signal(signal.SIGTERM)"
    process = start(
        "watching", LINGERING.replace("sys.exit(", f"import signal\n{signals_itself}\nsys.exit(")
    )
    relay = process.relay()
    with container(path):
        os.kill(relay, signal.SIGKILL)
        assert_that_it_waits(process)
    assert process.parent.wait(30) == 0


def test_a_shutdown_does_not_wait_for_a_container(start: Start, path: Path) -> None:
    process = start("watching", LINGERING)
    relay = process.relay()
    with container(path):
        process.parent.terminate()
        os.kill(relay, signal.SIGTERM)
        assert process.parent.wait(30) == 0


def test_the_in_use_file_is_empty_and_only_its_owner_can_read_it(tmp_path: Path) -> None:
    file = tmp_path / "in-use"
    os.close(in_use.watch(str(file), DescriptorStore()).fd)
    assert (file.stat().st_size, file.stat().st_mode) == (0, 0o100400)
