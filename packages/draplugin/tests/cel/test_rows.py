"""Selectors with the results of Kubernetes' own CEL library, which test_oracle.py verifies."""

from __future__ import annotations

import tracemalloc

import pytest
from draplugin.cel import (
    COST_LIMIT,
    CompileError,
    CostExceededError,
    EvaluationError,
    compile_new,
    compile_stored,
    parse_version,
)
from draplugin.cel._interpreter import Frame, evaluate
from draplugin.cel._metering import Meter

from . import verdicts
from .rows import DEVICE, POSITIONS, ROWS, expand


def as_parameter(row):
    # These selectors take seconds, because they run until they reach Kubernetes' limit of the cost.
    marks = [pytest.mark.ci] if row[0].startswith("lists.range(1000).all") else []
    return pytest.param(*row, id=row[0], marks=marks)


@pytest.mark.parametrize(("short", "stored", "accepted"), [as_parameter(row) for row in ROWS])
def test_selector_gives_same_result_as_kubernetes(short: str, stored: str, accepted: bool) -> None:
    verdict = verdicts.own_verdict(expand(short), DEVICE)
    assert (verdict.stored, verdict.created) == (stored, accepted)


@pytest.mark.parametrize(("expression", "issue"), POSITIONS, ids=[issue for _, issue in POSITIONS])
def test_compile_error_has_position(expression: str, issue: str) -> None:
    with pytest.raises(CompileError) as caught:
        compile_stored(expression)
    assert str(caught.value.issues[0]) == issue


def test_invalid_version_makes_every_expression_fail() -> None:
    device = {**DEVICE, "attributes": {"ver": {"version": "99999999999999999999.0.0"}}}
    with pytest.raises(EvaluationError, match="attribute ver: parse semantic version"):
        compile_stored("true").matches(device)


def test_exceeded_cost_limit_is_never_ignored() -> None:
    # The first list uses up most of the limit in one step, and the loop then exceeds it.
    loop = "lists.range(990000).size() > 0 && lists.range(9000).all(x, x >= 0) || true"
    with pytest.raises(CostExceededError, match="1000000"):
        compile_stored(loop).matches(DEVICE)


def test_length_limit_applies_only_to_new_expressions() -> None:
    long_expression = "true" + " " * 10_240
    with pytest.raises(CompileError, match="longer than 10240 bytes"):
        compile_new(long_expression)
    assert compile_stored(long_expression).matches(DEVICE)


class CountingMeter(Meter):
    """A meter that also counts how many steps were executed."""

    steps = 0

    def add(self, units: int) -> None:
        self.steps += 1
        super().add(units)


@pytest.mark.parametrize(
    ("expression", "most_steps"),
    [
        ("'%.999999999f'.format([1.0]) == ''", 2),
        ("lists.range(50000).distinct().size() == 1", 2),
        ("lists.range(400000).sort().size() == 1", 2),
        ("lists.range(9223372036854775807).size() == 1", 1),
        ("lists.range(100000).map(x, 'sixteen letters.').join('b') == ''", 20_000),
        ("cel.bind(s, lists.range(900000), s + s + s + s + s + s + s == s)", 10),
        ("'a'.replace('a', '%.9000000f'.format([1.0])).replace('0', 'aa') == ''", 4),
    ],
)
def test_costly_expression_ends_before_it_takes_time_or_memory(
    expression: str, most_steps: int
) -> None:
    selector, meter = compile_stored(expression), CountingMeter(COST_LIMIT)
    tracemalloc.start()
    try:
        with pytest.raises(CostExceededError):
            evaluate(selector.root, Frame(meter, {}))
        assert tracemalloc.get_traced_memory()[1] < 50e6
    finally:
        tracemalloc.stop()
    assert meter.steps <= most_steps


def test_kubernetes_1_31_limits_neither_length_nor_cost() -> None:
    expensive = 'type(device.attributes["d"].x) == string'
    with pytest.raises(CompileError, match="the size of the compared values is not limited"):
        compile_new(expensive, parse_version("1.37"))
    compile_new(expensive + " " * 10_240, parse_version("v1.31.14"))


def test_new_expression_can_use_functions_of_previous_release() -> None:
    sort = "[2, 1].sort() == [1, 2]"
    with pytest.raises(CompileError, match="undeclared reference to 'sort'"):
        compile_new(sort, (1, 34))
    compile_new(sort, (1, 35))
    compile_stored(sort, (1, 34))


@pytest.mark.parametrize("version", ["1.30", "new", ""])
def test_unsupported_versions_are_refused(version: str) -> None:
    with pytest.raises(ValueError, match=r"version such as|is not supported"):
        parse_version(version)


@pytest.mark.parametrize("version", ["1.38", "v1.99.1", "2.0"])
def test_a_later_version_gets_the_newest_known_rules(version):
    assert parse_version(version) == (1, 38)


@pytest.mark.parametrize("depth", [200, 249])
def test_deeply_nested_expressions_are_supported(depth: int) -> None:
    assert compile_stored("(" * depth + "true" + ")" * depth).matches(DEVICE)


def test_quantities_with_extreme_exponents_can_be_compared_but_not_added() -> None:
    assert compile_stored('quantity("1e2000000000").isGreaterThan(quantity("1e-9"))').matches({})
    with pytest.raises(EvaluationError, match="differ too much"):
        compile_stored('quantity("1e2000000000").add(1) == quantity("1")').matches({})
