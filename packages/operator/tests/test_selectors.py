"""No selector of a tenant can occupy the operator for long."""

import subprocess
import sys

import pytest
from bluetooth_operator.plan.claims import selectors
from bluetooth_operator.plan.claims.selectors import Matcher, Outcome
from draplugin import Device

from .test_loans import ATTRIBUTES, EXPONENTIAL

PAD = Device("pad", attributes={"name": "Red", "connected": True, "classOfDevice": 9480})
OUTCOMES = {
    "each type": (
        f'{ATTRIBUTES}.name == "Red" && {ATTRIBUTES}.connected && {ATTRIBUTES}.classOfDevice > 0',
        Outcome.MATCHES,
    ),
    "each function": (
        (
            f'{ATTRIBUTES}.?icon.or({ATTRIBUTES}.?name).orValue("").lowerAscii().startsWith("r")'
            f' && {ATTRIBUTES}.name.endsWith("d") && {ATTRIBUTES}.name.contains("e")'
            f" && size({ATTRIBUTES}.name) == 3 && {ATTRIBUTES}.?name.hasValue()"
        ),
        Outcome.MATCHES,
    ),
    "a long list": (f"{ATTRIBUTES}.name in {[str(n) for n in range(400)]}", Outcome.EXCLUDES),
    "many comparisons": ("&&".join(["1<2"] * 100), Outcome.MATCHES),
    "no boolean": (f"{ATTRIBUTES}.name", Outcome.FAILS),
    "too long": ("true" + " " * 4000, Outcome.TOO_LONG),
    "a short loop": (f'["Blue", "Red"].exists(n, n == {ATTRIBUTES}.name)', Outcome.UNSUPPORTED),
    "a variable": ("cel.bind(a, true, a)", Outcome.UNSUPPORTED),
    "a regular expression": (f'{ATTRIBUTES}.name.matches("^R.d")', Outcome.UNSUPPORTED),
    "a time zone": ('timestamp(0).getHours("+24:00") >= 0', Outcome.UNSUPPORTED),
    "a text that grows": ('"aa".replace("a", "bb") != ""', Outcome.UNSUPPORTED),
    "types that double": (EXPONENTIAL, Outcome.UNSUPPORTED),
    "deep lists": ("[" * 200 + "]" * 200 + " == []", Outcome.UNSUPPORTED),
    "a huge list": ("lists.range(900000).size() > 0 || true", Outcome.UNSUPPORTED),
}


@pytest.fixture
def evaluated(monkeypatch):
    """The expressions that were really evaluated, beginning with an empty cache."""
    expressions, evaluate = [], selectors._evaluate

    def record(expression, device):
        expressions.append(expression)
        return evaluate(expression, device)

    monkeypatch.setattr(selectors, "_results", {})
    monkeypatch.setattr(selectors, "_evaluate", record)
    return expressions


@pytest.mark.parametrize(("expression", "outcome"), OUTCOMES.values(), ids=OUTCOMES)
def test_the_outcome_of_a_selector(expression, outcome):
    assert Matcher(PAD, 1).outcome([expression]) is outcome


def test_a_selector_is_evaluated_again_only_if_the_device_has_changed(evaluated):
    off = Device("pad", attributes={**PAD.attributes, "connected": False})
    outcomes = [Matcher(it, 1).outcome([f"{ATTRIBUTES}.connected"]) for it in (PAD, PAD, off)]
    assert outcomes == [Outcome.MATCHES, Outcome.MATCHES, Outcome.EXCLUDES]
    assert len(evaluated) == 2


def test_with_many_devices_each_gets_less_work_whatever_the_cache_contains(evaluated):
    expressions = [f"{number} >= 0" for number in range(10)]
    alone, among_many = Matcher(PAD, 1), Matcher(PAD, 250)
    assert (alone.outcome(expressions), alone.has_skipped) == (Outcome.MATCHES, False)
    assert (among_many.outcome(expressions), among_many.has_skipped) == (Outcome.TOO_LONG, True)


def test_the_cache_has_a_limit(evaluated, monkeypatch):
    monkeypatch.setattr(selectors, "_CACHE_SIZE", 3)
    Matcher(PAD, 1).outcome(f"{number} >= 0" for number in range(10))
    assert len(selectors._results) == 3


@pytest.mark.ci
def test_an_operator_without_guests_does_not_import_cel():
    script = "import sys, bluetooth_operator.run; sys.exit('draplugin.cel' in sys.modules)"
    subprocess.run([sys.executable, "-c", script], check=True)
