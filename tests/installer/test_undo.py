"""`./install undo`, with and without a cluster."""

import json

import pytest

from harness.cluster.kubectl import Kubectl
from harness.scenario.installer import NAME, RADIO_LABEL, ROOT
from harness.waiting import wait_until
from tools.manifests import UNINSTALL_PAGE

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

BOND = ("secret", "bluetooth-bond-a0-ab-51-33-b7-12", "-n", "bluetooth-system")
MARK = "var/lib/bluetooth.liken.sh/disabled"
PREPARE = "sh < deploy/components/prepare-node/prepare-node.sh"


def allocate(kubectl: Kubectl, name: str, driver: str, pool: str) -> None:
    request = {"name": "pad", "exactly": {"deviceClassName": "bluetooth-input"}}
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
    kubectl.apply(
        claim | {"metadata": {"name": name}, "spec": {"devices": {"requests": [request]}}}
    )
    result = f'{{"request": "pad", "driver": "{driver}", "pool": "{pool}", "device": "a"}}'
    patch = f'{{"status": {{"allocation": {{"devices": {{"results": [{result}]}}}}}}}}'
    kubectl("patch", "resourceclaim", name, "--subresource=status", "--type=merge", "-p", patch)


@pytest.mark.ci
def test_undo_changes_nothing_while_a_pod_uses_a_controller(node):
    allocate(node.kubectl, "pad", "bluetooth.liken.sh", NAME)
    assert "these claims: default/pad." in node.fail("./install undo")
    assert not (node.folder / MARK).exists()


# CI runs this whole installation and its removal. The other costly tests are in a shard.
def test_undo_waits_for_the_players_and_keeps_the_pairings(node):
    assert "sudo ./install undo" in UNINSTALL_PAGE.read_text()
    node.succeed("./install")
    node.kubectl("create", BOND[0], "generic", *BOND[1:])
    allocate(node.kubectl, "pad", "bluetooth.liken.sh", NAME)
    allocate(node.kubectl, "elsewhere", "bluetooth.liken.sh", "kitchen")
    allocate(node.kubectl, "gpu", "gpu.example.com", NAME)
    refusal = node.run("./install undo").stderr
    assert "these claims: default/pad. For each Deployment" in refusal
    assert "bluetooth use WORKLOAD -n NAMESPACE --undo" in refusal

    node.kubectl("delete", "resourceclaim", "pad")
    node.succeed("./install undo")
    assert (node.is_prepared(), node.running(), node.pinned()) == (False, set(), set())
    assert RADIO_LABEL not in node.kubectl.get("node", NAME)["metadata"].get("labels", {})
    assert node.bluetooth() == {"active", "blocked"}
    assert not (node.folder / MARK).exists()
    node.kubectl("get", *BOND)


@pytest.mark.parametrize("is_last", [True, False], ids=["the last node", "one of two nodes"])
def test_undo_is_not_stopped_by_ended_claims_that_no_operator_has_removed(node, is_last):
    node.succeed("./install")
    if not is_last:
        node.add_radio_node("kitchen")
    kubectl = node.kubectl
    kind = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": "Peripheral", "spec": {}}
    pads = {"a0-ab-51-33-b7-01": "kitchen", "a0-ab-51-33-b7-02": NAME, "a0-ab-51-33-b7-03": None}
    for pad, place in pads.items():
        kubectl.apply(kind | {"metadata": {"name": pad}})
        status = {"node": place, "operatorNamespace": "bluetooth-system", "claims": ["default/pad"]}
        if place:
            patch = json.dumps({"status": status})
            kubectl("patch", "peripheral", pad, "--subresource=status", "--type=merge", "-p", patch)
    unlabel = f"kubectl label node {NAME} {RADIO_LABEL}- --dry-run=server"
    wait_until(
        lambda: "still has" in node.run(unlabel).stderr, "a refusal", seconds=120, interval=1
    )

    assert "The pairings and the chosen components stay" in node.succeed("./install undo")
    assert bool(kubectl.get("daemonsets", "-A")["items"]) is not is_last
    in_kitchen = kubectl.get("peripheral", "a0-ab-51-33-b7-01")["status"]
    assert in_kitchen["claims"] == ["default/pad"]
    kubectl("delete", "peripherals", "--all")


def test_undo_leaves_the_operator_to_the_other_nodes(node):
    node.succeed("./install")
    node.add_radio_node()
    node.succeed("./install undo")
    assert (node.is_prepared(), len(node.running())) == (False, 3)


WITHOUT_CLUSTER = {
    "an agent without a kubeconfig": 'echo "exit 1" >"$NODE/bin/kubectl"',
    "k3s is stopped": 'echo "exit 1" | tee "$NODE/bin/kubectl" "$NODE/bin/k3s"',
    "k3s answers without its datastore": 'echo "[ \\$2 = --raw ]" >"$NODE/bin/kubectl"',
    "k3s was removed": 'rm "$NODE/bin/k3s" "$NODE/bin/kubectl"; KUBECONFIG=$NODE/etc',
}


