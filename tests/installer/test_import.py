"""`./install` imports the node's pairings only when it is asked to, and before it stops the service."""

import os

import pytest

from harness.vm.terminal import Terminal

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

PAD, KEYBOARD = "bluetooth-bond-a0-00-00-00-00-01", "bluetooth-bond-a0-00-00-00-00-02"


@pytest.fixture
def paired(node):
    for number, kind in enumerate(("0x002508", "0x002540"), 1):
        info = f"[General]\nName=Device\nClass={kind}\n[LinkKey]\nKey={'1' * 32}\nType=4\n"
        node.write(f"var/lib/bluetooth/04:4A:69:66:92:27/A0:00:00:00:00:0{number}/info", info)
    yield node
    if node.kubectl("get", "crds", "-oname"):
        for name in node.kubectl("get", "peripherals", "-oname").split():
            node.kubectl("patch", name, "--type=merge", '-p={"metadata":{"finalizers":null}}')
            node.kubectl("delete", name)


def keys(node, namespace="bluetooth-system"):
    names = node.kubectl("get", "secrets", "-n", namespace, "-o=jsonpath={..metadata.name}")
    return {name for name in names.split() if not name.endswith("-spec")}


@pytest.mark.long("installer")
@pytest.mark.parametrize(
    ("answers", "imported"),
    [
        ({"Import their": "", "Continue": "y"}, {PAD, KEYBOARD}),
        ({"Import their": "n", "stop working.*Continue": "y"}, set()),
        ({"Import their": "c", "Continue": "y", "Import which": "1", "Import into": "y"}, {PAD}),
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


@pytest.mark.quick
def test_yes_does_not_choose_the_import(paired):
    paired.program("docker", '[ "$1" != build ]')  # ends the installation right after its questions
    assert "With --import, this script would import" in paired.run("./install --yes").stdout


@pytest.mark.long("installer")
def test_no_update_imports_and_so_none_brings_an_unpaired_device_back(paired):
    assert "With --import" in paired.succeed("./install --yes")
    assert keys(paired) == set()
    paired.succeed("./install --import")
    assert keys(paired) == {PAD, KEYBOARD}
    paired.kubectl("delete", "secret", PAD, "-n", "bluetooth-system")
    assert "pairings" not in paired.succeed("./install")
    assert keys(paired) == {KEYBOARD}


@pytest.mark.long("installer")
def test_the_keys_go_to_the_chosen_namespace_with_the_kubectl_that_knows_the_cluster(paired):
    for name in ("k3s", "kubectl"):
        (paired.folder / "bin" / name).rename(paired.folder / f"bin/real-{name}")
    paired.program("kubectl", "exit 1")
    paired.program("k3s", '[ "$1" = kubectl ] || exec real-k3s "$@"; shift; exec real-kubectl "$@"')
    paired.succeed("./install --import --with namespace --set namespace.name=pads")
    assert keys(paired, "pads") == {PAD, KEYBOARD}


@pytest.mark.long("installer")
def test_the_node_keeps_its_service_if_the_import_fails(paired):
    script = (paired.folder / "bin/kubectl").read_text()
    (paired.folder / "bin/kubectl").write_text(
        script.replace("\n", '\n[ "$1" != create ] || exit 1\n', 1)
    )
    assert "the import has failed" in paired.fail("./install --import")
    assert (paired.bluetooth(), paired.running()) == ({"active", "blocked"}, set())


@pytest.mark.long("installer")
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


@pytest.mark.long("installer")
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


@pytest.mark.long("installer")
def test_a_node_that_has_never_paired_anything_is_installed_with_import(node):
    (node.folder / "var/lib/bluetooth").mkdir()
    assert "no pairings to import" in node.succeed("./install --import")
