"""A rule that depends on time asks the World, which then knows when the next pass is due."""

import ast
import math
from pathlib import Path

import pytest
from bluetooth_operator import plan as plans
from bluetooth_operator.plan.plan import plan
from bluezclient import Reason

from .conftest import NOW

FOLDER = Path(plans.__file__).parent
# The functions that may compare the clock themselves, and why.
EXCEPTIONS = {
    ("window.py", "has_expired"): "it detects a clock that was set back, which no timer announces",
    ("plan.py", "_next_deadline"): "it chooses the deadline",
}


def functions_that_compare_the_clock(source):
    """Yield each function that compares `now`, or a variable that is computed from it."""
    for function in ast.walk(ast.parse(source)):
        if not isinstance(function, ast.FunctionDef):
            continue
        times = {"world.now"}

        def is_time(node, times=times):
            if isinstance(node, ast.BinOp):
                return is_time(node.left) or is_time(node.right)
            return ast.unparse(node) in times

        for node in ast.walk(function):
            if isinstance(node, ast.Assign) and is_time(node.value):
                times.update(map(ast.unparse, node.targets))
        comparisons = (node for node in ast.walk(function) if isinstance(node, ast.Compare))
        if any(any(map(is_time, (node.left, *node.comparators))) for node in comparisons):
            yield function.name


def test_no_rule_compares_the_clock_itself():
    found = {
        (path.name, name)
        for path in FOLDER.rglob("*.py")
        for name in functions_that_compare_the_clock(path.read_text())
    }
    assert found == EXCEPTIONS.keys(), "use World.has_reached, or the rule acts up to a minute late"


@pytest.mark.parametrize(
    "body",
    [
        "return due <= world.now",
        "return world.now - since > 9",
        "age = world.now - a; return age > 9",
    ],
)
def test_the_check_notices_a_comparison(body):
    assert list(functions_that_compare_the_clock(f"def rule(): {body}")) == ["rule"]


def test_the_deadline_is_the_earliest_time_that_a_rule_waits_for(build):
    world = build.world()
    times = (NOW - 1, NOW, NOW + 9, NOW + 5, math.inf)
    assert [world.has_reached(time) for time in times] == [True, True, False, False, False]
    assert world.next_deadline() == NOW + 5
    assert build.at(world, NOW + 1).next_deadline() is None


@pytest.mark.parametrize("is_on", [True, False], ids=["a game", "a pad that sleeps"])
def test_a_settled_node_has_no_deadline(build, is_on):
    world = build.world(
        device=build.pad(connected=is_on),
        reason=None if is_on else Reason.ASLEEP,
        cluster=build.cluster(bonds=[build.stored()]),
        prepared=(build.claim(nodes=[build.mirror()]),),
    )
    assert plan(world).next_deadline is None
