"""`./install` imports the node's pairings at the first installation, before it stops the service."""

import os

import pytest

from harness.shared.terminal import Terminal
from tools.manifests import CRDS

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

PAD, KEYBOARD = "bluetooth-bond-a0-00-00-00-00-01", "bluetooth-bond-a0-00-00-00-00-02"
NAMESPACE = "bluetooth-system"
NO_FINALIZERS = '-p={"metadata":{"finalizers":null}}'
RADIO = "04-4a-69-66-92-27"


@pytest.fixture
def paired(node):
    for number, kind in enumerate(("0x002508", "0x002540"), 1):
        info = f"[General]\nName=Device\nClass={kind}\n[LinkKey]\nKey={'1' * 32}\nType=4\n"
        node.write(f"var/lib/bluetooth/04:4A:69:66:92:27/A0:00:00:00:00:0{number}/info", info)
    yield node
    if node.kubectl("get", "crds", "-oname"):
        for name in node.kubectl("get", "peripherals", "-oname").split():
            node.kubectl("patch", name, "--type=merge", NO_FINALIZERS)
            node.kubectl("delete", name)


def keys(node, namespace="bluetooth-system"):
    names = node.kubectl("get", "secrets", "-n", namespace, "-o=jsonpath={..metadata.name}")
    return {name for name in names.split() if not name.endswith("-spec")}


@pytest.mark.parametrize(
    ("answers", "imported"),
    [
        ({"Import their": "", "Continue": "y"}, {PAD, KEYBOARD}),
        ({"Import their": "n", "stop working.*Continue": "y"}, set()),
        (
            {
                "Import their": "c",
                "Continue": "y",
                "Import which": "1",
                "Import into": "y",
                "keyboards may stop.*Go on without": "y",
            },
            {PAD},
        ),
        (
            {"Import their": "c", "Continue": "y", "Import which": "none", "Go on without": "y"},
            set(),
        ),
    ],
    ids=["all", "none", "chosen", "none chosen"],
)
def test_the_user_decides_on_a_terminal(paired, answers, imported):
    with Terminal(
        *paired.command("./install"), environment=os.environ | {"TERM": "xterm"}, timeout=600
    ) as terminal:
        for question, answer in answers.items():
            terminal.expect(question)
            assert "active" in paired.bluetooth()
            terminal.press(f"{answer}\n")
        assert terminal.finish() == 0, terminal.plain
    assert (keys(paired), "masked" in paired.bluetooth()) == (imported, True)


def until_the_build(node, options=""):
    """Run the installer up to its first build, which follows all decisions; return its output."""
    node.program("docker", '[ "$1" != build ]')
    done = node.run(f"./install {options}")
    return done.stdout + done.stderr


@pytest.mark.ci
@pytest.mark.parametrize(
    ("options", "imports"), [("", True), ("--yes", True), ("--no-import", False)]
)
def test_a_script_imports_unless_it_declines(paired, options, imports):
    said = until_the_build(paired, options)
    assert ("will be imported" in said, "Building" in said) == (imports, True)


@pytest.mark.ci
def test_keys_that_a_user_has_restored_or_chosen_get_no_company(paired):
    paired.kubectl.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
    secret = ("secret", PAD, "-n", NAMESPACE)
    paired.kubectl("create", secret[0], "generic", *secret[1:], "--type=bluetooth.liken.sh/bond")
    paired.kubectl("label", *secret, f"bluetooth.liken.sh/adapter={RADIO}")
    said = until_the_build(paired, "--yes --import")
    assert "No pairings are imported" in said
    assert "stop working: A0:00:00:00:00:02. To continue anyway, add --disconnect keyboards" in said
    assert "Building" not in said
    assert "Building" in until_the_build(paired, "--disconnect keyboards")


@pytest.mark.ci
def test_a_script_does_not_give_the_pairings_up_for_lack_of_python(paired):
    for version in ("", ".11", ".12", ".13", ".14"):
        paired.program(f"python3{version}", "exit 1")
    assert "give the pairings up with --no-import" in paired.fail("./install")
    assert "active" in paired.bluetooth()
    assert "Building" in until_the_build(paired, "--no-import")


def unpair(node, secret):
    name = secret.removeprefix("bluetooth-bond-")
    if name in node.kubectl("get", "peripherals", "-oname"):
        node.kubectl("patch", "peripheral", name, "--type=merge", NO_FINALIZERS)
        node.kubectl("delete", "peripheral", name)
    node.kubectl(
        "delete", "secret", secret, f"{secret}-spec", "-n", NAMESPACE, "--ignore-not-found"
    )


def test_no_later_installation_brings_an_unpaired_device_back(paired):
    paired.succeed("./install")
    assert keys(paired) == {PAD, KEYBOARD}
    unpair(paired, PAD)
    assert "pairings" not in paired.succeed("./install")
    assert "No pairings are imported" in paired.succeed("./install --yes --import")
    paired.succeed("./install undo; ./install")
    assert keys(paired) == {KEYBOARD}

    # Without any key, only the installer's ConfigMap remembers the radio.
    unpair(paired, KEYBOARD)
    assert "--disconnect keyboards" in paired.fail("./install undo; ./install --yes --import")
    assert (keys(paired), "active" in paired.bluetooth()) == (set(), True)


