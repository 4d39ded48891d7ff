"""`harness.vm.machines` reports the results of programs, and how a guest died.

A script that speaks the agent's protocol replaces the guest here. test_real_vm.py boots a real one.
"""

from __future__ import annotations

import sys
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from harness.vm import accelerator, machines, qemu, root, shipped
from harness.vm.recipe import RECIPES

# Replaces QEMU: listens on the agent's socket and runs the script of the test.
FAKE_GUEST = """
import base64, json, socket, sys, time
server = socket.socket(socket.AF_UNIX); server.bind(sys.argv[1]); server.listen()
line, _ = server.accept()
console = open(sys.argv[2], "a", buffering=1)
def send(**message): line.sendall(json.dumps(message).encode() + b"\\n")
def text(data): return base64.b64encode(data).decode()
def receive():
    pending = b""
    while chunk := line.recv(65536):
        send(event="read", bytes=len(chunk))
        *whole, pending = (pending + chunk).split(b"\\n")
        yield from map(json.loads, whole)
messages = receive()
runs = (message for message in messages if message["op"] == "run")
def finish():
    for message in messages:
        if message["op"] == "poweroff": sys.exit()
        if message["op"] == "run": send(event="exit", id=message["id"], status=0)
send(event="ready", kernel="7.2", python="3.14", time=0)
send(event="exit", id=next(runs)["id"], status=0)  # the shared folders
SCRIPT
"""


@contextmanager
def guest(
    monkeypatch: pytest.MonkeyPatch,
    folder: Path,
    script: str,
    under_kvm: str | None = None,
    **options: Any,
) -> Iterator[machines.Machine]:
    program = folder / "fake-guest.py"
    program.write_text(FAKE_GUEST.replace("SCRIPT", textwrap.dedent(script)))
    (folder / "initramfs").write_bytes(b"")
    rootfs = root.Root("forky", RECIPES["forky"], folder)
    monkeypatch.setattr(root, "build", lambda _name: rootfs)
    monkeypatch.setattr(shipped, "programs", dict)
    monkeypatch.setattr(accelerator, "best", lambda _root: "tcg" if under_kvm is None else "kvm")
    monkeypatch.setenv("XDG_CACHE_HOME", str(folder))

    def command(boot, accelerator: str) -> list[str]:
        fake = [sys.executable, str(program), f"{boot.work}/agent", str(boot.console_log)]
        if accelerator == "kvm":
            # The script gets the console as $0, and the command of the fake guest as "$@".
            return ["sh", "-c", under_kvm or "exit 1", str(boot.console_log), *fake]
        return fake

    monkeypatch.setattr(qemu, "_command", command)
    with machines.boot(results=folder / "results", **options) as machine:
        yield machine


@pytest.mark.parametrize(
    "program",
    [
        "exit 1",
        "echo 'KVM internal error. Suberror: 1' >&2; exec sleep 600",
        pytest.param("exec sleep 600", id="no output"),
        pytest.param('echo "[0.1] a warning" >"$0"; exec sleep 600', id="a warning and a hang"),
    ],
)
def test_the_guest_is_booted_with_tcg_if_kvm_does_not_work(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, program: str
) -> None:
    monkeypatch.setattr(accelerator, "FIRST_OUTPUT_SECONDS", 0.5)
    (tmp_path / "results/vm").mkdir(parents=True)
    (tmp_path / "results/vm/console.log").write_text(f"an earlier boot\n{accelerator.STARTED}\n")
    with guest(monkeypatch, tmp_path, "finish()", under_kvm=program) as machine:
        assert machine.run(["program"]).status == 0
        assert accelerator.kvm_failed()


