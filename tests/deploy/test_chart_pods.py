"""The chart's values for variables, labels, annotations, affinity and the priority class."""

import re

import pytest
import yaml

from tools import manifests
from tools.render_manifests import CHART

from .test_chart import EVERYTHING, PAGE, helm, rendered

pytestmark = pytest.mark.api

OPERATOR, RELAY, WEB = "bluetooth-operator", "uinputrelay", "bluetooth-web"
NAME, PART_OF = "app.kubernetes.io/name", "app.kubernetes.io/part-of"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
ROOM = {"key": "room", "operator": "Exists"}
RADIO = {"key": "bluetooth.liken.sh/radio", "operator": "In", "values": ["true"]}
TERMS = {"nodeSelectorTerms": [{"matchExpressions": [ROOM]}]}
POD_VALUES = {
    "podLabels": {"team": "007"},
    "podAnnotations": {"example.com/note": "two\n---\nlines: {{ true }}"},
    "affinity": {"nodeAffinity": {REQUIRED: TERMS}},
    "priorityClassName": "games",
}


def with_page(values):
    return {**values, "web": {"enabled": True, **values.get("web", {})}}


def workloads(values):
    """The specs of the DaemonSets and of the page's Deployment, by name."""
    objects = filter(None, yaml.safe_load_all(rendered({**with_page(values), "crds": False})))
    kinds = ("DaemonSet", "Deployment")
    return {item["metadata"]["name"]: item["spec"] for item in objects if item["kind"] in kinds}


def environments(values):
    return {
        name: container.get("env", [])
        for workload in workloads(values).values()
        for name, container in manifests.containers(workload["template"]["spec"]).items()
    }


def variables(*names):
    return [{"name": name, "value": "1"} for name in names]


@pytest.mark.parametrize("liken", [False, True])
@pytest.mark.parametrize(
    ("values", "changed"), [(POD_VALUES, [OPERATOR, RELAY]), ({"web": POD_VALUES}, [WEB])]
)
def test_the_values_change_only_their_own_pods_and_no_selector(values, changed, liken):
    expected = workloads({"liken": liken})
    for name in changed:
        pod = expected[name]["template"]
        pod["metadata"]["labels"] |= POD_VALUES["podLabels"]
        pod["metadata"].setdefault("annotations", {}).update(POD_VALUES["podAnnotations"])
        rules = pod["spec"].setdefault("affinity", {}).setdefault("nodeAffinity", {})
        rules[REQUIRED] = TERMS
        if name == RELAY and not liken:
            rules[REQUIRED] = {"nodeSelectorTerms": [{"matchExpressions": [RADIO, ROOM]}]}
        pod["spec"]["priorityClassName"] = "games"
        if name == WEB:  # the user's nodes replace those of the operator
            del pod["spec"]["affinity"]["podAffinity"], pod["spec"]["tolerations"]
    assert workloads({**values, "liken": liken}) == expected


def test_the_relay_gets_the_node_selector_in_each_term_of_its_affinity():
    """A kubelet that starts would kill a waiting relay whose nodeSelector no longer matches."""
    by_name = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["den"]}]}
    terms = {"nodeSelectorTerms": [{"matchExpressions": [ROOM]}, by_name]}
    values = {"nodeSelector": {"usb": "yes"}, "affinity": {"nodeAffinity": {REQUIRED: terms}}}
    pods = {name: spec["template"]["spec"] for name, spec in workloads(values).items()}
    usb = {"key": "usb", "operator": "In", "values": ["yes"]}
    assert pods[RELAY]["nodeSelector"] == {"kubernetes.io/os": "linux"}
    assert pods[RELAY]["affinity"]["nodeAffinity"][REQUIRED]["nodeSelectorTerms"] == [
        {"matchExpressions": [RADIO, usb, ROOM]},
        {"matchExpressions": [RADIO, usb], **by_name},
    ]
    assert pods[OPERATOR]["nodeSelector"]["usb"] == "yes"
    assert pods[OPERATOR]["affinity"]["nodeAffinity"][REQUIRED] == terms


def test_each_container_gets_its_variables_in_order_after_those_of_the_chart():
    env = {name: variables(name, "A") for name in ("bluetoothd", "operator", "media-bus", "relay")}
    expected = environments(EVERYTHING)
    for name, added in {**env, "web": variables("TZ")}.items():
        expected[name] += added
    assert environments({**EVERYTHING, "env": env, "web": {"env": variables("TZ")}}) == expected


def test_the_example_of_the_manual_sets_the_variables_for_logs_and_metrics():
    example = yaml.safe_load(re.search(r"```yaml\n(env:.*?)```", PAGE, re.DOTALL)[1])
    names = [variable["name"] for variable in environments(example)["operator"]]
    assert names[-3:] == ["LOG_FORMAT", "NODE_IP", "METRICS_ADDRESS"]


