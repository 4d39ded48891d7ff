"""List the verbs and flags of ./install."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .listing import Item


def words(repository: Path) -> Iterator[Item]:
    """Yield each verb and flag that the help of ./install names and that the script accepts."""
    script = repository / "install"
    for item in of_help(subprocess.check_output([script, "--help"], text=True)):
        arguments = [*item.name.split()[1:], *(["value"] if item.detail else [])]
        # The script parses its arguments in order, and exits at --help before it changes anything.
        if subprocess.run([script, *arguments, "--help"], capture_output=True).returncode == 0:
            yield item


def of_help(text: str) -> Iterator[Item]:
    """Yield the verbs and flags that the help text of ./install lists.

    In that text, two or more spaces come before each description.
    """
    for command in re.findall(r"^  (\./install(?: [a-z][a-z-]*)?)(?= |$)", text, re.MULTILINE):
        yield Item("command", command)
    for flag, argument in re.findall(r"^  (--[a-z-]+)( \[?[A-Z])?", text, re.MULTILINE):
        yield Item("flag", f"./install {flag}", "VALUE" if argument else "")
