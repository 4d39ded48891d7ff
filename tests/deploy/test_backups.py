"""`kubectl bluetooth backup`, `restore` and `adopt` on a real API server, without an operator."""

import json
from dataclasses import replace

import pytest
from bluetooth_operator.bonds.encryption import NO_KEYS, Keyring
from bluetooth_operator.kinds.bond_secret import StoredBond, secret_manifest
from bluezclient import Address

from harness.cluster.namespace import create_namespace
from tools.manifests import CRDS, INSTALL
from tools.render_manifests import CHART

from .conftest import APPLY
from .test_chart import helm

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

RADIO, PAD, OLD = "04-4a-69-66-92-27", "a0-ab-51-33-b7-12", "bluetooth-system"
KEYS = ("secrets", "--field-selector=type=bluetooth.liken.sh/bond")
KEYRING = Keyring("k1", {"k1": bytes(32)})
SPECS = {
    "Adapter": {"alias": "Nintendo", "privacy": "device"},
    "Peripheral": {"trusted": False, "useCable": True},
}


def secret(digit, keyring=NO_KEYS, **facts):
    info = b"[General]\nName=Pad\n\n[LinkKey]\nKey=" + digit.encode() * 32 + b"\nType=4\n"
    bond = replace(StoredBond(Address(RADIO), Address(PAD), {"info": info}), **facts)
    return {"apiVersion": "v1", "kind": "Secret"} | keyring.encrypt(
        bond, secret_manifest(bond, OLD)
    )


@pytest.fixture
def kubectl(empty_cluster):
    """A cluster with a blocked pad."""
    kubectl = empty_cluster.kubectl
    create_namespace(kubectl)
    kubectl(*APPLY, "-f", str(CRDS), "-f", str(INSTALL))
    kubectl("wait", "--for=condition=Established", "crd", "--all")
    for (kind, spec), name in zip(SPECS.items(), (RADIO, PAD), strict=True):
        body = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": kind, "spec": spec}
        kubectl.apply(body | {"metadata": {"name": name}})
    kubectl.apply(secret("1"))
    return kubectl


def items(kubectl, *arguments):
    return json.loads(kubectl("get", *arguments, "-ojson"))["items"]


def check_restored(kubectl, namespace):
    for item in (found := items(kubectl, "adapters,peripherals")):
        assert SPECS[item["kind"]].items() <= item["spec"].items()
    (key,) = items(kubectl, *KEYS, "-n", namespace)
    assert (len(found), key["data"]) == (2, secret("1")["data"])
    assert key["metadata"]["annotations"]["bluetooth.liken.sh/blocked"] == "true"


def test_a_restore_reads_the_files_of_kubectl_and_ends_after_any_interruption(
    kubectl, plugin, tmp_path
):
    (tmp_path / "objects.yaml").write_text(
        kubectl("get", "adapters,peripherals", "-oyaml"), "utf-16"
    )
    (tmp_path / "keys.yaml").write_text(kubectl("get", *KEYS, "-n", OLD, "-oyaml"), newline="\r\n")
    restore = ("restore", "keys.yaml", "objects.yaml", "-n", "other")
    kubectl("delete", "adapters,peripherals", "--all")
    assert "Create the namespace other" in plugin(*restore, "--dry-run")
    assert "add --yes" in plugin(*restore, status=3)
    assert (tmp_path / "writes").read_text() == ""
    for _ in range(4):
        plugin(*restore, "--yes", writes=1, status=-9)
    assert "nothing is left to restore" in plugin(*restore)
    check_restored(kubectl, "other")


@pytest.mark.ci
def test_helm_installs_after_a_restore_and_a_second_one_completes_it(kubectl, plugin, tmp_path):
    assert "Saved the keys of 1 device in pads.json" in plugin("backup", "pads.json")
    assert (tmp_path / "pads.json").stat().st_mode & 0o777 == 0o600
    assert "exists" in plugin("backup", "pads.json", status=2)
    assert "has no keys" in plugin("backup", "pads.json", "--force", "-n", "default", status=3)
    kubectl("delete", "-f", str(INSTALL))
    kubectl("delete", "crd", "--all")
    policies = "validatingadmissionpolicies,validatingadmissionpolicybindings"
    kubectl("delete", policies, "--selector=app.kubernetes.io/part-of=bluetooth.liken.sh")
    assert "once the operator runs" in plugin("restore", "pads.json", "-n", "pads", "--yes")
    assert "nothing is left to restore" in plugin("restore", "pads.json", "-n", "pads")
    helm("install", "bluetooth", CHART, "-n", "pads", f"--kubeconfig={kubectl.kubeconfig}")
    kubectl("wait", "--for=condition=Established", "crd", "--all")
    assert "Restored into pads" in plugin("restore", "pads.json", "--yes")
    check_restored(kubectl, "pads")


