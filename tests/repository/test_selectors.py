"""The operator, the plugin and `draplugin explain` give a selector or a taint rule one verdict.

A part may say that it does not know. tests/deploy/test_verdicts.py asks the real scheduler.
"""

import json
import random
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

import pytest
from bluetooth_operator.kinds.device_policies import DevicePolicies, taint_rule
from bluetooth_operator.plan.claims import eligibility
from bluetooth_operator.plan.claims.selectors import Matcher, Outcome
from bluetooth_operator.world import World
from draplugin import Device, cel
from draplugin.explain._cluster import read_cluster
from draplugin.explain._matching import evaluate
from kubectl_bluetooth.model import selectors
from kubectl_bluetooth.model.state.cluster import ClusterState

DRIVER = "bluetooth.liken.sh"
OURS = f'device.attributes["{DRIVER}"]'
NAME = "a0-ab-51-33-b7-12"
ATTRIBUTES = {
    "address": "A0:AB:51:33:B7:12",
    "connected": True,
    "name": "DualSense é",
    "classOfDevice": 1,
    "joystick": True,
    "sound.liken.sh/supportsSound": True,
}
TYPES = {bool: "bool", str: "string", int: "int"}
TYPED = {name: {TYPES[type(value)]: value} for name, value in ATTRIBUTES.items()}
SLICE = {
    "apiVersion": "resource.k8s.io/v1",
    "kind": "ResourceSlice",
    "metadata": {"name": "den"},
    "spec": {
        "driver": DRIVER,
        "nodeName": "den",
        "pool": {"name": "den", "generation": 1, "resourceSliceCount": 1},
        "devices": [{"name": NAME, "attributes": TYPED}],
    },
}
CLASSES = {"pads": f'device.driver == "{DRIVER}"', "gpus": 'device.driver == "gpu.example.com"'}
CLASS_OBJECTS = [
    {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "DeviceClass",
        "metadata": {"name": name},
        "spec": {"selectors": [{"cel": {"expression": expression}}]},
    }
    for name, expression in CLASSES.items()
]


class Row(NamedTuple):
    """A selector or a rule's `deviceSelector`, its verdict, and the parts that do not know it."""

    given: object
    verdict: str
    unknown_to: str = ""

    def expected(self):
        parts = ("operator", "plugin", "explain")
        return {it: "unknown" if it in self.unknown_to else self.verdict for it in parts}


SELECTORS = {
    "the seed's name": Row(f'has({OURS}.name) &&\n{OURS}.name.startsWith("DualSense")', "matches"),
    "another name": Row(f'has({OURS}.name) && {OURS}.name.startsWith("Xbox")', "excludes"),
    "an end": Row(f'{OURS}.name.endsWith("\\u00e9") && {OURS}.name.contains("Sen")', "matches"),
    "an address": Row(f'{OURS}["address"] in ["A0:AB:51:33:B7:12",] // mine', "matches"),
    "a default": Row(f'{OURS}.?inputKind.orValue("") == "gamepad"', "excludes"),
    "a flag": Row(f"!{OURS}.connected", "excludes"),
    "true is not 1": Row(f"{OURS}.classOfDevice == true", "excludes"),
    "! binds tightly": Row(f"!{OURS}.connected in [true, false]", "matches"),
    "another domain": Row('device.attributes["sound.liken.sh"].supportsSound', "matches"),
    "a domain without attributes": Row('has(device.attributes["example.com"].a)', "excludes"),
    "a missing attribute": Row(f'{OURS}.icon != "input-mouse"', "fails"),
    "a missing flag": Row(f"!{OURS}.keyboard && true", "fails"),
    "an ignored error": Row(f"{OURS}.keyboard || {OURS}.joystick", "matches"),
    "a number is not a text": Row(f'{OURS}.classOfDevice.startsWith("1")', "fails"),
    "600 negations": Row("!" * 600 + "true", "matches"),
    "9,001 negations": Row("!" * 9001 + "true", "excludes", "operator"),
    "a chain": Row(OURS + ".?x.orValue(dyn({}))" * 40 + " != dyn(1)", "matches", "operator plugin"),
    "a raw string": Row('r"\\" == "|| true ||" + "\\""', "excludes", "plugin"),
    "an order": Row(f"{OURS}.classOfDevice > 1", "excludes", "plugin"),
    "a condition": Row(f"{OURS}.connected ? false : true", "excludes", "plugin"),
    "a loop": Row(f'["a"].exists(not, not == {OURS}.name)', "excludes", "operator plugin"),
    "a time zone": Row(
        'timestamp("2020-01-01T00:00:00Z").getHours("+24:00") >= 0', "matches", "operator plugin"
    ),
}


