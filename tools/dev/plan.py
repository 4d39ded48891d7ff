"""Decide which sessions of nox a command runs, and what they need on this machine."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from tools import needs

from .shards import ALL, LAB, ONE_CORE, QUICK, RELEASE, Shard, shards

ROOT = Path(__file__).parents[2]


class Stage(NamedTuple):
    """A group of nox jobs that may run at the same time."""

    # The label of each job in the output -> the arguments of nox.
    jobs: dict[str, list[str]]
    # The largest number of jobs that run at the same time, or None for all.
    at_once: int | None = None


class Request(NamedTuple):
    """The parsed arguments of `./dev test`: [TIER [SHARD ...]] [FOR NOX] [-- FOR PYTEST]."""

    # The shards to run. There are none if the arguments of pytest select tests by name or path.
    shards: dict[str, Shard]
    for_nox: list[str]
    for_pytest: list[str]

    @property
    def is_quick(self) -> bool:
        """Whether this request runs only the tests of `./dev test`."""
        return list(self.shards) == [QUICK]

    @property
    def prefers_uml(self) -> bool:
        """Whether this request boots guests that may run under User-Mode Linux."""
        return any(shard.uses == LAB for shard in self.shards.values())

    @property
    def boots_a_guest(self) -> bool:
        """Whether this request is certain to need the virtual machine."""
        return any(shard.has_guest for shard in self.shards.values())

    @property
    def has_options(self) -> bool:
        """Whether there are further arguments for nox or pytest."""
        return bool(self.for_nox or self.for_pytest)


# A guest under User-Mode Linux waits for more than half of its time, so five fill two cores. Each
# needs about 1.2 GB of memory with its control plane, and takes 2 GB if they are free.
_USUAL_AT_ONCE = 5
_GIGABYTES_FOR_MORE = 2.5
# The end of an argument for nox or pytest -> the key of `needs.EXTRAS` for it.
_EXTRAS = {"arm64": "arm64", "package": "arm64"}


def parse(arguments: list[str]) -> Request:
    """Return the request for the arguments of `./dev test`; exit if they name an unknown tier."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    words = list(itertools.takewhile(lambda word: not word.startswith("-"), arguments[:end]))
    for_nox = arguments[len(words) : end]
    for_pytest = arguments[end + 1 :]
    names_tests = any(map(_names_tests, for_pytest))
    if not words:
        return Request({} if names_tests else {QUICK: shards()[QUICK]}, for_nox, for_pytest)
    tier, *names = words
    known = {name: shard for name, shard in shards().items() if shard.tier == tier}
    if not known or not known.keys() >= set(names):
        raise SystemExit(_unknown(words))
    if names_tests and not names:
        raise SystemExit(
            "dev: each shard runs alone, and fails if none of its tests is selected. Name the"
            f' shard, as in "./dev test all radio -- -k sleep", or leave out "{tier}".'
        )
    chosen = {name: shard for name, shard in known.items() if name in names or not names}
    return Request(chosen, for_nox, for_pytest)


def _unknown(words: list[str]) -> str:
    lines = [f"dev: unknown tier or shard: {' '.join(words)}. The commands are:", "  ./dev test"]
    for tier in (ALL, RELEASE):
        names = (name for name, shard in shards().items() if shard.tier == tier)
        lines.append(f"  ./dev test {tier} [{' '.join(names)}]")
    return "\n".join([*lines, "Options of pytest follow --."])


def stages(
    request: Request, *, uml: bool = False, cores: int = 2, gigabytes: float = 8
) -> list[Stage]:
    """Return the stages for a request. `uml` says whether its guests run under User-Mode Linux.

    A guest in QEMU gets a stage of its own, because it is too slow on a busy host: its kernel gives
    up on a Bluetooth radio that does not answer within 2 s.
    """
    single_core = {ONE_CORE, LAB} if uml else {ONE_CORE}
    alone = []
    side_by_side: dict[str, list[str]] = {}
    for name, shard in request.shards.items():
        jobs = _jobs(name, shard, request.for_pytest)
        if shard.uses in single_core:
            side_by_side |= jobs
        else:
            alone.append(Stage(jobs))
    fit_in_memory = max(_USUAL_AT_ONCE, int(gigabytes / _GIGABYTES_FOR_MORE))
    planned = [Stage(side_by_side, min(2 * cores + 1, fit_in_memory))] if side_by_side else []
    if len(side_by_side) > 1 and uml and request.prefers_uml:
        # Otherwise one shard would compile Kubernetes on all cores beside the guest of another.
        planned.insert(0, Stage({"builds": ["-s", "builds-testing"]}))
    # The quick tests come first, and then the shards that CI does not run.
    first = 1 if QUICK in request.shards else 0
    planned = [*alone[:first], *planned, *alone[first:]]
    if not request.shards:
        planned = [Stage({"pytest": ["-s", "pytest", "--", *request.for_pytest]})]
    return [
        Stage({label: [*request.for_nox, *job] for label, job in stage.jobs.items()}, stage.at_once)
        for stage in planned
    ]


def _jobs(name: str, shard: Shard, for_pytest: list[str]) -> dict[str, list[str]]:
    """Return the arguments of nox for each job of a shard."""
    if shard.sessions:
        return {name: ["-s", *shard.sessions, "--", *for_pytest]}
    options = [f"--shard={name}", *shard.options, *for_pytest]
    if shard.kubernetes:
        options.insert(0, f"--kubernetes={shard.kubernetes}")
    if places := [*shard.folders, *(test.partition("::")[0] for test in shard.repeats)]:
        # Importing all other test files would take 20 seconds.
        options.insert(0, f"--override-ini=testpaths={' '.join(places)}")
    if name != QUICK or for_pytest:
        return {name: ["-s", "pytest", "--", *options]}
    return {
        "checks": ["-s", "lint", "types"],
        "units": ["-s", "units", "--", *options, "--files-with=units"],
        "api": ["-s", "api", "--", *options],
    }


def _names_tests(argument: str) -> bool:
    """Return whether an argument of pytest selects tests by their name or path."""
    return argument.startswith("-k") or (ROOT / argument.partition("::")[0]).exists()


def extras(words: Sequence[str]) -> list[needs.Need]:
    """Return the extra programs and files that these arguments of nox and pytest need.

    `needs.LAB` is not included.
    """
    named = [shard for name, shard in shards().items() if {name, f"--shard={name}"} & {*words}]
    keys = [key for shard in named for key in shard.needs]
    keys += [key for end, key in _EXTRAS.items() if any(word.endswith(end) for word in words)]
    keys += ["stock" for word in words if "tests/stock" in word]
    keys += ["browser" for word in words if "tests/api/browser" in word]
    return [need for key in keys for need in needs.EXTRAS[key]]
