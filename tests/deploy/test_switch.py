"""Workloads take turns with `kubectl bluetooth switch`, with the real controllers and scheduler."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from harness.cluster import controlplane, standin
from harness.cluster.client import ApiClient
from harness.cluster.kubectl import Kubectl
from harness.cluster.plugin import binaries, new_namespace
from harness.cluster.scheduling import NODES
from harness.waiting import wait_until
from tools.manifests import CRDS

from .conftest import APPLY
from .test_workload_diagnosis import UNHEARD, den, game  # noqa: F401 - den is a fixture
from .test_workloads import Home, home, nodes, workload  # noqa: F401 - these are fixtures

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
FLUX = "kustomize-controller"


def replicas(room):
    return {it["metadata"]["name"]: it["spec"]["replicas"] for it in room.items("deployments")}


@pytest.fixture
def room(den):  # noqa: F811
    """Kodi has both gamepads."""
    den.publish(on="hand", off="drawer")
    den.apply(game(name="kodi"))
    den.plugin("use", "kodi", "--players=2", "--timeout=0")
    den.wait_for("drawer", "hand")
    return den


def test_a_second_use_leads_to_switch_which_stops_the_holder_and_a_waiting_workload(room):
    room.apply(game(), game(name="doom"))
    room.plugin("use", "doom", "--force", "--timeout=0")
    refusal = room.plugin("use", "game", "--players=2", status=3)
    assert re.search("(?s)in use by deployment .*/kodi.*take turns.*switch.*--force", refusal)
    room.follow({"command": re.search("kubectl scale .*", refusal)[0]})
    command = re.search("kubectl bluetooth switch .*", room.plugin("use", "game", "--players=2"))[0]

    said = room.plugin("switch", "deployment", "game", status=3)
    assert re.search("(?s)Stop .*/doom, which waits.*Stop .*/kodi, which has hand.*--yes", said)
    assert replicas(room) == {"doom": 1, "game": 0, "kodi": 1}
    room.follow({"command": command})
    assert replicas(room) == {"doom": 0, "game": 1, "kodi": 0}
    assert room.held() == ["drawer", "hand"]


def test_switch_accepts_an_ordinary_autoscaler_and_prints_the_way_back_from_a_crash(room):
    broken = game(image="crashes")
    broken["spec"]["replicas"] = 0
    room.apply(broken)
    room.plugin("use", "game")
    room.kubectl("autoscale", "deployment/kodi", "--max=1")
    said = room.plugin("switch", "game", "--yes", status=3)
    assert "has ended with the status 1" in said
    room.follow({"command": re.search(r"To go back, run:\n(.*)", said)[1]})
    assert replicas(room) == {"game": 0, "kodi": 1}
    assert room.held() == ["drawer", "hand"]


def test_a_program_with_two_replicas_gets_them_back(den):  # noqa: F811
    den.publish(on="hand friend")
    kodi, other = game(name="kodi"), game()
    kodi["spec"]["replicas"], other["spec"]["replicas"] = 2, 0
    den.apply(kodi, other)
    den.plugin("use", "kodi", "--timeout=0")
    den.plugin("use", "game", "--players=2")
    den.wait_for("friend", "hand")
    den.plugin("switch", "game", "--yes")
    den.plugin("switch", "kodi", "--yes")
    assert (replicas(den), den.held()) == ({"game": 0, "kodi": 2}, ["friend", "hand"])

    # The user changes the number, and the old number does not return.
    for number in (1, 0):
        den.kubectl("scale", "deployment/kodi", f"--replicas={number}")
    den.plugin("switch", "kodi", "--yes")
    assert replicas(den)["kodi"] == 1


@pytest.mark.parametrize(
    ("manager", "tool"),
    [("kustomize-controller", "your GitOps tool"), ("pulumi", 'the tool "pulumi"')],
)
def test_a_program_that_a_tool_applies_takes_turns_and_stays_stopped(room, manager, tool):
    apply = ("apply", "--server-side", f"--field-manager={manager}", "-f-")
    room.kubectl(*apply, stdin=json.dumps(game()))
    room.kubectl("scale", "deployment/game", "--replicas=0")
    assert "can undo this" in room.plugin("use", "game")
    assert room.plugin("switch", "game", "--yes").count(f"Otherwise {tool} undoes") == 1
    room.plugin("switch", "kodi", "--yes")
    room.kubectl(*apply, stdin=json.dumps(game()))
    assert replicas(room) == {"game": 0, "kodi": 1}


def test_use_restarts_no_game_while_a_revived_program_waits_for_its_pads(room):
    room.apply(game())
    room.plugin("use", "game", "--force", "--timeout=0")
    refusal = room.plugin("use", "kodi", "--players=4", status=3)
    assert re.search("game would take its controllers", refusal)
    room.follow({"command": re.search("kubectl bluetooth switch .*", refusal)[0]})
    assert "It has hand" in room.plugin("use", "kodi", "--players=4")


def test_use_says_how_to_keep_a_game_in_its_room(den):  # noqa: F811
    den.publish(on="friend", node="attic")
    for node in ("den", "attic"):
        den.kubectl("label", "node", node, f"kubernetes.io/hostname=host-{node}", "--overwrite")
    den.apply(game())
    said = den.plugin("use", "game")
    node, command = re.search(r"can move it .* To keep it on (\w+), run:\n(.*)", said).groups()
    den.follow({"command": command})
    assert "can move it" not in den.plugin("use", "game", "--players=2")
    assert den.held() == [{"den": "hand", "attic": "friend"}[node]]


def stopped_game(**pod):
    item = game()
    item["spec"]["replicas"] = 0
    item["spec"]["template"]["spec"] |= pod
    return item


def running_pods(room):
    pods = (pod for pod in room.items("pods") if pod["status"]["phase"] == "Running")
    return [pod["metadata"]["uid"] for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def test_a_game_also_gets_the_pad_that_fell_asleep_during_the_film(den):  # noqa: F811
    den.apply(game(name="kodi"), stopped_game())
    den.plugin("use", "kodi", "--timeout=0")
    den.wait_for("hand")
    den.publish(on="friend", off="hand")
    den.plugin("use", "game")
    assert re.search("without hand .* stays with .*/kodi", den.plugin("switch", "game"))
    assert replicas(den) == {"game": 1, "kodi": 1}

    den.plugin("use", "game", "--players=4")
    said = den.plugin("switch", "game", "--yes")
    assert re.search("Stop .*/kodi, which has the sleeping hand", said)
    assert (replicas(den), den.held()) == ({"game": 1, "kodi": 0}, ["friend", "hand"])


def test_programs_on_one_screen_take_turns_although_a_gamepad_is_free(den):  # noqa: F811
    den.apply(game(name="kodi"), stopped_game())
    den.plugin("use", "kodi", "--timeout=0")
    den.wait_for("hand")
    den.publish(on="hand friend")
    assert "alone gives it none" in den.plugin("use", "game", "--screen=tv", status=2)
    den.plugin("use", "game", "--players=1", "--screen=tv")
    playing = running_pods(den)
    den.plugin("use", "kodi", "--screen=tv")
    assert running_pods(den) == playing

    den.plugin("switch", "game", "--yes")
    assert (replicas(den), den.held()) == ({"game": 1, "kodi": 0}, ["hand"])
    den.plugin("use", "kodi", "--undo")
    labelled = den.kubectl("get", "deployments", "-l", "bluetooth.liken.sh/screen", "-o=name")
    assert labelled.split() == ["deployment.apps/game"]


def test_switch_names_the_scaled_object_of_keda(room):
    room.apply(stopped_game())
    room.plugin("use", "game")
    owner = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "name": "film", "uid": "1"}
    metadata = {"name": "keda-hpa-film", "ownerReferences": [owner | {"controller": True}]}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "kodi"}
    head = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler"}
    room.apply(head | {"metadata": metadata, "spec": {"maxReplicas": 1, "scaleTargetRef": target}})
    assert "annotate scaledobject film" in room.plugin("switch", "game", "--yes", status=3)
    assert replicas(room) == {"game": 0, "kodi": 1}
    room.kubectl("delete", "horizontalpodautoscalers", "--all")


@pytest.mark.parametrize("cause", ["not ready", "a partition", "OnDelete"])
def test_switch_replaces_a_pod_that_its_statefulset_would_keep(den, cause):  # noqa: F811
    den.apply(workload(kind="StatefulSet", containers=[{"name": "game", "image": "x"}]))
    den.plugin("use", "statefulset/game", "--players=4")
    if cause == "not ready":
        change = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
        den.kubectl("patch", "pod/game-0", "--subresource=status", "-p", json.dumps(change))
    else:
        manual = {"type": "OnDelete", "rollingUpdate": None}
        strategy = manual if cause == "OnDelete" else {"rollingUpdate": {"partition": 1}}
        change = {"spec": {"updateStrategy": strategy}}
        den.kubectl("patch", "statefulset/game", "-p", json.dumps(change))
    den.publish(on="hand friend")
    assert "rollout restart" not in str(den.findings())
    den.plugin("switch", "statefulset/game", "--yes")
    assert den.held() == ["friend", "hand"]


def reconcile(room, manifest):
    """Do what Flux does: take over the fields of every manager named kubectl*, and then apply."""

    def merged(first, second):
        return {key: merged(first.get(key, {}), second.get(key, {})) for key in {*first, *second}}

    show = ("get", "deployment/game", "--show-managed-fields", "-o=json", "--ignore-not-found")
    if stored := room.kubectl(*show):
        entries = json.loads(stored)["metadata"]["managedFields"]
        own = next(entry for entry in entries if entry["manager"] == FLUX)
        for entry in list(entries):
            if entry["manager"].startswith("kubectl") and not entry.get("subresource"):
                own["fieldsV1"] = merged(own["fieldsV1"], entry["fieldsV1"])
                entries.remove(entry)
        patch = [{"op": "replace", "path": "/metadata/managedFields", "value": entries}]
        room.kubectl("patch", "deployment/game", "--type=json", f"--patch={json.dumps(patch)}")
    apply = ("apply", "--server-side", "--force-conflicts", f"--field-manager={FLUX}", "-f-")
    room.kubectl(*apply, stdin=json.dumps(manifest))


@pytest.mark.parametrize("restart", ["switch", "doctor's command"])
def test_flux_does_not_restart_the_game_a_second_time(den, restart):  # noqa: F811
    manifest = game()
    manifest["metadata"]["labels"] = {"kustomize.toolkit.fluxcd.io/name": "apps"}
    reconcile(den, manifest)
    # The user commits what `use -o yaml` prints.
    printed = den.plugin("use", "game", "--players=2", "-o=yaml")
    template = den.kubectl("create", "-f-", "-o=jsonpath={.metadata.name}", stdin=printed)
    manifest["spec"]["strategy"] = {"type": "Recreate"}
    pod = manifest["spec"]["template"]["spec"]
    pod["resourceClaims"] = [{"name": "bluetooth", "resourceClaimTemplateName": template}]
    pod["containers"][0]["resources"] = {"claims": [{"name": "bluetooth"}]}
    den.kubectl("delete", "deployment/game")
    reconcile(den, manifest)
    den.wait_for("hand")

    den.publish(on="hand friend")
    if restart == "switch":
        den.plugin("switch", "game", "--yes")
    else:
        den.follow(den.doctor("has room for it"))
    den.wait_for("friend", "hand")
    (before,) = den.items("deployments")
    reconcile(den, manifest)
    (after,) = den.items("deployments")
    assert after["spec"]["template"] == before["spec"]["template"]


def test_switch_ends_no_program_for_a_game_that_a_taint_keeps_away(room):
    unheard = [{"key": f"node.kubernetes.io/{word}", "operator": "Exists"} for word in UNHEARD]
    room.apply(stopped_game(tolerations=unheard))
    room.plugin("use", "game")
    room.kubectl("taint", "node", "den", "dedicated=tv:NoSchedule")
    try:
        assert "dedicated=tv:NoSchedule" in room.plugin("switch", "game", "--yes", status=3)
        assert replicas(room) == {"game": 0, "kodi": 1}
        room.plugin("switch", "kodi", "--yes")  # Kodi tolerates the taint
    finally:
        room.kubectl("taint", "node", "den", "dedicated-")


def test_switch_ends_no_program_for_a_game_whose_volume_is_on_another_node(room):
    size = {"storage": "1Gi"}
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    term = {"matchExpressions": [{"key": "room", "operator": "In", "values": ["cellar"]}]}
    volume = {
        "local": {"path": "/srv"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
    }
    wanted = {"volumeName": room.namespace, "resources": {"requests": size}}
    room.apply(
        stopped_game(volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "saves"}}])
    )
    room.plugin("use", "game")
    for kind, name, spec in (
        ("PersistentVolume", room.namespace, volume | {"capacity": size}),
        ("PersistentVolumeClaim", "saves", wanted),
    ):
        room.apply(
            {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": common | spec}
        )
    try:
        assert "volume saves is on another node" in room.plugin("switch", "game", "--yes", status=3)
        assert replicas(room) == {"game": 0, "kodi": 1}
    finally:
        room.kubectl("delete", "persistentvolume", room.namespace, "--wait=false")


@pytest.mark.parametrize(
    "limit",
    [
        "bluetooth-input.deviceclass.resource.k8s.io/devices=2",
        "pods=1,requests.memory=1Gi",
    ],
    ids=["devices", "memory"],
)
def test_a_quota_counts_what_the_stop_frees(den, limit):  # noqa: F811
    kodi, other = (
        game(name=name, resources={"requests": {"memory": "1Gi"}}) for name in ("kodi", "game")
    )
    other["spec"]["replicas"] = 0
    den.apply(kodi, other)
    den.plugin("use", "kodi", "--players=2")
    den.kubectl("create", "quota", "home", f"--hard={limit}")
    den.kubectl("wait", "--for=jsonpath={.status.used}", "quota/home")
    den.plugin("use", "game", "--players=2")
    den.plugin("switch", "game", "--yes")
    playing = running_pods(den)

    if "memory" in limit:
        den.kubectl("set", "resources", "deployment/kodi", "--requests=memory=1100M")
        refusal = den.plugin("switch", "kodi", "--yes", status=3)
    else:
        refusal = den.plugin("use", "game", "--players=3", status=3)
    assert "The quota home has no room" in refusal
    assert running_pods(den) == playing


def test_switch_goes_on_after_an_outage_of_the_api_server(pytestconfig, kubectl, tmp_path):
    """The API server stops after Kodi was scaled to zero, and before its pod has ended."""
    with controlplane.start(binaries=binaries(pytestconfig)) as plane:
        plane.kubectl(*APPLY, "-f", str(CRDS), timeout=120)
        plane.kubectl("wait", "--for=condition=Established", "crd", "--all")
        client = ApiClient(plane.kubeconfig)
        client.create(NODES, {"metadata": {"name": "den"}})
        standin.ready_node(client, "den")
        variables = {"KUBECONFIG": str(plane.kubeconfig), "HOME": str(tmp_path)}
        variables["PATH"] = f"{Path(kubectl.program).parent}:{os.environ['PATH']}"
        output = tmp_path / "output"

        def start(*arguments):
            command = [sys.executable, "-u", "-m", "kubectl_bluetooth", *arguments, "-n", name]
            with output.open("w") as file:
                return subprocess.Popen(
                    command, env=variables, stdin=subprocess.DEVNULL, stdout=file, stderr=file
                )

        def until_noticed(_):
            wait_until(lambda: "Trying again" in output.read_text(), "a failed read", seconds=60)

        with new_namespace(plane.kubeconfig) as name:
            room = Home(client, Kubectl(kubectl.program, plane.kubeconfig), name, None)
            room.publish(on="hand")
            room.apply(game(name="kodi"), stopped_game())
            with standin.kubelets(client, name):
                for program in ("kodi", "game"):
                    assert start("use", program).wait() == 0, output.read_text()
            with start("switch", "game", "--yes", "--timeout=240") as switch:
                wait_until(lambda: replicas(room)["kodi"] == 0, "the stop of Kodi", seconds=60)
                plane.with_datastore(until_noticed)
                with standin.kubelets(ApiClient(plane.kubeconfig), name):
                    assert switch.wait() == 0, output.read_text()
            assert (replicas(room), room.held()) == ({"game": 1, "kodi": 0}, ["hand"])
