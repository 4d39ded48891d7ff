"""`./install` on nodes with a past: paired devices, a second containerd, old images, another kubectl."""

import os
import re
import shlex
import subprocess

import pytest

from harness.scenario.installer import tags
from harness.shared.terminal import Terminal

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

BONDS = {
    "11:11:11:11:11:11": "Name=Pad\x1b[2J\x9b\nClass=0x002508\n[LinkKey]\nKey=5EC2E7",
    "22:22:22:22:22:22": "Name=K380\nAlias=Küche\nClass=0x002540\n[LinkKey]",
    "33:33:33:33:33:33": "Name = MX Keys\r\nAppearance=0x03C1\r\n[PeripheralLongTermKey]\r",
    "44:44:44:44:44:44": "Name=Thermometer without a key",
}


@pytest.fixture
def paired(node):
    for address, text in BONDS.items():
        node.write(f"var/lib/bluetooth/04:4A:69:66:92:27/{address}/info", f"[General]\n{text}\n")
    return node


def test_the_paired_devices_are_named_before_the_first_build(paired):
    output = paired.succeed("./install node --disconnect keyboards").partition("Building")[0]
    assert re.findall("^    (.*)", output, re.MULTILINE) == [
        "KEYBOARD 22:22:22:22:22:22 Küche",
        "KEYBOARD 33:33:33:33:33:33 MX Keys",
        "device   11:11:11:11:11:11 Pad[2J?",
    ]
    assert "KEYBOARD" not in paired.succeed("./install node")


@pytest.mark.parametrize(
    ("option", "keys", "goes_on"),
    [
        ("", "\n", False),
        ("", "y\n", True),
        ("--yes", "", False),
        ("--yes --disconnect=keyboards", "", True),
    ],
)
def test_on_a_terminal_it_asks_first(paired, option, keys, goes_on):
    with Terminal(*paired.command(f"./install node {option}"), environment=os.environ) as terminal:
        if keys:
            terminal.expect("Continue")
            terminal.press(keys)
        assert terminal.finish() == (0 if goes_on else 1)
    assert (paired.is_prepared(), bool(paired.calls("docker"))) == (goes_on, goes_on)


def test_k3s_and_the_plugin_are_found_when_the_path_of_sudo_lacks_usr_local_bin(node):
    for name in ("k3s", "kubectl"):
        (node.folder / "bin" / name).rename(node.folder / "usr/local/bin" / name)
    node.program("ctr")  # Docker's
    path = 'rm -f /usr/bin/kubectl; PATH=$(echo "$PATH" | sed s,:/usr/local/bin,,)'
    assert "sudo /usr/local/bin/kubectl bluetooth pair" in node.succeed(f"{path}; ./install")
    assert (len(node.pinned()), node.calls("ctr")) == (3, [])
    node.succeed(f"{path}; /usr/local/bin/kubectl bluetooth list")


@pytest.mark.parametrize(
    ("flags", "config", "socket"),
    [
        ("", "", "/run/containerd/containerd.sock"),
        ("--config /etc/kubelet", 'containerRuntimeEndpoint: ""', "/run/containerd/containerd.sock"),
        ("--config /etc/kubelet", "containerRuntimeEndpoint: unix:///var/run/a.sock", "/run/a.sock"),
        ("--config=/etc/kubelet", '{"containerRuntimeEndpoint":"unix:///run/a.sock"}', "/run/a.sock"),
        ("--config=/etc/kubelet --container-runtime-endpoint=unix:///run/b.sock", "containerRuntimeEndpoint: /a", "/run/b.sock"),
    ],
)  # fmt: skip
def test_the_runtime_is_the_one_that_the_running_kubelet_uses(node, flags, config, socket):
    node.write("etc/kubelet", config)
    node.program("kubelet", "echo >/run/started; sleep 600; :")
    node.program("ctr", "exit 1")
    node.fail(f"mkfifo /run/started; kubelet {flags} & read -r _ </run/started; ./install node")
    assert node.calls("ctr") == [f"ctr -a {socket} -n k8s.io images list --quiet"]


def test_a_kubectl_from_before_k3s_is_passed_over(node):
    for name in ("k3s", "kubectl"):
        (node.folder / "bin" / name).rename(node.folder / f"bin/real-{name}")
    node.program("kubectl", "exit 1")
    node.program("k3s", '[ "$1" = kubectl ] || exec real-k3s "$@"; shift; exec real-kubectl "$@"')
    assert "sudo k3s kubectl bluetooth pair" in node.succeed("./install")
    assert len(node.running()) == 3
    node.succeed('rm -f "$NODE/bin/kubectl" /usr/bin/kubectl /usr/local/bin/kubectl')
    node.succeed("PATH=$NODE/bin:/usr/local/bin; k3s kubectl bluetooth list")


def test_the_plugin_is_installed_updated_and_removed_with_the_rest(node):
    node.write("usr/local/bin/kubectl_complete-bluetooth", "from pipx")
    node.succeed("umask 077; chmod -R go= packages; ./install; kubectl bluetooth list")
    assert node.succeed("find /usr/local/lib/bluetooth.liken.sh ! -perm -o=r") == ""
    source = "clone/packages/kubectl-bluetooth/src/kubectl_bluetooth/__init__.py"
    node.write(source, "__version__ = '99'")
    assert node.succeed("./install >&2; kubectl bluetooth --version") == "kubectl bluetooth 99\n"
    node.succeed("./install undo")
    left = list((node.folder / "usr/local").rglob("*bluetooth*"))
    assert [path.read_text() for path in left] == ["from pipx"]


def test_a_node_without_a_recent_python_gets_everything_but_the_plugin(node):
    for version in ("", ".11", ".12", ".13", ".14"):
        node.program(f"python3{version}", "exit 1")
    assert "The kubectl plugin needs Python 3.11" in node.succeed("./install")
    assert len(node.running()) == 3


def test_docker_keeps_none_of_the_images_and_its_cache_is_explained(node):
    assert "sudo docker builder prune" in node.succeed("./install node")
    assert {call.split()[-1] for call in node.calls("docker rmi")} == node.pinned()


def test_the_archive_of_the_plugins_libraries_stays_out_of_dockers_log(node):
    node.succeed("./install")
    (unpacking,) = (call for call in node.calls("docker run") if " tar " in call)
    assert "--log-driver=none" in unpacking.split()


def test_a_further_node_keeps_the_new_the_running_and_the_previous_images(node):
    node.succeed("./install node --tag running")
    for number, image in enumerate(node.pinned()):
        create = [*node.ctr, "-n", "k8s.io", "containers", "create", image, f"container-{number}"]
        subprocess.run(create, check=True)
    node.succeed("for tag in old previous new new; do ./install node --tag $tag; done")
    assert tags(node.pinned()) == {"running", "previous", "new"}


def test_a_rebuild_gets_a_tag_that_later_installs_remember_and_other_nodes_can_take(node):
    forget = "rm /var/lib/bluetooth.liken.sh/tags"  # as on another node
    node.succeed("./install --rebuild")
    (tag,) = tags(node.running())
    time = re.fullmatch(r".*-r(\d{14})", tag)[1]
    node.succeed(f"{forget}; ./install")
    assert tags(node.running()) == {tag}

    node.succeed(f"{forget}; ./install node --tag other-r{time}")
    node.change_source("update")
    assert node.succeed("./install node").endswith(f"-r{time}.\n")
    builds = [shlex.split(call) for call in node.calls("docker build")]
    assert [build[4] for build in builds] == [f"REBUILT={time}"] * 10
