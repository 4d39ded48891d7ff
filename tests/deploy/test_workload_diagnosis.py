"""Each test breaks a workload, and checks that doctor names the cause and that its advice works.

The API server, the controllers and the scheduler are real. The test stands in for the operator and
the kubelets; tests/contract/play/test_conversion.py has the cases that need a container runtime.
"""

import json
import re
from collections.abc import Callable
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml
from kubectl_bluetooth.cluster.kubectl import Kubectl
from kubectl_bluetooth.commands.doctor.survey import read_workloads, survey
from kubectl_bluetooth.commands.doctor.workloads import findings
from kubectl_bluetooth.model.programs.variables import PROTON, SDL

from harness.cluster.scheduling import NO_INPUT_NODE
from harness.waiting import wait_until

from .test_workloads import (  # noqa: F401 - home and nodes are fixtures
    DRIVER,
    NAMES,
    NEEDS_POLICY,
    home,
    nodes,
    pod_with,
    readme_claim,
    sample,
    with_claim,
    workload,
)

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]

HAND = NAMES["hand"]
# The taints of a node without heartbeats.
UNHEARD = ("not-ready", "unreachable")
RECREATE = {"type": "Recreate"}


def container(name="game", image="x", mounts=(), **more):
    mounted = [{"name": f"v{n}", "mountPath": path} for n, path in enumerate(mounts)]
    return {"name": name, "image": image, "volumeMounts": mounted, **more}


def game(*mounts, name="game", **more):
    """A Deployment whose only container mounts these paths of the node."""
    volumes = [{"name": f"v{n}", "hostPath": {"path": path}} for n, path in enumerate(mounts)]
    return workload(name, containers=[container(mounts=mounts, **more)], volumes=volumes)


def recreated(item):
    item["spec"]["strategy"] = RECREATE
    return item


def use(den, *arguments, item=None):
    den.apply(item or game())
    den.plugin("use", "game", *arguments, "--timeout=0", "--force")


def running(den, *arguments, item=None):
    use(den, *arguments, item=item)
    den.wait_for("hand")


def patch_pods(den, **spec):
    change = {"spec": {"template": {"spec": spec}}}
    den.kubectl("patch", "deployment/game", f"--patch={json.dumps(change)}")


def template_of_readme():
    claim = readme_claim()
    return claim | {"kind": "ResourceClaimTemplate", "spec": {"spec": claim["spec"]}}


def set_alias(den, alias):
    """Give the pad a name, and publish it as its operator would."""
    metadata = {"name": HAND}
    den.apply({"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral", "metadata": metadata})
    den.kubectl(
        "patch", "peripheral", HAND, "--type=merge", "-p", json.dumps({"spec": {"alias": alias}})
    )
    publish_alias(den)


def publish_alias(den):
    den.publish(
        on="hand", alias=den.kubectl("get", "peripheral", HAND, "-o=jsonpath={.spec.alias}")
    )


# -- the mishaps


def crashes(den):
    use(den, item=game(image="crashes"))


def lacks_its_image(den):
    use(den, item=game(image="missing"))


def went_to_the_sidecar(den):
    """The workload has a claim, and still has its mount."""
    running(den, item=workload(containers=[container("vpn")]))
    containers = [
        *den.items("deployments")[0]["spec"]["template"]["spec"]["containers"],
        container(),
    ]
    patch_pods(den, containers=[*containers, {"$patch": "replace"}])


def annotation_went_to_the_sidecar(den):
    containers = [container("vpn"), container()]
    item = workload(annotations={f"{DRIVER}/claim": "pad"}, containers=containers)
    den.apply(template_of_readme(), recreated(item))


def renamed_while_it_runs(den):
    set_alias(den, "Benny the king")
    running(den, "Benny the king")
    set_alias(den, "Ben")


def renamed_and_restarted(den):
    renamed_while_it_runs(den)
    den.kubectl("rollout", "restart", "deployment/game")


