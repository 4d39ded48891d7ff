"""`kubectl bluetooth migrate` on a real API server with the objects of liken's Go operator."""

import base64
import json
import os
import re
import subprocess
from pathlib import Path

import pytest
from bluetooth_operator.kinds.bond_secret import parse_secret
from bluetooth_operator.kinds.peripheral import Peripheral
from uinputrelay import AbsInfo, Snapshot

from harness.cluster import controlplane
from harness.cluster.namespace import create_namespace
from harness.pages import block
from harness.scenario import go_operator
from harness.scenario.go_operator import GoOperator
from tools.manifests import CRDS, INSTALL

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

RADIO = "04-4a-69-66-92-27"
PAD, REMOTE, OLD = "a0-ab-51-33-b7-12", "c4-19-d1-20-77-03", "5c-ba-37-01-02-03"
NODE = Snapshot(
    *("Pad", 5, 0x054C, 0x0CE6, 1),
    types={0: (), 1: (0x130, 0x131), 3: (0, 1), 0x15: (0x50,)},
    absinfo={code: AbsInfo(128, 0, 255) for code in (0, 1)},
)
IDENTITY = b"[General]\nIdentityResolvingKey=" + b"7" * 32 + b"\n"
KINDS = "secrets,adapters,peripherals,daemonsets"


def info(digit):
    return b"[General]\nName=Pad\n\n[LinkKey]\nKey=" + digit.encode() * 32 + b"\nType=4\n"


# Name of each new Secret -> its entries, except nodes.json.
EXPECTED = {
    f"bluetooth-bond-{PAD}": {"info": info("1"), "cache": b"[ServiceRecords]\n"},
    f"bluetooth-bond-{REMOTE}": {"info": info("2")},
    f"bluetooth-bond-{OLD}": {"info": info("3")},
    f"bluetooth-identity-{RADIO}": {"identity": IDENTITY},
}


@pytest.fixture
def kubectl():
    """A cluster with the Go operator, and bonds in each of its layouts."""
    with controlplane.start() as running:
        go = GoOperator(running.kubectl, RADIO, "sofa")
        go.install(privacy="device", btmon=True)
        files = {
            "info": info("1"),
            "cache": b"[ServiceRecords]\n",
            "evdev": go_operator.evdev([NODE.to_mapping()]),
        }
        own = {f"{PAD}.{name}": content for name, content in files.items()}
        go.secret(f"bluetooth-bond-{PAD}", own | {PAD: info("8")}, go.peripheral(PAD, "Player 1"))
        go.secret(f"bluetooth-bond-{REMOTE}", {REMOTE: info("2")}, go.peripheral(REMOTE))
        older = {
            f"{PAD}.info": info("9"),
            f"{OLD}.info": info("3"),
            "11-22-33-44-55-66.cache": b"x",
        }
        go.secret(f"bluetooth-bonds-{RADIO}", older)
        go.secret(f"bluetooth-identity-{RADIO}", {"identity": IDENTITY})
        yield running.kubectl


def items(kubectl, *arguments):
    return json.loads(kubectl("get", *arguments, "-ojson"))["items"]


def entries(kubectl, namespace):
    return {
        item["metadata"]["name"]: {
            name: base64.b64decode(value)
            for name, value in item["data"].items()
            if name != "nodes.json"
        }
        for item in items(kubectl, "secrets", "-n", namespace)
    }


def versions(kubectl):
    return [item["metadata"]["resourceVersion"] for item in items(kubectl, KINDS, "-A")]


def install(kubectl):
    create_namespace(kubectl)
    kubectl("apply", "--server-side", "--force-conflicts", "-f", str(CRDS), "-f", str(INSTALL))


def assert_migrated(kubectl):
    assert entries(kubectl, "bluetooth-system") == EXPECTED
    assert not [
        item for item in items(kubectl, KINDS, "-A") if item["metadata"].get("ownerReferences")
    ]
    (adapter,) = items(kubectl, "adapters")
    assert "finalizers" not in adapter["metadata"]
    assert adapter["spec"] == {"privacy": "device", "btmon": True}
    pad = Peripheral.parse(kubectl.get("peripherals", PAD))
    assert (pad.spec.alias, pad.status.paired_at) == ("Player 1", go_operator.PAIRED_AT)
    bond = parse_secret(kubectl.get("secret", f"bluetooth-bond-{PAD}", "-n", "bluetooth-system"))
    (snapshot,) = bond.snapshots
    assert (bond.problem, bond.refusal, snapshot.has_gamepad_controls) == ("", "", True)
    assert snapshot.absinfo == NODE.absinfo


