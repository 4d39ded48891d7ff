"""The plugin, the page and the operator understand what `kubectl bluetooth use` of each release has stored."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_web.programs import Programs
from draplugin.kube import Reflector
from draplugin.parameters import decode
from kubectl_bluetooth.commands.use.command import Options

from tools.compatibility.layers import samples_of
from tools.compatibility.samples.workloads import CASES, NAMESPACE, run_use
from tools.compatibility.values import NOW

from .conftest import PREVIOUS, having

ROOT = Path(__file__).parents[2]

each_sample = pytest.mark.parametrize(
    ("stored", "name"),
    [(version, name) for name in CASES for version in having(f"{name}.json")],
    indirect=["stored"],
)


@pytest.fixture
def objects(stored, name) -> list:
    """The workload, its template, and a Role and a RoleBinding for each right of the page."""
    found = stored.json(name)
    can_play = "bluetooth-web-plays." in json.dumps(found)
    rights = ["Role", "RoleBinding"] * (2 if can_play else 1)
    assert [item["kind"] for item in found[1:]] == ["ResourceClaimTemplate", *rights]
    return found


def undo(objects, name):
    return run_use(objects, Options(CASES[name].options.workload, undo=True))


def leaves(value, *path):
    """Yield each text and number of a JSON value, after the keys that lead to it."""
    if isinstance(value, dict | list):
        for key, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(member, *path, key)
    else:
        yield *path, value


@each_sample
def test_undo_restores_the_workload_and_deletes_everything_else(objects, name):
    assert undo(objects, name) == [CASES[name].workload]


@each_sample
def test_a_second_use_replaces_the_template_and_undo_deletes_both(objects, name):
    options = CASES[name].options
    selection = replace(options.selection, players=3)
    changed = run_use(objects, replace(options, selection=selection))
    templates = (item for item in changed if item["kind"] == "ResourceClaimTemplate")
    (added,) = (item for item in templates if item not in objects)
    assert added["metadata"]["name"] in json.dumps(changed[0])
    assert objects[1]["metadata"]["name"] not in json.dumps(changed[0])
    assert undo(changed, name) == [CASES[name].workload]


@pytest.mark.parametrize("name", [name for name in CASES if f"{name}.json" in samples_of(PREVIOUS)])
def test_use_writes_the_marks_that_the_plugin_and_page_of_the_previous_release_read(name):
    """Members may be added. The content of the template may change, and so the hash in its name."""

    def marks(items):
        workload, template, *rights = items
        text = json.dumps([workload, template["metadata"], *rights])
        return set(leaves(json.loads(re.sub(r'-[0-9a-f]{8}"', '-HASH"', text))))

    objects = json.loads(samples_of(PREVIOUS)[f"{name}.json"])
    assert marks(run_use([CASES[name].workload], CASES[name].options)) >= marks(objects)


@each_sample
async def test_the_page_finds_the_workload_by_its_template(objects):
    workload, template, *_ = objects
    kind, name = workload["kind"], workload["metadata"]["name"]

    async def listed(resource, _, query, keep):
        is_selected = dict(query).get("labelSelector") in template["metadata"]["labels"]
        return [template] if resource.kind == template["kind"] and is_selected else [], "1"

    async def review(_, asked):
        attributes = asked["spec"]["resourceAttributes"]
        return {"status": {"allowed": attributes["verb"] == "patch"}}

    cluster = mock.Mock(clock=lambda: NOW, further_watches=set())
    cluster.settings.allowed, cluster.api.list_with_version = {"restart"}, listed
    cluster.notify = lambda: setattr(cluster, "version", object())
    cluster.peripherals.items = {}
    cluster.api.impersonating.return_value.create = review
    stored = workload | {"metadata": workload["metadata"] | {"resourceVersion": "1"}}
    get = cluster.api.impersonating.return_value.get = mock.AsyncMock(return_value=stored)
    with mock.patch.object(Reflector, "start"):
        programs = await Programs(cluster).read(is_fresh=True)
    assert list(programs) == [f"{NAMESPACE}.{kind.lower()}.{name}"]
    resource, *place = get.call_args.args
    assert (resource.kind, place) == (kind, [name, NAMESPACE])
    (account,) = objects[3]["subjects"]
    user = f"system:serviceaccount:{account['namespace']}:{account['name']}"
    cluster.api.impersonating.assert_called_once_with(user)


@each_sample
def test_the_policies_name_the_annotations_of_the_workload(objects):
    components, workload = ROOT / "deploy/components", objects[0]
    (mark,) = (key for key in workload["metadata"]["annotations"] if "liken.sh/before" in key)
    assert f"'{mark}' in oldObject" in (components / "web/access.yaml").read_text()
    for key in workload["spec"]["template"]["metadata"].get("annotations", {}):
        assert f"'{key}'" in (components / "claim-by-annotation/policy.yaml").read_text()


@each_sample
def test_the_operator_accepts_the_parameters_of_the_template(objects):
    blocks = objects[1]["spec"]["spec"]["devices"]["config"]
    assert blocks
    for block in blocks:
        assert "udev" in decode(Parameters, block["opaque"]["parameters"]).discovery


def test_the_answer_about_the_container_is_stored_like_the_option():
    case = CASES["use-hidraw"]
    terminal = mock.Mock(interactive=True)
    terminal.ask.return_value = "program"
    answered = run_use([case.workload], replace(case.options, container=""), terminal)
    terminal.ask.assert_called_once()
    assert answered == run_use([case.workload], case.options)
