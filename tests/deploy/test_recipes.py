"""The manual's recipes with a DeviceClass, typed as they stand there, with the real scheduler."""

import pytest
from bluetooth_operator.claims.parameters import Parameters
from draplugin.parameters import combine

from harness.cluster import standin
from harness.cluster.client import DRY_RUN
from harness.cluster.plugin import new_namespace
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


def test_one_gamepad_is_reserved_for_one_namespace(home, client, kubectl, plugin, tmp_path):  # noqa: F811
    reserved = NAMES["hand"].upper().replace("-", ":")
    device_class, move, forbid, give = (
        text.replace("E4:17:D8:5C:01:22", reserved)
        .replace("-n default", f"-n {home.namespace}")
        .replace("-n kids", "")
        for text in steps("docs/how-to/sharing.md", "Reserve one controller")
    )
    head = {"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral"}
    home.apply(head | {"metadata": {"name": NAMES["hand"]}})
    home.publish(on="hand friend")
    home.apply(workload("retroarch"))
    home.plugin("use", "deployment/retroarch", "--players=4")
    home.wait_for("hand", "friend")
    home.kubectl("apply", "-f", "-", stdin=device_class)
    try:
        type_commands(home, tmp_path, move + forbid)
        home.wait_for("friend")
        claims = f"/apis/resource.k8s.io/v1/namespaces/{home.namespace}/resourceclaims{DRY_RUN}"
        request = {"name": "pad", "exactly": {"deviceClassName": "bluetooth-input"}}
        claim = {"metadata": {"name": "pad"}, "spec": {"devices": {"requests": [request]}}}
        client.post_until(lambda error: "exceeded quota" in str(error), claims, claim)
        with new_namespace(kubectl.kubeconfig) as name, standin.kubelets(client, name):
            kids = Home(client, kubectl, name, plugin)
            kids.apply(workload("supertux"))
            type_commands(kids, tmp_path, give)
            kids.wait_for("hand")
            kids.kubectl("delete", "deployments,pods", "--all")
            kids.wait_for()
    finally:
        home.kubectl("delete", "deviceclass", "unreserved")
        home.kubectl("delete", "peripheral", NAMES["hand"])


def test_the_templates_of_use_are_created_again_after_an_update_of_kubernetes(home, tmp_path):  # noqa: F811
    commands = block("docs/start/older-kubernetes.md", "After you have", containing="delete")
    home.publish(on="hand")
    home.apply(workload("retroarch"))
    home.plugin("use", "deployment/retroarch", "--players=4")

    def uids():
        kinds = "resourceclaimtemplates,resourceclaims"
        return {item["metadata"]["uid"] for item in home.items(kinds)}

    before = uids()
    type_commands(home, tmp_path, commands.replace(" -l ", f" -n {home.namespace} -l "))
    wait_until(uids, "a new template and claim", accept=lambda now: len(now - before) == 2)
    home.wait_for("hand")