@pytest.mark.parametrize(
    ("name", "kind", "rule", "term"),
    [
        (RELAY, "podAffinity", REQUIRED, {"topologyKey": "room"}),
        (WEB, "nodeAffinity", PREFERRED, {"weight": 1, "preference": {}}),
    ],
)
def test_an_affinity_is_added_to_that_of_the_manifests(name, kind, rule, term):
    added = {"affinity": {kind: {rule: [term]}}}
    before, after = (
        workloads({**values, "liken": True})[name]["template"]["spec"]["affinity"][kind][rule]
        for values in ({}, {**added, "web": added})
    )
    assert after == [*before, term]


@pytest.mark.parametrize(
    ("values", "is_beside_the_operator"),
    [
        ({}, True),
        ({"liken": True}, True),
        ({"images": {"registry": "localhost"}}, True),
        ({"web": {"affinity": {"nodeAffinity": {PREFERRED: []}}}}, True),
        ({"web": {"affinity": {"nodeAffinity": {REQUIRED: TERMS}}}}, False),
        ({"images": {"registry": "registry.example"}}, False),
    ],
    ids=str,
)
def test_the_page_runs_beside_the_operator_if_its_image_is_imported(values, is_beside_the_operator):
    pod = workloads(values)[WEB]["template"]["spec"]
    assert ("podAffinity" in pod["affinity"]) is is_beside_the_operator
    assert ("tolerations" in pod) is is_beside_the_operator


def test_the_tolerations_of_the_page_are_added_to_those_of_the_manifests():
    kiosk = {"key": "kiosk", "operator": "Exists"}
    before = workloads({})[WEB]["template"]["spec"]["tolerations"]
    after = workloads({"web": {"tolerations": [kiosk]}})[WEB]["template"]["spec"]["tolerations"]
    assert after == [*before, kiosk]


def test_an_empty_priority_class_removes_that_of_the_manifests():
    assert "priorityClassName" not in rendered({"priorityClassName": ""})


def test_debug_logs_and_resources_change_only_their_own_containers():
    expected = workloads({})
    operator = manifests.containers(expected[OPERATOR]["template"]["spec"])["operator"]
    operator["command"].append("--verbose")
    resources = {
        "requests": {"cpu": "700m", "memory": "0.25Gi"},
        "limits": {"cpu": 0.7, "memory": 2**28},
    }
    expected[WEB]["template"]["spec"]["containers"][0]["resources"] = resources
    assert workloads({"debugLogs": True, "resources": {"web": resources}}) == expected


def test_without_guests_only_the_operator_gets_another_option():
    expected = workloads({})
    operator = manifests.containers(expected[OPERATOR]["template"]["spec"])["operator"]
    operator["command"].append("--guests=false")
    assert workloads({"guests": False}) == expected


SCHEMA = "don't meet the specifications of the schema"
REFUSED = [
    ({"podLabels": {NAME: "a"}}, f"{NAME} itself. Remove it from podLabels."),
    ({"podLabels": {PART_OF: "a"}}, f"{PART_OF} itself"),
    ({"web": {"podLabels": {NAME: "a"}}}, "Remove it from web.podLabels."),
    ({"web": {"podAnnotations": {"checksum/settings": ""}}}, "Remove it from web.podAnnotations."),
    ({"env": {"operator": variables("NODE_NAME")}}, "Remove it from env.operator."),
    ({"monitoring": True, "env": {"operator": variables("METRICS_ADDRESS")}}, "ADDRESS itself"),
    ({"encryptedKeys": True, "env": {"operator": variables("BOND_KEYS")}}, "BOND_KEYS itself"),
    ({"web": {"env": variables("ALLOW")}}, "ALLOW itself. Remove it from web.env."),
    ({"env": {"relay": variables("A", "A")}}, "env.relay has the variable A twice."),
    ({"env": {"LOG_FORMAT": "json"}}, SCHEMA),
    ({"env": {"operator": [{"value": "json"}]}}, SCHEMA),
    ({"env": {"operator": [{"name": "A", "value": 1}]}}, SCHEMA),
    ({"podAnnotations": {"scrape": True}}, SCHEMA),
    ({"affinity": TERMS}, SCHEMA),
    ({"resources": {"relay": {"limits": {"memory": 128}}}}, "memory=128 is less than 1Mi"),
    ({"resources": {"web": {"limits": {"memory": "128m"}}}}, "memory=128m is less than 1Mi"),
    ({"resources": {"relay": {"requests": {"memory": "1Gi"}}}}, "relay.limits.memory=64Mi. Raise"),
]


@pytest.mark.parametrize(("values", "message"), REFUSED, ids=str)
def test_the_charts_own_names_and_invalid_values_are_refused(values, message):
    done = helm("template", CHART, "--kube-version=1.36.0", values=with_page(values), check=False)
    assert (done.returncode, message in done.stderr) == (1, True), done.stderr
