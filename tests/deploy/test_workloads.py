"""`kubectl bluetooth use` and doctor in a home with two nodes, with the real scheduler and Helm."""

import json
import os
import re
import shlex
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest
import yaml
from bluetooth_operator.claims.parameters import Parameters
from draplugin.explain._lint import Context, lint
from draplugin.parameters import combine

from harness.cluster import standin
from harness.cluster.client import DRY_RUN
from harness.cluster.plugin import new_namespace
from harness.cluster.scheduling import (
    DISCONNECTED,
    NO_INPUT_NODE,
    NODES,
    SLICES,
    device,
    resource_slice,
)
from harness.pages import block
from harness.waiting import wait_until
from tools.manifests import DEPLOY, SAMPLES

from .conftest import APPLY
from .test_chart import helm

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
# The annotation of a pod only becomes a claim through such a policy.
NEEDS_POLICY = pytest.mark.newer_kubernetes("MutatingAdmissionPolicy")

DRIVER, ANYWHERE = "bluetooth.liken.sh", [{"operator": "Exists"}]
GAMEPAD = {"input": True, "joystick": True, "inputKind": "gamepad"}
KEYS = {"input": True, "key": True}
# What each has, in the order of the addresses.
DEVICES = {
    "drawer": GAMEPAD,
    "hand": GAMEPAD,
    "friend": {**GAMEPAD, "hidraw": True},
    "elite": {**GAMEPAD, **KEYS, "keyboard": True, "icon": "input-gaming"},
    "mouse": {**KEYS, "mouse": True, "icon": "input-mouse", "inputKind": "mouse"},
    "headphones": {**KEYS, "audioSink": True, "inputKind": "other"},
    "keyboard": {**GAMEPAD, **KEYS, "icon": "input-keyboard", "inputKind": "keyboard"},
    "remote": {**KEYS, "mouse": True, "inputKind": "remote"},
}
NAMES = {name: f"a0-00-00-00-00-{number:02x}" for number, name in enumerate(DEVICES)}
# The path of each kind that the tests read. A start of kubectl would cost more than the request.
PATHS = {
    "pods": "/api/v1/namespaces/{}/pods",
    "deployments": "/apis/apps/v1/namespaces/{}/deployments",
    "statefulsets": "/apis/apps/v1/namespaces/{}/statefulsets",
    "resourceclaims": "/apis/resource.k8s.io/v1/namespaces/{}/resourceclaims",
    "resourceclaimtemplates": "/apis/resource.k8s.io/v1/namespaces/{}/resourceclaimtemplates",
    "peripherals": f"/apis/{DRIVER}/v1alpha1/peripherals",
}


