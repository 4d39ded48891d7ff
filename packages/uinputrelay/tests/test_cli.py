"""The arguments that the command line accepts, and its output without any device."""

from __future__ import annotations

import ctypes
import io
import json
import platform
import socket
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

import inputid
import pytest
import uinputrelay
from inputid import codes
from uinputrelay import Axis, NodeState, Observed, PeripheralState, Snapshot
from uinputrelay import _protocol as protocol
from uinputrelay._cli import _parser, main


def test_the_version_names_inputid_and_python(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as stopped:
        main(["--version"])
    assert stopped.value.code == 0
    output = " ".join(capsys.readouterr().out.split())
    assert output == (
        f"uinputrelay {uinputrelay.__version__} (inputid {inputid.__version__},"
        f" Python {platform.python_version()}, with forward.so)"
    )


def test_types_and_axes_have_the_names_of_the_kernels_header() -> None:
    arguments = (
        "mirror /dev/input/event3 --types EV_KEY,EV_ABS --axis ABS_RX:fuzz=4 --axis ABS_RY:flat=8"
    )
    options = _parser().parse_args(arguments.split())
    assert options.types == {codes.EV_KEY, codes.EV_ABS}
    assert options.axis == [(codes.ABS_RX, Axis(fuzz=4)), (codes.ABS_RY, Axis(flat=8))]


INVALID = {
    "an unknown type": ("--types EV_KEYS", "EV_"),
    "a key as a type": ("--types KEY_A", "EV_"),
    "an unknown axis": ("--axis ABS_Q:fuzz=1", "ABS_"),
    "a negative fuzz": ("--axis ABS_X:fuzz=-1", "fuzz=4"),
    "no setting": ("--axis ABS_X", "fuzz=4"),
    "another field": ("--axis ABS_X:minimum=1", "fuzz=4"),
    "the number of slots": ("--axis ABS_MT_SLOT:fuzz=1", "ABS_MT_SLOT"),
}


@pytest.mark.parametrize(("arguments", "message"), INVALID.values(), ids=INVALID)
def test_invalid_arguments(
    arguments: str, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as stopped:
        main(["mirror", "/dev/input/event3", *arguments.split()])
    assert stopped.value.code == 2
    assert message in capsys.readouterr().err


def test_an_input_node_that_does_not_exist(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["mirror", "/dev/input/event4711"]) == 1
    assert "/dev/input/event4711: No such file or directory" in capsys.readouterr().err


def test_an_invalid_saved_snapshot(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    stored = tmp_path / "snapshot.json"
    stored.write_text("{}")
    assert main(["mirror", "--from", str(stored)]) == 1
    assert "snapshot: Object missing required field `name`" in capsys.readouterr().err


def test_mirror_needs_a_node_or_a_snapshot(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["mirror"]) == 2
    assert "--from" in capsys.readouterr().err


@pytest.mark.parametrize("command", ["mirror", "serve", "status"])
def test_the_help_of_each_command_has_examples(
    command: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as stopped:
        main([command, "--help"])
    assert stopped.value.code == 0
    assert f"\n  uinputrelay {command} " in capsys.readouterr().out


PAD = NodeState(
    Snapshot("Pad", 5, 1, 2, 3), "/dev/input/event7", 13, 71, connected=True, events=12, losses=1
)
BROKEN = NodeState(Snapshot("Remote", 5, 1, 2, 3), error="no room")
OBSERVED = Observed(
    (
        PeripheralState("AA", (PAD, BROKEN)),
        PeripheralState("BB", (), "/dev/input/event9: gone"),
        PeripheralState("CC"),
    ),
    (70,),
    "desired",
)


@pytest.fixture
def relay() -> Iterator[str]:
    """A relay that sends one state to the first peer and closes the connection."""
    with tempfile.TemporaryDirectory(prefix="relay-", dir="/tmp") as folder:
        path = f"{folder}/relay.sock"
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(path)
            listener.listen()
            thread = threading.Thread(target=_send_once, args=(listener,))
            thread.start()
            yield path
            thread.join()


def _send_once(listener: socket.socket) -> None:
    peer, _ = listener.accept()
    with peer:
        peer.sendall(protocol.observed_line(OBSERVED))


def test_status_prints_a_line_for_each_mirror(
    relay: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["status", "--socket", relay]) == 0
    assert capsys.readouterr().out.splitlines() == [
        "AA /dev/input/event7 connected, 12 events, 1 losses, 'Pad'",
        "AA no mirror disconnected, 0 events, 0 losses, 'Remote', error: no room",
        "BB error: /dev/input/event9: gone",
        "CC has no input node yet",
        "13:70 is reserved and occupied by a placeholder",
    ]


def test_status_prints_the_whole_observed_state_as_json(
    relay: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["status", "--socket", relay, "--json"]) == 0
    assert Observed.from_mapping(json.loads(capsys.readouterr().out)) == OBSERVED


def test_status_without_a_relay(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["status", "--socket", str(tmp_path / "none.sock")]) == 1
    assert capsys.readouterr().err.startswith("uinputrelay: ")


def test_a_socket_in_a_missing_folder_is_named(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "missing" / "relay.sock"
    assert main(["serve", "--socket", str(path)]) == 1
    assert capsys.readouterr().err == f"uinputrelay: {path}: No such file or directory\n"


@pytest.mark.parametrize("arguments", [["mirror", "/dev/null"], ["serve", "--socket", "unused"]])
def test_a_32_bit_system_is_refused(arguments, monkeypatch, capsys):
    monkeypatch.setattr("ctypes.c_long", ctypes.c_int32)
    assert main(arguments) == 1
    assert "32-bit system" in capsys.readouterr().err


def test_status_survives_a_latin_1_terminal(relay: str, monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = io.TextIOWrapper(io.BytesIO(), "latin-1", write_through=True)
    monkeypatch.setattr(sys, "stdout", terminal)
    monkeypatch.setattr("uinputrelay._cli._describe", lambda _: "Küche リモコン")
    assert main(["status", "--socket", relay]) == 0
    assert "Küche ????".encode("latin-1") in terminal.buffer.getvalue()
