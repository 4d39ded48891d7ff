"""The manual's commands to install, update and uninstall, as written, on the lab's node.

Each test starts with an empty cluster: install, pair, play, update, roll back, uninstall.
"""

import asyncio
import json
import os
import re
import shutil
import socket
import subprocess
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import ADAPTERS
from draplugin.kube import NAMESPACES, PODS, SECRETS

from harness.bluetooth.controllers import DualSense
from harness.cluster import registry
from harness.cluster.node.images import BUSYBOX
from harness.pages import block
from harness.scenario.clone import Clone
from harness.scenario.installation import (
    OPERATOR,
    RELAY,
    Installation,
    delete_everything,
    wait_until_rolled_out,
)
from harness.scenario.scenario import DUALSENSE, Scenario
from harness.scenario.steps import same_descriptors, turn_on
from harness.scenario.system import NAMESPACE
from harness.scenario.waiting import until_objects
from harness.vm.machines import RESULTS
from tools.images import build

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]

INSTALL = "docs/start/install.md"
OTHER_TOOLS = "docs/start/other-tools.md"
UPDATE = "docs/how-to/upgrading.md"
UNINSTALL = "docs/how-to/uninstall.md"
MODULES = Path("/etc/modules-load.d/bluetooth.liken.sh.conf")
WITH_TIMES = 'while IFS= read -r line; do echo "$(date -u +%T) $line"; done'
EVENT = ":firstTimestamp,:involvedObject.fieldPath,:reason,:count"


@pytest.fixture
def clone(node_in_guest, tmp_path):
    MODULES.parent.mkdir(exist_ok=True)
    MODULES.unlink(missing_ok=True)
    return Clone(node_in_guest, tmp_path)


@pytest_asyncio.fixture(loop_scope="module")
async def published(node_in_guest):
    """The registry to which the host has pushed the images and the chart.

    A kubelet that has pulled an image no longer accepts it as imported, under any name
    (KubeletEnsureSecretPulledImages), so it has to forget that for the next test.
    """
    async with registry.forwarded(os.environ[registry.VARIABLE]):
        yield os.environ[registry.VARIABLE]
    shutil.rmtree("/var/lib/kubelet/image_manager", ignore_errors=True)
    await asyncio.to_thread(node_in_guest.restart_kubelet)


@pytest_asyncio.fixture(loop_scope="module")
async def product(nothing_installed, node_in_guest, client, clone):
    """Nothing is installed yet."""
    await clone.type(block(UNINSTALL, "Delete everything"))
    logs = Path(RESULTS, "contract")
    logs.mkdir(exist_ok=True)
    installation = Installation(client, node_in_guest.name, logs)
    yield installation
    installation.save_logs()
    # Uninstalling keeps the keys, and the next test's gamepad has the same address.
    await asyncio.to_thread(delete_everything, node_in_guest)


@pytest_asyncio.fixture(loop_scope="module")
async def pad(product, client, room, dongle):
    async with DualSense(product.logs) as controller:
        yield Scenario(client, product, controller, DUALSENSE, room)


async def pair_and_play(pad):
    (adapter,) = await until_objects("an Adapter", pad.api, ADAPTERS, bool, logs=pad.logs)
    pad.adapter = adapter["metadata"]["name"]
    await pad.pair()
    await pad.wait_until_stored()
    await pad.start_pod()
    await pad.press()


@asynccontextmanager
async def replacing_the_pods(pad, product):
    """The block has to replace both pods of the product, while the player keeps its devices."""
    replaced = [(app, pod) for app in (OPERATOR, RELAY) for pod in await product.pods(app)]
    async with same_descriptors(pad):
        yield
        for app, pod in replaced:
            await product.wait_until_replaced(app, pod)
        await turn_on(pad)


async def images(product):
    pods = await product.pods(OPERATOR) + await product.pods(RELAY)
    return {container["image"] for pod in pods for container in pod["spec"]["containers"]}


async def prepare_node(clone, commit):
    """Return the tag that the script prints."""
    clone.check_out(commit)
    return re.search(r"have the tag (\S+)\.", await clone.type("sudo ./install node"))[1]


async def assert_uninstalled_with_the_bond_kept(pad):
    await until_objects(
        "no pod is left", pad.api, PODS, lambda pods: not pods, namespace=NAMESPACE, logs=pad.logs
    )
    assert (await pad.api.get(SECRETS, f"bluetooth-bond-{pad.name}", NAMESPACE))["data"]["info"]


async def test_the_script_installs_updates_rolls_back_and_uninstalls(clone, pad, product):
    clone.check_out("first")
    output = await clone.type(block("README.md", "Install it"))
    assert {"uhid", "uinput", "hid-playstation"} <= set(MODULES.read_text().split())
    await pair_and_play(pad)
    assert pad.adapter in output
    first = await images(product)

    for commit in ("second", "first"):
        async with replacing_the_pods(pad, product):
            clone.check_out(commit)
            await clone.type(block(INSTALL, "Install on k3s"))
        assert (await images(product) == first) is (commit == "first")

    await pad.end_pod()
    await clone.type(block(UNINSTALL, "Keep the pairings", containing="./install"))
    await assert_uninstalled_with_the_bond_kept(pad)
    assert not MODULES.exists()


