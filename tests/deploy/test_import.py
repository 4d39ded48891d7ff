"""`kubectl bluetooth import` with a real API server, and its rules beside those of the operator."""

import itertools
import json
import os
import sys
from pathlib import Path

import pytest
from bluetooth_operator.bonds.restore_at_start import restore_in_pod
from bluetooth_operator.config import Config
from bluetooth_operator.kinds.bond_secret import parse_secret
from bluezclient import Address
from bluezclient.storage import Bond, reason_to_refuse
from kubectl_bluetooth.commands.keys import bluez_info

from harness.cluster.namespace import create_namespace
from harness.shared.terminal import Terminal
from tools.manifests import CRDS, INSTALL

from .conftest import APPLY

RADIO, PAD, KEYBOARD, PHONE = (
    "04:4A:69:66:92:27",
    "A0:AB:51:33:B7:12",
    "E0:00:00:00:00:01",
    "F0:00:00:00:00:02",
)
KEY = "0123456789ABCDEF" * 2
CLASSIC = f"[General]\nName=Pad\nClass=0x002508\n\n[LinkKey]\nKey={KEY}\nType=4\nPINLength=0\n"
# As BlueZ 5.55 stores LE Secure Connections.
LE = (
    "[General]\nName=Keys\nAppearance=0x03c1\nAddressType=static\n\n"
    f"[SlaveLongTermKey]\nKey={KEY}\nAuthenticated=2\nEncSize=16\nEDiv=0\nRand=0\n"
)
FILES = {
    f"{PAD}/info": CLASSIC,
    f"cache/{PAD}": "[ServiceRecords]\n0x00010001=36\n",
    f"{KEYBOARD}/info": LE,
    f"{PHONE}/info": CLASSIC.replace("Name=Pad", "Name=Phone\nBlocked=true"),
    "identity": f"[General]\nIdentityResolvingKey={KEY}\n",
}
CHANGES = {
    CLASSIC: [("", ""), ("\n", "\r\n"), ("=", " = "), ("Key=0", "Key=0x0"), ("Key=0", "Key="), ("Type=4", "Type=3"),
              ("Type=4", "Type=9"), ("PINLength=0", ""), ("[LinkKey]", "[Other]"), ("[General]\n", ""), ("Name=", "#")],
    LE: [("", ""), ("Slave", "Peripheral"), ("Slave", ""), ("Rand=0", ""), ("Rand=0", f"Rand={2**64}"),
         ("Rand=0", "Rand=0x00000000000000AB"), ("EncSize=16", "EncSize=0"), ("EDiv=0", "EDiv=-1"), ("static", "random")],
}  # fmt: skip


@pytest.mark.parametrize("device", [PAD, KEYBOARD])
@pytest.mark.parametrize(
    "info",
    [text.replace(*change) for text, changes in CHANGES.items() for change in changes],
    ids=itertools.count(),
)
def test_the_plugin_skips_exactly_the_bonds_that_the_operator_would_refuse(info, device):
    content = bluez_info.in_current_spelling(info.encode())
    try:
        defect = bluez_info.defect(bluez_info.parse(content), device)
    except ValueError as error:
        defect = str(error)
    bond = Bond(Address(RADIO), Address(device), {"info": content})
    assert bool(defect) == bool(reason_to_refuse(bond, bond.adapter)), info


@pytest.fixture
def kubectl(empty_cluster):
    create_namespace(empty_cluster.kubectl)
    empty_cluster.kubectl(*APPLY, "-f", str(CRDS), "-f", str(INSTALL))
    empty_cluster.kubectl("wait", "--for=condition=Established", "crd", "--all")
    return empty_cluster.kubectl


@pytest.fixture
def folder(tmp_path):
    for name, text in FILES.items():
        (tmp_path / "old" / RADIO / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "old" / RADIO / name).write_text(text)
    (tmp_path / "main.conf").write_text("[General]\nPrivacy = device\n")
    return tmp_path / "old"


def specs(kubectl):
    found = kubectl.get("adapters,peripherals")["items"]
    return {Address(item["metadata"]["name"]).colons: item["spec"] for item in found}


