"""The plugin says when the operator is older than the oldest one that it supports."""

from dataclasses import replace

import pytest
from kubectl_bluetooth.cluster.lists import Lists
from kubectl_bluetooth.commands.doctor import page
from kubectl_bluetooth.commands.use import remarks
from kubectl_bluetooth.commands.use.goal import Goal
from kubectl_bluetooth.model.installation import operator_release
from kubectl_bluetooth.model.installation.operator_release import too_old
from kubectl_bluetooth.model.kinds.pods import Pod
from kubectl_bluetooth.model.programs.program import program_of

from .household import GAME, household, stopped


def operator(image, container="operator"):
    return Pod.parse({"spec": {"containers": [{"name": container, "image": image}]}})


@pytest.fixture(autouse=True)
def oldest_operator(monkeypatch):
    monkeypatch.setattr(operator_release, "OLDEST_OPERATOR", (0, 6))


@pytest.mark.parametrize(
    ("tag", "is_too_old"),
    [
        ("0.5.0", True),
        ("0.5.3-1a2b3c4d5e-r20270101000000", True),
        ("0.4.0@sha256:1a2b", True),
        ("0.6.0-1a2b3c4d5e", False),
        ("0.7.0", False),
        ("0.10.0", False),
        ("1.0.0", False),
        ("latest", False),
        ("0.1", False),
    ],
)
def test_only_a_tag_before_the_oldest_supported_release_is_too_old(tag, is_too_old):
    pod = operator(f"registry.example:5000/home/bluetooth-operator:{tag}")
    assert bool(too_old([pod])) is is_too_old


def test_several_operators_give_one_sentence_about_the_oldest():
    pods = [operator(f"bluetooth-operator:0.{minor}.0") for minor in (7, 4, 5)]
    assert too_old(pods) == (
        "The operator's image has a tag of release 0.4, but this plugin needs 0.6 or newer."
        " Update the operator."
    )


def test_other_pods_say_nothing_about_the_operator():
    pods = [operator("other-bluetooth-operator:0.1.0"), operator("bluetooth-operator:0.1.0", "web")]
    assert too_old(pods) == ""


def test_use_says_it_below_its_plan():
    cluster = household("red", game=stopped())
    program = program_of(cluster, GAME)
    (container,) = program.item.template.spec.containers
    goal = Goal(program.item, program.templates[0], container, False, (), {}, ())
    pod = operator("bluetooth-operator:0.4.0")
    cluster = replace(cluster, pods={"bluetooth-system/operator": pod})
    assert too_old([pod]) in remarks.notes(cluster, program, goal, ())


def test_doctor_reports_a_policy_of_the_page_that_lacks_its_limits():
    spec = {"validationActions": ["Deny"], "variables": []}
    objects = [
        {"kind": kind.name, "metadata": {"name": name}, "spec": spec | {"policyName": name}}
        for name in page._POLICIES
        for kind in (page.POLICY, page.POLICY_BINDING)
    ]
    findings = list(page._guards(Lists(objects), {}))
    assert [finding.status for finding in findings] == ["problem"] * 3
    assert "does not limit RADIOS" in findings[0].text
