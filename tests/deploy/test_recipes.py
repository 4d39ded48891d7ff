"""The manual's recipes with a DeviceClass, typed as they stand there, with the real scheduler."""

import json

import pytest
from bluetooth_operator.claims.parameters import Parameters
from draplugin.parameters import combine

from harness.cluster.client import DRY_RUN
from harness.pages import block, steps
from harness.waiting import wait_until

from .test_workloads import DRIVER, NAMES, Home, home, nodes, workload  # noqa: F401 - fixtures

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]


def type_commands(home, folder, commands):  # noqa: F811
    """Run the commands in this folder, for the workloads of the home's namespace."""
    commands = commands.replace("deployment/", f"-n {home.namespace} deployment/")
    home.follow({"command": f"cd {folder}\n{commands}"})


def dead_zones(home):  # noqa: F811
    """Return the dead zone of ABS_X in each allocated claim."""
    allocations = (item["status"].get("allocation") for item in home.items("resourceclaims"))
    configs = (allocation["devices"]["config"] for allocation in allocations if allocation)
    given = (combine(Parameters, [c["opaque"]["parameters"] for c in config]) for config in configs)
    return [parameters.axes["ABS_X"].flat for parameters in given]


def test_a_deployment_gets_a_dead_zone_and_then_a_larger_one(home, tmp_path):  # noqa: F811
    device_class, add, change = steps("docs/how-to/dead-zone.md", "Add the dead zone")
    home.publish(on="hand")
    home.apply(workload("retroarch"))
    home.plugin("use", "deployment/retroarch", "--players=4")
    try:
        for commands, size in ((add, 13), (change, 20)):
            (tmp_path / "dead-zone.yaml").write_text(device_class.replace("13", str(size)))
            type_commands(home, tmp_path, commands)
            wait_until(lambda: dead_zones(home), f"the dead zone {size}", accept=[size].__eq__)
    finally:
        home.kubectl("delete", "deviceclass", "dead-zone", "--ignore-not-found")


def test_a_quota_keeps_a_namespace_from_a_reserved_gamepad(home, client, tmp_path):  # noqa: F811
    device_class, move, forbid = (
        text.replace("-n default", f"-n {home.namespace}")
        for text in steps("docs/how-to/sharing.md", "Protect a reservation")
    )
    head = {"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral"}
    home.apply(head | {"metadata": {"name": NAMES["hand"]}})
    home.publish(on="hand friend")
    home.apply(workload("retroarch"))
    home.plugin("use", "deployment/retroarch", "--players=4")
    home.wait_for("hand", "friend")
    reserve = block("docs/how-to/sharing.md", "Reserve one controller", containing="reservedFor")
    type_commands(home, tmp_path, reserve.replace("e4-17-d8-5c-01-22", NAMES["hand"]))
    assert home.items("peripherals")[0]["spec"]["reservedFor"] == "kids"
    home.publish(on="hand friend", more={"hand": {"reservedFor": "kids"}})
    home.kubectl("apply", "-f", "-", stdin=device_class)
    try:
        type_commands(home, tmp_path, move + forbid)
        home.wait_for("friend")
        claims = f"/apis/resource.k8s.io/v1/namespaces/{home.namespace}/resourceclaims{DRY_RUN}"
        request = {"name": "pad", "exactly": {"deviceClassName": "bluetooth-input"}}
        claim = {"metadata": {"name": "pad"}, "spec": {"devices": {"requests": [request]}}}
        client.post_until(lambda error: "exceeded quota" in str(error), claims, claim)
    finally:
        home.kubectl("delete", "deviceclass", "unreserved")
        home.kubectl("delete", "peripheral", NAMES["hand"])


def test_doctor_and_use_repair_a_template_that_has_lost_its_tolerations(home):  # noqa: F811
    home.publish(on="hand")
    home.apply(workload("retroarch"))
    home.plugin("use", "deployment/retroarch", "--players=4")
    (stored,) = home.items("resourceclaimtemplates")
    for option in stored["spec"]["spec"]["devices"]["requests"][0]["firstAvailable"]:
        option.pop("tolerations", None)  # as 1.35 stores it without device taints
    del stored["metadata"]["resourceVersion"], stored["metadata"]["uid"]
    home.kubectl("replace", "--force", "-f=-", stdin=json.dumps(stored))
    home.kubectl("rollout", "restart", "deployment/retroarch")

    def tolerating():
        claims = home.items("resourceclaims")
        return ["tolerations" in json.dumps(claim["spec"]) for claim in claims]

    wait_until(tolerating, "a claim without tolerations", accept=[False].__eq__)
    home.wait_for("hand")
    if home.has_taints():
        home.follow(home.doctor("lost its tolerations"))
        assert tolerating() == [True]
    assert not [found for found in home.findings() if "tolerations" in found["text"]]
    assert "Nothing has to be changed" in home.plugin("use", "retroarch", "--players=4")
