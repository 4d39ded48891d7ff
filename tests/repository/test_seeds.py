"""A test makes the same random choices in every run, unless TEST_SEED chooses other ones."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tools.dev import seed

ROOT = Path(__file__).parents[2]
TESTS = """
import os, random
from hypothesis import given, strategies

if os.environ.get("MORE_MODULES"):
    import constants

@given(strategies.integers())
def test_property(number):
    print("hypothesis", number)

def test_random():
    print("random", random.random())
"""


def choices(folder, **variables):
    """Run the tests with this repository's conftest.py, and return their choices by their source."""
    environment = {
        key: value for key, value in os.environ.items() if key not in ("CI", "TEST_SEED")
    }
    environment |= {"PYTHONPATH": f"{ROOT}:{folder}", **variables}
    plugins = ("--disable-plugin-autoload", "-p_hypothesis_pytestplugin")
    command = [sys.executable, "-m", "pytest", "-qs", *plugins]
    output = subprocess.check_output(command, cwd=folder, env=environment, text=True)
    lines = [line.lstrip(".").split() for line in output.splitlines()]
    return [[line for line in lines if line[:1] == [source]] for source in ("hypothesis", "random")]


def test_only_the_seed_changes_the_examples_and_the_random_numbers(tmp_path_factory):
    # Hypothesis takes no constants from a folder whose name starts with "test".
    folder = tmp_path_factory.mktemp("project")
    (folder / "conftest.py").write_text((ROOT / "conftest.py").read_text())
    (folder / "test_x.py").write_text(TESTS)
    (folder / "constants.py").write_text(f"NUMBERS = {list(range(1000, 2000))}")
    usual = choices(folder)
    assert choices(folder, MORE_MODULES="1", CI="true") == usual
    weekly = choices(folder, TEST_SEED="7", CI="true")
    assert [new != old for new, old in zip(weekly, usual, strict=True)] == [True, True]


@pytest.fixture
def environment(monkeypatch):
    monkeypatch.setattr(os, "environ", {})
    return os.environ


def test_dev_uses_a_fixed_seed_and_does_not_mention_it(environment, capsys):
    seed.choose()
    assert (environment["TEST_SEED"], environment["PYTHONHASHSEED"]) == ("0", "0")
    assert capsys.readouterr().err == ""


def test_dev_prints_a_new_seed(environment, capsys):
    environment["TEST_SEED"] = "new"
    seed.choose()
    assert int(environment["TEST_SEED"]) > 0
    assert f"TEST_SEED={environment['TEST_SEED']}\n" in capsys.readouterr().err


@pytest.mark.parametrize("value", ["random", "-1", "4294967296"])
def test_dev_refuses_a_seed_that_it_cannot_use(environment, value):
    environment["TEST_SEED"] = value
    with pytest.raises(SystemExit, match='Set it to "new", or to a number'):
        seed.choose()
