"""Decide which sessions of nox a command runs, and what they need on this machine."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from tools import needs

from .shards import HISTORY, LAB, ONE_CORE, QEMU, groups, shards

ROOT = Path(__file__).parents[2]


class Stage(NamedTuple):
    """A group of nox jobs that may run at the same time."""

    # The label of each job in the output -> the arguments of nox.
    jobs: dict[str, list[str]]
    # The largest number of jobs that run at the same time, or None for all.
    at_once: int | None = None


class Request(NamedTuple):
    """The parsed arguments of `./dev test`: [TIER] [FOR NOX] [-- FOR PYTEST]."""

    # units, quick, ci, full or long; or ANY_TIER if tests are selected only by name or path.
    tier: str
    # The shards and the parts of the tier full to run, if the tier is long.
    shards: list[str]
    for_nox: list[str]
    for_pytest: list[str]

    @property
    def prefers_uml(self) -> bool:
        """Whether this request boots guests that may run under User-Mode Linux."""
        return self.tier == "full" or any(groups()[name].uses == LAB for name in self.shards)

    @property
    def has_options(self) -> bool:
        """Whether there are further arguments for nox or pytest."""
        return bool(self.for_nox or self.for_pytest)

    @property
    def whole_shards(self) -> list[str]:
        """The shards whose tests will all run; empty if further arguments might skip tests."""
        return [] if self.has_options else self.shards


ANY_TIER = "any"
_CHECKS = ["-s", "lint", "types"]
# The API tests mostly wait, so they run in parallel. Each worker starts its own control plane, and
# gets whole files, because the tests of a file share expensive fixtures.
_API_WORKERS = ("--numprocesses=3", "--dist=loadfile")
# The virtual machine runs in a stage of its own, because the guest is too slow on a busy host: its
# kernel gives up on a Bluetooth radio that does not answer within 2 s.
_STAGES = {
    "units": [Stage({"checks": _CHECKS, "units": ["-s", "units"]})],
    "quick": [
        Stage(
            {
                "builds": ["-s", "builds"],
                "checks": _CHECKS,
                "units": ["-s", "units", "--", "--tier=quick", "--files-with=units"],
                "api": ["-s", "api", "--", "--tier=quick"],
            }
        ),
        Stage({"vm": ["-s", "e2e", "--", "--tier=quick"]}),
    ],
    "ci": [
        Stage({"units": ["-s", "units", "--", "--tier=ci"]}),
        Stage({"api": ["-s", "api", "--", "--tier=ci", *_API_WORKERS]}),
    ],
    "full": [
        Stage(
            {
                "builds": ["-s", "builds", "builds-testing", "image-tests", "--", "--tier=full"],
                "checks": ["-s", "lint", "types", "docs", "repository"],
                "wheels": ["-s", "tests", "tests-oldest"],
                "api": ["-s", "api", "--", *_API_WORKERS],
            }
        ),
        Stage({"vm": ["-s", "e2e"]}),
    ],
}
# Under User-Mode Linux, these stages replace the last stage of the tier full. Such a guest needs
# only one core, so two can run at once.
_FULL_UNDER_UML = [
    Stage({name: ["-s", name, "--", "--qemu-tests=without"] for name in ("lab", "cluster")}),
    Stage({"qemu": ["-s", "e2e", "--", "--qemu-tests=only"]}),
]
# The tier of a request -> the values for pytest's option --tier.
_TIERS_OF_PYTEST = {ANY_TIER: [], "quick": ["quick"], "ci": ["ci"], "full": ["quick", "ci", "full"]}
# Under User-Mode Linux a shard runs this many times as fast as in QEMU, on average over the three
# shards that docs/contributing/testing.md compares.
_UML_GAIN = 1.5
# The end of an argument for nox or pytest -> the key of `needs.EXTRAS` for it.
_EXTRAS = {"arm64": "arm64", "image-tests": "arm64", "package": "arm64", "web": "browser"}


def parse(arguments: list[str]) -> Request:
    """Return the request for the arguments of `./dev test`; exit if they name an unknown tier."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    words = list(itertools.takewhile(lambda word: not word.startswith("-"), arguments[:end]))
    for_nox = arguments[len(words) : end]
    for_pytest = arguments[end + 1 :]
    names_tests = any(map(_names_tests, for_pytest))
    match words:
        case []:
            return Request(ANY_TIER if names_tests else "quick", [], for_nox, for_pytest)
        case [tier] if tier in _STAGES:
            return Request(tier, [], for_nox, for_pytest)
        case ["long"] if names_tests:
            raise SystemExit(
                "dev: each shard runs alone, and fails if none of its tests is selected. Name the"
                ' shard, as in "./dev test long nodes -- -k radio", or leave out "long".'
            )
        case ["long", *names] if set(names) <= groups().keys():
            return Request("long", list(dict.fromkeys(names or shards())), for_nox, for_pytest)
    accepted = f"{', '.join(_STAGES)}, changed, long, or long with any of: {', '.join(groups())}"
    raise SystemExit(
        f"dev: unknown tier: {' '.join(words)}. Accepted: {accepted}. Options of pytest follow --."
    )


