"""Decide which sessions of nox a command runs, and what they need on this machine."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from pathlib import Path

from tools import needs

from .shards import shards

ROOT = Path(__file__).parents[2]
# Label in the output -> arguments of nox. The jobs of a stage run at the same time.
Stage = dict[str, list[str]]
_UNITS = {"checks": ["-s", "lint", "types"], "units": ["-s", "units"]}
# The virtual machine has a stage of its own, because on a busy host the guest is too slow: its
# kernel gives up a Bluetooth radio that does not answer within 2 s.
STAGES: dict[str, list[Stage]] = {
    "units": [_UNITS],
    "quick": [
        {"builds": ["-s", "builds"], **_UNITS, "api": ["-s", "api", "--", "--tier=quick"]},
        {"vm": ["-s", "e2e", "--", "--tier=quick"]},
    ],
    "full": [
        {
            "builds": ["-s", "builds", "image-tests", "--", "--tier=full"],
            "checks": ["-s", "lint", "types", "docs", "repository"],
            "wheels": ["-s", "tests", "tests-oldest"],
            "api": ["-s", "api"],
        },
        {"vm": ["-s", "e2e"]},
    ],
}
# The end of an argument for nox or pytest -> the key of `needs.EXTRAS` for it.
_EXTRAS = {"arm64": "arm64", "image-tests": "arm64", "package": "arm64", "web": "browser"}


def stages(arguments: list[str]) -> list[Stage]:
    """Return the stages for the arguments of `./dev test`: [TIER] [FOR NOX] [-- FOR PYTEST]."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    words = list(itertools.takewhile(lambda word: not word.startswith("-"), arguments[:end]))
    for_nox, for_pytest = arguments[len(words) : end], arguments[end + 1 :]
    tiers = _tiers(words)
    planned: list[Stage]
    if for_pytest and tiers == ["units"]:
        planned = [{"units": ["-s", "units", "--", *for_pytest]}]
    elif for_pytest:
        anywhere = not words and any(map(_names_tests, for_pytest))
        selection = [] if anywhere else [f"--tier={tier}" for tier in tiers]
        planned = [{"pytest": ["-s", "pytest", "--", *selection, *for_pytest]}]
    elif tiers[-1] in STAGES:
        planned = STAGES[tiers[-1]]
    else:
        options = {name: [f"--tier={name}", *shards()[name].options] for name in tiers}
        planned = [{name: ["-s", "long", "--", *options[name]]} for name in tiers]
    return [{label: [*for_nox, *job] for label, job in stage.items()} for stage in planned]


def _tiers(words: list[str]) -> list[str]:
    """Return the tiers for the words after `./dev test`; exit if one is unknown."""
    match words:
        case []:
            return ["quick"]
        case ["units"] | ["quick"]:
            return words
        case ["full"]:
            return ["quick", "full"]
        case ["long", *names] if set(names) <= shards().keys():
            return names or list(shards())
    accepted = f"{', '.join(STAGES)}, long, or long with any of: {', '.join(shards())}"
    raise SystemExit(
        f"dev: unknown tier: {' '.join(words)}. Accepted: {accepted}. Options of pytest follow --."
    )


def _names_tests(argument: str) -> bool:
    """Return whether an argument of pytest selects tests by their name or path."""
    return argument.startswith("-k") or (ROOT / argument.partition("::")[0]).exists()


def extras(words: Sequence[str]) -> list[needs.Need]:
    """Return what these arguments of nox and pytest need beyond the lab."""
    named = [shard for name, shard in shards().items() if {name, f"--tier={name}"} & {*words}]
    keys = [key for shard in named for key in shard.needs]
    keys += [key for end, key in _EXTRAS.items() if any(word.endswith(end) for word in words)]
    keys += ["stock" for word in words if "tests/stock" in word]
    return [need for key in keys for need in needs.EXTRAS[key]]