def with_cel(expression):
    return {"selectors": [{"cel": {"expression": expression}}]}


RULES = {
    "no selector": Row(None, "matches before 1.37"),
    "an empty selector": Row({}, "matches"),
    "this device": Row({"driver": DRIVER, "pool": "den", "device": NAME}, "matches"),
    "another driver": Row({"driver": "gpu.example.com"}, "excludes"),
    "another pool": Row({"pool": "attic"}, "excludes"),
    "another device": Row({"device": "other"}, "excludes"),
    # Kubernetes 1.35 has removed these fields.
    "this class": Row({"deviceClassName": "pads"}, "matches"),
    "the class of GPUs": Row({"deviceClassName": "gpus"}, "excludes"),
    "a missing class": Row({"deviceClassName": "missing"}, "excludes"),
    "a true expression": Row(with_cel(f'{OURS}.name.startsWith("Dual")'), "matches"),
    "a false expression": Row({"deviceClassName": "pads", **with_cel("false")}, "excludes"),
    "a failing expression": Row(with_cel(f"{OURS}.keyboard"), "excludes"),
    "a loop": Row(with_cel("[1].exists(n, n == 2)"), "excludes", "operator plugin"),
}


def rules_of(release):
    """Return the rows of RULES that a release of Kubernetes accepts, with its verdicts."""
    by_default = "matches" if release < (1, 37) else "excludes"
    return {
        name: row._replace(verdict=by_default) if row.given is None else row
        for name, row in RULES.items()
        if release < (1, 35) or {"deviceClassName", "selectors"}.isdisjoint(row.given or ())
    }


def rule_object(release, selector, name="rule"):
    version = "v1" if release >= (1, 37) else "v1beta2" if release == (1, 36) else "v1alpha3"
    spec = {"taint": {"key": name, "effect": "NoSchedule"}}
    return {
        "apiVersion": f"resource.k8s.io/{version}",
        "kind": "DeviceTaintRule",
        "metadata": {"name": name},
        "spec": spec if selector is None else spec | {"deviceSelector": selector},
    }


def word_for(outcome):
    is_unknown = outcome in (Outcome.TOO_LONG, Outcome.UNSUPPORTED)
    return "unknown" if is_unknown else outcome.name.lower()


def verdicts(expression):
    result = evaluate(expression, {"driver": DRIVER, "attributes": TYPED})
    return {
        "operator": word_for(Matcher(Device(NAME, attributes=ATTRIBUTES), 1).outcome([expression])),
        "plugin": selectors.verdict([expression], ATTRIBUTES).value,
        "explain": {True: "matches", False: "excludes"}.get(result, "fails"),
    }


@pytest.mark.parametrize("row", SELECTORS.values(), ids=SELECTORS)
def test_a_selector_has_one_verdict(row):
    assert verdicts(row.given) == row.expected()


