"""The command ``inputid``: its output, its error messages and its exit status."""

from __future__ import annotations

import io
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from inputid import __version__
from inputid import _cli as cli

from .test_dumps import EVEMU, LIBINPUT, PROC_32, PROC_64

Capture = pytest.CaptureFixture[str]


@pytest.fixture
def gamepad(tmp_path: Path) -> Path:
    """A copied sysfs directory of a gamepad."""
    directory = tmp_path / "input3"
    (directory / "capabilities").mkdir(parents=True)
    for name, text in {"ev": "b", "key": "7cdb000000000000 0 0 0 0", "abs": "3003f"}.items():
        (directory / "capabilities" / name).write_text(f"{text}\n")
    (directory / "name").write_text("Gamepad\x1b[31m\n")
    return directory


@pytest.fixture
def dump(tmp_path: Path) -> Path:
    file = tmp_path / "devices"
    file.write_text(PROC_64)
    return file


def test_a_directory_is_printed_in_the_format_of_udevadm(gamepad: Path, capsys: Capture) -> None:
    assert cli.main([str(gamepad)]) == 0
    out, err = capsys.readouterr()
    assert out == "# Gamepad?[31m\nE: ID_INPUT=1\nE: ID_INPUT_JOYSTICK=1\n\n"
    assert err == ""


def test_a_dump_prints_every_device(dump: Path, capsys: Capture) -> None:
    assert cli.main(["--from", str(dump)]) == 0
    assert capsys.readouterr().out == (
        "P: /devices/virtual/misc/uhid/0005:0171:0421.0003/input/input4\n"
        "N: input/event4\n"
        "# AR Keyboard\n"
        "E: ID_INPUT=1\nE: ID_INPUT_KEY=1\nE: ID_INPUT_KEYBOARD=1\n\n"
        "P: /devices/virtual/misc/uhid/0005:0171:0421.0003/input/input5\n"
        "N: input/event5\n"
        "# AR\n"
        "E: ID_INPUT=1\n\n"
    )


@pytest.mark.parametrize("text", [PROC_64, EVEMU, LIBINPUT], ids=["proc", "evemu", "libinput"])
def test_standard_input_is_recognised(
    text: str, capsys: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))
    assert cli.main(["--from", "-"]) == 0
    assert "E: ID_INPUT=1\n" in capsys.readouterr().out


def test_systemd_selects_the_release_whose_rules_apply(tmp_path: Path, capsys: Capture) -> None:
    file = tmp_path / "tablet-pad.evemu"
    file.write_text(
        "N: Tablet pad\nI: 0003 28bd 091b 0100\nB: 00 07\nB: 01" + " 00" * 32 + " 03\nB: 02 00 01\n"
    )
    assert cli.main(["--from", str(file), "--systemd", "252"]) == 0
    old = capsys.readouterr().out
    assert cli.main(["--from", str(file)]) == 0
    new = capsys.readouterr().out
    assert old == "# Tablet pad\nE: ID_INPUT=1\nE: ID_INPUT_KEY=1\n\n"
    assert new == "# Tablet pad\nE: ID_INPUT=1\nE: ID_INPUT_TABLET=1\nE: ID_INPUT_TABLET_PAD=1\n\n"


def test_word_bits_sets_the_word_size_of_a_dump(tmp_path: Path, capsys: Capture) -> None:
    file = tmp_path / "devices"
    file.write_text(PROC_32.split("\n\n")[1])
    assert cli.main(["--from", str(file), "--word-bits", "32"]) == 0
    assert "E: ID_INPUT_JOYSTICK=1\n" in capsys.readouterr().out


def test_json_prints_one_object_per_line(gamepad: Path, dump: Path, capsys: Capture) -> None:
    assert cli.main([str(gamepad), "--from", str(dump), "--json"]) == 0
    first, second, third = (json.loads(line) for line in capsys.readouterr().out.splitlines())
    assert first == {
        "name": "Gamepad\x1b[31m",
        "path": "",
        "node": "",
        "classes": ["joystick"],
        "properties": {"ID_INPUT": "1", "ID_INPUT_JOYSTICK": "1"},
        "capabilities": {
            "ev": "b",
            "key": "7cdb000000000000 0 0 0 0",
            "abs": "3003f",
            "id": [0, 0, 0, 0],
        },
    }
    assert second["classes"] == ["key", "keyboard"]
    assert third["classes"] == []


