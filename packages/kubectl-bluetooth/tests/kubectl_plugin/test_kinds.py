"""The typed values of the snapshot, and what the snapshot derives from them."""

import pytest
from kubectl_bluetooth.model import selectors
from kubectl_bluetooth.model.diagnosis.checks import diagnose
from kubectl_bluetooth.model.kinds.claims import Devices
from kubectl_bluetooth.model.programs.program import has_discovery, programs
from kubectl_bluetooth.model.state.cluster import ClusterState
from kubectl_bluetooth.model.workloads import Workload

from .household import DRIVER, NAMES, App, Objects, forecast_of, household, stopped, words

RULES = {
    "all of Kubernetes 1.38": ({"all": True}, "red blue"),
    "an empty selector": ({}, "red blue"),
    "no selector": (None, ""),
    "this driver": ({"driver": DRIVER}, "red blue"),
    "another driver": ({"driver": "gpu.example.com"}, ""),
    "another pool": ({"pool": "attic"}, ""),
    "one device": ({"driver": DRIVER, "device": NAMES["blue"]}, "blue"),
}


@pytest.mark.parametrize(("selector", "tainted"), RULES.values(), ids=RULES)
def test_a_taint_rule_taints_the_devices_that_it_selects(selector, tainted):
    objects = Objects("red blue", game=stopped())
    spec = {"deviceSelector": selector, "taint": {"key": "bedtime", "effect": "NoSchedule"}}
    objects.others.append({"kind": "DeviceTaintRule", "metadata": {"name": "night"}, "spec": spec})
    cluster = objects.state()
    assert words(found for found in cluster.controllers if found.taints) == tainted
    obstacle = forecast_of(cluster).obstacle
    assert bool(obstacle and "DeviceTaintRule night" in obstacle.text) == (tainted == "red blue")


KINDS = {
    "Pod": "pods",
    "Deployment": "workloads",
    "StatefulSet": "workloads",
    "DaemonSet": "workloads",
    "ResourceClaim": "claims",
    "ResourceClaimTemplate": "templates",
    "DeviceClass": "classes",
    "ResourceSlice": "slices",
    "Node": "nodes",
    "Event": "events",
    "DeviceTaintRule": "taint_rules",
    "ResourceQuota": "quotas",
    "PersistentVolumeClaim": "volume_claims",
    "PersistentVolume": "volumes",
}


@pytest.mark.parametrize(("kind", "field"), KINDS.items())
@pytest.mark.parametrize("fields", [{}, {"spec": None, "status": None}])
def test_an_object_without_spec_and_status_is_parsed(kind, field, fields):
    cluster = ClusterState.of([{"kind": kind, "metadata": {"name": "a"}, **fields}])
    assert len(getattr(cluster, field)) == 1


@pytest.mark.parametrize(
    ("parameters", "has_udev"),
    [
        ({"discovery": ["joydev", "udev"]}, True),
        ({"discovery": ["no-udev"]}, False),
        ({"discovery": {"udev": False}}, False),
        ({"discovery": [["udev"], 1, None], "inputs": 5}, False),
        (["udev"], False),
        (None, False),
    ],
)
def test_the_parameters_of_a_tenant_can_be_any_json(parameters, has_udev):
    devices = Devices.parse({"config": [{"opaque": {"driver": DRIVER, "parameters": parameters}}]})
    assert has_discovery(ClusterState(), devices, "udev") is has_udev


@pytest.mark.parametrize("field", [".name", ".?name.orValue(0)", '["name"]', '["\\x6eame"]'])
def test_devices_share_no_result_if_a_selector_tells_them_apart(field):
    selector = f'device.attributes["{DRIVER}"]{field} == "red"'
    matches = [selectors.may_match(selector, {"name": name}) for name in ("red", "blue")]
    assert matches == [True, False]


def test_equal_gamepads_need_no_further_evaluation_of_a_selector():
    def evaluations(pads):
        selectors._result.cache_clear()
        cluster = household(pads, game=App(has="red"), kodi=stopped())
        assert all(diagnose(cluster, program).can_play for program in programs(cluster))
        return selectors._result.cache_info().misses

    assert evaluations("red blue green pink") == evaluations("red blue")


def test_a_copy_of_a_snapshot_does_not_inherit_its_results():
    cluster = household("red", game=stopped())
    assert programs(cluster) is programs(cluster)
    kodi = {"kind": "Deployment", "metadata": {"namespace": "tv", "name": "kodi"}}
    assert programs(cluster.with_workload(kodi))[-1].workload == Workload(
        "tv", "deployment", "kodi"
    )
