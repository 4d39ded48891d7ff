"""Whatever a user writes, a selector gives a result or one of its three errors."""

import random
import tracemalloc
from contextlib import suppress

import pytest
from draplugin import cel
from draplugin.cel._environment import environment
from draplugin.explain._matching import evaluate
from draplugin.explain._misspellings import Known, correct_selector
from hypothesis import given
from hypothesis import strategies as st

PIECES = [
    *"()[]{}.,:?!-+*/%<>'\"\\ 019xeu\n",
    *("device", ".driver", '.attributes["d"]', ".a", "==", "&&", "||", " in ", "true", "null"),
    *(
        "has(",
        ".all(x, ",
        ".map(x, ",
        "cel.bind(x, ",
        ".matches(",
        "quantity(",
        "semver(",
        "r'",
        "b'",
    ),
    *("9" * 5000, "\ud800", "1e999", "\\U", "\\ud800", '"A"'),
]
DEVICE = {"driver": "d", "attributes": {"a": {"string": "a"}}}


@given(st.lists(st.sampled_from(PIECES) | st.text(max_size=2), max_size=12).map("".join))
def test_any_text_gives_a_result_or_a_message(text):
    assert isinstance(evaluate(text, DEVICE), bool | str)
    correction = correct_selector(text, Known.of([]))
    assert correction is None or correction.expression != text


ERRORS = (cel.CompileError, cel.EvaluationError, cel.AbortedError)
TEXTS = [
    *("", "a", "+24:00", "-99:59", "UTC", "..", "a/" * 900, "\\x00", "é", "0" * 4400 + "1"),
    *(
        "%s",
        "%e",
        "%." + "0" * 4400 + "1f",
        "9" * 4400 + "s",
        "1e2000000000",
        "1.0.0-" + "9" * 4400,
    ),
    *("::1/128", "//[", "https://[::1]:9/?a=%ff", "0001-01-01T00:00:00+01:00", "(a*)*", "\\\\C"),
]
#: The values at the edges of each type.
EDGES = {
    "bool": ["true"],
    "int": ["0", "-1", "2", "9223372036854775807", "-9223372036854775808"],
    "uint": ["0u", "18446744073709551615u"],
    "double": ["0.0", "-1.5", "1e308", "1.0/0.0", "0.0/0.0"],
    "string": [f'"{text}"' for text in TEXTS],
    "bytes": ['b""', 'b"\\xff"'],
    "duration": ['duration("0")', 'duration("-2562047h")'],
    "timestamp": ["timestamp(-62135596800)", 'timestamp("9999-12-31T22:59:59-01:00")'],
    "kubernetes.Quantity": ['quantity("0")', 'quantity("1e19000")', 'quantity("-1e2000000000")'],
    "kubernetes.Semver": ['semver("18446744073709551615.0.0-a.1")'],
    "kubernetes.URL": ['url("/")', 'url("https://a@[::1]:9/%ff?a=%ff&a")'],
    "kubernetes.NamedFormat": [f"format.{name}()" for name in ("uri", "date", "datetime", "byte")],
    "net.IP": ['ip("::")', 'ip("255.255.255.255")'],
    "net.CIDR": ['cidr("::1/0")', 'cidr("1.2.3.4/32")'],
}


def value_of(kind, chance):
    """Return an expression of a type. Through `dyn`, a list can hide items of any other type."""
    if kind.kind == "list":
        first = value_of(kind.params[0], chance)
        other = chance.choice([first, any_value(chance)])
        return chance.choice(["[]", f"[{first}]", f"[dyn({first}), dyn({other})]"])
    if kind.kind == "map":
        return "{{{}: {}}}".format(*(value_of(part, chance) for part in kind.params))
    if kind.name == "optional_type":
        return chance.choice(["optional.none()", f"optional.of({any_value(chance)})"])
    edges = EDGES.get(kind.name or kind.kind)
    return chance.choice(edges) if edges else any_value(chance)


def any_value(chance):
    return chance.choice(chance.choice([*EDGES.values(), ["null", "[[]]", "{1: 2}", "int"]]))


def call_of(overload, chance):
    operands = [f"dyn({value_of(kind, chance)})" for kind in overload.params]
    if overload.is_method:
        return f"{operands[0]}.{overload.name}({', '.join(operands[1:])})"
    if overload.name.startswith(("_", "!", "-", "@in")):
        return overload.name.replace("@in", "_ in _").replace("_", "{}").format(*operands)
    return f"{overload.name}({', '.join(operands)})"


def test_no_function_raises_an_undocumented_error():
    chance = random.Random(seed := random.getrandbits(32))
    print("seed", seed)
    for overloads in environment(stored=True).functions.values():
        for overload in overloads * 3:
            expression = f"'%s'.format([dyn({call_of(overload, chance)})]) == ''"
            with suppress(*ERRORS):
                cel.compile_stored(expression).matches(DEVICE)


def doubled(first, use, times=40):
    """Return a selector that uses `a` and `b`, which each contain `first` 2 ** `times` times."""
    binds = "cel.bind(a, dyn([a, a]), cel.bind(b, dyn([b, b]), " * times
    return f"cel.bind(a, {first}, cel.bind(b, {first}, {binds}{use}{'))' * times}))"


def repeated(use):
    """Return a selector that uses a text `s` of 40,000 characters in a loop."""
    text = f"'{'a' * 200}'.replace('a', '{'b' * 200}')"
    return f"cel.bind(s, {text}, lists.range(100).all(i, {use}))"


COSTLY = {
    "types that double": "[1]" + ".map(x, {x: x})" * 40 + ".size() > 0",
    "variables that double": "cel.bind(a, 1, " + "cel.bind(a, {a: a}, " * 40 + "a == a" + ")" * 41,
    "a comparison": doubled("1", "a == b"),
    "a search": doubled("1", "a in [b]"),
    "a set": doubled("1", "sets.contains([a], [b])"),
    "a key": doubled("1", "{a: 1, ?b: optional.none()} == {}"),
    "format": doubled(f"'{'a' * 1000}'", "'%s'.format([a]) == ''", 20),
    "flatten": doubled("lists.range(3000)", "a.flatten(99).size() > 0"),
    "a long key": repeated("{s: true}[s]"),
    "a long text in a list": repeated("[s] == [s]"),
    "split": repeated("s.split('').size() > 0"),
}


@pytest.mark.parametrize("expression", COSTLY.values(), ids=COSTLY)
def test_a_selector_that_would_take_hours_or_gigabytes_is_stopped(expression, monkeypatch):
    # Lower limits only shorten the test.
    monkeypatch.setattr("draplugin.cel._program._SPARE_STEPS", 20_000)
    monkeypatch.setattr("draplugin.cel._metering.COST_LIMIT", 30_000)
    tracemalloc.start()
    try:
        with pytest.raises((cel.CompileError, cel.CostExceededError), match=r"too large|cost lim"):
            cel.compile_stored(expression).matches(DEVICE, cost_limit=30_000)
        assert tracemalloc.get_traced_memory()[1] < 20e6
    finally:
        tracemalloc.stop()


def test_a_chain_of_optional_values_does_not_double_the_tree():
    chain = "optional.of(0)" + ".optMap(x, x + 1)" * 40
    assert cel.compile_stored(f"{chain}.value() == 40").matches(DEVICE)


def test_an_error_message_does_not_contain_a_large_value():
    with pytest.raises(cel.EvaluationError, match=r"invalid input: a value of type list$"):
        cel.compile_stored(doubled("1", "[dyn(''), a].join() == ''")).matches(DEVICE)