def replaced_with_its_manifest(den):
    running(den, "--players=2", "--container=game")
    den.kubectl("replace", "-f", "-", stdin=json.dumps(game()))


def rolled_back(den):
    running(den)
    den.kubectl("rollout", "undo", "deployment/game")


def container_lost_the_claim(den):
    running(den)
    patch_pods(den, containers=[{"name": "game", "resources": {"claims": None}}])


def manifest_brings_the_mount_back(den):
    running(den, "--remove-mounts", item=game("/dev/input"))
    assert "mounts /dev/input" in den.warning(game("/dev/input"))
    den.apply(game("/dev/input"))


def own_claim_with_a_mount(den):
    item = game("/dev/input", resources={"claims": [{"name": "own"}]})
    item["spec"]["template"]["spec"]["resourceClaims"] = with_claim("pad")["resourceClaims"]
    den.apply(template_of_readme(), recreated(item))


def annotation_with_a_mount(den):
    item = game("/dev/input/js0")
    item["spec"]["template"]["metadata"]["annotations"] = {f"{DRIVER}/claim": "pad"}
    den.apply(template_of_readme(), recreated(item))


def all_of_dev(den):
    running(den)
    patch_pods(
        den, **{k: game("/dev")["spec"]["template"]["spec"][k] for k in ("containers", "volumes")}
    )


def only_a_remote_is_paired(den):
    den.publish(on="remote")
    use(den)


def template_was_deleted(den):
    running(den)
    den.kubectl("delete", "resourceclaimtemplates", "--all")


def class_was_deleted(den):
    running(den)
    den.kubectl("delete", "deviceclass", "bluetooth-input")


def got_a_user_namespace(den):
    running(den)
    patch_pods(den, hostUsers=False)


def another_program_has_the_pad(den):
    den.apply(game(name="kodi"))
    den.plugin("use", "kodi", "--timeout=0")
    den.wait_for("hand")
    use(den)


def annotation_on_the_deployment(den):
    item = recreated(game())
    item["metadata"]["annotations"] = {f"{DRIVER}/claim": "pad"}
    den.apply(template_of_readme(), item)


def quota_refuses_the_pod(den):
    den.kubectl("create", "quota", "none", "--hard=pods=0")
    use(den)


def was_blocked(den):
    set_alias(den, "hand")
    running(den)
    den.kubectl("patch", "peripheral", HAND, "--type=merge", "-p", '{"spec":{"trusted":false}}')


def with_pod(**spec):
    """The game, whose pods avoid a cordoned node as usual."""
    item = game()
    not_ready = [{"key": f"node.kubernetes.io/{it}", "operator": "Exists"} for it in UNHEARD]
    item["spec"]["template"]["spec"] |= {"tolerations": not_ready, **spec}
    return item


def refuses_and_is_forced(den, words):
    """`use` keeps the running program, unless it is forced."""
    den.kubectl("rollout", "status", "deployment/game", "--timeout=60s", timeout=70)
    assert words in den.plugin("use", "game", "--dry-run", status=3)
    den.plugin("use", "game", "--timeout=0", "--force")


def names_its_node(den):
    den.kubectl("label", "node", "den", "kubernetes.io/hostname=den", "--overwrite")
    den.apply(with_pod(nodeName="den"))
    refuses_and_is_forced(den, "bypasses the scheduler")


def selects_another_node(den):
    den.kubectl("label", "node", "attic", "room=attic", "--overwrite")
    den.apply(with_pod(nodeSelector={"room": "attic"}))
    refuses_and_is_forced(den, "asks for room=attic")


def node_is_cordoned(den):
    den.apply(with_pod())
    den.kubectl("cordon", "den")
    refuses_and_is_forced(den, "node den is cordoned")


def has_two_replicas(den):
    item = game()
    item["spec"]["replicas"] = 2
    den.apply(item)
    refuses_and_is_forced(den, "only enough for 1")


def quota_refuses_the_claim(den):
    den.kubectl(
        "create", "quota", "none", "--hard=bluetooth-input.deviceclass.resource.k8s.io/devices=2"
    )
    use(den, "--players=4")