def stages(request: Request, *, uml: bool = False, cores: int = 2) -> list[Stage]:
    """Return the stages for a request. `uml` says whether its guests run under User-Mode Linux."""
    if request.tier == "long":
        planned = _shard_stages(request, uml=uml, cores=cores)
    elif request.tier == "full" and uml and not request.for_pytest:
        planned = [*_STAGES["full"][:-1], *_FULL_UNDER_UML]
    elif not request.for_pytest:
        planned = _STAGES[request.tier]
    elif request.tier == "units":
        planned = [Stage({"units": ["-s", "units", "--", *request.for_pytest]})]
    else:
        selection = [f"--tier={tier}" for tier in _TIERS_OF_PYTEST[request.tier]]
        planned = [Stage({"pytest": ["-s", "pytest", "--", *selection, *request.for_pytest]})]
    return [
        Stage({label: [*request.for_nox, *job] for label, job in stage.jobs.items()}, stage.at_once)
        for stage in planned
    ]


def _shard_stages(request: Request, *, uml: bool, cores: int) -> list[Stage]:
    """Return one stage for all shards that need a single core, and a stage for each other shard."""
    known = groups()

    def job(name: str) -> list[str]:
        group = known[name]
        options = [*group.options, *request.for_pytest]
        if not group.folders:
            return ["-s", "long", "--", f"--tier={name}", *options]
        files = [f"--files-with={marker}" for marker in group.markers]
        return ["-s", "pytest", "--", "--tier=full", *files, *group.folders, *options]

    single_core = {ONE_CORE, LAB} if uml else {ONE_CORE}
    paired = [name for name in request.shards if known[name].uses in single_core]
    # With the longest first, the two cores finish at about the same time.
    paired.sort(key=lambda name: known[name].minutes, reverse=True)
    planned = [Stage({name: job(name)}) for name in request.shards if name not in paired]
    if paired:
        planned.insert(0, Stage({name: job(name) for name in paired}, at_once=min(cores, 2)))
    if len(paired) > 1 and any(known[name].uses == LAB for name in paired):
        # Otherwise one shard would compile Kubernetes on all cores beside the guest of another.
        planned.insert(0, Stage({"builds": ["-s", "builds-testing"]}))
    return planned


def minutes(names: list[str], *, uml: bool, cores: int) -> float:
    """Return roughly how long these shards take together, with warm caches."""
    known = groups()
    total = 0.0
    for stage in _shard_stages(Request("long", names, [], []), uml=uml, cores=cores):
        busy_until = [0.0] * (stage.at_once or 1)
        for shard in (known[name] for name in stage.jobs if name in known):
            gain = _UML_GAIN if uml and shard.uses == LAB else 1
            busy_until[busy_until.index(min(busy_until))] += shard.minutes / gain
        total += max(busy_until)
    return total


def boots_a_guest(request: Request) -> bool:
    """Return whether the request is certain to need the virtual machine."""
    if request.tier == "long":
        return any(groups()[name].uses in (LAB, QEMU) for name in request.shards)
    return request.tier in ("quick", "full") and not request.for_pytest


def uses_git(request: Request) -> bool:
    """Return whether the request is certain to run git in this repository."""
    if request.for_pytest:
        return False
    return request.tier != "long" or any(groups()[name].git for name in request.shards)


def needs_history(request: Request) -> bool:
    """Return whether the request is certain to read the commit of an earlier release."""
    if request.for_pytest:
        return False
    by_shard = any(groups()[name].git == HISTORY for name in request.shards)
    return by_shard or request.tier in ("ci", "full")


def _names_tests(argument: str) -> bool:
    """Return whether an argument of pytest selects tests by their name or path."""
    return argument.startswith("-k") or (ROOT / argument.partition("::")[0]).exists()


def extras(words: Sequence[str]) -> list[needs.Need]:
    """Return the extra programs and files that these arguments of nox and pytest need.

    `needs.LAB` is not included.
    """
    named = [shard for name, shard in shards().items() if {name, f"--tier={name}"} & {*words}]
    keys = [key for shard in named for key in shard.needs]
    keys += [key for end, key in _EXTRAS.items() if any(word.endswith(end) for word in words)]
    keys += ["stock" for word in words if "tests/stock" in word]
    return [need for key in keys for need in needs.EXTRAS[key]]