async def test_undo_without_the_cluster_ends_the_container_that_has_the_gamepad(
    clone, pad, product
):
    await clone.type("sudo ./install --with prepare-node")
    await pair_and_play(pad)
    bystander = pad.pod_manifest("bystander")
    del bystander["spec"]["resourceClaims"], bystander["spec"]["containers"][0]["resources"]
    bystander["spec"]["securityContext"] = {}
    bystander["spec"]["containers"][0]["securityContext"] = {"privileged": True, "runAsUser": 0}
    # The image's own program would end by itself when the relay's devices disappear.
    bystander["spec"]["containers"][0] |= {"image": BUSYBOX, "command": ["sleep", "3600"]}
    await pad.api.create(PODS, bystander)
    privileged = await pad.wait_until_started("bystander")
    player = await pad.api.get(PODS, "player", pad.namespace)
    assert has_process(player)

    try:
        output = await clone.type("sudo env KUBECONFIG=/dev/null ./install undo")
        assert f"Delete the pods of these claims: {pad.namespace}/pad" in output
        assert (has_process(player), has_process(privileged)) == (False, True)
        await pad.wait_for(
            "the kubelet cannot start the player again",
            PODS,
            "player",
            lambda pod: "unresolvable CDI devices" in json.dumps(pod["status"]),
            pad.namespace,
            120,
        )
    finally:
        await pad.api.delete(PODS, "bystander", pad.namespace)
        await clone.type("sudo ./install")
        await pad.end_pod()
    await clone.type("sudo ./install undo")


def has_process(pod):
    identifier = pod["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2]
    return (
        subprocess.run(
            f"grep -qs {identifier} /proc/[0-9]*/cgroup", shell=True, check=False
        ).returncode
        == 0
    )


@pytest.fixture
def blocked_radio(dongle):
    subprocess.run(["rfkill", "block", "bluetooth"], check=True)
    yield
    subprocess.run(["rfkill", "unblock", "bluetooth"], check=True)


async def test_a_first_install_that_cannot_start_says_why_and_is_undone(
    clone, product, blocked_radio, node
):
    with socket.socket(socket.AF_BLUETOOTH, socket.SOCK_SEQPACKET, socket.BTPROTO_L2CAP) as sdp:
        sdp.bind((socket.BDADDR_ANY, 1))
        output = await clone.type(f"{{ ! sudo ./install 2>&1 || echo succeeded; }} | {WITH_TIMES}")
    # The two show how long the script needs to report a failure.
    events = await clone.type(f"kubectl get events -n {NAMESPACE} --output=custom-columns={EVENT}")
    (product.logs / "failed-install.log").write_text(output + events)
    assert "succeeded" not in output
    assert (await clone.type("rfkill --noheadings --output=SOFT")).split() == ["blocked"]
    assert "bluetoothd was not started: another program on this node uses Bluetooth" in output
    assert "a container does not start" in output
    assert f"{node.name} has its radio back" in output
    assert not MODULES.exists()
    assert await product.containers() == []


async def test_kubectl_installs_updates_rolls_back_and_deletes_everything(
    clone, pad, product, node
):
    earlier = await prepare_node(clone, "first")
    await clone.type(block(OTHER_TOOLS, "Prepare the nodes"))
    await clone.type(block(OTHER_TOOLS, "Create the namespace"))
    await clone.type(block(OTHER_TOOLS, "With kubectl"))
    await asyncio.to_thread(wait_until_rolled_out, node)
    await pair_and_play(pad)

    file = clone.folder / "deploy/components/images/kustomization.yaml"
    for tag in (await prepare_node(clone, "second"), earlier):
        async with replacing_the_pods(pad, product):
            file.write_text(re.sub("newTag: .*", f"newTag: {tag}", file.read_text()))
            await clone.type(block(UPDATE, "With kubectl"))
        assert {image.rpartition(":")[2] for image in await images(product)} == {tag}

    await pad.end_pod()
    await clone.type(block(UNINSTALL, "Keep the pairings", containing="kubectl"))
    await clone.type(block(UNINSTALL, "Delete everything"))
    assert NAMESPACE not in json.dumps(await pad.api.list(NAMESPACES))


async def test_helm_installs_updates_rolls_back_updates_from_a_registry_and_uninstalls(
    clone, pad, product, node, published
):
    earlier = await prepare_node(clone, "first")
    await clone.type(block(INSTALL, "Several nodes"))
    await clone.type(block(OTHER_TOOLS, "Create the namespace"))
    commands = block(OTHER_TOOLS, "With Helm")
    await clone.type(commands)
    await asyncio.to_thread(wait_until_rolled_out, node)
    await pair_and_play(pad)

    update, tag = commands.splitlines()[-1], await prepare_node(clone, "second")
    from_registry = update.replace("charts/", f"--plain-http oci://{published}/charts/")
    for command, expected in [
        (f"{update} --set images.tag={tag}", f"docker.io/library/{RELAY}:{tag}"),
        (f"{update} --set images.tag={earlier}", f"docker.io/library/{RELAY}:{earlier}"),
        (f"{from_registry} --set images.tag=", f"{published}/{RELAY}:{build.version()}"),
    ]:
        async with replacing_the_pods(pad, product):
            await clone.type(command)
        assert expected in await images(product)

    await pad.end_pod()
    await clone.type(block(UNINSTALL, "Keep the pairings", containing="helm"))
    await assert_uninstalled_with_the_bond_kept(pad)