def config_map_is_missing(den):
    use(den, item=with_pod(volumes=[{"name": "games", "configMap": {"name": "games"}}]))
    den.wait_for("hand")
    # This lets the minute pass.
    scheduled = {
        "type": "PodScheduled",
        "status": "True",
        "lastTransitionTime": "2020-01-01T00:00:00Z",
    }
    (pod,) = wait_until(
        partial(den.items, "pods"), "one scheduled pod", accept=is_one_scheduled_pod
    )
    change = json.dumps({"status": {"conditions": [scheduled]}})
    den.kubectl("patch", "pod", pod["metadata"]["name"], "--subresource=status", "-p", change)


def is_one_scheduled_pod(pods):
    return ["nodeName" in pod["spec"] for pod in pods] == [True]


def volume_is_unbound(den):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    head = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "states"}}
    den.apply(head | {"spec": spec})
    use(
        den,
        item=with_pod(volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "states"}}]),
    )


def rule_taints_the_pad(den):
    if "devicetaintrules" not in den.kubectl("api-resources", "--api-group=resource.k8s.io"):
        pytest.skip("this Kubernetes does not serve DeviceTaintRules")
    if not den.has_taints():
        pytest.skip("device taints are switched off, so a DeviceTaintRule keeps no pod waiting")
    taint = {"key": "example.com/broken", "effect": "NoSchedule"}
    spec = {"deviceSelector": {"driver": DRIVER, "device": HAND}, "taint": taint}
    head = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceTaintRule"}
    den.apply(head | {"metadata": {"name": "broken"}, "spec": spec})
    use(den)


def is_paused(den):
    den.apply(game())
    den.kubectl("rollout", "status", "deployment/game", "--timeout=60s", timeout=70)
    den.kubectl("rollout", "pause", "deployment/game")
    den.plugin("use", "game")


def friend_has_left(den):
    """The operator keeps the pad listed until its claim has ended. No taint evicts the pod."""
    den.publish(on="hand friend")
    use(den, "--players=2")
    den.wait_for("friend", "hand")
    metadata = {"name": NAMES["friend"], "finalizers": [f"{DRIVER}/unpair"]}
    den.apply({"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral", "metadata": metadata})
    den.kubectl("delete", "peripheral", NAMES["friend"], "--wait=false")
    den.publish(on="hand friend", more={"friend": {"unavailable": "unpairing"}})


