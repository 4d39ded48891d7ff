"""A user of the newest release updates with `./install` and rolls back, while a pod plays."""

import kubectl_bluetooth
import pytest

from harness.stock import readme
from tools.images import build

pytestmark = [pytest.mark.vm, pytest.mark.release("stock-update"), pytest.mark.timeout(5400)]

NAMESPACE = "bluetooth-system"
OPERATOR = ("-n", NAMESPACE, "daemonset/bluetooth-operator")
RELAY = ("-n", NAMESPACE, "daemonset/uinputrelay")


def running_tag(node):
    images = node.kubectl("get", "daemonsets", "-n", NAMESPACE, "-o", "jsonpath={..image}")
    (tag,) = {image.rpartition(":")[2] for image in images.split()}
    return tag


def bond_and_player(node):
    selector = "--field-selector=type=bluetooth.liken.sh/bond"
    (secret,) = node.kubectl.get("secrets", "-n", NAMESPACE, selector)["items"]
    return secret["metadata"]["uid"], node.containers("default")["player"]["containerID"]


def install_and_press(node, commands):
    node.gamepad("sleep")
    with node.terminal(commands, readme.INSTALL_SECONDS) as terminal:
        assert terminal.finish() == 0, terminal.plain
    node.gamepad("wake")
    node.gamepad("wait_usable")
    readme.press(node)


def test_the_pairing_and_the_pod_survive_an_update_and_a_rollback(stock, in_release):
    readme.install(stock, f"{in_release}; sudo ./install")
    readme.pair(stock)
    readme.start_player(stock)
    readme.press(stock)
    released = running_tag(stock)
    before = bond_and_player(stock)

    # The update has to keep such an edit.
    stock.type(f"sudo kubectl set resources {' '.join(RELAY)} -c relay --limits=memory=96Mi")
    stock.type(f"sudo kubectl rollout status {' '.join(RELAY)}")
    install_and_press(stock, "sudo ./install --set debugLogs=true")
    limit = "jsonpath={.spec.template.spec.containers[0].resources.limits.memory}"
    assert stock.kubectl("get", *RELAY, "-o", limit) == "96Mi"
    assert " succeeded" in stock.kubectl("logs", *OPERATOR, "-c", "operator")
    assert running_tag(stock).startswith(build.version())
    assert kubectl_bluetooth.__version__ in stock.type("sudo kubectl bluetooth version")
    stock.type("sudo kubectl bluetooth doctor")
    assert bond_and_player(stock) == before

    install_and_press(stock, f"{in_release}; sudo ./install")
    assert running_tag(stock) == released
    assert bond_and_player(stock) == before