@pytest.mark.ci
def test_a_restore_gives_no_trust_back_and_a_backup_loses_no_key(kubectl, plugin):
    def change(**spec):
        kubectl("patch", "peripheral", PAD, "--type=merge", "-p", json.dumps({"spec": spec}))

    def settings():
        (found,) = items(kubectl, "peripherals")
        return [found["spec"][field] for field in ("trusted", "useCable", "sharedWithNode")]

    other = secret("2", held="2" * 12)
    change(trusted=True, sharedWithNode=True)
    plugin("backup", "pads.json")
    change(useCable=False, sharedWithNode=False)
    kubectl("delete", *KEYS, "-n", OLD)
    kubectl.apply(other)
    assert f"lost the key of {PAD}" in plugin("backup", "pads.json", "--force")
    plugin("restore", "pads.json", "--yes")
    assert secret("1")["data"] in [it["data"] for it in items(kubectl, *KEYS, "-n", OLD)]

    change(useCable=True, sharedWithNode=True)
    plugin("backup", "pads.json", "--force")
    change(useCable=False, sharedWithNode=False)
    assert "does not get" in plugin("restore", "pads.json", "--yes")
    assert settings() == [True, False, False]

    kubectl("delete", "peripheral", PAD)
    kubectl("delete", *KEYS, "-n", OLD)
    assert f"unblock {PAD}" in plugin("restore", "pads.json", "--yes")
    assert "nothing is left to restore" in plugin("restore", "pads.json")
    assert settings() == [False, False, False]


def test_a_restore_keeps_later_edits_and_applies_a_newer_backup(kubectl, plugin):
    def change(**spec):
        kubectl("patch", "peripheral", PAD, "--type=merge", "-p", json.dumps({"spec": spec}))

    def settings():
        (found,) = items(kubectl, "peripherals")
        return [found["spec"].get(field) for field in ("alias", "reservedFor", "useCable")]

    change(alias="Red", reservedFor="work")
    plugin("backup", "monday.json")
    change(alias="Blue", reservedFor=None, useCable=False)
    plugin("backup", "friday.json")
    assert "does not get" in plugin("restore", "monday.json", "--yes")
    assert settings() == ["Blue", None, False]

    kubectl("delete", "adapters,peripherals", "--all")
    kubectl("delete", *KEYS, "-n", OLD)
    plugin("restore", "monday.json", "--yes")
    assert settings() == ["Red", "work", True]
    change(alias="Mine")
    plugin("restore", "friday.json", "--yes")
    assert settings() == ["Mine", None, False]


def test_doctor_finds_the_keys_in_another_namespace_and_its_command_fetches_them(kubectl, plugin):
    kubectl("create", "namespace", "before")
    moved = secret("1")
    moved["metadata"]["namespace"] = "before"
    kubectl.apply(moved)
    kubectl("delete", *KEYS, "-n", OLD)
    command = next(line for line in plugin("doctor", status=3).splitlines() if " backup " in line)
    save, restore = (half.split()[2:] for half in command.split("|"))
    saved, _ = json.JSONDecoder().raw_decode(plugin(*save))
    plugin(*restore, stdin=json.dumps(saved))
    check_restored(kubectl, OLD)
    assert " backup " not in plugin("doctor", status=3)


@pytest.mark.ci
def test_an_encrypted_key_is_recognised_replaced_only_on_request_and_adopted(kubectl, plugin):
    def put(body):
        kubectl("delete", "secret", body["metadata"]["name"], "-n", OLD, "--ignore-not-found")
        kubectl("create", "-f", "-", stdin=json.dumps(body))

    def digit():
        (found,) = items(kubectl, *KEYS, "-n", OLD)
        return KEYRING.parse(found).files["info"].partition(b"\nKey=")[2][:1]

    def name_of_held(digit):
        found = {
            it["metadata"]["name"]: KEYRING.parse(it) for it in items(kubectl, *KEYS, "-n", OLD)
        }
        (name,) = (it for it, bond in found.items() if b"Key=" + digit in bond.files["info"])
        assert found[name].held
        return name

    put(secret("1", KEYRING, request="first"))
    assert "without these keys from that file: k1" in plugin("backup", "pads.json")
    put(secret("1", KEYRING, request="first"))
    assert "--replace" not in plugin("restore", "pads.json")
    put(secret("2", KEYRING, request="second"))
    assert f"--replace {PAD}" in plugin("restore", "pads.json", "--yes")
    assert digit() == b"2"
    plugin("restore", "pads.json", "--yes", "--replace", PAD.upper())
    assert digit() == b"1"

    for name in "34":
        put(secret(name, KEYRING, held=name * 12))
    assert "Several keys" in plugin("adopt", PAD, status=2)
    held = f"bluetooth-bond-{PAD}-held-{'3' * 12}"
    assert "Add --yes" in plugin("adopt", held, status=3)
    back = plugin("adopt", held, "--yes").split()[-1]
    plugin("adopt", back, "--yes")
    assert "is held in turn" in plugin("adopt", name_of_held(b"3"), "--yes")
    plugin("adopt", PAD, "--discard", "--yes")
    assert digit() == b"3"
    assert "No key of" in plugin("adopt", PAD, status=2)
