"""`./install` with a real API server and containerd. harness.scenario.installer says what is not real."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable

import pytest

from harness.cluster.namespace import ANNOTATIONS, LABELS, NAMESPACE
from harness.pages import block
from harness.scenario.installer import BOOT_ID, NAME, RADIO_LABEL, InstallerNode, tags
from tools.images.earlier import check_out, releases
from tools.manifests import CRDS, INSTALL

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

APPLY = ("apply", "--server-side", "-f", str(CRDS), "-f", str(INSTALL))


@pytest.mark.ci
def test_the_block_in_the_readme_prepares_the_node_and_installs(node):
    node.succeed(block("README.md", "Install it").replace("sudo ", ""))

    assert len(node.running()) == 3
    assert node.pinned() == node.running()
    assert node.kubectl.get("node", NAME)["metadata"]["labels"][RADIO_LABEL] == "true"
    node.kubectl("get", "deviceclass", "bluetooth-input")
    namespace = node.kubectl.get("namespace", NAMESPACE)["metadata"]
    assert namespace["labels"].items() >= LABELS.items()
    assert namespace["annotations"].items() >= ANNOTATIONS.items()
    assert node.is_prepared()
    assert node.calls("systemctl mask") == ["systemctl mask --now bluetooth.service"]
    blocked = [file.read_text() for file in sorted(node.folder.glob("class/rfkill/*/soft"))]
    assert blocked == ["1\n", "0\n"]  # WLAN and Bluetooth
    assert len(node.calls("kubectl -n bluetooth-system rollout status")) == 2


def test_changed_source_replaces_the_pods_and_the_earlier_images_stay_for_a_rollback(node):
    node.change_source("first")
    node.succeed("./install")
    first = node.running()
    node.change_source("second")
    node.succeed("./install")
    second = node.running()
    assert not first & second

    node.succeed("./install")
    assert (node.running(), node.pinned()) == (second, first | second)

    node.change_source("first")
    node.succeed("./install")
    assert node.running() == first
    assert len(node.calls("docker build")) == 7  # one has the libraries of the plugin

    node.change_source("third")
    node.succeed("./install")
    assert node.pinned() == first | node.running()


def test_an_update_from_0_7_0_and_its_rollback_keep_the_namespace(node):
    def install(folder):
        """Return the pod templates, and whether the obsolete binding exists."""
        node.succeed(f"{folder}/install")
        metadata = node.kubectl.get("namespace", NAMESPACE)["metadata"]
        assert metadata["labels"].items() >= LABELS.items()
        assert metadata["annotations"].items() >= ANNOTATIONS.items()
        bindings = node.kubectl("get", "validatingadmissionpolicybindings", "--output=name")
        daemonsets = node.kubectl.get("daemonsets", "-n", NAMESPACE)["items"]
        return [item["spec"]["template"] for item in daemonsets], "/uninstall." in bindings

    check_out(releases()["0.7.0"], node.clone / "earlier")
    before = install("./earlier")
    assert before[1]
    pods, has_binding = install(".")
    assert (pods == before[0], has_binding) == (False, False)
    assert install("./earlier") == before


def test_an_untested_bluez_is_named_with_the_way_back_before_anything_is_replaced(node):
    assert "tested only" not in node.succeed("./install")
    (earlier,) = {name.rpartition(":")[2] for name in node.running()}
    node.write("bluez", "5.99-1 2027-01-01\n5.87\n")
    output = node.succeed("./install --rebuild")
    warning = "BlueZ 5.99-1, but this release was tested only"
    assert output.index(warning) < output.index("Preparing")
    assert f"sudo ./install --tag {earlier}\n" in output
    node.succeed(f"./install --tag {earlier}")
    assert {name.rpartition(":")[2] for name in node.running()} == {earlier}


def test_after_a_failed_build_the_advised_command_keeps_the_running_images(node):
    node.succeed("./install")
    before = (node.running(), node.images())
    node.change_source("update")
    OBSTACLES["uinputrelay was not built"](node)
    advice = node.fail("./install").partition("run: sudo ")[2]
    assert (node.running(), node.images()) == before
    assert "Installed" in node.succeed(advice)
    assert "git checkout f1e5d935" in node.fail("./install --tag 0.4.0-0123456789")
    assert (node.running(), node.images()) == before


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
    node.write("var/lib/rancher/k3s/agent/etc/crictl.yaml", "runtime-endpoint: /run/k3s/c.sock\n")
    node.program("containerd", "echo '    enable_cdi = true'")  # Docker's
    node.program("crictl", """echo '"enableCDI": false'""")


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
    "kitchen lacks bluetooth-operator": InstallerNode.add_radio_node,
    "could not set up the radio hci0. Usually its firmware": lambda node: node.write(
        "kernel/debug/bluetooth/hci0/vendor_diag"
    ),
    "was not imported": lambda node: node.program("docker", '[ "$1" != save ]'),
    "uinputrelay was not built": lambda node: (node.folder / "bin/docker").write_text(
        (node.folder / "bin/docker").read_text() + 'case "$*" in build*uinputrelay*) exit 1; esac'
    ),
}


@pytest.mark.parametrize("message", OBSTACLES)
def test_an_obstacle_is_named_before_the_node_or_the_cluster_changes(node, message):
    OBSTACLES[message](node)
    done = node.run("./install")
    assert (done.returncode, message in done.stderr) == (1, True), done.stderr
    assert (node.is_prepared(), node.running()) == (False, set())
    assert node.bluetooth() == {"active", "blocked"}


def test_a_cluster_is_installed_once_its_other_nodes_have_the_images(node):
    node.add_radio_node()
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


def test_a_class_that_the_administrator_has_edited_survives_an_update_and_undo(node):
    node.succeed("./install")
    patch = '--patch={"spec": {"selectors": [{"cel": {"expression": "false"}}]}}'
    node.kubectl("patch", "deviceclass/bluetooth-input", "--type=merge", patch)
    before = node.kubectl.get("deviceclass", "bluetooth-input")
    node.succeed("./install; ./install undo")
    assert node.kubectl.get("deviceclass", "bluetooth-input") == before


@pytest.mark.ci
def test_the_administrators_own_class_is_left_as_it_is(node):
    own = {"selectors": [{"cel": {"expression": "false"}}]}
    head = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass"}
    manifest = json.dumps(head | {"metadata": {"name": "bluetooth-input"}, "spec": own})
    # A server-side apply takes over the fields of this client-side apply without a conflict.
    node.kubectl("apply", "-f", "-", stdin=manifest)
    node.succeed("./install")
    assert node.kubectl.get("deviceclass", "bluetooth-input")["spec"] == own
