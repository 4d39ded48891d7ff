"""Controllers that liken's Go operator has paired return after `migrate`, without a new pairing.

The real keys come from pairings with this operator. They are stored as the Go operator stores them,
and everything of this operator is deleted.
"""

import asyncio
import base64
import json
import shutil
import subprocess

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS, SECRETS

from harness.scenario import go_operator
from harness.scenario.go_operator import GoOperator
from harness.scenario.guest_programs import READER
from harness.scenario.installation import CRDS, PRODUCT, RELAY, delete_everything, install
from harness.scenario.plugin import expect, succeed
from harness.scenario.scenario import condition
from harness.scenario.steps import same_descriptors
from harness.scenario.system import CDI, DEPLOY, NAMESPACE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]
SOUND_CLAIM = "33333333-3333-4333-8333-333333333333"


@pytest.fixture
def go_reader(node):
    """Returns the status, the reason and the battery of a Peripheral, as a Go program reads them."""

    def read(name):
        listed = node.kubectl("get", "--raw=/apis/bluetooth.liken.sh/v1alpha1/peripherals")
        lines = subprocess.check_output([READER / "reader"], input=listed, text=True).splitlines()
        return next(rest for first, *rest in map(str.split, lines) if first == name)

    return read


@pytest.fixture
def with_liken_status(node, tmp_path):
    shutil.copy(PRODUCT, tmp_path)
    shutil.copytree(DEPLOY / "components/liken-status", tmp_path / "liken")
    (tmp_path / "kustomization.yaml").write_text("resources: [install.yaml]\ncomponents: [liken]\n")
    (tmp_path / "liken.yaml").write_text(node.kubectl("kustomize", str(tmp_path)))
    return tmp_path / "liken.yaml"


@pytest.fixture
def sound_server():
    """The file of a claim whose pod still runs after the migration."""
    file = CDI / f"bluetooth.liken.sh-{SOUND_CLAIM}.json"
    yield file
    file.unlink(missing_ok=True)


def write_as_go(file, name, edits):
    spec = {"cdiVersion": "0.6.0", "kind": "bluetooth.liken.sh/controller"}
    file.write_text(json.dumps(spec | {"devices": [{"name": name, "containerEdits": edits}]}))


def end_the_relay(node):
    """End the relay without letting it wait for the containers that have its devices."""
    node.kubectl("delete", "daemonset", RELAY, "-n", NAMESPACE, "--cascade=orphan")
    selector = f"--selector=app.kubernetes.io/name={RELAY}"
    node.kubectl("delete", "pods", selector, "-n", NAMESPACE, "--grace-period=1")


async def go_files(controller):
    secret = await controller.api.get(SECRETS, f"bluetooth-bond-{controller.name}", NAMESPACE)
    files = {name: base64.b64decode(value) for name, value in secret["data"].items()}
    files["evdev"] = go_operator.evdev(json.loads(files.pop("nodes.json")))
    return {f"{controller.name}.{name}": content for name, content in files.items()}


@pytest.mark.newer_kubernetes("device taints")
async def test_a_gamepad_and_a_remote_return_at_a_press_and_reach_a_pod(
    stage,
    the_gamepad,
    the_remote,
    node,
    plugin,
    go_reader,
    with_liken_status,
    sound_server,
    tmp_path,
):
    pad, remote = the_gamepad, the_remote
    await stage.connected(remote)
    await stage.connected(pad)
    await pad.start_pod()
    await pad.sleep()
    files = {controller.name: await go_files(controller) for controller in (pad, remote)}
    # The pod stays, to stand for a pod of the Go operator.
    await asyncio.to_thread(end_the_relay, node)
    await asyncio.to_thread(delete_everything, node)

    go = GoOperator(node.kubectl, pad.adapter, node.name)
    await asyncio.to_thread(go.install)
    for name, content in files.items():
        go.secret(f"bluetooth-bond-{name}", content, go.peripheral(name, f"My {name}"))
    (file,) = CDI.glob("bluetooth.liken.sh-*.json")
    (device,) = json.loads(file.read_text())["devices"]
    write_as_go(file, device["name"], {"deviceNodes": [{"path": "/dev/input/event31"}]})
    write_as_go(sound_server, f"{SOUND_CLAIM}-{pad.adapter}-media", {"env": ["BUS=media"]})

    with plugin.start("migrate", f"--backup={tmp_path}") as terminal:
        await expect(terminal, r"Migrate\? ")
        terminal.press("y\n")
        await expect(terminal, f"{pad.namespace}/player")
        await succeed(terminal)
    node.kubectl("apply", "--server-side", "--force-conflicts", "-f", str(CRDS))
    await asyncio.to_thread(install, node, with_liken_status)
    await pad.wait_until_gone("the pod from before is evicted", PODS, "player", pad.namespace)
    await pad.end_claim(stays=sound_server.name)

    for controller in (pad, remote):
        # Before its first connection, with the capabilities that the Go operator has stored.
        await controller.wait_for_device(
            "its class", lambda it, c=controller: c.model.input_class in it.get("attributes", {})
        )
        await controller.start_pod()
        if controller is pad:  # its pod has started beside the sound server, which now ends
            sound_server.unlink()
        async with same_descriptors(controller):
            await controller.wake()
        found = await controller.wait_for(
            "it is ready, with a battery",
            PERIPHERALS,
            controller.name,
            lambda it: "battery" in it["status"] and condition(it, "Ready").get("status") == "True",
        )
        percentage = str(found["status"]["battery"]["percentage"])
        assert go_reader(controller.name) == ["True", "LinkUp", percentage]
        assert found["spec"]["alias"] == f"My {controller.name}"
        assert found["status"]["bond"]["pairedAt"] == go_operator.PAIRED_AT
        await controller.end_pod()
        await controller.sleep()

    await pad.wake()
    await pad.wait_for_device("it can rumble", lambda it: "rumble" in it.get("attributes", {}))
    await asyncio.to_thread(go.uninstall)
