"""pytest plugin that puts each test into a shard, and selects a shard with `--shard`.

The folder of a test decides its shard, unless a marker moves the test. For example, a test in
tests/contract/radio belongs to the shard `radio`, but with the marker `qemu` to `only-qemu`.
tests/shards.toml lists the shards, and docs/contributing/testing.md describes their tiers.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cache

import pytest

from tools.dev.shards import QEMU, QUICK, RELEASE, shards

CI = "ci"
# The argument of this marker says what the test needs that User-Mode Linux lacks.
QEMU_MARKER = "qemu"
GUEST_MARKERS = frozenset({"cluster", "lab", "vm"})
# A test without any of these markers is a unit test.
NEEDS = GUEST_MARKERS | {"api", "images", "oracles"}
# The shards that CI runs after `./dev test`.
HOST = "host"
MAIN_PATH = "main-path"
STORIES = "stories"
ONLY_QEMU = "only-qemu"
# These unit tests start many programs, which is too costly for `./dev test`.
_COSTLY_UNITS = (
    "harness",
    "tests/images",
    "tests/installer",
    "tests/repository/test_installs.py",
    "tests/repository/test_limits.py",
    "tools",
)
# So are the operator's tests with this fixture, which simulate whole nodes.
_SIMULATION = "models"

# Each marker of a test -> its arguments.
Markers = Mapping[str, Sequence[object]]


def home(test: str, markers: Markers) -> str:
    """Return the shard to which the test with this ID belongs.

    Raises ValueError if no command would run the test.
    """
    if QEMU_MARKER in markers and len(markers[QEMU_MARKER]) != 1:
        raise ValueError("the marker qemu needs one argument: what User-Mode Linux lacks")
    if RELEASE in markers:
        return _release_shard(markers)
    if not GUEST_MARKERS.isdisjoint(markers):
        return _guest_shard(test, markers)
    if CI in markers:
        return HOST
    is_unit = NEEDS.isdisjoint(markers)
    if QUICK in markers or (is_unit and not _is_in(test, _COSTLY_UNITS)):
        return QUICK
    if _is_in(test, shards()[STORIES].folders):
        return STORIES
    return HOST if is_unit else _by_folder(test, has_guest=False) or HOST


def _release_shard(markers: Markers) -> str:
    known = {name: shard for name, shard in shards().items() if shard.tier == RELEASE}
    match markers[RELEASE]:
        case [str(name)] if name in known:
            # Other shards run side by side, which is too slow for a guest in QEMU.
            if QEMU_MARKER in markers and known[name].uses != QEMU:
                raise ValueError(f'the marker qemu needs a shard with uses = "{QEMU}"')
            return name
    raise ValueError(f"the marker release needs one of these shards: {', '.join(known)}")


def _guest_shard(test: str, markers: Markers) -> str:
    if QUICK in markers:
        raise ValueError("./dev test boots no guest; the marker ci lets CI run this test")
    if CI in markers:
        return MAIN_PATH
    if QEMU_MARKER in markers:
        return ONLY_QEMU
    if name := _by_folder(test, has_guest=True):
        return name
    raise ValueError("it needs a guest, and no shard with a guest lists its folder")


def _by_folder(test: str, *, has_guest: bool) -> str:
    """Return the shard with or without a guest that lists the test's folder, or ""."""
    for name, shard in shards().items():
        if shard.has_guest == has_guest and _is_in(test, shard.folders):
            return name
    return ""


def _is_in(test: str, places: Iterable[str]) -> bool:
    """Return whether one of these folders, files or test functions contains the test."""
    function = test.partition("[")[0]
    return any(
        function == place or function.startswith((f"{place}/", f"{place}::")) for place in places
    )


def is_selected(test: str, markers: Markers, name: str) -> bool:
    """Return whether the shard with this name runs the test, as its own or as a repetition."""
    own = home(test, markers)
    if own == name:
        return True
    # Only a test that uses Kubernetes can have another result on another release.
    if RELEASE in markers or {"api", "cluster"}.isdisjoint(markers):
        return False
    return (name, own) == (HOST, QUICK) or _is_in(test, shards()[name].repeats)


def require_kernel(config: pytest.Config, running: str) -> None:
    """Fail the test run if its shard needs another kernel than `running`, such as 5.10.0-32."""
    name = config.getoption("shard", None)
    wanted = shards()[name].kernel if name else ""
    if wanted and not running.startswith(f"{wanted}."):
        pytest.exit(
            f"The shard {name} tests kernel {wanted}, but {running} is running."
            f' Start it with "./dev test release {name}".',
            pytest.ExitCode.TESTS_FAILED,
        )


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option `--shard`."""
    parser.addoption("--shard", choices=list(shards()), help="run only the tests of this shard")


@pytest.hookimpl(tryfirst=True)  # before -k and -m deselect tests
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests of other shards. A test without a shard ends each run that collects it."""
    for item in items:
        try:
            home(item.nodeid, _markers(item))
        except ValueError as error:
            raise pytest.UsageError(f"{item.nodeid} belongs to no shard: {error}") from None
    if name := config.getoption("shard"):
        selected = {item for item in items if is_selected(item.nodeid, _markers(item), name)}
        config.hook.pytest_deselected(items=[item for item in items if item not in selected])
        items[:] = [item for item in items if item in selected]


def are_all_of_the_main_path(items: Iterable[pytest.Item]) -> bool:
    """Return whether all of these tests belong to the shard main-path."""
    return all(home(item.nodeid, _markers(item)) == MAIN_PATH for item in items)


@cache
def _markers(item: pytest.Item) -> Markers:
    # pytest lists the marker of a function first. It overrides the same marker of its module.
    markers = {marker.name: marker.args for marker in reversed([*item.iter_markers()])}
    fixtures = getattr(item, "fixturenames", ())
    if item.nodeid.startswith("packages/operator/") and _SIMULATION in fixtures:
        return markers | ({CI: ()} if NEEDS.isdisjoint(markers) and QUICK not in markers else {})
    return markers
