"""The settings of `./install` for the resources of the containers and for debug logs."""

import re
import subprocess

import pytest
import yaml

from harness.scenario.installer import ROOT
from tools import manifests

SYSTEM = "--namespace=bluetooth-system"
# The steps of the installer that read the settings, on a node with 4 CPUs and about 4 GB.
STEPS = """
for part in deploy/installer/*.sh; do . "./$part"; done
fail() { echo "$*"; exit 1; }
is_in() { case " $2 " in *" $1 "*) ;; *) return 1 ;; esac; }
node_field() { case $1 in *cpu) echo 4 ;; *) echo 3882924Ki ;; esac; }
has_mutating_policies() { false; }
work=$1 changes=$2 runtime=k3s node=desk namespace=pads run=1
: >"$work/choices"
change_choices
check_settings
check_resources
"""


def run_steps(folder, settings, then=""):
    changes = "".join(f"--set {setting}\n" for setting in settings.split())
    command = ["sh", "-euc", STEPS + then, "-", folder, changes]
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)


MISTAKES = {
    "resources.relay.limits.memory=128": "128 is less than 1Mi",
    "resources.relay.limits.memory=128m resources.relay.requests.memory=64m": "128m is less than 1Mi",
    "resources.relay.limits.memory=128MB": "is not valid",
    'resources.relay.limits.memory=1Gi"}': "is not valid",
    "resources.relay.limits.cpu=1Gi": "is not valid",
    "resources.relay.limits.cpu=-1": "is not valid",
    "resources.relay.limits.memory=32M": "requests.memory=32Mi is more than",
    "resources.relay.limits.cpu=0.01": "requests.cpu=20m is more than",
    "resources.relay.requests.memory=1Gi": "more than resources.relay.limits.memory=64Mi",
    "resources.relay.requests.cpu=100": "the 4 that the node desk offers",
    "resources.relay.requests.memory=4Gi resources.relay.limits.memory=4Gi": "the node desk",
    "resources.uinputrelay.limits.cpu=1": "The containers are: bluetoothd",
    "resources.web.limits.cpu=1": "Add --with web",
    "debugLogs=yes": "An example: --set debugLogs=true",
    "guests=off": "An example: --set guests=false",
}


@pytest.mark.parametrize(("settings", "message"), MISTAKES.items(), ids=MISTAKES)
def test_a_mistake_is_named(tmp_path, settings, message):
    done = run_steps(tmp_path, settings)
    assert (done.returncode, message in done.stdout) == (1, True), done.stdout


def test_a_stored_resource_of_a_component_that_is_off_stops_no_installation(tmp_path):
    stored = 'echo resources.web.limits.memory=128 >"$work/choices"\n'
    assert run_steps(tmp_path, "", f"{stored}check_resources").returncode == 0
    refused = run_steps(tmp_path, "", stored.replace("web", "relay") + "check_resources")
    assert "is less than 1Mi" in refused.stdout


PATCHES = {
    "debugLogs=true": [["operator", "--verbose"]],
    "guests=false": [["operator", "--guests=false"]],
    "guests=true": [],
    "debugLogs=false resources.relay.limits.cpu=": [],
    "resources.relay.limits.cpu=0.02": [["relay", "0.02"]],
    "resources.relay.requests.memory=0": [["relay", "0"]],
    "resources.media-bus.limits.memory=1e9": [["media-bus", "1e9"]],
    # The API server writes 1.2Gi in this way.
    "resources.operator.limits.memory=1288490188800m": [["operator", "1288490188800m"]],
}


@pytest.mark.parametrize(("settings", "expected"), PATCHES.items(), ids=PATCHES)
def test_a_setting_reaches_only_its_container_and_stays_text(tmp_path, settings, expected):
    _mark, *patches = yaml.safe_load(run_steps(tmp_path, settings, "kustomization").stdout)[
        "patches"
    ]
    assert [
        [step["value"] for step in yaml.safe_load(patch["patch"])] for patch in patches
    ] == expected


