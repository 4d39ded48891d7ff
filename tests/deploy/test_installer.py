"""`./install` with a real API server and containerd. harness.scenario.installer says what is not real."""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness.cluster import controlplane, store
from harness.cluster.kubectl import Kubectl
from harness.scenario.installer import BOOT_ID, NAME, ROOT, InstallerNode
from harness.vm import root
from tools.manifests import CRDS, INSTALL, INSTALL_PAGE

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

RADIO_LABEL = "bluetooth.liken.sh/radio"
APPLY = ("apply", "--server-side", "-f", str(CRDS), "-f", str(INSTALL))
BOND = ("secret", "bluetooth-bond-a0-ab-51-33-b7-12", "-n", "bluetooth-system")


@pytest.fixture(scope="module")
def kubectl() -> Iterator[Kubectl]:
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode:
        pytest.skip("only root can make the mount namespace that protects this computer")
    with controlplane.start() as running:
        yield running.kubectl


@pytest.fixture
def node(kubectl, tmp_path) -> Iterator[InstallerNode]:
    tree = root.build().tree
    with store.containerd(tree, tmp_path / "containerd") as address:
        made = InstallerNode(tmp_path, kubectl, [*root.on_host(tree, "ctr"), "-a", address])
        made.set_up()
        yield made
    kubectl("delete", "daemonsets,resourceclaims,nodes", "--all", "-A")


def tags(images: set[str]) -> set[str]:
    return {image.rpartition(":")[2] for image in images}


def change_source(node: InstallerNode, text: str) -> None:
    (node.clone / "packages/operator/src/bluetooth_operator/new.py").write_text(text)


def test_the_block_in_the_readme_prepares_the_node_and_installs(node):
    section = (ROOT / "README.md").read_text().split("## Install it")[1]
    node.succeed(re.findall(r"```sh\n(.*?)```", section, re.DOTALL)[0].replace("sudo ", ""))

    assert len(node.running()) == 3
    assert node.pinned() == node.running()
    assert node.kubectl.get("node", NAME)["metadata"]["labels"][RADIO_LABEL] == "true"
    node.kubectl("get", "deviceclass", "bluetooth-input")
    assert node.is_prepared()
    assert node.calls("systemctl") == ["systemctl mask --now bluetooth.service"]
    blocked = [file.read_text() for file in sorted(node.folder.glob("class/rfkill/*/soft"))]
    assert blocked == ["1\n", "0\n"]  # WLAN and Bluetooth
    assert len(node.calls("kubectl -n bluetooth-system rollout status")) == 2


def test_changed_source_replaces_the_pods_and_the_earlier_images_stay_for_a_rollback(node):
    change_source(node, "first")
    node.succeed("./install")
    first = node.running()
    change_source(node, "second")
    node.succeed("./install")
    second = node.running()
    assert not first & second

    node.succeed("./install")
    assert (node.running(), node.pinned()) == (second, first | second)

    change_source(node, "first")
    node.succeed("./install")
    assert node.running() == first
    assert len(node.calls("docker build")) == 6

    change_source(node, "third")
    node.succeed("./install")
    assert node.pinned() == first | node.running()


def test_a_tag_that_a_user_has_set_for_kustomize_keeps_its_image(node):
    node.succeed("./install node --tag mine")
    before = {name: node.images()[name][1] for name in node.pinned()}
    node.succeed("sed -i 's/newTag: .*/newTag: mine/' deploy/components/images/kustomization.yaml")
    node.succeed("./install node")
    assert len(before) == 3
    assert {name: node.images()[name][1] for name in before} == before


def register(**info: str) -> Callable[[InstallerNode], object]:
    return lambda node: node.register(NAME, **{"bootID": BOOT_ID} | info)


def with_old_containerd(node: InstallerNode) -> None:
    register(containerRuntimeVersion="containerd://1.7.28")(node)
    node.program("containerd", "echo '    enable_cdi = false'")


def with_a_second_radio_node(node: InstallerNode) -> None:
    node.register("kitchen", ["docker.io/library/uinputrelay:0.1.0"])
    node.kubectl("label", "node", "kitchen", f"{RADIO_LABEL}=true")


