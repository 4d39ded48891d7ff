"""A test that CI does not run must not wait for a message that the product has lost."""

from pathlib import Path

import pytest

from tools import quotations
from tools.dev import git
from tools.images import earlier

ROOT = Path(__file__).parents[2]
PRODUCT = "packages/operator/src/operator/messages.py"
OLD = 'say(f"The radio {name} is not switched on. Try again.")'
NEW = 'say(f"The radio {name} is off. Try again.")'
QUOTATION = "is not switched on"


@pytest.mark.ci  # It needs the history.
def test_the_product_still_contains_each_message_that_a_lab_test_quotes():
    assert quotations.stale(ROOT, earlier.newest_release()) == []


def write(path, text):
    (git.ROOT / path).parent.mkdir(parents=True, exist_ok=True)
    (git.ROOT / path).write_text(text)


@pytest.mark.parametrize(
    ("path", "versions", "marker", "is_stale"),
    [
        pytest.param(PRODUCT, [OLD, NEW], "lab", True, id="reworded, and not committed"),
        pytest.param(PRODUCT, [OLD, NEW, NEW], "release", True, id="reworded and committed"),
        pytest.param(PRODUCT, ["", OLD, NEW], "vm", True, id="added after the release"),
        pytest.param(PRODUCT, [OLD, f'"""It {QUOTATION}."""'], "lab", True, id="now a docstring"),
        pytest.param("install", [f"echo {QUOTATION}", "echo off"], "vm", True, id="the installer"),
        pytest.param(PRODUCT, [OLD, f"{NEW}\n{OLD}"], "lab", False, id="still there"),
        pytest.param(PRODUCT, ["", NEW], "lab", False, id="never a text of the product"),
        pytest.param(PRODUCT, [OLD, NEW], "api", False, id="CI runs that test itself"),
    ],
)
def test_which_quotations_are_stale(commit, path, versions, marker, is_stale):
    write("tests/test_radio.py", f'pytestmark = pytest.mark.{marker}\nexpect("{QUOTATION}")')
    write(path, versions[0])
    release = commit()
    for version in versions[1:]:
        commit()
        write(path, version)
    expected = [("tests/test_radio.py", QUOTATION)] if is_stale else []
    assert quotations.stale(git.ROOT, release) == expected