class Home:
    """The users' namespace. `publish` does what an operator would."""

    def __init__(self, client, kubectl, namespace, plugin):
        self.client, self.namespace, self._kubectl, self._plugin = (
            client,
            namespace,
            kubectl,
            plugin,
        )

    def kubectl(self, *arguments, **options):
        return self._kubectl("-n", self.namespace, *arguments, **options)

    def plugin(self, *arguments, **options):
        return self._plugin(*arguments, "-n", self.namespace, **options)

    def apply(self, *objects, dry_run="none"):
        """Return the warnings."""
        body = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        command = [self._kubectl.program, f"--kubeconfig={self._kubectl.kubeconfig}", "apply"]
        return subprocess.run(
            [*command, "-n", self.namespace, f"--dry-run={dry_run}", "-f", "-"],
            input=body,
            text=True,
            capture_output=True,
            check=True,
        ).stderr

    def publish(self, on="", off="", node="den", taints=(), alias="", more=None):
        """`on` and `off` are names of DEVICES; `taints` are further ones of those that are off.

        `more` has further attributes for some devices.
        """
        listed = [
            device(
                NAMES[name],
                *([] if name in on.split() else [DISCONNECTED, *taints]),
                address=NAMES[name].upper().replace("-", ":"),
                connected=name in on.split(),
                name=alias or name,
                **DEVICES[name],
                **(more or {}).get(name, {}),
            )
            for name in f"{on} {off}".split()
        ]
        found = resource_slice(DRIVER, listed)
        found["metadata"]["name"] = found["spec"]["nodeName"] = found["spec"]["pool"]["name"] = node
        if self.client.get(f"{SLICES}/{node}"):
            assert self.client.patch(f"{SLICES}/{node}", found).error is None
        else:
            self.client.create(SLICES, found)

    def has_taints(self):
        """Whether the API server keeps the taints of a device."""
        probe = resource_slice(DRIVER, [device("probe", DISCONNECTED)])
        stored = self.kubectl(
            "create", "--dry-run=server", "-o=json", "-f=-", stdin=json.dumps(probe)
        )
        return "taints" in json.loads(stored)["spec"]["devices"][0]

    def items(self, kind):
        # Without a limit, the server answers 429 while it fills its cache of the kind
        # (k8s.io/apiserver, pkg/storage/cacher).
        listed = self.client.get(f"{PATHS[kind].format(self.namespace)}?limit=500")
        head = {"apiVersion": listed["apiVersion"], "kind": listed["kind"].removesuffix("List")}
        return [head | item for item in listed["items"]]

    def held(self):
        """The devices of all claims."""
        names = {name: word for word, name in NAMES.items()}
        allocations = (it["status"].get("allocation") for it in self.items("resourceclaims"))
        return sorted(
            names[it["device"]] for a in allocations if a for it in a["devices"]["results"]
        )

    def wait_for(self, *expected):
        wait_until(self.held, f"claims with {expected}", accept=sorted(expected).__eq__, seconds=90)

    def warning(self, item):
        """Wait until the API server warns about mounts of this object, and return its warnings."""
        look = partial(self.apply, item, dry_run="server")
        return wait_until(look, "a warning", accept=lambda text: "mounts" in text)

    def findings(self):
        """Return what doctor says about the workloads."""
        report = self._plugin("doctor", "-o=json", status=3)
        found = json.JSONDecoder().raw_decode(report)[0]["findings"]
        return [it for it in found if self.namespace in it["text"] or "extended" in it["text"]]

    def doctor(self, words):
        """Wait for this finding about a workload, and return it."""

        def named(found):
            return [it for it in found if words in it["text"]]

        return named(wait_until(self.findings, words, accept=named, seconds=90))[0]

    def follow(self, finding):
        """Run its command as it is printed."""
        folders = (Path(self._kubectl.program).parent, Path(sys.executable).parent)
        path = ":".join((*map(str, folders), os.environ["PATH"]))
        environment = {"PATH": path, "KUBECONFIG": str(self._kubectl.kubeconfig), "HOME": "/tmp"}
        assert finding["command"]
        # A person would answer the question of `switch`.
        command = finding["command"] + " --yes" * ("bluetooth switch" in finding["command"])
        subprocess.run(["sh", "-ec", command], env=environment, check=True, cwd=DEPLOY.parent)


COMPONENT = str(DEPLOY / "components/claim-by-annotation")


def has_component(kubectl):
    """Kubernetes serves MutatingAdmissionPolicy since 1.36."""
    return "mutatingadmissionpolicies" in kubectl("api-resources", "--output=name")


def add_component(client, kubectl):
    if not has_component(kubectl):
        return
    kubectl(*APPLY, "-k", COMPONENT)
    probe = pod_with({f"{DRIVER}/claim": "t"})
    path = f"/api/v1/namespaces/default/pods{DRY_RUN}"
    wait_until(
        lambda: client.call("POST", path, probe).body["spec"].get("resourceClaims"), "the policy"
    )


def remove_component(kubectl):
    if has_component(kubectl):
        kubectl("delete", "-k", COMPONENT)


@pytest.fixture
def without_component(nodes, client, kubectl):
    remove_component(kubectl)
    yield
    add_component(client, kubectl)