@pytest.mark.parametrize("cause", WITHOUT_CLUSTER.values(), ids=WITHOUT_CLUSTER)
def test_undo_needs_no_cluster_and_prepare_node_obeys_its_mark(node, cause):
    node.succeed(PREPARE)
    node.write("run/udev/rules.d/72-bluetooth.liken.sh.rules")
    output = node.succeed(f"{cause}; ./install undo")
    assert "without the cluster, because kubectl cannot reach the cluster" in output
    assert "the label of this node remain" in output
    assert not any((node.folder / "run/udev/rules.d").iterdir())
    assert "./install undo" in node.succeed(PREPARE)
    assert (node.is_prepared(), node.bluetooth()) == (False, {"active", "blocked"})


def test_the_next_install_removes_the_mark(node):
    node.write(MARK)
    node.succeed("./install node")
    assert ((node.folder / MARK).exists(), node.bluetooth()) == (False, {"masked"})


@pytest.mark.parametrize("found", [{"active"}, {"masked"}, {"blocked"}], ids=str)
def test_undo_restores_what_the_first_preparation_has_found(node, found):
    (node.folder / "service/active").unlink()
    for state in found - {"blocked"}:
        node.write(f"service/{state}")
    node.write("class/rfkill/rfkill1/soft", f"{int('blocked' in found)}\n")
    node.succeed(f"{PREPARE}; {PREPARE}; ./install undo; ./install undo")
    assert node.bluetooth() == found


def test_a_node_that_was_prepared_without_a_record_gets_a_running_service(node):
    node.write("etc/modules-load.d/bluetooth.liken.sh.conf")
    node.write("class/rfkill/rfkill1/soft", "0\n")  # that preparation has unblocked the radio
    node.succeed(f"systemctl mask --now bluetooth.service; {PREPARE}; ./install undo")
    assert node.bluetooth() == {"active"}


# container POD NAME FOLDER starts a process with the mounts that a kubelet gives it.
START = """
mkfifo /run/started
container() {
    log=/var/lib/kubelet/pods/$1/containers/$2/0a1b2c3d
    mkdir -p "${log%/*}" "$3"; touch "$log"
    unshare --mount sh -ec "mount --bind $3 $3; mount -t tmpfs tmpfs /dev; touch /dev/termination-log
        mount --bind $log /dev/termination-log; echo >/run/started; exec sleep 600" &
    read -r _ </run/started
    echo "$! $1/$2" >>/run/processes
}
"""
UNDO = """
./install undo >&2
while read -r process name; do ! grep -qs sleep "/proc/$process/cmdline" || echo "$name"; done </run/processes
"""
CONTAINERS = """
container operator bluetoothd /var/lib/bluetooth.liken.sh
container operator media-bus /run/bluetooth.liken.sh/dbus
container relay relay /run/bluetooth.liken.sh
container speaker operator /run/bluetooth.liken.sh/dbus
container mail relay /run/mail
container debug shell /run/bluetooth.liken.sh
"""


@pytest.mark.ci
def test_undo_stops_only_our_containers(node):
    node.program("kubectl", "exit 1")
    assert node.succeed(START + CONTAINERS + UNDO).split() == [
        "speaker/operator",
        "mail/relay",
        "debug/shell",
    ]


TASKS = "run/k3s/containerd/io.containerd.runtime.v2.task/k8s.io"
OUR_DEVICE = {"allow": True, "type": "c", "major": 13, "minor": 73, "access": "rw"}
DEVICE_RULES = {
    "game/player": OUR_DEVICE,
    "game/sidecar": {"allow": False, "access": "rwm"},
    "agent/privileged": {"allow": True, "access": "rwm"},
    "kiosk/usb": OUR_DEVICE | {"minor": 730},
    "crio/player": OUR_DEVICE,
}


@pytest.mark.ci
def test_undo_without_the_cluster_stops_exactly_the_containers_with_our_devices(node):
    node.program("kubectl", "exit 1")
    (claim,) = (ROOT / "tests/stored/0.6.0/cdi-players").iterdir()
    node.write(f"run/cdi/{claim.name}", claim.read_text())
    node.write("run/cdi/bluetooth.liken.sh-media-bus.json", "{}")
    node.write("run/cdi/gpu.example.com-1.json", claim.read_text().replace(": 73", ": 730"))
    node.program("containerd-shim", "echo >/run/started; sleep 600; :")
    commands = f"(cd /{TASKS}/0; exec containerd-shim) & read -r _ </run/started\n"
    for number, (name, rule) in enumerate(DEVICE_RULES.items()):
        pod, container = name.split("/")
        log = {"source": f"/var/lib/kubelet/pods/{pod}/containers/{container}/0a1b2c3d"}
        configuration = {"mounts": [log], "linux": {"resources": {"devices": [rule]}}}
        if pod == "crio":
            folder = f"run/containers/storage/overlay-containers/{number}/userdata"
            node.write(f"{folder}/config.json", json.dumps(configuration, indent="\t"))
        else:
            node.write(f"{TASKS}/{number}/config.json", json.dumps(configuration))
        commands += f"container {pod} {container} /run/{pod}\n"

    done = node.run(START + commands + UNDO)

    assert done.stdout.split() == ["game/sidecar", "agent/privileged", "kiosk/usb"], done.stderr
    assert "Delete the pods of these claims: games/pad\n" in done.stderr
    left = {file.name for file in (node.folder / "run/cdi").iterdir()}
    assert left == {"bluetooth.liken.sh-media-bus.json", "gpu.example.com-1.json"}
