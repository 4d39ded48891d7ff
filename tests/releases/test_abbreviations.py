"""argparse accepts the beginning of a flag. A new flag must not make a released one ambiguous."""

from collections import defaultdict
from pathlib import Path

import pytest
from kubectl_bluetooth.__main__ import parser

from tools.compatibility import commands, listing

from .conftest import VERSIONS

HERE = Path(__file__).parent
PLUGIN = commands._subcommands(parser())


def flags_by_command(items):
    flags = defaultdict(set)
    for item in items:
        command, _, flag = item.name.rpartition(" ")
        # The installer is a shell script, which accepts no abbreviations.
        if item.kind == "flag" and flag.startswith("--") and not command.startswith("./install"):
            flags[command].add(flag)
    return flags


def abbreviations(flags):
    """Yield each beginning that only one of the flags has, with that flag."""
    for flag in flags:
        for start in (flag[:length] for length in range(3, len(flag))):
            if [other for other in flags if other.startswith(start)] == [flag]:
                yield start, flag


def meaning(command, start, flags):
    program, _, subcommand = command.partition(" ")
    if program == "kubectl-bluetooth" and subcommand:
        start = PLUGIN[subcommand]._spelled_out(start)
    return [start] if start in flags else [flag for flag in flags if flag.startswith(start)]


# An abbreviation that is ambiguous in 0.4.0 can still have a meaning from 0.3.0.
@pytest.mark.parametrize("release", [version for version in VERSIONS if version != "0.2.0"])
def test_each_abbreviation_of_a_release_still_means_the_same_flag(release):
    today = flags_by_command(commands.commands(HERE.parents[1]))
    released = flags_by_command(listing.promised_until(release))
    assert "--player" in released["kubectl-bluetooth claim"]
    changed = [
        f"{command} {start} meant {flag}"
        for command, flags in released.items()
        for start, flag in abbreviations(flags)
        if meaning(command, start, today[command]) != [flag]
    ]
    assert not changed


@pytest.mark.parametrize(
    ("words", "name", "value"),
    [
        ("claim pad --play 2", "player", "2"),
        ("claim pad --p=2", "player", "2"),
        ("claim --players 2", "players", 2),
        ("claim --pre game", "preset", "game"),
        ("use deployment/game --re 5s", "kubectl", ["--request-timeout=5s"]),
        ("use deployment/game --rem", "remove_mounts", True),
    ],
)
def test_an_abbreviation_means_the_older_flag(words, name, value):
    assert getattr(parser().parse_args(words.split()), name) == value