def test_a_kernel_that_boots_without_any_message_counts_as_working_kvm(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    lines = (machines.GUEST / "init").read_text().splitlines()
    first_command = next(line for line in lines if not line.startswith("#"))
    quiet_boot = f'{first_command} >"$0"; exec "$@"'
    with guest(monkeypatch, tmp_path, "finish()", under_kvm=quiet_boot) as machine:
        assert machine.run(["program"]).status == 0
        assert not accelerator.kvm_failed()


def test_kvm_is_tried_again_after_a_reboot_of_the_host(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert not accelerator.kvm_failed()
    accelerator.remember_failure()
    assert accelerator.kvm_failed()
    monkeypatch.setattr(accelerator, "BOOT_ID", tmp_path / "boot_id")
    accelerator.BOOT_ID.write_text("another boot")
    assert not accelerator.kvm_failed()


def test_the_result_of_a_program_has_its_status_and_both_outputs(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    script = """
        run = next(runs)
        send(event="output", id=run["id"], stream="stdout", data=text(b"seen "))
        send(event="output", id=run["id"], stream="stderr", data=text(b"complaint"))
        send(event="output", id=run["id"], stream="stdout", data=text(b"live"))
        send(event="exit", id=run["id"], status=7)
        finish()
    """
    seen: list[tuple[str, bytes]] = []
    with guest(monkeypatch, tmp_path, script) as machine:
        done = machine.run(["program"], sink=lambda *chunk: seen.append(chunk))
    assert (done.status, done.stdout, done.stderr) == (7, "seen live", "complaint")
    assert seen == [("stdout", b"seen "), ("stderr", b"complaint"), ("stdout", b"live")]
    with pytest.raises(AssertionError, match="program ended with 7\nseen livecomplaint"):
        done.check()


def test_the_status_after_a_signal_is_that_of_a_shell(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    script = """
        send(event="exit", id=next(runs)["id"], status=-11)
        finish()
    """
    with guest(monkeypatch, tmp_path, script) as machine:
        assert machine.run(["program"]).status == 128 + 11


def test_a_program_is_ended_after_its_timeout(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    script = """
        number = next(runs)["id"]
        ends = (message for message in messages if message["op"] == "signal")
        send(event="exit", id=number, status=-next(ends)["signal"])
        finish()
    """
    with guest(monkeypatch, tmp_path, script) as machine:
        done = machine.run(["sleep", "1000"], timeout=0.1)
    assert (done.timed_out, done.status) == (True, 128 + 15)


def test_the_error_after_a_panic_has_the_message_of_the_kernel(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    script = """
        next(runs)
        console.write("[ 9.0] Kernel panic - not syncing: Fatal exception\\n")
    """
    with (
        pytest.raises(machines.GuestDiedError, match="Fatal exception") as caught,
        guest(monkeypatch, tmp_path, script) as machine,
    ):
        machine.run(["program"])
    assert caught.value.reason.startswith("the guest exited (kernel error)")
    assert caught.value.logs == tmp_path / "results/vm"


def test_a_guest_that_sends_no_messages_is_reported_as_hanging(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    # The console has its line before the agent is ready, and the silence only counts from then on.
    ready = 'send(event="ready"'
    program = FAKE_GUEST.replace(ready, f'console.write("the last line\\n")\n{ready}')
    monkeypatch.setattr(sys.modules[__name__], "FAKE_GUEST", program)
    script = "time.sleep(60)"
    with (
        pytest.raises(machines.GuestDiedError, match="the guest hangs: no message") as caught,
        guest(monkeypatch, tmp_path, script, silence_seconds=0.1) as machine,
    ):
        machine.run(["program"])
    assert caught.value.excerpt == "the last line"


def test_a_crash_of_the_kernel_during_the_boot_is_reported_although_a_second_boot_would_work(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    crash = f"""
import pathlib
crashed = pathlib.Path({str(tmp_path / "crashed")!r})
if not crashed.exists():
    crashed.touch()
    console.write("[ 1.7] Kernel panic - not syncing: Fatal exception in interrupt\\n")
    sys.exit()
"""
    ready = 'send(event="ready"'
    program = FAKE_GUEST.replace(ready, crash + ready)
    monkeypatch.setattr(sys.modules[__name__], "FAKE_GUEST", program)
    with (
        pytest.raises(machines.GuestDiedError, match="Fatal exception in interrupt"),
        guest(monkeypatch, tmp_path, "finish()"),
    ):
        pytest.fail("the guest was booted again")


def test_a_guest_that_does_not_boot_is_reported_after_the_timeout(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    # The console has its line before the socket exists, and the timeout only counts from then on.
    program = FAKE_GUEST.replace("server = socket", "SCRIPT\nserver = socket").split("def send")[0]
    monkeypatch.setattr(sys.modules[__name__], "FAKE_GUEST", f"{program}time.sleep(60)")
    script = 'print("stuck here", file=open(sys.argv[2], "a"), flush=True)'
    with (
        pytest.raises(machines.GuestDiedError, match="did not boot within 1 s") as caught,
        guest(monkeypatch, tmp_path, script, boot_seconds=1),
    ):
        pytest.fail("there is no guest to run anything in")
    assert caught.value.excerpt == "stuck here"


def test_the_error_when_qemu_does_not_start_has_the_message_of_qemu(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(
        sys.modules[__name__], "FAKE_GUEST", "raise SystemExit('qemu: no such machine')#SCRIPT"
    )
    with (
        pytest.raises(machines.GuestDiedError, match="QEMU did not start; qemu: no such machine"),
        guest(monkeypatch, tmp_path, ""),
    ):
        pytest.fail("there is no guest to run anything in")