def set_status(den, name, **status):
    metadata = {"name": NAMES[name]}
    den.apply({"apiVersion": f"{DRIVER}/v1alpha1", "kind": "Peripheral", "metadata": metadata})
    change = ("--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))
    den.kubectl("patch", "peripheral", NAMES[name], *change)


def player_1_is_off(den):
    den.publish(on="drawer hand")
    use(den, "--players=4")
    den.wait_for("drawer", "hand")
    set_status(den, "drawer", player=1)
    set_status(den, "hand", player=2)
    den.publish(on="hand", off="drawer")


def follow_and_number_the_players(den, finding):
    (before,) = den.items("pods")
    den.follow(finding)
    assert den.items("pods")[0]["metadata"]["uid"] != before["metadata"]["uid"]
    set_status(den, "drawer", player=2)
    set_status(den, "hand", player=1)


def kodi_has_the_pad(den, *arguments):
    den.apply(game(name="kodi"))
    den.plugin("use", "kodi", *arguments, "--timeout=0", "--force")


def one_pad_was_taken_to_a_console(den):
    """The game waits for Kodi. No taint keeps the pad with the refused key from a claim."""
    den.publish(on="hand", off="drawer")
    refused = {"type": "Ready", "status": "False", "reason": "KeyMissing", "message": "Pair it."}
    set_status(den, "drawer", conditions=[refused | {"lastTransitionTime": "2026-01-01T00:00:00Z"}])
    set_status(den, "hand")
    kodi_has_the_pad(den, "--players=4")
    den.wait_for("drawer", "hand")
    use(den, HAND, NAMES["drawer"])


def follow_and_pair_again(den, finding):
    den.follow(finding)
    diagnosis(den, "problem", "drawer .* Pair it.*kubectl bluetooth pair A0:")
    set_status(den, "drawer", conditions=[])


def kodi_was_revived(den):
    running(den, "--players=4")
    kodi_has_the_pad(den)


def kodi_was_revived_and_a_friend_has_come(den):
    set_alias(den, "hand")
    running(den, "--players=4")
    kodi_has_the_pad(den, "hand")
    den.publish(on="hand friend")


def got_only_the_pad_in_the_drawer(den):
    kodi_has_the_pad(den)
    den.wait_for("hand")
    den.publish(on="hand", off="drawer")
    den.apply(game())
    assert "take turns" in den.plugin("use", "game", "--players=2")


def a_named_pad_is_gone(den):
    den.publish(on="hand friend")
    set_status(den, "hand")
    set_status(den, "friend")
    stopped = game()
    stopped["spec"]["replicas"] = 0
    use(den, HAND, NAMES["friend"], item=stopped)
    den.kubectl("delete", "peripheral", NAMES["friend"])
    den.publish(on="hand")
    kodi_has_the_pad(den)
    den.wait_for("hand")


def follow_the_refusal_of_switch(den, _):
    refusal = den.plugin("switch", "game", "--yes", status=3)
    assert "--replicas=0" not in refusal
    den.follow({"command": re.search("other controllers, run:\n(.*)", refusal)[1]})
    den.plugin("switch", "game", "--yes")


def chart_renamed_its_container(den):
    running(den, "--container=game")
    patch_pods(den, containers=[container("app"), {"$patch": "replace"}])


def follow_and_finish_unpairing(den, finding):
    den.follow(finding)
    den.wait_for("hand")
    change = '{"metadata":{"finalizers":null}}'
    den.kubectl("patch", "peripheral", NAMES["friend"], "--type=merge", "-p", change)


def remove_the_volume(den, _):
    patch_pods(den, volumes=None)


def fix_image(den, _):
    den.kubectl("set", "image", "deployment/game", "game=x")


def follow(den, finding):
    den.follow(finding)


def follow_and_publish(den, finding):
    den.follow(finding)
    publish_alias(den)


def remove_the_mount(den, _):
    patch_pods(den, containers=[{"name": "game", "volumeMounts": None}], volumes=None)


def unblock(den, _):
    """The command itself would wait for an operator."""
    den.kubectl("patch", "peripheral", HAND, "--type=merge", "-p", '{"spec":{"trusted":true}}')


def lift_the_quota(den, _):
    den.kubectl("delete", "quota", "none")
    den.kubectl("rollout", "restart", "deployment/game")


class Mishap(NamedTuple):
    """`cause` is a pattern for doctor's text and command. `repair` does what doctor advises."""

    happen: Callable
    cause: str
    repair: Callable = follow
    status: str = "problem"


MISHAPS = [
    Mishap(crashes, r"container game has ended with the status 1.*kubectl logs .* --previous", fix_image),
    Mishap(lacks_its_image, r"container game cannot start \(ErrImagePull\)", fix_image),
    Mishap(went_to_the_sidecar, "container vpn has the controllers, and not the container game"),
    Mishap(annotation_went_to_the_sidecar, "container vpn has the controllers.*kubectl patch"),
    Mishap(renamed_while_it_runs, 'next pod will not start.*name "Benny the king"', follow_and_publish),
    Mishap(renamed_and_restarted, 'Pending.*name "Benny the king".*Ben .* another name', follow_and_publish),
    Mishap(replaced_with_its_manifest, "given up to 2 gamepads, but.*--players 2 --container game"),
    Mishap(rolled_back, "something has removed the claim"),
    Mishap(container_lost_the_claim, "No container has the claim bluetooth"),
    Mishap(manifest_brings_the_mount_back, "mounts /dev/input.*--remove-mounts"),
    Mishap(own_claim_with_a_mount, "mounts /dev/input.*loses USB keyboards.*kubectl patch"),
    Mishap(annotation_with_a_mount, "mounts /dev/input/js0, which hides.*kubectl patch"),
    Mishap(all_of_dev, "mounts /dev, which hides.*Remove /dev from the volumeMounts", remove_the_mount),
    Mishap(only_a_remote_is_paired, "asks for a gamepad.*is a remote.*bluetooth pair", lambda den, _: den.publish(on="hand remote")),
    Mishap(template_was_deleted, "next pod will not start, because game-.* was deleted"),
    Mishap(class_was_deleted, "next pod will not start. There is no DeviceClass bluetooth-input"),
    Mishap(got_a_user_namespace, "With hostUsers: false it cannot open"),
    Mishap(another_program_has_the_pad, "is in use by deployment .*/kodi"),
    Mishap(annotation_on_the_deployment, "belongs on its pods"),
    Mishap(quota_refuses_the_pod, "cannot create its pod.*exceeded quota", lift_the_quota),
    Mishap(was_blocked, "is blocked.*unblock", unblock),
    Mishap(names_its_node, "sets nodeName, which bypasses the scheduler.*kubectl patch"),
    Mishap(selects_another_node, "has to run where.*room=attic", lambda den, _: patch_pods(den, nodeSelector=None)),
    Mishap(node_is_cordoned, "has to run where.*cordoned.*kubectl uncordon den"),
    Mishap(has_two_replicas, "2 replicas.*only enough for 1.*--replicas=1"),
    Mishap(quota_refuses_the_claim, "A quota forbids its claim.*devices=4", lift_the_quota),
    Mishap(config_map_is_missing, 'more than a minute.*configmap "games"', lambda den, _: den.kubectl("create", "configmap", "games")),
    Mishap(volume_is_unbound, "Pending. The scheduler says: .*unbound", remove_the_volume),
    Mishap(rule_taints_the_pad, "DeviceTaintRule broken", lambda den, _: den.kubectl("delete", "devicetaintrule", "broken")),
    Mishap(is_paused, "It is paused.*kubectl rollout resume"),
    Mishap(friend_has_left, "friend .* is being unpaired.*kubectl rollout restart", follow_and_finish_unpairing),
    Mishap(player_1_is_off, "Player 1 is drawer.*bluetooth switch", follow_and_number_the_players, "warning"),
    Mishap(one_pad_was_taken_to_a_console, "in use by deployment .*/kodi.*bluetooth switch", follow_and_pair_again),
    Mishap(kodi_was_revived, "can lose its controllers to .*/kodi.*bluetooth switch", follow, "warning"),
    Mishap(kodi_was_revived_and_a_friend_has_come, "friend .* has room for it.*bluetooth switch"),
    Mishap(got_only_the_pad_in_the_drawer, "drawer .* off. hand .* in use by .*/kodi.*bluetooth switch", follow, "warning"),
    Mishap(a_named_pad_is_gone, "next pod will not start.*address A0:00:00:00:00:02", follow_the_refusal_of_switch, "warning"),
    Mishap(chart_renamed_its_container, r"No container has the claim.*use deployment/game -n \S+ --players 1$"),
]  # fmt: skip


@pytest.fixture
def den(home, kubectl, monkeypatch):  # noqa: F811
    """A home with one gamepad, which is on."""
    monkeypatch.setenv("KUBECONFIG", str(kubectl.kubeconfig))
    monkeypatch.setenv("PATH", str(Path(kubectl.program).parent), prepend=":")
    home.publish(on="hand")
    home.apply(sample("bluetooth-input/deviceclass.yaml"))
    yield home
    home.kubectl("delete", "peripherals", "--all")


def about_the_game(found, status, pattern):
    return [
        finding
        for finding in found
        if finding["status"] == status and "/game: " in finding["text"]
        if re.search(pattern, f"{finding['text']} {finding['command']}")
    ]


def diagnosis(den, status, pattern):
    """Wait for such a finding. This asks only doctor's check of the workloads, which is quicker."""

    def look():
        cluster = read_workloads(Kubectl(), survey(Kubectl()))
        return [asdict(finding) for finding in findings(cluster)]

    wait_until(
        look, pattern, accept=partial(about_the_game, status=status, pattern=pattern), seconds=90
    )


def has_its_new_pod(deployment):
    """Return whether a Deployment has created the pods of its current template, or never will."""
    status = deployment["status"]
    if status.get("observedGeneration") != deployment["metadata"]["generation"]:
        return False
    conditions = {condition["type"] for condition in status.get("conditions", ())}
    is_updated = status.get("updatedReplicas", 0) == deployment["spec"]["replicas"]
    return is_updated or "ReplicaFailure" in conditions or deployment["spec"].get("paused")


def as_parameter(mishap):
    name = mishap.happen.__name__
    marks = [NEEDS_POLICY] if name.startswith("annotation_") else []
    return pytest.param(mishap, id=name, marks=marks)


@pytest.mark.parametrize("mishap", [as_parameter(mishap) for mishap in MISHAPS])
def test_doctor_names_the_cause_and_its_advice_repairs_it(den, mishap):
    mishap.happen(den)
    # Between the old pod and the new one, doctor already finds a wrong mount in the template. The
    # new pod is then Pending for a moment, and doctor reports that earlier step instead.
    wait_until(
        lambda: next(it for it in den.items("deployments") if it["metadata"]["name"] == "game"),
        "the new pod of the game",
        accept=has_its_new_pod,
        seconds=90,
    )
    diagnosis(den, mishap.status, mishap.cause)
    (finding,) = about_the_game(den.findings(), mishap.status, mishap.cause)
    mishap.repair(den, finding)
    diagnosis(
        den,
        "ok",
        rf"It has .*{HAND.upper().replace('-', ':')}\)[.,](?! The claim is in its container vpn)",
    )


# -- the other commands


def test_use_and_list_report_a_program_that_crashes(den):
    den.apply(game(image="crashes"))
    set_alias(den, "hand")
    said = den.plugin("use", "deployment", "game", status=3)
    assert re.search(
        r"(?s)has ended with the status 1.*kubectl logs.*use deployment/game.*--undo", said
    )
    assert "It has hand" not in said
    assert "container game has ended" in den.plugin("list")


def test_use_asks_before_it_removes_mounts_and_undo_puts_them_back_in_their_order(den):
    paths = ("/srv/games", "/dev/input", "/run/udev", "/srv/saves")
    den.apply(game(*paths, securityContext={"privileged": True}))
    before = den.items("deployments")[0]["spec"]
    refusal = den.plugin("use", "game", status=3)
    assert re.search("(?s)loses USB keyboards.*add --remove-mounts", refusal)
    assert (den.items("deployments")[0]["spec"], den.items("resourceclaimtemplates")) == (
        before,
        [],
    )

    said = den.plugin("use", "game", "--remove-mounts")
    assert re.search("(?s)It has hand.*can still read every device.*kubectl patch", said)
    (pod,) = den.items("pods")
    assert [it["hostPath"]["path"] for it in pod["spec"]["volumes"] if "hostPath" in it] == [
        paths[0],
        paths[3],
    ]
    assert pod["spec"]["containers"][0]["securityContext"]["privileged"]
    assert pod["spec"]["containers"][0]["env"] == [SDL.entry, PROTON.entry]

    den.plugin("use", "game", "--undo")
    (after,) = den.items("deployments")
    assert after["spec"] == before
    assert DRIVER not in json.dumps(list(after["metadata"]["annotations"]))


def test_end_after_ends_the_game_whose_pad_is_off_and_a_pod_that_then_waits_is_no_problem(den):
    if not den.has_taints():
        assert "needs device taints" in use_refused(den, "--end-after=1s")
        return
    running(den, "--end-after=1s")
    den.publish(off="hand", taints=[NO_INPUT_NODE | {"value": "toleration-expired"}])
    diagnosis(den, "warning", "Pending. hand .* is off.*Press a button")
    assert "keeps the earlier options: --end-after 1s." in den.plugin(
        "use", "game", "--dry-run", "--force"
    )
    den.publish(on="hand")
    diagnosis(den, "ok", "It has hand")


def use_refused(den, *arguments):
    den.apply(game())
    return den.plugin("use", "game", *arguments, status=3)


def test_a_second_use_shows_both_selections_and_the_command_that_keeps_both(den):
    den.publish(on="hand remote")
    running(den, "--players=4")
    said = den.plugin("use", "game", "--preset=kiosk", "--dry-run")
    assert "Until now it gets: up to 4 gamepads. Afterwards it gets: any one remote" in said
    den.follow({"command": re.search(r"To keep both, run:\n(.*)", said)[1]})
    den.wait_for("hand", "remote")


def test_rename_names_the_workload_before_and_prints_the_command_for_the_new_name(den):
    set_alias(den, "Ben")
    running(den, "Ben")
    said = den.plugin("rename", "Ben", "Ben's pad")
    assert re.match(r"deployment \S+/game selects it by the name Ben", said)
    publish_alias(den)
    den.follow({"command": said.splitlines()[-1]})
    diagnosis(den, "ok", "It has Ben's pad")


def test_the_claim_of_a_preset_gives_a_daemonset_its_gamepad(den):
    printed = den.plugin("claim", "--preset=game", "--template")
    (template,) = yaml.safe_load_all(printed)
    name = re.search(r"resourceClaimTemplateName: (\S+)}", printed)[1]
    parameters = template["spec"]["spec"]["devices"]["config"][0]["opaque"]["parameters"]
    assert "udev" in parameters["discovery"]
    den.apply(template, workload(kind="DaemonSet", nodeSelector={"den": "yes"}, **with_claim(name)))
    den.kubectl("label", "node", "den", "den=yes")
    diagnosis(den, "ok", "daemonset .* It has hand")
    den.kubectl("delete", "daemonset", "game")


def mounting(item, path, holder=0):
    spec = item["spec"]["template"]["spec"] if "template" in item["spec"] else item["spec"]
    spec["volumes"] = [{"name": "v", "hostPath": {"path": path}}]
    spec["containers"][holder]["volumeMounts"] = [{"name": "v", "mountPath": path}]
    return item


def test_kubectl_apply_warns_of_a_mount_only_in_the_container_with_our_claim(den):
    request = {"name": "gpu", "exactly": {"deviceClassName": "gpu"}}
    gpu = template_of_readme() | {
        "metadata": {"name": "gpu"},
        "spec": {"spec": {"devices": {"requests": [request]}}},
    }
    den.apply(template_of_readme(), readme_claim(), sample("kiosk/claim.yaml"), gpu)
    annotated = partial(pod_with, {f"{DRIVER}/claim": "pad"})
    warned = {
        "/dev/input or /dev": [
            mounting(pod_with({}, **with_claim("pad", "resourceClaimName")), "/dev/input"),
            mounting(workload(kind="StatefulSet", **with_claim("pad")), "/dev"),
            mounting(
                workload(kind="DaemonSet", annotations={f"{DRIVER}/claim": "pad"}), "/dev/input/"
            ),
            mounting(annotated(), "/dev/input/event3"),
        ],
        "/run/udev": [mounting(pod_with({}, **with_claim("kiosk-remote")), "/run/udev")],
    }
    for words, items in warned.items():
        for item in items:
            assert f"mounts {words}" in den.warning(item)
    for item in (
        mounting(pod_with({}, **with_claim("gpu")), "/dev/input"),
        mounting(pod_with({}), "/dev/input"),
        mounting(annotated(), "/dev/input", holder=1),
        mounting(annotated(), "/dev/dri"),
        mounting(annotated(), "/run/udev"),  # its claim has no entries for udev
    ):
        assert den.apply(item, dry_run="server") == ""