@pytest.fixture(scope="module")
def nodes(client, deployed):
    kubectl = deployed.kubectl
    add_component(client, kubectl)
    for name in ("attic", "den"):
        client.create(NODES, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}})
        standin.ready_node(client, name)
    with new_namespace(kubectl.kubeconfig) as of_relays:
        for name in ("attic", "den"):
            standin.run_relay(client, of_relays, name)
        yield
        kubectl("delete", "pods", "--all", "--force", "-n", of_relays)
    remove_component(kubectl)
    kubectl("delete", "node", "attic", "den")
    kubectl("delete", "deviceclass", "bluetooth-input", "--ignore-not-found")


@pytest.fixture
def home(nodes, client, kubectl, plugin):
    with new_namespace(kubectl.kubeconfig) as name, standin.kubelets(client, name):
        home = Home(client, kubectl, name, plugin)
        yield home
        home.kubectl("delete", "deployments,statefulsets,pods", "--all")
        home.wait_for()
    for node in ("attic", "den"):
        client.delete(f"{SLICES}/{node}")


def pod_with(annotations, **spec):
    containers = [{"name": name, "image": "x"} for name in ("main", "helper")]
    metadata = {"name": "game", "labels": {"app": "game"}, "annotations": annotations}
    spec = {"containers": containers, "tolerations": ANYWHERE, **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def workload(name="game", kind="Deployment", annotations=None, **spec):
    pod = pod_with(annotations or {}, **spec)
    template = {
        "metadata": {"labels": {"app": name}, "annotations": annotations},
        "spec": pod["spec"],
    }
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def sample(path):
    (found,) = yaml.safe_load_all((SAMPLES / path).read_text())
    found["metadata"].pop("namespace", None)
    return found


def with_claim(name, field="resourceClaimTemplateName"):
    container = {"name": "main", "image": "x", "resources": {"claims": [{"name": "own"}]}}
    return {"containers": [container], "resourceClaims": [{"name": "own", field: name}]}


def test_beside_a_gpu_the_printed_patch_works_with_kustomize_and_use_says_what_an_apply_loses(
    home, tmp_path
):
    gpu = {"name": "gpu", "resourceClaimTemplateName": "gpu"}
    app = {"name": "app", "image": "x", "resources": {"claims": [{"name": "gpu"}]}}
    item = workload(containers=[{"name": "a-proxy", "image": "x"}, app], resourceClaims=[gpu])
    item["spec"]["replicas"] = 0
    home.apply(item)
    home.publish(on="hand")
    printed = home.plugin("use", "game", "-o=yaml")
    (tmp_path / "patch.yaml").write_text("\n".join(re.findall("(?m)^#   (.*)", printed)))
    (tmp_path / "game.yaml").write_text(json.dumps(item))
    (tmp_path / "kustomization.yaml").write_text(
        "{resources: [game.yaml], patches: [{path: patch.yaml}]}"
    )
    stored = json.loads(home.kubectl("apply", "-k", str(tmp_path), "--dry-run=server", "-o=json"))
    spec = stored["spec"]["template"]["spec"]
    assert [entry["name"] for entry in spec["resourceClaims"]] == ["gpu", "bluetooth"]
    assert [found["resources"].get("claims") for found in spec["containers"]] == [
        None,
        [{"name": "gpu"}, {"name": "bluetooth"}],
    ]
    assert "takes the controllers away" in home.plugin("use", "game", "--dry-run")


def test_printed_claims_and_the_samples_are_unchanged_when_they_are_applied_again(home):
    """Argo CD compares a manifest with its stored object in the same way as `kubectl apply`."""
    home.apply(workload())
    home.publish(on="hand remote")
    written = [sample(path.relative_to(SAMPLES)) for path in SAMPLES.glob("*/claim*.yaml")]
    manifests = [
        home.plugin("use", "game", "--preset=kiosk", "--players=2", "--container=main", "-o=yaml"),
        home.plugin("claim", "--preset=reader"),
        home.plugin("claim", "--players=1", "--template"),
        block("README.md", "Or write a claim", "yaml"),
        *map(json.dumps, written),
    ]
    text = "\n---\n".join(manifests)
    home.kubectl("apply", "-f=-", stdin=text)
    results = home.kubectl("apply", "-f=-", stdin=text).splitlines()
    assert len(results) >= len(manifests) > 4
    assert [line for line in results if not line.endswith(" unchanged")] == []


def test_use_changes_nothing_until_the_user_has_chosen_between_a_game_and_its_vpn(home):
    vpn = {"name": "vpn", "image": "x", "securityContext": {"privileged": True}}
    home.apply(workload("arcade", containers=[vpn, {"name": "retroarch", "image": "x"}]))
    home.publish(on="hand")
    (before,) = home.items("deployments")
    said = home.plugin("use", "arcade", "--players=2", "--force", status=3)
    assert home.items("deployments")[0]["spec"] == before["spec"]
    assert home.items("resourceclaimtemplates") == []
    for_game, for_vpn = re.findall("kubectl bluetooth (use .*)", said)
    assert "--players 2 --force --container vpn" in for_vpn
    assert "privileged" not in home.plugin(*shlex.split(for_game))
    home.wait_for("hand")
    assert "The container retroarch gets" in home.plugin("use", "arcade", "--players=3")


@NEEDS_POLICY
@pytest.mark.parametrize(("named", "holder"), [("x11", "x11"), ("setup", "main"), ("", "main")])
def test_the_annotation_can_name_a_sidecar_but_no_init_container_that_ends(home, named, holder):
    initial = [
        {"name": "setup", "image": "x"},
        {"name": "x11", "image": "x", "restartPolicy": "Always"},
    ]
    annotations = {f"{DRIVER}/claim": "t", f"{DRIVER}/container": named}
    pod = json.dumps(pod_with(annotations, initContainers=initial))
    stored = json.loads(home.kubectl("create", "--dry-run=server", "-o=json", "-f=-", stdin=pod))
    containers = (*stored["spec"]["containers"], *stored["spec"]["initContainers"])
    assert [found["name"] for found in containers if found["resources"].get("claims")] == [holder]


def test_use_hidraw_overrides_a_narrow_class_until_the_options_are_reset(home):
    narrow = {"inputs": ["joystick"], "axes": {"ABS_X": {"flat": 8}}, "feedback": []}
    spec = {"config": [{"opaque": {"driver": DRIVER, "parameters": narrow}}]}
    head = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass"}
    home.apply(head | {"metadata": {"name": "narrow"}, "spec": spec}, workload())
    use = partial(home.plugin, "use", "deployment/game", "--class=narrow")
    try:
        home.publish(on="hand")
        assert "None of the selected controllers" in use("--hidraw", "-o=yaml")
        assert "selects none" in use("--hidraw", "--preset=kiosk", "--container=main", status=2)
        home.publish(on="friend")
        said = use("--hidraw")
        assert "SDL orders the players" in said
        assert "axes of the DeviceClass does not apply" in said
        assert "None of the selected controllers" not in said
        (claim,) = home.items("resourceclaims")
        config = claim["status"]["allocation"]["devices"]["config"]
        assert [block["source"] for block in config] == ["FromClass", "FromClaim"]
        given = combine(Parameters, [block["opaque"]["parameters"] for block in config])
        assert given.inputs >= {"joystick", "accelerometer", "touchpad"}
        assert ("hidraw" in given.discovery, given.feedback, given.axes) == (True, {"rumble"}, {})
        assert "Nothing has to be changed." in use("--hidraw")
        assert "Nothing has to be changed." in use()
        assert "drops the earlier options: --hidraw." in use("--reset-options", "--dry-run")
        home.plugin("use", "deployment/game", "--undo")
        assert home.items("resourceclaimtemplates") == []
    finally:
        home.kubectl("delete", "deviceclass", "narrow")


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_use_gives_the_pads_changes_its_wishes_and_is_undone(home, kind):
    home.publish(on="hand remote", off="drawer")
    home.apply(workload(kind=kind))
    plural, name = f"{kind.lower()}s", f"{kind.lower()}/game"
    (before,) = home.items(plural)
    assert "1. " in home.plugin("use", name, "--players=4", "--dry-run")
    assert (home.items(plural)[0]["spec"], home.items("resourceclaimtemplates")) == (
        before["spec"],
        [],
    )

    said = home.plugin("use", name, "--players=4")
    assert "It has hand (A0:00:00:00:00:01), drawer (A0:00:00:00:00:00), which is off." in said
    assert "Nothing has to be changed." in home.plugin("use", name, "--players=4")
    home.plugin("use", name, "--preset=kiosk", "--container=helper")
    home.wait_for("remote")
    (pod,) = home.items("pods")
    assert ["claims" in it["resources"] for it in pod["spec"]["containers"]] == [False, True]

    home.plugin("use", name, "--undo")
    home.wait_for()
    (after,) = home.items(plural)
    assert (after["spec"], home.items("resourceclaimtemplates")) == (before["spec"], [])
    assert DRIVER not in json.dumps(after["metadata"]["annotations"])


def test_the_claim_of_a_game_asks_for_guests_and_keeps_room_until_the_options_are_reset(home):
    def asked():
        (claim,) = home.items("resourceclaims")
        marks = claim["metadata"]["annotations"]
        assert marks[f"{DRIVER}/switch-off-idle"] == "true"
        return [marks.get(f"{DRIVER}/{name}") for name in ("guests", "keep-room")]

    home.publish(on="hand")
    home.apply(workload())
    use = partial(home.plugin, "use", "deployment/game")
    assert "needs --players 2 or more" in use("--keep-room", status=2)
    assert "sees all 2 gamepads" in use("--players=2", "--keep-room")
    assert asked() == ["pad", "pad"]
    assert "Nothing has to be changed." in use("--players=2")
    use("--players=2", "--reset-options")
    assert asked() == ["pad", None]


def test_use_stops_no_program_in_vain_and_replaces_the_waiting_pod_of_a_statefulset(home):
    home.publish(on="remote")
    home.apply(workload(kind="StatefulSet"))
    assert "No paired controller matches" in home.plugin("use", "sts/game", status=3)
    assert home.items("resourceclaimtemplates") == []
    said = home.plugin("use", "sts/game", "--force", "--timeout=15s", status=3)
    assert "kubectl bluetooth pair" in said
    home.doctor("Pending")
    home.plugin("use", "sts/game", "--preset=reader")
    assert home.held() == ["remote"]


def test_the_yaml_for_gitops_works_and_the_command_changes_nothing(home, tmp_path):
    home.publish(on="hand")
    home.apply(workload(hostUsers=False))
    printed = home.plugin("use", "game", "--players=2", "-o=yaml")
    assert (
        home.items("deployments")[0]["metadata"]["generation"],
        "hostUsers: false" in printed,
    ) == (1, True)
    home.apply(*yaml.safe_load_all(printed))
    home.kubectl("patch", "deployment/game", "-p", "\n".join(re.findall("(?m)^#   (.*)", printed)))
    assert home.doctor("It has hand")["status"] == "ok"
    assert home.plugin("use", "game", "--players=2", "-o=yaml").count("#   ") == printed.count(
        "#   "
    )
    home.plugin("use", "game", "--undo")
    assert "resourceClaims" not in home.items("deployments")[0]["spec"]["template"]["spec"]


def new_chart(home, kubectl, folder, program, lines=""):
    """Install a chart from `helm create`, with further lines in the spec. Returns its upgrade."""
    place = (folder / "game", "-n", home.namespace, f"--kubeconfig={kubectl.kubeconfig}")
    helm("create", folder / "game", program=program)
    file = folder / "game/templates/deployment.yaml"
    file.write_text(file.read_text().replace("\nspec:\n", f"\nspec:\n{lines}"))
    helm("install", "game", *place, values={"tolerations": ANYWHERE}, program=program)
    values = {"tolerations": ANYWHERE, "image": {"tag": "2"}, "podAnnotations": {"a": "b"}}
    return partial(helm, "upgrade", "game", *place, values=values, program=program)


@pytest.mark.parametrize(("program", "result"), [("helm", "conflict"), ("helm 3", "RollingUpdate")])
def test_a_strategy_that_the_chart_sets_does_not_outlast_an_upgrade(
    home, kubectl, tmp_path, program, result
):
    home.publish(on="hand")
    upgrade = new_chart(home, kubectl, tmp_path, program, "  strategy: {type: RollingUpdate}\n")
    home.plugin("use", "deployment/game")
    assert (
        result
        in upgrade(check=False).stderr + home.items("deployments")[0]["spec"]["strategy"]["type"]
    )


@pytest.mark.parametrize("way", [pytest.param("annotation", marks=NEEDS_POLICY), "own fields"])
@pytest.mark.parametrize("program", ["helm", "helm 3"])
def test_the_claim_and_the_strategy_outlast_an_upgrade_of_a_new_chart(
    home, kubectl, tmp_path, request, program, way
):
    if way != "annotation":
        request.getfixturevalue("without_component")
    home.publish(on="hand", off="drawer")
    upgrade = new_chart(home, kubectl, tmp_path, program)
    home.plugin("use", "deployment/game", "--players=4")
    template = home.items("deployments")[0]["spec"]["template"]
    assert ("resourceClaims" in template["spec"]) == (way != "annotation")
    upgrade()
    home.kubectl("rollout", "status", "deployment/game", "--timeout=90s", timeout=100)
    (deployment,), (pod,) = home.items("deployments"), home.items("pods")
    assert (deployment["spec"]["strategy"], pod["spec"]["containers"][0]["image"]) == (
        {"type": "Recreate"},
        "nginx:2",
    )
    home.wait_for("drawer", "hand")


@pytest.mark.newer_kubernetes("a scheduler that prefers the node with a claim's first alternative")
@pytest.mark.parametrize(("players", "expected"), [("1", ["hand"]), ("4", ["drawer", "friend"])])
def test_of_two_nodes_use_takes_that_with_the_pad_that_is_on_or_with_most(home, players, expected):
    home.publish(off="drawer friend", node="attic")
    home.publish(on="hand")
    home.apply(workload())
    said = home.plugin("use", "game", f"--players={players}")
    assert (home.held(), "on node den" in said) == (expected, players == "4")


def test_a_template_is_changed_in_the_way_that_the_manual_says(home, kubectl, tmp_path):
    home.publish(on="hand remote")
    template = sample("deployment/claimtemplate.yaml")
    game = workload(**with_claim(template["metadata"]["name"]))
    game["spec"]["strategy"] = {"type": "Recreate"}
    home.apply(sample("bluetooth-input/deviceclass.yaml"), template, game)
    home.wait_for("remote")
    template["spec"]["spec"]["devices"] = readme_claim()["spec"]["devices"]
    template["spec"]["spec"]["devices"].pop("config")
    (tmp_path / "template.json").write_text(json.dumps(template))
    home.kubectl("replace", "--force", "-f", str(tmp_path / "template.json"))
    home.kubectl("rollout", "restart", "deployment/game")
    home.wait_for("hand")


def readme_claim():
    claim, _ = yaml.safe_load_all(block("docs/reference/claims.md", "Use it in a pod", "yaml"))
    return claim


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("README", ["hand"]),
        ("game/claim.yaml", ["drawer", "elite", "hand"]),
        ("two-players/claim.yaml", ["elite", "hand"]),
        ("axes/claim.yaml", ["hand"]),
        ("kiosk/claim.yaml", ["remote"]),
        ("deployment/claimtemplate.yaml", ["remote"]),
    ],
)
def test_each_sample_gets_what_its_name_promises(home, kubectl, path, expected):
    classes = [
        sample(f"{it}/deviceclass.yaml") for it in ("bluetooth-input", "game", "gamepad", "kiosk")
    ]
    claim = readme_claim() if path == "README" else sample(path)
    keyboard = "" if expected == ["remote"] else "keyboard"  # which a kiosk takes too
    home.publish(on=f"{keyboard} mouse headphones hand elite", off="drawer remote")
    own = with_claim(claim["metadata"]["name"], f"r{claim['kind'][1:]}Name")
    home.apply(*classes, claim, pod_with({}, **own))
    home.wait_for(*expected)
    kubectl("delete", "deviceclass", "game", "gamepad", "kiosk")


