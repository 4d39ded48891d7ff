"""`use` asks to reserve keyboards, and hands them over like `switch`, with the real scheduler."""

import json
import re

import pytest
from kubectl_bluetooth.model.claims import single_claim

from harness.cluster import standin
from harness.cluster.plugin import new_namespace
from harness.waiting import wait_until
from tools.manifests import DEPLOY

from .test_workload_diagnosis import den, game  # noqa: F401 - den is a fixture
from .test_workloads import DRIVER, NAMES, Home, has_component, home, nodes  # noqa: F401 - these are fixtures

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
KEYBOARD = NAMES["keyboard"]
POLICY = DEPLOY / "reservations/policy.yaml"


def spec_of(room):
    return room.items("peripherals")[0]["spec"]


def publish(room, **attributes):
    """List the keyboard, and reserve it for a claim of this room that asks, as the operator would."""
    asking = [
        claim
        for claim in room.items("resourceclaims")
        if f"{DRIVER}/reserve" in claim["metadata"].get("annotations", {})
        if "allocation" in claim.get("status", {})
    ]
    owner = spec_of(room).get("reservedFor")
    reservation = {"namespace": room.namespace} if asking and not owner else None
    change = f"--patch={json.dumps({'status': {'reservation': reservation}})}"
    room.kubectl("patch", "peripheral", KEYBOARD, "--subresource=status", "--type=merge", change)
    if owner or reservation:
        attributes["reservedFor"] = owner or room.namespace
    room.publish(on="keyboard", more={"keyboard": attributes})


@pytest.fixture
def desk(den):  # noqa: F811
    """A namespace with the Deployment game, and a keyboard that nobody has."""
    head = {"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral"}
    den.apply(head | {"metadata": {"name": KEYBOARD}, "spec": {"alias": "keyboard"}})
    status = {"node": "den", "inputs": ["keyboard"], "inputKind": "keyboard", "typesLetters": True}
    change = f"--patch={json.dumps({'status': status})}"
    den.kubectl("patch", "peripheral", KEYBOARD, "--subresource=status", "--type=merge", change)
    publish(den)
    den.apply(game())
    return den


@pytest.fixture
def guests(desk, client, kubectl, plugin):
    with new_namespace(kubectl.kubeconfig) as name, standin.kubelets(client, name):
        other = Home(client, kubectl, name, plugin)
        yield other
        other.kubectl("delete", "deployments,pods", "--all")
        other.wait_for()


def test_a_keyboard_stays_with_its_namespace_until_switch_hands_it_over(desk, guests):
    assert f"{DRIVER}/reserve" in desk.plugin("use", "game", "--preset=kiosk", "-o=yaml")
    desk.plugin("use", "game", "--preset=kiosk")
    assert "reservedFor" not in spec_of(desk)
    publish(desk)

    guests.apply(game())
    guests.plugin("use", "game", "--preset=kiosk", "--force", "--timeout=0")
    guests.doctor(f"is reserved for the namespace {desk.namespace}")
    desk.kubectl("scale", "deployment/game", "--replicas=0")
    desk.wait_for()
    desk.kubectl("scale", "deployment/game", "--replicas=1")
    desk.wait_for("keyboard")

    assert "Hand keyboard" in guests.plugin("switch", "game", "--yes", "--timeout=0")
    assert spec_of(desk)["reservedFor"] == guests.namespace
    publish(desk)
    guests.wait_for("keyboard")
    desk.plugin("use", "game", "--undo")
    assert spec_of(desk)["reservedFor"] == guests.namespace
    guests.plugin("use", "game", "--undo")
    assert "reservedFor" not in spec_of(desk)


def test_a_script_cannot_take_the_keyboard_of_the_node(desk):
    desk.kubectl(
        "patch", "peripheral", KEYBOARD, "--type=merge", '-p={"spec":{"sharedWithNode":true}}'
    )
    publish(desk, unavailable="sharedWithNode")
    said = desk.plugin("use", "game", "keyboard", "--force", status=3)
    assert (spec_of(desk)["sharedWithNode"], desk.items("resourceclaimtemplates")) == (True, [])
    desk.follow({"command": re.search("kubectl patch .*", said)[0]})
    assert spec_of(desk)["sharedWithNode"] is False
    publish(desk)
    desk.plugin("use", "game", "keyboard")
    assert desk.held() == ["keyboard"]


def test_a_user_who_may_not_change_peripherals_gets_a_reservation_too(desk):
    name = f"tenant-{desk.namespace}"
    kinds = "peripherals,resourceslices,deviceclasses"
    desk.kubectl("create", "clusterrole", name, "--verb=get,list", f"--resource={kinds}")
    desk.kubectl("create", "clusterrolebinding", name, f"--clusterrole={name}", "--user=tenant")
    desk.kubectl("create", "rolebinding", name, "--clusterrole=cluster-admin", "--user=tenant")
    try:
        said = desk.plugin("use", "game", "keyboard", "--as=tenant")
    finally:
        desk.kubectl("delete", "clusterrole,clusterrolebinding", name)
    assert "administrator" not in said
    assert desk.held() == ["keyboard"]
    (claim,) = desk.items("resourceclaims")
    assert claim["metadata"]["annotations"][f"{DRIVER}/reserve"] == "keyboard"


def test_undo_removes_the_variable_of_proton_and_keeps_the_others(den):  # noqa: F811
    def variables():
        (item,) = den.items("deployments")
        entries = item["spec"]["template"]["spec"]["containers"][0]["env"]
        return {entry["name"]: entry["value"] for entry in entries}

    den.apply(game(env=[{"name": "OWN", "value": "a"}]))
    den.plugin("use", "game", "--timeout=0")
    assert variables() == {"OWN": "a", "PROTON_DISABLE_HIDRAW": "1"}
    den.plugin("use", "game", "--undo")
    assert variables() == {"OWN": "a"}


def test_the_forecast_of_a_reserved_gamepad_is_right_with_and_without_the_policy(den, kubectl):  # noqa: F811
    head = {"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral"}
    den.apply(head | {"metadata": {"name": NAMES["hand"]}, "spec": {"reservedFor": "kids"}}, game())
    den.publish(on="hand friend", more={"hand": {"reservedFor": "kids"}})
    assert "reserved for the namespace kids" in den.plugin("use", "game", status=3)
    den.plugin("use", "game", "--force", "--timeout=0")
    den.wait_for("hand")
    den.doctor("its pod may not read")
    if not has_component(kubectl):
        return
    kubectl("apply", "-f", str(POLICY))
    try:
        request = {"name": "pad", "exactly": {"deviceClassName": "bluetooth-input"}}
        claim = single_claim.with_devices({"requests": [request]}, "probe", False, "")
        # The policy changes only a claim that a pod owns.
        owner = {"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "1", "controller": True}
        claim["metadata"]["ownerReferences"] = [owner]
        create = ("create", "--dry-run=server", "-o=json", "-f=-")
        wait_until(lambda: "reservedFor" in den.kubectl(*create, stdin=json.dumps(claim)), "policy")
        den.plugin("use", "game", "--players=2", "--timeout=0")
        den.wait_for("friend")
    finally:
        kubectl("delete", "-f", str(POLICY))
