"""Nothing that a tenant can write into a claim or an annotation breaks a command, or misleads it."""

import json
import random

import pytest
from kubectl_bluetooth.cluster.kubectl import with_limited_depth
from kubectl_bluetooth.commands.doctor import workloads
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.claims.template import template
from kubectl_bluetooth.model.forecast.turn import stopped_by, to_play

from .household import DRIVER, GAME, App, Objects, forecast_of, stopped

OURS = f'device.attributes["{DRIVER}"]'
VALUES = [None, True, -1, 2**70, 1.5, "", "udev", "switchedOn", [], [[]], ["names", {}], {"a": []}]
KEYS = ["inputs", "axes", "discovery", "feedback", "lights", "order", "hostUsers", "wakePress"]
TEXTS = ["", ",", "pad,pad ,x", "²", "-1", "9" * 5000, "[" * 5000, "null", "{}", "\0\n%s{0}"]
ANNOTATIONS = ["guests", "keep-room", "revision", "container", "claim", "replicas", "before-use"]


def asking(expression):
    request = {
        "deviceClassName": "bluetooth-input",
        "selectors": [{"cel": {"expression": expression}}],
    }
    return {"requests": [{"name": "pad", "exactly": request}]}


def test_doctor_and_the_forecast_answer_for_any_parameters_counts_and_annotations():
    chance = random.Random(seed := random.getrandbits(32))
    print("seed", seed)

    def annotations():
        return {f"{DRIVER}/{name}": chance.choice(TEXTS) for name in chance.sample(ANNOTATIONS, 3)}

    for _ in range(150):
        parameters = {key: chance.choice(VALUES) for key in chance.sample(KEYS, 4)}
        claim = {"config": [{"opaque": {"driver": DRIVER, "parameters": parameters}}]}
        has = chance.choice(["", "red"])
        game = App("2", has, replicas=chance.choice([0, 1]), claim=claim)
        home = Objects("red blue green:off", game=game, kodi=App("1", "blue"))
        made = next(iter(home.templates.values()))
        option = made["spec"]["spec"]["devices"]["requests"][0]["firstAvailable"][0]
        option["count"] = chance.choice([1, 33, 2**40, 2**63 - 1])
        workload = home.workloads[GAME]
        for owner in (made, made["spec"], workload, workload["spec"]["template"]):
            owner.setdefault("metadata", {})["annotations"] = annotations()
        cluster = home.state()
        assert workloads.findings(cluster)
        assert to_play(cluster, forecast_of(cluster)).workload == GAME
        # `use` builds a new template from the selection that it reads.
        stored = Selection.of(next(iter(cluster.templates.values())))
        assert len(json.dumps(template(GAME, stored, []))) < 100_000


def test_parameters_are_cut_where_python_could_not_parse_them():
    deep = "[" * 5000 + '"]\\"["' + "]" * 5000
    parsed = json.loads(with_limited_depth(f'{{"opaque": {deep}, "b": ["]"]}}'))
    assert parsed == {"opaque": json.loads("[" * 98 + '"nested too deeply"' + "]" * 98), "b": ["]"]}


@pytest.mark.parametrize("test", ['name == "blue"', 'name.startsWith("bl")', 'name.contains("u")'])
def test_switch_does_not_stop_kodi_for_a_pad_that_the_game_cannot_get(test):
    game = stopped(claim=asking(f"has({OURS}.name) && {OURS}.{test}"))
    cluster = Objects("red blue:off", kodi=App("red", "red"), game=game).state()
    found = forecast_of(cluster)
    assert (stopped_by(to_play(cluster, found).moves), found.doubt) == ([], "")


def test_a_selector_that_fails_for_another_device_makes_the_forecast_a_guess():
    cluster = Objects("tv red", game=stopped(claim=asking(f"{OURS}.joystick"))).state()
    assert "fails for some devices" in forecast_of(cluster).doubt


def test_a_rule_that_cannot_be_evaluated_makes_the_forecast_a_guess():
    home = Objects("red", game=stopped())
    selector = {"selectors": [{"cel": {"expression": f'{OURS}.name.matches("^r")'}}]}
    spec = {"deviceSelector": selector, "taint": {"key": "broken", "effect": "NoSchedule"}}
    home.others.append({"kind": "DeviceTaintRule", "metadata": {"name": "old"}, "spec": spec})
    found = forecast_of(home.state())
    assert found.obstacle is None
    assert "a DeviceTaintRule may taint" in found.doubt
