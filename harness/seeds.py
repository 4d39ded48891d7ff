"""pytest plugin that makes the random choices of each test the same in every run.

The environment variable TEST_SEED chooses other ones. It seeds Hypothesis and the module `random`,
and is the default of `--wait-seed`. The weekly run sets it to a new number.
"""

from __future__ import annotations

import os
import random
import sys

import pytest

from tools.dev.seed import DEFAULT, VARIABLE


def seed() -> int:
    """Return the seed of this test run."""
    text = os.environ.get(VARIABLE) or DEFAULT
    if not text.isdecimal():
        raise pytest.UsageError(f'{VARIABLE} has to be a number such as 7, but it is "{text}"')
    return int(text)


def pytest_report_header() -> str:
    """Print the seed at the start of the run."""
    return f"{VARIABLE}={seed()}"


@pytest.hookimpl(tryfirst=True)  # before Hypothesis reads the source code
def pytest_collection_modifyitems(config: pytest.Config) -> None:
    """Give Hypothesis the seed, unless the command line has `--hypothesis-seed`."""
    # The import takes seconds in a guest, and only few of its tests need it.
    if "hypothesis" not in sys.modules or config.getoption("hypothesis_seed", None):
        return
    patch = pytest.MonkeyPatch()
    config.add_cleanup(patch.undo)
    patch.setattr("hypothesis.core.global_force_seed", seed())
    if seed() == int(DEFAULT):
        # Hypothesis also tries the constants that it finds in the imported modules. Which modules
        # a worker has imported depends on the tests that it happened to run before, so one seed
        # would give different examples. Hypothesis has no setting for this.
        from hypothesis.internal.conjecture import providers

        patch.setattr(providers, "_get_local_constants", lambda: providers._local_constants)


@pytest.hookimpl(tryfirst=True)  # before the fixtures
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Seed the module `random`, so that a test gets the same numbers in any order of the tests."""
    random.seed(f"{seed()} {item.nodeid}")
    item.add_report_section("setup", "seed", f"{VARIABLE}={seed()}")
