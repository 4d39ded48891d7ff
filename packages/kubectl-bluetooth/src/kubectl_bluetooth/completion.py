"""Shell completion by the protocol of kubectl: it runs `kubectl_complete-bluetooth WORDS...`.

The last word is the one to complete, and can be empty. The output has one completion per line, with
a tab before its description, and ends with a directive of Cobra for the shell.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator, Mapping, Sequence

from .__main__ import parser
from .kubectl import Kubectl, KubectlError
from .shared.objects import ADAPTERS, PERIPHERALS

NO_FILES = ":4"  # Cobra's ShellCompDirectiveNoFileComp
# The objects whose names complete the value of an option or argument.
_KINDS = {"adapter": ADAPTERS, "device": PERIPHERALS, "devices": PERIPHERALS}


def main() -> int:
    """Print the completions for the arguments of this process."""
    *words, last = sys.argv[1:] or [""]
    has_files = words[:1] in (["backup"], ["restore"], ["import"]) and not last.startswith("-")
    print(*completions(words, last), ":0" if has_files else NO_FILES, sep="\n")
    return 0


def completions(words: Sequence[str], last: str) -> Iterator[str]:
    """Yield the completions of the last word after the other words."""
    commands = next(
        action for action in parser()._actions if isinstance(action, argparse._SubParsersAction)
    )
    if not words:
        for command in commands._choices_actions:
            if command.dest.startswith(last):
                yield f"{command.dest}\t{command.help}"
    elif words[0] in commands.choices:
        yield from _arguments(commands.choices[words[0]], words[1:], last)


def _arguments(command: argparse.ArgumentParser, words: Sequence[str], last: str) -> Iterator[str]:
    options = command._option_string_actions
    previous = options.get(words[-1]) if words else None
    if previous is not None and previous.nargs != 0:
        yield from _values(previous, options, words, last)
    elif last.startswith("-"):
        for option, action in options.items():
            if option.startswith(last) and action.help != argparse.SUPPRESS:
                yield f"{option}\t{action.help}"
    else:
        for action in command._get_positional_actions():
            yield from _values(action, options, words, last)


def _values(
    action: argparse.Action, options: Mapping[str, argparse.Action], words: Sequence[str], last: str
) -> Iterator[str]:
    """Yield the values of an option or argument. kubectl completes names and its own options."""
    if action.choices:
        yield from (choice for choice in map(str, action.choices) if choice.startswith(last))
        return
    selected = list(_kubectl_options(options, words))
    if action.dest == "kubectl":
        arguments = ["get", "pods", *selected, last]
    elif action.dest in _KINDS:
        arguments = ["get", *selected, _KINDS[action.dest], last]
    else:
        return
    try:
        *found, _directive = Kubectl().run("__complete", *arguments).splitlines()
    except KubectlError:
        return
    yield from found


def _kubectl_options(options: Mapping[str, argparse.Action], words: Sequence[str]) -> Iterator[str]:
    """Yield the options for kubectl in these words, so that the names are of the right cluster."""
    for index, word in enumerate(words):
        if word in options and options[word].dest == "kubectl":
            has_value = options[word].nargs != 0
            yield from words[index : index + 1 + has_value]
