"""Pools that no node can reach, pools that several nodes publish, and objects that are skipped."""

import json

import pytest
from draplugin._cli import main
from draplugin.validation import validate

V1 = "resource.k8s.io/v1"
DRIVER = "tuners.example.com"
REQUESTS = {"devices": {"requests": [{"name": "tv", "exactly": {"deviceClassName": "tuner"}}]}}


def obj(kind, name, spec, version=V1, **more):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec, **more}


def node(name, **labels):
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}}


def resource_slice(name, driver=DRIVER, count=1, device="tuner0", **selection):
    pool = {"name": "attic", "generation": 1, "resourceSliceCount": count}
    spec = {"driver": driver, "pool": pool, "devices": [{"name": device}], **selection}
    return obj("ResourceSlice", name, spec)


def with_label(operator, *values):
    requirement = {"key": "network", "operator": operator, "values": list(values)}
    return {"nodeSelectorTerms": [{"matchExpressions": [requirement]}]}


def allocated(name, **allocation):
    result = {"request": "tv", "driver": DRIVER, "pool": "attic", "device": "tuner0"}
    status = {"allocation": {"devices": {"results": [result]}, **allocation}}
    return obj("ResourceClaim", name, REQUESTS, status=status)


SELECTORS = [{"cel": {"expression": f'device.driver == "{DRIVER}"'}}]
CLASS, CLAIM = (
    obj("DeviceClass", "tuner", {"selectors": SELECTORS}),
    obj("ResourceClaim", "tv", REQUESTS),
)
TUNER = resource_slice("tuner", nodeSelector=with_label("In", "attic"))
GAMEPAD = resource_slice("pads", "pads.example.com", nodeName="den")
TWICE = [resource_slice(name, nodeName=name) for name in ("a", "b")]


@pytest.fixture
def run(tmp_path, capsys):
    def run(command, *objects):
        file = tmp_path / "objects.json"
        file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        main([command, "--json", *(["-f"] if command == "explain" else []), str(file)])
        return [json.loads(line) for line in capsys.readouterr().out.splitlines()]

    return run


STORIES = {
    "the label is missing": ([node("den"), TUNER], "waiting", "needs a node with the label network=attic"),
    "the same beside a gamepad": ([node("den"), TUNER, GAMEPAD], "waiting", "the label network=attic"),
    "the label is there": ([node("den", network="attic"), TUNER, GAMEPAD], "possible", "none"),
    "the node is gone": ([node("den"), TWICE[0]], "waiting", "needs the node a"),
    "no node is known": ([TUNER, GAMEPAD], "unknown", "add the Node objects"),
    "an unknown label could exclude the node": (
        [resource_slice("tuner", nodeSelector=with_label("NotIn", "cellar"))], "unknown", "add the Node",
    ),
    "no label matters": ([resource_slice("tuner", allNodes=True)], "possible", "none"),
    "two nodes publish one name": ([*TWICE, allocated("other")], "waiting", "the nodes a, b each publish"),
    "one pool has slices on two nodes": (
        [resource_slice(name, count=2, device=name, nodeName=name) for name in "ab"], "possible", "none",
    ),
}  # fmt: skip


@pytest.mark.parametrize(("objects", "verdict", "change"), STORIES.values(), ids=STORIES)
def test_the_verdict_and_the_advice_name_the_real_cause(run, objects, verdict, change):
    (explanation,) = run("explain", CLASS, CLAIM, *objects)
    assert (explanation["verdict"], change in explanation["change"]) == (verdict, True), explanation


def test_a_device_that_no_node_reaches_is_listed(run):
    (explanation,) = run("explain", CLASS, CLAIM, node("den"), TUNER)
    assert [(row["device"], row["status"]) for row in explanation["rows"]] == [
        (f"{DRIVER}/attic/tuner0", "other node")
    ]


def test_an_allocated_claim_is_not_called_unusable_because_the_labels_are_unknown(run):
    claim = allocated("tv", nodeSelector=with_label("In", "attic"))
    spec = {
        "containers": [{"name": "c", "resources": {"claims": [{"name": "tv"}]}}],
        "resourceClaims": [{"name": "tv", "resourceClaimName": "tv"}],
    }
    (explanation,) = run("explain", CLASS, claim, TUNER, obj("Pod", "tv", spec, "v1"))
    assert explanation["verdict"] == "allocated"


def test_a_collision_is_named_even_while_the_claim_can_be_allocated(run):
    (explanation,) = run("explain", CLASS, CLAIM, *TWICE)
    assert "takes them for one pool" in explanation["notes"][0]


@pytest.mark.parametrize(("count", "expected"), [(1, ["SamePoolName"]), (2, [])])
def test_lint_warns_about_a_pool_that_two_nodes_publish(run, count, expected):
    slices = [resource_slice(name, count=count, device=name, nodeName=name) for name in "ab"]
    for report in run("lint", *slices):
        assert [warning["reason"] for warning in report["warnings"]] == expected


@pytest.mark.parametrize(("others", "is_skipped"), [([CLAIM], True), ([], False)])
def test_a_template_that_is_skipped_is_named(run, others, is_skipped):
    template = obj("ResourceClaimTemplate", "later", {"spec": REQUESTS})
    (explanation,) = run("explain", CLASS, TWICE[0], template, *others)
    assert ("skipped template default/later" in str(explanation["notes"])) is is_skipped


@pytest.mark.parametrize(("device", "is_accepted"), [({}, False), ({"basic": {}}, True)])
def test_kubernetes_1_31_requires_basic(device, is_accepted):
    old = resource_slice("tuner", nodeName="a") | {"apiVersion": "resource.k8s.io/v1alpha3"}
    old["spec"]["devices"][0] |= device
    assert validate(old, (1, 31)).accepted is is_accepted
