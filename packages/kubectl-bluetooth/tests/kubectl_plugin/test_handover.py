"""Which workloads `switch` stops. tests/deploy/test_switch.py runs the command itself."""

from dataclasses import replace

import pytest
from kubectl_bluetooth.shared.diagnosis.cluster import Workload, devices_of
from kubectl_bluetooth.shared.diagnosis.programs import Program
from kubectl_bluetooth.workloads import handover, scaling
from kubectl_bluetooth.workloads.template import Requirements, template

from .conftest import RecordedKubectl, refused
from .test_diagnosis import GAME, PAD, TV, cluster_with, workload_with

OFF = PAD | {"connected": False}


def with_users(cluster, users, kind="StatefulSet"):
    """`users` names the workload that has each device, or is empty for a free device."""
    pods, claims, workloads = {}, {}, {}
    for controller, name in zip(cluster.controllers, users, strict=True):
        if not name:
            continue
        metadata = {"name": f"{name}-{controller.name}", "namespace": "games"}
        owner = {"kind": kind, "name": name, "controller": True}
        key = f"games/{metadata['name']}"
        pods[key] = {"kind": "Pod", "metadata": metadata | {"ownerReferences": [owner]}, "spec": {}}
        result = {"driver": "bluetooth.liken.sh", "device": controller.name}
        status = {"allocation": {"devices": {"results": [result]}}, "reservedFor": [metadata]}
        claims[key] = {"metadata": metadata, "status": status}
        workloads[Workload("games", kind.lower(), name)] = workload_with()
    return replace(cluster, pods=pods, claims=claims, workloads=workloads)


def stopped(cluster, wish, **spec):
    item = workload_with()
    item["spec"]["template"]["spec"] |= spec
    planned = handover.plan(cluster, Program(GAME, item), [devices_of(template(GAME, wish))])
    return planned and sorted(holder.name for holder in planned.holders)


# The devices, who has each, and the number of players -> the workloads that stop.
CHOICES = {
    "the only pad": ([PAD], ["kodi"], 1, ["kodi"]),
    "a free pad is on": ([PAD, PAD], ["kodi", ""], 1, []),
    "the free pad is off": ([PAD, OFF], ["kodi", ""], 1, ["kodi"]),
    "both pads are off": ([OFF, OFF], ["kodi", ""], 1, []),
    "two programs have a pad each": ([PAD, PAD], ["kodi", "doom"], 4, ["doom", "kodi"]),
    "enough pads are free": ([PAD, PAD, PAD], ["kodi", "", ""], 2, []),
    "a remote is not needed": ([PAD, TV], ["kodi", "browser"], 4, ["kodi"]),
    "no pad is paired": ([TV], ["kodi"], 1, None),
}


@pytest.mark.parametrize(("devices", "users", "players", "expected"), CHOICES.values(), ids=CHOICES)
def test_only_the_workloads_with_needed_controllers_stop(devices, users, players, expected):
    cluster = with_users(cluster_with(*devices), users)
    assert stopped(cluster, Requirements(players=players)) == expected


def test_a_job_cannot_be_stopped():
    assert stopped(with_users(cluster_with(PAD), ["backup"], "Job"), Requirements()) is None


@pytest.mark.parametrize(
    ("node", "spec", "expected"),
    [
        ({}, {"nodeSelector": {"room": "den"}}, ["kodi"]),
        ({}, {"nodeSelector": {"room": "attic"}}, None),
        ({"unschedulable": True}, {}, None),
        ({"unschedulable": True}, {"tolerations": [{"operator": "Exists"}]}, ["kodi"]),
    ],
)
def test_nothing_stops_on_a_node_where_the_workload_cannot_run(node, spec, expected):
    nodes = {"den": {"metadata": {"labels": {"room": "den"}}, "spec": node}}
    cluster = replace(with_users(cluster_with(PAD), ["kodi"]), nodes=nodes)
    assert stopped(cluster, Requirements(), **spec) == expected


def autoscaler(name):
    target = {"kind": "Deployment", "name": name}
    return {"items": [{"metadata": {"name": "auto"}, "spec": {"scaleTargetRef": target}}]}


@pytest.mark.parametrize(
    ("metadata", "autoscalers", "tool"),
    [
        ({}, autoscaler("game"), "the HorizontalPodAutoscaler auto"),
        ({}, autoscaler("other"), ""),
        ({}, refused("Forbidden"), ""),
        ({"labels": {"kustomize.toolkit.fluxcd.io/name": "a"}}, {"items": []}, "your GitOps tool"),
        ({"ownerReferences": [{"kind": "Game", "name": "a", "controller": True}]}, {"items": []}, "the Game a"),
        ({"annotations": {"meta.helm.sh/release-name": "a"}}, {"items": []}, ""),
    ],
)  # fmt: skip
def test_which_tool_would_undo_a_switch(metadata, autoscalers, tool, monkeypatch):
    kubectl = RecordedKubectl({"get horizontalpodautoscalers": autoscalers})
    monkeypatch.setattr(scaling, "_in_namespace_of", lambda *_: kubectl)
    assert scaling.who_would_undo(kubectl, workload_with(metadata=metadata)) == tool
