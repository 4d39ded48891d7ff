"""An ordinary user types the README on Debian stable, from the installation to `undo`."""

import re
import shlex
from contextlib import suppress
from functools import partial

import pytest

from harness.cluster.kubectl import KubectlError
from harness.pages import block
from harness.stock import keyboard, readme, source

# The first test also waits for all builds.
pytestmark = [pytest.mark.vm, pytest.mark.release("stock-node"), pytest.mark.timeout(5400)]

NAMESPACE = "bluetooth-system"
TARGETS = {
    "bluetoothd": ("-n", NAMESPACE, "daemonset/bluetooth-operator", "-c", "bluetoothd"),
    "operator": ("-n", NAMESPACE, "daemonset/bluetooth-operator", "-c", "operator"),
    "relay": ("-n", NAMESPACE, "daemonset/uinputrelay", "-c", "relay"),
}
MARK = "/var/lib/bluetooth.liken.sh/disabled"
RFKILL = "sudo rfkill --noheadings --output TYPE,SOFT"


def ready(node, namespace):
    """Return the ID of each ready container by its name."""
    return {
        name: status["containerID"].removeprefix("containerd://")
        for name, status in node.containers(namespace).items()
        if status["ready"] and "running" in status["state"]
    }


def with_processes(node, containers):
    """Return the names of those containers that have a process, without asking Kubernetes."""
    cgroups = node.type("ps -eww -o cgroup=")
    return {name for name, identifier in containers.items() if identifier in cgroups}


def wake_and_press(node):
    node.gamepad("wake")
    node.gamepad("wait_usable")
    readme.press(node)


def test_the_node_has_its_own_bluetooth_with_rfcomm_and_python_without_pip(stock):
    keyboard.wake(stock)
    keyboard.type_a_key(stock)
    stock.type("grep '^rfcomm ' /proc/modules")
    assert stock.type("id -u") != "0"
    for module in ("pip", "ensurepip", "pipx"):
        assert "No module named" in stock.run(f"python3 -c 'import {module}'")[1]


def test_the_installer_names_the_keyboard_and_asks_before_it_takes_the_radio(stock):
    before, _, after = readme.install(stock).partition("Continue?")
    (line,) = (line for line in before.splitlines() if stock.keyboard("address") in line)
    assert "Keyboard" in line
    (adapter,) = stock.kubectl.get("adapters")["items"]
    assert adapter["metadata"]["name"] in after
    assert stock.run("systemctl is-enabled bluetooth")[1] == "masked"
    assert stock.type("sudo docker images --quiet") == ""


def test_the_first_page_leads_from_the_pairing_to_a_program_a_backup_and_a_repair(installed):
    node, commands = installed, partial(block, "docs/start/first-controller.md")
    readme.pair(node)
    with node.terminal(commands("Test it")) as terminal:
        terminal.expect("Press each button")
        node.gamepad("tap", "BTN_SOUTH")
        for text, key in {"BTN_SOUTH": "\n", "Did it rumble": "y", "controller off": "s"}.items():
            terminal.expect(text)
            terminal.press(key)
        assert terminal.finish() == 0, terminal.plain
    program = (
        "head -c 24 /dev/input/by-request/*-1/joystick | wc -c & trap exit TERM; sleep 9999 & wait"
    )
    node.type(f"sudo kubectl create deployment retroarch --image=busybox -- sh -c '{program}'")
    node.type(commands("Give it"))
    node.gamepad("tap", "BTN_SOUTH")
    node.wait(
        "the program reads an event",
        lambda: node.kubectl("logs", "deployment/retroarch").split() == ["24"],
    )
    node.type(f"cd /tmp; {commands('Back it up')}")
    node.type("sudo kubectl delete deviceclass bluetooth-input")
    advice = node.run(commands("If something"))[1]
    node.type(re.search(r"sudo \S*kubectl apply .*", advice)[0])
    node.type(commands("If something"))
    node.type("sudo kubectl delete deployment retroarch --cascade=foreground")


def test_the_log_of_the_pod_is_still_until_a_button_arrives(playing):
    assert playing.type("sudo kubectl logs player") == ""
    readme.press(playing)


def test_the_kubeconfig_stays_private_and_the_plugin_says_to_use_sudo(installed):
    status, output = installed.run("kubectl bluetooth list")
    assert status != 0
    assert re.search(r"permission\s+denied", output)
    assert "sudo" in output
    assert installed.type("stat -c '%U %a' /etc/rancher/k3s/k3s.yaml") == "root 600"


def test_the_manuals_way_without_sudo_lists_the_gamepad(playing):
    assert "DualSense" in playing.type(block("docs/start/install.md", "Without sudo"))
    assert playing.type("stat -c %a ~/.kube/k3s.yaml") == "600"


def test_doctor_finds_no_problem_and_shows_the_version_of_bluez(installed):
    assert re.search(r"BlueZ.* \d+\.\d+", installed.type("sudo kubectl bluetooth doctor --all"))