@pytest.mark.ci
def test_it_prints_its_plan_saves_a_backup_and_copies_each_layout(kubectl, plugin, tmp_path):
    before, originals = versions(kubectl), entries(kubectl, go_operator.NAMESPACE)
    assert f"Copy the key of {PAD} to Secret bluetooth-system/" in plugin("migrate", "--dry-run")
    assert re.search("(?s)spec.modules.*add --yes", plugin("migrate", status=3))
    assert "same names" in plugin("migrate", "--yes", "-n", go_operator.NAMESPACE, status=2)
    assert "Choose another folder" in plugin("migrate", "--yes", "--backup=missing", status=1)
    assert "has liken's Go operator. Take" in plugin("doctor", status=3)
    assert re.search(r"Player 1 .* 61 %", plugin("list"))
    assert (versions(kubectl), list(tmp_path.glob("*.json"))) == (before, [])

    output = plugin("migrate", "--yes")
    assert "likenStatus" in output
    assert "1" * 32 not in output
    install(kubectl)
    assert_migrated(kubectl)
    assert entries(kubectl, go_operator.NAMESPACE) == originals
    assert "which is stopped" in plugin("doctor", status=3)
    assert "Nothing is left" in plugin("migrate", "--yes")

    (backup,) = tmp_path.glob("*.json")
    assert backup.stat().st_mode & 0o777 == 0o600
    kubectl("delete", "secrets", "--all", "-n", go_operator.NAMESPACE)
    subprocess.run([kubectl.program, f"--kubeconfig={kubectl.kubeconfig}", "create", "-f", backup])
    assert entries(kubectl, go_operator.NAMESPACE) == originals


def test_it_is_killed_after_each_write_and_no_key_is_lost(kubectl, plugin):
    originals = entries(kubectl, go_operator.NAMESPACE)
    planned = len(re.findall(r"^ ?\d+\. ", plugin("migrate", "--dry-run"), re.MULTILINE)) - 1
    assert planned > 12
    for _ in range(planned):
        plugin("migrate", "--yes", writes=1, status=-9)
        assert entries(kubectl, go_operator.NAMESPACE) == originals
    assert "Nothing is left" in plugin("migrate", "--yes")
    install(kubectl)
    assert_migrated(kubectl)


def test_installing_first_leaves_the_go_operator_its_permissions_and_loses_nothing(kubectl, plugin):
    install(kubectl)
    as_go = (f"--as={go_operator.ACCOUNT}", "-n", go_operator.NAMESPACE)
    kubectl("get", "peripherals", *as_go)
    kubectl("create", "secret", "generic", "bluetooth-bond-new", "--dry-run=server", *as_go)
    plugin("migrate", "--yes")
    assert_migrated(kubectl)


def test_after_the_crds_of_the_last_release_the_time_of_pairing_is_that_of_the_creation(
    kubectl, plugin
):
    earlier = subprocess.check_output(
        ["git", "show", "9ec6a35:deploy/crds.yaml"], cwd=CRDS.parent, text=True
    )
    kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=earlier)
    kubectl("wait", f"peripherals/{PAD}", "--for=jsonpath={.spec.sharedWithNode}=false")
    assert "has an identity key, but no spec.privacy" in plugin("migrate", "--yes")
    assert entries(kubectl, "bluetooth-system") == EXPECTED
    pad = kubectl.get("peripherals", PAD)
    assert pad["status"]["pairedAt"] == pad["metadata"]["creationTimestamp"]


@pytest.mark.ci
def test_a_later_run_replaces_no_key_and_brings_no_unpaired_device_back(kubectl, plugin):
    plugin("migrate", "--yes")
    kubectl(
        "patch", "peripherals", REMOTE, "--type=merge", "-p", '{"metadata":{"finalizers":null}}'
    )
    kubectl(
        "delete",
        f"peripherals/{REMOTE}",
        f"secret/bluetooth-bond-{REMOTE}",
        "-n",
        "bluetooth-system",
    )
    before = versions(kubectl)
    assert "Nothing is left" in plugin("migrate", "--yes")
    assert versions(kubectl) == before


def test_the_way_back_starts_the_go_operator_again(kubectl, plugin):
    plugin("migrate", "--yes")
    variables = {
        "KUBECONFIG": str(kubectl.kubeconfig),
        "PATH": f"{Path(kubectl.program).parent}:/usr/bin",
    }
    commands = block("docs/start/migrating.md", "The way back")
    subprocess.run(["sh", "-ec", commands], env=os.environ | variables, check=True)
    (daemonset,) = items(kubectl, "daemonsets", "-n", go_operator.NAMESPACE)
    assert not daemonset["spec"]["template"]["spec"].get("nodeSelector")


GO_MANIFESTS = """
apiVersion: bluetooth.liken.sh/v1alpha1
kind: PairingRequest
metadata: {name: remote, namespace: default}
spec: {adapter: 04-4a-69-66-92-27, windowSeconds: 120, device: "", ttlSecondsAfterFinished: 600}
---
apiVersion: bluetooth.liken.sh/v1alpha1
kind: Adapter
metadata: {name: 04-4a-69-66-92-28}
spec: {alias: den, privacy: limited-network, btmon: true}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: controllers}
spec:
  selectors:
    - cel:
        expression: device.driver == "bluetooth.liken.sh" && has(device.attributes["bluetooth.liken.sh"].input)
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: pad, namespace: default}
spec:
  devices:
    requests:
      - name: pad
        exactly:
          deviceClassName: controllers
          tolerations: [{key: bluetooth.liken.sh/disconnected, operator: Exists, effect: NoExecute, tolerationSeconds: 30}]
    config:
      - opaque: {driver: bluetooth.liken.sh, parameters: {inputs: [joystick], axes: {ABS_RX: {fuzz: 4, flat: 9}}}}
"""


def test_manifests_for_the_go_operator_apply(deployed):
    applied = deployed.kubectl("apply", "--dry-run=server", "-f", "-", stdin=GO_MANIFESTS)
    assert applied.count(" created") == 4