def test_doctor_names_the_pad_in_the_hand_and_the_command_that_gets_it(home):
    home.publish(off="drawer")
    home.apply(workload())
    home.plugin("use", "game")
    home.publish(on="hand", off="drawer")
    home.follow(home.doctor("which is off, while hand (A0:00:00:00:00:01) is on and free"))
    home.wait_for("hand")
    home.plugin("use", "game", "--players=4")
    home.publish(on="hand friend", off="drawer")
    home.follow(home.doctor("has room for it"))
    home.wait_for("drawer", "friend", "hand")


def test_doctor_frees_a_standing_claim_and_a_pad_that_another_workload_has(home):
    home.publish(off="drawer")
    own = with_claim("pad", "resourceClaimName")
    home.apply(sample("bluetooth-input/deviceclass.yaml"), readme_claim(), workload("kodi", **own))
    home.wait_for("drawer")
    home.publish(on="hand", off="drawer")
    home.follow(home.doctor("is on and free"))
    home.wait_for("hand")
    home.publish(on="hand")
    home.apply(workload())
    home.plugin("use", "game", "--force", "--timeout=0")
    home.follow(home.doctor(f"is in use by deployment {home.namespace}/kodi"))
    home.doctor("/game: It has hand")


def test_apply_lint_and_doctor_warn_of_a_rolling_update_and_the_command_ends_it(home):
    home.publish(on="remote")
    template = sample("deployment/claimtemplate.yaml")
    request = {"name": "gpu", "exactly": {"deviceClassName": "gpu"}}
    gpu = template | {
        "metadata": {"name": "gpu"},
        "spec": {"spec": {"devices": {"requests": [request]}}},
    }
    home.apply(sample("bluetooth-input/deviceclass.yaml"), template, gpu)
    for ours in (
        workload(annotations={f"{DRIVER}/claim": "remote"}),
        workload(**with_claim("remote")),
    ):
        wait_until(
            partial(home.apply, ours, dry_run="server"),
            "a warning",
            accept=lambda it: "rolling update" in it,
        )
        assert [it.reason for it in lint(ours, Context.of([template])).warnings] == [
            "RollingUpdate"
        ]
    assert home.apply(workload("training", **with_claim("gpu"))) == ""
    home.apply(ours)
    home.wait_for("remote")
    assert home.doctor("A rolling update starts")["status"] == "warning"
    home.kubectl("rollout", "restart", "deployment/game")
    home.follow(home.doctor("Its old pod has remote"))
    home.kubectl("rollout", "status", "deployment/game", "--timeout=90s", timeout=100)


