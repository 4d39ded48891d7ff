"""pytest plugin that puts each test into one tier, and selects tiers with `--tier`.

The tier follows from the markers of a test. docs/contributing/testing.md says what each tier is
for.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Literal

import pytest

from tools.dev.shards import QEMU, Shard
from tools.dev.shards import shards as read_shards

QUICK = "quick"
CI = "ci"
FULL = "full"
# A test without any of these markers is a unit test.
NEEDS = frozenset({"api", "cluster", "images", "lab", "oracles", "vm"})
# The tests with these markers need no virtual machine and no images, so CI runs all of them.
_ON_THE_HOST = frozenset({"api", "oracles"})
# The argument of this marker says what the test needs that User-Mode Linux lacks.
QEMU_MARKER = "qemu"


def tier(markers: Mapping[str, Sequence[object]], shards: Mapping[str, Shard]) -> str:
    """Return the tier of a test: `QUICK`, `CI`, `FULL` or the name of a shard.

    `markers` maps each marker of the test to its arguments. Raises ValueError if no command would
    run the test.
    """
    if QEMU_MARKER in markers and len(markers[QEMU_MARKER]) != 1:
        raise ValueError("the marker qemu needs one argument: what User-Mode Linux lacks")
    if "long" not in markers:
        return _short_tier(markers)
    match markers["long"]:
        case [str(shard)] if shard in shards:
            # Other shards run two at a time, which is too slow for a guest in QEMU.
            if QEMU_MARKER in markers and shards[shard].uses != QEMU:
                raise ValueError(f'the marker qemu needs a shard with uses = "{QEMU}"')
            return shard
    raise ValueError(f"the marker long needs one of these shards: {', '.join(shards)}")


def _short_tier(markers: Collection[str]) -> str:
    # The marker ci comes first, so that it can take one test out of a module that is quick.
    if CI in markers:
        if not (NEEDS - _ON_THE_HOST).isdisjoint(markers):
            raise ValueError("the tier ci has no virtual machine and no images")
        return CI
    if QUICK in markers or NEEDS.isdisjoint(markers):
        return QUICK
    return FULL if _ON_THE_HOST.isdisjoint(markers) else CI


def first_is_quick(values: Iterable[object]) -> list[object]:
    """Return values for `parametrize`. The first runs in `./dev test`, and the others in CI."""
    first, *others = values
    return [first, *(pytest.param(value, marks=pytest.mark.ci) for value in others)]


def require_release(
    config: pytest.Config, part: Literal["kernel", "kubernetes"], running: str
) -> None:
    """Fail the test run if a selected shard needs another kernel or Kubernetes release.

    `running` is the full version that runs, such as 5.10.0-32-amd64 or 1.34.1.
    """
    shards = read_shards()
    for name in shards.keys() & config.getoption("tier", ()):
        wanted = getattr(shards[name], part)
        if wanted and not running.startswith(f"{wanted}."):
            pytest.exit(
                f"The shard {name} tests {part} {wanted}, but {running} is running."
                f' Start it with "./dev test long {name}".',
                pytest.ExitCode.TESTS_FAILED,
            )


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option `--tier`."""
    parser.addoption(
        "--tier",
        action="append",
        default=[],
        help="run only the tests of this tier: quick, ci, full, or a shard of long; can be repeated",
    )


@pytest.hookimpl(tryfirst=True)  # before -k and -m deselect tests
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests of other tiers. A test without a tier ends every run that collects it."""
    shards = read_shards()
    selected = config.getoption("tier")
    known = (QUICK, CI, FULL, *shards)
    if unknown := set(selected).difference(known):
        raise pytest.UsageError(f"unknown tier {min(unknown)}; accepted: {', '.join(known)}")
    tiers = {item: _tier_of(item, shards) for item in items}
    if selected:
        config.hook.pytest_deselected(items=[item for item in items if tiers[item] not in selected])
        items[:] = [item for item in items if tiers[item] in selected]


def are_all_quick(items: Iterable[pytest.Item]) -> bool:
    """Return whether all of these tests belong to the tier quick."""
    shards = read_shards()
    return all(_tier_of(item, shards) == QUICK for item in items)


def _tier_of(item: pytest.Item, shards: Mapping[str, Shard]) -> str:
    # pytest lists the marker of a function first. It overrides the same marker of its module.
    markers = {marker.name: marker.args for marker in reversed([*item.iter_markers()])}
    try:
        return tier(markers, shards)
    except ValueError as error:
        raise pytest.UsageError(f"{item.nodeid} belongs to no tier: {error}") from None
