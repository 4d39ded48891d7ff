"""pytest plugin that puts each test into one tier, and selects tiers with `--tier`.

The tier follows from the markers of a test. docs/contributing/testing.md says what each tier is for.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

import pytest

from tools.dev.shards import shards as read_shards

QUICK, FULL = "quick", "full"
# A test without these markers is a unit test.
NEEDS = frozenset({"api", "cluster", "images", "lab", "oracles", "vm"})


def tier(markers: Mapping[str, Sequence[object]], shards: Collection[str]) -> str:
    """Return `QUICK`, `FULL` or the name of a shard, for the arguments of each marker of a test.

    Raises ValueError if no command would run the test.
    """
    if "long" not in markers:
        return QUICK if QUICK in markers or NEEDS.isdisjoint(markers) else FULL
    match markers["long"]:
        case [str(shard)] if shard in shards:
            return shard
    raise ValueError(f"the marker long needs one of these shards: {', '.join(shards)}")


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option `--tier`."""
    parser.addoption(
        "--tier",
        action="append",
        default=[],
        help="run only the tests of this tier: quick, full, or a shard of long; can be repeated",
    )


@pytest.hookimpl(tryfirst=True)  # before -k and -m deselect tests
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests of other tiers. A test without a tier ends every run that collects it."""
    shards, selected = read_shards(), config.getoption("tier")
    known = (QUICK, FULL, *shards)
    if unknown := set(selected).difference(known):
        raise pytest.UsageError(f"unknown tier {min(unknown)}; accepted: {', '.join(known)}")
    tiers = {item: _tier_of(item, shards) for item in items}
    if selected:
        config.hook.pytest_deselected(items=[item for item in items if tiers[item] not in selected])
        items[:] = [item for item in items if tiers[item] in selected]


def _tier_of(item: pytest.Item, shards: Collection[str]) -> str:
    # The marker of a function comes first, and wins over that of its module.
    markers = {marker.name: marker.args for marker in reversed([*item.iter_markers()])}
    try:
        return tier(markers, shards)
    except ValueError as error:
        raise pytest.UsageError(f"{item.nodeid} belongs to no tier: {error}") from None