@NEEDS_POLICY
def test_doctor_names_each_other_cause(home, kubectl):
    home.publish(on="hand", off="remote", taints=[NO_INPUT_NODE | {"value": "toleration-expired"}])
    limited = sample("gamepad/deviceclass.yaml")
    limited["spec"]["extendedResourceName"] = "example.com/pad"
    assert [it.reason for it in lint(limited).warnings] == ["ExtendedResource"]
    home.apply(*map(sample, ("bluetooth-input/deviceclass.yaml", "deployment/claimtemplate.yaml")))
    home.apply(
        *map(sample, ("kiosk/claim.yaml", "two-players/claim.yaml", "game/deviceclass.yaml"))
    )
    causes = {
        "Its annotation bluetooth.liken.sh/claims has to be": {
            "annotations": {f"{DRIVER}/claims": "remote"}
        },
        "remot, which does not exist. Did you mean remote?": {
            "annotations": {f"{DRIVER}/claim": "remot"}
        },
        "is off, and a claim's tolerationSeconds have run out": with_claim("remote"),
        "There is no DeviceClass kiosk": with_claim("kiosk-remote"),
        "It needs 2 controllers on one node": with_claim("two-players"),
        "With hostUsers: false it cannot open": with_claim("pad", "resourceClaimName")
        | {"hostUsers": False},
    }
    workloads = [workload(f"w{number}", **spec) for number, spec in enumerate(causes.values())]
    home.apply(limited, readme_claim(), *workloads)
    for number, words in enumerate(causes):
        finding = home.doctor(words)
        # A pod that waits for its controller to be switched on does what it should.
        status = "warning" if words.startswith("is off") else "problem"
        assert (finding["status"], f"/w{number}:" in finding["text"]) == (status, True)
        if finding["command"].startswith("kubectl get"):
            home.follow(finding)
    home.follow(home.doctor("has an extendedResourceName"))
    kubectl("delete", "deviceclass", "game", "gamepad")


