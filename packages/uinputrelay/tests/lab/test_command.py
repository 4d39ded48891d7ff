"""The command `uinputrelay mirror`."""

from __future__ import annotations

import json
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from .devices import BTN_EAST, BTN_SOUTH, SYN, Plug, Read, await_events, axis, gamepad, key

pytestmark = pytest.mark.lab


def _start(*arguments: str) -> tuple[subprocess.Popen[str], str]:
    command = [sys.executable, "-m", "uinputrelay", "mirror", *arguments]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    assert process.stdout is not None
    return process, process.stdout.readline().strip()


def _stop(process: subprocess.Popen[str]) -> int:
    process.send_signal(signal.SIGINT)
    process.communicate(timeout=30)
    return process.returncode


def test_a_node_is_mirrored_until_interrupted(plug: Plug, read: Read) -> None:
    source = plug(gamepad())
    process, path = _start(source.path, "--types", "EV_KEY", "--axis", "ABS_RX:fuzz=4,flat=9")
    reader = read(path)
    source.frame(key(BTN_SOUTH, 1), axis(0, 3))
    assert await_events(reader, 2) == [key(BTN_SOUTH, 1), SYN]
    assert (source.absinfo(3).fuzz, source.absinfo(3).flat) == (4, 9)
    assert _stop(process) == 0
    assert (source.absinfo(3).fuzz, source.absinfo(3).flat) == (0, 15)


def test_each_of_two_twins_is_mirrored_by_itself(plug: Plug, read: Read) -> None:
    """Both nodes of an adapter for two players have the same name and phys."""
    sources = [plug(gamepad()), plug(gamepad())]
    commands = [_start(source.path, "--json") for source in sources]
    processes = [process for process, _ in commands]
    states = [json.loads(line) for _, line in commands]
    readers = [read(state["path"]) for state in states]

    def await_connection(connected: bool) -> None:
        for index, process in enumerate(processes):
            assert process.stdout is not None
            while states[index]["connected"] != connected:
                states[index] = json.loads(process.stdout.readline())

    def assert_that_each_reader_has_its_source() -> None:
        for down in (1, 0):
            for source, button in zip(sources, (BTN_SOUTH, BTN_EAST), strict=True):
                source.frame(key(button, down))
            for reader, button in zip(readers, (BTN_SOUTH, BTN_EAST), strict=True):
                assert await_events(reader, 2) == [key(button, down), SYN]

    try:
        await_connection(True)
        assert_that_each_reader_has_its_source()
        for source in sources:
            source.unplug()
        await_connection(False)
        sources = [plug(gamepad()), plug(gamepad())]
        await_connection(True)
        assert_that_each_reader_has_its_source()
    finally:
        statuses = [_stop(process) for process in processes]
    assert statuses == [0, 0]


def test_a_snapshot_of_another_device_is_refused(plug: Plug, tmp_path: Path) -> None:
    stored = tmp_path / "snapshot.json"
    stored.write_text(replace(gamepad(), name="Other Pad").to_json())
    process, path = _start(plug(gamepad()).path, "--from", str(stored))
    process.communicate(timeout=30)
    assert (path, process.returncode) == ("", 1)


def test_each_change_is_printed_as_a_line_of_json(plug: Plug) -> None:
    source = plug(gamepad())
    process, line = _start(source.path, "--json")
    states = [json.loads(line)]
    assert process.stdout is not None
    while not states[-1]["connected"]:
        states.append(json.loads(process.stdout.readline()))
    source.unplug()
    while states[-1]["connected"]:
        states.append(json.loads(process.stdout.readline()))
    assert {(state["path"], state["major"], state["minor"]) for state in states} == {
        (states[0]["path"], 13, states[0]["minor"])
    }
    assert _stop(process) == 0


def test_a_saved_snapshot_is_mirrored_before_the_device_connects(
    plug: Plug, read: Read, tmp_path: Path
) -> None:
    stored = tmp_path / "snapshot.json"
    source = plug(gamepad())
    process, _ = _start(source.path, "--save", str(stored))
    assert _stop(process) == 0
    assert json.loads(stored.read_text())["name"] == "Test Pad"
    source.unplug()
    process, path = _start("--from", str(stored))
    reader = read(path)
    source = plug(gamepad())
    source.frame(key(BTN_SOUTH, 1))
    assert await_events(reader, 2) == [key(BTN_SOUTH, 1), SYN]
    assert _stop(process) == 0
