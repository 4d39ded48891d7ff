"""What a person at a terminal sees while a command waits, and when it fails."""

import sys

import pytest
from kubectl_bluetooth.__main__ import _fail
from kubectl_bluetooth.terminal import WAITING, Terminal

MESSAGE = "The pod of deployment games/retroarch cannot start, because its claim was deleted."


@pytest.fixture
def narrow_terminal(monkeypatch, capsys):
    monkeypatch.setenv("COLUMNS", "40")
    monkeypatch.setattr(type(sys.stderr), "isatty", lambda _: True)


@pytest.mark.usefixtures("narrow_terminal")
def test_two_waits_in_a_row_show_their_text_once(capsys):
    terminal = Terminal()
    terminal.wait()
    terminal.wait()
    assert capsys.readouterr().err == WAITING


@pytest.mark.usefixtures("narrow_terminal")
def test_an_error_on_a_terminal_is_wrapped_between_its_words(capsys):
    assert _fail(MESSAGE, 3) == 3
    shown = capsys.readouterr().err.rpartition("\r")[2]
    assert shown.split() == MESSAGE.split()
    assert max(map(len, shown.splitlines())) <= 40


def test_an_error_in_a_pipe_stays_on_one_line(capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "40")
    _fail(MESSAGE, 3)
    assert capsys.readouterr().err == f"{MESSAGE}\n"


@pytest.mark.parametrize("show", [lambda text: _fail(text, 1), lambda text: Terminal().say(text)])
def test_no_message_repeats_a_control_character(show, capsys):
    show("No device is called Red\x1b[31m\x9b\u202e.\n    kubectl bluetooth list")
    assert capsys.readouterr().err == "No device is called Red [31m .\n    kubectl bluetooth list\n"