# Opens an invitation as a browser does whose user has accepted the page's own certificate.
BROWSER = """
import re, ssl, sys, urllib.parse, urllib.request
origin, code = sys.argv[1].split("/login#")
tls = urllib.request.HTTPSHandler(context=ssl._create_unverified_context())
browser = urllib.request.build_opener(tls, urllib.request.HTTPCookieProcessor())
browser.addheaders = [("Origin", origin)]
login = browser.open(f"{origin}/login", timeout=60).read().decode()
nonce = re.search('name="nonce" value="(.*?)"', login)[1]
form = urllib.parse.urlencode({"code": code, "nonce": nonce}).encode()
print(browser.open(f"{origin}/session", form, timeout=60).read().decode())
"""


def test_an_invited_user_sees_the_gamepad_on_the_page(playing):
    def invitation():
        said = playing.type("sudo kubectl bluetooth invite Anna --link-only")
        return re.search(r"https://\S+/login#\S+", said)[0]

    def has_port():
        return "DNAT" in playing.type("sudo iptables -t nat --list-rules NODE-PORTS")

    assert "bluetooth invite" in playing.type("sudo ./install --with web --set web.radios=all")
    try:
        playing.wait("the node forwards the page's port", has_port)
        page = playing.type(shlex.join(["python3", "-c", BROWSER, invitation()]))
        assert "DualSense" in page
    finally:
        playing.type("sudo ./install --without web")


def test_a_button_arrives_after_a_reboot(playing):
    def containers():
        return {*ready(playing, NAMESPACE).values(), *ready(playing, "default").values()}

    before = containers()
    playing.gamepad("sleep")
    playing.reboot()
    playing.wait("all containers are back", lambda: len(containers() - before) == len(before), 900)
    wake_and_press(playing)


def test_a_button_arrives_after_an_update_with_a_sudo_that_lacks_usr_local_bin(playing):
    player = ready(playing, "default")
    playing.gamepad("sleep")
    playing.type(source.UPDATE)
    # The default of RHEL and its relatives.
    playing.type(
        "echo Defaults secure_path=/sbin:/bin:/usr/sbin:/usr/bin | sudo tee /etc/sudoers.d/path"
    )
    try:
        assert "command not found" in playing.run("sudo k3s")[1]
        readme.update(playing)
    finally:
        playing.type("sudo rm /etc/sudoers.d/path")
    for container in ("relay", "operator"):
        program = ("python3", "-c", f"import {source.NEW_MODULE}")
        playing.kubectl("exec", *TARGETS[container], "--", *program, timeout=300)
    wake_and_press(playing)
    assert ready(playing, "default") == player


def test_undo_refuses_while_the_pod_uses_its_claim(playing):
    status, output = playing.run("sudo ./install undo")
    assert status != 0
    assert "default/pad" in output
    assert "bluetooth use WORKLOAD -n NAMESPACE --undo" in output
    readme.press(playing)


def test_the_keyboard_types_after_an_undo_without_k3s_and_when_k3s_returns(playing):
    undo_without_the_cluster(playing)
    keyboard.wake(playing)
    keyboard.type_a_key(playing)
    start_k3s_beside_the_mark(playing)
    keyboard.type_a_key(playing)
    undo_with_the_cluster(playing)
    keyboard.type_a_key(playing)


def undo_without_the_cluster(node):
    containers = ready(node, NAMESPACE) | ready(node, "default")
    node.type("sudo systemctl stop k3s")
    assert "refused" in node.run("sudo kubectl get nodes")[1]
    assert with_processes(node, containers) >= {"bluetoothd", "operator", "relay", "player"}
    assert re.search("DaemonSets.* remain", node.type("sudo ./install undo"))
    assert with_processes(node, containers) == set()
    node.type(f"sudo test -e {MARK}")
    assert node.type("systemctl is-enabled bluetooth") == "enabled"
    assert node.type("systemctl is-active bluetooth") == "active"
    assert node.type(RFKILL).split() == ["bluetooth", "unblocked"]
    assert node.type("find /usr/local /usr/bin -name 'kubectl*bluetooth*'") == ""


def start_k3s_beside_the_mark(node):
    def has_refused(container):
        with suppress(KubectlError):  # until the kubelet is back
            return "./install undo" in node.kubectl("logs", *TARGETS[container])

    node.type("sudo systemctl start k3s")
    node.wait("bluetoothd obeys the mark", lambda: has_refused("bluetoothd"))
    node.wait("the relay obeys the mark", lambda: has_refused("relay"))


def undo_with_the_cluster(node):
    node.type("sudo kubectl delete -f player.yaml")
    node.type("sudo ./install undo")
    assert node.kubectl.get("daemonsets,pods", "-n", NAMESPACE)["items"] == []
    node.type(f"sudo test ! -e {MARK}")