@NEEDS_POLICY
@pytest.mark.parametrize(
    ("annotations", "spec", "container"),
    [
        ({}, {}, None),
        ({"claim": ""}, {}, None),
        ({"claim": "t"}, {}, 0),
        ({"claim": "t", "container": "helper"}, {}, 1),
        ({"claim": "t", "container": "none"}, {}, 0),
        ({"claim": "t"}, with_claim("gpu"), 0),
        (
            {"claim": "t"},
            {"containers": [{"name": "a", "image": "x", "env": [{"name": "A"}] * 2}]},
            0,
        ),
    ],
    ids=str,
)
def test_the_annotation_adds_one_claim_to_one_container(
    nodes, client, annotations, spec, container
):
    pod = pod_with({f"{DRIVER}/{key}": value for key, value in annotations.items()}, **spec)
    path = f"/api/v1/namespaces/default/pods{DRY_RUN}"
    made = client.call("POST", path, pod).body["spec"]
    added = [] if container is None else [{"name": "bluetooth", "resourceClaimTemplateName": "t"}]
    assert made.get("resourceClaims", []) == [*spec.get("resourceClaims", []), *added]
    claims = [it["resources"].get("claims", []) for it in made["containers"]]
    assert [{"name": "bluetooth"} in it for it in claims] == [
        n == container for n in range(len(claims))
    ]
    assert client.call("POST", path, pod | {"spec": made}).body["spec"] == made