def test_the_adapter_of_an_installation_without_a_record_prevents_the_import(paired):
    paired.kubectl("apply", "--server-side", "-f", str(CRDS))
    paired.kubectl("wait", "crds", "--all", "--for=condition=Established")
    head = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": "Adapter"}
    paired.kubectl.apply(head | {"metadata": {"name": RADIO}, "spec": {}})
    try:
        assert "No pairings are imported" in until_the_build(paired)
    finally:
        paired.kubectl("delete", "adapter", RADIO)


def test_a_keyboard_that_was_paired_with_the_node_again_is_imported_only_by_choice(paired):
    paired.succeed("./install; ./install undo")
    info = next(paired.folder.glob("var/lib/bluetooth/*/*:02/info"))
    info.write_text(info.read_text().replace("Key=1", "Key=2"))
    assert "--disconnect keyboards" in paired.fail("./install")
    unpair(paired, PAD)
    unpair(paired, KEYBOARD)
    answers = {
        "Choose pairings": "y",
        "Continue": "y",
        "Import which": "2",
        "go on working": "",
        "Import into": "y",
    }
    with Terminal(
        *paired.command("./install"), environment=os.environ | {"TERM": "xterm"}, timeout=600
    ) as terminal:
        for question, answer in answers.items():
            terminal.expect(question)
            terminal.press(f"{answer}\n")
        assert terminal.finish() == 0, terminal.plain
    assert keys(paired) == {KEYBOARD}


def test_a_node_that_was_only_prepared_is_imported_by_the_first_installation(paired):
    paired.succeed("./install node --disconnect keyboards; ./install")
    assert keys(paired) == {PAD, KEYBOARD}


def test_the_keys_go_to_the_chosen_namespace_with_the_kubectl_that_knows_the_cluster(paired):
    for name in ("k3s", "kubectl"):
        (paired.folder / "bin" / name).rename(paired.folder / f"bin/real-{name}")
    paired.program("kubectl", "exit 1")
    paired.program("k3s", '[ "$1" = kubectl ] || exec real-k3s "$@"; shift; exec real-kubectl "$@"')
    paired.succeed("./install --import --with namespace --set namespace.name=pads")
    assert keys(paired, "pads") == {PAD, KEYBOARD}


def test_the_node_keeps_its_service_if_the_import_fails_and_the_next_run_completes_it(paired):
    kubectl = paired.folder / "bin/kubectl"
    script = kubectl.read_text()
    has_key = f"kubectl -n {NAMESPACE} get secret {PAD} >/dev/null 2>&1"
    kubectl.write_text(script.replace("\n", f'\n[ "$1" != create ] || ! {has_key} || exit 1\n', 1))
    assert "the import has failed" in paired.fail("./install")
    assert (paired.bluetooth(), paired.running()) == ({"active", "blocked"}, set())
    assert keys(paired) == {PAD}
    kubectl.write_text(script)
    paired.succeed("./install")
    assert keys(paired) == {PAD, KEYBOARD}


def test_host_bus_is_chosen_with_its_price_and_stays(paired):
    said = paired.succeed("./install --with host-bus --with prepare-node").partition("Building")[0]
    assert ("every local user" in said, "lose Bluetooth" in said) == (True, False)
    assert "can become root" in said
    paired.succeed("./install")
    pod = paired.kubectl.get("daemonset", "bluetooth-operator", "-n", "bluetooth-system")["spec"][
        "template"
    ]["spec"]
    mounts = {
        it["name"]: "host-bus" in [mount["name"] for mount in it["volumeMounts"]]
        for it in pod["initContainers"] + pod["containers"]
    }
    assert list(mounts.items()) == [
        ("prepare-node", False),
        ("bluetoothd", True),
        ("operator", False),
        ("media-bus", False),
    ]


def test_it_asks_again_if_the_keyboard_cannot_be_imported(paired):
    info = next(paired.folder.glob("var/lib/bluetooth/*/*:02/info"))
    info.write_text(info.read_text().replace("Key=1", "Key="))
    with Terminal(
        *paired.command("./install --import"), environment=os.environ, timeout=600
    ) as terminal:
        for question, answer in (
            ("Continue", "y"),
            ("damaged.*keyboards may stop.*:02.*Go on", "n"),
        ):
            terminal.expect(question)
            terminal.press(f"{answer}\n")
        assert terminal.finish() == 1
    assert (keys(paired), "active" in paired.bluetooth()) == ({PAD}, True)


def test_a_script_stops_if_the_keyboard_cannot_be_imported(paired):
    info = next(paired.folder.glob("var/lib/bluetooth/*/*:02/info"))
    info.write_text(info.read_text().replace("Key=1", "Key="))
    assert "add --disconnect keyboards" in paired.fail("./install")
    assert "active" in paired.bluetooth()
    paired.succeed("./install --disconnect keyboards")


def test_a_node_that_has_never_paired_anything_is_installed_with_import(node):
    (node.folder / "var/lib/bluetooth").mkdir()
    assert "no pairings to import" in node.succeed("./install --import")
