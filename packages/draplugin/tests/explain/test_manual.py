"""Run every command in the package's docs/deviceclass.md and compare its output with the page."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest
from draplugin._cli import main

PAGE = Path(__file__).parents[2] / "docs/deviceclass.md"
_BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.DOTALL | re.MULTILINE)


def _blocks(kind: str) -> Iterator[str]:
    for block in _BLOCK.finditer(PAGE.read_text()):
        if block[1] == kind:
            yield block[2]


def _commands() -> Iterator[tuple[str, str]]:
    for block in _blocks("console"):
        for part in block.split("$ ")[1:]:
            command, _, output = part.partition("\n")
            yield command, output


def _write_files(folder: Path) -> None:
    for block in _blocks("yaml"):
        name, _, content = block.partition("\n")
        (folder / name.removeprefix("# ")).write_text(content)


COMMANDS = list(_commands())


@pytest.mark.parametrize(("command", "expected"), COMMANDS, ids=[c[0] for c in COMMANDS])
def test_command_prints_output_on_page(
    command: str,
    expected: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.chdir(tmp_path)
    _write_files(tmp_path)
    program, *arguments = shlex.split(command)
    assert program == "draplugin"
    main(arguments)
    assert capsys.readouterr().out == expected


def test_page_covers_all_subcommands() -> None:
    assert {shlex.split(command)[1] for command, _ in COMMANDS} == {"cel", "lint", "explain"}