def test_explain_prints_the_effect_of_each_rule(gamepad: Path, capsys: Capture) -> None:
    assert cli.main([str(gamepad), "--explain"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[3].startswith("# accelerometer: no change  (")
    assert any(line.startswith("# absolute: +joystick  (") for line in lines)


def test_explain_in_json_has_a_summary_and_an_example_for_each_rule(
    gamepad: Path, capsys: Capture
) -> None:
    assert cli.main([str(gamepad), "--explain", "--json"]) == 0
    steps = {step["rule"]: step for step in json.loads(capsys.readouterr().out)["explain"]}
    assert steps["absolute"]["added"] == ["joystick"]
    assert steps["absolute"]["facts"]["joystick_buttons"] == 11
    assert all(step["example"] and step["summary"] for step in steps.values())


def test_each_error_is_one_line_and_the_other_devices_are_printed(
    gamepad: Path, tmp_path: Path, capsys: Capture
) -> None:
    plain = tmp_path / "plain"
    plain.write_text("hello\n")
    missing = tmp_path / "missing"
    unknown = "neither /proc/bus/input/devices, evtest, evemu-describe nor libinput record"
    arguments = [str(missing), "/dev/null", str(tmp_path), str(plain), str(gamepad)]
    assert cli.main([*arguments, "--from", str(plain), "--from", str(missing)]) == 1
    out, err = capsys.readouterr()
    assert out.count("E: ID_INPUT=1\n") == 1
    assert err.splitlines() == [
        f"inputid: {missing}: No such file or directory",
        "inputid: /dev/null: not an input device",
        f"inputid: {tmp_path}: not an input device",
        f"inputid: {plain}: not a device node or directory (to read a dump, use --from)",
        f"inputid: {plain}: {unknown}: 'hello'",
        f"inputid: {missing}: No such file or directory",
    ]


def test_control_characters_in_a_path_are_replaced_in_error_messages(
    tmp_path: Path, capsys: Capture
) -> None:
    assert cli.main([str(tmp_path / "a\nb\x1b[2J")]) == 1
    assert capsys.readouterr().err.count("\n") == 1


def test_the_error_for_a_node_without_permission_suggests_its_sysfs_directory(
    tmp_path: Path, capsys: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "null").mkdir()
    monkeypatch.setattr(cli, "CLASS_DIRECTORY", str(tmp_path))

    def refuse(path: str) -> int:
        raise PermissionError(13, os.strerror(13), path)

    monkeypatch.setattr("inputid._sources.open_node", refuse)
    assert cli.main(["/dev/null"]) == 1
    assert capsys.readouterr().err == (
        f"inputid: /dev/null: Permission denied (try {tmp_path}/null, which needs no permission)\n"
    )


def test_all_reads_the_event_devices_of_sysfs_in_numeric_order(
    gamepad: Path, tmp_path: Path, capsys: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    directory = tmp_path / "class"
    for name in ("event10", "event9", "mice", "eventful"):
        (directory / name).mkdir(parents=True)
        (directory / name / "device").symlink_to(gamepad)
    monkeypatch.setattr(cli, "CLASS_DIRECTORY", str(directory))
    assert [Path(path).name for path in cli._event_paths()] == ["event9", "event10"]
    assert cli.main(["--all"]) == 0
    assert capsys.readouterr().out.count("E: ID_INPUT_JOYSTICK=1\n") == 2


def test_all_falls_back_to_dev_input_and_reports_when_neither_is_readable(
    tmp_path: Path, capsys: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cli, "CLASS_DIRECTORY", str(tmp_path / "none"))
    monkeypatch.setattr(cli, "NODE_DIRECTORY", str(tmp_path))
    (tmp_path / "event2").touch()
    assert cli._event_paths() == [str(tmp_path / "event2")]
    monkeypatch.setattr(cli, "NODE_DIRECTORY", str(tmp_path / "neither"))
    assert cli.main(["--all"]) == 1
    assert "cannot read" in capsys.readouterr().err


def test_all_says_that_a_machine_has_no_devices(
    tmp_path: Path, capsys: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cli, "CLASS_DIRECTORY", str(tmp_path))
    assert cli.main(["--all"]) == 1
    assert capsys.readouterr().err == "inputid: this machine has no event devices\n"


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ([], "specify a device node, a sysfs directory, --all or --from FILE"),
        (["--systemd", "251", "x"], "systemd 251 is not supported"),
        (["--systemd", "new", "x"], "invalid literal"),
        (["--word-bits", "16", "x"], "invalid choice"),
    ],
)
def test_the_exit_status_is_2_for_wrong_usage(
    arguments: list[str], message: str, capsys: Capture
) -> None:
    with pytest.raises(SystemExit) as exit_info:
        cli.main(arguments)
    assert exit_info.value.code == 2
    assert message in capsys.readouterr().err


def run(*arguments: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "inputid", *arguments]
    return subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)


def test_the_command_runs_as_a_module() -> None:
    done = run("--from", "-", stdin=PROC_64)
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.count("E: ID_INPUT=1\n") == 2
    assert run("--version").stdout == f"inputid {__version__}\n"


def test_a_closed_pipe_causes_no_error_message(dump: Path) -> None:
    dump.write_text(PROC_64 * 2000)
    command = f"{sys.executable} -m inputid --from {dump} | head -n 1"
    done = subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=False)
    assert done.stdout.count("\n") == 1
    assert done.stderr == ""


def test_ctrl_c_has_its_own_exit_status(monkeypatch: pytest.MonkeyPatch, capsys: Capture) -> None:
    def interrupt(_: object) -> int:
        raise KeyboardInterrupt

    monkeypatch.setattr(cli, "run", interrupt)
    assert cli.main(["--from", "-"]) == 130
    assert capsys.readouterr().err == ""


def test_the_nodes_of_this_machine_are_not_opened_for_a_dump(tmp_path, monkeypatch) -> None:
    (tmp_path / "dump").write_text(PROC_64.replace("ABS=100000000", "ABS=3"))
    monkeypatch.setattr("inputid._sources.open_node", pytest.fail)
    assert cli.main(["--from", str(tmp_path / "dump")]) == 0
