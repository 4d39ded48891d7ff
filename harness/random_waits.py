"""pytest plugin that makes draplugin's random waits the same in each run of a test.

draplugin waits for a random time before it repeats a request, and before it cleans up a
ResourceSlice. Without a seed, a test that allows too little time for such a wait fails only now
and then.
"""

from __future__ import annotations

import random
import sys
from collections.abc import Iterator
from types import SimpleNamespace

import pytest

from harness import seeds

_MODULES = ("draplugin.kube._reflector", "draplugin.driver.slices._cleanup")


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option `--wait-seed`."""
    text = "the seed of draplugin's random waits; the default is the variable TEST_SEED, or 0"
    parser.addoption("--wait-seed", type=int, help=text)


@pytest.fixture(autouse=True)
def _seeded_waits(request: pytest.FixtureRequest) -> Iterator[None]:
    # The tests of other packages run without draplugin, so this must not import it.
    modules = [sys.modules[name] for name in _MODULES if name in sys.modules]
    seed = request.config.getoption("wait_seed")
    if seed is None:
        seed = seeds.seed()
    if modules:
        request.node.add_report_section("setup", "seed", f"--wait-seed={seed}")
    numbers = random.Random(seed)
    seeded = SimpleNamespace(
        Random=lambda: random.Random(numbers.getrandbits(64)), uniform=numbers.uniform
    )
    # The fixture `monkeypatch` would end after all other fixtures, and so would a test's patches.
    with pytest.MonkeyPatch.context() as patch:
        for module in modules:
            patch.setattr(module, "random", seeded)
        yield