def test_the_manual_lists_the_defaults_that_the_script_reads_from_the_manifests(tmp_path):
    page = (ROOT / "docs/start/install.md").read_text()
    rows = re.findall(r"^\| `\S+` \| (\d+m) \| (\w+) \| (\w+) \|$", page, re.MULTILINE)
    read = run_steps(tmp_path, "", 'for key in $RESOURCE_KEYS; do default_resource "$key"; done')
    assert len(rows) == 5
    assert read.stdout.split() == [
        value for cpu, memory, limit in rows for value in (limit, cpu, memory)
    ]


RELAY = '.spec.template.spec.containers[name="relay"]'
ONE = 'error: Apply failed with 1 conflict: conflict with "kubectl-edit" using apps/v1:'
CONFLICTS = {
    f"{ONE} {RELAY}.resources.limits.memory": True,
    f"{ONE} {RELAY}.image": False,
    f"- {RELAY}.resources.limits.memory\n- {RELAY}.resources.requests.cpu": True,
    f"- {RELAY}.resources.limits.memory\n- {RELAY}.command": False,
}


@pytest.mark.parametrize(("answer", "is_accepted"), CONFLICTS.items(), ids=range(len(CONFLICTS)))
def test_only_conflicts_about_resources_are_accepted(tmp_path, answer, is_accepted):
    (tmp_path / "answer").write_text(answer)
    done = run_steps(tmp_path, "", 'kubectl() { cat "$work/answer" >&2; }; only_resources_conflict')
    assert (done.returncode == 0) is is_accepted


def containers(node):
    return {
        name: container
        for workload in node.kubectl.get("daemonsets,deployments", "-A")["items"]
        for name, container in manifests.containers(workload["spec"]["template"]["spec"]).items()
    }


@pytest.mark.api
@pytest.mark.timeout(900)
def test_settings_and_edits_with_kubectl_last_until_an_option_changes_them(node):
    def edit(what, daemonset, *arguments):
        node.kubectl("set", what, f"daemonset/{daemonset}", SYSTEM, *arguments)

    names = ("bluetoothd", "operator", "media-bus", "relay", "web")
    options = " ".join(f"--set resources.{name}.limits.memory=200Mi" for name in names)
    assert "less than 1Mi" in node.fail("./install --set resources.relay.limits.memory=128")
    assert (node.calls("docker"), node.is_prepared()) == ([], False)
    node.succeed(f"./install --with web --with prepare-node --set debugLogs=true {options}")
    expected = containers(node)
    assert list(expected) == ["prepare-node", *names[:3], "wait-for-node", *names[3:]]
    assert {expected[name]["resources"]["limits"]["memory"] for name in names} == {"200Mi"}
    assert expected["operator"]["command"][-1] == "--verbose"

    edit("resources", "bluetooth-operator", "-c=operator", "--limits=memory=300Mi")
    edit("resources", "uinputrelay", "--limits=cpu=1,memory=300Mi")
    said = node.succeed(
        "./install --set resources.relay.limits.cpu= --set resources.relay.limits.memory="
    )
    assert re.findall(r"Keeping (\S+)", said) == ["resources.operator.limits.memory=300Mi"]
    expected["operator"]["resources"]["limits"] = {"memory": "300Mi"}
    expected["relay"]["resources"]["limits"] = {"memory": "64Mi"}
    # Without -c, kubectl has edited the init container too. It has no setting, so the edit stays.
    expected["wait-for-node"]["resources"] = {"limits": {"cpu": "1", "memory": "300Mi"}}
    assert containers(node) == expected
    saved = node.kubectl.get("configmap", "bluetooth-installer", SYSTEM)["data"]
    assert saved["resources.operator.limits.memory"] == "300Mi"
    # The script leaves no owner of a field that makes a plain apply stop at a conflict.
    node.succeed("kubectl apply --server-side --dry-run=server -f deploy/install.yaml")

    edit("resources", "uinputrelay", "--limits=memory=300Mi")
    edit("image", "uinputrelay", "relay=mine")
    assert "Nothing was changed" in node.fail("./install")
