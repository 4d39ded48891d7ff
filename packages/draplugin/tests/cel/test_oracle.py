"""Compare draplugin.cel with Kubernetes' own CEL library.

Known differences:

* Message literals such as `google.protobuf.Int64Value{value: 1}` are compile errors in
  draplugin.cel, because selectors have no use for them.
* `authorizer` functions are compile errors in draplugin.cel but evaluation errors in Kubernetes.
  Selectors have no authorizer.
* Adding quantities whose exponents differ by more than 20,000 is an error in draplugin.cel.
  Kubernetes takes minutes for it.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from typing import Any

import pytest
from draplugin.cel import compile_new
from draplugin.cel._cost import worst_case
from draplugin.cel._program import deep_recursion

from . import generate
from .chains import CHAINS
from .generate import Pair
from .rows import DEVICE, POSITIONS, ROWS, expand
from .verdicts import Verdict, kubernetes_verdict, own_verdict

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]
_SEED = 20_260_801
_COUNT = 1100
Evaluate = Callable[[list[tuple[str, dict[str, Any]]]], list[dict[str, Any]]]


@pytest.fixture(scope="module")
def cel_oracle() -> Evaluate:
    """Return the function that calls Kubernetes' library. The harness looks for this name."""
    from harness.cluster.oracles import ask_cel

    return ask_cel


def _differing(cel_oracle: Evaluate, pairs: list[Pair]) -> list[Pair]:
    results = cel_oracle([(str(expression), device) for expression, device in pairs])
    return [
        (expression, device)
        for (expression, device), result in zip(pairs, results, strict=True)
        if _differs(str(expression), device, result)
    ]


def _differs(expression: str, device: dict[str, Any], answer: dict[str, Any]) -> bool:
    return own_verdict(expression, device) != kubernetes_verdict(answer)


def _reduce(cel_oracle: Evaluate, pair: Pair) -> Pair:
    while simpler := _differing(cel_oracle, list(generate.smaller(pair))):
        pair = simpler[0]
    return pair


def test_kubernetes_gives_recorded_results(cel_oracle: Evaluate) -> None:
    expressions = [expand(short) for short, _, _ in ROWS]
    results = cel_oracle([(expression, DEVICE) for expression in expressions])
    verdicts = [kubernetes_verdict(result) for result in results]
    recorded = [(v.stored, v.created) for v in verdicts]
    assert recorded == [(stored, created) for _, stored, created in ROWS]
    pairs = zip(ROWS, results, strict=True)
    differing = {row[0] for row, answer in pairs if _differs(expand(row[0]), DEVICE, answer)}
    assert differing == set()


def test_long_selectors_have_recorded_results_and_same_estimate(cel_oracle: Evaluate) -> None:
    results = cel_oracle([(row[1], DEVICE) for row in CHAINS])
    verdicts = {row[0]: kubernetes_verdict(it) for row, it in zip(CHAINS, results, strict=True)}
    assert verdicts == {name: Verdict(stored, created) for name, _, stored, created in CHAINS}
    for (name, expression, _, created), result in zip(CHAINS, results, strict=True):
        with deep_recursion():
            assert not created or worst_case(compile_new(expression).root) == result["max_cost"], (
                name
            )


def test_generated_nesting_meets_same_limits(cel_oracle: Evaluate) -> None:
    seed = int(os.environ.get("DRAPLUGIN_SEED", _SEED))
    pairs = [(generate.Expr(text), DEVICE) for text in generate.deep_expressions(seed, 40)]
    assert _differing(cel_oracle, pairs) == [], f"seed {seed}"


def test_errors_have_same_position(cel_oracle: Evaluate) -> None:
    results = cel_oracle([(expression, DEVICE) for expression, _ in POSITIONS])
    for (_, issue), result in zip(POSITIONS, results, strict=True):
        position = re.search(r"<input>:(-?\d+:\d+)", result["compile_error"])
        expected = position[1] if position else "-1:0"
        assert issue.startswith(f"{expected}: "), result["compile_error"]


def test_generated_pairs_give_same_result(
    cel_oracle: Evaluate, capsys: pytest.CaptureFixture[str]
) -> None:
    seed = int(os.environ.get("DRAPLUGIN_SEED", _SEED))
    with capsys.disabled():
        print(f"\n{_COUNT} pairs of expression and device from seed {seed}")
    differing = _differing(cel_oracle, generate.pairs(seed, _COUNT))
    reduced = [(str(e), d) for e, d in (_reduce(cel_oracle, pair) for pair in differing[:5])]
    assert reduced == [], f"seed {seed}: {len(differing)} pairs differ; add these to rows.py"
