"""Shell completion for the plugin. kubectl requests it with `kubectl_complete-bluetooth WORDS...`.

The last word is the word to complete, and can be empty. The output lists one completion per line,
with a tab before its description. Its last line is a directive for the shell, in the format of
Cobra, kubectl's command line library.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator, Mapping, Sequence

from .arguments import parser
from .arguments.workloads import DISCOVERY
from .cluster.kubectl import Kubectl, KubectlError
from .model.kinds.adapters import ADAPTERS
from .model.kinds.peripherals import PERIPHERALS

NO_FILES = ":4"  # Cobra's ShellCompDirectiveNoFileComp
# The name of an option or argument -> the kind of object whose names complete its value.
_KINDS = {"adapter": ADAPTERS, "device": PERIPHERALS, "devices": PERIPHERALS}


def main() -> int:
    """Print the shell completions for the last word in sys.argv, one per line, and return 0.

    A final line tells the shell whether to offer file names too.
    """
    *words, last = sys.argv[1:] or [""]
    has_files = words[:1] in (["backup"], ["restore"], ["import"]) and not last.startswith("-")
    print(*completions(words, last), ":0" if has_files else NO_FILES, sep="\n")
    return 0


def completions(words: Sequence[str], last: str) -> Iterator[str]:
    """Yield the shell completions for the unfinished word `last`, which follows `words`."""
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
    """Yield the completions of `last` within one command: option names, or possible values."""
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
    """Yield the possible values of an option or argument that complete the word `last`.

    Fixed choices come from the parser. `kubectl __complete` supplies the names of objects and the
    values of kubectl's own options.
    """
    if action.choices:
        yield from (choice for choice in map(str, action.choices) if choice.startswith(last))
        return
    if action.dest == "discovery":
        *earlier, start = last.split(",")
        fitting = (word for word in DISCOVERY if word.startswith(start) and word not in earlier)
        yield from (",".join((*earlier, word)) for word in fitting)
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
    """Yield kubectl's own options, such as --context, and their values from the typed words.

    The caller passes them to kubectl, so that the completed names come from the right cluster.
    """
    for index, word in enumerate(words):
        if word in options and options[word].dest == "kubectl":
            has_value = options[word].nargs != 0
            yield from words[index : index + 1 + has_value]