def test_the_operator_can_only_mark_its_own_devices_and_nobody_joins_then(operator, client):
    path = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
    request = {"name": "r", "exactly": {"deviceClassName": "c", "count": 3}}
    claim = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": "own"},
    }
    client.create(path, claim | {"spec": {"devices": {"requests": [request]}}})
    places = ((DRIVER, "here"), (DRIVER, "there"), ("gpu.example.com", "here"))
    own, *others = entries = [{"driver": it, "pool": pool, "device": "d"} for it, pool in places]
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["here"]}]}
    results = [{"request": "r", **entry} for entry in entries]
    allocation = {"devices": {"results": results}, "nodeSelector": {"nodeSelectorTerms": [term]}}
    user = {"apiGroup": "example.com", "resource": "things", "name": "a", "uid": "a"}
    status = {"allocation": allocation, "reservedFor": [user]}
    assert client.patch(f"{path}/own/status", {"status": status}).error is None
    for refused in (*({"devices": [it]} for it in others), {"reservedFor": None}):
        assert operator.patch(f"{path}/own/status", {"status": refused}).error
    mark = {
        "type": "Evicting",
        "status": "True",
        "reason": "Why",
        "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }
    joined = {"status": {"reservedFor": [user, user | {"name": "b", "uid": "b"}]}}
    assert client.patch(f"{path}/own/status{DRY_RUN}", joined).error is None
    marked = {"status": {"devices": [own | {"conditions": [mark]}]}}
    assert operator.patch(f"{path}/own/status", marked).error is None
    assert "being evicted" in str(client.patch(f"{path}/own/status", joined).error)
    assert client.patch(f"{path}/own/status", {"status": {"reservedFor": None}}).error is None
    client.delete(f"{path}/own")