def secrets(kubectl):
    found = kubectl.get("secrets", "-n", "bluetooth-system")["items"]
    return {item["metadata"]["name"]: item for item in found}


def state(folder):
    return {path: path.stat().st_ctime_ns for path in folder.rglob("*")}


@pytest.mark.api
def test_an_import_ends_after_any_interruption_and_replaces_no_key(
    kubectl, plugin, folder, tmp_path
):
    command, before = ("import", "old", "--config", "main.conf"), state(folder)
    assert "Import the key of a0-ab" in plugin(*command, "--dry-run")
    assert "add --yes" in plugin(*command, status=3)
    assert "no key of 11-" in plugin(*command, "--device", "11:11:11:11:11:11", status=2)
    assert (tmp_path / "writes").read_text() == ""
    for _ in range(3):
        plugin(*command, "--yes", writes=2, status=-9)
    assert KEY not in plugin(*command, "--yes")

    found = specs(kubectl)
    assert {device: (it["trusted"], bool(it.get("sharedWithNode"))) for device, it in found.items() if device != RADIO} == {
        PAD: (True, False), KEYBOARD: (True, True), PHONE: (False, False),
    }  # fmt: skip
    assert found[RADIO]["privacy"] == "device"
    imported = secrets(kubectl)
    bonds = [parse_secret(item) for name, item in imported.items() if "-bond-" in name]
    assert [(sorted(it.files), it.refusal) for it in bonds] == [
        (["cache", "info"], ""),
        *[(["info"], "")] * 2,
    ]
    assert state(folder) == before

    (folder / RADIO / PAD / "info").write_text(CLASSIC.replace("0123", "4444"))
    assert "has a key of it already" in plugin(*command, "--yes")
    assert secrets(kubectl) == imported


@pytest.mark.api
def test_on_a_terminal_the_user_chooses_the_devices_and_who_gets_the_keyboard(kubectl, folder):
    path = f"{Path(kubectl.program).parent}:{os.environ['PATH']}"
    variables = {"PATH": path, "KUBECONFIG": str(kubectl.kubeconfig), "HOME": str(folder.parent)}
    with Terminal(
        sys.executable, "-m", "kubectl_bluetooth", "import", str(folder), environment=variables
    ) as terminal:
        for question, answer in (
            ("Import which", "4"), ("numbers are 1 to 3.*Import which", "2, 1"), ("Keys.* on the node", "n"), ("Import into", "y"),
        ):  # fmt: skip
            terminal.expect(question)
            terminal.press(f"{answer}\n")
        assert terminal.finish() == 0, terminal.plain
    assert {it: bool(spec.get("sharedWithNode")) for it, spec in specs(kubectl).items()} == {
        PAD: False,
        KEYBOARD: False,
    }


@pytest.mark.api
async def test_a_new_pod_encrypts_the_imported_identity_key_even_while_privacy_is_off(
    kubectl, plugin, folder, tmp_path
):
    plugin("import", "old", "--yes")
    name = Address(RADIO).dashes
    kubectl.apply(
        {
            "apiVersion": "bluetooth.liken.sh/v1alpha1",
            "kind": "Adapter",
            "metadata": {"name": name},
            "spec": {},
        }
    )
    kubectl(
        "patch",
        "adapter",
        name,
        "--subresource=status",
        "--type=merge",
        "-p",
        json.dumps({"status": {"node": "here"}}),
    )
    (tmp_path / "keys").write_text(f"k1 {'A' * 43}=\n")
    (tmp_path / "pod").mkdir()
    paths = {
        "bluetooth": tmp_path / "pod",
        "bond_keys": tmp_path / "keys",
        "health": tmp_path / "none",
    }
    await restore_in_pod(Config(node="here", kubeconfig=kubectl.kubeconfig, **paths))
    assert (
        secrets(kubectl)[f"bluetooth-identity-{name}"]["metadata"]["labels"][
            "bluetooth.liken.sh/key"
        ]
        == "k1"
    )
    assert (tmp_path / "pod" / RADIO / PAD / "info").read_text() == CLASSIC