@pytest.mark.parametrize("release", [(1, 34), (1, 36), (1, 37)], ids=str)
def test_a_rule_has_one_verdict(release):
    classes = {name: (expression,) for name, expression in CLASSES.items()}
    world = World(
        now=0, node="den", namespace="", kubernetes=release, policies=DevicePolicies(classes)
    )
    device = Device(NAME, attributes=ATTRIBUTES)
    for name, row in rules_of(release).items():
        raw = rule_object(release, row.given)
        objects = [SLICE, *CLASS_OBJECTS, raw]
        rule = taint_rule(raw, "den")
        outcome = rule and eligibility._outcome_of(world, rule, device, Matcher(device, 1))
        (controller,) = ClusterState.of(objects).controllers
        (explained,) = read_cluster(objects, server=release).slices[0].spec.devices
        found = {
            "operator": word_for(outcome or Outcome.EXCLUDES).replace("fails", "excludes"),
            "plugin": "matches" if controller.taints else "excludes",
            "explain": "matches" if explained.taints else "excludes",
        }
        if controller.may_have_more_taints:
            found["plugin"] = "unknown"
        assert found == row.expected(), name


VALUES = [
    *(f"{OURS}.{name}" for name in ("connected", "name", "classOfDevice", "missing")),
    *("true", "false", "1", "0x1", "01", "1u", "1.0", "null", '"Dual"', "'\\x44ual'", '"""a"""'),
    *("[]", "{}", OURS, "device.capacity", "device.attributes.x.y", 'b"Dual"', "device.driver"),
    "device.allowMultipleAllocations",
]
FORMS = [
    *("{} && {}", "{} || {}", "!{}", "!!{}", "({})", "{} == {}", "{} != {}", "{} < {}", "-{}"),
    *("{} in [{}]", "{} in [{}, {}]", "{} in {}", "{} ? {} : {}", "{} + {}", "{}[{}]", "dyn({})"),
    *("has({}.name)", "{}.?name.orValue({})", "{}.?missing.orValue({})", "{}.?name", "{}.name"),
    *("{}.startsWith({})", "{}.contains({})", "{}.indexOf({}) == 0", "{} // {}\n"),
]


def generated(chance, depth):
    if depth == 0 or chance.random() < 0.2:
        return chance.choice(VALUES[:6] * 3 + VALUES)
    return chance.choice(FORMS).format(*(generated(chance, depth - 1) for _ in range(3)))


def test_no_part_contradicts_another_about_a_generated_selector():
    chance = random.Random(seed := random.getrandbits(32))
    print("seed", seed)
    known = 0
    for _ in range(1500):
        expression = generated(chance, chance.randint(1, 3))
        found = verdicts(expression)
        try:
            cel.compile_stored(expression)
        except cel.CompileError:
            continue  # the API server refuses it
        assert {*found.values()} <= {found["explain"], "unknown"}, (expression, found)
        known += found["plugin"] != "unknown"
    assert known > 100


@pytest.mark.parametrize(
    "piece",
    ["!", "!(", "-", "(", "[", "a.", "a.?b.orValue(", "has(", "1+", "'\\", "\0", "9", "a if "],
)
@pytest.mark.parametrize("times", [1, 90, 900, 9000])
def test_the_plugin_has_a_verdict_for_any_text(piece, times):
    text = piece * times + "true" + ")" * (times * piece.count("("))
    assert isinstance(selectors.verdict([text], ATTRIBUTES), selectors.Verdict)


def test_the_operator_evaluates_every_selector_of_the_manual_the_samples_and_use():
    root = Path(__file__).parents[2]
    places = ("README.md", "docs", "deploy/samples", "tests/stored/*/use-*")
    listed = subprocess.check_output(["git", "ls-files", *places], cwd=root, text=True).split()
    texts = [(root / name).read_text() for name in listed if name.endswith(("md", "yaml", "json"))]
    patterns = {
        r"expression: '(.+)'": str,
        r'"expression": (".+")': json.loads,
        r"(?m)^( +)expression: [|>]-?\n((?:\1 .*\n)+)": lambda groups: groups[1],
        rf"`((?:has\()?{re.escape(OURS)}\.\w[^`]*)`": str,
    }
    expressions = {
        read(found)
        for pattern, read in patterns.items()
        for text in texts
        for found in re.findall(pattern, text)
    }
    assert len(expressions) > 20
    assert [it for it in expressions if verdicts(it)["operator"] == "unknown"] == []