OBSTACLES: dict[str, Callable[[InstallerNode], object]] = {
    "32-bit": lambda node: node.program("getconf", "echo 32"),
    "no Bluetooth radio": lambda node: shutil.rmtree(node.folder / "class/bluetooth"),
    "lacks uhid or uinput": lambda node: node.program("modprobe", "exit 1"),
    "runtime does not answer": lambda node: node.program("k3s", "exit 1"),
    "cannot reach the cluster": lambda node: node.program("kubectl", "exit 1"),
    "not a node of the context": register(bootID="another"),
    "1.34 or newer": register(kubeletVersion="v1.33.5+k3s1"),
    "Use containerd or CRI-O": register(containerRuntimeVersion="docker://28.1.0"),
    "Set enable_cdi": with_old_containerd,
    "kitchen lacks bluetooth-operator": with_a_second_radio_node,
    "uinputrelay was not built": lambda node: (node.folder / "bin/docker").write_text(
        (node.folder / "bin/docker").read_text() + 'case "$*" in build*uinputrelay*) exit 1; esac'
    ),
}


@pytest.mark.parametrize("message", OBSTACLES)
def test_an_obstacle_is_named_before_the_node_or_the_cluster_changes(node, message):
    OBSTACLES[message](node)
    done = node.run("./install")
    assert (done.returncode, message in done.stderr) == (1, True), done.stderr
    assert (node.is_prepared(), node.calls("systemctl"), node.running()) == (False, [], set())


def test_a_cluster_is_installed_once_its_other_nodes_have_the_images(node):
    with_a_second_radio_node(node)
    node.succeed("./install node --tag mine")
    assert (node.is_prepared(), node.calls("kubectl"), tags(node.pinned())) == (True, [], {"mine"})
    node.register("kitchen", sorted(node.pinned()))
    node.succeed("./install --tag=mine")
    assert node.running() == node.pinned()


def test_an_installation_from_other_manifests_is_replaced_only_on_request(node):
    node.succeed("./install")
    installed, images = node.running(), node.images()
    node.kubectl(*APPLY)
    plain = node.running()
    assert {images[name][1] for name in plain} == {images[name][1] for name in installed}
    assert "installed in another way" in node.run("./install").stderr
    assert node.running() == plain
    node.succeed("./install --replace")
    assert node.running() == node.pinned()

    release = "meta.helm.sh/release-name=bluetooth"
    node.kubectl("annotate", "daemonsets", "--all", "-n", "bluetooth-system", release)
    for command in ("./install --replace", "./install undo"):
        assert "Helm manages" in node.run(command).stderr


def allocate(kubectl: Kubectl, name: str, driver: str, pool: str) -> None:
    request = {"name": "pad", "exactly": {"deviceClassName": "bluetooth-input"}}
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
    kubectl.apply(
        claim | {"metadata": {"name": name}, "spec": {"devices": {"requests": [request]}}}
    )
    result = f'{{"request": "pad", "driver": "{driver}", "pool": "{pool}", "device": "a"}}'
    patch = f'{{"status": {{"allocation": {{"devices": {{"results": [{result}]}}}}}}}}'
    kubectl("patch", "resourceclaim", name, "--subresource=status", "--type=merge", "-p", patch)


def test_undo_waits_for_the_players_and_keeps_the_pairings(node):
    assert "sudo ./install undo" in INSTALL_PAGE.read_text()
    node.succeed("./install")
    node.kubectl("create", BOND[0], "generic", *BOND[1:])
    allocate(node.kubectl, "pad", "bluetooth.liken.sh", NAME)
    allocate(node.kubectl, "elsewhere", "bluetooth.liken.sh", "kitchen")
    allocate(node.kubectl, "gpu", "gpu.example.com", NAME)
    assert node.run("./install undo").stderr.endswith("use these claims: default/pad\n")

    node.kubectl("delete", "resourceclaim", "pad")
    node.succeed("./install undo")
    assert (node.is_prepared(), node.running(), node.pinned()) == (False, set(), set())
    assert RADIO_LABEL not in node.kubectl.get("node", NAME)["metadata"].get("labels", {})
    assert node.calls("systemctl")[1:] == [
        "systemctl unmask bluetooth.service",
        "systemctl start bluetooth.service",
    ]
    node.kubectl("get", *BOND)


def test_undo_leaves_the_operator_to_the_other_nodes(node):
    node.succeed("./install")
    with_a_second_radio_node(node)
    node.succeed("./install undo")
    assert (node.is_prepared(), len(node.running())) == (False, 3)
