"""Each command that a message suggests works as it is printed, on a real node."""

import asyncio
import os
import subprocess
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from bluetooth_operator.names import KERNEL_LOG

from harness.advice import suggested_commands
from harness.scenario.installation import OPERATOR, RELAY
from harness.scenario.system import NAMESPACE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]

ROOT = Path(__file__).parents[3]
# The start of a command -> why it is not run.
NOT_RUN = {
    "systemctl ": "the guest does not run systemd",
    "./install": "test_install_pages.py and the tests of the installer run it",
    "btmgmt ": "a virtual radio cannot get another address",
    "aa-status": "its exit status is not 0 in a guest without an AppArmor policy",
    "lsof ": "the guest does not have that program",
    "cat /var/lib/bluetooth.liken.sh/tags": "only ./install writes that file",
    "{authorization.REMEDY}": "it needs MicroK8s",
    "--feature-gates=": "it is an option of Kubernetes' own programs",
    "kubectl bluetooth ": "test_plugin.py and test_operation.py run it on a terminal",
    "{workload.use} ": "it needs the web page; tests/deploy/test_web_guards.py runs it",
    "kubectl create secret tls ": "the user has to put in the files of a certificate",
    "kubectl logs deployment/": "it needs the web page, which this node does not have",
    "kubectl describe validatingadmissionpolicybinding ": "the same",
    "kubectl describe clusterrolebinding bluetooth-web-": "the same",
    "modprobe btusb": "the kernel for User-Mode Linux has no USB",
    "kubectl exec": "the message only mentions this command",
    "kubectl patch {": "it needs a StatefulSet",
    "{_patch_command(": "it needs a keyboard that is shared with the node",
    "{_command(known)}": "it names no real workload; the other tests run `use`",
    "{both.command(": "the same",
    "{found[3]}": "it is a command from the operator's condition Guest, which needs a running game",
    "{command}": "it is a parameter, and one of the other commands",
    "kubectl {arguments}": "it is a command from a message of the operator, and one of the others",
    "{found['command']}": "it is one of the commands of the operator's doctor",
}
# The guest's user is root.
SHELL = 'sudo() { "$@"; }; set -o pipefail; '


def disturbs(command):
    """The others need the relay."""
    return "rollout restart" in command, command


async def test_each_suggested_command_succeeds(gamepad, node_in_guest, product):
    values = {
        **dict.fromkeys(("namespace", "facts.namespace"), NAMESPACE),
        **dict.fromkeys(("device.dashes", "allocation.device"), gamepad.name),
        **dict.fromkeys(("controller.name", "known.name"), gamepad.name),
        **dict.fromkeys(("radio.address.dashes", "address.dashes"), gamepad.adapter),
        "radio.dashes": gamepad.adapter,
        "adapters[0].name": gamepad.adapter,
        "world.node": gamepad.node,
        "DEVICE_CLASS": "bluetooth-input",
        "GROUP": "bluetooth.liken.sh",
        "kind": "peripheral",
        "kubectl.namespace": gamepad.namespace,
        **dict.fromkeys(("module", "device[1]"), "uhid"),
        "name": RELAY,
        **dict.fromkeys(("KERNEL_LOG", "names.KERNEL_LOG"), KERNEL_LOG),
    }
    (pod,) = await product.pods(OPERATOR)
    in_operator = f"kubectl exec -n {NAMESPACE} {pod['metadata']['name']} -c operator -- "
    path = f"{node_in_guest.folders.binaries}:{os.environ['PATH']}"
    environment = {**os.environ, "PATH": path, "KUBECONFIG": str(node_in_guest.kubeconfig)}
    environment["KUBE_EDITOR"] = "true"  # the guest has no editor

    # No radio has this address, so the request opens no window.
    await gamepad.request_pairing("advised", adapter="11-22-33-44-55-66")
    failures = {}
    # The commands for workloads need such workloads: tests/deploy/test_workload_diagnosis.py runs them.
    without = (
        "workloads",
        "use",
        "switch",
        "rollout",
        "diagnosis",
        "forecast",
        "selector_mismatch",
    )
    for command in sorted(suggested_commands(values, without), key=disturbs):
        plain = command.removeprefix("sudo ")
        if reasons := [why for start, why in NOT_RUN.items() if plain.startswith(start)]:
            print(f"not run: {command}: {reasons[0]}")
            continue
        line = command.replace(" NODE ", f" {gamepad.node} ")
        # The plugin's doctor calls both a DaemonSet and a Peripheral `name`.
        line = line.replace(f"peripheral {RELAY}", f"peripheral {gamepad.name}")
        line = line.replace(f"pairingrequest {RELAY}", "pairingrequest advised")
        if command.endswith("/radio-"):  # it would end the operator's pod
            line += " --dry-run=server"
        elif command.startswith("kubectl create -f "):  # it is advised for a missing object
            line = f"{line.replace('create', 'delete', 1)} && {line}"
        elif command.startswith("bluezclient "):
            line = in_operator + line
        done = await asyncio.to_thread(
            subprocess.run,
            ["bash", "-c", SHELL + line],
            capture_output=True,
            text=True,
            cwd=ROOT,
            env=environment,
            check=False,
        )
        if done.returncode:
            failures[command] = done.stderr
    await gamepad.api.delete(PAIRINGREQUESTS, "advised", gamepad.namespace)
    assert failures == {}
